# Gives the monitoring system access to a namespace. It also shows a cluster-scoped object, and an object whose CRD may
# not be installed yet.
#
# Alone, this class blocks all other ingress, also from the same namespace: a pod that a policy selects gets only the
# traffic that some policy allows. Use it together with policies that allow what your workloads need.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: observability
spec:
  resources:
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: allow-scraping
      spec:
        podSelector: {}
        policyTypes: [Ingress]
        ingress:
          - from:
              - namespaceSelector:
                  matchLabels:
                    kubernetes.io/metadata.name: monitoring
            ports:
              - port: metrics

    # The name of a cluster-scoped object must differ between namespaces, and can only use variables that tenants cannot
    # set. The operator deletes the object together with the namespace.
    #
    # An admin must bind this role, because a class cannot contain a ClusterRoleBinding.
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata:
        name: "observe-{{ .Namespace.Name }}"
      rules:
        - apiGroups: [""]
          resources: [namespaces]
          resourceNames: ["{{ .Namespace.Name }}"]
          verbs: [get]
        - apiGroups: [""]
          resources: [nodes]
          verbs: [get, list, watch]

    # The kind does not exist until probes-crd.yaml is applied. Until then, the namespace gets all other objects, and
    # its binding has the reason KindNotFound. The probe is created shortly after the CRD.
    - apiVersion: example.com/v1
      kind: Probe
      metadata:
        name: web
      spec:
        url: "http://web.{{ .Namespace.Name }}.svc/healthz"
        intervalSeconds: 30
        expectStatus: 200
