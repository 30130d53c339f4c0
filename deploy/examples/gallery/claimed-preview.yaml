# For namespaces that teams claim, one for each pull request. The ServiceAccount ci of the team's home can deploy to the
# namespace, and delete it. A claim sets these labels:
#
#   kubectl label namespace blue--pr-42 nsclass.io/name=claimed-preview nsclass.io/home=blue
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: claimed-preview
spec:
  claims: { maxTTL: 72h }
  # Its quota is what such a namespace costs.
  includes: [preview]
  resources:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: deploy
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
      subjects:
        - { kind: ServiceAccount, name: ci, namespace: '{{ .Namespace.Labels.nsclass.io/home }}' }

    # In a Role, this rule applies only to the namespace of the Role.
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata:
        name: delete-namespace
      rules:
        - { apiGroups: [""], resources: [namespaces], verbs: [get, delete] }
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: delete-namespace
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: delete-namespace }
      subjects:
        - { kind: ServiceAccount, name: ci, namespace: '{{ .Namespace.Labels.nsclass.io/home }}' }
