//! Answers the steps of a pass, and fails the test at a request that must never be sent.

use std::sync::Arc;

use nsclass_reconcile::{
    live::content::content,
    object::Refusal,
    request::{Inspected, Outcome, Precondition, Step},
};
use nsclass_shared::{
    api::{Host, NamespaceClassBinding},
    identity::ObjectIdentity,
    names::{DOMAIN, FINALIZER, KEYS_ANNOTATION, PROTECTED_LABEL},
    reason::Reason,
};
use serde_json::{Value, json};

use super::{Object, Server, THEIRS, is_in};
use crate::model::{Item, UNKNOWN_FIELD};

/// The metadata that an apply does not change.
const KEPT: [&str; 3] = ["uid", "finalizers", "deletionTimestamp"];

fn refused(reason: Reason, message: &str) -> Outcome {
    Outcome::Refused(Refusal { reason, message: message.to_owned() })
}

/// The refusal of a manifest that can never be written.
pub(crate) fn invalid(manifest: &Value) -> Option<Outcome> {
    manifest.get(UNKNOWN_FIELD).map(|_| refused(Reason::InvalidManifest, "unknown field"))
}

impl Object {
    /// The object as it would be with this manifest.
    fn with(&self, manifest: &Value) -> Value {
        let mut json = manifest.clone();
        for field in KEPT.into_iter().filter(|field| !self.json["metadata"][field].is_null()) {
            json["metadata"][field] = self.json["metadata"][field].clone();
        }
        json
    }
}

impl Server {
    /// Executes a step. The pace is not the business of the API server.
    pub fn answer(&mut self, step: &Step) -> Outcome {
        let outcome = self.execute(step);
        self.ensure_all_recorded(step);
        outcome
    }

    fn execute(&mut self, step: &Step) -> Outcome {
        match step {
            Step::AskPace { .. } => panic!("the caller answers {step:?}"),
            Step::RecordSuccess(binding) if self.is_busy => {
                self.deferred = Some(binding.clone());
                Outcome::BindingDeferred(binding.clone())
            }
            Step::WriteBinding(binding) | Step::RecordSuccess(binding) => self.write_binding(binding),
            Step::DeleteBinding(_) => {
                (self.binding, self.deferred, self.version) = (None, None, self.version + 1);
                Outcome::Done
            }
            Step::HoldNamespace { .. } if !self.is_active() => Outcome::Stale,
            Step::HoldNamespace { uid } => self.patch_namespace(uid, &json!({ "finalizers": [FINALIZER] })),
            Step::FreeNamespace { uid } => self.patch_namespace(uid, &json!({ "finalizers": null })),
            Step::MarkProtected { uid, protected } => {
                self.patch_namespace(uid, &json!({ "labels": { PROTECTED_LABEL: protected.then_some("true") } }))
            }
            Step::Read(object) => {
                Outcome::Read(self.objects.get(&object.identity).map(|it| it.live(&object.identity).into()))
            }
            Step::Inspect { object, manifest, exact, .. } => {
                let Some(there) = self.objects.get(&object.identity) else { return Outcome::Read(None) };
                let differs = there.with(manifest) != there.json || (*exact && there.extended.is_some());
                let difference = Ok(differs.then(|| json!({ "f:spec": {} })));
                Outcome::Inspected(Inspected { live: there.live(&object.identity), difference }.into())
            }
            Step::TryAdoption { object, manifest, .. } => {
                let Some(there) = self.objects.get(&object.identity) else { return Outcome::Read(None) };
                let difference = Ok((content(&there.json) != content(manifest)).then(|| json!({ "f:spec": {} })));
                Outcome::Inspected(Inspected { live: there.live(&object.identity), difference }.into())
            }
            Step::Apply { .. } if self.denies_applies => refused(Reason::AdmissionDenied, "denied"),
            Step::Apply { object, manifest, precondition, force } => {
                self.apply(&object.identity, manifest, precondition, *force)
            }
            Step::Patch { object, uid, patch } => {
                self.change(&object.identity, uid, |server| {
                    server.patch(&object.identity, patch);
                    let account = &server.host(Host::ServiceAccount).unwrap().json;
                    assert_eq!(account["imagePullSecrets"][0]["name"], THEIRS, "an entry of others was lost");
                    // The controller gives the pass a patched host as it was stored.
                    let stored = Host::of(&object.identity).and_then(|host| server.host(host));
                    stored.map_or(Outcome::Done, |it| Outcome::Read(Some(it.live(&object.identity).into())))
                })
            }
            Step::Replace { object, uid, manifest } => self.change(&object.identity, uid, |server| {
                // Unlike an apply, this does not give us back the fields that others took.
                let there = server.objects.get_mut(&object.identity).unwrap();
                if there.json["roleRef"] != manifest["roleRef"] {
                    return refused(Reason::ImmutableField, "roleRef");
                } else if let Some(refusal) = invalid(manifest) {
                    return refusal;
                }
                (there.json, there.extended) = (there.with(manifest), None);
                Outcome::Applied {
                    uid: uid.clone(),
                    fields: there.fields.unwrap_or_default().into(),
                    extended: false,
                    left_out: Vec::new(),
                }
            }),
            Step::Revoke { object, uid } => self.change(&object.identity, uid, |server| {
                server.objects.get_mut(&object.identity).unwrap().fields = None;
                Outcome::Done
            }),
            Step::Delete { object, uid } => self.change(&object.identity, uid, |server| {
                server.ensure_recorded(&object.identity);
                // A role binding that was an exception and has another role can only be taken back like this (C77).
                let exception = format!("RoleBinding/{}", object.identity.name);
                let is_taken_back = object.identity.kind == "RoleBinding"
                    && server.status().is_some_and(|status| status.exceptions.iter().any(|it| it.object == exception));
                assert!(
                    is_taken_back || server.objects[&object.identity].is_marked(),
                    "{object:?} has no marks, and is deleted"
                );
                server.delete(&object.identity);
                Outcome::DeleteAccepted
            }),
            Step::Disown { object, uid, .. } => self.change(&object.identity, uid, |server| {
                let metadata = &mut server.objects.get_mut(&object.identity).unwrap().json["metadata"];
                for field in ["labels", "annotations"] {
                    metadata[field].as_object_mut().unwrap().retain(|key, _| !key.starts_with(DOMAIN));
                }
                Outcome::Done
            }),
        }
    }

    /// Makes a change, if the object exists and has this UID.
    fn change(&mut self, identity: &ObjectIdentity, uid: &str, change: impl FnOnce(&mut Self) -> Outcome) -> Outcome {
        match self.objects.get(identity) {
            None => Outcome::Read(None),
            Some(there) if there.uid() != uid => Outcome::PreconditionFailed,
            Some(_) => {
                self.version += 1;
                change(self)
            }
        }
    }

    fn patch_namespace(&mut self, uid: &str, metadata: &Value) -> Outcome {
        if self.host(Host::Namespace).is_none_or(|namespace| namespace.uid() != uid) {
            return Outcome::Stale;
        }
        self.patch(&Host::Namespace.identity(self.name), &json!({ "metadata": metadata }));
        Outcome::Done
    }

    fn write_binding(&mut self, binding: &NamespaceClassBinding) -> Outcome {
        if binding.metadata.resource_version
            != self.binding.as_ref().and_then(|it| it.metadata.resource_version.clone())
        {
            return Outcome::Stale;
        }
        self.version += 1;
        let mut projects =
            binding.status.iter().flat_map(|it| &it.inventory).filter(|it| it.kind == Item::Project.kind());
        assert!(
            projects.all(|it| it.name == self.name),
            "{} records the project of another namespace (C26)",
            self.name
        );
        let mut written = binding.clone();
        written.metadata.resource_version = Some(self.version.to_string());
        let written = Arc::new(written);
        (self.binding, self.deferred) = (Some(written.clone()), None);
        Outcome::BindingWritten(written)
    }

    fn apply(
        &mut self,
        identity: &ObjectIdentity,
        manifest: &Value,
        precondition: &Precondition,
        force: bool,
    ) -> Outcome {
        self.ensure_recorded(identity);
        if let Some(refusal) = invalid(manifest) {
            return refusal;
        }
        match (precondition, self.objects.get(identity)) {
            (Precondition::Absent, None) => {
                if !self.create(identity.clone(), json!({})) {
                    return refused(Reason::ApplyFailed, "namespace is terminating");
                }
            }
            (Precondition::Uid(uid), Some(there)) if there.uid() == uid => {
                if there.json["roleRef"] != manifest["roleRef"] {
                    return refused(Reason::ImmutableField, "roleRef");
                }
            }
            _ => return Outcome::PreconditionFailed,
        }
        if !manifest["metadata"]["annotations"][KEYS_ANNOTATION].is_null() {
            assert_eq!(manifest["data"], json!({ "name": "YQ==" }), "a copy has only the keys that it names");
        }
        self.version += 1;
        let object = self.objects.get_mut(identity).unwrap();
        let mut json = object.with(manifest);
        let mut left_out = Vec::new();
        if let Some(wanted) = &mut self.held_spec {
            *wanted = json["spec"].clone();
            if !force && *precondition != Precondition::Absent && *wanted != object.json["spec"] {
                json["spec"] = object.json["spec"].clone();
                left_out.push(vec!["f:spec".to_owned()]);
            }
        }
        (object.json, object.fields, object.is_restored) = (json, Some("ours"), false);
        let extended = object.extended.as_ref().is_some_and(|shown| !shown.is_empty());
        Outcome::Applied { uid: object.uid().to_owned(), fields: "ours".into(), extended, left_out }
    }

    fn ensure_recorded(&self, object: &ObjectIdentity) {
        assert!(Host::of(object).is_none(), "{object} is not ours");
        assert!(self.entry(object).is_some(), "{object} is not in the inventory");
    }

    /// At every moment, all managed objects are in the inventory (C30). Restored ones need not be (C52).
    fn ensure_all_recorded(&self, after: &Step) {
        for (identity, _) in self.objects.iter().filter(|(_, object)| object.is_marked() && !object.is_restored) {
            // In a terminating namespace, the namespace controller deletes the remaining objects.
            let stays = !is_in(identity, self.name) || self.is_active();
            assert!(!stays || self.entry(identity).is_some(), "{identity} is not in the inventory after {after:?}");
        }
    }
}
