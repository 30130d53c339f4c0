//! Finds the values that others have set first, in fields that an edit begins to set (class.md C34).

use nsclass_quantity::nanos;
use serde_json::Value;

use super::{
    entries::{Entries, Entry, HeldField, below, children},
    parts::is_element,
    theirs::{is_empty, is_mark, record_scaling},
};
use crate::live::{fields::PathStep, marks};

/// The fields of other managers for which `manifest` has another value. Those that the class has set before do not count:
/// they are in our entry, or in the `previous` manifest.
///
/// There are none in an object that has lost our entry, as in a restore, because others then hold all of it. Nor are there
/// any if the class only now begins to repair the object, because that asks for all fields of its item.
pub(super) fn set_by_others(live: &Value, manifest: &Value, previous: Option<&Value>) -> Vec<HeldField> {
    let Some(mut entries) = Entries::of(live) else { return Vec::new() };
    if !marks::is_repaired(live) {
        return Vec::new();
    }
    record_scaling(&mut entries, live);

    let mut search = Search { entries: &entries, found: Vec::new() };
    for (entry, fields) in entries.others_at(&[]) {
        search.compare(entry, &[], fields, Values { live, wanted: manifest, previous });
    }
    search.found
}

/// What the object and the two manifests have at one path.
#[derive(Clone, Copy)]
struct Values<'v> {
    live: &'v Value,
    wanted: &'v Value,
    previous: Option<&'v Value>,
}

impl Values<'_> {
    /// `None` unless both the object and the manifest have something there.
    fn at(self, key: &str) -> Option<Self> {
        let step = PathStep::parse(key);
        let previous = self.previous.and_then(|previous| step.of(previous));
        Some(Self { live: step.of(self.live)?, wanted: step.of(self.wanted)?, previous })
    }

    /// The API server stores an amount in a spelling of its own.
    fn differ(self, parent: &[String]) -> bool {
        let is_amount = parent.last().is_some_and(|key| key == "f:limits" || key == "f:requests");
        let is_same_amount = is_amount && nanos(self.live).is_some_and(|amount| Some(amount) == nanos(self.wanted));
        self.live != self.wanted && !is_same_amount
    }
}

struct Search<'e, 'a> {
    entries: &'e Entries<'a>,
    found: Vec<HeldField>,
}

impl Search<'_, '_> {
    fn compare(&mut self, entry: &Entry, parent: &[String], fields: &Value, parent_values: Values<'_>) {
        for (key, fields) in children(fields) {
            let Some(values) = parent_values.at(key) else { continue };
            let path = below(parent, key);
            if is_element(&path) || self.entries.is_container(&path) {
                self.compare(entry, &path, fields, values);
                continue;
            }

            let was_set_by_class = values.previous.is_some() || self.entries.ours.at(&path).is_some() || is_mark(&path);
            if !was_set_by_class && !is_empty(values.live) && values.differ(parent) {
                self.found.push(entry.holding(&path));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use nsclass_shared::names::{DRIFT_ANNOTATION, FIELD_MANAGER};
    use serde_json::json;

    use super::*;

    /// We hold `spec.image`, and a team holds the other fields of this `spec`.
    fn object_with(spec: &Value) -> Value {
        let of_team = json!({ "f:spec": { "f:zone": {}, "f:options": {}, "f:limits": { ".": {}, "f:cpu": {} } } });
        let entries = json!([
            { "manager": FIELD_MANAGER, "operation": "Apply", "fieldsV1": { "f:spec": { "f:image": {} } } },
            { "manager": "team", "operation": "Update", "fieldsV1": of_team },
        ]);
        json!({ "metadata": { "annotations": { DRIFT_ANNOTATION: "Repair" }, "managedFields": entries }, "spec": spec })
    }

    fn conflicts(live: &Value, spec: &Value, previous: Option<&Value>) -> Vec<String> {
        set_by_others(live, &json!({ "spec": spec }), previous).iter().map(HeldField::readable).collect()
    }

    #[test]
    fn c34_only_another_value_in_a_new_field_is_a_conflict() {
        let live = object_with(&json!({ "image": "a", "zone": "south", "options": {}, "limits": { "cpu": "500m" } }));

        assert_eq!(conflicts(&live, &json!({ "image": "b", "zone": "north" }), None), [".spec.zone"]);
        assert_eq!(conflicts(&live, &json!({ "limits": { "cpu": 1, "memory": "1Gi" } }), None), [".spec.limits.cpu"]);

        let harmless = json!({ "zone": "south", "options": { "fast": true }, "limits": { "cpu": 0.5 } });
        assert_eq!(conflicts(&live, &harmless, None), [""; 0]);
    }

    #[test]
    fn c34_a_field_of_the_previous_manifest_is_no_conflict() {
        let live = object_with(&json!({ "zone": "south" }));
        let previous = json!({ "spec": { "zone": "west" } });

        assert_eq!(conflicts(&live, &json!({ "zone": "north" }), Some(&previous)), [""; 0]);
    }

    #[test]
    fn c34_c44_an_object_without_our_entry_has_no_conflict() {
        let mut restored = object_with(&json!({ "zone": "south" }));
        restored["metadata"]["managedFields"][0]["manager"] = json!("velero");

        assert_eq!(conflicts(&restored, &json!({ "zone": "north" }), None), [""; 0]);
    }
}
