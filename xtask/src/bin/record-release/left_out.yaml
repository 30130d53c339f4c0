# scenario.rs then edits both classes. The canary of `partial` leaves the edit out: a team has changed `ignored`, and
# `excepted` is an exception. In the canary of `refailed`, the item cannot be rendered before the edit, and is
# `NotOwned` after it.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: partial }
spec:
  drift: Ignore
  rollout: { canary: { matchLabels: { var.nsclass.io/canary: "true" } }, pause: 24h }
  resources:
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: ignored }, data: { edition: first } }
  - { apiVersion: v1, kind: ConfigMap, metadata: { name: excepted }, data: { edition: first } }
---
apiVersion: v1
kind: Namespace
metadata:
  name: partial-1
  labels: { nsclass.io/name: partial, var.nsclass.io/canary: "true" }
  annotations: { nsclass.io/except: ConfigMap/excepted }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: partial-2, labels: { nsclass.io/name: partial } } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: refailed }
spec:
  rollout: { canary: { matchLabels: { var.nsclass.io/canary: "true" } }, pause: 24h }
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { owner: "{{ .Namespace.Labels.owner }}" } }]
---
{ apiVersion: v1, kind: Namespace, metadata: { name: refailed-1, labels: { nsclass.io/name: refailed, var.nsclass.io/canary: "true" } } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: about, namespace: refailed-1 }, data: { owner: tenant } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: refailed-2, labels: { nsclass.io/name: refailed, owner: sales } } }
