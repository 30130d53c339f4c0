# An object can have optional parts. One namespace gets both parts, and the other gets neither.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: optional }
spec:
  inputs:
    contact: { description: Whom to call }
    debug: { type: boolean, default: false }
  resources:
    - apiVersion: v1
      kind: ConfigMap
      metadata: { name: about }
      data: { edition: first, contact: "{{ .Inputs.contact | optional }}" }
    - apiVersion: v1
      kind: ServiceAccount
      metadata: { name: builder }
      imagePullSecrets: [{ name: releases }, { nsclass.io/when: ".Inputs.debug=true", name: snapshots }]
---
apiVersion: v1
kind: Namespace
metadata:
  name: with-parts
  labels: { nsclass.io/name: optional, var.nsclass.io/contact: sales, var.nsclass.io/debug: "true" }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: without-parts, labels: { nsclass.io/name: optional } } }
