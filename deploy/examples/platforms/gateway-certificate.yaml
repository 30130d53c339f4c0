# A certificate beside the shared gateway, for each of the team's hosts. Without a list, the host is the name of the namespace.
#
#   policy.permit: ["cert-manager.io/*/Certificate in istio-system"]
#   kubectl annotate namespace payments var.nsclass.io/hosts=pay,checkout
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: gateway-certificate
spec:
  values: { domain: apps.example.com, issuer: public }
  inputs:
    hosts: { type: list, default: ['{{ .Namespace.Name }}'], description: Hosts under the domain of the cluster }
    other-names: { type: list, description: Full DNS names in other domains }
  namespaceMetadata:
    labels:
      pod-security.kubernetes.io/enforce: restricted
      # Pinned, or an upgrade of Kubernetes could tighten the level. Run `nsclass plan --check` before you raise it.
      pod-security.kubernetes.io/enforce-version: v1.34
  resources:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata: { name: 'team-{{ .Namespace.Name }}', namespace: istio-system }
      spec:
        secretName: 'team-{{ .Namespace.Name }}-tls'
        issuerRef: { kind: ClusterIssuer, name: '{{ .Values.issuer }}' }
        dnsNames:
          - '{{ .Inputs.hosts | each }}.{{ .Values.domain }}'
          - '{{ .Inputs.other-names | each }}'
