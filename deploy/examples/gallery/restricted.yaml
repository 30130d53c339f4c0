# For applications that need no privileges: Kubernetes refuses pods that ask for more than the Pod Security level
# "restricted" allows, and pods accept connections only from their own namespace.
#
#   kubectl label namespace payments nsclass.io/name=restricted
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: restricted
spec:
  # Labels of the namespace itself. Tenants cannot change them there.
  namespaceMetadata:
    labels:
      pod-security.kubernetes.io/enforce: restricted
      # Pinned, or an upgrade of Kubernetes could tighten the level. Run `nsclass plan --check` before you raise it.
      pod-security.kubernetes.io/enforce-version: v1.34
  resources:
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: same-namespace
      spec:
        podSelector: {}
        policyTypes: [Ingress]
        ingress:
          - from:
              - podSelector: {}
