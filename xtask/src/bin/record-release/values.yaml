# Values: a class that uses one, and has an object in another namespace. scenario.rs then gives its role
# binding a Role that does not exist.
{ apiVersion: v1, kind: Namespace, metadata: { name: tools } }
---
apiVersion: v1
kind: Namespace
metadata:
  name: north
  labels: { nsclass.io/name: regional }
  annotations: { var.nsclass.io/groups: "developers,testers" }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: regional }
spec:
  values: { zones: "3", roleKind: ClusterRole, role: view }
  resources:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: "{{ .Namespace.Name }}", namespace: tools }, data: { zones: "{{ .Values.zones }}" } }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: team }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: "{{ .Values.roleKind }}", name: "{{ .Values.role }}" }
    subjects: [{ nsclass.io/for-each: var.nsclass.io/groups, kind: Group, name: "{{ .Item }}" }]
