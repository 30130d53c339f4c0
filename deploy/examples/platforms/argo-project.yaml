# A quota, access for the team's groups, and a project in the namespace of Argo CD that deploys only to this namespace, as an account of the team.
#
# The account has an effect only with impersonation. That is one switch for all of Argo CD, and a project without an account can then no longer sync.
#
# 1. Give every existing project, also default, an entry in destinationServiceAccounts for each cluster. The account must have its rights in that cluster.
# 2. Let argocd-server impersonate those accounts in its own cluster. See docs/reference/argo-cd.md for both steps.
# 3. Set application.sync.impersonation.enabled: "true" in the ConfigMap argocd-cm.
#
# Until then, Argo CD deploys as cluster admin. The limits of the project alone do not confine a team.
#
#   policy.permit: ["argoproj.io/*/AppProject in argocd"]
#   kubectl annotate namespace payments var.nsclass.io/groups=payments var.nsclass.io/repos=shop,ledger
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: argo-project
spec:
  values: { region: north, cpu: 8, git: "https://git.example.com" }
  inputs:
    cpu: { type: quantity, default: '{{ .Values.cpu }}', description: How much CPU all pods can request }
    groups: { type: list, description: The groups of the team }
    repos: { type: list, description: The repositories that the project can deploy from }
  namespaceMetadata:
    labels: { region: '{{ .Values.region }}' }
  resources:
    - apiVersion: v1
      kind: ResourceQuota
      metadata: { name: compute }
      spec:
        hard: { requests.cpu: '{{ .Inputs.cpu }}' }
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: team }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
      subjects:
        - { nsclass.io/for-each: .Inputs.groups, apiGroup: rbac.authorization.k8s.io, kind: Group, name: '{{ .Item }}' }
    - apiVersion: v1
      kind: ServiceAccount
      metadata: { name: argo-cd }
      automountServiceAccountToken: false
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: argo-cd }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: argo-tenant }
      subjects: [{ kind: ServiceAccount, name: argo-cd, namespace: '{{ .Namespace.Name }}' }]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: argocd-server }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: argo-impersonate-tenant }
      subjects: [{ kind: ServiceAccount, name: argocd-server, namespace: argocd }]
    - apiVersion: argoproj.io/v1alpha1
      kind: AppProject
      metadata:
        name: 'team-{{ .Namespace.Name }}'
        namespace: argocd
        # In both lists, Argo CD reads [] as "none".
        annotations: { nsclass.io/allow-empty: 'spec.sourceRepos, spec.roles[0].groups' }
      spec:
        destinations: [{ name: in-cluster, namespace: '{{ .Namespace.Name }}' }]
        destinationServiceAccounts:
          - { server: "*", namespace: '{{ .Namespace.Name }}', defaultServiceAccount: argo-cd }
        # A second barrier, and an earlier error for the team. Add other kinds that restrict or give access in your cluster.
        namespaceResourceBlacklist:
          - { group: "", kind: ResourceQuota }
          - { group: "", kind: LimitRange }
          - { group: "*", kind: "*NetworkPolicy" }
          - { group: rbac.authorization.k8s.io, kind: "*" }
          - { group: nsclass.io, kind: "*" }
          - { group: "*.fluxcd.io", kind: "*" }
        sourceRepos: ['{{ .Values.git }}/{{ .Inputs.repos | each }}.git']
        roles:
          - name: developer
            groups: ['sso:{{ .Inputs.groups | each }}']
            policies:
              - 'p, proj:team-{{ .Namespace.Name }}:developer, applications, *, team-{{ .Namespace.Name }}/*, allow'
              - 'p, proj:team-{{ .Namespace.Name }}:developer, logs, get, team-{{ .Namespace.Name }}/*, allow'
---
# What the team's repositories can contain. Do not use the roles edit or admin, which can change network policies and, with admin, role
# bindings. Add no guardrails, roles or role bindings either.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: argo-tenant
rules:
  - apiGroups: [""]
    resources: [configmaps, persistentvolumeclaims, secrets, serviceaccounts, services]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [apps, autoscaling, batch, networking.k8s.io, policy]
    resources: [deployments, statefulsets, horizontalpodautoscalers, cronjobs, jobs, ingresses, poddisruptionbudgets]
    verbs: [get, list, watch, create, update, patch, delete]
  # For the pages of an application in Argo CD.
  - apiGroups: ["", apps]
    resources: [events, pods, pods/log, replicasets]
    verbs: [get, list, watch]
  # So that the team can delete a stuck pod in Argo CD.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
---
# From Argo CD 3.5, argocd-server shows logs and live manifests, and deletes objects, as the account of the team.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: argo-impersonate-tenant
rules:
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [argo-cd]
    verbs: [impersonate]
