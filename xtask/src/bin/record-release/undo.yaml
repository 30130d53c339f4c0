# An undo leaves marks. scenario.rs then undoes an edit of the class `undone`, and an edit of the class
# `corrected` that was not accepted. It also takes `departed` out of the scope.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: undone }
spec:
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: first } }]
---
{ apiVersion: v1, kind: Namespace, metadata: { name: undone-1, labels: { nsclass.io/name: undone } } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: corrected }
spec:
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: first } }]
---
{ apiVersion: v1, kind: Namespace, metadata: { name: corrected-1, labels: { nsclass.io/name: corrected } } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: billed }
spec:
  inputs: { department: { default: none } }
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { department: "{{ .Inputs.department }}" } }]
---
apiVersion: v1
kind: Namespace
metadata: { name: mistyped, labels: { nsclass.io/name: billed, var.nsclass.io/departmnt: sales } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: departed, labels: { nsclass.io/name: billed } } }
