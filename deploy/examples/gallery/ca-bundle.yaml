# Gives pods the certificates of your own certificate authority. All namespaces follow the ConfigMap company-ca in the
# namespace platform.
#
#   kubectl label namespace payments nsclass.io/name=ca-bundle
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: ca-bundle
spec:
  resources:
    # Pods mount it as a volume.
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: company-ca
        annotations:
          nsclass.io/from: platform/company-ca
