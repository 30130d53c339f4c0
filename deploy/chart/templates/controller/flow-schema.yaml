{{- if .Values.lease.flowSchema -}}
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ include "nsclass.clusterName" . }}-lease
  labels: {{- include "nsclass.labels" . | nindent 4 }}
spec:
  # Both are those of Kubernetes' own schema for leader election by service accounts.
  priorityLevelConfiguration: { name: leader-election }
  matchingPrecedence: 200
  distinguisherMethod: { type: ByUser }
  rules:
  - subjects:
    - kind: ServiceAccount
      serviceAccount: { name: {{ include "nsclass.controllerName" . | quote }}, namespace: {{ .Release.Namespace | quote }} }
    {{- if .Values.writeback.enabled }}
    - kind: ServiceAccount
      serviceAccount: { name: {{ include "nsclass.writebackName" . | quote }}, namespace: {{ .Release.Namespace | quote }} }
    {{- end }}
    resourceRules:
    - apiGroups: [coordination.k8s.io]
      resources: [leases]
      verbs: [get, create, patch]
      namespaces: [{{ .Release.Namespace | quote }}]
{{ end -}}
