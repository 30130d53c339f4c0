# A NamespaceClassBinding records what the operator applied in a namespace, and decides what it deletes. Only users with
# the verb `manage` on a binding can create, edit or delete it. Updates that change neither spec nor status are allowed,
# for garbage collection and tools that add labels. namespace-keys.yaml shows how to grant the verb.
#
# A NamespaceTeam gives values to any number of namespaces, so writing one needs the verb on all bindings.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: nsclass-bindings
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [nsclass.io]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE, DELETE]
      resources: [namespaceclassbindings, namespaceclassbindings/*, namespaceteams]
  matchConditions:
  # The operator has the verb on all bindings, so its writes are decided here, which is much cheaper.
  - name: the-record-changes
    expression: >-
      !authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed() &&
      (request.operation != 'UPDATE' || object.?spec != oldObject.?spec || object.?status != oldObject.?status)
  variables:
  - name: binding
    expression: "object == null ? oldObject.metadata.name : object.metadata.name"
  validations:
  - expression: request.resource.resource != 'namespaceteams'
    reason: Forbidden
    messageExpression: >-
      'user "' + request.userInfo.username + '" needs the verb manage on all NamespaceClassBindings to write a NamespaceTeam; ask a cluster admin'
  - expression: authorizer.group('nsclass.io').resource('namespaceclassbindings').name(variables.binding).check('manage').allowed()
    reason: Forbidden
    messageExpression: >-
      'NamespaceClassBinding "' + variables.binding + '" is written only by the operator; to change what the namespace gets, set its
      label nsclass.io/name. To write the binding itself, user "' + request.userInfo.username + '" needs the verb manage on it, which a
      cluster admin can grant (apiGroups nsclass.io, resources namespaceclassbindings, resourceNames ' + variables.binding + ', verbs manage)'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: nsclass-bindings
spec:
  policyName: nsclass-bindings
  validationActions: [Deny]
