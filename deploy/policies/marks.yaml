# The operator recognises its objects by their labels and annotations under nsclass.io/ (marks), and changes and deletes
# them. If the annotation nsclass.io/object names the object itself, before or after a write, only users with the verb
# `manage` on the NamespaceClassBinding of the namespace can set, change or remove marks. For cluster-scoped objects,
# they need the verb on all bindings. namespace-keys.yaml shows how to grant it.
#
# Controllers copy labels and annotations, for example from a Service to its EndpointSlices and from a Deployment to its
# ReplicaSets. Copied annotations name another object, so these writes are allowed.
#
# Others cannot give a marked object more than 500 labels or 500 annotations, because the time that the API server needs
# to search keys grows with the square of their number. An object that already has more can be written, but not get more.
# With more than 2,000, which a tenant can prepare for an adoption, they cannot be changed either.
#
# The policy sees only objects that have the label nsclass.io/managed before or after a write, so it costs other writes
# nearly nothing. Without that label, the annotations prove nothing to the operator.
#
# Leases, events and reviews are excluded, because they are never managed. kube-system and the operator's namespace are
# excluded, so that the cluster and the operator can start without this policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: nsclass-marks
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions:
      - { key: nsclass.io/managed, operator: Exists }
    namespaceSelector:
      matchExpressions:
      - { key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, nsclass-system] }
    resourceRules:
    - apiGroups: ["*"]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      # For most built-in kinds, a write of the status can also change annotations.
      resources: ["*", "*/status"]
    excludeResourceRules:
    - { apiGroups: [coordination.k8s.io], apiVersions: ["*"], operations: ["*"], resources: [leases] }
    - { apiGroups: ["", events.k8s.io], apiVersions: ["*"], operations: ["*"], resources: [events] }
    - { apiGroups: [authentication.k8s.io, authorization.k8s.io], apiVersions: ["*"], operations: ["*"], resources: ["*"] }
  matchConditions:
  # The operator passes every validation, so its writes are decided here, which is much cheaper. The field manager only
  # spares other clients the check of the permission.
  - name: it-is-marked
    expression: >-
      (object.?metadata.?annotations[?'nsclass.io/object'].hasValue() ||
      (oldObject != null && oldObject.?metadata.?annotations[?'nsclass.io/object'].hasValue())) &&
      !(request.options.?fieldManager.orValue('') == 'nsclass-controller' &&
      authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed())
  variables:
  - name: ns
    expression: object.metadata.?namespace.orValue('')
  # The value that the annotation nsclass.io/object must have.
  - name: itself
    expression: request.kind.group + '/' + request.kind.kind + '/' + variables.ns + '/' + object.metadata.name
  - name: namesItself
    expression: >-
      object.metadata.?annotations[?'nsclass.io/object'].orValue('') == variables.itself ||
      (oldObject != null && oldObject.metadata.?annotations[?'nsclass.io/object'].orValue('') == variables.itself)
  - name: labels
    expression: object.metadata.?labels.orValue({})
  - name: oldLabels
    expression: "oldObject == null ? {} : oldObject.metadata.?labels.orValue({})"
  - name: annotations
    expression: object.metadata.?annotations.orValue({})
  - name: oldAnnotations
    expression: "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})"
  - name: hasTooMany
    expression: >-
      (size(variables.labels) > 500 && size(variables.labels) > size(variables.oldLabels)) ||
      (size(variables.annotations) > 500 && size(variables.annotations) > size(variables.oldAnnotations)) ||
      (size(variables.oldLabels) > 2000 && variables.labels != variables.oldLabels) ||
      (size(variables.oldAnnotations) > 2000 && variables.annotations != variables.oldAnnotations)
  # A write with too many keys needs the verb, which allows every key. So its keys are not searched.
  - name: changed
    expression: >-
      !variables.namesItself ? [] :
      variables.annotations[?'nsclass.io/object'] != variables.oldAnnotations[?'nsclass.io/object'] ?
      ['metadata.annotations[nsclass.io/object]'] :
      variables.hasTooMany ? [] :
      (variables.labels == variables.oldLabels ? [] :
      variables.labels.filter(k, k.startsWith('nsclass.io/') &&
      (!(k in variables.oldLabels) || variables.oldLabels[k] != variables.labels[k])).map(k, 'metadata.labels[' + k + ']') +
      variables.oldLabels.filter(k, k.startsWith('nsclass.io/') && !(k in variables.labels)).map(k, 'metadata.labels[' + k + ']')) +
      (variables.annotations == variables.oldAnnotations ? [] :
      variables.annotations.filter(k, k.startsWith('nsclass.io/') &&
      (!(k in variables.oldAnnotations) || variables.oldAnnotations[k] != variables.annotations[k])).map(k, 'metadata.annotations[' + k + ']') +
      variables.oldAnnotations.filter(k, k.startsWith('nsclass.io/') && !(k in variables.annotations)).map(k, 'metadata.annotations[' + k + ']'))
  validations:
  - expression: >-
      size(variables.changed) == 0 ||
      authorizer.group('nsclass.io').resource('namespaceclassbindings').name(variables.ns).check('manage').allowed()
    reason: Forbidden
    messageExpression: >-
      variables.changed[0] + ': ' + variables.itself + ' is managed by Namespace Class. To set, change or remove its
      labels and annotations under nsclass.io/, user "' +
      request.userInfo.username + '" needs the verb manage on ' +
      (variables.ns == '' ? 'all NamespaceClassBindings' : 'the NamespaceClassBinding "' + variables.ns + '"') +
      ', which a cluster admin can grant (apiGroups nsclass.io, resources namespaceclassbindings, verbs manage). If you
      copy the object, leave these labels and annotations out'
  - expression: >-
      !variables.namesItself || !variables.hasTooMany ||
      authorizer.group('nsclass.io').resource('namespaceclassbindings').name(variables.ns).check('manage').allowed()
    reason: Forbidden
    message: "metadata: an object of a NamespaceClass has at most 500 labels and 500 annotations; remove some. Beyond 2,000, ask a cluster admin"
  # The operator detects drift by its own field manager, so it would not notice changes by others with this name.
  - expression: >-
      !variables.namesItself || request.options.?fieldManager.orValue('') != 'nsclass-controller' ||
      authorizer.group('nsclass.io').resource('namespaceclassbindings').name(variables.ns).check('manage').allowed()
    reason: Forbidden
    messageExpression: >-
      'only the operator can use the field manager nsclass-controller on ' + variables.itself +
      '; choose another field manager. Otherwise, user "' +
      request.userInfo.username + '" needs the verb manage on ' +
      (variables.ns == '' ? 'all NamespaceClassBindings' : 'the NamespaceClassBinding "' + variables.ns + '"')
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: nsclass-marks
spec:
  policyName: nsclass-marks
  validationActions: [Deny]
