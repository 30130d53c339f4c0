//! Prepares rendered objects for a pass: checks the policy again, and adds marks and hashes.
//!
//! An object that can be applied becomes [`Desired`]. Any other item becomes [`Waiting`], where `last` is the manifest
//! that its existing object should keep.

use std::sync::Arc;

use base64::{Engine, engine::general_purpose::STANDARD};
use nsclass_shared::{
    api::{Drift, Host, Immutable, OnDelete},
    class::{
        check::policy::Policy,
        finding::{sentences, summary},
        render::{RenderedItems, RenderedObject, Withheld, overrides::Overridden},
    },
    identity::{ObjectIdentity, rank::Rank},
    kinds::Scope,
    names,
    reason::Reason,
    text::short_hash,
};
use serde_json::{Map, Value};

use crate::{
    live::{host, marks, marks::Owner, object::LiveObject},
    namespace::input::observed::{Rendering, Waiting, WithOverrides},
    object::{Desired, UNREACHABLE},
};

/// The most bytes of the message about the elements that are left out of one object.
const MAX_LEFT_OUT: usize = 1000;

impl Rendering {
    /// Adds the objects of a class. Items that the policy denies are handled like items that cannot be rendered
    /// (class.md C23).
    pub fn add(&mut self, rendered: RenderedItems, policy: &Policy, owner: &Owner<'_>) {
        let RenderedItems { values, revoked, unnamed_grants, objects, withheld, left_out, overridden, .. } = rendered;
        self.values.extend(values);
        self.revoked.extend(revoked);
        self.unnamed_grants.extend(unnamed_grants);

        for grant in left_out {
            let message = format!("left out of the object: {}", summary(&grant.findings, MAX_LEFT_OUT));
            self.left_out.push(new_waiting(grant.gvk.group_kind(), grant.name, Reason::RenderFailed, message));
        }
        for Overridden { of_class, result } in overridden {
            let Some(of_class) = marked(of_class, owner) else { continue };
            let object = of_class.identity.clone();
            if let Err(bad) = &result {
                let name = Some(object.name.clone());
                self.left_out.push(new_waiting(object.group_kind(), name, Reason::RenderFailed, bad.to_string()));
            }
            self.overridden.insert(object, WithOverrides { of_class, result });
        }
        for object in objects {
            add_object(self, object, policy, owner);
        }
        for item in withheld {
            self.waiting.push(waiting_item(item, policy, owner));
        }
    }
}

/// Adds an object as desired, as the default account, or as waiting if it cannot be applied.
fn add_object(rendering: &mut Rendering, object: RenderedObject, policy: &Policy, owner: &Owner<'_>) {
    let denial = object.denial(policy);
    let kind = object.gvk.group_kind();
    let name = object.name.clone();
    let scope = object.scope;
    let gvk = object.gvk.clone();
    // Its hash shows whether an object that cannot be reached is still right.
    let unreachable = (scope == Scope::Unreachable).then(|| in_namespace(object.clone(), owner.namespace));
    let desired = marked(object, owner);

    let (reason, message) = match (denial, desired) {
        (None, Some(desired)) if Host::of(&desired.identity) == Some(Host::ServiceAccount) => {
            let Err(why) = host::fields(Host::ServiceAccount, &desired.manifest) else {
                rendering.account = Some(desired);
                return;
            };
            (Reason::InvalidManifest, format!("{}: {why}", desired.identity.readable()))
        }
        (None, Some(desired)) => {
            rendering.desired.push(desired);
            return;
        }
        (Some(finding), last) => {
            let waiting = Waiting { last, ..new_waiting(kind, Some(name), finding.reason, sentences(&[finding])) };
            rendering.waiting.push(waiting);
            return;
        }
        (None, None) if scope == Scope::NotServed => {
            (Reason::KindNotFound, format!("{} {name}: the API server does not serve {gvk}", gvk.kind))
        }
        (None, None) => (Reason::KindUnreachable, format!("{} {name}: {UNREACHABLE}", gvk.kind)),
    };

    let last = unreachable.and_then(|object| marked(object, owner));
    rendering.waiting.push(Waiting { last, ..new_waiting(kind, Some(name), reason, message) });
}

/// An item that could not be rendered, with its reason and its last object.
fn waiting_item(mut item: Withheld, policy: &Policy, owner: &Owner<'_>) -> Waiting {
    let denial = item.last.as_ref().and_then(|last| last.denial(policy));
    let reason = denial.as_ref().or(item.findings.first()).map_or(Reason::RenderFailed, |finding| finding.reason);
    // The condition and `explain` add the remedy of the reason.
    for finding in &mut item.findings {
        if finding.remedy == reason.remedy() {
            finding.remedy.clear();
        }
    }

    let waiting = new_waiting(item.gvk.group_kind(), item.name, reason, sentences(&item.findings));
    let last = item.last.and_then(|last| marked(last, owner));
    Waiting { withdrawn: item.withdrawn, last, ..waiting }
}

/// The objects of an earlier rendering (class.md C50). The policy is not checked, because objects of a kind that was
/// denied since are kept, and must therefore still be repaired.
pub(crate) fn as_last_applied(rendered: RenderedItems, owner: &Owner<'_>) -> Vec<Desired> {
    rendered.objects.into_iter().filter_map(|object| marked(object, owner)).collect()
}

/// The object as it is if its kind is namespaced.
fn in_namespace(mut object: RenderedObject, home: &str) -> RenderedObject {
    let namespace = object.manifest["metadata"]["namespace"].as_str().unwrap_or(home).to_owned();
    object.identity = Some(ObjectIdentity::new(&object.gvk.group_kind(), Some(&namespace), &object.name));
    object.manifest["metadata"]["namespace"] = namespace.into();
    object
}

fn new_waiting(
    kind: nsclass_shared::identity::GroupKind,
    name: Option<String>,
    reason: Reason,
    message: String,
) -> Waiting {
    Waiting { kind, name, reason, message, withdrawn: false, last: None }
}

/// The object with our marks, or nothing if it is unknown whether its kind is namespaced.
pub(crate) fn marked(object: RenderedObject, owner: &Owner<'_>) -> Option<Desired> {
    let identity = object.identity?;
    let mut manifest = object.manifest;
    if identity.group.is_empty() && identity.kind == "Secret" {
        encode_string_data(&mut manifest);
    }

    let mut settings = object.settings;
    match manifest["metadata"]["annotations"][names::ON_DELETE_ANNOTATION].as_str() {
        Some("Orphan") => settings.on_delete = Some(OnDelete::Orphan),
        Some("Delete") => settings.on_delete = Some(OnDelete::Delete),
        _ => {}
    }

    if Host::of(&identity) == Some(Host::ServiceAccount) {
        // The account gets no marks, because a class only sets fields on it.
        let version = object.gvk.version;
        let hash = short_hash(&manifest);
        return Some(Desired { identity, version, manifest: Arc::new(manifest), hash, settings, exact: false });
    }

    marks::mark(&mut manifest, &identity, owner, settings.drift);
    let hash = short_hash(&manifest);
    let annotations = manifest.pointer_mut("/metadata/annotations").and_then(Value::as_object_mut);
    let mut exact = Rank::of(&identity.group, &identity.kind).is_exact()
        || (object.source.is_some() && settings.drift == Drift::Repair);
    if let Some(annotations) = annotations {
        annotations.insert(names::RENDERED_ANNOTATION.into(), Value::from(hash.clone()));
        match annotations.get(names::EXACT_ANNOTATION).and_then(Value::as_str) {
            Some("true") => exact = true,
            Some("false") => exact = false,
            _ => {}
        }
    }

    if let Some(content) = object.content {
        content.add_data(&mut manifest);
        // The source has the data, so a copy can be recreated if a field is immutable.
        settings.immutable = Immutable::Recreate;
    }
    Some(Desired { identity, version: object.gvk.version, manifest: Arc::new(manifest), hash, settings, exact })
}

impl Desired {
    /// Whether an object of ours has another edit than this one, according to its own mark. `None` if it has no mark.
    ///
    /// The hash covers the UID of the namespace. A restored object has that of an earlier namespace, which is no edit.
    pub(crate) fn is_edit_of(&self, live: &LiveObject) -> Option<bool> {
        let mark = live.annotations.get(names::RENDERED_ANNOTATION)?;
        if *mark == self.hash {
            return Some(false);
        }

        if !live.annotations.contains_key(names::OWNER_UID_ANNOTATION) {
            return None;
        }
        Some(*mark != self.hash_with_marks_of(live, &[OWNER_MARK])?)
    }

    /// Whether an object of ours was made from this very item, perhaps in another class or under another `drift`.
    pub(crate) fn is_item_of(&self, live: &LiveObject) -> bool {
        let hash = self.hash_with_marks_of(live, &[OWNER_MARK, CLASS_MARK, DRIFT_MARK]);
        hash.is_some() && hash.as_ref() == live.annotations.get(names::RENDERED_ANNOTATION)
    }

    /// The hash of the manifest, if these marks were as the live object has them.
    fn hash_with_marks_of(&self, live: &LiveObject, marks: &[Mark]) -> Option<String> {
        let mut hashed = Value::clone(&self.manifest);
        for &Mark { field, key } in marks {
            let live_keys = if field == "labels" { &live.labels } else { &live.annotations };
            let keys = hashed["metadata"].get_mut(field)?.as_object_mut()?;
            match live_keys.get(key) {
                Some(value) => keys.insert(key.into(), value.as_str().into()),
                None => keys.remove(key),
            };
        }

        let annotations = hashed.pointer_mut("/metadata/annotations")?.as_object_mut()?;
        annotations.remove(names::RENDERED_ANNOTATION);
        if annotations.contains_key(names::SOURCE_VERSION_ANNOTATION) {
            // The version of the source stands for the data of a copy.
            hashed.as_object_mut()?.retain(|field, _| field != "data" && field != "binaryData");
        }
        Some(short_hash(&hashed))
    }
}

/// A label or annotation that the hash covers, although it is no content of the item.
struct Mark {
    field: &'static str,
    key: &'static str,
}

const OWNER_MARK: Mark = Mark { field: "annotations", key: names::OWNER_UID_ANNOTATION };
const CLASS_MARK: Mark = Mark { field: "labels", key: names::OBJECT_CLASS_LABEL };
const DRIFT_MARK: Mark = Mark { field: "annotations", key: names::DRIFT_ANNOTATION };

/// Moves `stringData` of a Secret into `data`, as the API server does. Otherwise managedFields would contain only
/// `stringData`, which stored Secrets do not have: changes of the keys would not be detected, and keys that are removed
/// from the class would stay.
fn encode_string_data(secret: &mut Value) {
    let encode = |(key, text): (&String, &Value)| Some((key.clone(), Value::from(STANDARD.encode(text.as_str()?))));
    let plain = secret.get("stringData").and_then(Value::as_object);
    // The API server reports values that are not text.
    let Some(encoded) = plain.and_then(|plain| plain.iter().map(encode).collect::<Option<Map<_, _>>>()) else { return };

    let Some(secret) = secret.as_object_mut() else { return };
    let data = secret.entry("data").or_insert_with(|| Map::new().into());
    if let Some(data) = data.as_object_mut() {
        data.extend(encoded);
        secret.remove("stringData");
    }
}

#[cfg(test)]
mod tests;
