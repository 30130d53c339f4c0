# For preview environments of pull requests, which must be cheap: small pods, no volumes and no load balancers.
#
#   kubectl label namespace shop-pr-1234 nsclass.io/name=preview
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: preview
spec:
  resources:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: cheap
      spec:
        hard:
          requests.cpu: "1"
          requests.memory: 2Gi
          persistentvolumeclaims: "0"
          services.loadbalancers: "0"

    # With this quota, every container needs requests. These are the defaults.
    - apiVersion: v1
      kind: LimitRange
      metadata:
        name: defaults
      spec:
        limits:
          - type: Container
            defaultRequest: { cpu: 20m, memory: 64Mi }
            default: { memory: 256Mi }
