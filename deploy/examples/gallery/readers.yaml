# Gives read access to each group in a list. A label can hold one group. For several, use an annotation with the same key and a
# value such as support,security.
#
#   kubectl label namespace payments nsclass.io/name=readers var.nsclass.io/readers=support
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: readers
spec:
  inputs:
    readers: { type: list, description: The groups that can read the namespace }
  resources:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: 'reader-{{ .Item }}'
        annotations:
          nsclass.io/for-each: .Inputs.readers
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
      subjects:
        - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: '{{ .Item }}' }
