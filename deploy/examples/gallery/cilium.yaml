# For clusters with Cilium: pods accept traffic only from their own namespace. The policy is a guardrail, so tenants cannot
# change or delete it. The controller needs rights for ciliumnetworkpolicies; `nsclass rbac-check` prints the role.
#
#   kubectl label namespace payments nsclass.io/name=cilium var.nsclass.io/stage=canary
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: cilium
spec:
  rollout:
    canary: { matchLabels: { var.nsclass.io/stage: canary } }
    pause: 1m
  resources:
    - apiVersion: cilium.io/v2
      kind: CiliumNetworkPolicy
      metadata:
        name: own-namespace
        # The API server also stores a policy that Cilium rejects. This stops such an edit at the canaries.
        annotations: { nsclass.io/wait-for: Valid }
      spec:
        endpointSelector: {}
        ingress:
          - fromEndpoints:
              # All pods in the same namespace.
              - {}
