{{- range $component := include "nsclass.components" . | splitList " " -}}
---
# The port has the metrics.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "nsclass.fullname" $ }}-{{ $component }}-metrics
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "nsclass.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
    nsclass.io/metrics: "true"
spec:
  ports:
  - { name: admin, port: 8080, targetPort: admin }
  selector: {{- include "nsclass.selector" (list $ $component) | nindent 4 }}
  # Also scrape pods that are not ready.
  publishNotReadyAddresses: true
{{ end }}
