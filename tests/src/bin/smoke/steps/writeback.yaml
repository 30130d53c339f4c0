# A writer from the image for write-back, and what it writes.
---
apiVersion: v1
kind: Namespace
metadata: { name: written }
---
apiVersion: v1
kind: Namespace
metadata: { name: $NAMESPACE }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: writeback, namespace: $NAMESPACE }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: writeback }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: ServiceAccount, name: writeback, namespace: $NAMESPACE }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: writeback, namespace: $NAMESPACE }
data:
  nsclass.yaml: |
    operatorNamespace: $NAMESPACE
    scope: { namespaces: [written] }
    certificates: { source: External }
    writeback: { enabled: true, allowLocal: true, encryptTo: [age1s7g28ufnu94sx8ds5fsvzhl538aw45q6fygdw883k42rpm5dfs9sdp4qa2] }
---
apiVersion: v1
kind: Secret
metadata: { name: git, namespace: written }
stringData: $CREDENTIALS
---
apiVersion: v1
kind: Secret
metadata: { name: database, namespace: written, labels: { app: web }, annotations: { nsclass.io/add: "true" } }
stringData: { password: sesame }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web, namespace: written }
data: { level: info }
---
apiVersion: nsclass.io/v1alpha1
kind: GitProvider
metadata: { name: origin, namespace: written }
spec: { url: "$URL", secretRef: { name: git }, commit: { window: 0s } }
---
apiVersion: nsclass.io/v1alpha1
kind: GitTarget
metadata: { name: prod, namespace: written }
spec: { providerRef: { name: origin }, branch: main, path: prod, overlays: Allowed, newPatches: Allowed, personManagers: [test-admin] }
---
apiVersion: nsclass.io/v1alpha1
kind: GitTarget
metadata: { name: secrets, namespace: written }
spec: { providerRef: { name: origin }, branch: main, path: secrets, personManagers: [test-admin] }
---
apiVersion: nsclass.io/v1alpha1
kind: WatchRule
metadata: { name: prod, namespace: written }
spec:
  targetRef: { name: prod }
  author: { user: test-admin, groups: ["system:masters"] }
  rules: [{ apiGroups: [""], resources: [configmaps] }]
---
apiVersion: nsclass.io/v1alpha1
kind: WatchRule
metadata: { name: secrets, namespace: written }
spec:
  targetRef: { name: secrets }
  author: { user: test-admin, groups: ["system:masters"] }
  rules: [{ apiGroups: [""], resources: [secrets], labelSelector: { matchLabels: { app: web } } }]
---
apiVersion: v1
kind: Pod
metadata: { name: writeback, namespace: $NAMESPACE }
spec:
  serviceAccountName: writeback
  # sshd listens on the loopback address of the node.
  hostNetwork: true
  securityContext: { runAsUser: 1000680000, runAsGroup: 0, seccompProfile: { type: RuntimeDefault } }
  containers:
  - name: writeback
    image: $IMAGE
    imagePullPolicy: Never
    command: [/nsclass-controller, --role=writeback, --config=/etc/nsclass/nsclass.yaml, "--admin-address=127.0.0.1:0"]
    securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
    volumeMounts:
    - { name: config, mountPath: /etc/nsclass }
    - { name: copies, mountPath: /var/lib/nsclass/writeback }
  volumes:
  - { name: config, configMap: { name: writeback } }
  - { name: copies, emptyDir: {} }
