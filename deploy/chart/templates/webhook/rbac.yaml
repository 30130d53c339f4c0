{{- $account := include "nsclass.webhookName" . -}}
{{- $cluster := include "nsclass.clusterName" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
  {{- with (.Values.webhook.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $cluster }}-webhook
  labels: {{- include "nsclass.labels" . | nindent 4 }}
rules:
{{ include "nsclass.rights" (list . "webhook") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $cluster }}-webhook
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . $account "ClusterRole" (printf "%s-webhook" $cluster)) }}
---
# An item of a stored revision is never refused, so that the revision can be restored.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
rules:
- { apiGroups: [nsclass.io], resources: [namespaceclassrevisions], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{ include "nsclass.bound" (list . $account "Role" $account) }}
