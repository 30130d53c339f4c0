{{- if .Values.podDisruptionBudget.enabled -}}
{{- range $component := include "nsclass.components" . | splitList " " -}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "nsclass.fullname" $ }}-{{ $component }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "nsclass.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
spec:
  maxUnavailable: 1
  # The controllers of a released instance are never ready, and must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "nsclass.selector" (list $ $component) | nindent 6 }}
{{ end -}}
{{- end -}}
