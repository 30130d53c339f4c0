{{- if eq .Values.certificates.source "CertManager" -}}
{{- $name := include "nsclass.webhookName" . -}}
{{- $issuer := .Values.certificates.certManager.issuerRef -}}
{{- if not $issuer -}}
{{- $issuer = dict "kind" "Issuer" "name" $name -}}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: {{ $name }}
  secretName: {{ $name }}-ca
  duration: {{ .Values.certificates.authoritySeconds | int64 }}s
  # With a new key, the renewed CA would not verify the serving certificate that is in use.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { kind: Issuer, name: {{ $name }}-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
spec:
  ca: { secretName: {{ $name }}-ca }
---
{{ end -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  # The webhook configuration names this Certificate for cert-manager's injector.
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
spec:
  secretName: {{ include "nsclass.servingSecret" . | quote }}
  duration: {{ .Values.certificates.servingSeconds | int64 }}s
  dnsNames:
  - {{ $name }}.{{ .Release.Namespace }}.svc
  {{- $addresses := list -}}
  {{- range include "nsclass.extraNames" . | fromJsonArray }}
  {{- if regexMatch "^[0-9.]+$|:" . }}
  {{- $addresses = append $addresses . }}
  {{- else }}
  - {{ quote . }}
  {{- end }}
  {{- end }}
  {{- with $addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: {{- toYaml $issuer | nindent 4 }}
{{- end }}
