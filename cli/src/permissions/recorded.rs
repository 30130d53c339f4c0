//! The permissions for objects that bindings still record, although no class has their kind any more.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use kube::Client;
use nsclass_shared::{
    class::rights::{Verb, grant::Spelled},
    identity::Gvk,
};

use super::{ClassPermissions, NeededPermission, holder::Holder, kinds::ResourceNames};
use crate::{output::print_warning, preview::reader::Reader};

/// What it takes to watch an object, and to delete or release it.
const VERBS: [Verb; 5] = [Verb::Get, Verb::List, Verb::Watch, Verb::Patch, Verb::Delete];

/// Adds the missing permissions to the verdict of each class. With `of_all_classes`, a class that is gone gets a
/// verdict too.
pub(crate) async fn add(
    verdicts: &mut Vec<ClassPermissions>,
    instance: &str,
    of_all_classes: bool,
    client: &Client,
    resources: &ResourceNames,
    holder: &Holder,
) -> Result<()> {
    let required_rights: BTreeSet<Spelled> = verdicts
        .iter()
        .flat_map(|verdict| &verdict.requirements)
        .map(|requirement| requirement.right.clone())
        .collect();
    let checked_classes: BTreeSet<String> = verdicts.iter().map(|verdict| verdict.class.clone()).collect();

    for (gvk, mut classes) in kinds(client, instance).await {
        classes.retain(|class| of_all_classes || checked_classes.contains(class));
        if classes.is_empty() {
            continue;
        }
        let found = resources.find(&gvk).await.unwrap_or_else(|error| {
            print_warning(&format!("the rights for recorded objects of kind {} are not checked: {error}", gvk.kind));
            None
        });
        let Some(resource) = found else { continue };

        for verb in VERBS {
            let right =
                Spelled { group: gvk.group.clone(), resource: resource.clone(), namespace: None, name: None, verb };
            if required_rights.contains(&right) || holder.has(&right).await? {
                continue;
            }

            for class in &classes {
                let purposes = vec!["objects that wait for their removal".to_owned()];
                let permission = NeededPermission { right: right.clone(), purposes, is_granted: false };
                add_requirement(verdicts, class, permission);
            }
        }
    }
    Ok(())
}

/// Adds a permission to the verdict of a class. Creates the verdict if the class has none.
fn add_requirement(verdicts: &mut Vec<ClassPermissions>, class: &str, permission: NeededPermission) {
    if let Some(verdict) = verdicts.iter_mut().find(|verdict| verdict.class == class) {
        verdict.requirements.push(permission);
    } else {
        let requirements = vec![permission];
        verdicts.push(ClassPermissions { class: class.to_owned(), requirements, ..ClassPermissions::default() });
    }
}

/// The recorded kinds, each with the classes that gave its objects.
async fn kinds(client: &Client, instance: &str) -> BTreeMap<Gvk, BTreeSet<String>> {
    let (bindings, _) = Reader::new(client.clone()).bindings(None).await.unwrap_or_else(|error| {
        print_warning(&format!("objects that wait for their removal are not checked: {error}"));
        Default::default()
    });

    let mut kinds: BTreeMap<Gvk, BTreeSet<String>> = BTreeMap::new();
    for binding in bindings.values().filter(|binding| binding.spec.instance == instance) {
        for entry in binding.status.iter().flat_map(|status| &status.inventory) {
            let gvk = Gvk { group: entry.group.clone(), version: entry.version.clone(), kind: entry.kind.clone() };
            let class = [&entry.class, &binding.spec.class_name].into_iter().find(|class| !class.is_empty());
            kinds.entry(gvk).or_default().extend(class.cloned());
        }
    }
    kinds
}
