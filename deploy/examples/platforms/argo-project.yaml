# A quota, access for the team's groups, and a project in the namespace of Argo CD that deploys only to this namespace.
#
#   policy.permit: ["argoproj.io/*/AppProject in argocd"]
#   kubectl annotate namespace payments var.nsclass.io/groups=payments var.nsclass.io/repos=shop,ledger --field-manager=nsclass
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
    - apiVersion: argoproj.io/v1alpha1
      kind: AppProject
      metadata:
        name: 'team-{{ .Namespace.Name }}'
        namespace: argocd
        # In both lists, Argo CD reads [] as "none".
        annotations: { nsclass.io/allow-empty: 'spec.sourceRepos, spec.roles[0].groups' }
      spec:
        destinations: [{ name: in-cluster, namespace: '{{ .Namespace.Name }}' }]
        # Argo CD applies as cluster admin, which passes the lock. Add other kinds that restrict or give access in your cluster.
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
            policies: ['p, proj:team-{{ .Namespace.Name }}:developer, applications, *, team-{{ .Namespace.Name }}/*, allow']
