{{- if eq .Values.certificates.source "BuiltIn" -}}
{{- $cluster := include "nsclass.clusterName" . -}}
# RBAC cannot limit what a webhook configuration contains. Without this policy, the controller's token could register a webhook for Secrets.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $cluster }}-own-webhook
  labels: {{- include "nsclass.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - { apiGroups: [admissionregistration.k8s.io], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [validatingwebhookconfigurations] }
  matchConditions:
  - name: the-controller
    expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "nsclass.controllerName" . }}'
  validations:
  - expression: object.metadata.name == '{{ $cluster }}'
    reason: Forbidden
    message: the controller writes only the webhook configuration {{ $cluster }}
  - expression: >-
      object.?webhooks.orValue([]).all(hook,
      {{- with .Values.webhook.url }}
      hook.clientConfig.?url.orValue('').startsWith({{ printf "%s/" (trimSuffix "/" .) | quote }}))
      {{- else }}
      has(hook.clientConfig.service) && hook.clientConfig.service.name == '{{ include "nsclass.webhookName" . }}' &&
      hook.clientConfig.service.namespace == '{{ .Release.Namespace }}')
      {{- end }}
    reason: Forbidden
    message: the controller registers only the address of its own webhook
  - expression: >-
      object.?webhooks.orValue([]).all(hook, hook.?rules.orValue([]).all(rule,
      {{- if .Values.webhook.namespaceWarnings }}
      (rule.apiGroups == [''] && rule.resources == ['namespaces'] && rule.operations == ['CREATE', 'UPDATE'] &&
      hook.failurePolicy == 'Ignore' && hook.timeoutSeconds == 1) ||
      {{- end }}
      rule.apiGroups == ['nsclass.io']))
    reason: Forbidden
    message: the controller registers webhooks only for the API group nsclass.io
      {{- if .Values.webhook.namespaceWarnings }}, and for CREATE and UPDATE of namespaces with Ignore and a timeout of 1 s{{ end }}
---
{{ include "nsclass.denyingBinding" (list . (printf "%s-own-webhook" $cluster)) }}
{{- end }}
