apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team-space }
spec:
  # Each cluster patches these.
  values: { region: unknown, pods: "10" }
  inputs:
    developers: { type: list, description: The groups that get the role developer }
  rollout: { steps: [1, 50%], pause: 30s }
  namespaceMetadata:
    labels: { region: '{{ .Values.region }}' }
  resources:
    - apiVersion: v1
      kind: ResourceQuota
      metadata: { name: compute }
      spec:
        hard: { pods: '{{ .Values.pods }}' }
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: developers }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: developer }
      subjects:
        - { nsclass.io/for-each: .Inputs.developers, kind: Group, name: '{{ .Item }}' }
