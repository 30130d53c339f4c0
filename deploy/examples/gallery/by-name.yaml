# Sets a log level by the name of the namespace. The first item that matches counts.
#
#   kubectl label namespace payments nsclass.io/name=by-name
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: by-name
spec:
  resources:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: logging
        annotations:
          nsclass.io/when: kubernetes.io/metadata.name in (*-dev, *-test)
      data: { LEVEL: debug }
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: logging
      data: { LEVEL: info }
