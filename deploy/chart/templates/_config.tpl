{{- /* Settings whose changes need a restart. */ -}}
{{- define "nsclass.config.fixed" -}}
instance: {{ quote .Values.instance }}
operatorNamespace: {{ quote .Release.Namespace }}
controller:
  workers: {{ .Values.controller.workers }}
  periodicPassSeconds: {{ .Values.controller.periodicPassSeconds | int64 }}
  namespaceFinalizer: {{ .Values.controller.namespaceFinalizer }}
  markProtected: {{ ne .Values.policies.protectFirst "Off" }}
  {{- if eq .Values.policies.protectFirst "New" }}
  markOnlyNew: true
  {{- end }}
  {{- if eq .Values.policies.protectFirst "Enforce" }}
  guardrailsFirst: true
  {{- end }}
webhook:
  address: "[::]:{{ .Values.webhook.port }}"
  adminAddress: "[::]:{{ .Values.webhook.adminPort }}"
  authorChecks: {{ .Values.webhook.authorChecks }}
  maxInFlight: {{ .Values.webhook.maxInFlight }}
  shutdownDelaySeconds: {{ .Values.webhook.shutdownDelaySeconds }}
  {{- if .Values.webhook.clientCAConfigMap }}
  clientCA: /etc/nsclass/client-ca/ca.crt
  {{- end }}
{{- if (.Values.claims).enabled }}
claims: { enabled: true }
{{- end }}
leaderElection: {{- toYaml .Values.leaderElection | nindent 2 }}
writeback:
  enabled: {{ .Values.writeback.enabled }}
  pollSeconds: {{ .Values.writeback.pollSeconds | int64 }}
  repositoryMegabytes: {{ .Values.writeback.repositoryMegabytes | int64 }}
  encryptTo: {{ toJson .Values.writeback.encryptTo }}
  {{- if .Values.writeback.allowLocal }}
  allowLocal: true
  {{- end }}
  {{- if include "nsclass.audits" . }}
  audit:
    address: "[::]:{{ .Values.writeback.audit.port }}"
    certificateDirectory: /etc/nsclass/audit
    tokenFile: /etc/nsclass/audit/token
    waitSeconds: {{ .Values.writeback.audit.waitSeconds }}
  {{- end }}
{{- end -}}

{{- /* Not empty if write-back receives audit events. */ -}}
{{- define "nsclass.audits" -}}
{{- if and (.Values.writeback).enabled ((.Values.writeback).audit).enabled }}true{{ end -}}
{{- end -}}

{{- /* The configuration file of all processes. */ -}}
{{- define "nsclass.config" -}}
{{ include "nsclass.config.fixed" . }}
scope:
  namespaces: {{ toJson .Values.scope.namespaces }}
  {{- if kindIs "map" .Values.scope.namespaceSelector }}
  namespaceSelector: {{ toJson .Values.scope.namespaceSelector }}
  {{- end }}
  allowReserved: {{ toJson .Values.scope.allowReserved }}
policy: {{- toYaml .Values.policy | nindent 2 }}
removals:
  pacePercent: {{ .Values.removals.pacePercent }}
gate: {{- toYaml .Values.gate | nindent 2 }}
usage:
  enabled: {{ .Values.usage.enabled }}
  intervalSeconds: {{ .Values.usage.intervalSeconds | int64 }}
certificates:
  source: {{ include "nsclass.certificateSource" . }}
  service: {{ include "nsclass.webhookName" . }}
  extraNames: {{ include "nsclass.extraNames" . }}
  authoritySeconds: {{ .Values.certificates.authoritySeconds | int64 }}
  servingSeconds: {{ .Values.certificates.servingSeconds | int64 }}
  settleSeconds: {{ .Values.certificates.settleSeconds | int64 }}
{{- end -}}

{{- /* Further names of the certificate, as JSON. */ -}}
{{- define "nsclass.extraNames" -}}
{{- $names := .Values.certificates.extraNames -}}
{{- if .Values.webhook.url -}}
{{- $host := (urlParse .Values.webhook.url).hostname -}}
{{- if not (has $host $names) -}}{{- $names = append $names $host -}}{{- end -}}
{{- end -}}
{{- toJson $names -}}
{{- end -}}

{{- /* The certificate source, as the controller's configuration names it. */ -}}
{{- define "nsclass.certificateSource" -}}
{{- if eq .Values.certificates.source "BuiltIn" }}BuiltIn{{ else }}External{{ end -}}
{{- end -}}

{{- /* The scope as a selector for the API server, without the namespaces that must work while the webhook is down (admission.md A15, A16). */ -}}
{{- define "nsclass.webhookSelector" -}}
{{- $label := "kubernetes.io/metadata.name" -}}
{{- $selector := deepCopy (.Values.scope.namespaceSelector | default dict) -}}
{{- $expressions := $selector.matchExpressions | default list -}}
{{- with .Values.scope.namespaces -}}
{{- $expressions = list (dict "key" $label "operator" "In" "values" (. | uniq | sortAlpha)) -}}
{{- end -}}
{{- $never := dict "key" $label "operator" "NotIn" "values" (list "kube-system" .Release.Namespace) -}}
{{- toYaml (set $selector "matchExpressions" (append $expressions $never)) -}}
{{- end -}}
