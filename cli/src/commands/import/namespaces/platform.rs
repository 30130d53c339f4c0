//! Chooses the namespaces and objects from which `nsclass import namespaces` derives a class.
//!
//! - A **place** is a namespace that can get the new class, with the objects that people maintain there. Objects that
//!   Kubernetes or a controller has created are ignored.
//! - The **platform** is all places together.
//! - An **applier** is a tool that applies the objects today: Flux, Argo CD or Helm.
//! - **Tracking marks** are the labels and annotations by which an unknown tool may recognise its objects. They are
//!   removed, so that the class does not copy them.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use kube::ResourceExt;
use nsclass_shared::{
    config::Config,
    identity::ObjectIdentity,
    names::{CLASS_LABEL, HOME_LABEL, MANAGED_BY_LABEL, PUBLISHED_CONFIG_MAPS},
    scope::{Selector, WatchedNamespace},
    text::counted,
};
use serde_json::Value;

use super::{
    files::is_literal,
    keys::is_of_controller,
    origins::{self, Origins},
    read::Source,
    stored::stored,
};
use crate::applier::{Applier, other_managers};

/// Kind and name of what Kubernetes and its distributions put into every namespace, apart from `ConfigMap`s.
const BUILT_IN_OBJECTS: [[&str; 2]; 2] = [["ServiceAccount", "default"], ["ResourceQuota", "gke-resource-quotas"]];

/// The tracking marks of each field manager. A mark is `labels` or `annotations`, and a key in that map.
type TrackingMarks = BTreeMap<String, BTreeSet<(&'static str, String)>>;

/// Everything that the import works on.
pub(super) struct Platform {
    pub(super) places: Vec<Place>,
    /// The selector that has chosen them.
    pub(super) selector: Selector,
    /// The labels and annotations of their Namespaces that can become inputs.
    pub(super) origins: Origins,
    /// The selected namespaces that cannot get the class, grouped by the reason, such as "being deleted".
    pub(super) left_out: BTreeMap<&'static str, Vec<String>>,
    /// Every document of the input, with its file. If the input is a cluster: the places and their objects.
    pub(super) manifests: Vec<(ObjectIdentity, Option<String>)>,
    /// The number of objects that name no namespace, or whose Namespace is not in the input.
    pub(super) homeless: usize,
    /// The tools that must not prune the objects once the class has adopted them.
    pub(super) appliers: BTreeSet<Applier>,
    /// Tools that are assumed to manage every object.
    pub(super) assumed: BTreeSet<Applier>,
    /// Whether the objects come from an API server, directly or through a file.
    pub(super) is_live: bool,
}

/// A namespace that can get the class, with its objects.
pub(super) struct Place {
    pub(super) name: String,
    pub(super) namespace: WatchedNamespace,
    /// The value of each input that can come from a label or an annotation of the Namespace, by guarded key.
    pub(super) values: BTreeMap<String, String>,
    /// Each object as the API server stores it. `None` if the content is unknown: the manifest is encrypted or has
    /// variables, or two manifests of the object disagree.
    pub(super) objects: BTreeMap<ObjectIdentity, Option<Value>>,
    /// The metadata of each object as it was read, including the tracking marks.
    pub(super) metadata: BTreeMap<ObjectIdentity, Value>,
    /// The objects that need an override.
    pub(super) conformed: BTreeMap<ObjectIdentity, Conformed>,
}

/// A quota or a LimitRange as its item would give it, and the override that makes it what it is.
pub(super) struct Conformed {
    pub(super) object: Value,
    pub(super) key: String,
    pub(super) entries: String,
}

/// An object that an item of the new class can reproduce.
pub(super) struct Member<'p> {
    pub(super) identity: &'p ObjectIdentity,
    pub(super) namespace: &'p str,
    pub(super) place: &'p Place,
    pub(super) object: &'p Value,
    /// The keys and values that the namespace needs, so that the item renders this object.
    pub(super) keys: Vec<(String, String)>,
}

impl Platform {
    /// Takes the namespaces of `source` that match `selector`, with their objects. `class` is the name of the new
    /// class.
    pub(super) fn new(source: Source, selector: &Selector, class: &str) -> Result<Self> {
        let Source { namespaces, objects, mut manifests } = source;
        let is_live = namespaces.iter().any(|namespace| namespace.uid().is_some());
        let all_namespaces: BTreeSet<String> = namespaces.iter().map(ResourceExt::name_any).collect();
        let Selection { mut places, left_out } = select_namespaces(namespaces, selector, class)?;

        let origins = origins::find(&places.values().map(|place| &place.namespace).collect::<Vec<_>>());
        for place in places.values_mut() {
            place.values = origins::values(&origins, &place.namespace);
        }

        let has_files = manifests.iter().any(|(_, file)| file.is_some());
        manifests.retain(|(object, file)| file.is_some() || places.contains_key(&object.name));

        // Manifests that were never applied do not show which tool applies them.
        let assumed = if is_live { BTreeSet::new() } else { BTreeSet::from([Applier::Flux, Applier::ArgoCd]) };
        let mut appliers = assumed.clone();
        let mut homeless = 0;
        let marks = tracking_marks(&objects);
        for (identity, object) in objects {
            let namespace = identity.namespace.clone().unwrap_or_default();
            if !all_namespaces.contains(&namespace) {
                homeless += 1;
            }
            let Some(place) = places.get_mut(&namespace) else { continue };
            if is_ignored(&object, place) {
                continue;
            }

            appliers.extend(Applier::ALL.into_iter().filter(|applier| applier.tracks(&object["metadata"])));
            if !has_files {
                manifests.push((identity.clone(), None));
            }
            place.add_object(identity, object, &marks, is_live);
        }

        let places = places.into_values().collect();
        let selector = selector.clone();
        Ok(Self { places, selector, origins, left_out, manifests, homeless, appliers, assumed, is_live })
    }

    /// Replaces the tools that were found with the tools that the user has named.
    pub(super) fn choose(&mut self, appliers: &[Applier]) {
        self.appliers = appliers.iter().copied().collect();
        self.assumed = self.appliers.clone();
    }
}

impl Place {
    fn add_object(&mut self, identity: ObjectIdentity, mut object: Value, marks: &TrackingMarks, is_live: bool) {
        let metadata = object["metadata"].clone();
        for (manager, _) in other_managers(&metadata) {
            for (map, key) in &marks[manager] {
                if let Some(entries) = object["metadata"].get_mut(map).and_then(Value::as_object_mut) {
                    entries.remove(key);
                }
            }
        }
        self.metadata.insert(identity.clone(), metadata);

        let content = if is_live || is_literal(&object) { Some(stored(&object, &self.name)) } else { None };
        let recorded = self.objects.entry(identity).or_insert_with(|| content.clone());
        if *recorded != content {
            // An earlier manifest of the same object disagrees with this manifest.
            *recorded = None;
        }
    }
}

/// The namespaces that match the selector.
struct Selection {
    /// The namespaces that can get the class, by name. They have no objects yet.
    places: BTreeMap<String, Place>,
    /// The names of the other namespaces, grouped by the reason.
    left_out: BTreeMap<&'static str, Vec<String>>,
}

/// Fails if no namespace can get the class, or if any namespace has a class of this name already.
fn select_namespaces(namespaces: Vec<WatchedNamespace>, selector: &Selector, class: &str) -> Result<Selection> {
    let settings = Config::default().settings()?;
    let total = namespaces.len();
    ensure!(total > 0, "there is no Namespace in the files; to read the directories within a directory, add -R");

    let mut places = BTreeMap::new();
    let mut reasons = BTreeMap::new();
    for namespace in namespaces {
        let name = namespace.name_any();
        let class_label = namespace.labels().get(CLASS_LABEL);
        let remedy = "a new class with this name would change it, so choose another --name";
        ensure!(
            class_label.is_none_or(|label| label != class),
            "namespace {name} has the class {class} already; {remedy}"
        );
        if !selector.matches(namespace.labels()) {
            continue;
        }

        if settings.is_reserved(&name) {
            reasons.insert(name, "reserved");
        } else if namespace.metadata.deletion_timestamp.is_some() {
            reasons.insert(name, "being deleted");
        } else if class_label.is_some() || namespace.labels().contains_key(HOME_LABEL) {
            reasons.insert(name, "with a class label");
        } else {
            let place = Place {
                name,
                namespace,
                values: BTreeMap::new(),
                objects: BTreeMap::new(),
                metadata: BTreeMap::new(),
                conformed: BTreeMap::new(),
            };
            places.insert(place.name.clone(), place);
        }
    }

    // A namespace can have several manifests. It is left out if any of them gives a reason.
    places.retain(|name, _| !reasons.contains_key(name));
    let found = counted(total, "namespace");
    ensure!(
        !places.is_empty(),
        "found {found}, but none can get the class; a namespace is left out if it does not match the selector, is \
         reserved, is being deleted, or has a class already"
    );

    let mut left_out: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for (name, reason) in reasons {
        left_out.entry(reason).or_default().push(name);
    }
    Ok(Selection { places, left_out })
}

/// For each unknown tool, finds the labels and annotations that the tool has set on all of its objects.
fn tracking_marks(objects: &[(ObjectIdentity, Value)]) -> TrackingMarks {
    let mut marks = TrackingMarks::new();
    for (_, object) in objects {
        for (manager, keys) in keys_by_manager(&object["metadata"]) {
            let common_keys = marks.entry(manager.to_owned()).or_insert_with(|| keys.clone());
            common_keys.retain(|key| keys.contains(key));
        }
    }
    marks
}

/// The labels and annotations that each unknown tool has set on one object, according to `managedFields`.
fn keys_by_manager(metadata: &Value) -> BTreeMap<&str, BTreeSet<(&'static str, String)>> {
    let mut by_manager: BTreeMap<&str, BTreeSet<_>> = BTreeMap::new();
    for (manager, fields) in other_managers(metadata) {
        let keys = by_manager.entry(manager).or_default();
        for map in ["labels", "annotations"] {
            let Some(owned) = fields["f:metadata"][format!("f:{map}")].as_object() else { continue };
            for key in owned.keys().filter_map(|field| field.strip_prefix("f:")) {
                keys.insert((map, key.to_owned()));
            }
        }
    }
    by_manager
}

/// Whether the object is being deleted, or comes from a controller or from Kubernetes itself.
fn is_ignored(object: &Value, place: &Place) -> bool {
    let metadata = &object["metadata"];
    let is_being_deleted = metadata["deletionTimestamp"].is_string();

    let mut labels = metadata["labels"].as_object().into_iter().flatten().map(|(key, _)| key);
    let is_from_controller = metadata["ownerReferences"][0].is_object()
        || metadata["labels"][MANAGED_BY_LABEL] == "kyverno"
        || labels.any(|key| is_of_controller(key));

    let kind = object["kind"].as_str().unwrap_or_default();
    let name = metadata["name"].as_str().unwrap_or_default();
    let is_openshift = place.namespace.annotations().keys().any(|key| key.starts_with("openshift.io/sa.scc."));
    let is_built_in = BUILT_IN_OBJECTS.contains(&[kind, name])
        || (kind == "ConfigMap" && PUBLISHED_CONFIG_MAPS.contains(&name))
        || name.starts_with("system:")
        || (is_openshift && kind == "ServiceAccount" && ["builder", "deployer"].contains(&name));

    is_being_deleted || is_from_controller || is_built_in
}
