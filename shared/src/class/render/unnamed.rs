//! Which grants can be those of an item whose name cannot be rendered (class.md C36). It keeps only these: otherwise
//! one bad element of a list would keep every grant that the class takes away.

use super::{NAME, name};
use crate::class::parse::{CompiledItem, variables::Variables};

/// Their names, as patterns with `*`.
pub(super) fn possible_names(
    item: &CompiledItem<'_>,
    now: &Variables<'_>,
    last: Option<&Variables<'_>>,
) -> Vec<String> {
    let names: Vec<String> = if item.list().is_none() {
        last.and_then(|last| name(item, last)).into_iter().collect()
    } else {
        let elements =
            [Some(now), last].into_iter().flatten().find_map(|variables| item.list().elements(variables).ok());
        let names = |element: &String| {
            [Some(now), last].into_iter().flatten().find_map(|variables| name(item, &variables.at(Some(element))))
        };
        elements.iter().flatten().filter_map(names).collect()
    };
    if !names.is_empty() || name(item, &now.at(Some("a"))).is_some() {
        return names;
    }
    // The name has never worked here, so an edit may have broken it. What is not a variable has probably stayed.
    let template = item.manifest().at(&NAME).and_then(|name| name.as_text()).map_or("", |name| name);
    let start = template.split("{{").next();
    let end = template.rsplit("}}").next();
    let pattern = format!("{}*{}", start.unwrap_or_default(), end.unwrap_or_default());
    Vec::from_iter((pattern != "*").then_some(pattern))
}
