//! One namespace in an API server in memory. It fails the test at a request that must never be sent.

use std::collections::BTreeMap;
use std::sync::Arc;

use nsclass_shared::api::{InventoryEntry, NamespaceClassBinding};
use nsclass_shared::identity::ObjectIdentity;
use nsclass_shared::names::RENDERED_ANNOTATION;
use nsclass_shared::plan::{Inspected, LiveObject, ObjectRef, Outcome, Precondition, Refusal, Step, Suspect};
use nsclass_shared::reason::Reason;
use nsclass_shared::scope::WatchedNamespace;
use serde::Deserialize;
use serde_json::{Value, json};

use super::model::{ENFORCE, ROLE, USERS};

const NAMESPACE: &str = "Namespace";
const ACCOUNT: &str = "ServiceAccount default";

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Place {
    /// By kind and name, with the namespace itself.
    pub(super) objects: BTreeMap<String, Value>,
    pub(super) binding: Option<Arc<NamespaceClassBinding>>,
    uids: u32,
}

/// Applies a merge patch.
pub(super) fn merge(object: &mut Value, patch: &Value) {
    let Some(fields) = patch.as_object() else { return object.clone_from(patch) };
    for (key, value) in fields {
        if value.is_null() {
            object.as_object_mut().map(|object| object.remove(key));
        } else {
            merge(&mut object[key], value);
        }
    }
}

fn key(ObjectRef { identity, .. }: &ObjectRef) -> String {
    if identity.kind == NAMESPACE { NAMESPACE.to_owned() } else { format!("{} {}", identity.kind, identity.name) }
}

fn live(whole: &Value) -> LiveObject {
    let metadata = Deserialize::deserialize(&whole["metadata"]).unwrap();
    LiveObject { whole: whole.clone(), ..crate::plan::check::live(&metadata) }
}

impl Place {
    pub(super) fn new(name: &str) -> Self {
        let labels = json!({ ROLE: "view", USERS: "A,B", "kubernetes.io/metadata.name": name });
        let namespace = json!({ "metadata": { "name": name, "labels": labels } });
        let mut place = Self { objects: [(NAMESPACE.to_owned(), namespace)].into(), binding: None, uids: 0 };
        place.recreate(false, false);
        place
    }

    pub(super) fn namespace(&self) -> WatchedNamespace {
        WatchedNamespace::deserialize(&self.objects[NAMESPACE]).unwrap()
    }

    pub(super) fn namespace_mut(&mut self) -> &mut Value {
        self.objects.get_mut(NAMESPACE).unwrap()
    }

    pub(super) fn recreate(&mut self, from_backup: bool, with_binding: bool) {
        if !from_backup {
            self.objects.retain(|key, _| key == NAMESPACE);
            merge(self.namespace_mut(), &json!({ "metadata": { "annotations": null, "labels": { ENFORCE: null } } }));
            self.objects.insert(ACCOUNT.to_owned(), json!({ "imagePullSecrets": [{ "name": "theirs" }] }));
        }
        self.binding = self.binding.take().filter(|_| with_binding);
        for object in self.objects.values_mut() {
            self.uids += 1;
            object["metadata"]["uid"] = json!(self.uids.to_string());
        }
    }

    /// What the watches of the controller report: objects that an interrupted reconcile has changed, but not recorded.
    pub(super) fn suspects(&self) -> BTreeMap<ObjectIdentity, Suspect> {
        let differs = |entry: &&InventoryEntry| {
            let Some(object) = self.objects.get(&format!("{} {}", entry.kind, entry.name)) else { return false };
            entry.rendered_hash().is_some_and(|hash| object["metadata"]["annotations"][RENDERED_ANNOTATION] != hash)
        };
        self.inventory().filter(differs).map(|entry| (entry.identity(), Suspect { seen: true, waits: false })).collect()
    }

    fn inventory(&self) -> impl Iterator<Item = &InventoryEntry> {
        self.binding.iter().flat_map(|binding| &binding.status).flat_map(|status| &status.inventory)
    }

    pub(super) fn answer(&mut self, step: &Step) -> Outcome {
        match step {
            Step::WriteBinding(binding) | Step::RecordSuccess(binding) => {
                self.binding = Some(binding.clone());
                return Outcome::BindingWritten(binding.clone());
            }
            Step::DeleteBinding(_) => self.binding = None,
            Step::Read(object) => return Outcome::Read(self.objects.get(&key(object)).map(|it| live(it).into())),
            // Only objects that differ are suspects.
            Step::Inspect { object, .. } => {
                let (live, difference) = (live(&self.objects[&key(object)]), Ok(Some(json!({ "f:metadata": {} }))));
                return Outcome::Inspected(Inspected { live, difference }.into());
            }
            Step::Apply { object, manifest, precondition, .. } => return self.apply(object, manifest, precondition),
            Step::Replace { object, manifest, .. } if step.as_patch().is_some() => {
                merge(self.objects.get_mut(&key(object)).unwrap(), manifest);
                assert_eq!(
                    self.objects[ACCOUNT]["imagePullSecrets"][0]["name"], "theirs",
                    "an entry of others was lost"
                );
            }
            Step::Replace { object, manifest, uid } => {
                return self.apply(object, manifest, &Precondition::Uid(uid.clone()));
            }
            Step::Delete { object, uid } => {
                self.ensure_recorded(object);
                assert_eq!(self.objects.remove(&key(object)).unwrap()["metadata"]["uid"], *uid);
                return Outcome::Read(None);
            }
            Step::Disown { object, .. } => {
                merge(self.objects.get_mut(&key(object)).unwrap(), &json!({ "metadata": { "annotations": null } }));
            }
            other => panic!("no event of these histories needs {other:?}"),
        }
        Outcome::Done
    }

    fn apply(&mut self, object: &ObjectRef, manifest: &Value, precondition: &Precondition) -> Outcome {
        self.ensure_recorded(object);
        let uid = match (precondition, self.objects.get(&key(object))) {
            (Precondition::Absent, None) => {
                self.uids += 1;
                self.uids.to_string()
            }
            (Precondition::Uid(uid), Some(live)) if live["metadata"]["uid"] == *uid => {
                if live["roleRef"] != manifest["roleRef"] {
                    return Outcome::Refused(Refusal { reason: Reason::ImmutableField, message: "roleRef".into() });
                }
                uid.clone()
            }
            _ => return Outcome::PreconditionFailed,
        };
        if !manifest["metadata"]["annotations"]["nsclass.io/keys"].is_null() {
            assert_eq!(manifest["data"], json!({ "name": "YQ==" }), "a copy has only the keys that it names");
        }
        let mut applied = manifest.clone();
        applied["metadata"]["uid"] = json!(uid);
        self.objects.insert(key(object), applied);
        Outcome::Applied { uid, fields: "ours".into(), extended: false }
    }

    fn ensure_recorded(&self, object: &ObjectRef) {
        assert!(![NAMESPACE, ACCOUNT].contains(&&*key(object)), "{object:?} is not ours");
        assert!(self.inventory().any(|entry| entry.is(&object.identity)), "{object:?} is not in the inventory");
    }
}
