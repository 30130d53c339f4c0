{{- if .Values.writeback.enabled -}}
{{ include "nsclass.controllerDeployment" (list . "writeback" .Values.writeback.deployment) }}
{{- end }}
