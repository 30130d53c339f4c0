//! What the user must do before the old manifests of adopted objects are removed (class.md C94).

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::{
    identity::ObjectIdentity,
    text::{counted, first_few},
};
use serde_json::Value;

use super::{Applier, has_options, managers, other_managers};

const HELM_STEP: &str = "the annotation helm.sh/resource-policy: keep in the chart, and upgrade the release first";

/// What another tool does to an object once its manifest is gone, the worst first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    HelmHoldsNamespace,
    Deletes(Applier),
    Unknown(String),
    Kubectl,
    /// The live object and its item differ in an annotation. Holds the tool, the key, and the item's value.
    OwnValue(Applier, &'static str, String),
    OutOfSync,
    Protected(Applier),
}

/// The steps that hand objects over from other tools, each with the objects that need it.
#[derive(Default)]
pub(crate) struct Handover(BTreeMap<Step, BTreeSet<String>>);

impl Handover {
    /// Adds an object, given its metadata and that of its item. The `assumed` tools count without any sign of them.
    pub(crate) fn add(&mut self, object: &ObjectIdentity, live: &Value, item: &Value, assumed: &BTreeSet<Applier>) {
        let name = name_of(object);
        let appliers = Applier::ALL.into_iter().filter(|applier| assumed.contains(applier) || applier.tracks(live));
        let unknown_managers = other_managers(live).map(|(manager, _)| Step::Unknown(manager.to_owned()));
        let mut steps: Vec<Step> =
            appliers.flat_map(|applier| steps_for(applier, live, item)).chain(unknown_managers).collect();

        // Other tools apply under the managers of kubectl too.
        let is_applied = managers(live).any(|(manager, _)| ["kubectl", "kubectl-client-side-apply"].contains(&manager));
        if steps.is_empty() && is_applied {
            steps.push(Step::Kubectl);
        }

        for step in steps {
            self.0.entry(step).or_default().insert(name.clone());
        }
    }

    /// Adds an object that no class takes over. Its manifest can stay in Git, but a Helm release goes as a whole.
    pub(crate) fn add_unmanaged(&mut self, object: &ObjectIdentity, live: &Value, assumed: &BTreeSet<Applier>) {
        if assumed.contains(&Applier::Helm) || Applier::Helm.tracks(live) {
            self.0.entry(Step::Deletes(Applier::Helm)).or_default().insert(name_of(object));
        }
    }

    pub(crate) fn add_namespace(&mut self, name: &str, live: &Value, assumed: &BTreeSet<Applier>) {
        if assumed.contains(&Applier::Helm) || Applier::Helm.tracks(live) {
            self.0.entry(Step::HelmHoldsNamespace).or_default().insert(name.to_owned());
        }
    }

    pub(crate) fn merge(&mut self, other: Self) {
        for (step, objects) in other.0 {
            self.0.entry(step).or_default().extend(objects);
        }
    }

    /// Whether an item extends an annotation that its objects have already.
    pub(crate) fn adds_options(&self) -> bool {
        self.0.keys().any(|step| matches!(step, Step::OwnValue(..)))
    }

    /// Each step in words, without a full stop.
    pub(crate) fn steps(&self) -> impl Iterator<Item = String> {
        let annotate = |(key, value): (&str, &str)| format!("give their items the annotation {key}: {value}");
        self.0.iter().map(move |(step, objects)| {
            let count = counted(objects.len(), "object");
            let names = first_few(objects, ", ");

            match step {
                Step::HelmHoldsNamespace => format!(
                    "A Helm release that holds a Namespace deletes it, with everything in it, when the release is \
                     uninstalled ({names}). To prevent that, give the Namespace {HELM_STEP}"
                ),
                Step::Deletes(Applier::Helm) => format!(
                    "Helm deletes {count} when the old manifests are removed ({names}), unless the release says to keep \
                     them. Give them {HELM_STEP}"
                ),
                Step::Deletes(applier) => format!(
                    "{applier} deletes {count} when the old manifests are removed ({names}). To prevent that, {}",
                    annotate(applier.protections()[0])
                ),
                Step::Unknown(manager) => format!(
                    "The field manager {manager} has written {count} ({names}). If that tool deletes objects whose \
                     manifests are removed, turn this off first"
                ),
                Step::Kubectl => format!(
                    "kubectl has applied {count} ({names}). If it runs with --prune, or as part of a tool such as kpt or \
                     Tanka, turn pruning off first"
                ),
                Step::OwnValue(applier, key, value) => format!(
                    "{applier} can restore another value of {key} in {count} ({names}), which ends their protection. \
                     Set it to {value} in the old manifests first"
                ),
                Step::OutOfSync => format!(
                    "Argo CD stays OutOfSync because of {count} when the old manifests are removed ({names}). To \
                     prevent that, {}",
                    annotate(Applier::ArgoCd.protections()[1])
                ),
                Step::Protected(applier) => {
                    format!("The items protect {count} from {applier}. Keep the old manifests until the class is ready")
                }
            }
        })
    }
}

fn name_of(object: &ObjectIdentity) -> String {
    format!("{} in {}", object.readable(), object.namespace.as_deref().unwrap_or("the cluster"))
}

/// What is left to do for an object with the metadata `live`. Only the metadata of the class's `item` counts as
/// protection, because the next run of the tool can remove other annotations from the object.
fn steps_for(applier: Applier, live: &Value, item: &Value) -> Vec<Step> {
    let mut steps = Vec::new();
    if applier == Applier::Helm {
        steps.push(Step::Deletes(applier));
    }

    for (index, &(key, needed)) in applier.protections().iter().enumerate() {
        let value = item["annotations"][key].as_str().or(item["labels"][key].as_str()).unwrap_or_default();
        if !has_options(value, needed) {
            steps.push(if index == 0 { Step::Deletes(applier) } else { Step::OutOfSync });
        } else if live["annotations"][key].as_str().is_some_and(|own| own != value) {
            steps.push(Step::OwnValue(applier, key, value.to_owned()));
        }
    }

    if steps.is_empty() {
        steps.push(Step::Protected(applier));
    }
    steps
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c94_only_an_item_protects_and_every_tool_gets_its_step() {
        use Applier::{ArgoCd, Flux, Helm};
        let [sync, compare] = [0, 1].map(|index| ArgoCd.protections()[index]);
        let flux = Flux.protections()[0];
        let keep = ("helm.sh/resource-policy", "keep");
        let own = (sync.0, "Replace=true");
        let both = (sync.0, "Replace=true,Prune=false,Delete=false");
        let annotated =
            |all: &[(&str, &str)]| json!({ "annotations": all.iter().copied().collect::<BTreeMap<_, _>>() });
        for (manager, live, item, expected) in [
            ("kustomize-controller", vec![], vec![flux], vec![Step::Protected(Flux)]),
            ("kustomize-controller", vec![flux], vec![sync], vec![Step::Deletes(Flux)]),
            ("argocd-controller", vec![], vec![sync, compare], vec![Step::Protected(ArgoCd)]),
            ("argocd-controller", vec![sync], vec![], vec![Step::Deletes(ArgoCd), Step::OutOfSync]),
            ("argocd-controller", vec![own], vec![both, compare], vec![Step::OwnValue(ArgoCd, sync.0, both.1.into())]),
            ("helm", vec![keep], vec![keep], vec![Step::Deletes(Helm)]),
            ("kapp", vec![], vec![flux], vec![Step::Unknown("kapp".into())]),
            ("kubectl-client-side-apply", vec![], vec![], vec![Step::Kubectl]),
            ("kubectl-create", vec![], vec![], vec![]),
        ] {
            let mut handover = Handover::default();
            let mut live = annotated(&live);
            live["managedFields"] = json!([{ "manager": manager }, { "manager": "quota", "subresource": "status" }]);
            handover.add(&ObjectIdentity::of_namespace("a"), &live, &annotated(&item), &BTreeSet::new());
            assert_eq!(handover.0.into_keys().collect::<Vec<_>>(), expected, "{live}");
        }
    }
}
