//! The rights that the controller needs only after an edit (class.md C150): what `nsclass rbac-check` finds for the new
//! classes and not for the old ones, unless a role in the files gives it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use kube::api::DynamicObject;
use nsclass_shared::{class::rights::grant::Spelled, text::first_few};

use super::rights::added_rights;
use crate::{
    commands::plan::{
        change::Input,
        entry::{Entry, FailOn},
        read::files::Files,
    },
    permissions::{
        ClassPermissions, classes::NamedClass, holder::Holder, judge, kinds::ResourceNames, missing_verbs, rules::Rules,
    },
};

/// The classes that need such a right, each with only these rights, and with the new kinds whose resource is unknown.
pub(super) async fn find(input: &Input, files: &Files, resources: &ResourceNames) -> Result<Vec<ClassPermissions>> {
    let stored = &input.cluster.classes;
    let mut changed = input.edit.changed.clone();
    changed.retain(|name, class| stored.get(name).is_none_or(|old| old.data["spec"] != class.data["spec"]));
    if changed.is_empty() {
        return Ok(Vec::new());
    }

    let old = needs(stored, resources, &Holder::Rules(Rules::default())).await?;
    let old_rights: BTreeSet<&Spelled> =
        old.iter().flat_map(|class| &class.requirements).map(|old| &old.right).collect();
    let was_needed = |right: &Spelled| {
        old_rights.contains(right) || old_rights.contains(&Spelled { namespace: None, name: None, ..right.clone() })
    };

    let mut new = needs(&changed, resources, &added_rights(&files.rbac(), &input.environment.settings.config)).await?;
    for class in &mut new {
        class.requirements.retain(|needed| !needed.is_granted && !was_needed(&needed.right));
        class.unknown.retain(|kind| old.iter().all(|old| !old.unknown.contains(kind)));
    }
    new.retain(|class| !class.is_fine(false));
    Ok(new)
}

/// A class that cannot be read is reported elsewhere.
async fn needs(
    classes: &BTreeMap<String, DynamicObject>,
    resources: &ResourceNames,
    holder: &Holder,
) -> Result<Vec<ClassPermissions>> {
    let readable = classes.iter().filter_map(|(name, class)| NamedClass::of(name, class.data["spec"].clone()).ok());
    judge(&readable.collect::<Vec<_>>(), resources, holder).await
}

/// What a pass depends on if nobody has been asked about these rights. `remedy` says how to give them.
pub(super) fn condition(classes: &[ClassPermissions], remedy: &str) -> Option<Entry> {
    let mut rights = BTreeSet::new();
    for class in classes {
        let by_resource = missing_verbs(class).into_iter();
        rights.extend(by_resource.map(|(resource, missing)| format!("{} {resource}", missing.verbs.join(", "))));
        rights.extend(class.unknown.iter().map(|kind| format!("those for the kind {kind}")));
    }
    if rights.is_empty() {
        return None;
    }
    Some(depending(format!("the controller needs new rights ({}); {remedy}", first_few(rights, "; "))))
}

pub(super) fn unknown(error: &anyhow::Error) -> Entry {
    depending(format!("the controller may need new rights, which could not be checked: {error:#}"))
}

fn depending(words: String) -> Entry {
    Entry::assumed(&[FailOn::Blocked, FailOn::Losses], "the controller has the new rights", words)
}
