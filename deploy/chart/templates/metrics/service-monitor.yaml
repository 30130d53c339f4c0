{{- with .Values.metrics.serviceMonitor -}}
{{- if .enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "nsclass.fullname" $ | quote }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "nsclass.labels" $ | nindent 4 }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: nsclass
      app.kubernetes.io/instance: {{ quote $.Release.Name }}
      nsclass.io/metrics: "true"
  jobLabel: app.kubernetes.io/component
  # Alerts and the dashboard distinguish releases by this label.
  targetLabels: [app.kubernetes.io/instance]
  endpoints:
  - { port: admin, path: /metrics, interval: {{ .interval }} }
{{- end -}}
{{- end -}}
