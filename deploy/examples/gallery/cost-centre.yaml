# Tells pods and cost reports who pays for a namespace. If the label var.nsclass.io/cost-centre is missing, the binding
# of the namespace is not Ready and names the label.
#
#   kubectl label namespace payments var.nsclass.io/cost-centre=cc-4711 nsclass.io/name=cost-centre
apiVersion: nsclass.io/v1alpha1
kind: NamespaceClass
metadata:
  name: cost-centre
spec:
  inputs:
    cost-centre: { required: true, description: Who pays for the namespace }
  resources:
    # Pods can read it as environment variables, with envFrom.
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: cost-centre
        labels:
          example.com/cost-centre: "{{ .Inputs.cost-centre }}"
      data:
        COST_CENTRE: "{{ .Inputs.cost-centre }}"
