{{- /*
What the API server asks the webhook about. Where the leader issues certificates this is a template, and the leader makes the configuration
of it and keeps it so (admission.md A24). Else it is the configuration, whole, so that the controller needs no right to write one.
*/ -}}
{{- $webhook := .Values.webhook -}}
{{- $name := include "nsclass.webhookName" . -}}
{{- $configuration := .Files.Get "files/webhook-configuration.yaml" | fromYaml -}}
{{- $warnings := "namespaces.nsclass.io" -}}
{{- range $configuration.webhooks -}}
{{- if ne .name $warnings -}}
{{- if eq .failurePolicy "Fail" }}{{ $_ := set . "failurePolicy" $webhook.failurePolicy }}{{ end -}}
{{- $_ := set . "timeoutSeconds" $webhook.timeoutSeconds -}}
{{- else if not $webhook.namespaceWarnings -}}
{{- $_ := set $configuration "webhooks" (without $configuration.webhooks .) -}}
{{- end -}}
{{- if $webhook.url -}}
{{- $_ := set . "clientConfig" (dict "url" (printf "%s%s" ($webhook.url | trimSuffix "/") .clientConfig.service.path)) -}}
{{- else -}}
{{- $_ := set .clientConfig.service "name" $name -}}
{{- end -}}
{{- end -}}
{{- if eq .Values.certificates.source "BuiltIn" -}}
{{- $_ := set $configuration.metadata "name" (include "nsclass.clusterName" .) -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-configuration
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
data:
  webhook-configuration.yaml: |
    {{- toYaml $configuration | nindent 4 }}
{{- else -}}
{{- /* Adds the same fields as the leader: the namespace of the Service, the CA bundle, the scope, and the exception for the operator. */ -}}
{{- $selector := include "nsclass.webhookSelector" . | fromYaml -}}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "nsclass.controllerName" .) -}}
{{- $own := dict "name" "not-the-operator" "expression" (printf "request.userInfo.username != '%s'" $user) -}}
{{- range $configuration.webhooks -}}
{{- if .clientConfig.service -}}
{{- $_ := set .clientConfig.service "namespace" $.Release.Namespace -}}
{{- end -}}
{{- if $.Values.certificates.files.caBundle -}}
{{- $_ := set .clientConfig "caBundle" (b64enc $.Values.certificates.files.caBundle) -}}
{{- end -}}
{{- if or (eq (first .rules).scope "Namespaced") (eq .name $warnings) -}}
{{- $_ := set . "namespaceSelector" $selector -}}
{{- end -}}
{{- $_ := set . "matchConditions" (append (.matchConditions | default list) $own) -}}
{{- end -}}
apiVersion: {{ $configuration.apiVersion }}
kind: {{ $configuration.kind }}
metadata:
  name: {{ include "nsclass.clusterName" . }}
  labels:
    {{- include "nsclass.labels" . | nindent 4 }}
    {{- toYaml $configuration.metadata.labels | nindent 4 }}
    nsclass.io/instance: {{ quote .Values.instance }}
  {{- if eq .Values.certificates.source "CertManager" }}
  annotations:
    cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/{{ $name }}
  {{- end }}
webhooks: {{- toYaml $configuration.webhooks | nindent 0 }}
{{- end }}
