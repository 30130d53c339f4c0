{{- if .Values.podDisruptionBudget.enabled -}}
{{- range $component := include "nsclass.components" . | splitList " " -}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "nsclass.fullname" $ }}-{{ $component }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "nsclass.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "nsclass.selector" (list $ $component) | nindent 6 }}
{{ end -}}
{{- end -}}
