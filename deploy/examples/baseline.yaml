# The baseline for every namespace of a team: only allowed traffic, limits for resources, and the members of the team as
# editors.
#
#   kubectl label namespace payments var.nsclass.io/team=team-blue nsclass.io/name=baseline
#
# A class is a list of ordinary manifests. Each namespace with the label nsclass.io/name=baseline gets these objects.
# The operator repairs them when they are changed, updates them when this file changes, and removes them when the label
# is removed.
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: baseline
spec:
  # How long the objects are kept after the label is removed. If the label is back in time, nothing is removed.
  optOutDelay: 5m
  # What each namespace can set. The input NAME is its label or annotation var.nsclass.io/NAME.
  inputs:
    team: { description: The group that can edit the namespace }
  resources:
    # Selects all pods and allows nothing, so all traffic needs another policy that allows it. metadata.namespace is
    # omitted, because the operator sets it.
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: default-deny
      spec:
        podSelector: {}
        policyTypes: [Ingress, Egress]

    # Nearly everything needs DNS, so it is allowed for all pods. The class sandbox has the same object, so a namespace
    # that moves between the two classes keeps it and always has DNS.
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata:
        name: allow-dns
      spec:
        podSelector: {}
        policyTypes: [Egress]
        egress:
          # DNS. This allows port 53 of every address, because some clusters resolve names outside of pods. To allow
          # less, see "DNS" in docs/platforms.md.
          - ports:
              - { protocol: UDP, port: 53 }
              - { protocol: TCP, port: 53 }
          # DNS on OpenShift.
          - to:
              - namespaceSelector:
                  matchLabels:
                    kubernetes.io/metadata.name: openshift-dns
            ports:
              - { protocol: UDP, port: 5353 }
              - { protocol: TCP, port: 5353 }

    - apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: compute
      spec:
        hard:
          requests.cpu: "20"
          requests.memory: 64Gi
          limits.memory: 96Gi
          requests.storage: 500Gi
          persistentvolumeclaims: "20"
          pods: "200"

    # With a quota on requests and limits, pods need to set them. These are the defaults for containers that do not.
    - apiVersion: v1
      kind: LimitRange
      metadata:
        name: defaults
      spec:
        limits:
          - type: Container
            defaultRequest: { cpu: 100m, memory: 128Mi }
            default: { memory: 512Mi }

    # The ClusterRole edit is part of Kubernetes. The input names the group that gets it. Tenants cannot set inputs.
    #
    # Namespaces without the input do not get this object, because of the annotation nsclass.io/when.
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata:
        name: team-edit
        annotations:
          nsclass.io/when: .Inputs.team
      roleRef:
        apiGroup: rbac.authorization.k8s.io
        kind: ClusterRole
        name: edit
      subjects:
        - apiGroup: rbac.authorization.k8s.io
          kind: Group
          name: '{{ .Inputs.team }}'
