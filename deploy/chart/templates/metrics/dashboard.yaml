{{- with .Values.metrics.dashboard -}}
{{- if .enabled -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "nsclass.fullname" $ }}-dashboard
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "nsclass.labels" $ | nindent 4 }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
data:
  nsclass.json: |
    {{- $.Files.Get "files/dashboard.json" | nindent 4 }}
{{- end -}}
{{- end -}}
