apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: helper }
rules: [{ apiGroups: [""], resources: [pods], verbs: [get, list] }]
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: common }
spec:
  resources:
    - { apiVersion: v1, kind: ConfigMap, metadata: { name: about }, data: { owner: platform } }
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: team }
spec:
  includes: [common]
  inputs:
    readers: { type: list }
  namespaceMetadata: { labels: { pod-security.kubernetes.io/enforce: baseline } }
  resources:
    - { apiVersion: v1, kind: ResourceQuota, metadata: { name: size }, spec: { hard: { count/secrets: "10" } } }
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: web }
      spec:
        policyTypes: [Ingress]
        ingress: [{ from: [{ namespaceSelector: { matchLabels: { role: edge } } }], ports: [{ port: 8080 }] }]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: readers }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
      subjects: [{ nsclass.io/for-each: .Inputs.readers, kind: Group, name: '{{ .Item }}' }]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: helpers }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: helper }
      subjects: [{ kind: Group, name: helpers }]
---
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata: { name: sandbox }
spec:
  namespaceSelector: { matchLabels: { var.nsclass.io/stage: trial } }
  rollout: { steps: [1] }
  resources:
    - { apiVersion: v1, kind: ConfigMap, metadata: { name: welcome }, data: { text: hello } }
    - { apiVersion: v1, kind: ConfigMap, metadata: { name: notes, annotations: { nsclass.io/on-delete: Orphan } } }
---
apiVersion: v1
kind: Namespace
metadata: { name: shop, labels: { nsclass.io/name: team }, annotations: { var.nsclass.io/readers: "devs,on-call" } }
---
apiVersion: v1
kind: Namespace
metadata: { name: till, labels: { nsclass.io/name: team }, annotations: { var.nsclass.io/readers: cashiers } }
---
apiVersion: v1
kind: Namespace
metadata: { name: lab, labels: { var.nsclass.io/stage: trial } }
---
apiVersion: v1
kind: Namespace
metadata: { name: gateway, labels: { role: edge } }
