{{- include "nsclass.refuse" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "nsclass.fullname" . }}-config
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
data:
  nsclass.yaml: |
    {{- include "nsclass.config" . | nindent 4 }}
{{- if .Values.lease.create }}
---
# The Lease for leader election, which `nsclass release` annotates. The chart creates it, so that it is deleted with the
# release.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: nsclass-controller-{{ .Values.instance }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{- if .Values.writeback.enabled }}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: nsclass-writeback-{{ .Values.instance }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "nsclass.labels" . | nindent 4 }}
{{- end }}
{{- end }}
