# Limits how many objects a namespace can have. This protects the API server from a script that never stops creating.
#
#   kubectl label namespace payments nsclass.io/name=object-counts
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: object-counts
spec:
  resources:
    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: object-counts
      spec:
        hard:
          pods: "200"
          count/configmaps: "300"
          count/secrets: "300"
          count/services: "100"
          count/jobs.batch: "500"
          count/deployments.apps: "100"
          count/ingresses.networking.k8s.io: "50"
