# Only users with the verb `manage` on the NamespaceClassBinding of a namespace can set, change and remove its labels,
# annotations and finalizers under nsclass.io/ and its subdomains (`nsclass.io/suspend`, `var.nsclass.io/...`), and the
# configured guarded keys. This applies to all ways of writing a namespace. For the label nsclass.io/name, see
# namespace-class.yaml.
#
# The same applies to the labels and annotations that the class of the namespace sets (`spec.namespaceMetadata`), such as
# pod-security.kubernetes.io/enforce. The operator lists them in the annotation nsclass.io/locked-keys.
#
# The label nsclass.io/team needs the verb on all bindings, because it gives a namespace the values of any team.
#
# The keys of homes and claimed namespaces need the verb on all bindings, because they affect other namespaces. So do
# suspending them and changing their scope labels, which would stop expiry and revocation. Others cannot give them more than
# 64 KiB of annotations, so that there is room for the keys that the operator writes.
#
# A namespace can have at most 100 labels, 500 annotations and 100 finalizers. The operator keeps the labels of all
# namespaces in memory, and the time that the API server needs to search keys grows with the square of their number. A
# namespace that already has more can be written, but not get more. Users with the verb on all bindings can add more, so
# that a tenant cannot keep out the keys of the class by filling the namespace with others.
#
# Users with the verb can change the owners of a namespace only if they can also delete it, because the garbage
# collector deletes a namespace whose owners do not exist. This keeps the operator's token from deleting namespaces.
#
# To let a user set them in the namespace payments, bind this role with a ClusterRoleBinding, because bindings are
# cluster-scoped:
#
#   apiVersion: rbac.authorization.k8s.io/v1
#   kind: ClusterRole
#   metadata: { name: manage-payments }
#   rules:
#   - { apiGroups: [nsclass.io], resources: [namespaceclassbindings], resourceNames: [payments], verbs: [manage] }
#
# Without resourceNames, the role applies to all namespaces, and to the marks of cluster-scoped objects (marks.yaml).
# The operator has this permission.
#
# GUARDED KEYS: this policy must have the same list as `policy.guardedKeys` in the operator's configuration. Classes use
# these keys in grants, so tenants could choose the value of a key that is missing here. The list is not a parameter of
# the policy, because its ConfigMap could be missing. Then either all writes of namespaces would be denied, even their
# deletion, or no key would be guarded.
#
# SCOPE LABELS: list the labels that `scope.namespaceSelector` reads, for all instances of the operator. In a namespace
# that has a class or is a home, only users with the verb can change them. Otherwise a tenant could leave the scope, and the class
# would no longer be applied.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: nsclass-namespace-keys
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      resources: [namespaces, namespaces/status, namespaces/finalize]
  matchConditions:
  # Comparing maps is cheap, so that only writes that change them need a search.
  - name: metadata-changes
    expression: >-
      oldObject == null ||
      object.metadata.?labels != oldObject.metadata.?labels ||
      object.metadata.?annotations != oldObject.metadata.?annotations ||
      object.metadata.?finalizers != oldObject.metadata.?finalizers ||
      object.metadata.?ownerReferences != oldObject.metadata.?ownerReferences ||
      object.?spec.?finalizers != oldObject.?spec.?finalizers
  # The operator's writes are decided here, as in marks.yaml. It must not change owners.
  - name: not-the-operator
    expression: >-
      !((oldObject == null || object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences) &&
      request.options.?fieldManager.orValue('') == 'nsclass-controller' &&
      authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed())
  variables:
  # For example ['example.com/owner', 'cost-centre'].
  - name: guardedKeys
    expression: "[]"
  # For example ['example.com/unmanaged'].
  - name: scopeLabels
    expression: "[]"
  # Labels that everybody may remove. With optional/protect-new.yaml, set it to ['nsclass.io/protected'].
  - name: removableLabels
    expression: "[]"
  # The keys that the class sets. A new namespace has none.
  - name: keysOfClass
    expression: "oldObject == null ? [] : oldObject.metadata.?annotations[?'nsclass.io/locked-keys'].orValue('').split(',')"
  # An old version would weaken the level of Pod Security.
  - name: lockedKeys
    expression: >-
      'pod-security.kubernetes.io/enforce' in variables.keysOfClass ?
      variables.keysOfClass + ['pod-security.kubernetes.io/enforce-version'] : variables.keysOfClass
  - name: labels
    expression: object.metadata.?labels.orValue({})
  - name: oldLabels
    expression: "oldObject == null ? {} : oldObject.metadata.?labels.orValue({})"
  - name: hasClass
    expression: "oldObject != null && oldObject.metadata.?labels[?'nsclass.io/name'].orValue('') != ''"
  - name: isOfClaims
    expression: "variables.oldLabels.exists(k, k == 'nsclass.io/home' || k.startsWith('claims.nsclass.io/'))"
  - name: annotations
    expression: object.metadata.?annotations.orValue({})
  - name: oldAnnotations
    expression: "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})"
  - name: finalizers
    expression: object.metadata.?finalizers.orValue([]) + object.?spec.?finalizers.orValue([])
  - name: oldFinalizers
    expression: "oldObject == null ? [] : oldObject.metadata.?finalizers.orValue([]) + oldObject.?spec.?finalizers.orValue([])"
  - name: excess
    expression: >-
      size(variables.labels) > 100 && size(variables.labels) > size(variables.oldLabels) ?
      'metadata.labels: a namespace has at most 100 labels, and this one would have ' + string(size(variables.labels)) :
      size(variables.annotations) > 500 && size(variables.annotations) > size(variables.oldAnnotations) ?
      'metadata.annotations: a namespace has at most 500 annotations, and this one would have ' + string(size(variables.annotations)) :
      size(variables.finalizers) > 100 && size(variables.finalizers) > size(variables.oldFinalizers) ?
      'metadata.finalizers: a namespace has at most 100 finalizers, and this one would have ' + string(size(variables.finalizers)) : ''
  # A write with too many keys needs the verb on all bindings, which allows every key. So its keys are not searched.
  # A key has at most one slash, so `.nsclass.io/` can only be the end of its domain.
  - name: changedLabels
    expression: >-
      variables.excess != '' || variables.labels == variables.oldLabels ? [] :
      (variables.labels.filter(k, !(k in variables.oldLabels) || variables.oldLabels[k] != variables.labels[k]) +
      variables.oldLabels.filter(k, !(k in variables.labels) && !(k in variables.removableLabels)))
      .filter(k, k != 'nsclass.io/name' &&
      (k.startsWith('nsclass.io/') || k.contains('.nsclass.io/') || k in variables.guardedKeys || k in variables.lockedKeys ||
      (k in variables.scopeLabels && (variables.hasClass || variables.isOfClaims))))
  - name: changedAnnotations
    expression: >-
      variables.excess != '' || variables.annotations == variables.oldAnnotations ? [] :
      (variables.annotations.filter(k, !(k in variables.oldAnnotations) || variables.oldAnnotations[k] != variables.annotations[k]) +
      variables.oldAnnotations.filter(k, !(k in variables.annotations)))
      .filter(k, k.startsWith('nsclass.io/') || k.contains('.nsclass.io/') || k in variables.guardedKeys || k in variables.lockedKeys)
  - name: changedFinalizers
    expression: >-
      variables.excess != '' || variables.finalizers == variables.oldFinalizers ? [] :
      (variables.finalizers.filter(k, !(k in variables.oldFinalizers)) + variables.oldFinalizers.filter(k, !(k in variables.finalizers)))
      .filter(k, k.startsWith('nsclass.io/') || k.contains('.nsclass.io/'))
  - name: changed
    expression: >-
      variables.changedLabels.map(k, 'metadata.labels[' + k + ']') +
      variables.changedAnnotations.map(k, 'metadata.annotations[' + k + ']') +
      variables.changedFinalizers.map(k, 'metadata.finalizers[' + k + ']')
  - name: ofClaims
    expression: >-
      (variables.changedLabels + variables.changedAnnotations).filter(k, k.startsWith('claims.nsclass.io/') ||
      k in ['nsclass.io/budget', 'nsclass.io/home', 'nsclass.io/ttl', 'nsclass.io/expires-at', 'nsclass.io/renewal', 'nsclass.io/inherited-keys',
      'nsclass.io/kept', 'nsclass.io/known-ttls', 'nsclass.io/known-uid', 'nsclass.io/usage'] ||
      ((k == 'nsclass.io/suspend' || k in variables.scopeLabels) && variables.isOfClaims))
  - name: budget
    expression: "variables.annotations[?'nsclass.io/budget'].orValue('').split(',', 33).map(it, it.split('=', 3).map(part, part.trim()))"
  # A quota has two names for some resources.
  - name: budgeted
    expression: >-
      variables.budget.map(it, it[0] in ['cpu', 'memory', 'ephemeral-storage'] || it[0].startsWith('hugepages-') ? 'requests.' + it[0] : it[0])
  validations:
  - expression: >-
      !('nsclass.io/budget' in variables.annotations) || variables.annotations[?'nsclass.io/budget'] == variables.oldAnnotations[?'nsclass.io/budget'] ||
      (variables.budget.all(it, size(it) == 2 && !format.qualifiedName().validate(it[0]).hasValue() &&
      it[1].matches('^[0-9]{1,18}([.][0-9]{1,9})?([KMGTPE]i|[numkMGTPE]|e[0-9])?$')) &&
      variables.budgeted.all(name, variables.budgeted.exists_one(other, other == name)))
    message: >-
      metadata.annotations[nsclass.io/budget]: write up to 32 entries RESOURCE=QUANTITY with commas, each resource once, such as
      requests.cpu=8,requests.memory=16Gi
  # A typo would make a namespace permanent, or end its extension.
  - expression: >-
      !('nsclass.io/ttl' in variables.annotations) || variables.annotations[?'nsclass.io/ttl'] == variables.oldAnnotations[?'nsclass.io/ttl'] ||
      [variables.annotations['nsclass.io/ttl']].all(it, it.matches('^([0-9]{1,4}h)?([0-9]{1,6}m)?([0-9]{1,8}s)?$') && it != '' &&
      duration(it) >= duration('1s') && duration(it) <= duration('8760h'))
    message: "metadata.annotations[nsclass.io/ttl]: write whole hours, minutes and seconds, such as 168h or 1h30m, from 1s to 8760h"
  - expression: >-
      !('nsclass.io/expires-at' in variables.annotations) ||
      variables.annotations[?'nsclass.io/expires-at'] == variables.oldAnnotations[?'nsclass.io/expires-at'] ||
      !format.datetime().validate(variables.annotations['nsclass.io/expires-at']).hasValue()
    message: "metadata.annotations[nsclass.io/expires-at]: write a date and a time with its zone, such as 2027-02-01T00:00:00Z"
  # Each of these two would keep a namespace for good by accident. Backups can have both, so they pass in a new namespace. A restore
  # into an existing one brings the time together with its renewal.
  - expression: >-
      oldObject == null || 'nsclass.io/ttl' in variables.annotations || !('nsclass.io/expires-at' in variables.annotations) ||
      variables.annotations[?'nsclass.io/expires-at'] == variables.oldAnnotations[?'nsclass.io/expires-at'] ||
      ('nsclass.io/renewal' in variables.annotations &&
      variables.annotations[?'nsclass.io/renewal'] != variables.oldAnnotations[?'nsclass.io/renewal'])
    message: >-
      metadata.annotations[nsclass.io/expires-at]: a namespace without nsclass.io/ttl never expires; set a ttl too, or leave out
      this annotation
  - expression: >-
      oldObject == null || variables.annotations[?'nsclass.io/kept'].orValue('true') == 'true' ||
      variables.annotations[?'nsclass.io/kept'] == variables.oldAnnotations[?'nsclass.io/kept']
    message: "metadata.annotations[nsclass.io/kept]: the only value is true; to let a kept namespace expire again, set nsclass.io/ttl"
  # If the operator has not seen that the ttl was away, it can delete the namespace at the old time. Another ttl is refused too,
  # because it can be changed to the old one before the operator looks.
  - expression: >-
      oldObject == null || 'nsclass.io/ttl' in variables.oldAnnotations || !('nsclass.io/ttl' in variables.annotations) ||
      !('nsclass.io/expires-at' in variables.oldAnnotations) ||
      variables.annotations[?'nsclass.io/expires-at'] != variables.oldAnnotations[?'nsclass.io/expires-at']
    message: >-
      metadata.annotations[nsclass.io/ttl]: the namespace still has the expiry of its last ttl; remove nsclass.io/expires-at in the
      same command, so that the new ttl starts now
  - expression: >-
      variables.excess != '' || variables.annotations == variables.oldAnnotations || !variables.isOfClaims ||
      variables.annotations.map(k, size(k) + size(bytes(variables.annotations[k]))).sum() <= 65536 ||
      variables.annotations.all(k, variables.oldAnnotations[?k] == variables.annotations[?k]) ||
      authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed()
    reason: Forbidden
    message: "metadata.annotations: a home or a claimed namespace has at most 64 KiB of annotations; remove some"
  - expression: >-
      !('nsclass.io/team' in variables.changedLabels) ||
      authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed()
    reason: Forbidden
    messageExpression: >-
      'metadata.labels[nsclass.io/team]: user "' + request.userInfo.username + '" needs the verb manage on all NamespaceClassBindings to
      change the team of a namespace; ask a cluster admin'
  - expression: >-
      size(variables.ofClaims) == 0 || authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed()
    reason: Forbidden
    messageExpression: >-
      variables.ofClaims[0] + ': user "' + request.userInfo.username + '" needs the verb manage on all NamespaceClassBindings to change
      the limits of a home, the home or expiry of a namespace, or to suspend either or take it out of the scope; ask a cluster admin'
  - expression: >-
      variables.excess == '' || authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed()
    reason: Forbidden
    messageExpression: variables.excess + '; remove some'
  - expression: >-
      size(variables.changed) == 0 ||
      authorizer.group('nsclass.io').resource('namespaceclassbindings').name(object.metadata.name).check('manage').allowed()
    reason: Forbidden
    messageExpression: >-
      variables.changed[0] + (size(variables.changed) > 1 ? ' and ' + string(size(variables.changed) - 1) + ' more' : '') +
      ': user "' + request.userInfo.username + '" needs the verb manage on the NamespaceClassBinding "' + object.metadata.name +
      '" to set, change or remove guarded keys of the namespace, keys that its class sets, and labels that the scope of the operator reads;
      a cluster admin grants it by a ClusterRole and a ClusterRoleBinding
      (apiGroups nsclass.io, resources namespaceclassbindings, resourceNames ' + object.metadata.name + ', verbs manage)'
  - expression: >-
      oldObject == null || object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences ||
      !authorizer.group('nsclass.io').resource('namespaceclassbindings').name(object.metadata.name).check('manage').allowed() ||
      authorizer.group('').resource('namespaces').name(object.metadata.name).check('delete').allowed()
    reason: Forbidden
    messageExpression: >-
      'metadata.ownerReferences: user "' + request.userInfo.username + '" needs the verb delete on the namespace "' + object.metadata.name +
      '" to change its owners, because a namespace is deleted with its owners; a cluster admin grants it by a ClusterRole and a ClusterRoleBinding'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: nsclass-namespace-keys
spec:
  policyName: nsclass-namespace-keys
  validationActions: [Deny]
