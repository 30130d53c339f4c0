# A third target, with a workload that asks to be pruned. scenario.rs then rolls it back to a value that Git never had.
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop, namespace: steady, labels: { app: workload }, annotations: { nsclass.io/prune: "true" } }
spec:
  replicas: 0
  selector: { matchLabels: { app: workload } }
  template:
    metadata: { labels: { app: workload } }
    spec: { containers: [{ name: shop, image: shop, env: [{ name: PASSWORD, value: current }] }] }
---
apiVersion: nsclass.io/v1alpha1
kind: GitTarget
metadata: { name: workloads, namespace: steady }
spec: { providerRef: { name: origin }, branch: main, path: workloads, add: Always, personManagers: [test-admin] }
---
apiVersion: nsclass.io/v1alpha1
kind: WatchRule
metadata: { name: workloads, namespace: steady }
spec:
  targetRef: { name: workloads }
  author: { user: test-admin, groups: ["system:masters"] }
  rules: [{ apiGroups: [apps], resources: [deployments], labelSelector: { matchLabels: { app: workload } } }]
