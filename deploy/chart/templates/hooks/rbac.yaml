{{- if .Values.hooks.enabled -}}
{{- $account := include "nsclass.hooksName" . -}}
{{- $cluster := include "nsclass.clusterName" . -}}
{{- $when := dict "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
{{- /* Each job has its own account, because some versions of Argo CD do not find pre-delete in a list of hooks. */ -}}
{{- range $rights, $name := dict "release-namespace" $account "release-undo" (printf "%s-undo" $account) }}
{{- $_ := set $when "helm.sh/hook" (ternary "pre-delete" "pre-install,pre-upgrade,pre-rollback" (eq $name $account)) }}
---
# These objects exist only while a hook runs.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "nsclass.labels" $ | nindent 4 }}
  annotations: {{- toYaml $when | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "nsclass.labels" $ | nindent 4 }}
  annotations: {{- toYaml $when | nindent 4 }}
rules:
{{ include "nsclass.rights" (list $ $rights) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "nsclass.labels" $ | nindent 4 }}
  annotations: {{- toYaml $when | nindent 4 }}
{{ include "nsclass.bound" (list $ $name "Role" $name) }}
{{- end }}
---
{{- $_ := set $when "helm.sh/hook" "pre-delete" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $cluster }}-hooks
  labels: {{- include "nsclass.labels" . | nindent 4 }}
  annotations: {{- toYaml $when | nindent 4 }}
rules:
{{ include "nsclass.rights" (list . "release-cluster") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $cluster }}-hooks
  labels: {{- include "nsclass.labels" . | nindent 4 }}
  annotations: {{- toYaml $when | nindent 4 }}
{{ include "nsclass.bound" (list . $account "ClusterRole" (printf "%s-hooks" $cluster)) }}
{{- end }}
