instance: default
operatorNamespace: nsclass-system
scope:
  namespaces: []
  namespaceSelector: null
  allowReserved: []
policy:
  allow: []
  deny: []
  permit: []
  guardedKeys: []
controller:
  workers: 32
  periodicPassSeconds: 600
  namespaceFinalizer: WhenOwed
  adminAddress: 0.0.0.0:8080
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
  address: 0.0.0.0:8443
  adminAddress: 0.0.0.0:8080
  certificateDirectory: /etc/nsclass/webhook
  authorChecks: true
  maxInFlight: 256
  shutdownDelaySeconds: 5
gate:
  mode: Strict
  publicKeys:
  - cXCpBjdEZwxYpp1mF+d0Jsv93Yizi2yON5byCU/Px3s=
usage:
  enabled: true
  intervalSeconds: 600
