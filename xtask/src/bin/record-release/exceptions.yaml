# Exceptions: the features of classes that the other files lack. scenario.rs then empties the class
# `emptied`, halts a rollout of the class `halted`, lets one claim expire and keeps the other.
apiVersion: v1
kind: Secret
metadata: { name: registry, namespace: nsclass-system }
stringData: { token: example }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: base }
spec:
  onDelete: Orphan
  resources:
  - { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: closed }, spec: { podSelector: {} } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: production }
spec:
  namespaceSelector: { matchLabels: { var.nsclass.io/env: prod } }
  includes: [base]
  resources:
  - { apiVersion: v1, kind: Secret, metadata: { name: registry, annotations: { nsclass.io/from: nsclass-system/registry } } }
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: large, annotations: { nsclass.io/when: var.nsclass.io/size=large } } }
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: notes, annotations: { nsclass.io/on-delete: Orphan } } }
---
apiVersion: v1
kind: Namespace
metadata: { name: selected, labels: { var.nsclass.io/env: prod, var.nsclass.io/size: large } }
---
apiVersion: v1
kind: Namespace
metadata:
  name: excepted
  labels: { nsclass.io/name: production }
  annotations: { nsclass.io/except: "NetworkPolicy/closed,ConfigMap/unknown" }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: emptied }
spec:
  namespaceMetadata: { labels: { pod-security.kubernetes.io/enforce: baseline } }
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: last } }]
---
{ apiVersion: v1, kind: Namespace, metadata: { name: emptied-1, labels: { nsclass.io/name: emptied } } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: emptied-2, labels: { nsclass.io/name: emptied } } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: emptied-3, labels: { nsclass.io/name: emptied } } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: emptied-4, labels: { nsclass.io/name: emptied } } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: halted }
spec:
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: first } }]
---
apiVersion: v1
kind: Namespace
metadata: { name: failing, labels: { nsclass.io/name: halted, var.nsclass.io/canary: "true" } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: news, namespace: failing }, data: { owner: tenant } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: spared, labels: { nsclass.io/name: halted } } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: sandbox }
spec:
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: first } }]
---
{ apiVersion: v1, kind: Namespace, metadata: { name: green, labels: { claims.nsclass.io/sandbox: "2" } } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClaim
metadata: { name: green--expired, namespace: green }
spec: { className: sandbox, ttl: 24h, renewal: first }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClaim
metadata: { name: green--kept, namespace: green }
spec: { className: sandbox, ttl: 24h, renewal: first }
