{{- $account := include "nsclass.controllerName" . -}}
{{- $cluster := include "nsclass.clusterName" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
  {{- with (.Values.controller.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
# The permissions that the controller needs independent of classes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $cluster }}-controller
  labels: {{- include "nsclass.labels" . | nindent 4 }}
rules:
{{ include "nsclass.rights" (list . "controller-cluster") }}
{{- if eq .Values.certificates.source "BuiltIn" }}
{{ include "nsclass.rights" (list . "controller-webhooks") }}
{{- end }}
{{- if (.Values.claims).enabled }}
{{ include "nsclass.rights" (list . "controller-claims") }}
{{- end }}
{{- if .Values.rbac.namespaceSelectors }}
{{ include "nsclass.rights" (list . "controller-selection") }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $cluster }}-controller
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . $account "ClusterRole" (printf "%s-controller" $cluster)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
rules:
{{ include "nsclass.rights" (list . "controller-namespace") }}
{{- if eq .Values.certificates.source "BuiltIn" }}
{{ include "nsclass.rights" (list . "controller-certificates") }}
{{- end }}
{{- if .Values.writeback.enabled }}
{{ include "nsclass.rights" (list . "writeback-key") }}
{{- end }}
{{- if .Values.usage.enabled }}
{{ include "nsclass.rights" (list . "controller-usage") }}
{{- end }}
{{- if ne .Values.gate.mode "None" }}
{{ include "nsclass.rights" (list . "controller-licence") }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . $account "Role" $account) }}
---
# Events about cluster-scoped objects are in the namespace default.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $cluster }}-events
  namespace: default
  labels: {{- include "nsclass.labels" . | nindent 4 }}
rules:
{{ include "nsclass.rights" (list . "controller-events") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $cluster }}-events
  namespace: default
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . $account "Role" (printf "%s-events" $cluster)) }}
