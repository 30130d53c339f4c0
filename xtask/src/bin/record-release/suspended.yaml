# A second target, which the scenario suspends.
{ apiVersion: v1, kind: ConfigMap, metadata: { name: switches, namespace: steady, labels: { app: held } }, data: { mode: normal } }
---
apiVersion: nsclass.io/v1alpha1
kind: GitTarget
metadata: { name: held, namespace: steady, annotations: {} }
spec: { providerRef: { name: origin }, branch: main, path: held, add: Always, prune: Always, personManagers: [test-admin] }
---
apiVersion: nsclass.io/v1alpha1
kind: WatchRule
metadata: { name: held, namespace: steady }
spec:
  targetRef: { name: held }
  author: { user: test-admin, groups: ["system:masters"] }
  rules: [{ apiGroups: [""], resources: [configmaps], labelSelector: { matchLabels: { app: held } } }]
