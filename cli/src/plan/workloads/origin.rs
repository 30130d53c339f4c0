//! Which values of a running pod its author wrote, and which it got from a LimitRange.
//!
//! The annotation `kubernetes.io/limit-ranger` names only the defaults that were set last, because each LimitRange overwrites it. The managed
//! fields name all that the author wrote, because the API server records them before admission. But they can be removed, and they do not know
//! a container that admission has added. So both count.

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

/// A request or a limit of a container.
#[derive(Clone, Copy)]
pub(super) struct Field<'a> {
    pub(super) container: &'a str,
    /// `request` or `limit`.
    pub(super) part: &'a str,
    pub(super) resource: &'a str,
}

/// The containers that field managers own, each with its values, such as `("limit", "cpu")`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(from = "Box<RawValue>")]
pub(super) struct Written(Vec<(String, Vec<(&'static str, String)>)>);

impl Written {
    /// Whether a pod got this value as a default. Its annotation looks like
    /// `LimitRanger plugin set: cpu, memory request for container app; cpu limit for init container setup`.
    pub(super) fn is_default(&self, annotation: &str, Field { container, part, resource }: Field<'_>) -> bool {
        let Some(entries) = annotation.strip_prefix("LimitRanger plugin set: ") else { return false };
        let is_annotated = entries.split("; ").filter_map(|entry| entry.split_once(" for ")).any(|(values, place)| {
            // An init container and another container never share a name.
            let (names, of_entry) = values.rsplit_once(' ').unwrap_or_default();
            place.rsplit(' ').next() == Some(container)
                && of_entry == part
                && names.split(", ").any(|it| it == resource)
        });
        let mut owners = self.0.iter().filter(|(name, _)| name == container).peekable();
        let has_owner = owners.peek().is_some();
        is_annotated || (has_owner && !owners.flat_map(|(_, values)| values).any(|it| it.0 == part && it.1 == resource))
    }
}

/// A tenant can write anything there, and one pod must not make the whole list unreadable.
impl From<Box<RawValue>> for Written {
    fn from(text: Box<RawValue>) -> Self {
        let managers: Vec<Value> = serde_json::from_str(text.get()).unwrap_or_default();
        let specs = managers.iter().map(|manager| &manager["fieldsV1"]["f:spec"]);
        let containers =
            specs.flat_map(|spec| entries(&spec["f:containers"]).chain(entries(&spec["f:initContainers"])));
        let read = |(key, container): (&String, &Value)| {
            let name = key.strip_prefix(r#"k:{"name":""#)?.strip_suffix(r#""}"#)?;
            let values = [("request", "f:requests"), ("limit", "f:limits")].into_iter().flat_map(|(part, field)| {
                let resources = entries(&container["f:resources"][field]).filter_map(|(key, _)| key.strip_prefix("f:"));
                resources.map(move |resource| (part, resource.to_owned()))
            });
            Some((name.to_owned(), values.collect()))
        };
        Self(containers.filter_map(read).collect())
    }
}

fn entries(map: &Value) -> impl Iterator<Item = (&String, &Value)> {
    map.as_object().into_iter().flatten()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_str, from_value, json};

    use super::*;

    #[test]
    fn c127_a_default_is_what_the_annotation_names_or_what_nobody_wrote() {
        let app =
            json!({ r#"k:{"name":"app"}"#: { ".": {}, "f:resources": { "f:limits": { ".": {}, "f:cpu": {} } } } });
        let image = json!({ r#"k:{"name":"app"}"#: { "f:image": {} } });
        let managers = [app, image].map(|all| json!({ "fieldsV1": { "f:spec": { "f:containers": all } } }));
        let written: Written = from_value(json!(managers)).unwrap();
        let annotation = "LimitRanger plugin set: cpu, memory request for init container mesh";
        for (container, part, resource, expected) in [
            ("app", "limit", "cpu", false),
            // Another LimitRange has overwritten the annotation.
            ("app", "limit", "memory", true),
            ("app", "request", "cpu", true),
            // Admission has added this container.
            ("mesh", "request", "memory", true),
            ("mesh", "limit", "memory", false),
        ] {
            let field = Field { container, part, resource };
            assert_eq!(written.is_default(annotation, field), expected, "{container} {part} {resource}");
            assert_eq!(Written::default().is_default(annotation, field), expected && container == "mesh");
            assert!(!written.is_default("", field), "a pod without the annotation got no defaults");
        }
    }

    #[test]
    fn c127_managed_fields_that_cannot_be_read_count_as_none() {
        for text in ["null", "[1]", r#"[{"fieldsV1":{"f:spec":{"f:containers":[1e999]}}}]"#] {
            assert_eq!(from_str::<Written>(text).unwrap().0, []);
        }
    }
}
