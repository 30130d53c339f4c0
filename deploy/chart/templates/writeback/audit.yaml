{{- if include "nsclass.audits" . -}}
# A standby refuses events and closes the connection, so the API server ends up connected to the leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "nsclass.fullname" . }}-audit
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
spec:
  {{- with .Values.writeback.audit.clusterIP }}
  clusterIP: {{ quote . }}
  {{- end }}
  ports:
  - { name: audit, port: {{ .Values.writeback.audit.port }}, targetPort: audit }
  selector: {{- include "nsclass.selector" (list . "writeback") | nindent 4 }}
{{- end }}
