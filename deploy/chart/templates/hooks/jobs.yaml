{{- if .Values.hooks.enabled -}}
{{- $release := list "release" (printf "--timeout=%v" .Values.hooks.timeoutSeconds) -}}
{{- if eq .Values.certificates.source "BuiltIn" -}}
{{- $release = append $release (printf "--delete-certificates-of=%s" (include "nsclass.webhookName" .)) -}}
{{- end -}}
{{- /* Pods of a released instance may never become ready, so a hook that follows them would never run. */ -}}
{{- $undo := dict "when" "pre-install,pre-upgrade,pre-rollback" "account" "-undo" "args" (list "release" "--undo" "--if-exists") -}}
{{- $jobs := dict "release" (dict "when" "pre-delete" "account" "" "args" $release) "undo" $undo -}}
{{- range $name, $job := $jobs }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "nsclass.hooksName" $ }}-{{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "nsclass.labels" $ | nindent 4 }}
    app.kubernetes.io/component: hooks
  annotations:
    helm.sh/hook: {{ $job.when }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {{- include "nsclass.podLabels" (list $ "hooks") | nindent 8 }}
      {{- with $.Values.hooks.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "nsclass.hooksName" $ }}{{ $job.account }}
      restartPolicy: Never
      securityContext: {{- include "nsclass.podSecurity" $.Values.controller | nindent 8 }}
      {{- include "nsclass.placement" (list $ $.Values.controller) | nindent 6 }}
      containers:
      - name: nsclass
        image: {{ include "nsclass.image" $ }}
        imagePullPolicy: {{ $.Values.image.pullPolicy }}
        command: [/nsclass]
        args: {{ toJson $job.args }}
        env:
        - { name: NSCLASS_INSTANCE, value: {{ quote $.Values.instance }} }
        - { name: NSCLASS_OPERATOR_NAMESPACE, value: {{ quote $.Release.Namespace }} }
        resources:
          requests: { cpu: 10m, memory: 16Mi }
          limits: { memory: 128Mi }
        securityContext: {{- include "nsclass.containerSecurity" $.Values.controller | nindent 10 }}
{{- end }}
{{- end }}
