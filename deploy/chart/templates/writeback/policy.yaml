{{- if .Values.writeback.enabled -}}
{{- $name := printf "%s-writeback" (include "nsclass.clusterName" .) -}}
# RBAC cannot tell agreed states from old revisions of classes, which the controller moves and applies. It cannot limit `create` to a name either.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - { apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE, DELETE], resources: [controllerrevisions] }
    - { apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [CREATE], resources: [leases] }
  matchConditions:
  - name: the-writer
    expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "nsclass.writebackName" . }}'
  variables:
  - name: metadata
    expression: "(object == null ? oldObject : object).metadata"
  validations:
  - expression: >-
      request.resource.resource == 'leases' ? variables.metadata.name == 'nsclass-writeback-{{ .Values.instance }}' :
      variables.metadata.name.matches('^nsclass-agreed-{{ .Values.instance }}-[-0-9a-f]{36}-[0-9]+$') &&
      !('nsclass.io/revision-of' in variables.metadata.?labels.orValue({}))
    reason: Forbidden
    message: write-back writes only its own Lease and its agreed states
---
{{ include "nsclass.denyingBinding" (list . $name) }}
{{- end }}
