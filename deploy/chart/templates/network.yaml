{{- if .Values.networkPolicy.enabled -}}
{{- $peers := .Values.networkPolicy.metricsFrom | default list -}}
{{- range $component := include "nsclass.components" . | splitList " " -}}
---
# Egress is not restricted, because the chart does not know the addresses of the API server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "nsclass.fullname" $ }}-{{ $component }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "nsclass.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
spec:
  podSelector:
    matchLabels: {{- include "nsclass.selector" (list $ $component) | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
  {{- if eq $component "webhook" }}
  # By default, all sources are allowed, because no selector matches the API server.
  - ports:
    - { port: admission }
    {{- with $.Values.networkPolicy.admissionFrom }}
    from:
    # The leader checks which certificates are served.
    - podSelector:
        matchLabels: {{- include "nsclass.selector" (list $ "controller") | nindent 10 }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- else if and (include "nsclass.audits" $) (eq $component "writeback") }}
  - ports:
    - { port: audit }
    {{- with $.Values.networkPolicy.admissionFrom }}
    from: {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
  - ports:
    - { port: admin }
    {{- if $peers }}
    from: {{- toYaml $peers | nindent 4 }}
    {{- end }}
{{ end -}}
{{- end -}}
