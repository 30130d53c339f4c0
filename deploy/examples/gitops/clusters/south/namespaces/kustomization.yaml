apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [ledger.yaml]
# No tool deletes these Namespaces: neither with their manifest, nor with an application that has applied them.
commonAnnotations:
  kustomize.toolkit.fluxcd.io/prune: disabled
  argocd.argoproj.io/sync-options: Prune=false,Delete=false
