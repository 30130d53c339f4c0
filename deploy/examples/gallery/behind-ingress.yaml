# For web applications: pods accept traffic only from the ingress controller and from their own namespace.
#
#   kubectl label namespace storefront nsclass.io/name=behind-ingress
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: behind-ingress
spec:
  resources:
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: behind-ingress
      spec:
        podSelector: {}
        policyTypes: [Ingress]
        ingress:
          - from:
              # The namespace of your ingress controller.
              - namespaceSelector:
                  matchLabels:
                    kubernetes.io/metadata.name: ingress-nginx
              # All pods in the same namespace.
              - podSelector: {}
