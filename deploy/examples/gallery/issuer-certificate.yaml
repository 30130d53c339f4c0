# Shares the certificate in the Secret issuer of the namespace platform, without its private key.
#
# If cert-manager renews that CA, set privateKey.rotationPolicy: Never in its Certificate. Since cert-manager 1.18, a renewal makes a new key by
# default, and the copies then no longer verify the certificates that were issued before.
#
#   kubectl label namespace payments nsclass.io/name=issuer-certificate
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: issuer-certificate
spec:
  resources:
    - apiVersion: v1
      kind: Secret
      metadata:
        name: issuer
        annotations:
          nsclass.io/from: platform/issuer
          nsclass.io/keys: tls.crt=ca.crt
