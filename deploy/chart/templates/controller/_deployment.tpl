{{- /* The Deployment of the controller or of write-back, which are one program: (list . COMPONENT OWN-VALUES). */ -}}
{{- define "nsclass.controllerDeployment" -}}
{{- $component := index . 1 -}}
{{- $own := index . 2 -}}
{{- with index . 0 -}}
{{- $writes := eq $component "writeback" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "nsclass.fullname" . }}-{{ $component }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "nsclass.labels" . | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
  {{- with .Values.controller.deploymentAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ $own.replicas }}
  selector:
    matchLabels: {{- include "nsclass.selector" (list . $component) | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxUnavailable: 1, maxSurge: 1 }
  template:
    metadata:
      labels: {{- include "nsclass.podLabels" (list . $component) | nindent 8 }}
      annotations:
        # Restarts pods for settings that need it. Other changes take effect without a restart.
        checksum/restart: {{ cat (include "nsclass.config.fixed" .) (include "nsclass.certificateSource" .) | sha256sum }}
        {{- with .Values.controller.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "nsclass.fullname" . }}-{{ $component }}
      {{- if $writes }}
      # A git that fails leaves its helpers to process 1. This makes that the pause container, which reaps them.
      shareProcessNamespace: true
      {{- end }}
      # Current reconciles can take 25 s.
      terminationGracePeriodSeconds: 40
      securityContext: {{- include "nsclass.podSecurity" .Values.controller | nindent 8 }}
      topologySpreadConstraints: {{- include "nsclass.spread" (list . $component) | nindent 6 }}
      {{- include "nsclass.placement" (list . .Values.controller) | nindent 6 }}
      containers:
      - name: {{ $component }}
        image: {{ $own.image | default (include "nsclass.image" .) }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command: [/nsclass-controller]
        args:
        - --config=/etc/nsclass/config/nsclass.yaml
        {{- if .Values.writeback.enabled }}
        - --role={{ $component }}
        {{- end }}
        {{- with .Values.controller.extraArgs }}{{ toYaml . | nindent 8 }}{{ end }}
        env:
        # Needed for events about the licence.
        - { name: NSCLASS_POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: NSCLASS_POD_UID, valueFrom: { fieldRef: { fieldPath: metadata.uid } } }
        {{- with .Values.controller.log }}
        - { name: NSCLASS_LOG, value: {{ quote . }} }
        {{- end }}
        {{- with .Values.controller.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- with .Values.controller.extraEnvFrom }}
        envFrom: {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - { name: admin, containerPort: 8080 }
        {{- if and $writes (include "nsclass.audits" .) }}
        - { name: audit, containerPort: {{ .Values.writeback.audit.port }} }
        {{- end }}
        {{- include "nsclass.probes" . | nindent 8 }}
        resources: {{- toYaml $own.resources | nindent 10 }}
        securityContext: {{- include "nsclass.containerSecurity" .Values.controller | nindent 10 }}
        volumeMounts:
        - { name: config, mountPath: /etc/nsclass/config, readOnly: true }
        {{- if $writes }}
        - { name: writeback, mountPath: /var/lib/nsclass/writeback }
        {{- end }}
        {{- if and $writes (include "nsclass.audits" .) }}
        - { name: audit, mountPath: /etc/nsclass/audit, readOnly: true }
        {{- end }}
        {{- with .Values.controller.volumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
      - name: config
        configMap: { name: {{ include "nsclass.fullname" . }}-config }
      {{- if $writes }}
      - name: writeback
        emptyDir: {}
      {{- end }}
      {{- if and $writes (include "nsclass.audits" .) }}
      - name: audit
        secret: { secretName: {{ quote .Values.writeback.audit.secret }} }
      {{- end }}
      {{- with .Values.controller.volumes }}{{ toYaml . | nindent 6 }}{{ end }}
{{- end -}}
{{- end -}}
