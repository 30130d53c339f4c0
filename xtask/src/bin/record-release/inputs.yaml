# Inputs. scenario.rs then gives `sized` a bad value and takes a group from it, which another manager keeps in the
# object in `tools`. It also promotes a rollout of the class `promoted` past its halt.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: sized }
spec:
  drift: Ignore
  values: { cpu: 2 }
  inputs:
    cpu: { type: quantity, default: "{{ .Values.cpu }}", description: The cores of the team. }
    groups: { type: list, required: true }
    role: { enum: [view, edit], default: view }
  resources:
  - { apiVersion: v1, kind: ResourceQuota, metadata: { name: compute }, spec: { hard: { requests.cpu: "{{ .Inputs.cpu }}" } } }
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: team }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ .Inputs.role }}" }
    subjects: [{ nsclass.io/for-each: .Inputs.groups, kind: Group, name: "{{ .Item }}" }]
  - apiVersion: v1
    kind: ServiceAccount
    metadata: { name: "{{ .Namespace.Name }}", namespace: tools }
    secrets: [{ nsclass.io/for-each: .Inputs.groups, name: "{{ .Item }}" }]
---
apiVersion: v1
kind: Namespace
metadata:
  name: sized
  labels: { nsclass.io/name: sized }
  annotations: { var.nsclass.io/cpu: "4", var.nsclass.io/groups: "developers,testers" }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: promoted }
spec:
  resources: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { edition: first } }]
---
apiVersion: v1
kind: Namespace
metadata: { name: passed, labels: { nsclass.io/name: promoted, var.nsclass.io/canary: "true" } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: news, namespace: passed }, data: { owner: tenant } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: promoted-1, labels: { nsclass.io/name: promoted } } }
---
{ apiVersion: v1, kind: Namespace, metadata: { name: promoted-2, labels: { nsclass.io/name: promoted } } }
