# Guardrails and grants of a class are locked: only the operator can change or delete them. The binding at the end
# of this file lists their kinds. Repairing them is not enough, because a user who changes one repeatedly would have it
# open for much of the time.
#
# Only classes with `drift: Repair` lock their objects. Each of these objects has the annotation nsclass.io/drift, which
# marks.yaml protects. With `Report` or `Ignore`, everybody can change the objects.
#
# Users with the verb `manage` on the NamespaceClassBinding of the namespace can change locked objects, for example a
# GitOps tool. For cluster-scoped objects, they need the verb on all bindings. namespace-keys.yaml shows how to grant
# it. The policy does not affect Kubernetes' own controllers, kubelets, the deletion of a namespace, and writes that
# change nothing.
#
# To lock all objects of these classes, delete `matchResources` from the binding at the end of this file. Other
# operators that write to these objects, for example to add a finalizer, then need the verb too. To lock nothing, delete
# the policy and its binding.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: nsclass-lock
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
      operations: [UPDATE, DELETE]
      # Subresources such as status and scale are not locked, because tenants and controllers need them. The status of a
      # quota is, because the API server enforces the limits in it.
      resources: ["*", resourcequotas/status]
    excludeResourceRules:
    - { apiGroups: [coordination.k8s.io], apiVersions: ["*"], operations: ["*"], resources: [leases] }
    - { apiGroups: ["", events.k8s.io], apiVersions: ["*"], operations: ["*"], resources: [events] }
  matchConditions:
  # An object that is being deleted is no longer locked, so that all controllers can remove their finalizers. The
  # operator's writes are decided here, as in marks.yaml.
  - name: it-is-locked
    expression: >-
      oldObject.?metadata.?annotations[?'nsclass.io/drift'].orValue('') == 'Repair' && !has(oldObject.metadata.deletionTimestamp) &&
      !(request.?options.?fieldManager.orValue('') == 'nsclass-controller' &&
      authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed())
  - name: not-by-the-cluster-itself
    expression: >-
      !(request.userInfo.username in ['system:apiserver', 'system:kube-controller-manager', 'system:kube-scheduler']) &&
      !request.userInfo.?groups.orValue([]).exists(group, group in ['system:serviceaccounts:kube-system', 'system:nodes'])
  variables:
  - name: ns
    expression: oldObject.metadata.?namespace.orValue('')
  - name: itself
    expression: request.kind.group + '/' + request.kind.kind + '/' + variables.ns + '/' + oldObject.metadata.name
  - name: endsWithItsNamespace
    expression: >-
      request.operation == 'DELETE' && namespaceObject != null &&
      (has(namespaceObject.metadata.deletionTimestamp) || namespaceObject.?status.?phase.orValue('') == 'Terminating')
  # A custom resource without the status subresource gets its status by an ordinary update.
  - name: changesOnlyStatus
    expression: >-
      request.operation == 'UPDATE' && request.?subResource.orValue('') == '' && object.?status != oldObject.?status &&
      [object, oldObject].all(one, one.all(field, field in ['metadata', 'status'] || object[?field] == oldObject[?field])) &&
      ['labels', 'annotations', 'finalizers', 'ownerReferences'].all(field, object.metadata[?field] == oldObject.metadata[?field]) &&
      oldObject.metadata.?managedFields.orValue([]).all(entry,
      entry.?manager.orValue('') != 'nsclass-controller' || entry in object.metadata.?managedFields.orValue([]))
  validations:
  # Controllers copy annotations to their own objects. A copied annotation names another object, so the copy is not
  # locked.
  - expression: >-
      oldObject.metadata.annotations[?'nsclass.io/object'].orValue('') != variables.itself || variables.endsWithItsNamespace ||
      (request.operation == 'UPDATE' && object == oldObject) || variables.changesOnlyStatus ||
      authorizer.group('nsclass.io').resource('namespaceclassbindings').name(variables.ns).check('manage').allowed()
    reason: Forbidden
    messageExpression: >-
      variables.itself + ' is locked, because it comes from the NamespaceClass "' +
      oldObject.metadata.annotations[?'nsclass.io/item-class'].orValue(oldObject.metadata.?labels[?'nsclass.io/class'].orValue('')) +
      '"; change the class, or an input of the namespace. To change or delete the object itself, user "' +
      request.userInfo.username + '" needs the verb manage on ' +
      (variables.ns == '' ? 'all NamespaceClassBindings' : 'the NamespaceClassBinding "' + variables.ns + '"') +
      ' (apiGroups nsclass.io, resources namespaceclassbindings, verbs manage), and the operator repairs such an edit too'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: nsclass-lock
spec:
  policyName: nsclass-lock
  validationActions: [Deny]
  matchResources:
    # `cargo generate` writes these rules from shared/src/identity/rank.rs.
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["*"]
      operations: ["*"]
      resources: [resourcequotas, resourcequotas/status, limitranges]
    - apiGroups: ["networking.k8s.io"]
      apiVersions: ["*"]
      operations: ["*"]
      resources: [networkpolicies]
    - apiGroups: ["cilium.io"]
      apiVersions: ["*"]
      operations: ["*"]
      resources: [ciliumnetworkpolicies]
    - apiGroups: ["projectcalico.org"]
      apiVersions: ["*"]
      operations: ["*"]
      resources: [networkpolicies]
    - apiGroups: ["crd.projectcalico.org"]
      apiVersions: ["*"]
      operations: ["*"]
      resources: [networkpolicies]
    - apiGroups: ["rbac.authorization.k8s.io"]
      apiVersions: ["*"]
      operations: ["*"]
      resources: [roles, rolebindings, clusterroles, clusterrolebindings]
