# Flux deploys the team's folder for this cluster, with an account that has rights only in the team's namespace.
#
#   policy.permit: ["kustomize.toolkit.fluxcd.io/*/Kustomization in flux-system", "*/ServiceAccount in flux-system"]
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: flux-tenant
spec:
  values: { environment: staging }
  inputs:
    channel: { default: '{{ .Namespace.Name }}', description: The value of the label channel }
  namespaceMetadata:
    labels:
      environment: '{{ .Values.environment }}'
      channel: '{{ .Inputs.channel }}'
  resources:
    - apiVersion: v1
      kind: ServiceAccount
      metadata: { name: 'team-{{ .Namespace.Name }}', namespace: flux-system }
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: flux }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: flux-tenant }
      subjects: [{ kind: ServiceAccount, name: 'team-{{ .Namespace.Name }}', namespace: flux-system }]
    - apiVersion: kustomize.toolkit.fluxcd.io/v1
      kind: Kustomization
      metadata: { name: 'team-{{ .Namespace.Name }}', namespace: flux-system }
      spec:
        sourceRef: { kind: GitRepository, name: teams }
        path: './{{ .Namespace.Name }}/{{ .Values.environment }}'
        targetNamespace: '{{ .Namespace.Name }}'
        serviceAccountName: 'team-{{ .Namespace.Name }}'
        interval: 10m
        prune: true
        # The workloads stay if the namespace leaves this class.
        deletionPolicy: Orphan
---
# What the team's folder can contain. Do not use the roles edit or admin: Flux adds its own kinds to them, and applies a Kustomization
# or HelmRelease that names no account as cluster admin. Add no guardrails, roles or role bindings either.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: flux-tenant
rules:
  - apiGroups: [""]
    resources: [configmaps, persistentvolumeclaims, secrets, serviceaccounts, services]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [apps, autoscaling, batch, networking.k8s.io, policy]
    resources: [deployments, statefulsets, horizontalpodautoscalers, cronjobs, jobs, ingresses, poddisruptionbudgets]
    verbs: [get, list, watch, create, update, patch, delete]
  # For the health checks of Flux.
  - apiGroups: ["", apps]
    resources: [pods, replicasets]
    verbs: [get, list, watch]
