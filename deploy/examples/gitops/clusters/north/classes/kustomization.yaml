apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../../classes]
patches:
  - target: { kind: NamespaceClass, name: team-space }
    patch: |
      - { op: replace, path: /spec/values/region, value: north }
      - { op: replace, path: /spec/values/pods, value: "50" }
