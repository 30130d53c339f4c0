//! What overrides keep from a change, and what it takes from them (class.md C160).

use std::{collections::BTreeSet, sync::Arc};

use kube::ResourceExt;
use nsclass_reconcile::claims::quantity;
use nsclass_shared::{
    api::Override,
    class::render::{
        RenderedItems, RenderedObject,
        overrides::{
            Overridden,
            amounts::{RANGE, amount},
            key_of, object_of,
        },
    },
    scope::WatchedNamespace,
};
use serde::Deserialize;

use super::sentences::Sentences;
use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        effects::Remarks,
    },
    guardrails::limits::Range,
    preview::classes::{Classes, class_of},
};

pub(super) fn find(cluster: &Cluster, edit: &Edit, [now, next]: [&Classes<'_>; 2]) -> Remarks {
    let [mut notes, mut losses] = <[Sentences; 2]>::default();
    let has_overrides =
        |namespace: &WatchedNamespace| namespace.annotations().keys().any(|key| object_of(key).is_some());
    for before in &cluster.namespaces {
        let relabelled = edit.relabel(before);
        let after = relabelled.as_ref().unwrap_or(before);
        if !(has_overrides(before) || has_overrides(after)) || !next.is_in_scope(after) {
            continue;
        }
        let (Some(old), Some(new)) = (rendered(now, before, cluster), rendered(next, after, cluster)) else { continue };

        for hidden in applied(&new).filter(|entry| is_edited(entry, &old)) {
            let value = hidden.class_value.as_deref().unwrap_or("none");
            notes.add(
                format!("the new amount {value} does not reach {}, which has an override", hidden.subject()),
                before,
            );
        }
        for sentence in new.objects.iter().flat_map(|object| following_defaults(object, &old)) {
            notes.add(sentence, before);
        }

        let keys = |items: &RenderedItems| -> BTreeSet<String> {
            let withheld = items.withheld.iter().filter_map(|item| key_of(&item.gvk.kind, item.name.as_ref()?));
            items.objects.iter().filter_map(|object| key_of(&object.gvk.kind, &object.name)).chain(withheld).collect()
        };
        let [had, has] = [keys(&old), keys(&new)];
        for key in
            next.overrides(after).without_item(|key| has.contains(key)).into_iter().filter(|key| had.contains(*key))
        {
            let remedy = "for a rename, give the namespace the override under both names, and otherwise remove it";
            losses.add(format!("the override {key} loses its item; {remedy}"), before);
        }
    }
    Remarks { notes: notes.with_places(), losses: losses.with_places(), ..Remarks::default() }
}

/// What the class of a namespace gives it, without its exceptions.
fn rendered(classes: &Classes<'_>, namespace: &WatchedNamespace, cluster: &Cluster) -> Option<RenderedItems> {
    let namespace = classes.labelled(namespace);
    let binding = cluster.bindings.get(&namespace.name_any()).map(Arc::as_ref);
    let version = classes.version(class_of(&namespace)?, &namespace, binding);
    version.class()?;

    let mut items = classes.items(&version, &namespace);
    let exceptions = classes.exceptions(&namespace);
    items.overridden.retain(|it| !exceptions.covers(&it.of_class.gvk.group_kind(), &it.of_class.name));
    Some(items)
}

fn applied(items: &RenderedItems) -> impl Iterator<Item = &Override> {
    items.overridden.iter().flat_map(|overridden| overridden.result.iter().flatten())
}

/// Whether the class gave this amount another value before.
fn is_edited(entry: &Override, old: &RenderedItems) -> bool {
    let of_class = old.overridden.iter().map(|Overridden { of_class, .. }| of_class).chain(&old.objects);
    let mut same = of_class.filter(|object| entry.is_for(&object.gvk.kind, &object.name));
    same.next().is_some_and(|object| amount(&object.manifest, &entry.amount) != entry.class_value)
}

/// The defaults of a LimitRange that change although they are not written, because the API server derives them.
fn following_defaults(new: &RenderedObject, old: &RenderedItems) -> Vec<String> {
    let Some(old) = old.objects.iter().find(|old| new.gvk.kind == RANGE && old.identity == new.identity) else {
        return Vec::new();
    };
    let [before, after] =
        [old, new].map(|range| Range::deserialize(&range.manifest["spec"]).unwrap_or_default().defaults());

    let mut sentences = Vec::new();
    for (field, before, after) in
        [("default", before.limits, after.limits), ("defaultRequest", before.requests, after.requests)]
    {
        for (resource, value) in after.iter().filter(|(resource, value)| before.get(*resource) != Some(value)) {
            let name = format!("Container.{field}.{resource}");
            if amount(&new.manifest, &name).is_none() {
                sentences.push(format!(
                    "{name} of LimitRange {} is not set, so it follows to {}",
                    new.name,
                    quantity(*value)
                ));
            }
        }
    }
    sentences
}
