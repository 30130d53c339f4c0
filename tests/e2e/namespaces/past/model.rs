//! What the law expects of one object, from what its class and its team have done.

use std::collections::BTreeMap;

use anyhow::Result;
use kube::api::{ApiResource, GroupVersionKind};
use nsclass_reconcile::live::content::content;
use nsclass_shared::api::Drift;
use serde::Deserialize;
use serde_json::{Value, json};

use super::fields::{self, Fields, get, has, is_element, is_within, overlap, wholes_around};

/// The name of each object.
pub(super) const NAME: &str = "web";

/// The fields with a default that an edit can begin to set.
const DEFAULTED: [&str; 2] = ["spec/replicas", "spec/strategy/type"];

/// The content of `kinds.yaml`.
#[derive(Deserialize)]
pub(super) struct Table {
    pub(super) kinds: Vec<Kind>,
    annotations: Kind,
    pub(super) definitions: BTreeMap<String, [Value; 2]>,
}

#[derive(Deserialize)]
pub(super) struct Kind {
    #[serde(default)]
    resource: String,
    #[serde(default)]
    is_exact: bool,
    pub(super) item: Fields,
    pub(super) edits: Vec<Fields>,
    pub(super) team: Vec<Change>,
}

/// What a team does in one request.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct Change {
    pub(super) sets: Fields,
    pub(super) place: Option<String>,
    #[serde(default)]
    can_block: bool,
    #[serde(default)]
    pub(super) scales: bool,
}

impl Table {
    pub(super) fn read() -> Result<Self> {
        let text = include_str!("kinds.yaml").replace("WEB/", "POD/containers/name=web/");
        let mut table: Self = serde_saphyr::from_str(&text.replace("POD/", "spec/template/spec/"))?;
        for kind in &mut table.kinds {
            kind.item.extend(table.annotations.item.clone());
            kind.edits.extend(table.annotations.edits.clone());
            kind.team.extend(table.annotations.team.clone());
        }
        Ok(table)
    }
}

/// The CRD of a kind whose versions v1 and v2 have these schemas of `spec`.
pub(super) fn definition(group: &str, kind: &str, specs: &[Value; 2]) -> Value {
    let mut definition = nsclass_testkit::served::definition(group, kind);
    let template = definition["spec"]["versions"][0].take();
    let version = |(name, spec): (&str, &Value)| {
        let mut version = template.clone();
        version["name"] = json!(name);
        version["storage"] = json!(name == "v2");
        version["schema"]["openAPIV3Schema"]["properties"] = json!({ "spec": spec });
        if spec["properties"]["replicas"].is_object() {
            let paths = json!({ "specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas" });
            version["subresources"] = json!({ "scale": paths });
        }
        version
    };
    definition["spec"]["versions"] = ["v1", "v2"].into_iter().zip(specs).map(version).collect();
    definition
}

impl Kind {
    pub(super) fn name(&self) -> &str {
        self.item["kind"].as_str().unwrap_or_default()
    }

    pub(super) fn resource(&self) -> ApiResource {
        let api_version = self.item["apiVersion"].as_str().unwrap_or_default();
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk(group, version, self.name()), &self.resource)
    }

    /// A manifest of this kind with these fields.
    pub(super) fn manifest(&self, fields: &Fields) -> Value {
        let mut manifest =
            json!({ "apiVersion": self.item["apiVersion"], "kind": self.name(), "metadata": { "name": NAME } });
        fields::set(&mut manifest, fields);
        manifest
    }

    /// The same as a team would write it, with the team's keys of a Secret as `stringData`.
    pub(super) fn manifest_of_team(&self, fields: &Fields) -> Value {
        let as_text = |(path, value): (&String, &Value)| match path.strip_prefix("data/") {
            Some(key) if self.name() == "Secret" && value == "dGVhbQ==" => (format!("stringData/{key}"), json!("team")),
            _ => (path.clone(), value.clone()),
        };
        self.manifest(&fields.iter().map(as_text).collect())
    }
}

/// A change that the API server has accepted.
#[derive(Debug)]
pub(super) struct Made {
    pub(super) change: Change,
    pub(super) manager: &'static str,
    /// How many edits the class had had.
    pub(super) edits: usize,
    /// The elements of lists that the change has added.
    pub(super) elements: Vec<String>,
}

impl Made {
    fn touches(&self, path: &str) -> bool {
        self.change.sets.keys().chain(&self.change.place).chain(&self.elements).any(|own| overlap(own, path))
    }
}

/// All that has happened to one object.
pub(super) struct Story<'a> {
    pub(super) kind: &'a Kind,
    pub(super) drift: Drift,
    /// The item after each edit. The last is today's.
    pub(super) versions: &'a [Fields],
    pub(super) team: &'a [Made],
    /// The object was restored, or has lost its `managedFields`.
    pub(super) has_lost_our_entry: bool,
    /// The object has refused the first edit, and a restored binding names the first item as the previous one.
    pub(super) is_set_back: bool,
    /// Another manager may have written the whole object, and so hold its defaults.
    pub(super) has_past: bool,
}

impl Story<'_> {
    /// The paths of the team's values that must stay, and that the object lacks.
    pub(super) fn lost(&self, object: &Value) -> Vec<String> {
        let mut lost = Vec::new();
        for made in self.team {
            for (path, value) in &made.change.sets {
                if !value.is_null() && get(object, path) != value && !self.is_given_to_class(made, path) {
                    lost.push(path.clone());
                }
            }
        }
        lost
    }

    /// The paths of the team's values that the last edit has changed. A value that the item had too was the class's.
    /// `was_refused` says whether the object had refused the edit before it.
    pub(super) fn overwritten(&self, before: &Value, after: &Value, was_refused: bool) -> Vec<&str> {
        let earlier = &self.versions[..self.versions.len() - 1];
        // C80 names only what the operator does not hold.
        let is_in_our_entry = |made: &Made, path: &str| {
            self.is_string_data_of_item(made, path) || (was_refused && self.was_dropped_earlier(made, path))
        };
        let values = self
            .team
            .iter()
            .flat_map(|made| made.change.sets.iter().filter(move |(path, _)| !is_in_our_entry(made, path)));
        let is_overwritten = |(path, value): &(&String, &Value)| {
            !value.is_null()
                && get(before, path) == *value
                && get(after, path) != *value
                && !self.goes_after_set_back(path)
                && earlier.iter().all(|item| item.get(*path) != Some(value))
        };
        values.filter(is_overwritten).map(|(path, _)| path.as_str()).collect()
    }

    /// C148: an edit takes a field that it drops into the operator's entry, also if its apply is then refused.
    fn was_dropped_earlier(&self, made: &Made, path: &str) -> bool {
        let [then, .., before, _] = &self.versions[made.edits..] else { return false };
        self.drift == Drift::Repair && then.contains_key(path) && !before.contains_key(path)
    }

    /// The operator still holds a key of its item that a team applies as `stringData`.
    fn is_string_data_of_item(&self, made: &Made, path: &str) -> bool {
        self.drift == Drift::Repair
            && self.kind.name() == "Secret"
            && made.manager != "kubectl-edit"
            && is_within(path, "data")
            && self.versions[made.edits].contains_key(path)
    }

    fn is_given_to_class(&self, made: &Made, path: &str) -> bool {
        if self.goes_after_set_back(path) {
            return true;
        }

        let since = &self.versions[made.edits..];
        // C34: all content of an exact object.
        if self.kind.is_exact && self.drift == Drift::Repair && !is_within(path, "metadata") {
            return true;
        }

        let is_displacing = |item: &Fields| made.change.place.as_ref().is_some_and(|place| has(item, place));
        let is_claimed = match self.drift {
            // C34: a grant is the exception under each setting.
            _ if self.kind.name() == "Role" => since.iter().any(|item| item.contains_key(path)),
            _ if self.kind.name() == "RoleBinding" => {
                path == "subjects" || since.iter().any(|item| item.contains_key(path))
            }
            // C34: no manager is recorded for the first scaling of a custom kind. "Predicted" holds for it.
            _ if self.kind.name() == "Pool" && made.change.scales && !since[0].contains_key(path) => {
                since.iter().any(|item| item.contains_key(path))
            }
            // C34: a field that the team has set first is the class's only if the item has the same value.
            Drift::Repair if self.is_filled_first(made, path) => {
                since.iter().any(|item| item.get(path) == made.change.sets.get(path) || is_displacing(item))
            }
            // C34 and C149: a field of the item, or what displaces one.
            Drift::Repair => since.iter().any(|item| item.contains_key(path) || is_displacing(item)),
            // C34: outside a team's own elements, an equal value of the item is the class's.
            Drift::Report if made.elements.iter().any(|element| is_within(path, element)) => false,
            Drift::Report => since.iter().any(|item| item.get(path) == made.change.sets.get(path)),
            Drift::Ignore => false,
        };
        // An edit that is held off never adds the element around that field, so its undo removes none.
        let is_other_value = |item: &Fields| item.get(path).is_some_and(|value| *value != made.change.sets[path]);
        let holds_off_edit =
            self.drift == Drift::Repair && self.is_filled_first(made, path) && since.iter().any(is_other_value);
        is_claimed || (!holds_off_edit && wholes_around(path).any(|whole| self.goes_with_all_in_it(whole)))
    }

    /// C148: a field of the previous revision goes if no repair has followed. The plan was made before the binding was
    /// restored, so it has another previous revision.
    fn goes_after_set_back(&self, path: &str) -> bool {
        self.drift == Drift::Repair
            && self.is_set_back
            && self.versions[0].contains_key(path)
            && self.versions[1..].iter().any(|item| !item.contains_key(path))
    }

    /// Whether no item had set the field when the team did.
    fn is_filled_first(&self, made: &Made, path: &str) -> bool {
        !self.kind.is_exact && self.versions[..=made.edits].iter().all(|item| !item.contains_key(path))
    }

    /// C148: whether an edit has dropped this element or probe, and it was the class's.
    fn goes_with_all_in_it(&self, whole: &str) -> bool {
        let is_teams = |made: &Made| made.elements.iter().any(|element| element == whole);
        let has_own_value = |item: &Fields| {
            let is_set_by_team = |path| self.team.iter().any(|made| made.touches(path));
            item.keys().any(|path| is_within(path, whole) && !is_set_by_team(path))
        };

        let mut dropping = self.versions.windows(2).filter(|edit| has(&edit[0], whole) && !has(&edit[1], whole));
        dropping.any(|edit| match self.drift {
            Drift::Repair => true,
            _ if self.team.iter().any(is_teams) => false,
            _ => is_element(whole) && has_own_value(&edit[0]),
        })
    }

    /// The paths of the item, now or earlier, at which the object differs from that of a new namespace.
    pub(super) fn not_arrived(&self, object: &Value, new: &Value) -> Vec<String> {
        let repairs = self.drift == Drift::Repair;
        if repairs && self.kind.is_exact && content(object) != content(new) {
            return vec!["its content".to_owned()];
        }

        let today = &self.versions[self.versions.len() - 1];
        let mut paths = Vec::new();
        for path in self.versions.iter().flat_map(Fields::keys) {
            let dropped_whole = wholes_around(path).find(|whole| !has(today, whole));
            paths.push(dropped_whole.unwrap_or(path));
        }
        paths.sort_unstable();
        paths.dedup();

        let is_compared = |path: &&str| match today.get(*path) {
            Some(value) if repairs && !is_empty(value) => true,
            // C148 has this limit.
            wanted if wanted.is_none_or(is_empty) && !repairs && self.has_lost_our_entry => false,
            _ => !self.team.iter().any(|made| made.touches(path)),
        };
        // No entry of `managedFields` holds an empty list with keys, so it is the same as none.
        let is_no_list = |value: &Value| value.is_null() || *value == json!([]);
        let differs = |path: &&str| {
            let found = get(object, path);
            let expected = get(new, path);
            found != expected && !(is_no_list(found) && is_no_list(expected))
        };
        let differing = paths.into_iter().filter(is_compared).filter(differs);
        differing.map(|path| format!("{path} is {}", get(object, path))).collect()
    }

    /// Whether it is enough that the binding or an event names the object. Under `Repair`, that needs a cause: a change
    /// that is not valid beside the item, a manager that keeps its fields (C148), or a field that others had first (C34).
    pub(super) fn may_be_reported(&self) -> bool {
        let is_cause = |made: &Made| made.change.can_block || made.change.scales || made.manager.ends_with("-tool");
        let had_field_first = |made: &Made| {
            let is_contested = |path: &String| self.versions[made.edits..].iter().any(|item| item.contains_key(path));
            let is_new = |path: &String| !self.kind.is_exact && !self.versions[made.edits].contains_key(path);
            made.change.sets.keys().any(|path| is_new(path) && is_contested(path))
        };
        let sets_default = self.versions.iter().any(|item| DEFAULTED.iter().any(|path| item.contains_key(*path)));
        self.drift != Drift::Repair
            || (self.has_past && sets_default)
            || self.team.iter().any(|made| is_cause(made) || had_field_first(made))
    }
}

fn is_empty(value: &Value) -> bool {
    *value == json!({}) || *value == json!([])
}
