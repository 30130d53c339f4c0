//! Adds the content of their sources to the copies in a rendered class.

use std::{collections::BTreeSet, sync::Arc};

use super::{RenderedItems, RenderedObject, Withheld};
use crate::{
    class::{
        finding::Reason,
        parse::copy::{Source, Sources, keys},
        path::FieldPath,
    },
    manifest::Manifest,
    names::FROM_ANNOTATION,
};

impl RenderedItems {
    /// The sources of all copies.
    pub fn sources(&self) -> BTreeSet<Source> {
        let last = self.withheld.iter().filter_map(|withheld| withheld.last.as_ref());
        self.objects.iter().chain(last).filter_map(|object| object.source.clone()).collect()
    }

    /// Adds the content of the sources. A copy whose source cannot be read is withheld, so that an existing one stays.
    pub fn copy(&mut self, sources: &Sources) {
        for object in std::mem::take(&mut self.objects) {
            match copied(object, sources) {
                Ok(object) => self.objects.push(object),
                Err(withheld) => self.withheld.push(*withheld),
            }
        }
        for withheld in &mut self.withheld {
            withheld.last = withheld.last.take().and_then(|last| copied(last, sources).ok());
        }
    }
}

fn copied(mut object: RenderedObject, sources: &Sources) -> Result<RenderedObject, Box<Withheld>> {
    let Some(source) = &object.source else { return Ok(object) };
    let unreadable = |reason: Reason, message: String| {
        let path = FieldPath::of(["metadata", "annotations", FROM_ANNOTATION]);
        object.item.error(reason, &path, message, reason.remedy())
    };
    let content = match (sources.get(source), object.manifest.text(&keys::PATH)) {
        (Some(Ok(content)), None) => Ok(content.clone()),
        (Some(Ok(content)), Some(keys)) => content.only(keys).map(Arc::new).map_err(|missing| {
            let message = format!("{source} has no key {missing}");
            let remedy = "add it there, or correct the annotation";
            object.item.error(Reason::SourceNotFound, &FieldPath::of(keys::PATH), message, remedy)
        }),
        (Some(Err((reason, message))), _) => Err(unreadable(*reason, message.clone())),
        (None, _) => Err(unreadable(Reason::SourceNotFound, format!("{source} was not read"))),
    };
    let finding = match content {
        Ok(content) => {
            content.add_settings(&mut object.manifest);
            object.content = Some(content);
            return Ok(object);
        }
        Err(finding) => finding,
    };
    Err(Box::new(object.withheld(vec![finding])))
}
