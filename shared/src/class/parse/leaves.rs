//! Finds the templates in the string values of a manifest. Keys are never templates.
//!
//! Each such string is a [`Leaf`], which stores its whole path. `room` is the number of bytes that further paths may
//! take, so that many templates below long keys cannot fill the memory.

use super::{Leaf, condition};
use crate::{
    class::{
        finding::{Finding, ItemRef, MAX_OF_ITEM, Reason},
        parse::template::{Declarations, OPEN, Template, helm_block},
        path::{FieldPath, Step},
    },
    json::Json,
    names::WHEN_ANNOTATION,
    text::excerpt,
};

/// The templates of a manifest.
#[derive(Default)]
pub(super) struct ItemTemplates {
    pub(in crate::class) leaves: Vec<Leaf>,
    /// The elements of lists that have a condition.
    pub(in crate::class) conditions: Vec<FieldPath>,
    /// Errors in templates, at most one more than are shown.
    pub(in crate::class) findings: Vec<Finding>,
    /// About the first key that has no effect: one that looks like a template, or a condition.
    pub(in crate::class) warning: Option<Finding>,
    /// The number of further errors.
    pub(in crate::class) uncounted: usize,
}

/// Every template in the manifest. Stops when their paths take more than `room`.
pub(super) fn find(item: &ItemRef, manifest: &Json<'_>, declared: &Declarations, room: &mut usize) -> ItemTemplates {
    let mut walk = TemplateWalk { item, declared, path: Vec::new(), room, found: ItemTemplates::default() };
    let is_out_of_room = walk.visit_value(manifest).is_none();
    if is_out_of_room {
        let message = "there are too many variables, or they are nested too deeply";
        let remedy = "use fewer variables, or shorter keys and fewer levels above them";
        walk.found.findings.insert(0, item.error(Reason::RenderFailed, &FieldPath::default(), message, remedy));
    }
    walk.found
}

/// Whether a text contains `{{`.
pub(in crate::class) fn has_open(text: &str) -> bool {
    // Searching for a single byte is much faster, and few texts contain it.
    text.as_bytes().contains(&b'{') && text.contains(OPEN)
}

struct TemplateWalk<'i, 'v> {
    item: &'i ItemRef,
    declared: &'i Declarations,
    /// Borrowed, because only few of the many paths are kept.
    path: Vec<ManifestStep<'v>>,
    room: &'i mut usize,
    found: ItemTemplates,
}

enum ManifestStep<'v> {
    Key(&'v str),
    Index(usize),
}

impl ManifestStep<'_> {
    /// The memory that this step of a path takes.
    fn bytes(&self) -> usize {
        size_of::<Step>() + if let Self::Key(key) = self { key.len() } else { 0 }
    }
}

impl<'v> TemplateWalk<'_, 'v> {
    /// `None` if there is no room left.
    fn visit_value(&mut self, value: &'v Json<'_>) -> Option<()> {
        match value {
            Json::Text(text) if has_open(text) => {
                self.take_room_for_path()?;
                self.parse_template(self.here(), text);
            }
            Json::Map(map) => {
                for (key, inner) in map.iter() {
                    self.path.push(ManifestStep::Key(key));
                    if self.found.warning.is_none() && has_open(key) {
                        self.warn_of_braces(key);
                    }
                    if key == WHEN_ANNOTATION {
                        self.note_condition()?;
                    }
                    self.visit_value(inner)?;
                    self.path.pop();
                }
            }
            Json::List(list) => {
                for (index, inner) in list.iter().enumerate() {
                    self.path.push(ManifestStep::Index(index));
                    self.visit_value(inner)?;
                    self.path.pop();
                }
            }
            _ => {}
        }
        Some(())
    }

    /// Counts the memory of the current path. `None` if there is no room left.
    fn take_room_for_path(&mut self) -> Option<()> {
        let path_bytes = self.path.iter().map(ManifestStep::bytes).sum();
        *self.room = self.room.checked_sub(path_bytes)?;
        Some(())
    }

    /// Warns that the key at the end of the path looks like a template.
    fn warn_of_braces(&mut self, key: &str) {
        // Without the key in its path, the warning fits into what a client shows.
        let message = "a key keeps its braces, because it cannot have variables";
        let mut map = self.here();
        map.pop();
        let remedy = format!("variables work only in values, not in {}", excerpt(key));
        self.found.warning = Some(self.item.warning(Reason::RenderFailed, &map, message, remedy));
    }

    /// Notes the key `nsclass.io/when` at the end of the path. `None` if there is no room left.
    fn note_condition(&mut self) -> Option<()> {
        if let [.., ManifestStep::Index(_), _] = self.path[..] {
            self.take_room_for_path()?;
            let mut element = self.here();
            element.pop();
            self.found.conditions.push(element);
        } else if self.found.warning.is_none() && !self.here().matches(&condition::PATH) {
            let remedy = "move it to the item's annotations, or to an element of a list";
            let message = "a condition has no effect here";
            self.found.warning = Some(self.item.warning(Reason::InvalidManifest, &self.here(), message, remedy));
        }
        Some(())
    }

    fn here(&self) -> FieldPath {
        let mut path = FieldPath::default();
        for step in &self.path {
            path.push(match step {
                ManifestStep::Key(key) => Step::Key((*key).to_owned()),
                ManifestStep::Index(index) => Step::Index(*index),
            });
        }
        path
    }

    fn parse_template(&mut self, path: FieldPath, text: &str) {
        // Templates are not allowed there, which has been reported already.
        if path.matches(&["apiVersion"]) || path.matches(&["kind"]) {
            return;
        }

        match Template::parse_with(text, self.declared) {
            Ok(template) if template.is_typed() && path.starts_with(&["metadata"]) => {
                let message = "metadata values must be strings, not numbers or booleans";
                let finding = self.item.error(Reason::RenderFailed, &path, message, "remove | int or | bool");
                self.found.findings.push(finding);
            }
            Ok(template) => self.found.leaves.push(Leaf { path, template }),
            Err(mistakes) => {
                if let Some((message, remedy)) = helm_block(text)
                    && self.found.findings.len() <= MAX_OF_ITEM
                {
                    self.found.findings.push(self.item.error(Reason::RenderFailed, &path, message, remedy));
                    return;
                }

                let free_slots = (MAX_OF_ITEM + 1).saturating_sub(self.found.findings.len());
                let reported_count = mistakes.len().min(free_slots);
                self.found.uncounted += mistakes.len() - reported_count;
                for mistake in &mistakes[..reported_count] {
                    let finding =
                        self.item.error(Reason::RenderFailed, &path, mistake.to_string(), mistake.remedy(text));
                    self.found.findings.push(finding);
                }
            }
        }
    }
}
