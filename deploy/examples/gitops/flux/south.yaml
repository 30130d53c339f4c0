# Neither of these waits for the other. Namespaces are not pruned, so a wrong commit deletes no workload.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: classes, namespace: flux-system }
spec:
  sourceRef: { kind: GitRepository, name: flux-system }
  path: clusters/south/classes
  interval: 10m
  retryInterval: 30s
  prune: true
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: namespaces, namespace: flux-system }
spec:
  sourceRef: { kind: GitRepository, name: flux-system }
  path: clusters/south/namespaces
  interval: 10m
  retryInterval: 30s
  prune: false
