# Claims: a home that may have two namespaces, and three claims. The class also sets fields on objects
# that are not the operator's.
apiVersion: v1
kind: Namespace
metadata:
  name: blue
  labels: { claims.nsclass.io/preview: "2" }
  annotations: { nsclass.io/budget: "pods=20", var.nsclass.io/groups: "blue-developers" }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: preview }
spec:
  namespaceMetadata: { labels: { pod-security.kubernetes.io/enforce: baseline } }
  resources:
  - { apiVersion: v1, kind: ResourceQuota, metadata: { name: compute }, spec: { hard: { pods: "5" } } }
  - { apiVersion: v1, kind: ServiceAccount, metadata: { name: default }, imagePullSecrets: [{ name: registry }] }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: "{{ .Item }}", annotations: { nsclass.io/for-each: var.nsclass.io/groups } }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
    subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: Group, name: "{{ .Item }}" }]
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClaim
metadata: { name: blue--expiring, namespace: blue }
spec: { className: preview, ttl: 24h, renewal: first }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClaim
metadata: { name: blue--permanent, namespace: blue }
spec: { className: preview }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClaim
metadata: { name: blue--waiting, namespace: blue }
spec: { className: preview, ttl: 24h }
