- valid:
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: { name: a, labels: {}, annotations: {} }
    spec:
      podSelector: { matchLabels: { app: web } }
      policyTypes: [Ingress, Egress]
      ingress:
        - from: [{ namespaceSelector: { matchExpressions: [{ key: team, operator: In, values: [blue] }] } }]
          ports: [{ protocol: TCP, port: 80, endPort: 90 }]
      egress:
        - to: [{ ipBlock: { cidr: 192.0.2.0/24, except: [192.0.2.64/28] } }]
          ports: [{ port: dns }]
  blanks: [/spec/podSelector/matchLabels/app, /spec/ingress/0/from/0/namespaceSelector/matchExpressions/0/values/0]
  edits:
    /metadata/labels: [{ owner: Platform Team }, { owner: platform }]
    /metadata/annotations: [{ my note: a }, { Example.com/Note: any text }]
    /spec/podSelector: [null, {}, { matchLabels: { a/b/c: d } }, { matchLabels: { app: "*" } }, { matchLabels: { app: "" } }]
    /spec/policyTypes: [null, [], [ingress], [Egress, Egress], [Ingress, Egress, Egress]]
    /spec/ingress/0/from/0: [{}, { podSelector: null }, { podSelector: {} }, { podSelector: {}, ipBlock: { cidr: 192.0.2.0/24 } }]
    /spec/ingress/0/from/0/namespaceSelector/matchExpressions/0/key: [null, my team, example.com/team]
    /spec/ingress/0/from/0/namespaceSelector/matchExpressions/0/operator: [null, in, NotIn, Exists, DoesNotExist]
    /spec/ingress/0/from/0/namespaceSelector/matchExpressions/0/values: [null, [], [""], ["a,b"]]
    /spec/ingress/0/ports/0/protocol: [null, "", udp, UDP, SCTP, ICMP]
    /spec/ingress/0/ports/0/port: [null, 0, 90, 91, http]
    /spec/ingress/0/ports/0/endPort: [null, 0, 65535, 65536]
    /spec/egress/0/ports/0/port: [null, "", "53", 53, -1, 65536, DNS, 8-a, a--b, fifteen-letters, more-than-fifteen]
    /spec/egress/0/to/0/ipBlock/cidr: [null, 192.0.2.1, 192.0.2.5/24, 192.0.02.0/24, 192.0.2.0/33, 0.0.0.0/0, "2001:db8::/32"]
    /spec/egress/0/to/0/ipBlock/except: [null, [192.0.2.0/24], [198.51.100.0/28], [192.0.2.1], [192.0.2.1/32], ["2001:DB8::/64"]]

- valid:
    apiVersion: v1
    kind: ResourceQuota
    metadata: { name: a }
    spec: { hard: { pods: "5" }, scopes: null, scopeSelector: { matchExpressions: null } }
  blanks: [/spec/hard/pods]
  edits:
    /spec/hard:
      - { request.cpu: 1 }
      - { requests.cpu: 500m, limits.memory: 1Gi }
      - { storage: 1Gi }
      - { limits.storage: 1Gi }
      - { requests.storage: 1Gi }
      - { limits.ephemeral-storage: 1Gi }
      - { requests.hugepages-2Mi: 1Gi }
      - { limits.hugepages-2Mi: 1Gi }
      - { services.nodeports: 0 }
      - { pods: 500m }
      - { pods: "0.9999" }
      - { pods: 1Ki }
      - { cpu: -1 }
      - { count/jobs.batch: 5 }
      - { count/jobs.batch: 5m }
      - { Count/jobs.batch: 5 }
      - { requests.example.com/gpu: 500m }
      - { fast.storageclass.storage.k8s.io/requests.storage: 50m }
    /spec/scopes:
      - [terminating]
      - [Terminating]
      - [Terminating, NotTerminating]
      - [BestEffort]
      - [NotBestEffort, BestEffort]
      - [CrossNamespacePodAffinity]
      - [PriorityClass]
      - [VolumeAttributesClass]
    /spec/scopeSelector/matchExpressions:
      - [{ scopeName: PriorityClass, operator: In, values: [high] }]
      - [{ scopeName: PriorityClass, operator: in, values: [high] }]
      - [{ scopeName: PriorityClass, operator: NotIn }]
      - [{ scopeName: PriorityClass, operator: DoesNotExist }]
      - [{ scopeName: NotTerminating, operator: Exists }]
      - [{ scopeName: NotTerminating, operator: Exists, values: [a] }]
      - [{ scopeName: BestEffort, operator: DoesNotExist }]
      - [{ operator: Exists }]

- valid:
    apiVersion: v1
    kind: LimitRange
    metadata: { name: a }
    spec: { limits: [{ type: Container, min: { memory: 1Mi }, max: { cpu: "2" } }] }
  blanks: [/spec/limits/0/min/memory, /spec/limits/0/max/cpu]
  edits:
    /spec/limits/0/type: [Pod, container]

- valid:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: Role
    metadata: { name: a }
    rules: [{ apiGroups: [""], resources: [pods], verbs: [get], nonResourceURLs: null }]
  edits:
    /rules: [null, [{}]]
    /rules/0/apiGroups: [null, [], [v1]]
    /rules/0/resources: [null, [], [Pod]]
    /rules/0/verbs: [null, [], [read]]
    /rules/0/nonResourceURLs: [[], [/metrics]]

- valid:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: a }
    roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
    subjects:
      - { apiGroup: null, kind: Group, name: devs }
      - { apiGroup: null, kind: ServiceAccount, name: runner, namespace: ci }
  edits:
    /roleRef/apiGroup: [null, "", rbac, rbac.authorization.k8s.io/v1]
    /roleRef/kind: [null, Role, role]
    /roleRef/name: [null, a/b, "system:View"]
    /subjects/0/apiGroup: ["", rbac, rbac.authorization.k8s.io]
    /subjects/0/kind: [null, group, User, ServiceAccount]
    /subjects/0/name: [null, "", Platform Team]
    /subjects/1/apiGroup: ["", v1, rbac.authorization.k8s.io]
    /subjects/1/name: [null, Runner, "system:serviceaccount:ci:runner", a.b]
    /subjects/1/namespace: [null]

- valid:
    apiVersion: v1
    kind: Namespace
    metadata:
      name: never-created
      labels: { pod-security.kubernetes.io/enforce: baseline, pod-security.kubernetes.io/warn-version: latest }
  edits:
    /metadata/labels: [{ pod-security.kubernetes.io/enforced: all }, { pod-security.kubernetes.io/audit: all }, { team: a b }]
    /metadata/labels/pod-security.kubernetes.io~1enforce: ["", Restricted, restricted, privileged]
    /metadata/labels/pod-security.kubernetes.io~1warn-version: ["", Latest, "1.34", v1.34, v1.34.3, v1.034, v1.0, v1.99, v2.0]
