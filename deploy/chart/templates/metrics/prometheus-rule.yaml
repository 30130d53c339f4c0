{{- with .Values.metrics.prometheusRule -}}
{{- if .enabled -}}
{{- $alerts := $.Files.Get "files/alerts.yaml" -}}
{{- /* Certificates that are valid for less than 18 days can have less than the three days of the alert left before they are replaced, so use a sixth of their time. */ -}}
{{- with $.Values.certificates -}}
{{- if and (eq .source "BuiltIn") (lt (int64 .servingSeconds) 1555200) -}}
{{- $alerts = $alerts | replace "time() < 259200" (printf "time() < %d" (div (int64 .servingSeconds) 6)) -}}
{{- end -}}
{{- end -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "nsclass.fullname" $ | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "nsclass.labels" $ | nindent 4 }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- $alerts | nindent 2 }}
{{- end -}}
{{- end -}}
