{{- $cluster := include "nsclass.clusterName" . -}}
# The controller's permissions for objects of classes. The API server fills in the rules of all ClusterRoles with the
# label.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $cluster }}-kinds
  labels: {{- include "nsclass.labels" . | nindent 4 }}
aggregationRule:
  clusterRoleSelectors:
  - matchLabels: { rbac.nsclass.io/aggregate-to-controller: "true" }
  {{- if ne .Values.instance "true" }}
  - matchLabels: { rbac.nsclass.io/aggregate-to-controller: {{ quote .Values.instance }} }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $cluster }}-kinds
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . (include "nsclass.controllerName" .) "ClusterRole" (printf "%s-kinds" $cluster)) }}
{{- if or .Values.rbac.kinds .Values.rbac.grants }}
{{- $verbs := .Files.Get "files/rights/kind-verbs.yaml" | fromYamlArray }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $cluster }}-listed-kinds
  labels:
    {{- include "nsclass.labels" . | nindent 4 }}
    rbac.nsclass.io/aggregate-to-controller: {{ quote .Values.instance }}
rules:
{{- range .Values.rbac.kinds }}
- apiGroups: {{ toJson .apiGroups }}
  resources: {{ toJson .resources }}
  verbs: {{ toJson $verbs }}
{{- end }}
{{- if .Values.rbac.grants }}
# With this role, only the webhook's check of authors keeps users who can write classes from becoming cluster admin.
{{ include "nsclass.rights" (list . "controller-grants") }}
{{- end }}
{{- end }}
