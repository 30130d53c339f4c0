//! The objects of a namespace's class: their state, and where their fields come from.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use anyhow::Result;
use futures::{StreamExt, stream};
use k8s_openapi::api::rbac::v1::RoleBinding;
use kube::api::{ApiResource, DynamicObject, ListParams};
use kube::discovery::{Discovery, Scope, verbs};
use kube::{Api, ResourceExt};
use nsclass_shared::api::{InventoryEntry, NamespaceClassBinding};
use nsclass_shared::class::path::{FieldPath, Step};
use nsclass_shared::class::rights::RBAC_GROUP;
use nsclass_shared::class::schema::nearest;
use nsclass_shared::identity::{GroupKind, ObjectIdentity};
use nsclass_shared::names::{EXCEPT_ANNOTATION, OBJECT_CLASS_LABEL, OBJECT_NAMESPACE_LABEL};
use nsclass_shared::plan::fields::paths;
use nsclass_shared::plan::{Decision, Exceptions, Fate, Held, LiveObject, ObjectRef, Ownership, Waiting, altered};
use nsclass_shared::reason::Reason;
use nsclass_shared::runtime::sentence;
use nsclass_shared::scope::WatchedNamespace;
use nsclass_shared::text::first_few;
use serde_json::{Value, json};

use crate::cluster::with_managers;
use crate::output::{Output, Style};
use crate::pages;
use crate::preview::classes::Classes;
use crate::preview::live::live;
use crate::preview::reader::Reader;
use crate::preview::simulation::Change;

/// How many requests are sent at the same time.
const AT_ONCE: usize = 16;
/// The most added fields that are named for one manager.
const MAX_PATHS: usize = 3;

/// An object of a class, as recorded and as it is.
pub(super) struct Found {
    pub(super) object: ObjectRef,
    resource: Option<ApiResource>,
    /// Its inventory entry, if the user can see the binding.
    entry: Option<InventoryEntry>,
    /// The live object, or why it is not there.
    live: Result<LiveObject, Missing>,
}

enum Missing {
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

fn with_content(object: &DynamicObject) -> LiveObject {
    LiveObject { whole: json!(object), ..live(&object.metadata) }
}

/// Reads the objects that a binding records.
pub(super) async fn recorded(reader: &Reader, binding: &NamespaceClassBinding) -> Result<Vec<Found>> {
    let entries = binding.status.iter().flat_map(|status| status.inventory.clone());
    let all = entries.map(|entry| {
        read(reader, ObjectRef { identity: entry.identity(), version: entry.version.clone() }, Some(entry))
    });
    stream::iter(all).buffered(AT_ONCE).collect::<Vec<_>>().await.into_iter().collect()
}

/// Reads the role bindings and quotas that are exceptions. The binding no longer records them, but they are still in effect.
pub(super) async fn excepted(reader: &Reader, namespace: &WatchedNamespace) -> Result<Vec<Found>> {
    let exceptions = Exceptions::of(namespace.labels(), namespace.annotations());
    let entries = namespace.annotations().get(EXCEPT_ANNOTATION).into_iter().flat_map(|text| text.split([',', '\n']));
    let names: BTreeSet<&str> = entries.filter_map(|entry| Some(entry.trim().split_once('/')?.1)).collect();
    let home = namespace.metadata.name.as_deref();
    let mut found = Vec::new();
    for (group, kind, place) in
        [(RBAC_GROUP, "RoleBinding", home), (RBAC_GROUP, "ClusterRoleBinding", None), ("", "ResourceQuota", home)]
    {
        let kind = GroupKind { group: group.to_owned(), kind: kind.to_owned() };
        for name in names.iter().filter(|name| exceptions.covers(&kind, name)) {
            let object = ObjectRef { identity: ObjectIdentity::new(&kind, place, name), version: "v1".to_owned() };
            found.push(read(reader, object, None).await?);
        }
    }
    Ok(found)
}

/// Lists all role bindings of a namespace, also those that no class knows.
pub(super) async fn role_bindings(reader: &Reader, namespace: &str) -> kube::Result<Vec<Found>> {
    let (kind, resource) = (
        GroupKind { group: RBAC_GROUP.to_owned(), kind: "RoleBinding".to_owned() },
        ApiResource::erase::<RoleBinding>(&()),
    );
    let api = Api::<DynamicObject>::namespaced_with(reader.client.clone(), namespace, &resource);
    let found = |live: &DynamicObject| {
        let identity = ObjectIdentity::new(&kind, Some(namespace), &live.name_any());
        let object = ObjectRef { identity, version: resource.version.clone() };
        Found { object, resource: Some(resource.clone()), entry: None, live: Ok(with_content(live)) }
    };
    Ok(pages::served(async |page| api.list(&page).await).await?.iter().map(found).collect())
}

async fn read(reader: &Reader, object: ObjectRef, entry: Option<InventoryEntry>) -> Result<Found> {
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
    Ok(Found { object, resource, entry, live })
}

/// Finds the objects in a namespace by their labels, for users who cannot see its binding. Also returns the kinds that they cannot read.
pub(super) async fn labelled(reader: &Reader, namespace: &str) -> Result<(Vec<Found>, Vec<GroupKind>)> {
    let discovery = Discovery::new(reader.client.clone()).run_aggregated().await?;
    let kinds = discovery.groups().flat_map(kube::discovery::ApiGroup::recommended_resources);
    let kinds = kinds.filter(|(_, can)| can.scope == Scope::Namespaced && can.supports_operation(verbs::LIST));
    let ours = ListParams::default().labels(&format!("{OBJECT_NAMESPACE_LABEL}={namespace}"));
    let lists = kinds.map(async |(resource, _)| {
        let api = api(reader, Some(namespace), &resource);
        let kind = GroupKind { group: resource.group.clone(), kind: resource.kind.clone() };
        let Ok(names) = api.list_metadata(&ours).await else { return Err(kind) };
        let mut found = Vec::new();
        for name in names.iter().map(ResourceExt::name_any) {
            let Ok(object) = with_managers(&reader.client, &api, &name).await else { return Err(kind) };
            let identity = ObjectIdentity::new(&kind, Some(namespace), &name);
            let live = with_content(&object);
            // Other controllers copy labels to their own objects.
            if live.ownership(&identity, namespace, "") == Ownership::Ours {
                let object = ObjectRef { identity, version: resource.version.clone() };
                found.push(Found { object, resource: Some(resource.clone()), entry: None, live: Ok(live) });
            }
        }
        Ok(found)
    });
    let lists: Vec<Result<Vec<Found>, GroupKind>> = stream::iter(lists).buffer_unordered(AT_ONCE).collect().await;
    let unlisted = lists.iter().filter_map(|list| list.as_ref().err().cloned()).collect();
    let mut found: Vec<Found> = lists.into_iter().flatten().flatten().collect();
    found.sort_by(|a, b| a.object.cmp(&b.object));
    Ok((found, unlisted))
}

fn api(reader: &Reader, namespace: Option<&str>, resource: &ApiResource) -> Api<DynamicObject> {
    match namespace {
        Some(namespace) => Api::namespaced_with(reader.client.clone(), namespace, resource),
        None => Api::all_with(reader.client.clone(), resource),
    }
}

/// The object that the user means by KIND/NAME, RESOURCE/NAME or a short name.
pub(super) async fn called<'f>(reader: &Reader, objects: &'f [Found], text: &str) -> Option<&'f Found> {
    let (word, name) = text.split_once('/')?;
    for found in objects.iter().filter(|found| found.object.identity.name == name) {
        let (gvk, resource) = (found.object.gvk(), found.resource.as_ref().map_or("", |resource| &resource.plural));
        if crate::words::means(word, [&gvk.group, &gvk.kind, resource]) {
            return Some(found);
        }
        // Only the API server knows the short names of custom kinds.
        let served = reader.client.list_api_group_resources(&gvk.api_version()).await.unwrap_or_default().resources;
        if served.iter().any(|it| it.name == resource && it.short_names.iter().flatten().any(|short| short == word)) {
            return Some(found);
        }
    }
    None
}

/// The object whose KIND/NAME is most like this text.
pub(super) fn like(objects: &[Found], text: &str) -> Option<String> {
    let all: Vec<_> =
        objects.iter().map(|it| format!("{}/{}", it.object.identity.kind, it.object.identity.name)).collect();
    nearest(text, all.iter().map(String::as_str)).map(str::to_owned)
}

impl Found {
    /// The whole live object. It can be a Secret.
    pub(super) fn content(&self) -> Option<&Value> {
        self.live.as_ref().ok().map(|live| &live.whole)
    }

    /// Whether the live object has the marks of a class. One of others with the name of an item does not.
    pub(super) fn has_marks(&self) -> bool {
        self.live.as_ref().is_ok_and(|live| live.labels.contains_key(OBJECT_NAMESPACE_LABEL))
    }

    pub(super) fn is_unreadable(&self) -> bool {
        matches!(self.live, Err(Missing::Forbidden | Missing::Unreadable(_)))
    }

    /// The paths, and never the values, in which it differs from its manifest.
    fn differences(&self, manifest: &Value) -> Vec<String> {
        let mut changed = self.content().map(|content| altered(manifest, content)).unwrap_or_default();
        // The API server does not store the first, and the second keeps the entries of others.
        changed.retain(|path| ![".stringData", ".imagePullSecrets"].iter().any(|field| path.starts_with(field)));
        changed
    }

    /// The same as a remark. In an object that must be exact, the fields that others have added count too (class.md C34).
    pub(super) fn difference(&self, manifest: &Value, is_exact: bool) -> Option<String> {
        let mut all = self.differences(manifest);
        if all.is_empty() && is_exact {
            all.extend(self.live.iter().flat_map(LiveObject::beside).map(|held| paths(&held.fields.read(), MAX_PATHS)));
        }
        (!all.is_empty()).then(|| format!("it differs from its class in {}", first_few(all, ", ")))
    }

    /// What is not as it should be. `changes` is what the operator would do now.
    pub(super) fn states(
        &self,
        namespace: &str,
        changes: &BTreeMap<ObjectIdentity, Change>,
        decision: Option<Decision>,
    ) -> Vec<String> {
        let mut states = Vec::new();
        match &self.live {
            Err(Missing::Forbidden) => {}
            Err(why) => states.push(why.to_string()),
            Ok(live) => {
                if live.deleting_since.is_some() {
                    states
                        .push(format!("it is being deleted and waits for finalizers: {}", live.finalizers.join(", ")));
                }
                let recorded = self.entry.as_ref().map(|entry| entry.uid.as_str());
                if live.ownership_given(recorded, &self.object.identity, namespace, "") != Ownership::Ours {
                    states.push(format!("it belongs to somebody else ({})", live.held_by()));
                }
            }
        }
        let because = decision.map(|decision| format!(", because {}", decision.reason())).unwrap_or_default();
        let stays = decision.is_some_and(|decision| decision.fate() == Fate::Release);
        if let Some(class) = self.waits_with().filter(|_| !stays) {
            states.push(format!(
                "it waits to be removed with NamespaceClass {class}{because}. To remove it now: nsclass allow-removals \
                 --namespace {namespace} --for 10m"
            ));
        } else if self.live.is_ok() {
            match changes.get(&self.object.identity) {
                Some(change @ Change::Updated(_)) if !change.is_copy() => {
                    states.push("the current version of the class is not applied yet".to_owned());
                }
                Some(Change::Deleted) => states.push(format!("it will be removed{because}")),
                Some(Change::Released) => states.push(format!("it will leave its class, and stay{because}")),
                _ => {}
            }
        }
        states
    }

    /// The remedy if its kind is served, but not in the version of its item.
    pub(super) fn unserved_version(&self, waiting: &[Waiting]) -> Option<String> {
        waiting.iter().find(|item| item.reason == Reason::KindNotFound && item.is_named(&self.object.identity))?;
        Some(format!("its kind is served as {}; change the item's apiVersion", self.resource.as_ref()?.api_version))
    }

    /// Whether it waits to be removed, or would be removed now.
    pub(super) fn is_leaving(&self, changes: &BTreeMap<ObjectIdentity, Change>) -> bool {
        self.waits_with().is_some()
            || matches!(changes.get(&self.object.identity), Some(Change::Deleted | Change::Released))
    }

    fn waits_with(&self) -> Option<&str> {
        self.entry.as_ref()?.waits_with()
    }

    /// The class that it was created for.
    pub(super) fn class(&self) -> Option<&str> {
        self.waits_with().or_else(|| self.live.as_ref().ok()?.labels.get(OBJECT_CLASS_LABEL).map(String::as_str))
    }

    /// A note if values of its manifest are not stored, although the operator was the last to write them.
    pub(super) fn changed_by_admission(&self, manifest: &Value) -> Option<String> {
        let live = self.live.as_ref().ok()?;
        let own = paths(&live.own.read(), usize::MAX);
        let mut changed = self.differences(manifest);
        changed.retain(|path| {
            let field = path.split('[').next().unwrap_or(path);
            own.contains(field) && !live.others_own(field)
        });
        let object = self.object.identity.readable();
        (!changed.is_empty()).then(|| format!("{object}: admission has changed {}", first_few(changed, ", ")))
    }

    /// Other managers that write fields of it.
    pub(super) fn others(&self) -> Vec<String> {
        let beside = self.live.as_ref().map(LiveObject::beside).unwrap_or_default();
        beside.iter().map(|held| Held::phrase(std::slice::from_ref(held), "also sets")).collect()
    }
}

/// Prints where each field of an object comes from.
pub(super) fn fields(
    found: &Found,
    namespace: Option<&WatchedNamespace>,
    binding: Option<&NamespaceClassBinding>,
    classes: &Classes<'_>,
    out: &mut Output,
) -> Result<()> {
    let identity = &found.object.identity;
    out.line(out.paint(Style::Strong, &identity.readable()))?;
    let live = found.live.as_ref().map_err(|why| anyhow::anyhow!("{}: {why}", identity.readable()))?;
    let class = live.labels.get(OBJECT_CLASS_LABEL).map_or("", String::as_str);
    let origin = namespace
        .and_then(|namespace| classes.origin(&classes.version(class, namespace, binding), namespace, identity));
    let (mut fields, mut managers) = (Vec::new(), Vec::new());
    match &origin {
        Some(origin) => {
            out.line(format!("From NamespaceClass {class}: {} ({})\n", origin.item.root(), origin.item.label))?;
            let mut all = Vec::new();
            leaves(&origin.manifest, &mut FieldPath::default(), &mut all);
            for (path, value) in all {
                let is_secret = identity.group_kind().is("", "Secret")
                    && ["data", "stringData"].iter().any(|field| path.to_string().starts_with(field));
                let (value, template) = if is_secret { (&json!("***"), None) } else { (value, origin.template(&path)) };
                fields.push(json!({ "path": path.to_string(), "value": value, "template": template }));
                let from = template.map(|template| format!("   from {template}"));
                out.line(format!("  {path}: {value}{}", out.paint(Style::Quiet, &from.unwrap_or_default())))?;
            }
        }
        None => out.line(format!("From NamespaceClass {class}, which has no such item now or cannot be read"))?,
    }
    for held in &live.others {
        let all = paths(&held.fields.read(), usize::MAX);
        out.line(format!("\nManager {:?} sets {all}", held.manager))?;
        managers.push(json!({ "manager": held.manager, "fields": all }));
    }
    out.data(&json!({ "kind": identity.kind, "name": identity.name, "class": class, "fields": fields, "otherManagers": managers }))
}

/// Every value that is not a map or a list with content, with its path.
fn leaves<'v>(value: &'v Value, path: &mut FieldPath, found: &mut Vec<(FieldPath, &'v Value)>) {
    let mut visit = |step: Step, child: &'v Value| {
        path.push(step);
        leaves(child, path, found);
        path.pop();
    };
    match value {
        Value::Object(map) if !map.is_empty() => {
            map.iter().for_each(|(key, child)| visit(Step::Key(key.clone()), child));
        }
        Value::Array(list) if !list.is_empty() => {
            list.iter().enumerate().for_each(|(index, child)| visit(Step::Index(index), child));
        }
        _ => found.push((path.clone(), value)),
    }
}
