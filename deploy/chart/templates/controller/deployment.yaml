{{ include "nsclass.controllerDeployment" (list . "controller" .Values.controller) }}
