{{- $selector := include "nsclass.selector" (list . "webhook") -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "nsclass.webhookName" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "nsclass.labels" . | nindent 4 }}
    app.kubernetes.io/component: webhook
  {{- with .Values.webhook.deploymentAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .Values.webhook.replicas }}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  strategy:
    type: RollingUpdate
    {{- if .Values.webhook.hostNetwork }}
    # A new pod may need the node of an old one, and both cannot have the ports.
    rollingUpdate: { maxUnavailable: 1, maxSurge: 0 }
    {{- else }}
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
    {{- end }}
  template:
    metadata:
      labels: {{- include "nsclass.podLabels" (list . "webhook") | nindent 8 }}
      annotations:
        # Restarts pods for settings that need it. Other changes take effect without a restart.
        checksum/restart: {{ include "nsclass.config.fixed" . | sha256sum }}
        {{- with .Values.webhook.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "nsclass.webhookName" . }}
      {{- if .Values.webhook.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      # Time to accept requests for a while and then close connections.
      terminationGracePeriodSeconds: {{ add .Values.webhook.shutdownDelaySeconds 30 }}
      securityContext: {{- include "nsclass.podSecurity" .Values.webhook | nindent 8 }}
      topologySpreadConstraints: {{- include "nsclass.spread" (list . "webhook") | nindent 6 }}
      {{- include "nsclass.placement" (list . .Values.webhook) | nindent 6 }}
      containers:
      - name: webhook
        image: {{ include "nsclass.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        command: [/nsclass-webhook]
        args:
        - --config=/etc/nsclass/config/nsclass.yaml
        {{- with .Values.webhook.extraArgs }}{{ toYaml . | nindent 8 }}{{ end }}
        env:
        # Returns the memory of large requests immediately instead of keeping it for each thread. The memory limit was
        # measured with these settings.
        - { name: MALLOC_ARENA_MAX, value: "2" }
        - { name: MALLOC_MMAP_THRESHOLD_, value: "131072" }
        - { name: MALLOC_TRIM_THRESHOLD_, value: "1048576" }
        {{- with .Values.webhook.log }}
        - { name: NSCLASS_LOG, value: {{ quote . }} }
        {{- end }}
        {{- with .Values.webhook.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- with .Values.webhook.extraEnvFrom }}
        envFrom: {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - { name: admission, containerPort: {{ .Values.webhook.port }} }
        - { name: admin, containerPort: {{ .Values.webhook.adminPort }} }
        {{- include "nsclass.probes" . | nindent 8 }}
        resources: {{- toYaml .Values.webhook.resources | nindent 10 }}
        securityContext: {{- include "nsclass.containerSecurity" .Values.webhook | nindent 10 }}
        volumeMounts:
        - { name: config, mountPath: /etc/nsclass/config, readOnly: true }
        - { name: pair, mountPath: /etc/nsclass/webhook, readOnly: true }
        {{- if .Values.webhook.clientCAConfigMap }}
        - { name: client-ca, mountPath: /etc/nsclass/client-ca, readOnly: true }
        {{- end }}
        {{- with .Values.webhook.volumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
      - name: config
        configMap: { name: {{ include "nsclass.fullname" . }}-config }
      - name: pair
        # Not optional, so that the pod starts as soon as the leader has created the Secret, and not only when the
        # kubelet checks the volume again.
        secret: { secretName: {{ include "nsclass.servingSecret" . | quote }} }
      {{- with .Values.webhook.clientCAConfigMap }}
      - name: client-ca
        configMap: { name: {{ quote . }} }
      {{- end }}
      {{- with .Values.webhook.volumes }}{{ toYaml . | nindent 6 }}{{ end }}
