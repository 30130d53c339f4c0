# Lets auditors read a namespace. The ClusterRole view is part of Kubernetes and does not include Secrets.
#
#   kubectl label namespace payments nsclass.io/name=auditors
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: auditors
spec:
  resources:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: auditors
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: ClusterRole
        name: view
      subjects:
        # A group of your identity provider.
        - apiGroup: rbac.authorization.k8s.io
          kind: Group
          name: auditors
