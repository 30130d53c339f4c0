# scenario.rs then gives the role binding an exception with an end, and drops its item. It also makes the ConfigMap an
# exception, and mistypes that entry.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: timed }
spec:
  resources:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: first } }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: vendor }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
    subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: Group, name: vendor }]
---
{ apiVersion: v1, kind: Namespace, metadata: { name: timed, labels: { nsclass.io/name: timed } } }
