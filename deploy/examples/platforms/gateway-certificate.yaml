# A certificate beside the shared gateway, for each of the team's hosts. Without a list, the host is the name of the namespace.
#
#   policy.permit: ["cert-manager.io/*/Certificate in istio-system"]
#   kubectl annotate namespace payments var.nsclass.io/hosts=pay,checkout --field-manager=nsclass
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: gateway-certificate
spec:
  values: { domain: apps.example.com, issuer: public }
  namespaceMetadata:
    labels: { pod-security.kubernetes.io/enforce: restricted }
  resources:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata: { name: 'team-{{ .Namespace.Name }}', namespace: istio-system }
      spec:
        secretName: 'team-{{ .Namespace.Name }}-tls'
        issuerRef: { kind: ClusterIssuer, name: '{{ .Values.issuer }}' }
        dnsNames:
          - '{{ .Namespace.Annotations.var.nsclass.io/hosts | default .Namespace.Name | each }}.{{ .Values.domain }}'
          - '{{ .Namespace.Annotations.var.nsclass.io/other-names | each }}'
