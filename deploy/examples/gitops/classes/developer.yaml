# The role that the class hands out. It can come in the same commit as the class.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: developer }
rules:
  - { apiGroups: [""], resources: [pods, pods/log, configmaps], verbs: [get, list, watch] }
