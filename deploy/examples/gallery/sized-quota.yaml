# Quotas of different sizes with one class. Inputs are guarded, so teams cannot raise their own quota.
#
#   kubectl label namespace payments var.nsclass.io/cpu=40 var.nsclass.io/memory=160Gi nsclass.io/name=sized-quota
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: sized-quota
spec:
  inputs:
    cpu: { type: quantity, default: 4, description: How much CPU all pods can request }
    memory: { type: quantity, default: 16Gi, description: How much memory all pods can request }
  resources:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: compute
      spec:
        hard:
          requests.cpu: '{{ .Inputs.cpu }}'
          requests.memory: '{{ .Inputs.memory }}'

    # With this quota, every container needs requests. These are the defaults.
    - apiVersion: v1
      kind: LimitRange
      metadata:
        name: defaults
      spec:
        limits:
          - type: Container
            defaultRequest: { cpu: 100m, memory: 128Mi }
