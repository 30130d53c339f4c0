# Neither of these waits for the other. Namespaces are not pruned, so a wrong commit deletes no workload.
# If Argo CD uses impersonation, the project default needs an account in destinationServiceAccounts.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: classes, namespace: argocd }
spec:
  project: default
  source: { repoURL: "https://git.example.com/platform.git", targetRevision: main, path: clusters/north/classes }
  destination: { name: in-cluster }
  syncPolicy:
    automated: { prune: true, selfHeal: true }
    syncOptions: [ServerSideApply=true]
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: namespaces, namespace: argocd }
spec:
  project: default
  source: { repoURL: "https://git.example.com/platform.git", targetRevision: main, path: clusters/north/namespaces }
  destination: { name: in-cluster }
  syncPolicy:
    automated: { prune: false, selfHeal: true }
    syncOptions: [ServerSideApply=true]
