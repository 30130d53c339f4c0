{{- if eq (include "nsclass.writer" .) "writeback" -}}
{{ include "nsclass.controllerDeployment" (list . "writeback" .Values.writeback.deployment) }}
{{- end }}
