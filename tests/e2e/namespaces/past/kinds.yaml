# The items of the law, the edits that their class can make, and what a team can do to their objects.
#
# A key is the path of a value. `name=web` is the element of a list with that key, ~ is a slash in a name, and null removes a field. POD is
# spec/template/spec, and WEB is its container `web`. Edits must be valid in any order.
#
# The first change of a team only adds, so it can also be part of what another tool has deployed. A change can have:
#   place      the field of the class that it displaces (class.md C149)
#   can_block  it can make a repair or an edit invalid
#   scales     it goes to the subresource `scale`
#
# Each kind also gets the annotations at the end of this file.
kinds:
  - resource: configmaps
    item: { apiVersion: v1, kind: ConfigMap, data/old: a, data/last: a }
    edits: [{ data/last: b }, { data/mine: class }, { data/same: team }, { data/old: null }, { data: null }]
    team:
      - sets: { data/mine: team }
      - sets: { data/last: team }
      - sets: { data/old: team }
      - sets: { data/same: team }
      - sets: { binaryData/file: dGVhbQ== }

  # A server-side apply of a team sends its keys as stringData.
  - resource: secrets
    item: { apiVersion: v1, kind: Secret, data/old: YQ==, data/last: YQ== }
    edits: [{ data/last: Yg== }, { data/mine: Yg== }, { data/old: null }, { data: null }]
    team:
      - sets: { data/mine: dGVhbQ== }
      - sets: { data/last: dGVhbQ== }
      - sets: { data/old: dGVhbQ== }

  - resource: serviceaccounts
    item: { apiVersion: v1, kind: ServiceAccount, imagePullSecrets/name=old/name: old, automountServiceAccountToken: false }
    edits: [{ imagePullSecrets/name=new/name: new }, { imagePullSecrets: null }, { automountServiceAccountToken: null }]
    team:
      - sets: { secrets/name=mine/name: mine }
      - sets: { automountServiceAccountToken: true }

  - resource: services
    item: { apiVersion: v1, kind: Service, spec/type: ClusterIP, spec/ports/port=80/name: http, spec/ports/port=81/name: old }
    edits: [{ spec/selector: { app: web } }, { spec/ports/port=90/name: class }, { spec/ports/port=81: null }]
    team:
      - sets: { spec/sessionAffinity: ClientIP }
      - sets: { spec/ports/port=90/name: mine }
      - { sets: { spec/ports/port=80: null, spec/ports/port=8080/name: http }, place: spec/ports, can_block: true }
      - { sets: { spec/type: LoadBalancer, spec/loadBalancerSourceRanges: [127.0.0.0/8] }, can_block: true }

  - resource: deployments
    item:
      apiVersion: apps/v1
      kind: Deployment
      spec/paused: true
      spec/selector: { matchLabels: { app: web } }
      spec/template/metadata/labels/app: web
      WEB/image: web
      WEB/env/name=LAST/value: a
      WEB/readinessProbe/httpGet/port: 80
      WEB/livenessProbe/httpGet/port: 80
      WEB/resources/limits/memory: 256Mi
      POD/containers/name=sidecar/image: proxy
      POD/volumes/name=files/configMap/name: web
    edits:
      - { WEB/image: next }
      - { spec/replicas: 2 }
      - { spec/strategy/type: Recreate }
      - { WEB/livenessProbe: null, WEB/livenessProbe/tcpSocket/port: 80 }
      - { POD/volumes/name=files: null, POD/volumes/name=files/emptyDir: {} }
      - { WEB/env/name=MINE/value: class, POD/volumes/name=data/persistentVolumeClaim/claimName: class }
      - { POD/containers/name=debug/image: class, POD/containers/name=debug/args: [class] }
      - { POD/containers/name=same/image: team }
      - { POD/nodeSelector: { pool: class } }
      - { WEB/readinessProbe: null }
      - { WEB/env: null }
      - { POD/containers/name=sidecar: null }
    team:
      - sets: { spec/replicas: 4, WEB/env/name=MINE/value: team }
      - { sets: { spec/replicas: 3 }, scales: true }
      - sets: { WEB/image: team }
      - sets: { WEB/env/name=LAST/value: team }
      - sets: { POD/containers/name=debug/image: team }
      - sets: { POD/volumes/name=data/persistentVolumeClaim/claimName: team }
      - sets: { POD/containers/name=sidecar/env/name=MINE/value: team }
      - sets: { POD/nodeSelector: { pool: team } }
      - sets: { WEB/resources/requests/cpu: 100m }
      - sets: { WEB/readinessProbe/initialDelaySeconds: 30 }
      - sets: { POD/containers/name=same/image: team, POD/containers/name=same/env/name=MINE/value: team }
      - { sets: { WEB/readinessProbe/httpGet: null, WEB/readinessProbe/tcpSocket/port: 81 }, place: WEB/readinessProbe }
      - { sets: { WEB/resources/limits/memory: 512Mi, WEB/resources/requests/memory: 512Mi }, place: WEB/resources/limits/memory }
      - sets: { WEB/env/name=LAST/value: null, WEB/env/name=LAST/valueFrom/fieldRef/fieldPath: metadata.name }
        place: WEB/env/name=LAST
      - sets: { POD/volumes/name=files/configMap: null, POD/volumes/name=files/secret/secretName: web }
        place: POD/volumes/name=files

  - resource: statefulsets
    item:
      apiVersion: apps/v1
      kind: StatefulSet
      spec/selector: { matchLabels: { app: db } }
      spec/template/metadata/labels/app: db
      WEB/image: db
      WEB/env/name=OLD/value: a
      WEB/securityContext/allowPrivilegeEscalation: false
    edits: [{ WEB/image: next }, { spec/minReadySeconds: 5 }, { WEB/env/name=MINE/value: class }, { WEB/env/name=OLD: null }]
    team:
      - sets: { WEB/env/name=MINE/value: team }
      - { sets: { spec/replicas: 3 }, scales: true }
      - sets: { WEB/securityContext/allowPrivilegeEscalation: true, WEB/securityContext/privileged: true }
        place: WEB/securityContext/allowPrivilegeEscalation
        can_block: true

  - resource: horizontalpodautoscalers
    item:
      apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      spec/scaleTargetRef/apiVersion: apps/v1
      spec/scaleTargetRef/kind: Deployment
      spec/scaleTargetRef/name: other
      spec/maxReplicas: 5
    edits: [{ spec/maxReplicas: 6 }, { spec/scaleTargetRef/name: next }]
    team:
      - sets: { spec/behavior/scaleDown/stabilizationWindowSeconds: 60 }
      - sets: { spec/maxReplicas: 10 }
      - { sets: { spec/minReplicas: 8, spec/maxReplicas: 20 }, can_block: true }

  - resource: poddisruptionbudgets
    item: { apiVersion: policy/v1, kind: PodDisruptionBudget, spec/minAvailable: 1, spec/selector: { matchLabels: { app: web } } }
    edits: [{ spec/minAvailable: 2 }, { spec/minAvailable: null }]
    team:
      - sets: { spec/unhealthyPodEvictionPolicy: AlwaysAllow }
      - { sets: { spec/minAvailable: null, spec/maxUnavailable: 1 }, can_block: true }

  - resource: roles
    is_exact: true
    item:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      rules: [{ apiGroups: [""], resources: [pods, secrets], verbs: [get] }]
    edits: [{ rules: [{ apiGroups: [""], resources: [pods], verbs: [get] }] }]
    team:
      - sets: { metadata/labels/mine: team }
      - sets: { rules: [{ apiGroups: [""], resources: [pods], verbs: ["*"] }] }

  - resource: rolebindings
    is_exact: true
    item:
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
      subjects: [&devs { apiGroup: rbac.authorization.k8s.io, kind: Group, name: devs }]
    edits: [{ subjects: [*devs, { apiGroup: rbac.authorization.k8s.io, kind: Group, name: vendor }] }, { subjects: null }]
    team:
      - sets: { metadata/labels/mine: team }
      - sets: { subjects: [*devs, { apiGroup: rbac.authorization.k8s.io, kind: Group, name: friends }] }

  # It limits only what no other kind of the law needs.
  - resource: resourcequotas
    is_exact: true
    item: { apiVersion: v1, kind: ResourceQuota, spec/hard/persistentvolumeclaims: "5", spec/hard/replicationcontrollers: "5" }
    edits: [{ spec/hard/persistentvolumeclaims: "10" }, { spec/hard/replicationcontrollers: null }]
    team:
      - sets: { metadata/labels/mine: team }
      - sets: { spec/hard/persistentvolumeclaims: "50" }
      - sets: { spec/hard/replicationcontrollers: "50" }

  - resource: networkpolicies
    is_exact: true
    item: { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, spec: {} }
    edits: []
    team:
      - sets: { metadata/labels/mine: team }
      - sets: { spec/ingress: [{}] }

  # A list with keys and defaults, and a part that has no schema. Version v2 has one more default.
  - resource: stores
    item:
      apiVersion: past.example.com/v1
      kind: Store
      spec/shelves/name=last/name: last
      spec/shelves/name=old/size: 2
      spec/free/data/größe: a
      spec/free/data/last: a
      spec/typed/prune: true
    edits:
      - { apiVersion: past.example.com/v2 }
      - { spec/typed: {} }
      - { spec/free/data: {} }
      - { spec/shelves/name=mine/size: 3 }
      - { spec/shelves/name=old: null }
      - { spec/free/data/größe: null }
      - { spec/free/data: null, spec/free/other: a }
      - { spec/shelves: [] }
      - { spec/shelves: null }
    team:
      - sets: { spec/free/data/café: team }
      - sets: { spec/free/data/größe: team }
      - sets: { spec/free/more/key: team }
      - sets: { spec/shelves/name=mine/size: 9 }
      - sets: { spec/shelves/name=old/size: 9 }
      - sets: { spec/typed/heal: true }

  # No schema at all.
  - resource: crates
    item: { apiVersion: past.example.com/v1, kind: Crate, spec/rule/from/app: a, spec/rule/port: 80, spec/old: a }
    edits:
      - { apiVersion: past.example.com/v2 }
      - { spec/rule/port: 81 }
      - { spec/rule/from: {} }
      - { spec/old: null, spec/new: a }
      - { spec: {} }
    team:
      - sets: { more/mine: team }
      - sets: { spec/mine: team }
      - sets: { spec/rule/from/mine: team }
      - sets: { spec/rule/port: 8080 }

  # Its zone is immutable, and its disk can only grow. So only a recreation could repair a disk that a team has grown.
  - resource: vaults
    item:
      apiVersion: past.example.com/v1
      kind: Vault
      metadata/annotations/nsclass.io~immutable: Recreate
      spec/zone: a
      spec/size: 1
      spec/disk: 1
    edits: [{ spec/zone: b }, { spec/size: 2 }, { spec/size: null }]
    team:
      - sets: { spec/mine: team }
      - sets: { spec/size: 9 }
      - { sets: { spec/disk: 10 }, can_block: true }

  # It has the subresource `scale`.
  - resource: pools
    item: { apiVersion: past.example.com/v1, kind: Pool, spec/image: one }
    edits: [{ spec/image: two }, { spec/replicas: 2 }]
    team:
      - sets: { spec/zone: team }
      - { sets: { spec/replicas: 5 }, scales: true }

  - resource: gates
    is_exact: true
    item: { apiVersion: past.example.com/v1, kind: Gate, metadata/annotations/nsclass.io~exact: "true", spec: {} }
    edits: [{ spec/rules: [{ from: class }] }, { spec: {} }]
    team:
      - sets: { metadata/labels/mine: team }
      - sets: { spec/rules: [{}] }
      - sets: { spec/more/key: team }

annotations:
  item: { metadata/annotations/cloud-role: admin }
  edits: [{ metadata/annotations/cloud-role: viewer }, { metadata/annotations/cloud-role: null }]
  team:
    - sets: { metadata/annotations/owner: team }
    - sets: { metadata/annotations/cloud-role: team }

# The schema of `spec` in v1 and v2 of each custom kind. Objects are stored in v2.
definitions:
  Store:
    - type: object
      properties:
        free: &free { type: object, x-kubernetes-preserve-unknown-fields: true }
        typed: &typed { type: object, properties: { prune: { type: boolean }, heal: { type: boolean } } }
        shelves: &shelves
          type: array
          x-kubernetes-list-type: map
          x-kubernetes-list-map-keys: [name]
          items: { type: object, required: [name], properties: { name: { type: string }, size: { type: integer, default: 1 } } }
    - type: object
      properties: { free: *free, typed: *typed, shelves: *shelves, policy: { type: string, default: Keep } }
  Crate: [*free, *free]
  Gate: [*free, *free]
  Vault:
    - &vault
      type: object
      x-kubernetes-preserve-unknown-fields: true
      properties:
        zone: { type: string, x-kubernetes-validations: [{ rule: self == oldSelf, message: zone is immutable }] }
        disk: { type: integer, x-kubernetes-validations: [{ rule: self >= oldSelf, message: can not be less than before }] }
    - *vault
  Pool:
    - &pool { type: object, properties: { image: { type: string }, zone: { type: string }, replicas: { type: integer, default: 1 } } }
    - *pool
