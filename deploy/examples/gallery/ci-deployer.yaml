# Lets a pipeline deploy to a namespace. The pipeline runs in the namespace ci, where its ServiceAccount has the name of
# the namespace that it deploys to.
#
#   kubectl label namespace payments nsclass.io/name=ci-deployer
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: ci-deployer
spec:
  resources:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata:
        name: ci-deployer
      rules:
        - apiGroups: [apps]
          resources: [deployments, statefulsets]
          verbs: [get, list, watch, create, patch, delete]
        - apiGroups: [""]
          resources: [services, configmaps]
          verbs: [get, list, watch, create, patch, delete]
        - apiGroups: [networking.k8s.io]
          resources: [ingresses]
          verbs: [get, list, watch, create, patch, delete]

    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: ci-deployer
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: Role
        name: ci-deployer
      subjects:
        - kind: ServiceAccount
          namespace: ci
          name: "{{ .Namespace.Name }}"
