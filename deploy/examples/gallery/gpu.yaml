# Limits how many GPUs the pods of a namespace can request. Without the label var.nsclass.io/gpus, it is one.
#
#   kubectl label namespace training var.nsclass.io/gpus=8 nsclass.io/name=gpu
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: gpu
spec:
  inputs:
    gpus: { type: integer, default: 1, description: How many GPUs all pods can request }
  resources:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: gpus
      spec:
        hard:
          requests.nvidia.com/gpu: '{{ .Inputs.gpus }}'
