# For production: web pods are evicted one at a time, and only a few pods can have a high priority.
#
#   kubectl label namespace checkout nsclass.io/name=production
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: production
spec:
  resources:
    # Applies when nodes are drained. Teams set the label on the pods of their web application.
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: web
      spec:
        maxUnavailable: 1
        selector:
          matchLabels:
            example.com/tier: web

    # Pods with a high priority can displace the pods of other teams. "high" is the name of a PriorityClass.
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: high-priority
      spec:
        hard:
          pods: "10"
        scopeSelector:
          matchExpressions:
            - { scopeName: PriorityClass, operator: In, values: [high] }
