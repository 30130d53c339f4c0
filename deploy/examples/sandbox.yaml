# For experiments: few resources, no traffic out of the cluster, and objects that are removed soon after the label.
#
# It has three objects with the same kind and name as in baseline (allow-dns, compute, defaults). A namespace that moves
# from one class to the other keeps them. Fields that only the old class set are removed, such as requests.storage of
# the quota. Objects that only one of the classes has are created or removed.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: sandbox
spec:
  # A short delay is enough here. 0s would remove the objects immediately.
  optOutDelay: 10s
  # Manual changes are allowed in a sandbox. They are reported in the binding but not repaired.
  drift: Report
  resources:
    # Allows egress only to pods in the same namespace. policyTypes does not include Ingress, so it is not restricted.
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: deny-egress
      spec:
        podSelector: {}
        policyTypes: [Egress]
        egress:
          - to:
              - podSelector: {}

    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: allow-dns
      spec:
        podSelector: {}
        policyTypes: [Egress]
        egress:
          # DNS. This allows port 53 of every address, because some clusters resolve names outside of pods. To allow
          # less, see "DNS" in docs/platforms.md.
          - ports:
              - { protocol: UDP, port: 53 }
              - { protocol: TCP, port: 53 }
          # DNS on OpenShift.
          - to:
              - namespaceSelector:
                  matchLabels:
                    kubernetes.io/metadata.name: openshift-dns
            ports:
              - { protocol: UDP, port: 5353 }
              - { protocol: TCP, port: 5353 }

    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: compute
      spec:
        hard:
          requests.cpu: "2"
          requests.memory: 4Gi
          limits.memory: 8Gi
          pods: "20"

    # A quota of zero forbids load balancers, which cost money, and node ports, which expose pods.
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: nothing-public
      spec:
        hard:
          services.loadbalancers: "0"
          services.nodeports: "0"

    - apiVersion: v1
      kind: LimitRange
      metadata:
        name: defaults
      spec:
        limits:
          - type: Container
            defaultRequest: { cpu: 50m, memory: 64Mi }
            default: { memory: 256Mi }
            max: { memory: 2Gi }
