# A volume that all pods of a namespace share, for example for notebooks of data scientists.
#
#   kubectl label namespace research nsclass.io/name=shared-volume
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: shared-volume
spec:
  resources:
    # When the namespace leaves the class, the claim and its data are kept. To delete them, set the annotation
    # nsclass.io/on-delete: Delete.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: shared
      spec:
        # The default StorageClass must support this. If it does not, set storageClassName.
        accessModes: [ReadWriteMany]
        resources:
          requests:
            storage: 100Gi
