# The objects that a release starts with. scenario.rs then removes the class of `leaving`. If the release can delay
# these changes, it also deletes the class `retired` and starts a rollout of the class `staged`.
{ apiVersion: v1, kind: Namespace, metadata: { name: nsclass-system } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: steady, labels: { nsclass.io/name: team } } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: leaving, labels: { nsclass.io/name: team } } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: retiring, labels: { nsclass.io/name: retired } } }
---
apiVersion: v1
kind: Namespace
metadata: { name: canary, labels: { nsclass.io/name: staged, var.nsclass.io/canary: "true" } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: waiting, labels: { nsclass.io/name: staged } } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team }
spec:
  optOutDelay: 24h
  resources:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { namespace: "{{ .Namespace.Name }}" } }
  - { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: closed }, spec: { podSelector: {} } }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata: { name: "{{ .Namespace.Name }}-reader" }
    rules: [{ apiGroups: [""], resources: [namespaces], verbs: [get] }]
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: retired }
spec:
  optOutDelay: 24h
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: last } }]
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: staged }
spec:
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: first } }]
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: settings, namespace: steady, labels: { app: shop } }, data: { level: info } }
---
# As Flux applies the document that Git has from the start.
{ apiVersion: v1, kind: ConfigMap, metadata: { name: applied, namespace: steady, labels: { app: shop, kustomize.toolkit.fluxcd.io/name: apps } } }
---
apiVersion: nsclass.io/v1alpha1
kind: GitProvider
metadata: { name: origin, namespace: steady }
spec: { url: "file:///REPOSITORY", commit: { window: 1s } }
---
apiVersion: nsclass.io/v1alpha1
kind: GitTarget
metadata: { name: apps, namespace: steady }
spec: { providerRef: { name: origin }, branch: main, path: apps, add: Always, prune: Always, personManagers: [test-admin] }
---
apiVersion: nsclass.io/v1alpha1
kind: WatchRule
metadata: { name: settings, namespace: steady }
spec:
  targetRef: { name: apps }
  author: { user: test-admin, groups: ["system:masters"] }
  rules: [{ apiGroups: [""], resources: [configmaps], labelSelector: { matchLabels: { app: shop } } }]
