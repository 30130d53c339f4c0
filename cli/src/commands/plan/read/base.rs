//! The input of a plan without a cluster (class.md C134). The files of `--base` stand for a cluster that is at rest.

use std::collections::BTreeSet;

use anyhow::Result;

use super::{Request, adoption, keys, manifests, plain, rest, sides::Sides};
use crate::{
    commands::plan::{
        change::{Edit, Input},
        entry::Entry,
    },
    preview::existing::ExistingObjects,
};

/// The input, and what else the two sides say.
pub(crate) struct Base {
    pub(crate) input: Input,
    pub(crate) sides: Sides,
    pub(crate) gaps: Vec<Entry>,
    pub(crate) removed_namespaces: Vec<String>,
    /// A note about the classes that only the base has.
    pub(crate) pruned: Option<String>,
}

pub(crate) fn read(request: &Request<'_>) -> Result<Base> {
    let sides = Sides::read(request)?;
    let environment = sides.environment(request)?;
    let old_namespaces = sides.base.namespaces()?;
    let new_namespaces = keys::set_in_files(&sides.new.keys, &old_namespaces, sides.new.namespaces()?);
    let mut cluster = rest::settle(sides.base.objects()?, &old_namespaces, &environment);

    cluster.manifests.clone_from(&sides.base.manifests);
    let mut edit = Edit { changed: sides.new.objects()?, manifests: sides.new.manifests.clone(), ..Edit::default() };
    let pruned = edit.prune(&cluster.classes);
    let removed_namespaces = rest::apply_namespaces(&mut cluster, &mut edit, old_namespaces, new_namespaces);
    let removed_keys = manifests::removed(&cluster.namespaces, &edit.namespaces, &environment.settings.guarded);
    let teams = sides.new.teams();
    edit.change_teams(&teams, &environment.teams, &cluster.namespaces);
    edit.prune_teams(&teams, &environment.teams);
    edit.removed_namespaces.extend(removed_namespaces.iter().cloned());
    let mut gaps = plain::add(&sides, &mut cluster, &mut edit);
    gaps.extend(adoption::add(&sides.base, &mut cluster, &edit, &environment)?);

    let input = Input {
        cluster,
        edit,
        environment,
        removed_keys,
        existing: ExistingObjects::new(),
        listed_kinds: BTreeSet::new(),
    };
    Ok(Base { input, sides, gaps, removed_namespaces, pruned })
}
