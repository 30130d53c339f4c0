//! Builds and updates a claimed namespace, which inherits keys from its home (class.md C112, C114).
//!
//! - A *home* is a namespace in which a team may claim further namespaces. An admin allows that with a label under
//!   `claims.nsclass.io/`. A *former home* has lost all these labels.
//! - *Guarded keys* are the labels and annotations that only trusted users can set. They are copied from the home, and
//!   so is the label of its team.
//!
//! The annotation `nsclass.io/inherited-keys` of the claimed namespace records the copies. Its entries are separated by
//! commas:
//!
//! ```text
//! var.nsclass.io/team              this key was copied; as a label, unless the next entry exists
//! annotation:var.nsclass.io/team   it was copied as an annotation
//! label:var.nsclass.io/team        it was copied as a label in addition to the annotation
//! withdrawn:var.nsclass.io/team    a former home has changed or deleted the key, and the namespace has not followed
//! ```

use std::collections::{BTreeMap, BTreeSet};

use kube::{
    ResourceExt,
    core::{ObjectMeta, PartialObjectMetaExt},
};
use nsclass_shared::{
    api::{Assessment, NamespaceClaim},
    class::{
        parse::list,
        render::{
            keys::{LAGGING_MARK, inherited_keys},
            overrides::object_of,
        },
    },
    names::{
        CLAIMS_PREFIX, CLASS_LABEL, FIELD_MANAGER, GUARDED_PREFIX, HOME_LABEL, INHERITED_ANNOTATION,
        NAMESPACE_NAME_LABEL, TEAM_LABEL,
    },
    scope::{HomeState, Verdict, WatchedNamespace},
    suspension::is_suspended,
};
use serde_json::{Value, json};

use super::{ClaimReason, Decision, Home, Rules, Unlicensed, Write, home_of, life};
use crate::catalog::class_of;

/// Whether an admin lets this namespace claim others.
pub fn is_home(namespace: &WatchedNamespace) -> bool {
    namespace.labels().keys().any(|key| key.starts_with(CLAIMS_PREFIX)) && home_of(&namespace.name_any()).is_none()
}

/// The state of the home of `member`. `home` is what a live read has found under that name, and `is_ours` says whether this
/// instance manages it.
pub fn home_state(member: &WatchedNamespace, home: Option<&WatchedNamespace>, is_ours: bool) -> HomeState {
    match home {
        Some(home) if !is_home(home) && home.creation_timestamp() > member.creation_timestamp() => HomeState::Gone,
        Some(_) if is_ours => HomeState::Served,
        Some(_) => HomeState::Elsewhere,
        None => HomeState::Gone,
    }
}

/// The namespace for a claim.
pub(super) fn new(home: &WatchedNamespace, claim: &NamespaceClaim, rules: Rules<'_>) -> WatchedNamespace {
    let mut namespace =
        ObjectMeta { name: claim.metadata.name.clone(), ..ObjectMeta::default() }.into_response_partial();
    let scope_labels = home.labels().clone().into_iter().filter(|(key, _)| rules.settings.guarded.selects_scope(key));
    let own_labels = [
        (NAMESPACE_NAME_LABEL, claim.name_any()),
        (HOME_LABEL, home.name_any()),
        (CLASS_LABEL, claim.spec.class_name.clone()),
    ];

    copy_keys(&mut namespace, home, rules);
    namespace.labels_mut().extend(scope_labels.chain(own_labels.map(|(key, value)| (key.to_owned(), value))));
    life::begin(&mut namespace, claim, rules);
    namespace
}

/// Passes on the guarded keys of the home.
///
/// A former home can still take keys and list elements away, but adds none. If it was created after the namespace, it
/// can be an unrelated namespace with the same name, and changes nothing.
pub(super) fn inherit(namespace: &mut WatchedNamespace, home: &WatchedNamespace, rules: Rules<'_>) {
    if is_home(home) {
        copy_keys(namespace, home, rules);
    } else if home.creation_timestamp().zip(namespace.creation_timestamp()).is_some_and(|(home, own)| home <= own) {
        let frozen_keys = frozen_keys(namespace, rules);
        copy_keys(namespace, &without_additions(home, namespace, &frozen_keys, rules), rules);
        note_lagging_keys(namespace, home, &frozen_keys);
    }
}

/// The keys whose values a former home cannot take away: those of inputs that decide which parts of the class apply,
/// those of numbers, quantities and booleans, and the label of the team. Without such a value, the namespace could lose a guardrail or get
/// another grant.
fn frozen_keys(namespace: &WatchedNamespace, rules: Rules<'_>) -> BTreeSet<String> {
    let specs = class_of(namespace).map(|class| rules.catalog.specs(class)).unwrap_or_default();
    let class = class_of(namespace).and_then(|class| rules.catalog.get(class));
    let class = class.and_then(|class| rules.catalog.composed(&class, &rules.settings.guarded).compiled.ok());

    let inputs = specs.values().filter_map(|spec| spec["inputs"].as_object()).flatten();
    let typed_inputs =
        inputs.filter(|(_, input)| input["type"].as_str().is_some_and(|kind| !["string", "list"].contains(&kind)));
    let typed_keys = typed_inputs.map(|(name, _)| format!("{GUARDED_PREFIX}{name}"));
    class.iter().flat_map(|class| class.deciding_keys()).chain(typed_keys).chain([TEAM_LABEL.to_owned()]).collect()
}

/// Adds a `withdrawn:` entry for each key in which the namespace does not follow its former home. The binding then
/// reports the grants that depend on these keys.
fn note_lagging_keys(namespace: &mut WatchedNamespace, home: &WatchedNamespace, frozen_keys: &BTreeSet<String>) {
    let value =
        |object: &WatchedNamespace, key: &str| object.annotations().get(key).or(object.labels().get(key)).cloned();
    let recorded = namespace.annotations().get(INHERITED_ANNOTATION).cloned().unwrap_or_default();
    let inherited: BTreeSet<&str> = recorded.split(',').filter(|key| !key.is_empty() && !key.contains(':')).collect();

    let lags_behind_home = |key: &&str| match (value(namespace, key), value(home, key)) {
        (own_value, home_value) if own_value == home_value => false,
        // A list may be shorter than that of the home, because additions are not passed on.
        (Some(own_value), Some(home_value)) if !frozen_keys.contains(*key) && !own_value.is_empty() => {
            !is_subset(&own_value, &home_value)
        }
        _ => true,
    };
    let unset = frozen_keys.iter().map(String::as_str).filter(|key| value(namespace, key).is_none());
    let lagging =
        inherited.iter().copied().chain(unset).filter(lags_behind_home).map(|key| format!("{LAGGING_MARK}{key}"));

    let mut entries = Vec::new();
    if !recorded.is_empty() {
        entries.push(recorded.clone());
    }
    entries.extend(lagging);
    if !entries.is_empty() {
        namespace.annotations_mut().insert(INHERITED_ANNOTATION.to_owned(), entries.join(","));
    }
}

/// Whether both lists can be read, and `other` has every element of `own`.
fn is_subset(own: &str, other: &str) -> bool {
    let lists = list::split_input(own).zip(list::split_input(other));
    lists.is_some_and(|(own_list, other_list)| own_list.iter().all(|element| other_list.contains(element)))
}

/// What a former home still passes on: the inherited keys and list elements that it still has, and the frozen keys.
fn without_additions(
    home: &WatchedNamespace,
    namespace: &WatchedNamespace,
    frozen_keys: &BTreeSet<String>,
    rules: Rules<'_>,
) -> WatchedNamespace {
    let specs = class_of(namespace).map(|class| rules.catalog.specs(class)).unwrap_or_default();
    let has_default = |name: &str| specs.values().any(|spec| !spec["inputs"][name]["default"].is_null());
    let inherited = namespace.annotations().get(INHERITED_ANNOTATION).map_or("", String::as_str);

    let kept_entries = |own_entries: &BTreeMap<String, String>, home_entries: &BTreeMap<String, String>| {
        let mut entries = BTreeMap::new();
        for key in inherited.split(',') {
            let Some(own_value) = own_entries.get(key) else { continue };
            if frozen_keys.contains(key) {
                entries.insert(key.to_owned(), own_value.clone());
            } else if let Some(value) =
                home_entries.get(key).and_then(|home_value| common_elements(own_value, home_value))
            {
                entries.insert(key.to_owned(), value);
            } else if key.strip_prefix(GUARDED_PREFIX).is_some_and(has_default) {
                // Without its key, an input would get its default, which can give more.
                entries.insert(key.to_owned(), String::new());
            }
        }
        entries
    };

    let labels = Some(kept_entries(namespace.labels(), home.labels()));
    let annotations = Some(kept_entries(namespace.annotations(), home.annotations()));
    ObjectMeta { labels, annotations, ..ObjectMeta::default() }.into_response_partial()
}

/// The elements of `own` that are also in `other`, if there are any. A single value is a list with one element.
fn common_elements(own: &str, other: &str) -> Option<String> {
    if own == other {
        return Some(own.to_owned());
    }
    // A list that cannot be read removes nothing (class.md C69).
    let (Some(mut elements), Some(allowed)) = (list::split_input(own), list::split_input(other)) else {
        return Some(own.to_owned());
    };

    elements.retain(|element| allowed.contains(element));
    if elements.is_empty() {
        return None;
    }
    let is_json = own.trim().starts_with('[');
    Some(if is_json { json!(elements).to_string() } else { elements.join(",") })
}

/// Copies the guarded keys of the home, and removes earlier copies. Other keys of the namespace stay.
fn copy_keys(namespace: &mut WatchedNamespace, home: &WatchedNamespace, rules: Rules<'_>) {
    // Listing one of these as guarded must not give a namespace the name, the class, the limits or the overrides of its home.
    let is_own = |key: &str| {
        key == NAMESPACE_NAME_LABEL
            || key.starts_with("nsclass.io/")
            || key.starts_with(CLAIMS_PREFIX)
            || object_of(key).is_some()
    };
    let is_passed_on = |key: &str| key == TEAM_LABEL || (rules.settings.guarded.contains(key) && !is_own(key));

    let inherited = namespace.annotations_mut().remove(INHERITED_ANNOTATION).unwrap_or_default();
    let inherited: BTreeSet<&str> = inherited.split(',').collect();
    for key in inherited.iter().filter(|key| is_passed_on(key) && !key.contains(':')) {
        let is_label = inherited.contains(&*format!("label:{key}"));
        let is_annotation = inherited.contains(&*format!("annotation:{key}"));
        // A bare key in `inherited-keys` does not say which of the two it is.
        let may_be_label = is_label || !is_annotation;
        let removed_label = if may_be_label { namespace.labels_mut().remove(*key) } else { None };
        if is_annotation || removed_label.is_none() {
            namespace.annotations_mut().remove(*key);
        }
    }

    let mut keys = BTreeSet::new();
    for (key, value) in home.labels().iter().filter(|(key, _)| is_passed_on(key)) {
        keys.insert(key.clone());
        namespace.labels_mut().insert(key.clone(), value.clone());
    }
    for (key, value) in home.annotations().iter().filter(|(key, _)| is_passed_on(key)) {
        keys.extend([key.clone(), format!("annotation:{key}")]);
        if home.labels().contains_key(key) {
            keys.insert(format!("label:{key}"));
        }
        namespace.annotations_mut().insert(key.clone(), value.clone());
    }

    if !keys.is_empty() {
        namespace.annotations_mut().insert(INHERITED_ANNOTATION.to_owned(), Vec::from_iter(keys).join(","));
    }
}

/// Why a namespace must not be created, changed or deleted now. It does not matter which instance applies its class:
/// if scopes overlap, that is chance.
pub(super) fn why_blocked(
    home: &Home,
    namespace: &WatchedNamespace,
    Rules { catalog, settings, .. }: Rules<'_>,
) -> Option<Assessment> {
    let name = namespace.name_any();
    let home_and_member = || home.namespace.iter().chain([namespace]);
    if settings.is_reserved(&name)
        || home_and_member()
            .any(|namespace| settings.scope.judge(&namespace.name_any(), namespace.labels()) != Verdict::InScope)
    {
        let message = format!(
            "this instance of the operator does not manage a namespace {name}; ask an admin to check its scope"
        );
        return Some(ClaimReason::OutOfScope.because(message));
    }

    match &home.unlicensed {
        Some(Unlicensed::New(_)) if home.members.contains_key(&name) => {}
        Some(Unlicensed::All(why) | Unlicensed::New(why)) => return Some(ClaimReason::LicenceRequired.because(why)),
        None => {}
    }

    let suspended = if let Some(namespace) = home_and_member().find(|namespace| is_suspended(namespace.annotations())) {
        format!("namespace {}", namespace.name_any())
    } else if let Some(class) = class_of(namespace)
        && let Some(suspended_class) = catalog.suspended_part(class)
    {
        format!("NamespaceClass {suspended_class}")
    } else {
        return None;
    };
    Some(
        ClaimReason::Suspended.because(format!(
            "{suspended} is suspended; nothing is created, renewed or deleted, and no key is passed on, until an admin resumes it"
        )),
    )
}

/// Names the finalizers that block the deletion of a namespace, as the end of a sentence. Empty if none are known.
pub(super) fn finalizers_note(home: &Home, name: &str) -> String {
    let who = "only their controllers or a cluster admin can remove them, because the access of the team ends with the namespace";
    home.finalizers.get(name).map(|which| format!("; finalizers hold it ({which:.300}); {who}")).unwrap_or_default()
}

/// The write that an existing namespace needs.
pub(super) fn upkeep(
    home: &Home,
    namespace: &WatchedNamespace,
    rules: Rules<'_>,
    decision: &mut Decision,
) -> Option<Write> {
    // A deletion or a block can end without an event of the home, so the caller must check again.
    if namespace.metadata.deletion_timestamp.is_some() || why_blocked(home, namespace, rules).is_some() {
        decision.is_waiting = true;
        return None;
    }

    let mut wanted = namespace.clone();
    let has_expired = life::upkeep(&mut wanted, home.claims.get(&namespace.name_any()), rules, decision);
    if has_expired {
        return Some(Write::Expire);
    }
    if let Some(home) = &home.namespace {
        inherit(&mut wanted, home, rules);
    }

    let labels = merge_patch(namespace.labels(), wanted.labels());
    let annotations = merge_patch(namespace.annotations(), wanted.annotations());
    if labels == json!({}) && annotations == json!({}) {
        return None;
    }
    let metadata =
        json!({ "resourceVersion": namespace.resource_version(), "labels": labels, "annotations": annotations });
    Some(Write::Patch(json!({ "metadata": metadata })))
}

/// The copied keys that somebody else has changed or removed, and that a merge patch of the namespace sets back.
pub fn undone_keys<'n>(namespace: &'n WatchedNamespace, patch: &Value) -> Vec<&'n str> {
    let ours = namespace.managed_fields().iter().filter(|entry| entry.manager.as_deref() == Some(FIELD_MANAGER));
    let ours: Vec<&Value> = ours.filter_map(|entry| Some(&entry.fields_v1.as_ref()?.0["f:metadata"])).collect();
    let is_undone = |key: &str, place: &str| {
        let is_ours = ours.iter().any(|fields| fields[format!("f:{place}")][format!("f:{key}")].is_object());
        patch["metadata"][place][key].is_string() && !is_ours
    };
    inherited_keys(namespace.annotations())
        .filter(|key| is_undone(key, "labels") || is_undone(key, "annotations"))
        .collect()
}

/// The entries that differ, with null for those that are gone.
fn merge_patch(old: &BTreeMap<String, String>, new: &BTreeMap<String, String>) -> Value {
    let changed_keys = old.keys().chain(new.keys()).filter(|key| old.get(*key) != new.get(*key));
    changed_keys.map(|key| (key, json!(new.get(key)))).collect()
}
