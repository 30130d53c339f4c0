{{- /* The prefix of the names of namespaced objects. It is short enough for the Service, whose name can have 49 characters. */ -}}
{{- define "nsclass.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 41 | trimSuffix "-" -}}
{{- else if contains .Chart.Name .Release.Name -}}
{{- .Release.Name | trunc 41 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | trunc 41 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- /* The prefix of the names of cluster-scoped objects. Two instances have different prefixes, and two installations of one instance conflict. */ -}}
{{- define "nsclass.clusterName" -}}
nsclass-{{ .Values.instance }}
{{- end -}}

{{- define "nsclass.controllerName" -}}{{ include "nsclass.fullname" . }}-controller{{- end -}}
{{- define "nsclass.webhookName" -}}{{ include "nsclass.fullname" . }}-webhook{{- end -}}
{{- define "nsclass.writebackName" -}}{{ include "nsclass.fullname" . }}-writeback{{- end -}}
{{- define "nsclass.hooksName" -}}{{ include "nsclass.fullname" . }}-hooks{{- end -}}

{{- define "nsclass.labels" -}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
app.kubernetes.io/name: nsclass
app.kubernetes.io/instance: {{ quote .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- /* The labels that select the pods of a component: (list . COMPONENT). */ -}}
{{- define "nsclass.selector" -}}
app.kubernetes.io/name: nsclass
app.kubernetes.io/instance: {{ quote (index . 0).Release.Name }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end -}}

{{- define "nsclass.image" -}}
{{- with .Values.image -}}
{{- /* A published chart names its image by digest. That must not override the repository or the tag of a user. */ -}}
{{- $published := index ($.Chart.Annotations | default dict) "nsclass.io/image" | default "" -}}
{{- if .digest }}{{ .repository }}@{{ .digest }}
{{- else if and (not .tag) (hasPrefix (printf "%s@" .repository) $published) }}{{ $published }}
{{- else }}{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end -}}
{{- end -}}

{{- /* The components with a Deployment, with spaces between them. */ -}}
{{- define "nsclass.components" -}}
controller webhook{{ if (.Values.writeback).enabled }} writeback{{ end -}}
{{- end -}}

{{- /* The rules of a role, generated from shared/src/class/rights/own.rs: (list . FILE). */ -}}
{{- define "nsclass.rights" -}}
{{- $context := index . 0 -}}
{{- tpl ($context.Files.Get (printf "files/rights/%s.yaml" (index . 1)) | regexFind "(?s)\n.*" | trim) $context -}}
{{- end -}}

{{- /* The documents of one of our own files, as a list under `documents`: (list . FILE). */ -}}
{{- define "nsclass.documents" -}}
documents:
{{- range splitList "\n---\n" ((index . 0).Files.Get (index . 1)) }}
-
{{ . | fromYaml | toYaml | indent 2 }}
{{- end }}
{{- end -}}

{{- /* The Secret of the serving certificate. */ -}}
{{- define "nsclass.servingSecret" -}}
{{- if eq .Values.certificates.source "Files" -}}
{{- .Values.certificates.files.secret -}}
{{- else -}}
{{- include "nsclass.webhookName" . }}-tls
{{- end -}}
{{- end -}}

{{- /* A binding of a role to the ServiceAccount of a component: (list . COMPONENT-NAME KIND ROLE). */ -}}
{{- define "nsclass.bound" -}}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ index . 2 }}, name: {{ index . 3 }} }
subjects:
- { kind: ServiceAccount, namespace: {{ quote (index . 0).Release.Namespace }}, name: {{ index . 1 }} }
{{- end -}}

{{- /* The binding that enforces an admission policy: (list . POLICY). */ -}}
{{- define "nsclass.denyingBinding" -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ index . 1 }}
  labels: {{- include "nsclass.labels" (index . 0) | nindent 4 }}
spec:
  policyName: {{ index . 1 }}
  validationActions: [Deny]
{{- end -}}
