//! The parts of an object that only some namespaces get (class.md C128): elements of lists with `nsclass.io/when`, and
//! entries of maps with `| optional`.
//!
//! ```yaml
//! egress:
//!   - nsclass.io/when: .Inputs.mail=true # The rule is left out unless this holds.
//!     ports: [{ port: 25 }]
//! ---
//! hard:
//!   pods: "{{ .Inputs.pods | optional }}" # The entry is left out if the input has no value.
//! ```

use super::{Leaf, Repeat, condition::Condition, metadata::is_ours, template::Declarations};
use crate::{
    class::{
        finding::{Finding, ItemRef, Reason},
        path::{FieldPath, Step},
    },
    identity::{Gvk, RBAC_GROUP},
    json::Json,
    names::WHEN_ANNOTATION,
};

/// Without one of these labels, a namespace has no Pod Security level.
pub(in crate::class) const POD_SECURITY_PREFIX: &str = "pod-security.kubernetes.io/";

/// An element of a list with a condition. It is rendered like an element that repeats once or not at all.
#[derive(Debug, Clone)]
pub(in crate::class) struct OptionalElement {
    pub(in crate::class) place: Repeat,
    pub(in crate::class) when: Condition,
}

/// What is known of an item while its optional parts are read.
pub(super) struct PartsReader<'a> {
    pub(in crate::class) item: &'a ItemRef,
    pub(in crate::class) gvk: &'a Gvk,
    pub(in crate::class) manifest: &'a Json<'a>,
    pub(super) declared: &'a Declarations,
}

impl PartsReader<'_> {
    /// The elements at `paths`, which have the key `nsclass.io/when`, or the first mistake in an optional part.
    pub(in crate::class) fn read(
        &self,
        paths: Vec<FieldPath>,
        leaves: &[Leaf],
        repeats: &[Repeat],
    ) -> Result<Vec<OptionalElement>, Finding> {
        for Leaf { path, .. } in leaves.iter().filter(|leaf| leaf.template.is_optional()) {
            self.check_place(path, path)?;
            if !self.may_be_optional(path) {
                let message =
                    "optional works only in data, labels, annotations, and the amounts of a quota or LimitRange";
                return Err(self.error(path, message, "remove it, or use nsclass.io/when in an element of a list"));
            }
        }

        let mut elements = Vec::new();
        for path in paths {
            elements.push(self.read_element(path, repeats)?);
        }
        elements.sort_by(|a, b| a.place.path.cmp(&b.place.path));
        Ok(elements)
    }

    fn read_element(&self, path: FieldPath, repeats: &[Repeat]) -> Result<OptionalElement, Finding> {
        let key = path.key(WHEN_ANNOTATION);
        self.check_place(&path, &key)?;
        if repeats.iter().any(|outer| outer.path != path && path.below(&outer.path).is_some()) {
            let message = "a condition cannot be inside an element that repeats";
            return Err(self.error(&key, message, "write that element once for each case"));
        }

        let text = self.at(key.steps()).and_then(Json::as_text);
        let text =
            text.ok_or_else(|| self.error(&key, "not a string", "write a selector, such as .Inputs.mail=true"))?;
        let when = Condition::parse(self.item, &key, text, self.declared)?;
        Ok(OptionalElement { place: Repeat { path, holders: when.variables().cloned().collect() }, when })
    }

    /// Refuses the places where leaving a part out could widen access.
    fn check_place(&self, part: &FieldPath, reported: &FieldPath) -> Result<(), Finding> {
        let group = &*self.gvk.group;
        let keys = keys(part);
        // The last key of an entry is chosen by the author, and names no field.
        let ends_with_key = matches!(part.steps().last(), Some(Step::Key(_)));
        let fields = if ends_with_key { &keys[..keys.len() - 1] } else { &keys[..] };
        let is_below_field =
            |is_match: fn(&str) -> bool| fields.iter().any(|field| is_match(&field.to_ascii_lowercase()));

        let is_cilium_denial = || {
            is_below_field(|key| key.ends_with("deny") || key.ends_with("requires")) || part.matches(&["specs", "*"])
        };
        let is_calico_denial = || {
            if !part.starts_with(&["spec"]) {
                return false;
            }
            let rule = part.steps().get(..3);
            let action = rule.and_then(|rule| self.at(rule)?.get("action")?.as_text());
            action.is_some_and(|action| !["Allow", "Log"].contains(&&**action))
        };

        let place = if group == RBAC_GROUP {
            "a role or a role binding"
        } else if is_below_field(|key| key.contains("selector") || key == "matchlabels" || key == "matchexpressions") {
            "a selector"
        } else if is_below_field(|key| key.starts_with("except")) {
            "the exceptions of a range"
        } else if keys.last().is_some_and(|key| key.starts_with(POD_SECURITY_PREFIX)) {
            "a Pod Security label"
        } else if (group == "cilium.io" && is_cilium_denial())
            || (group.ends_with("projectcalico.org") && is_calico_denial())
        {
            "a rule that denies"
        } else {
            return Ok(());
        };
        let message = format!("nothing can be left out of {place}, because that could widen access");
        Err(self.error(reported, &message, "write a whole item for each case, with the annotation nsclass.io/when"))
    }

    /// Whether `| optional` is allowed at this path.
    fn may_be_optional(&self, path: &FieldPath) -> bool {
        let is_kind = |kind| self.gvk.group_kind().is("", kind);
        match (&keys(path)[..], path.steps()) {
            (_, [.., Step::Index(_)] | [.., Step::Index(_), _]) => false,
            ([.., "labels" | "annotations", key], _) => !is_ours(key),
            (["data" | "stringData" | "binaryData", _], _) => true,
            (["spec", "hard", _], _) => is_kind("ResourceQuota"),
            (["spec", "limits", _, _], _) => is_kind("LimitRange"),
            _ => false,
        }
    }

    fn at(&self, steps: &[Step]) -> Option<&Json<'_>> {
        steps.iter().try_fold(self.manifest, |value, step| match (step, value) {
            (Step::Key(key), _) => value.get(key),
            (Step::Index(index), Json::List(list)) => list.get(*index),
            (Step::Index(_), _) => None,
        })
    }

    fn error(&self, path: &FieldPath, message: &str, remedy: &str) -> Finding {
        self.item.error(Reason::InvalidManifest, path, message, remedy)
    }
}

fn keys(path: &FieldPath) -> Vec<&str> {
    path.steps().iter().filter_map(|step| if let Step::Key(key) = step { Some(key.as_str()) } else { None }).collect()
}

#[cfg(test)]
mod tests;
