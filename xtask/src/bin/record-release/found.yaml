# An object and a label that were there before their class.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: imported }
spec:
  adoption: IfEqual
  namespaceMetadata: { labels: { tier: gold } }
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: first } }]
---
{ apiVersion: v1, kind: Namespace, metadata: { name: imported, labels: { tier: gold } } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: about, namespace: imported }, data: { edition: first } }
