# Pods can connect only to DNS, to their own namespace, and to the addresses in this list.
#
#   kubectl label namespace payments nsclass.io/name=egress-allow-list
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: egress-allow-list
spec:
  resources:
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: egress-allow-list
      spec:
        podSelector: {}
        policyTypes: [Egress]
        egress:
          - to:
              - podSelector: {}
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
          # The databases.
          - to:
              - ipBlock: { cidr: 10.20.0.0/24 }
            ports:
              - { protocol: TCP, port: 5432 }
          # The payment provider.
          - to:
              - ipBlock: { cidr: 203.0.113.16/28 }
            ports:
              - { protocol: TCP, port: 443 }
