//! All names of labels, annotations and objects that are visible outside the operator.

/// API group of all our kinds.
pub const GROUP: &str = "nsclass.io";
/// The only version of [`GROUP`] so far.
pub const VERSION: &str = "v1alpha1";

/// The domain of our labels and annotations: `nsclass.io/…`, `var.nsclass.io/…`.
pub const DOMAIN: &str = "nsclass.io";

/// Namespace label that requests a class.
pub const CLASS_LABEL: &str = "nsclass.io/name";
/// Prefix of the namespace labels and annotations that only trusted users can set (class.md C19).
pub const GUARDED_PREFIX: &str = "var.nsclass.io/";
/// Finalizer on classes in use, and on namespaces that have cluster-scoped objects.
pub const FINALIZER: &str = "nsclass.io/finalizer";

/// Label on every managed object; its value is always `"true"`.
pub const MANAGED_LABEL: &str = "nsclass.io/managed";
/// Label on every managed object: its class.
pub const OBJECT_CLASS_LABEL: &str = "nsclass.io/class";
/// Label on every managed object: the namespace that it belongs to.
pub const OBJECT_NAMESPACE_LABEL: &str = "nsclass.io/namespace";
/// Annotation on every managed object: `<group>/<Kind>/<namespace>/<name>` of the object itself. On a copy of the
/// object, it does not match.
pub const OBJECT_ANNOTATION: &str = "nsclass.io/object";
/// Annotation on every managed object: the UID of the namespace that it belongs to.
pub const OWNER_UID_ANNOTATION: &str = "nsclass.io/owner-namespace-uid";

/// Annotation on an item: overrides `drift` of its class (class.md C151). An object that is repaired always has it with the
/// value `Repair`, and the policy nsclass-lock denies changes by others to these. `Report` and `Ignore` of a class give no
/// annotation, so that switching between them changes no object.
pub const DRIFT_ANNOTATION: &str = "nsclass.io/drift";

/// Annotation on every managed object: hash of the rendered manifest. It shows whether an apply succeeded whose
/// response was lost, because managedFields contains only the names of fields, not their values.
pub const RENDERED_ANNOTATION: &str = "nsclass.io/rendered";

/// Annotation on a copy: UID and resourceVersion of its source. Its hash includes them instead of the data, which could
/// be a short password.
pub const SOURCE_VERSION_ANNOTATION: &str = "nsclass.io/source-version";

/// Annotation on an item: `"false"` turns off variables (class.md C12).
pub const TEMPLATE_ANNOTATION: &str = "nsclass.io/template";
/// Annotation on an item: `Delete` or `Orphan`, which overrides the class (class.md C48).
pub const ON_DELETE_ANNOTATION: &str = "nsclass.io/on-delete";
/// Annotation on an item: overrides `immutable` of its class (class.md C151).
pub const IMMUTABLE_ANNOTATION: &str = "nsclass.io/immutable";
/// Annotation on an item: `"true"` removes fields that others add (class.md C34).
pub const EXACT_ANNOTATION: &str = "nsclass.io/exact";
/// Annotation on an item: a label selector. Only namespaces that match it get the object (class.md C60).
pub const WHEN_ANNOTATION: &str = "nsclass.io/when";

/// Annotation on an item: `NAMESPACE/NAME` of the `Secret` or `ConfigMap` that it copies (class.md C64).
pub const FROM_ANNOTATION: &str = "nsclass.io/from";
/// On an item of a custom kind: the paths of the lists that may be `[]` (class.md C27).
pub const ALLOW_EMPTY_ANNOTATION: &str = "nsclass.io/allow-empty";
/// On an item: the type of a condition that its object must have in the canaries of a rollout (class.md C78).
pub(crate) const WAIT_FOR_ANNOTATION: &str = "nsclass.io/wait-for";
/// On such an item: how long a canary may lack that condition before it counts as failing.
pub(crate) const WAIT_TIMEOUT_ANNOTATION: &str = "nsclass.io/wait-timeout";
/// On a locked object: the included class that had its item when it was last written. Only the message of the lock uses
/// it.
pub const ITEM_CLASS_ANNOTATION: &str = "nsclass.io/item-class";
/// A mark of an object that is in another namespace than the one that it belongs to (class.md C26).
pub const ELSEWHERE_ANNOTATION: &str = "nsclass.io/elsewhere";
/// On a Secret or `ConfigMap` that was released for the data of others: the object itself, as in [`OBJECT_ANNOTATION`]. An
/// item of its name takes it back (class.md C48).
pub const LEFT_BEHIND_ANNOTATION: &str = "nsclass.io/left-behind";
/// On an object of others: the name of another namespace whose class may adopt it.
pub const ADOPT_FOR_ANNOTATION: &str = "nsclass.io/adopt-for";

/// Annotation on a copy: the keys that it takes from its source, as `KEY` or `KEY=NEW`, with commas (class.md C68).
pub const KEYS_ANNOTATION: &str = "nsclass.io/keys";
/// Annotation on an item: the guarded key with a list. Each element gives one object (class.md C69). As a key in an
/// element of a list, it repeats that element (C76).
pub const FOR_EACH_ANNOTATION: &str = "nsclass.io/for-each";

/// Annotation on a class or a namespace: removals are not slowed down until this time (RFC 3339; class.md C47).
pub const ALLOW_REMOVALS_ANNOTATION: &str = "nsclass.io/allow-removals-until";
/// Annotation on a namespace: the objects that its class does not manage there, as `KIND/NAME` with commas
/// (class.md C77).
pub const EXCEPT_ANNOTATION: &str = "nsclass.io/except";
/// Annotation on a namespace: further exceptions, each with its end, as `KIND/NAME=TIME` with commas (class.md C77).
pub const EXCEPT_UNTIL_ANNOTATION: &str = "nsclass.io/except-until";
/// Annotation on a class or a namespace: `"true"` suspends writes (class.md C39).
pub const SUSPEND_ANNOTATION: &str = "nsclass.io/suspend";
/// Annotation on a live object: with `"true"`, write-back removes its document when it is deleted (folders.md F50).
pub const PRUNE_ANNOTATION: &str = "nsclass.io/prune";
/// Annotation on a live object: with `"true"`, write-back gives it a document (folders.md F83).
pub const ADD_ANNOTATION: &str = "nsclass.io/add";

/// Annotation on a namespace: the comma-separated keys of the labels and annotations that its class sets there. The
/// policy nsclass-namespace-keys denies changes by others to them (class.md C57).
pub const LOCKED_KEYS_ANNOTATION: &str = "nsclass.io/locked-keys";
/// Annotation on a namespace: hash of the `namespaceMetadata` that was last applied to it.
pub const NAMESPACE_METADATA_ANNOTATION: &str = "nsclass.io/namespace-metadata";

/// Annotation on a namespace: the class that the controller chose for it by `namespaceSelector`. The controller changes
/// the class label only while both are equal (class.md C66).
pub const SELECTED_ANNOTATION: &str = "nsclass.io/selected";

/// Label on a namespace whose guardrails exist; its value is always `"true"`. The policy nsclass-protect-first denies
/// new pods without it (class.md C67).
pub const PROTECTED_LABEL: &str = "nsclass.io/protected";

/// Prefix of the annotations on a namespace that override amounts. The rest is the name of a quota (class.md C157).
pub const QUOTA_PREFIX: &str = "quota.nsclass.io/";
/// The same for a LimitRange.
pub const LIMITS_PREFIX: &str = "limits.nsclass.io/";

/// Label on a namespace: the `NamespaceTeam` whose values its inputs have (class.md C153).
pub const TEAM_LABEL: &str = "nsclass.io/team";

/// Prefix of the labels of a home. The rest is a class, and the value says how many namespaces it can claim
/// (class.md C110).
pub const CLAIMS_PREFIX: &str = "claims.nsclass.io/";
/// Annotation on a home: the sum of the quotas that its namespaces can have, as `RESOURCE=QUANTITY` with commas.
pub const BUDGET_ANNOTATION: &str = "nsclass.io/budget";
/// Label on a claimed namespace: its home.
pub const HOME_LABEL: &str = "nsclass.io/home";
/// Annotation on a claimed namespace: how long it lives after a renewal. Without it, the operator never deletes it.
pub const TTL_ANNOTATION: &str = "nsclass.io/ttl";
/// Annotation on a namespace with a ttl: when it is deleted (RFC 3339).
pub const EXPIRES_ANNOTATION: &str = "nsclass.io/expires-at";
/// Annotation on a namespace with a ttl: the `renewal` of its claim that set the expiry.
pub const RENEWAL_ANNOTATION: &str = "nsclass.io/renewal";
/// Annotation on a claimed namespace: the last ttl that it got from its claim, a comma, and the ttl that set the
/// expiry.
pub const TTLS_ANNOTATION: &str = "nsclass.io/known-ttls";
/// Annotation on a namespace with a ttl: its UID. A restored namespace has that of an earlier one.
pub const KNOWN_UID_ANNOTATION: &str = "nsclass.io/known-uid";
/// Annotation on a claimed namespace and on its claim: an admin has removed the ttl, and keeps it for good.
pub const KEPT_ANNOTATION: &str = "nsclass.io/kept";
/// Annotation on a claim: when it expired, a space, and its `renewal` then. A restore keeps it, unlike the status.
pub const EXPIRED_ANNOTATION: &str = "nsclass.io/expired";
/// Annotation on a home: its limits and their use as JSON, for its team.
pub const HOME_USAGE_ANNOTATION: &str = "nsclass.io/usage";
/// Annotation on a claimed namespace: the keys that were copied from its home, with commas. `annotation:KEY` follows
/// for an annotation, and then `label:KEY` if it is a label too.
pub const INHERITED_ANNOTATION: &str = "nsclass.io/inherited-keys";

/// Label on a `NamespaceClassRevision`: the class that it is a revision of.
pub const REVISION_LABEL: &str = "nsclass.io/revision-of";
/// Annotation of the last `NamespaceClassRevision` of a class during a rollout: how far that has come.
pub const CHECKPOINT_ANNOTATION: &str = "nsclass.io/rollout";
/// On a revision that has become the latest one again, and so has got a new number: the number that it had at first.
pub const FIRST_NUMBER_ANNOTATION: &str = "nsclass.io/first-number";
/// On a revision: when it last became the latest one, and hashes of the fields that are in no revision (class.md C74).
pub const BECAME_LATEST_ANNOTATION: &str = "nsclass.io/became-latest";
/// Annotation of a class that an undo has changed: the hash of the revision that it restored.
pub const RESTORED_ANNOTATION: &str = "nsclass.io/restored";
/// Annotation of such a class: the numbers and hashes of the revisions that undos have taken back (class.md C74).
pub const TAKEN_BACK_ANNOTATION: &str = "nsclass.io/taken-back";
/// Annotation of such a class: which change of its spec does not wait for the pace of removals (class.md C47).
pub const UNDO_ANNOTATION: &str = "nsclass.io/undo";
/// On a revision whose rollout has not taken its last step; its value is always `"true"` (class.md C74).
pub const UNFINISHED_ANNOTATION: &str = "nsclass.io/unfinished";
/// Annotation of a managed `ServiceAccount`: the entries of `imagePullSecrets` that its class has set.
pub const PULL_SECRETS_ANNOTATION: &str = "nsclass.io/pull-secrets";

/// Label on a `ControllerRevision`: the UID of the `GitTarget` whose agreed state it holds (folders.md F57).
pub const AGREED_STATE_LABEL: &str = "nsclass.io/agreed-state-of";

/// Name of the `Secret`, in the operator's namespace, with the key for the hashes in agreed states.
pub fn agreed_state_key(instance: &str) -> String {
    format!("nsclass-agreed-{instance}")
}

/// Field manager of managed objects.
pub const FIELD_MANAGER: &str = "nsclass-controller";
/// Field managers with which kubectl, Helm, Flux, Argo CD, Terraform, Config Sync, Fleet and Flux Operator apply manifests.
/// They keep no field that a class drops.
pub const DEPLOYING_MANAGERS: &[&str] = &[
    "kubectl",
    "kubectl-client-side-apply",
    "helm",
    "kustomize-controller",
    "helm-controller",
    "argocd-controller",
    "argocd-application-controller",
    "Terraform",
    "configsync.gke.io",
    "fleetagent",
    "flux-operator",
];
/// The same for Pulumi, whose managers end in a hash.
pub const PULUMI_MANAGER_PREFIX: &str = "pulumi-kubernetes";
/// Field manager of the status of classes and bindings.
pub const STATUS_MANAGER: &str = "nsclass-status";
/// Field manager of the certificates' `Secret`s and of the webhook configuration.
pub const CERTS_MANAGER: &str = "nsclass-certs";
/// Standard label on every namespace: its name. The API server sets it.
pub const NAMESPACE_NAME_LABEL: &str = "kubernetes.io/metadata.name";
/// Standard label for the tool that manages an object.
pub const MANAGED_BY_LABEL: &str = "app.kubernetes.io/managed-by";
/// The label with the Pod Security level of a namespace.
pub const POD_SECURITY_LABEL: &str = "pod-security.kubernetes.io/enforce";
/// The label of Kubernetes that says which version of that level is enforced.
pub const POD_SECURITY_VERSION_LABEL: &str = "pod-security.kubernetes.io/enforce-version";
/// The `ConfigMap`s that Kubernetes or a platform puts into every namespace.
pub const PUBLISHED_CONFIG_MAPS: [&str; 3] = ["kube-root-ca.crt", "istio-ca-root-cert", "openshift-service-ca.crt"];
/// Label of the webhook configuration: the instance that manages it.
pub const INSTANCE_LABEL: &str = "nsclass.io/instance";

/// Name of the Lease for leader election between the controllers of an instance, in the operator's namespace.
pub fn controller_lease(instance: &str) -> String {
    format!("nsclass-controller-{instance}")
}

/// Name of the Lease of the writer (folders.md F68).
pub fn writeback_lease(instance: &str) -> String {
    format!("nsclass-writeback-{instance}")
}

/// Label on the namespace of an installation, by which another installation of the same instance finds it. Tenants
/// cannot set it, because of its domain (class.md C19).
pub fn installation_label(instance: &str) -> String {
    format!("installation.{DOMAIN}/{instance}")
}

/// Label on the `Secret`s with licences in the operator's namespace; its value is ignored.
pub const LICENCE_LABEL: &str = "nsclass.io/licence";

/// Name of the `ConfigMap`, in the operator's namespace, with the usage report of one instance.
pub fn usage_report(instance: &str) -> String {
    format!("nsclass-usage-{instance}")
}

/// The reporting controller in events.
pub const REPORTING_CONTROLLER: &str = "nsclass.io/controller";
/// Annotation on the Lease: the instance is released, so there is no leader and nothing is written (class.md C46). Its
/// value is the time of the release, for users.
pub const RELEASED_ANNOTATION: &str = "nsclass.io/released";

/// Annotation on the Lease: the API server keeps refusing a watch of the leader (scope.md S45).
pub const REFUSED_WATCH_ANNOTATION: &str = "nsclass.io/refused-watch";
