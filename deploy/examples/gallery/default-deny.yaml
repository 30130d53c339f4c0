# Blocks all traffic of a namespace except DNS. Teams add a NetworkPolicy for each connection that they need.
#
#   kubectl label namespace payments nsclass.io/name=default-deny
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: default-deny
spec:
  resources:
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: default-deny
      spec:
        podSelector: {}
        policyTypes: [Ingress, Egress]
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
