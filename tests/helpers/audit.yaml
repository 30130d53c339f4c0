apiVersion: v1
kind: ConfigMap
metadata: { name: nsclass, namespace: nsclass-system, labels: { app.kubernetes.io/name: nsclass } }
data: { nsclass.yaml: "{}" }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team }
spec:
  namespaceMetadata: { labels: { pod-security.kubernetes.io/enforce: restricted } }
  resources:
    - { apiVersion: v1, kind: ResourceQuota, metadata: { name: compute }, spec: { hard: { cpu: "8", memory: 16Gi } } }
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: default-deny }
      spec: { policyTypes: [Ingress, Egress], egress: [{ ports: [{ port: 53, protocol: UDP }] }] }
---
apiVersion: v1
kind: Namespace
metadata: { name: billing, labels: { nsclass.io/name: team } }
---
apiVersion: v1
kind: Namespace
metadata: { name: checkout, labels: { nsclass.io/name: team } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: allow-all, namespace: checkout }
spec: { ingress: [{}] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: everybody, namespace: checkout }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:basic-user" }
subjects: [{ kind: Group, name: "system:authenticated" }]
