//! Compares what the class would give each excepted object before and after a change (class.md C77). A simulation does not
//! show that, because the operator leaves these objects alone.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use kube::ResourceExt;
use nsclass_reconcile::live::role_binding::is_role_binding;
use nsclass_shared::{identity::ObjectIdentity, names::RENDERED_ANNOTATION, scope::WatchedNamespace, text::first_few};
use serde_json::Value;

use super::namespace::diff;
use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        findings::exceptions::{ExceptedChange, ExceptionFindings},
    },
    guardrails::{
        grant::{Grant, is_role},
        object::{Topic, is_same, reduced},
        permissions::{Rules, in_words},
    },
    preview::classes::{Classes, class_of},
    secrets::with_encoded_data,
};

type Manifests = BTreeMap<ObjectIdentity, Arc<Value>>;

/// Also returns the kinds whose live objects it needs.
pub(super) fn compare(
    cluster: &Cluster,
    edit: &Edit,
    [now, next]: [&Classes<'_>; 2],
) -> (ExceptionFindings, BTreeSet<String>) {
    let mut found = ExceptionFindings::default();
    let mut needed_kinds = BTreeSet::new();
    let mut changes: BTreeMap<(String, String), Vec<String>> = BTreeMap::new();
    for before in &cluster.namespaces {
        let relabelled = edit.relabel(before);
        let after = relabelled.as_ref().unwrap_or(before);
        let exceptions = next.exceptions(after);
        if exceptions.names().is_empty() || !next.is_in_scope(after) {
            continue;
        }

        let name = before.name_any();
        let manifests = |classes: &Classes<'_>, namespace: &WatchedNamespace| {
            let namespace = classes.labelled(namespace);
            let Some(class) = class_of(&namespace) else { return Manifests::new() };
            let binding = cluster.bindings.get(&name).map(Arc::as_ref);
            let mut all = classes.rendered(&classes.version(class, &namespace, binding), &namespace, binding);
            all.retain(|object, _| exceptions.covers_object(object));
            all
        };
        let old = manifests(now, before);
        let new = manifests(next, after);
        let note = |findings: &mut BTreeMap<String, BTreeSet<String>>, words: String| {
            findings.entry(words).or_default().insert(name.clone());
        };

        if relabelled.is_some() && next.is_in_scope(before) {
            let earlier = now.exceptions(before);
            for (object, manifest) in manifests(next, before) {
                if !earlier.covers_object(&object) && differs(old.get(&object), Some(&manifest)) {
                    note(&mut found.too_late, object.readable());
                }
            }
        }

        let earlier = now.exceptions(before);
        for object in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let managed = old.get(object).filter(|_| !earlier.covers_object(object));
            if let Some(diff) = change_by_manifest(object, managed, cluster, edit) {
                changes.entry((object.readable(), diff)).or_default().push(name.clone());
            }
        }

        // A namespace that gets its first class with its exceptions has no edit.
        let had_class = class_of(&now.labelled(before)).is_some();
        let objects: BTreeSet<&ObjectIdentity> = old.keys().chain(new.keys()).collect();
        for object in objects.into_iter().filter(|object| had_class && differs(old.get(object), new.get(object))) {
            note(&mut found.not_reached, object.readable());

            let item = Item { object, old: old.get(object), new: new.get(object) };
            let taken = item.taken_away(item.old);
            if !taken.is_empty() {
                needed_kinds.insert(object.kind.clone());
                if let Some(words) = kept(&item, taken, cluster, edit) {
                    note(&mut found.kept_access, words);
                }
            }
        }
    }

    let changes = changes.into_iter().map(|((object, diff), namespaces)| ExceptedChange { object, namespaces, diff });
    found.changes = changes.collect();
    (found, needed_kinds)
}

/// What the manifest of an excepted object changes. `managed` is the object of the class, if it had no exception before.
fn change_by_manifest(
    object: &ObjectIdentity,
    managed: Option<&Arc<Value>>,
    cluster: &Cluster,
    edit: &Edit,
) -> Option<String> {
    let new = edit.manifests.get(object)?;
    let old = managed.or(cluster.manifests.get(object)).or(cluster.objects.get(object))?;
    if Topic::of(object).is_some() && is_same(object, Some(old), Some(new)) {
        return None;
    }

    let [old, new] = [old, new].map(|manifest| {
        let mut content = with_encoded_data(manifest);
        if let Some(fields) = content.as_object_mut() {
            fields.retain(|field, _| !["apiVersion", "metadata", "status"].contains(&field.as_str()));
            fields.insert("kind".to_owned(), object.kind.as_str().into());
        }
        content
    });
    (old != new).then(|| diff(old, new))
}

/// What the class would give an excepted object, before and after the change.
struct Item<'a> {
    object: &'a ObjectIdentity,
    old: Option<&'a Arc<Value>>,
    new: Option<&'a Arc<Value>>,
}

impl Item<'_> {
    /// The access that the change takes from the item, as far as the manifest `holder` gives it, in words.
    fn taken_away(&self, holder: Option<&Arc<Value>>) -> Vec<String> {
        let manifests = [self.old, self.new, holder];
        if !is_role(self.object) {
            let [old, new, held] = manifests.map(|manifest| access(self.object, manifest));
            return old.difference(&new).filter(|access| held.contains(*access)).cloned().collect();
        }

        let [old, new, held] = manifests.map(|role| role.map(|role| Rules::of(role)).unwrap_or_default());
        let Some(mut taken) = old.without(&new) else {
            return vec!["more permissions than can be compared".to_owned()];
        };
        taken.retain(|permission| held.give(*permission));
        in_words(&taken)
    }
}

/// Compares the hashes that the manifests carry.
fn differs(old: Option<&Arc<Value>>, new: Option<&Arc<Value>>) -> bool {
    let [old, new] = [old, new].map(|it| it.map(|manifest| &manifest["metadata"]["annotations"][RENDERED_ANNOTATION]));
    old != new
}

/// What an object still gives of the access that is `taken` from its item, in words. Files need not have the object.
fn kept(item: &Item<'_>, taken: Vec<String>, cluster: &Cluster, edit: &Edit) -> Option<String> {
    let object = item.object;
    let (verb, kept) = match (edit.objects.get(object), cluster.objects.get(object)) {
        (Some(of_files), _) => ("keeps", item.taken_away(of_files.as_ref())),
        (None, None) if cluster.is_from_files => ("may keep", taken),
        (None, live) => ("keeps", item.taken_away(live)),
    };
    let kept = first_few(kept, "; ");
    (!kept.is_empty()).then(|| format!("the exception {} {verb} what the change takes away: {kept}", object.readable()))
}

/// Each role or peer that a manifest gives, in words.
fn access(object: &ObjectIdentity, manifest: Option<&Arc<Value>>) -> BTreeSet<String> {
    let Some(manifest) = manifest.map(|manifest| reduced(object, manifest)) else { return BTreeSet::new() };
    let mut all = BTreeSet::new();
    if is_role_binding(object) {
        all.extend(Grant::all_in(&manifest).into_iter().map(|Grant { subject, role }| format!("{role} of {subject}")));
    } else if object.kind == "NetworkPolicy" {
        for (direction, field) in [("ingress", "from"), ("egress", "to")] {
            for rule in elements(&manifest["spec"][direction]) {
                let peers = rule[field].as_array().filter(|peers| !peers.is_empty());
                let peers =
                    peers.map_or(vec!["everybody".to_owned()], |peers| peers.iter().map(Value::to_string).collect());
                all.extend(peers.into_iter().map(|peer| format!("traffic {field} {peer}")));
            }
        }
    }
    all
}

fn elements(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
