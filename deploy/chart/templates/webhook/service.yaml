apiVersion: v1
kind: Service
metadata:
  name: {{ include "nsclass.webhookName" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "nsclass.labels" . | nindent 4 }}
    app.kubernetes.io/component: webhook
spec:
  # There must be only one port, because the leader checks the certificate of each endpoint.
  ports:
  - { name: admission, port: 443, targetPort: admission }
  selector: {{- include "nsclass.selector" (list . "webhook") | nindent 4 }}
