//! Reads the objects of a namespace from the cluster, and describes the state of each object in sentences.
//!
//! The **inventory** in the namespace's binding lists the objects that the operator manages, and [`recorded`] reads
//! them. If the user may not read the binding, [`labelled`] finds the objects by their **marks**: the labels that the
//! operator sets on them. [`excepted`] and [`all_of`] add unmanaged objects that affect access and quotas.

use std::{collections::BTreeMap, fmt};

use anyhow::Result;
use futures::{StreamExt, stream};
use kube::{
    Api, Resource, ResourceExt,
    api::{ApiResource, DynamicObject, ListParams},
    discovery::{Discovery, Scope, verbs},
};
use nsclass_reconcile::{
    inventory::fate::{Decision, Fate},
    live::{
        altered::altered,
        fields::paths,
        object::{Held, LiveObject, Ownership},
    },
    namespace::Waiting,
    object::ObjectRef,
};
use nsclass_runtime::sentence;
use nsclass_shared::{
    api::{BindingStatus, Host, InventoryEntry, NamespaceClassBinding},
    class::render::exception::Exceptions,
    identity::{GroupKind, ObjectIdentity, RBAC_GROUP},
    names::{OBJECT_CLASS_LABEL, OBJECT_NAMESPACE_LABEL},
    reason::Reason,
    scope::WatchedNamespace,
    text::first_few,
};
use serde_json::{Value, json};

use crate::{
    cluster::with_managers,
    pages,
    preview::{live::live, reader::Reader, simulation::Change},
};

/// How many requests are sent at the same time.
const CONCURRENT_REQUESTS: usize = 16;
/// The maximum number of fields that a sentence names for one field manager.
const MAX_PATHS: usize = 3;

/// What the inventory and the API server say about one object.
pub(crate) struct InspectedObject {
    pub(crate) object: ObjectRef,
    /// `None` if the API server does not serve the object's kind in any version.
    pub(crate) resource: Option<ApiResource>,
    /// The inventory entry, if the object was found through the inventory.
    entry: Option<InventoryEntry>,
    /// The live object, or why it is not there.
    pub(crate) live: Result<LiveObject, Missing>,
}

/// Why there is no live object to show.
pub(crate) enum Missing {
    Kind,
    Object,
    /// The user lacks the right, which says nothing about the object.
    Forbidden,
    Unreadable(String),
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Kind => f.write_str("the API server does not serve its kind"),
            Self::Object => f.write_str("it does not exist"),
            Self::Forbidden => f.write_str("you may not read it"),
            Self::Unreadable(why) => write!(f, "it cannot be read: {why}"),
        }
    }
}

/// Converts an object, and keeps its whole content in addition to its metadata.
fn with_content(object: &DynamicObject) -> LiveObject {
    LiveObject { whole: json!(object), ..live(&object.metadata) }
}

/// Reads the objects in the inventory of a binding, and the account `default` if the class sets fields on it.
pub(super) async fn recorded(reader: &Reader, binding: &NamespaceClassBinding) -> Result<Vec<InspectedObject>> {
    let entries = binding.status.iter().flat_map(|status| status.inventory.clone());
    let reads = entries.map(|entry| {
        let object = ObjectRef { identity: entry.identity(), version: entry.version.clone() };
        read(reader, object, Some(entry))
    });
    let results: Vec<Result<InspectedObject>> = stream::iter(reads).buffered(CONCURRENT_REQUESTS).collect().await;
    let mut objects = results.into_iter().collect::<Result<Vec<_>>>()?;

    let account = Host::ServiceAccount.identity(&binding.name_any());
    // A stored inventory can have an entry for the whole account.
    let is_in_inventory = objects.iter().any(|found| found.object.identity == account);
    if !is_in_inventory && binding.status.as_ref().is_some_and(BindingStatus::has_account_fields) {
        let object = ObjectRef { identity: account, version: "v1".to_owned() };
        objects.push(read(reader, object, None).await?);
    }
    Ok(objects)
}

/// Reads the role bindings and quotas that the namespace excepts from its class. The inventory no longer lists them,
/// but they are still in effect.
pub(super) async fn excepted(reader: &Reader, namespace: &WatchedNamespace) -> Result<Vec<InspectedObject>> {
    let exceptions = Exceptions::of(namespace.labels(), namespace.annotations(), jiff::Timestamp::now());
    let names = exceptions.names();

    let namespace_name = namespace.metadata.name.as_deref();
    let kinds = [
        (RBAC_GROUP, "RoleBinding", namespace_name),
        (RBAC_GROUP, "ClusterRoleBinding", None),
        ("", "ResourceQuota", namespace_name),
    ];
    let mut objects = Vec::new();
    for (group, kind, object_namespace) in kinds {
        let kind = GroupKind { group: group.to_owned(), kind: kind.to_owned() };
        for name in names.iter().filter(|name| exceptions.covers(&kind, name)) {
            let identity = ObjectIdentity::new(&kind, object_namespace, name);
            let object = ObjectRef { identity, version: "v1".to_owned() };
            objects.push(read(reader, object, None).await?);
        }
    }
    Ok(objects)
}

/// Lists all objects of a kind in a namespace, whether a class manages them or not.
pub(super) async fn all_of<K: Resource<DynamicType = ()>>(
    reader: &Reader,
    namespace: &str,
) -> kube::Result<Vec<InspectedObject>> {
    let resource = ApiResource::erase::<K>(&());
    let kind = GroupKind { group: resource.group.clone(), kind: resource.kind.clone() };
    let api = Api::<DynamicObject>::namespaced_with(reader.client.clone(), namespace, &resource);
    let objects = pages::served(async |page| api.list(&page).await).await?;

    let inspect = |object: &DynamicObject| {
        let identity = ObjectIdentity::new(&kind, Some(namespace), &object.name_any());
        InspectedObject::listed(identity, &resource, with_content(object))
    };
    Ok(objects.iter().map(inspect).collect())
}

/// Reads one object. If the object is absent or unreadable, the result says so. Only a failed discovery is an error.
async fn read(reader: &Reader, object: ObjectRef, entry: Option<InventoryEntry>) -> Result<InspectedObject> {
    let resource = reader.kinds.resource_in_any_version(&object.gvk()).await?;
    let live = match &resource {
        None => Err(Missing::Kind),
        Some(resource) => {
            let api = api(reader, object.identity.namespace.as_deref(), resource);
            match with_managers(&reader.client, &api, &object.identity.name).await {
                Ok(found) => Ok(with_content(&found)),
                Err(kube::Error::Api(status)) if status.code == 404 => Err(Missing::Object),
                Err(kube::Error::Api(status)) if status.code == 403 => Err(Missing::Forbidden),
                Err(error) => Err(Missing::Unreadable(sentence(&error))),
            }
        }
    };
    Ok(InspectedObject { object, resource, entry, live })
}

/// Finds the managed objects of a namespace by their marks, for a user who may not read the binding. Also returns the
/// kinds that could not be read.
pub(super) async fn labelled(reader: &Reader, namespace: &str) -> Result<(Vec<InspectedObject>, Vec<GroupKind>)> {
    let discovery = Discovery::new(reader.client.clone()).run_aggregated().await?;
    let kinds = discovery.groups().flat_map(kube::discovery::ApiGroup::recommended_resources);
    let listable = kinds.filter(|(_, capabilities)| {
        capabilities.scope == Scope::Namespaced && capabilities.supports_operation(verbs::LIST)
    });
    let reads = listable.map(async |(resource, _)| labelled_of_kind(reader, namespace, &resource).await);
    let results: Vec<Result<Vec<InspectedObject>, GroupKind>> =
        stream::iter(reads).buffer_unordered(CONCURRENT_REQUESTS).collect().await;

    let mut objects: Vec<InspectedObject> = Vec::new();
    let mut unreadable_kinds = Vec::new();
    for result in results {
        match result {
            Ok(of_kind) => objects.extend(of_kind),
            Err(kind) => unreadable_kinds.push(kind),
        }
    }
    objects.sort_by(|a, b| a.object.cmp(&b.object));
    Ok((objects, unreadable_kinds))
}

/// Finds the managed objects of one kind. If any request fails, the error is the kind.
async fn labelled_of_kind(
    reader: &Reader,
    namespace: &str,
    resource: &ApiResource,
) -> Result<Vec<InspectedObject>, GroupKind> {
    let api = api(reader, Some(namespace), resource);
    let kind = GroupKind { group: resource.group.clone(), kind: resource.kind.clone() };
    let with_marks = ListParams::default().labels(&format!("{OBJECT_NAMESPACE_LABEL}={namespace}"));
    let Ok(list) = api.list_metadata(&with_marks).await else { return Err(kind) };

    let mut objects = Vec::new();
    for name in list.iter().map(ResourceExt::name_any) {
        let Ok(object) = with_managers(&reader.client, &api, &name).await else { return Err(kind) };
        let identity = ObjectIdentity::new(&kind, Some(namespace), &name);
        let live = with_content(&object);
        // The label alone is no proof, because other controllers copy labels to their own objects.
        if live.ownership(None, &identity, namespace, "") == Ownership::Ours {
            objects.push(InspectedObject::listed(identity, resource, live));
        }
    }
    Ok(objects)
}

fn api(reader: &Reader, namespace: Option<&str>, resource: &ApiResource) -> Api<DynamicObject> {
    match namespace {
        Some(namespace) => Api::namespaced_with(reader.client.clone(), namespace, resource),
        None => Api::all_with(reader.client.clone(), resource),
    }
}

impl InspectedObject {
    /// An object that was found by a list request, and not through the inventory.
    fn listed(identity: ObjectIdentity, resource: &ApiResource, live: LiveObject) -> Self {
        let object = ObjectRef { identity, version: resource.version.clone() };
        Self { object, resource: Some(resource.clone()), entry: None, live: Ok(live) }
    }

    /// The whole live object. It can be a Secret.
    pub(super) fn content(&self) -> Option<&Value> {
        self.live.as_ref().ok().map(|live| &live.whole)
    }

    /// Whether the live object has the marks of a class. An unmanaged object of the same name has no marks.
    pub(super) fn has_marks(&self) -> bool {
        self.live.as_ref().is_ok_and(|live| live.labels.contains_key(OBJECT_NAMESPACE_LABEL))
    }

    /// Whether this is the account `default`. A class sets fields on that account, but neither owns nor marks it.
    pub(crate) fn is_default_account(&self) -> bool {
        Host::of(&self.object.identity) == Some(Host::ServiceAccount)
    }

    pub(super) fn is_unreadable(&self) -> bool {
        matches!(self.live, Err(Missing::Forbidden | Missing::Unreadable(_)))
    }

    /// The paths of the fields in which the object differs from its manifest. Values are left out: they can be secret.
    fn differences(&self, manifest: &Value) -> Vec<String> {
        let mut changed = self.content().map(|content| altered(manifest, content)).unwrap_or_default();
        // The API server does not store `stringData`, and `imagePullSecrets` keeps the entries of other managers.
        changed.retain(|path| ![".stringData", ".imagePullSecrets"].iter().any(|field| path.starts_with(field)));
        changed
    }

    /// Formats `differences` as a sentence. An exact object may have no fields beyond its manifest (class.md C34), so
    /// if nothing else differs, the sentence names the fields that other managers have added.
    pub(super) fn difference(&self, manifest: &Value, is_exact: bool) -> Option<String> {
        let mut fields = self.differences(manifest);
        if fields.is_empty() && is_exact {
            for added in self.added_by_others() {
                fields.push(paths(&added.fields.read(), MAX_PATHS));
            }
        }
        if fields.is_empty() {
            return None;
        }
        Some(format!("it differs from its class in {}", first_few(fields, ", ")))
    }

    /// A sentence for each thing that is wrong with the object. `changes` is what the operator would do now. `decision`
    /// says why the object leaves its class, if it does.
    pub(super) fn faults(
        &self,
        namespace: &str,
        changes: &BTreeMap<ObjectIdentity, Change>,
        decision: Option<Decision>,
    ) -> Vec<String> {
        let mut faults = self.live_faults(namespace);
        faults.extend(self.pending_change(namespace, changes, decision));
        faults
    }

    /// Says what others have done with an object that was applied, if it is gone.
    pub(super) fn deleted_or_replaced(&self, namespace: &str) -> Option<&'static str> {
        let entry = self.entry.as_ref().filter(|entry| entry.is_applied())?;
        match &self.live {
            Err(Missing::Object) => Some("deleted"),
            Ok(live)
                if live.uid != entry.uid
                    && live.ownership(None, &self.object.identity, namespace, "") != Ownership::Ours =>
            {
                Some("replaced by an object of others")
            }
            _ => None,
        }
    }

    /// Says if the object is missing, is being deleted, or has another owner.
    fn live_faults(&self, namespace: &str) -> Vec<String> {
        let live = match &self.live {
            Ok(live) => live,
            Err(Missing::Forbidden) => return Vec::new(),
            Err(why) => return vec![why.to_string()],
        };

        let mut faults = Vec::new();
        if live.deleting_since.is_some() {
            faults.push(format!("it is being deleted and waits for finalizers: {}", live.finalizers.join(", ")));
        }
        let recorded_uid = self.entry.as_ref().map(|entry| entry.uid.as_str());
        let ownership = live.ownership(recorded_uid, &self.object.identity, namespace, "");
        if ownership != Ownership::Ours && !self.is_default_account() {
            faults.push(format!("it belongs to somebody else ({})", live.held_by()));
        }
        faults
    }

    /// Says what the operator still has to do: update the object, remove it, or release it from its class.
    fn pending_change(
        &self,
        namespace: &str,
        changes: &BTreeMap<ObjectIdentity, Change>,
        decision: Option<Decision>,
    ) -> Option<String> {
        let because = decision.map(|decision| format!(", because {}", decision.reason())).unwrap_or_default();
        let will_be_released = decision.is_some_and(|decision| decision.fate() == Fate::Release);
        if !will_be_released && let Some(class) = self.class_pacing_removal() {
            return Some(format!(
                "it waits to be removed with NamespaceClass {class}{because}. To remove it now: nsclass allow-removals \
                 --namespace {namespace} --for 10m"
            ));
        }
        if self.live.is_err() {
            return None;
        }

        match changes.get(&self.object.identity) {
            Some(change @ Change::Updated(_)) if !change.is_copy() => {
                Some("the current version of the class is not applied yet".to_owned())
            }
            Some(Change::Deleted) => Some(format!("it will be removed{because}")),
            Some(Change::Released) => Some(format!("it will leave its class, and stay{because}")),
            _ => None,
        }
    }

    /// The remedy if the API server serves the object's kind, but not in the version that the class names.
    pub(super) fn unserved_version(&self, waiting: &[Waiting]) -> Option<String> {
        let waits_for_kind =
            waiting.iter().any(|item| item.reason == Reason::KindNotFound && item.is_named(&self.object.identity));
        if !waits_for_kind {
            return None;
        }
        let served = self.resource.as_ref()?;
        Some(format!("its kind is served as {}; change the item's apiVersion", served.api_version))
    }

    /// Whether the object waits to be removed, or would be removed or released now.
    pub(super) fn is_leaving(&self, changes: &BTreeMap<ObjectIdentity, Change>) -> bool {
        self.class_pacing_removal().is_some()
            || matches!(changes.get(&self.object.identity), Some(Change::Deleted | Change::Released))
    }

    /// A class limits how fast its objects are removed. If the object waits for its turn, returns the name of that
    /// class.
    fn class_pacing_removal(&self) -> Option<&str> {
        self.entry.as_ref()?.waits_with()
    }

    /// The class that the object was created for.
    pub(super) fn class(&self) -> Option<&str> {
        if let Some(class) = self.class_pacing_removal() {
            return Some(class);
        }
        let live = self.live.as_ref().ok()?;
        live.labels.get(OBJECT_CLASS_LABEL).map(String::as_str)
    }

    /// A note about fields that differ from the manifest, although the operator is their only manager. Admission must
    /// have changed these fields while the operator wrote them.
    pub(super) fn changed_by_admission(&self, manifest: &Value) -> Option<String> {
        let live = self.live.as_ref().ok()?;
        let operator_fields = paths(&live.own.read(), usize::MAX);
        let mut changed = self.differences(manifest);
        changed.retain(|path| {
            // A path into a list counts as the whole list.
            let field = path.split('[').next().unwrap_or(path);
            operator_fields.contains(field) && !live.others_own(field)
        });
        if changed.is_empty() {
            return None;
        }
        let object = self.object.identity.readable();
        Some(format!("{object}: admission has changed {}", first_few(changed, ", ")))
    }

    /// A sentence for each other field manager that has added fields to the object.
    pub(super) fn other_managers(&self) -> Vec<String> {
        self.added_by_others().iter().map(|added| Held::phrase(std::slice::from_ref(added), "also sets")).collect()
    }

    fn added_by_others(&self) -> Vec<Held> {
        self.live.as_ref().map(LiveObject::beside).unwrap_or_default()
    }
}
