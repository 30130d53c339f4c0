//! The namespaces in which the plan cannot simulate the operator: those of another instance, and those whose revision
//! it may not read. If a change could stop workloads or cut traffic there, that is "not checked".

use std::{collections::BTreeMap, sync::Arc};

use kube::ResourceExt;
use nsclass_reconcile::namespace::Version;
use nsclass_shared::{
    api::{InventoryEntry, NamespaceClassBinding},
    identity::ObjectIdentity,
    scope::WatchedNamespace,
};
use serde_json::Value;

use crate::preview::classes::{Classes, class_of};

/// What such a namespace probably has before and after the change.
pub(crate) struct Assumption {
    /// Why the plan does not know.
    pub(crate) cause: String,
    pub(crate) old_objects: BTreeMap<ObjectIdentity, Arc<Value>>,
    pub(crate) new_objects: BTreeMap<ObjectIdentity, Arc<Value>>,
    /// The objects that the binding records, and whose content is not known.
    pub(crate) unknown_objects: Vec<ObjectIdentity>,
    pub(crate) old_labels: BTreeMap<String, String>,
    pub(crate) new_labels: BTreeMap<String, String>,
}

impl Assumption {
    /// Takes the classes and the namespace before and after the change. `None` if the plan need not assume anything.
    pub(crate) fn of(
        [(now, before), (next, after)]: [(&Classes<'_>, &WatchedNamespace); 2],
        binding: &NamespaceClassBinding,
    ) -> Option<Self> {
        let old_class = binding.spec.class_name.as_str();
        let new_class = class_of(after);
        let revision = binding.status.as_ref().and_then(|status| status.revision);
        let is_unread =
            |class: &&str| now.lacks_history(class) && now.version(class, before, Some(binding)).revision() != revision;
        let unread = [old_class].into_iter().chain(new_class).find(is_unread);
        let cause = match (now.other_instance(binding), unread) {
            (Some(other), _) => format!("the instance {other} manages them; to plan them, add --instance {other}"),
            (None, Some(class)) => format!("the earlier revisions of NamespaceClass {class} cannot be read"),
            (None, None) => return None,
        };
        let old = now.version(old_class, before, Some(binding));
        let new = new_class.map(|class| next.version(class, after, Some(binding)));
        let old_objects =
            if unread.is_some() { now.applied(before, binding) } else { now.rendered(&old, before, Some(binding)) };
        let new_objects = new.iter().flat_map(|new| next.rendered(new, after, Some(binding))).collect();
        let recorded = binding.status.iter().flat_map(|status| &status.inventory).map(InventoryEntry::identity);
        let unknown_objects = recorded.filter(|object| !old_objects.contains_key(object)).collect();

        let of_old_class = class_labels(now, &old, before);
        let mut new_labels = after.labels().clone();
        new_labels.retain(|key, _| !of_old_class.contains_key(key));
        new_labels.extend(new.iter().flat_map(|new| class_labels(next, new, after)));
        Some(Self { cause, old_objects, new_objects, unknown_objects, old_labels: before.labels().clone(), new_labels })
    }
}

/// The labels that a class sets on a namespace.
fn class_labels(classes: &Classes<'_>, version: &Version, namespace: &WatchedNamespace) -> BTreeMap<String, String> {
    let own =
        classes.manifests([version, version], namespace).remove(&ObjectIdentity::of_namespace(&namespace.name_any()));
    own.and_then(|own| serde_json::from_value(own.manifest["metadata"]["labels"].clone()).ok()).unwrap_or_default()
}
