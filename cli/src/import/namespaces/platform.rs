//! The namespaces that can move in, with the objects that people keep there.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use kube::ResourceExt;
use nsclass_shared::config::Config;
use nsclass_shared::identity::ObjectIdentity;
use nsclass_shared::names::{CLASS_LABEL, HOME_LABEL, MANAGED_BY_LABEL, MANAGED_LABEL, PUBLISHED_CONFIG_MAPS};
use nsclass_shared::scope::{Selector, WatchedNamespace};
use nsclass_shared::text::counted;
use serde_json::{Value, json};

use super::files::is_literal;
use super::read::Source;
use super::stored::stored;
use crate::applier::{Applier, other_managers};
use crate::managers::{LAST_APPLIED, owners, replaced_by_import};

/// The beginnings of labels by which controllers recognise what they have created.
const OF_CONTROLLERS: [&str; 8] = [
    MANAGED_LABEL,
    "generate.kyverno.io/",
    "hnc.x-k8s.io/inherited-from",
    "capsule.clastix.io/",
    "olm.owner",
    "authz.cluster.cattle.io/",
    "cattle.io/creator",
    "addonmanager.kubernetes.io/mode",
];
/// Kind and name of what Kubernetes and its distributions put into every namespace, apart from `ConfigMap`s.
const PUBLISHED: [[&str; 2]; 2] = [["ServiceAccount", "default"], ["ResourceQuota", "gke-resource-quotas"]];

pub(super) struct Platform {
    pub(super) places: Vec<Place>,
    /// The other selected namespaces, by the end of a sentence that says why they cannot move in.
    pub(super) left_out: BTreeMap<&'static str, Vec<String>>,
    /// Every document with its file, or without files every object that people keep.
    pub(super) manifests: Vec<(ObjectIdentity, Option<String>)>,
    /// The objects that have no namespace, or one without a manifest.
    pub(super) homeless: usize,
    /// The tools from which the items protect their objects.
    pub(super) appliers: BTreeSet<Applier>,
    /// Those of them that count for every object, whatever its metadata says.
    pub(super) assumed: BTreeSet<Applier>,
    /// Whether the objects come from an API server, directly or through a file.
    pub(super) is_live: bool,
}

/// A namespace with its objects.
pub(super) struct Place {
    pub(super) name: String,
    pub(super) namespace: WatchedNamespace,
    /// Each as the API server stores it. `None` if the files do not say what it is.
    pub(super) objects: BTreeMap<ObjectIdentity, Option<Value>>,
    /// The metadata of each, as it was read.
    pub(super) metadata: BTreeMap<ObjectIdentity, Value>,
}

/// An object that an item can reproduce.
pub(super) struct Member<'p> {
    pub(super) identity: &'p ObjectIdentity,
    pub(super) namespace: &'p str,
    pub(super) object: &'p Value,
    /// The keys that its namespace needs for that.
    pub(super) keys: Vec<(String, String)>,
}

impl Platform {
    pub(super) fn new(source: Source, selector: &Selector, class: &str) -> Result<Self> {
        let Source { namespaces, objects, mut manifests } = source;
        let (settings, total) = (Config::default().settings()?, namespaces.len());
        let is_live = namespaces.iter().any(|namespace| namespace.uid().is_some());
        let known: BTreeSet<String> = namespaces.iter().map(ResourceExt::name_any).collect();
        let (mut places, mut reasons) = (BTreeMap::new(), BTreeMap::new());
        for namespace in namespaces {
            let (name, has) = (namespace.name_any(), namespace.labels().get(CLASS_LABEL));
            let remedy = "a new class with this name would change it, so choose another --name";
            ensure!(has.is_none_or(|has| has != class), "namespace {name} has the class {class} already; {remedy}");
            let why = [
                (settings.is_reserved(&name), "reserved"),
                (namespace.metadata.deletion_timestamp.is_some(), "being deleted"),
                (has.is_some() || namespace.labels().contains_key(HOME_LABEL), "with a class label"),
            ];
            match why.into_iter().find(|(applies, _)| *applies) {
                _ if !selector.matches(namespace.labels()) => {}
                Some((_, why)) => drop(reasons.insert(name, why)),
                None => drop(places.insert(
                    name.clone(),
                    Place { name, namespace, objects: BTreeMap::new(), metadata: BTreeMap::new() },
                )),
            }
        }
        // A namespace can have several manifests.
        places.retain(|name, _| !reasons.contains_key(name));
        ensure!(total > 0, "there is no Namespace in the files; to read the directories within a directory, add -R");
        let found = counted(total, "namespace");
        ensure!(!places.is_empty(), "of {found}, none is selected, not reserved, and without a class");
        let has_files = manifests.iter().any(|(_, file)| file.is_some());
        manifests.retain(|(object, file)| file.is_some() || places.contains_key(&object.name));
        let (mut appliers, mut homeless) = (BTreeSet::new(), 0);
        let marks = tracking_marks(&objects);
        for (identity, mut object) in objects {
            let namespace = identity.namespace.clone().unwrap_or_default();
            homeless += usize::from(!known.contains(&namespace));
            let Some(place) = places.get_mut(&namespace).filter(|place| !is_of_controller(&object, place)) else {
                continue;
            };
            appliers.extend(Applier::ALL.into_iter().filter(|applier| applier.tracks(&object["metadata"])));
            manifests.extend((!has_files).then(|| (identity.clone(), None)));
            let metadata = object["metadata"].clone();
            for (map, key) in other_managers(&metadata).flat_map(|(manager, _)| &marks[manager]) {
                object["metadata"].get_mut(map).and_then(Value::as_object_mut).map(|entries| entries.remove(key));
            }
            place.metadata.insert(identity.clone(), metadata);
            let object = (is_live || is_literal(&object)).then(|| stored(&object, &namespace));
            let first = place.objects.entry(identity).or_insert_with(|| object.clone());
            first.take_if(|first| Some(&*first) != object.as_ref());
        }
        let assumed: BTreeSet<_> = [Applier::Flux, Applier::ArgoCd].into_iter().filter(|_| !is_live).collect();
        appliers.extend(&assumed);
        let mut left_out: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for (name, why) in reasons {
            left_out.entry(why).or_default().push(name);
        }
        Ok(Self { places: places.into_values().collect(), left_out, manifests, homeless, appliers, assumed, is_live })
    }

    /// Replaces the tools that were found with those that the user has named.
    pub(super) fn choose(&mut self, appliers: &[Applier]) {
        self.appliers = appliers.iter().copied().collect();
        self.assumed = self.appliers.clone();
    }

    /// Repeats in a patch what applying it would remove: what a client-side apply or an earlier import has set. Files do not
    /// say how they are applied, but Flux never does it on the client.
    pub(super) fn keep_client_side(&self, place: &Place, patch: &mut Value) {
        let (own, replaced) = (json!(place.namespace.metadata), replaced_by_import(&place.namespace));
        let applied = match own["annotations"][LAST_APPLIED].as_str() {
            Some(text) => serde_json::from_str::<Value>(text).unwrap_or_default()["metadata"].clone(),
            None if self.is_live || self.appliers == [Applier::Flux].into() => Value::Null,
            None => own.clone(),
        };
        let goes = |path: &[&str]| {
            !path.iter().fold(&applied, |below, key| &below[key]).is_null()
                || owners(&place.namespace, path).iter().any(|owner| replaced.contains(owner))
        };
        for map in ["labels", "annotations"] {
            for (key, value) in own[map].as_object().into_iter().flatten() {
                if (key == LAST_APPLIED || goes(&[map, key])) && patch["metadata"][map].get(key).is_none() {
                    patch["metadata"][map][key] = value.clone();
                }
            }
        }
        for list in ["finalizers", "ownerReferences"].into_iter().filter(|list| own[list].is_array() && goes(&[list])) {
            patch["metadata"][list] = own[list].clone();
        }
    }
}

/// For each tool that we do not know, the labels and annotations that it has set on all of its objects. It can track them by these.
fn tracking_marks(objects: &[(ObjectIdentity, Value)]) -> BTreeMap<String, BTreeSet<(&'static str, String)>> {
    let mut marks: BTreeMap<String, BTreeSet<_>> = BTreeMap::new();
    for (_, object) in objects {
        let mut own: BTreeMap<&str, BTreeSet<_>> = BTreeMap::new();
        for (manager, fields) in other_managers(&object["metadata"]) {
            for map in ["labels", "annotations"] {
                let keys = fields["f:metadata"][format!("f:{map}")].as_object().into_iter().flatten();
                own.entry(manager)
                    .or_default()
                    .extend(keys.filter_map(|(key, _)| Some((map, key.strip_prefix("f:")?.to_owned()))));
            }
        }
        for (manager, keys) in own {
            marks.entry(manager.to_owned()).or_insert_with(|| keys.clone()).retain(|key| keys.contains(key));
        }
    }
    marks
}

/// Whether a controller owns an object or has created it. An object that is being deleted is not kept by people either.
fn is_of_controller(object: &Value, place: &Place) -> bool {
    let metadata = &object["metadata"];
    let [kind, name] = [&object["kind"], &metadata["name"]].map(|text| text.as_str().unwrap_or_default());
    let mut labels = metadata["labels"].as_object().into_iter().flatten().map(|(key, _)| key);
    let is_openshift = place.namespace.annotations().keys().any(|key| key.starts_with("openshift.io/sa.scc."));
    metadata["ownerReferences"][0].is_object()
        || metadata["deletionTimestamp"].is_string()
        || metadata["labels"][MANAGED_BY_LABEL] == "kyverno"
        || labels.any(|key| OF_CONTROLLERS.iter().any(|start| key.starts_with(start)))
        || PUBLISHED.contains(&[kind, name])
        || (kind == "ConfigMap" && PUBLISHED_CONFIG_MAPS.contains(&name))
        || name.starts_with("system:")
        || (is_openshift && kind == "ServiceAccount" && ["builder", "deployer"].contains(&name))
}
