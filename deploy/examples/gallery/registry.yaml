# Credentials for a private registry. They are those of the Secret regcred in the namespace platform: change them there,
# and every namespace follows within seconds.
#
#   kubectl label namespace payments nsclass.io/name=registry
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: registry
spec:
  resources:
    # Pods name it in spec.imagePullSecrets.
    - apiVersion: v1
      kind: Secret
      metadata:
        name: regcred
        annotations:
          nsclass.io/from: platform/regcred
