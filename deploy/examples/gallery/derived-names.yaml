# Tells applications the names that their namespace has in other systems.
#
#   kubectl label namespace payments nsclass.io/name=derived-names
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: derived-names
spec:
  resources:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: names
      data:
        DATABASE: '{{ .Namespace.Name | trimPrefix "team-" | replace "-" "_" | upper }}'
        # The hash keeps shortened names apart.
        BUCKET: '{{ .Namespace.Name | trunc 20 | trimSuffix "-" }}-{{ .Namespace.Name | sha256sum | trunc 8 }}'
