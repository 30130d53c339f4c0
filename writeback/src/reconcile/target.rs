//! Converts a `GitTarget` for its worker.

use std::sync::Arc;

use kube::ResourceExt;
use nsclass_manifests::{
    folder::BoundRule,
    path::FolderPath,
    plan::{Existing, NewFiles, Policy},
};
use nsclass_shared::{
    api::{ExistingFiles, FileStyle, GitTarget, Permission, Prune as PruneSpec},
    scope::Snapshot,
};

use crate::{
    branch::Assigned,
    change::{Prune, Target, TargetKey},
    merge::{Options, Owner},
    spec::world::RuleId,
};

pub(super) fn key_of(target: &GitTarget) -> TargetKey {
    TargetKey { namespace: target.namespace().unwrap_or_default().into(), name: target.name_any().into() }
}

/// Returns `None` if the namespace is gone, or if the path is invalid, which the conditions report.
pub(super) fn assigned(object: &GitTarget, bound: &[RuleId], scope: &Snapshot) -> Option<Assigned> {
    let name = format!("{}/{}", object.namespace()?, object.name_any());
    let owner = Owner { name, target_uid: object.uid()?, namespace_uid: scope.namespace(&object.namespace()?)?.uid()? };
    Some(Assigned { spec: Arc::new(target(object, bound)?), options: Arc::new(Options::of(&object.spec, owner)) })
}

fn target(object: &GitTarget, bound: &[RuleId]) -> Option<Target> {
    let spec = &object.spec;
    let path = if spec.path == "." { FolderPath::root() } else { FolderPath::new(&spec.path).ok()? };
    let bound_rule = |rule: &RuleId| BoundRule {
        name: rule.to_string(),
        namespaces: rule.namespace().map(|namespace| vec![namespace.into()]),
    };

    Some(Target {
        key: key_of(object),
        generation: object.metadata.generation.unwrap_or_default(),
        path,
        prune: match spec.prune {
            PruneSpec::Never => Prune::Never,
            PruneSpec::OnEvent => Prune::OnEvent,
            PruneSpec::Always => Prune::Always,
        },
        policy: Policy {
            new_files: match spec.new_files {
                FileStyle::Explicit => NewFiles::Explicit,
                FileStyle::Contextual => NewFiles::Contextual,
            },
            existing: match spec.existing {
                ExistingFiles::Preserve => Existing::Preserve,
                ExistingFiles::Explicit => Existing::Explicit,
            },
            new_patches: spec.new_patches == Permission::Allowed,
        },
        overlays: spec.overlays == Permission::Allowed,
        fixed: spec.namespace_context.as_ref().map(|context| context.namespace.as_str().into()),
        rules: bound.iter().map(bound_rule).collect(),
    })
}
