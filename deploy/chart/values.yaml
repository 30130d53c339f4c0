# Values of the chart. Unknown keys and contradicting values are refused (values.schema.json, templates/_refuse.tpl).

# The name of this instance of the operator. Its Lease, bindings and cluster-scoped objects contain it. Several
# instances can share a cluster; give each one its own name, and see `crds.enabled` and `policies.enabled`.
instance: default

# Prefix for the names of namespaced objects. By default, it is derived from the release name.
fullnameOverride: ""

# For the `condition` of a parent chart. This chart does not read it.
enabled: true

# Labels for all objects and pods of the chart.
commonLabels: {}

# The image with the controller, the webhook, and the tool `nsclass`, which the hooks run.
image:
  repository: nsclass
  # By default, the appVersion of the chart. A published chart names the image in its own repository by digest.
  tag: ""
  # Such as sha256:…. It takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets in the operator's namespace.
  pullSecrets: []

# The managed namespaces, by name or by label. By default, all namespaces are managed. Changes take effect without a
# restart.
scope:
  namespaces: []
  # A metav1.LabelSelector. {} selects all namespaces.
  namespaceSelector: null
  # Reserved namespaces (default, kube-* and the operator's own) that can have a class.
  allowReserved: []

# Which kinds classes can contain: `version/Kind` for the core group, `group/version/Kind` for other groups. Changes
# take effect without a restart.
policy:
  # Allowed kinds. By default, all kinds that are not denied.
  allow: []
  # Denied kinds, in addition to the built-in rules.
  deny: []
  # Kinds that are allowed although a built-in rule denies them. An entry such as `argoproj.io/*/AppProject in argocd` instead lets
  # classes put that kind into that namespace.
  permit: []
  # Labels and annotations of namespaces that grants can use, in addition to those under var.nsclass.io/. The chart also
  # adds them to the admission policy that keeps tenants from setting them.
  guardedKeys: []

# The controller. One replica is the leader; the others are on standby with warm caches.
controller:
  replicas: 2
  # How many namespaces are reconciled at the same time.
  workers: 32
  # How often each namespace is reconciled if nothing changes.
  periodicPassSeconds: 600
  # WhenOwed: a namespace has our finalizer while it has objects outside of it, so that they are deleted first. Never:
  # they are deleted after the namespace.
  namespaceFinalizer: WhenOwed
  # The log filter, such as `info,nsclass_controller=debug`. By default, that of the program. With `kube_client` in the
  # filter, a logged refusal can quote a Secret.
  log: ""
  # docs/performance.md says how to size it.
  resources:
    requests: { cpu: 50m, memory: 96Mi }
    limits: { memory: 384Mi }
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""
  # By default, pods prefer different nodes and zones.
  topologySpreadConstraints: []
  dnsConfig: {}
  # Fields of the pod's and the container's security context, such as runAsUser. They replace the same fields of the
  # defaults, which meet the restricted Pod Security standard and set no user ID.
  securityContext: {}
  containerSecurityContext: {}
  # Further flags of the program.
  extraArgs: []
  # Further entries of `env` and `envFrom`, such as HTTPS_PROXY for git.
  extraEnv: []
  extraEnvFrom: []
  # Further volumes of the pod, and where they are mounted.
  volumes: []
  volumeMounts: []
  deploymentAnnotations: {}
  serviceAccount:
    annotations: {}

# The admission webhook. The values for its pods are the same as for the controller.
webhook:
  replicas: 2
  # The port of the pod that the API server connects to. docs/platforms.md says when to change it.
  port: 8443
  # The port for probes and metrics.
  adminPort: 8080
  # Uses the network of the node, for an API server that cannot reach pods. Each replica then needs its own node, on which
  # both ports are free. NetworkPolicies do not protect these ports.
  hostNetwork: false
  # What the API server does with a write of a class if no replica responds: Fail refuses it, Ignore allows it. Other
  # writes in the cluster are not affected.
  failurePolicy: Fail
  # How long the API server waits for a response, 1 to 3 seconds.
  timeoutSeconds: 3
  # For an API server that cannot reach Services: https://HOST:PORT, where HOST forwards to the Service of the webhook.
  url: ""
  # Whether users need the permissions that their classes use.
  authorChecks: true
  # Warns about mistyped keys and bad values when a namespace with a class is written. Such a write is never refused and
  # waits at most one second, whatever failurePolicy and timeoutSeconds say.
  namespaceWarnings: true
  # How many reviews are processed at the same time. Further ones fail immediately.
  maxInFlight: 256
  # How long reviews are accepted after SIGTERM.
  shutdownDelaySeconds: 5
  # Recommended if you run the API server yourself: a ConfigMap in the operator's namespace whose `ca.crt` has the CAs
  # of the API server's client certificate. Without it, every pod that can reach the port can send requests to the
  # webhook, and find out from the responses which permissions users have. Give the API server its certificate first,
  # or no class can be written; see "Who may call the webhook" in docs/certificates.md. In a managed cluster, use
  # networkPolicy.admissionFrom instead.
  clientCAConfigMap: ""
  log: ""
  # Most of the limit is reserved for very large requests. See docs/performance.md.
  resources:
    requests: { cpu: 50m, memory: 48Mi }
    limits: { memory: 128Mi }
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""
  topologySpreadConstraints: []
  dnsConfig: {}
  securityContext: {}
  containerSecurityContext: {}
  extraArgs: []
  extraEnv: []
  extraEnvFrom: []
  volumes: []
  volumeMounts: []
  deploymentAnnotations: {}
  serviceAccount:
    annotations: {}

# The certificate of the admission port.
certificates:
  # BuiltIn: the leader creates a CA, issues certificates, renews both in time, and writes the webhook configuration. A
  # policy of the release keeps it from registering any other webhook.
  # CertManager: cert-manager issues the certificate. Files: you provide the certificate in a Secret. With these two,
  # the chart installs the webhook configuration, and the controller cannot write it. Read docs/certificates.md before you
  # change this for an installed release.
  source: BuiltIn
  # Further DNS names and IP addresses of the certificate. The host of `webhook.url` is always included.
  extraNames: []
  # BuiltIn: how long the CA and the serving certificate are valid. Each is replaced when a third of its time is left.
  authoritySeconds: 31536000
  servingSeconds: 2592000
  # The longest time until every API server and every starting pod uses a change.
  settleSeconds: 120
  certManager:
    # The issuer, for example { kind: ClusterIssuer, name: internal-ca }. By default, the chart creates one.
    issuerRef: {}
  files:
    # A Secret in the operator's namespace with tls.crt and tls.key.
    secret: ""
    # The trusted CAs as PEM, for example with --set-file certificates.files.caBundle=ca.crt
    caBundle: ""

# Whether the operator needs a licence; see docs/licence.md. Changes take effect without a restart.
gate:
  # None: no licence is needed. Hybrid: without a valid licence, new namespaces wait. Strict: without a valid licence, all namespaces wait.
  # With Hybrid and Strict, the controller can read every Secret in its own namespace, because RBAC cannot select Secrets by label.
  mode: None
  # The public keys of the issuers, as `nsclass licence keygen` prints them.
  publicKeys: []

# Limits how fast many namespaces lose the objects of a class, for example because the class is deleted, labels are
# removed, or an edit removes most of the class. Three namespaces are processed immediately, and the others one by one.
# Changes take effect without a restart.
removals:
  # The percentage of the namespaces of a class within ten minutes, at least three namespaces.
  pacePercent: 10

# The usage report: numbers in a ConfigMap in the operator's namespace, which never leave the cluster. `nsclass usage`
# prints it.
usage:
  enabled: true
  intervalSeconds: 600

# Teams claim their own namespaces with a NamespaceClaim; see docs/claims.md. While it is disabled, claims have no effect and nothing expires.
claims:
  # Lets the controller create namespaces and delete those with a ttl, and lets the roles edit and admin write claims.
  enabled: false

# Write-back: live objects are written back to Git, as GitProvider, GitTarget and WatchRule objects say. While it is disabled, these objects can be
# created but have no effect. See docs/writeback.md.
writeback:
  enabled: false
  # The pods of the writer, which have their own account. They have the other values of `controller`, such as extraEnv, volumes and placement.
  deployment:
    # Must be true if write-back is enabled. First give the writer its rights, because it has none of those of the controller.
    enabled: false
    # The image for write-back, as REPOSITORY:TAG or REPOSITORY@DIGEST. By default, that of `image`.
    image: ""
    replicas: 1
    resources:
      requests: { cpu: 50m, memory: 96Mi }
      limits: { memory: 384Mi }
  # How often each branch is fetched while there is nothing to write, in seconds.
  pollSeconds: 60
  # The maximum size of a local copy of a repository. Copies are kept in an emptyDir, one for each branch, and are fetched again when lost.
  repositoryMegabytes: 1024
  # The age recipients (age1…) that Secrets are encrypted for, with the program `sops` in the image. If empty, Secrets are refused and counted.
  encryptTo: []
  # Whether a GitProvider can name a file:/// path, or a loopback, link-local or metadata address. Users who can write a GitProvider can then make
  # write-back send requests to services that only its node can reach.
  allowLocal: false
  # Receives the API server's audit events through a Service, so that each commit has the author of its change.
  audit:
    enabled: false
    # The name of a Secret in the operator's namespace, with `tls.crt`, `tls.key`, and the `token` that the API server sends.
    secret: nsclass-audit
    # The port of the pod and of the Service.
    port: 9444
    # A fixed address for the Service, because most API servers cannot resolve the names of Services.
    clusterIP: ""
    # How long a change waits for its audit event. It should be more than --audit-webhook-batch-max-wait of the API server.
    waitSeconds: 35

# Leader election between the replicas of the controller.
leaderElection:
  leaseDurationSeconds: 15
  renewDeadlineSeconds: 10
  retryPeriodSeconds: 2
  requestTimeoutSeconds: 3

lease:
  # Whether the chart has the Lease. Otherwise the controller creates it. Disable this for Argo CD, which ignores Leases
  # and warns about them.
  create: true
  # A FlowSchema that gives requests for the Lease the priority level `leader-election`. Without it, they queue with the
  # controller's other requests in a busy API server, which can end its leadership.
  flowSchema: true

# The controller's permissions for the kinds in your classes. By default, it has none. `nsclass rbac-check` shows what
# is missing. You can also grant permissions with ClusterRoles that have the label
# rbac.nsclass.io/aggregate-to-controller with the value "true" or the name of this instance.
rbac:
  # The kinds that the controller may create, for example [{ apiGroups: [""], resources: [configmaps, resourcequotas] },
  # { apiGroups: [networking.k8s.io], resources: [networkpolicies] }].
  kinds: []
  # Allows roles and role bindings in classes, with the verbs `escalate` and `bind`. Then only the webhook's check
  # of authors keeps users who can write classes from becoming cluster admin.
  grants: false
  # Lets the controller put namespaces into classes by the `namespaceSelector` of a class, with the verb `use`.
  namespaceSelectors: false

# The CRDs. They are kept with all classes when the release is uninstalled. Disable this for a second instance, which
# uses the CRDs of the first one.
crds:
  enabled: true

# ValidatingAdmissionPolicies that control who can set the class of a namespace, and who can change bindings and managed
# objects. They apply to the whole cluster. Disable this for a second instance, which uses the policies of the first
# one.
policies:
  enabled: true
  # The namespaces of other instances of the operator.
  operatorNamespaces: []
  # The labels that scope.namespaceSelector of other instances reads. In a namespace that has a class, only users with
  # the verb `manage` can change them. The labels of this instance are added automatically.
  scopeLabels: []
  # Selects namespaces that must have a class, as a metav1.LabelSelector. Without it, users can leave a class by
  # deleting and recreating the namespace.
  requireClass: null
  # Whether pods wait for the guardrails of their namespace (the kinds in docs/rights.md#the-lock, and
  # namespaceMetadata). Namespaces whose guardrails exist get the label nsclass.io/protected. New: a namespace that has a
  # class but not this label takes no pod in its first minute, and only then gets the label. Enforce: it takes none at
  # any age; set Mark first, see docs/rights.md. Mark: only the label is set, at any age. Off: nothing is set, and nothing waits.
  protectFirst: New
  # Which objects of classes with `drift: Repair` only the operator can change or delete. Guardrails: the guardrails
  # and grants in docs/rights.md#the-lock. All: all objects of these classes. None: changes are allowed
  # and repaired afterwards. Users and tools with the verb `manage` on namespaceclassbindings are exempt. With All,
  # other operators need this verb if they write to these objects, for example to add a finalizer.
  lock: Guardrails

metrics:
  # For the Prometheus operator.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  # The alerts of files/alerts.yaml, for the Prometheus operator. They cover all installations, so enable them in only
  # one release.
  prometheusRule:
    enabled: false
    labels: {}
  # The dashboard of files/dashboard.json, in a ConfigMap that Grafana's sidecar finds by its label. Enable it in only
  # one release.
  dashboard:
    enabled: false
    labels: { grafana_dashboard: "1" }

networkPolicy:
  enabled: true
  # The sources of the API server's requests to the webhook and the audit port, as a list of NetworkPolicyPeer, such as { ipBlock: { cidr:
  # 10.0.0.0/28 } }. By default, all pods can reach the webhook. If the addresses are wrong, classes cannot be written.
  admissionFrom: []
  # Who can read metrics, as a list of NetworkPolicyPeer. By default, all pods can.
  metricsFrom: []

podDisruptionBudget:
  enabled: true

# Jobs that remove finalizers and other traces before an uninstall, and allow the controller to lead again before an
# install or upgrade. Their pods have the placement and the security contexts of the controller.
hooks:
  # Disable this for Argo CD, which runs the job for an uninstall also when it deletes only the Application.
  enabled: true
  # How long to wait for the leader to stop.
  timeoutSeconds: 120
  podAnnotations: {}
  podLabels: {}

# Further manifests. Helm fills in templates in those that are strings.
extraObjects: []
