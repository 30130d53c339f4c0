{{- include "nsclass.deprecated" . -}}
{{ include "nsclass.controllerDeployment" (list . "controller" .Values.controller) }}
