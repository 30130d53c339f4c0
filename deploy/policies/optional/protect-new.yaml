# In a new namespace that has a class, no pod is created until the guardrails of the class exist there, or the namespace is a
# minute old. So no upgrade and no outage of the operator stops a namespace that is in use. The chart installs this by default.
#
# The controller sets the label `nsclass.io/protected` only if `controller.markProtected` is true in its configuration. Set
# `controller.markOnlyNew` too, and add the label to `removableLabels` in namespace-keys.yaml, so that tools can remove it. If the
# operator manages only some namespaces, add its scope to `namespaceSelector`. The Helm chart does all that.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: nsclass-protect-new
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
      - { key: nsclass.io/name, operator: Exists }
      - { key: nsclass.io/name, operator: NotIn, values: [""] }
      - { key: nsclass.io/protected, operator: DoesNotExist }
      - key: kubernetes.io/metadata.name
        operator: NotIn
        values: [default, kube-system, kube-public, kube-node-lease, nsclass-system]
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [pods]
  validations:
  # A policy cannot read the time, but the API server has just given it to the pod.
  - expression: >-
      timestamp(dyn(object.metadata.creationTimestamp)) - timestamp(dyn(namespaceObject.metadata.creationTimestamp)) > duration('60s')
    reason: Forbidden
    messageExpression: >-
      'namespace "' + namespaceObject.metadata.name + '" is new, and does not have the guardrails of its NamespaceClass "' +
      namespaceObject.metadata.?labels[?'nsclass.io/name'].orValue('') + '" yet. Try again in a few seconds; Deployments and ' +
      'Jobs do that by themselves. The wait ends when the namespace has the label nsclass.io/protected, or is a minute old'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: nsclass-protect-new
spec:
  policyName: nsclass-protect-new
  validationActions: [Deny]
