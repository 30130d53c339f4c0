# An item can override `drift` and `immutable`.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: seeded }
spec:
  resources:
    - apiVersion: v1
      kind: ConfigMap
      metadata: { name: ignored, annotations: { nsclass.io/drift: Ignore } }
      data: { owner: platform }
    - apiVersion: v1
      kind: ConfigMap
      metadata: { name: reported, annotations: { nsclass.io/drift: Report } }
      data: { owner: platform }
    - apiVersion: v1
      kind: ConfigMap
      metadata: { name: frozen, annotations: { nsclass.io/immutable: Recreate } }
      immutable: true
      data: { edition: first }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: seeded, labels: { nsclass.io/name: seeded } } }
