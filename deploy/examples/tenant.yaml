# The class of docs/everyday.md. What differs between teams is an input: the groups, the quota and the
# level of Pod Security. The Secret platform/metrics-token must exist.
#
#   kubectl label namespace shop nsclass.io/name=tenant
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: tenant
spec:
  inputs:
    groups: { type: list, description: The groups that can edit the namespace }
    cpu: { type: quantity, default: 4, description: The CPU that all pods can request }
    security: { enum: [restricted, baseline, privileged], default: restricted, description: The level of Pod Security }
  # An edit of this file reaches the canaries first. A change of a namespace's input does not wait.
  rollout:
    canary: { matchLabels: { var.nsclass.io/stage: canary } }
    pause: 30m
  namespaceMetadata:
    labels:
      pod-security.kubernetes.io/enforce: '{{ .Inputs.security }}'
      pod-security.kubernetes.io/enforce-version: v1.34
  resources:
    # Pods accept connections only from their own namespace.
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: same-namespace }
      spec:
        podSelector: {}
        policyTypes: [Ingress]
        ingress:
          - from: [{ podSelector: {} }]

    - apiVersion: v1
      kind: ResourceQuota
      metadata: { name: compute }
      spec:
        hard:
          requests.cpu: '{{ .Inputs.cpu }}'

    # Without this default, the quota would refuse pods that request no CPU.
    - apiVersion: v1
      kind: LimitRange
      metadata: { name: defaults }
      spec:
        limits:
          - { type: Container, defaultRequest: { cpu: 100m } }

    - apiVersion: v1
      kind: Secret
      metadata:
        name: metrics-token
        annotations: { nsclass.io/from: platform/metrics-token }

    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: team }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
      subjects:
        - { nsclass.io/for-each: .Inputs.groups, kind: Group, name: '{{ .Item }}' }

    # These groups can look into every namespace of the class.
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: { name: support }
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
      subjects:
        - { kind: Group, name: on-call }
        - { kind: Group, name: vendor }
