//! The namespaces in which the plan does not know what the operator does. Their workloads are not checked.

use std::collections::BTreeMap;
use std::sync::Arc;

use kube::ResourceExt;
use nsclass_shared::api::InventoryEntry;
use nsclass_shared::api::NamespaceClassBinding;
use nsclass_shared::identity::ObjectIdentity;
use nsclass_shared::scope::WatchedNamespace;
use nsclass_shared::wanted::Version;
use serde_json::Value;

use super::limits::{Limits, QUOTA, RANGE};
use super::pod_security;
use crate::preview::classes::{Classes, class_of};

pub(super) fn is_limit(object: &ObjectIdentity) -> bool {
    object.group.is_empty() && [QUOTA, RANGE].contains(&&*object.kind)
}

/// What the plan assumes about a namespace, if the change could tighten a quota, a LimitRange or the Pod Security level there.
pub(super) fn assumption(
    [(now, before), (next, after)]: [(&Classes<'_>, &WatchedNamespace); 2],
    binding: &NamespaceClassBinding,
) -> Option<String> {
    let (had, has) = (binding.spec.class_name.as_str(), class_of(after));
    let revision = binding.status.as_ref().and_then(|status| status.revision);
    let unread = [Some(had), has]
        .into_iter()
        .flatten()
        .find(|class| now.lacks_history(class) && now.version(class, before, Some(binding)).revision() != revision);
    let cause = match (now.other_instance(binding), unread) {
        (Some(other), _) => format!("the instance {other} manages them; to plan them, add --instance {other}"),
        (None, Some(class)) => format!("the earlier revisions of NamespaceClass {class} cannot be read"),
        (None, None) => return None,
    };
    let old = now.version(had, before, Some(binding));
    let new = has.map(|class| next.version(class, after, Some(binding)));
    let old_objects =
        if unread.is_some() { now.applied(before, binding) } else { now.rendered(&old, before, Some(binding)) };
    let new_objects = new.iter().flat_map(|new| next.rendered(new, after, Some(binding))).collect();
    let mut recorded = binding.status.iter().flat_map(|status| &status.inventory).map(InventoryEntry::identity);
    let has_unknown_limit = recorded.any(|object| is_limit(&object) && !old_objects.contains_key(&object));
    let is_tighter = match (limits(&old_objects), limits(&new_objects)) {
        (Ok(old), Ok(new)) => old.ranges != new.ranges || new.stricter_than(&old).next().is_some(),
        _ => true,
    };
    let (mut labels, old_labels) = (after.labels().clone(), class_labels(now, &old, before));
    labels.retain(|key, _| !old_labels.contains_key(key));
    labels.extend(new.iter().flat_map(|new| class_labels(next, new, after)));
    (has_unknown_limit || is_tighter || pod_security::change(before.labels(), &labels).is_some()).then_some(cause)
}

fn limits(objects: &BTreeMap<ObjectIdentity, Arc<Value>>) -> serde_json::Result<Limits> {
    let mut limits = Limits::default();
    for (object, manifest) in objects.iter().filter(|(object, _)| is_limit(object)) {
        limits.set(&object.kind, &object.name, Some(manifest))?;
    }
    Ok(limits)
}

/// The labels that a class sets on a namespace.
fn class_labels(classes: &Classes<'_>, version: &Version, namespace: &WatchedNamespace) -> BTreeMap<String, String> {
    let own =
        classes.manifests([version, version], namespace).remove(&ObjectIdentity::of_namespace(&namespace.name_any()));
    own.and_then(|own| serde_json::from_value(own.manifest["metadata"]["labels"].clone()).ok()).unwrap_or_default()
}
