instance: default
operatorNamespace: nsclass-system
scope:
  namespaces: []
  namespaceSelector:
    matchLabels: {}
    matchExpressions:
    - key: unmanaged
      operator: DoesNotExist
      values: []
  allowReserved: []
policy:
  allow: []
  deny: []
  permit:
  - v1/ConfigMap in tools
  - v1/ServiceAccount in tools
  guardedKeys: []
removals:
  pacePercent: 10
controller:
  workers: 32
  periodicPassSeconds: 600
  namespaceFinalizer: WhenOwed
  markProtected: false
  guardrailsFirst: false
  adminAddress: "[::]:8080"
certificates:
  source: BuiltIn
  service: nsclass-webhook
  extraNames: []
  replicas: []
  authoritySeconds: 31536000
  servingSeconds: 2592000
  settleSeconds: 120
writeback:
  enabled: true
  allowLocal: true
  directory: /CLONES
  pollSeconds: 60
  repositoryMegabytes: 1024
leaderElection:
  leaseDurationSeconds: 15
  renewDeadlineSeconds: 10
  retryPeriodSeconds: 2
  requestTimeoutSeconds: 3
webhook:
  address: "[::]:8443"
  adminAddress: "[::]:8080"
  certificateDirectory: /etc/nsclass/webhook
  authorChecks: true
  maxInFlight: 256
  shutdownDelaySeconds: 5
gate:
  mode: Strict
  publicKeys:
  - E5/S3tDLo6mFAsZ5zAhAIa/z5NsNHopj18rqr7P+gLg=
usage:
  enabled: true
  intervalSeconds: 600
claims:
  enabled: true
