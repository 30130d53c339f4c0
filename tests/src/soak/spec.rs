//! The random specs of classes.

use std::collections::BTreeMap;

use fastrand::Rng;
use nsclass_testkit::World;
use serde_json::{Value, json};

use super::pool::Item;

pub(super) const CLASSES: usize = 5;
/// The class with `onDelete: Orphan`. It shares no object and no label with the others, because timing decides where it
/// leaves them behind.
pub(super) const ORPHANING: usize = CLASSES - 1;
/// The label of namespaces that `when` reads.
pub(super) const LARGE_LABEL: &str = "var.nsclass.io/large";
/// The label of namespaces that selectors read.
pub(super) const GROUP_LABEL: &str = "var.nsclass.io/group";
/// The prefix of the labels in `namespaceMetadata`.
pub(super) const METADATA_PREFIX: &str = "class.soak.example/";

/// The namespaces that an item is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum When {
    Always,
    Large,
}

/// A mistake in the first item of a class.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Typo {
    Kind,
    Field,
    Name,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Spec {
    pub(super) revision: u32,
    /// Several of them can be for one object.
    pub(super) items: Vec<(Item, When)>,
    /// A class with a higher number, so that there are no circles.
    pub(super) includes: Option<usize>,
    pub(super) labels: BTreeMap<String, String>,
    pub(super) selects: bool,
    pub(super) typo: Option<Typo>,
    pub(super) has_rollout: bool,
}

impl Spec {
    pub(super) fn draw(class: usize, revision: u32, rng: &mut Rng) -> Self {
        let mut spec = Self { revision, selects: rng.bool(), has_rollout: rng.u8(..3) == 0, ..Self::default() };
        let mut keys = vec![class_name(class)];
        if class == ORPHANING {
            spec.items.push((Item::Kept, When::Always));
        } else {
            let pool = Item::ALL.into_iter().filter(|item| *item != Item::Kept);
            let count = rng.usize(2..=5);
            for item in rng.choose_multiple(pool, count) {
                match rng.u8(..4) {
                    0 => spec.items.push((item, When::Large)),
                    1 => spec.items.extend([(item, When::Large), (item, When::Always)]),
                    _ => spec.items.push((item, When::Always)),
                }
            }
            spec.includes = rng.bool().then(|| rng.usize(class + 1..CLASSES));
            keys.push("level".to_owned());
            keys.retain(|_| rng.bool());
        }
        let value = spec.value(class, When::Always);
        spec.labels = keys.iter().map(|key| (format!("{METADATA_PREFIX}{key}"), value.clone())).collect();
        spec
    }

    /// The text by which an object shows which item it is from.
    pub(super) fn value(&self, class: usize, when: When) -> String {
        format!("c{class}-r{}-{when:?}", self.revision)
    }

    pub(super) fn to_json(&self, class: usize, world: &World) -> Value {
        let manifest = |(item, when): &(Item, When)| {
            let mut manifest = item.manifest(&self.value(class, *when));
            if *when == When::Large {
                manifest["metadata"]["annotations"]["nsclass.io/when"] = json!(LARGE_LABEL);
            }
            manifest
        };
        let mut spec = json!({ "resources": self.items.iter().map(manifest).collect::<Value>(), "optOutDelay": "1s" });
        let first = &mut spec["resources"][0];
        match self.typo {
            Some(Typo::Kind) => first["kind"] = json!(first["kind"].as_str().map(str::to_uppercase)),
            Some(Typo::Field) => first["spce"] = json!({}),
            Some(Typo::Name) => first["metadata"]["name"] = json!("{{ .Namespace.Labels.var.nsclass.io/misspelt }}"),
            None => {}
        }
        if let Some(included) = self.includes {
            spec["includes"] = json!([world.name(&class_name(included))]);
        }
        if !self.labels.is_empty() {
            spec["namespaceMetadata"] = json!({ "labels": self.labels });
        }
        if self.selects {
            spec["namespaceSelector"] = json!({ "matchLabels": { GROUP_LABEL: class_name(class) } });
        }
        if self.has_rollout {
            spec["rollout"] = json!({ "steps": [1, "50%"], "pause": "0s" });
        }
        if class == ORPHANING {
            (spec["onDelete"], spec["adoption"]) = (json!("Orphan"), json!("Adopt"));
        }
        spec
    }
}

pub(super) fn class_name(number: usize) -> String {
    format!("c{number}")
}
