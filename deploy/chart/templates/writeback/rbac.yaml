{{- if .Values.writeback.enabled -}}
{{- $account := include "nsclass.writebackName" . -}}
{{- $role := printf "%s-writeback" (include "nsclass.clusterName" .) -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
rules:
{{ include "nsclass.rights" (list . "writeback-cluster") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . $account "ClusterRole" $role) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
rules:
{{ include "nsclass.rights" (list . "writeback-namespace") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . $account "Role" $account) }}
---
# The watched kinds. The API server fills in the rules of all ClusterRoles with the label.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}-kinds
  labels: {{- include "nsclass.labels" . | nindent 4 }}
aggregationRule:
  clusterRoleSelectors:
  {{- range list "true" .Values.instance | uniq }}
  - matchLabels: { rbac.nsclass.io/aggregate-to-writeback: {{ quote . }} }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}-kinds
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . $account "ClusterRole" (printf "%s-kinds" $role)) }}
---
# For a RoleBinding in each namespace whose Secrets write-back may read.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}-secrets
  labels: {{- include "nsclass.labels" . | nindent 4 }}
rules:
- { apiGroups: [''], resources: [secrets], verbs: [get, list, watch] }
{{- end }}
