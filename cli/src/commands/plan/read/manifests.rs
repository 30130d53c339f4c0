//! What the manifest of a Namespace does to its labels and annotations when it is applied (class.md C86).

use std::collections::{BTreeMap, BTreeSet, HashMap};

use anyhow::Result;
use kube::{
    Client, ResourceExt,
    core::{ObjectMeta, PartialObjectMetaExt},
};
use nsclass_manifests::appliers::{self, TOOLS};
use nsclass_shared::{
    class::parse::guarded::GuardedKeys,
    class::render::overrides::object_of,
    names::TEAM_LABEL,
    names::{
        CLASS_LABEL, EXCEPT_ANNOTATION, EXCEPT_UNTIL_ANNOTATION, FIELD_MANAGER, NAMESPACE_NAME_LABEL,
        POD_SECURITY_LABEL, SUSPEND_ANNOTATION,
    },
    scope::WatchedNamespace,
    text::{few, first_few},
};
use serde_json::Value;

use crate::managers::{self, HAND_MANAGER, LAST_APPLIED};

/// The field manager of Flux, which also removes what kubectl has set.
const FLUX: &str = appliers::FLUX.managers[0];

/// The field manager of `kubectl apply` without `--server-side`.
const CLIENT_SIDE: &str = "kubectl-client-side-apply";

/// The commands of kubectl that apply no manifest of the user.
const NO_APPLIERS: [&str; 5] = ["kubectl-annotate", "kubectl-create", "kubectl-edit", "kubectl-label", "kubectl-patch"];

/// What to say about keys that manifests lack, each with its namespaces.
type Remarks = BTreeMap<Remark, BTreeSet<String>>;

/// A key that decides about access or the class, and that a manifest lacks.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Remark {
    /// Whether it stays. Otherwise it is shown as removed, although the applier of the manifest is not known.
    stays: bool,
    is_label: bool,
    key: String,
    holders: String,
}

/// The namespaces that the manifests change, as they are afterwards. A new one is added to `namespaces` without keys.
pub(crate) async fn apply(
    client: &Client,
    manifests: Vec<WatchedNamespace>,
    namespaces: &mut Vec<WatchedNamespace>,
    guarded: &GuardedKeys,
    notes: &mut Vec<String>,
) -> Result<HashMap<String, WatchedNamespace>> {
    if manifests.is_empty() {
        return Ok(HashMap::new());
    }
    let live = managers::namespaces(client).await?;
    let mut live: HashMap<_, _> = live.into_iter().map(|namespace| (namespace.name_any(), namespace)).collect();
    let mut changed = HashMap::new();
    let mut remarks = Remarks::new();
    for manifest in manifests {
        let name = manifest.name_any();
        let before = live.remove(&name).unwrap_or_else(|| {
            namespaces.push(not_yet_created(&name));
            not_yet_created(&name)
        });
        let after = applied(&before, &manifest, guarded, &mut remarks);
        if (after.labels(), after.annotations()) != (before.labels(), before.annotations()) {
            changed.insert(name, after);
        }
    }
    notes.extend(remarks.iter().map(|(remark, namespaces)| remark.note(namespaces)));
    Ok(changed)
}

/// A namespace before its first manifest is applied. It has no creation time.
pub(crate) fn not_yet_created(name: &str) -> WatchedNamespace {
    let labels = Some([(NAMESPACE_NAME_LABEL.to_owned(), name.to_owned())].into());
    ObjectMeta { name: Some(name.to_owned()), uid: Some("new".to_owned()), labels, ..ObjectMeta::default() }
        .into_response_partial()
}

impl Remark {
    fn note(&self, namespaces: &BTreeSet<String>) -> String {
        let Self { key, holders, .. } = self;
        let names = first_few(namespaces, ", ");
        if !self.stays {
            return format!(
                "{key} is shown as removed from {names}. That is true only if the field manager {holders} applies the manifest"
            );
        }
        let verb = if self.is_label { "label" } else { "annotate" };
        let name = namespaces.first().map_or("", String::as_str);
        let of_kubectl = holders.split(" and ").all(|holder| holder.starts_with("kubectl"));
        let unless = if of_kubectl { ", unless Flux applies the manifest" } else { "" };
        format!(
            "{key} is not in the manifest of {names}, but stays, because it is held by {holders}{unless}. To remove it: \
             kubectl {verb} namespace {name} {key}-"
        )
    }
}

/// The keys that namespaces lose and that mean nothing to classes, each with these namespaces.
pub(crate) fn removed(
    namespaces: &[WatchedNamespace],
    changed: &HashMap<String, WatchedNamespace>,
    guarded: &GuardedKeys,
) -> BTreeMap<String, BTreeSet<String>> {
    let mut removed: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (before, after) in
        namespaces.iter().filter_map(|namespace| Some((namespace, changed.get(&namespace.name_any())?)))
    {
        for (old, new) in [(before.labels(), after.labels()), (before.annotations(), after.annotations())] {
            let is_other = |key: &str| key != LAST_APPLIED && !key.starts_with("nsclass.io/") && !guarded.contains(key);
            for key in old.keys().filter(|key| !new.contains_key(*key) && (is_other(key) || *key == POD_SECURITY_LABEL))
            {
                removed.entry(key.clone()).or_default().insert(before.name_any());
            }
        }
    }
    removed
}

/// The note about them. It begins with the Pod Security level.
pub(crate) fn warning(removed: &BTreeMap<String, BTreeSet<String>>) -> Option<String> {
    let mut keys: Vec<_> = removed.iter().collect();
    keys.sort_by_key(|(key, _)| *key != POD_SECURITY_LABEL);
    let keys = few(keys.into_iter().map(|(key, names)| format!("{key} (from {})", first_few(names, ", "))), 20, ", ");
    let remedy = "To keep them, add them to the manifests";
    (!removed.is_empty())
        .then(|| format!("applying the Namespace manifests can remove labels or annotations: {keys}. {remedy}"))
}

/// The managers that have set a key. A client-side apply lists its keys in an annotation.
fn holders<'n>(live: &'n WatchedNamespace, last_applied: &Value, map: &str, key: &str) -> BTreeSet<&'n str> {
    let client_side =
        last_applied["metadata"][map].get(key).map(|_| managers::owners(live, &["annotations", LAST_APPLIED]));
    managers::owners(live, &[map, key]).into_iter().chain(client_side.into_iter().flatten()).collect()
}

/// The managers that can be the applier of a manifest: those that hold the most of its keys.
fn appliers<'n>(live: &'n WatchedNamespace, last_applied: &Value, manifest: &WatchedNamespace) -> Vec<&'n str> {
    let labels = manifest.labels().keys().filter(|key| *key != NAMESPACE_NAME_LABEL).map(|key| ("labels", key));
    let keys = labels.chain(manifest.annotations().keys().map(|key| ("annotations", key)));
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    keys.flat_map(|(map, key)| holders(live, last_applied, map, key))
        .for_each(|holder| *counts.entry(holder).or_default() += 1);
    counts.retain(|manager, _| may_apply(manager));
    let most = counts.values().max();
    counts.iter().filter(|(_, count)| Some(*count) == most).map(|(manager, _)| *manager).collect()
}

/// Whether a manager can apply a manifest of the user. The names of all our own begin alike.
fn may_apply(manager: &str) -> bool {
    !manager.starts_with(HAND_MANAGER) && !NO_APPLIERS.contains(&manager)
}

/// The managers that have applied some manifest to a namespace, on either side.
fn earlier_appliers(live: &WatchedNamespace) -> Vec<&str> {
    let applies = live.managed_fields().iter().filter(|entry| entry.operation.as_deref() == Some("Apply"));
    let server_side = applies.filter_map(|entry| entry.manager.as_deref());
    server_side.chain(managers::owners(live, &["annotations", LAST_APPLIED])).collect()
}

/// The namespace after its manifest is applied.
fn applied(
    live: &WatchedNamespace,
    manifest: &WatchedNamespace,
    guarded: &GuardedKeys,
    remarks: &mut Remarks,
) -> WatchedNamespace {
    let apply = Apply::new(live, manifest, guarded);
    let mut merge = |map: &str, live_keys: &BTreeMap<String, String>, written_keys: &BTreeMap<String, String>| {
        let mut merged_keys = written_keys.clone();
        for (key, value) in live_keys.iter().filter(|(key, _)| !written_keys.contains_key(*key)) {
            let (stays, remark) = apply.keeps(map, key);
            if stays {
                merged_keys.insert(key.clone(), value.clone());
            }
            if let Some(remark) = remark {
                remarks.entry(remark).or_default().insert(live.name_any());
            }
        }
        merged_keys
    };

    let labels = Some(merge("labels", live.labels(), manifest.labels()));
    let annotations = Some(merge("annotations", live.annotations(), manifest.annotations()));
    ObjectMeta { labels, annotations, managed_fields: None, ..live.metadata.clone() }.into_response_partial()
}

/// What the field managers of a namespace tell about the apply of its manifest.
struct Apply<'a> {
    live: &'a WatchedNamespace,
    guarded: &'a GuardedKeys,
    last_applied: Value,
    /// If no manager holds a key of the manifest, this is empty, and any manager can be the applier.
    appliers: Vec<&'a str>,
    client_side_managers: Vec<&'a str>,
    /// The managers whose keys go when the namespace moves into a class. kubectl hands the fields of client-side applies
    /// to the manager of a server-side one.
    replaced_managers: Vec<&'a str>,
    /// The managers that can have applied a label, if `appliers` is empty.
    label_appliers: Vec<&'a str>,
    drops_all_labels: bool,
}

impl<'a> Apply<'a> {
    fn new(live: &'a WatchedNamespace, manifest: &WatchedNamespace, guarded: &'a GuardedKeys) -> Self {
        let last_applied: Value =
            live.annotations().get(LAST_APPLIED).and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();
        let appliers = appliers(live, &last_applied, manifest);
        let client_side_managers = managers::owners(live, &["annotations", LAST_APPLIED]);

        let has_class_label = manifest.labels().contains_key(CLASS_LABEL);
        let is_moving_in = has_class_label && !live.labels().contains_key(CLASS_LABEL);
        let replaced_managers = if is_moving_in { client_side_managers.clone() } else { Vec::new() };

        // If a manifest no longer has any label, a client-side apply removes all of them, whoever holds them.
        let drops_all_labels = last_applied["metadata"]["labels"].is_object()
            && manifest.labels().keys().all(|key| key == NAMESPACE_NAME_LABEL)
            && appliers.iter().all(|applier| client_side_managers.contains(applier));

        // A manifest that drops its last label has nothing left by which to know its applier. But a manifest with the
        // class label can be a patch beside the user's own.
        let label_appliers = if has_class_label { Vec::new() } else { earlier_appliers(live) };

        Self {
            live,
            guarded,
            last_applied,
            appliers,
            client_side_managers,
            replaced_managers,
            label_appliers,
            drops_all_labels,
        }
    }

    /// Whether a key stays that the manifest lacks, and a remark if that is surprising or a guess.
    fn keeps(&self, map: &str, key: &str) -> (bool, Option<Remark>) {
        let holders = holders(self.live, &self.last_applied, map, key);
        if holders.is_empty()
            || holders.contains(FIELD_MANAGER)
            || key == NAMESPACE_NAME_LABEL
            || TOOLS.iter().any(|tool| tool.adds(key))
        {
            return (true, None);
        }

        let appliers = &self.appliers;
        let removers = self.removers(map, key, &holders);
        let stays = removers.is_empty() && !holders.iter().all(|holder| self.replaced_managers.contains(holder));

        let is_guess = !removers.is_empty() && removers.len() != appliers.len();
        let needs_remark = (self.is_read_by_operator(key) && (stays || is_guess)) || (is_guess && appliers.is_empty());
        if !needs_remark {
            return (stays, None);
        }

        let other_holders = holders.iter().copied().filter(|holder| appliers.len() != 1 || !appliers.contains(holder));
        let holders = if stays { first_few(other_holders, " and ") } else { first_few(removers, " or ") };
        (stays, Some(Remark { stays, is_label: map == "labels", key: key.to_owned(), holders }))
    }

    /// The possible appliers that would remove a key: its only holder, or one that has applied it on the client side.
    fn removers(&self, map: &str, key: &str, holders: &BTreeSet<&'a str>) -> Vec<&'a str> {
        let mut candidates = self.appliers.clone();
        if candidates.is_empty() {
            let may_have_applied = |holder: &&str| {
                self.is_read_by_operator(key) || (map == "labels" && self.label_appliers.contains(holder))
            };
            candidates.extend(holders.iter().copied().filter(|holder| may_apply(holder) && may_have_applied(holder)));
        }

        let was_last_applied = self.last_applied["metadata"][map].get(key).is_some();
        candidates.retain(|applier| {
            let is_only_holder = holders.iter().all(|holder| {
                holder == applier
                    || self.replaced_managers.contains(holder)
                    || (*applier == FLUX && holder.starts_with("kubectl"))
            });
            is_only_holder || (self.client_side_managers.contains(applier) && was_last_applied)
        });

        if candidates.is_empty() && self.drops_all_labels && map == "labels" {
            candidates.push(CLIENT_SIDE);
        }
        candidates
    }

    fn is_read_by_operator(&self, key: &str) -> bool {
        self.guarded.contains(key)
            || object_of(key).is_some()
            || key == TEAM_LABEL
            || [CLASS_LABEL, EXCEPT_ANNOTATION, EXCEPT_UNTIL_ANNOTATION, SUSPEND_ANNOTATION].contains(&key)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c86_a_key_goes_with_its_line_unless_another_manager_has_set_it() {
        let namespace =
            |metadata: Value| serde_json::from_value::<WatchedNamespace>(json!({ "metadata": metadata })).unwrap();
        let flux = ["team", "both", "var.nsclass.io/a", "var.nsclass.io/b"];
        let by_hand = ["both", "var.nsclass.io/b"];
        let owned = [
            (FLUX, &flux[..]),
            (FLUX, &["kustomize.toolkit.fluxcd.io/name"]),
            (HAND_MANAGER, &by_hand),
            ("kubectl-label", &["var.nsclass.io/c"]),
            (FIELD_MANAGER, &[CLASS_LABEL]),
        ];
        let keys = owned.iter().flat_map(|(manager, keys)| keys.iter().map(move |key| (manager, key)));
        let entry = |(manager, key)| json!({ "manager": manager, "fieldsV1": { "f:metadata": { "f:labels": { format!("f:{key}"): {} } } } });
        let labels: BTreeMap<_, _> = keys.clone().map(|(_, key)| (key, "x")).collect();
        let live =
            namespace(json!({ "name": "pay", "labels": labels, "managedFields": keys.map(entry).collect::<Value>() }));
        let plan = |labels: Value| {
            let mut remarks = Remarks::new();
            let after = applied(&live, &namespace(json!({ "labels": labels })), &GuardedKeys::default(), &mut remarks);
            let gone = live.labels().keys().filter(|key| !after.labels().contains_key(*key)).cloned();
            gone.chain(remarks.iter().map(|(remark, names)| remark.note(names))).collect::<Vec<_>>().join("\n")
        };
        insta::assert_snapshot!(plan(json!({ "both": "y", CLASS_LABEL: "x" })), @r"
        team
        var.nsclass.io/a
        var.nsclass.io/c
        var.nsclass.io/b is not in the manifest of pay, but stays, because it is held by nsclass. To remove it: kubectl label namespace pay var.nsclass.io/b-
        ");
        insta::assert_snapshot!(plan(json!({ "new": "y" })), @r"
        var.nsclass.io/a
        var.nsclass.io/a is shown as removed from pay. That is true only if the field manager kustomize-controller applies the manifest
        var.nsclass.io/b is not in the manifest of pay, but stays, because it is held by kustomize-controller and nsclass. To remove it: kubectl label namespace pay var.nsclass.io/b-
        var.nsclass.io/c is not in the manifest of pay, but stays, because it is held by kubectl-label, unless Flux applies the manifest. To remove it: kubectl label namespace pay var.nsclass.io/c-
        ");
    }

    #[test]
    fn c86_a_key_that_was_patched_or_created_stays_when_the_manifest_lacks_it() {
        let namespace = |metadata: Value| serde_json::from_value(json!({ "metadata": metadata })).unwrap();
        let key = "var.nsclass.io/admins";
        let entry = |(manager, operation), key| json!({ "manager": manager, "operation": operation, "fieldsV1": { "f:metadata": { "f:labels": { format!("f:{key}"): {} } } } });
        let apply = ("some-tool", "Apply");
        let earlier_import = ("nsclass-import", "Apply");
        let create = ("kubectl-create", "Update");
        for (of_class, of_key, stays) in [
            (apply, apply, false),
            (apply, (HAND_MANAGER, "Update"), true),
            (earlier_import, earlier_import, true),
            (create, create, true),
        ] {
            let managers = [entry(of_class, CLASS_LABEL), entry(of_key, key)];
            let live = namespace(json!({ "labels": { CLASS_LABEL: "std", key: "ann" }, "managedFields": managers }));
            let manifest = namespace(json!({ "labels": { CLASS_LABEL: "std" } }));
            let after = applied(&live, &manifest, &GuardedKeys::default(), &mut Remarks::new());
            assert_eq!(after.labels().contains_key(key), stays, "{of_key:?}");
        }
    }

    #[test]
    fn c86_the_last_label_goes_if_it_was_applied() {
        let namespace = |metadata: Value| serde_json::from_value(json!({ "metadata": metadata })).unwrap();
        let fields = json!({ "f:metadata": { "f:labels": { "f:door": {} } } });
        for (operation, stays) in [("Apply", false), ("Update", true)] {
            let entry = json!({ "manager": "some-tool", "operation": operation, "fieldsV1": fields });
            let live = namespace(json!({ "labels": { "door": "open" }, "managedFields": [entry] }));
            let after = applied(&live, &namespace(json!({})), &GuardedKeys::default(), &mut Remarks::new());
            assert_eq!(after.labels().contains_key("door"), stays, "{operation}");
        }
    }

    #[test]
    fn c86_a_client_side_apply_without_labels_removes_all_labels() {
        let namespace = |metadata: Value| serde_json::from_value(json!({ "metadata": metadata })).unwrap();
        let fields = json!({ "f:metadata": { "f:labels": { format!("f:{CLASS_LABEL}"): {} } } });
        let live = namespace(json!({
            "name": "pay", "labels": { CLASS_LABEL: "std" },
            "annotations": { LAST_APPLIED: r#"{"metadata":{"labels":{"team":"red"}}}"# },
            "managedFields": [{ "manager": HAND_MANAGER, "fieldsV1": fields }],
        }));
        for (labels, stays) in [(json!({}), false), (json!({ "team": "blue" }), true)] {
            let mut remarks = Remarks::new();
            let after = applied(&live, &namespace(json!({ "labels": labels })), &GuardedKeys::default(), &mut remarks);
            let remark = remarks.keys().next().unwrap();
            assert_eq!((after.labels().contains_key(CLASS_LABEL), remark.holders == CLIENT_SIDE), (stays, !stays));
        }
    }
}
