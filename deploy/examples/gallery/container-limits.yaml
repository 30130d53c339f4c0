# Default, smallest and largest sizes for containers and volumes, so that one mistake cannot fill a node.
#
#   kubectl label namespace payments nsclass.io/name=container-limits
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: container-limits
spec:
  resources:
    - apiVersion: v1
      kind: LimitRange
      metadata:
        name: sizes
      spec:
        limits:
          - type: Container
            defaultRequest: { cpu: 100m, memory: 128Mi }
            default: { memory: 512Mi }
            min: { memory: 16Mi }
            max: { cpu: "8", memory: 32Gi }
          - type: PersistentVolumeClaim
            min: { storage: 1Gi }
            max: { storage: 200Gi }
