# Template of the webhook configuration. The chart puts it into the ConfigMap nsclass-webhook-configuration, and the
# leading controller creates and repairs the configuration (admission.md A24). The controller adds the CA bundle, the
# namespace of the Service, a namespace selector for namespaces and namespaced kinds, and a condition that excludes its
# own writes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: nsclass
  labels:
    # Otherwise AKS adds its own namespace selector after each write. We exclude kube-system ourselves.
    admissions.enforcer/disabled: "true"
webhooks:
- name: namespaceclasses.nsclass.io
  # If all replicas are down, classes cannot be written. Nothing else is affected.
  failurePolicy: Fail
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 3
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: nsclass-webhook
      port: 443
      path: /admit/namespaceclasses
  rules:
  - apiGroups: [nsclass.io]
    apiVersions: [v1alpha1]
    resources: [namespaceclasses]
    operations: [CREATE, UPDATE, DELETE]
    scope: Cluster
  matchConditions:
  # The generation changes with each change of the spec. Of the metadata, only those fields are validated that change
  # how objects are managed: three annotations, our finalizer, without which nothing is repaired, and the owners, because
  # the garbage collector deletes a class whose owners are gone.
  #
  # Other metadata can be changed while the webhook is down. Users who can manage all bindings can also change the
  # suspension and our finalizer: cluster admins, the operator, and the job that removes it. Users who can delete
  # everything, such as the garbage collector, can also change owners. The API server allows at most two authorizer
  # checks in one expression.
  - name: something-judged-changed
    expression: >-
      request.operation != 'UPDATE' || object.metadata.generation != oldObject.metadata.generation ||
      object.metadata.?annotations[?'nsclass.io/allow-removals-until'] !=
      oldObject.metadata.?annotations[?'nsclass.io/allow-removals-until'] ||
      object.metadata.?annotations[?'nsclass.io/undo'] != oldObject.metadata.?annotations[?'nsclass.io/undo'] ||
      ((object.metadata.?annotations[?'nsclass.io/suspend'] != oldObject.metadata.?annotations[?'nsclass.io/suspend'] ||
      ('nsclass.io/finalizer' in object.metadata.?finalizers.orValue([])) !=
      ('nsclass.io/finalizer' in oldObject.metadata.?finalizers.orValue([]))) &&
      !authorizer.group('nsclass.io').resource('namespaceclassbindings').check('manage').allowed()) ||
      (object.metadata.?ownerReferences != oldObject.metadata.?ownerReferences &&
      !authorizer.group('*').resource('*').check('delete').allowed())
# An outage must not block an offboarding, so the chart keeps its failurePolicy (admission.md A32).
- name: namespaceteams.nsclass.io
  failurePolicy: Ignore
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 3
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: nsclass-webhook
      port: 443
      path: /admit/namespaceteams
  rules:
  - apiGroups: [nsclass.io]
    apiVersions: [v1alpha1]
    resources: [namespaceteams]
    operations: [CREATE, UPDATE, DELETE]
    scope: Cluster
  matchConditions:
  - name: spec-changed
    expression: request.operation != 'UPDATE' || object.metadata.generation != oldObject.metadata.generation
# Kinds for writing live objects back to Git. Deletions are not validated, so that namespaces can be deleted while the
# webhook is down.
- name: gitproviders.nsclass.io
  failurePolicy: Fail
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 3
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: nsclass-webhook
      port: 443
      path: /admit/gitproviders
  rules:
  - apiGroups: [nsclass.io]
    apiVersions: [v1alpha1]
    resources: [gitproviders]
    operations: [CREATE, UPDATE]
    scope: Namespaced
  matchConditions:
  - name: spec-changed
    expression: request.operation != 'UPDATE' || object.metadata.generation != oldObject.metadata.generation
- name: gittargets.nsclass.io
  failurePolicy: Fail
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 3
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: nsclass-webhook
      port: 443
      path: /admit/gittargets
  rules:
  - apiGroups: [nsclass.io]
    apiVersions: [v1alpha1]
    resources: [gittargets]
    operations: [CREATE, UPDATE]
    scope: Namespaced
  matchConditions:
  - name: spec-changed
    expression: request.operation != 'UPDATE' || object.metadata.generation != oldObject.metadata.generation
- name: watchrules.nsclass.io
  failurePolicy: Fail
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 3
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: nsclass-webhook
      port: 443
      path: /admit/watchrules
  rules:
  - apiGroups: [nsclass.io]
    apiVersions: [v1alpha1]
    resources: [watchrules]
    operations: [CREATE, UPDATE]
    scope: Namespaced
  matchConditions:
  - name: spec-changed
    expression: request.operation != 'UPDATE' || object.metadata.generation != oldObject.metadata.generation
- name: clusterwatchrules.nsclass.io
  failurePolicy: Fail
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 3
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: nsclass-webhook
      port: 443
      path: /admit/clusterwatchrules
  rules:
  - apiGroups: [nsclass.io]
    apiVersions: [v1alpha1]
    resources: [clusterwatchrules]
    operations: [CREATE, UPDATE]
    scope: Cluster
  matchConditions:
  - name: spec-changed
    expression: request.operation != 'UPDATE' || object.metadata.generation != oldObject.metadata.generation
# Only warns about mistyped keys and bad values (admission.md A29). The chart keeps its failurePolicy and its timeout.
- name: namespaces.nsclass.io
  failurePolicy: Ignore
  matchPolicy: Equivalent
  sideEffects: None
  timeoutSeconds: 1
  admissionReviewVersions: [v1]
  clientConfig:
    service:
      name: nsclass-webhook
      port: 443
      path: /admit/namespaces
  rules:
  - apiGroups: [""]
    apiVersions: [v1]
    resources: [namespaces]
    operations: [CREATE, UPDATE]
    scope: Cluster
  objectSelector:
    matchExpressions:
    - { key: nsclass.io/name, operator: Exists }
    # The namespace selector excludes it too, but during an upgrade, an older controller adds none here.
    - { key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system] }
  matchConditions:
  # Compares whole maps, because a search for our prefix would have no limit (admission.md A26).
  - name: keys-changed
    expression: >-
      request.operation != 'UPDATE' || object.metadata.?labels != oldObject.metadata.?labels ||
      object.metadata.?annotations != oldObject.metadata.?annotations
