# An edit of this class reaches the namespaces with the label var.nsclass.io/stage=canary first, and the others in steps of ten minutes.
#
#   kubectl label namespace payments var.nsclass.io/stage=canary nsclass.io/name=careful
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: careful
spec:
  rollout:
    canary: { matchLabels: { var.nsclass.io/stage: canary } }
    steps: [1, 10%, 50%]
    pause: 10m
  resources:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: pods
      spec:
        hard:
          pods: "20"
