//! Finds the permissions that classes need and that the controller lacks, for `rbac-check`, `check` and `plan`.

pub(crate) mod account;
pub(crate) mod classes;
pub(crate) mod holder;
pub(crate) mod kinds;
pub(crate) mod recorded;
pub(crate) mod rules;

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use k8s_openapi::api::rbac::v1::PolicyRule;
use kube::Client;
use nsclass_shared::{
    api::Immutable,
    class::{
        parse::CompiledItem,
        rights::{Object, Verb, grant::Spelled, needed_by_controller},
    },
};

use classes::NamedClass;
use holder::Holder;
use kinds::ResourceNames;

/// A permission that a class needs, the items that need it, and whether the controller has it.
pub(crate) struct NeededPermission {
    pub(crate) right: Spelled,
    pub(crate) purposes: Vec<String>,
    pub(crate) is_granted: bool,
}

/// The permissions that one class needs.
#[derive(Default)]
pub(crate) struct ClassPermissions {
    pub(crate) class: String,
    pub(crate) requirements: Vec<NeededPermission>,
    /// Whether an edit can make the controller list volume claims. That permission is not among the `requirements`,
    /// because the class works without it until a `StatefulSet` must be recreated.
    pub(crate) may_list_volume_claims: bool,
    /// Kinds whose resource is unknown.
    pub(crate) unknown: Vec<String>,
    /// The rules that its roles have today, by namespace. The `ClusterRole` has none.
    pub(crate) existing: BTreeMap<Option<String>, Vec<PolicyRule>>,
}

impl ClassPermissions {
    pub(crate) fn is_fine(&self, will_be_granted: bool) -> bool {
        self.unknown.is_empty() && self.requirements.iter().all(|requirement| will_be_granted || requirement.is_granted)
    }
}

/// The classes of a cluster that need a permission which the account lacks.
pub(crate) async fn classes_without_rights(client: &Client, account: &[String; 2]) -> Result<Vec<String>> {
    let resources = ResourceNames::of_cluster(client);
    let holder = Holder::of_account(client, account.clone());
    let classes = classes::of_cluster(client).await.context("cannot list NamespaceClasses")?;

    let mut names = Vec::new();
    for ClassPermissions { class, requirements, .. } in judge(&classes, &resources, &holder).await? {
        // A controller that holds what a role grants does without `escalate` and `bind`.
        if requirements.iter().any(|needed| !needed.is_granted && !is_grant(&needed.right)) {
            names.push(class);
        }
    }
    Ok(names)
}

/// What the check finds in these specs, as a class and a sentence each. The rights of `added` count too. An unknown
/// kind is only a note, because its CRD can come with the same change.
pub(crate) async fn missing_rights(
    client: &Client,
    instance: &str,
    specs: BTreeMap<String, serde_json::Value>,
    holder: &Holder,
    added: &Holder,
    notes: &mut Vec<String>,
) -> Result<Vec<(String, String)>> {
    let resources = ResourceNames::of_cluster(client);
    let classes = specs.into_iter().map(|(name, spec)| NamedClass::of(&name, spec)).collect::<Result<Vec<_>>>()?;
    let mut verdicts = judge(&classes, &resources, holder).await?;
    recorded::add(&mut verdicts, instance, false, client, &resources, holder).await?;
    let mut missing = Vec::new();
    for mut verdict in verdicts {
        for requirement in &mut verdict.requirements {
            requirement.is_granted |= added.has(&requirement.right).await?;
        }
        notes.extend(verdict.unknown.iter().map(|kind| {
            format!(
                "NamespaceClass {}: the kind {kind} is unknown, so the rights for it are not checked",
                verdict.class
            )
        }));
        missing.extend(describe_missing(&verdict).into_iter().map(|sentence| (verdict.class.clone(), sentence)));
    }
    Ok(missing)
}

/// Finds the permissions that each class needs, and whether the holder has them.
pub(crate) async fn judge(
    classes: &[NamedClass],
    resources: &ResourceNames,
    holder: &Holder,
) -> Result<Vec<ClassPermissions>> {
    let mut verdicts = Vec::new();
    for class in classes {
        verdicts.push(needs(class, resources).await.with_context(|| format!("class {}", class.name))?);
    }
    note_granted(&mut verdicts, holder).await?;
    Ok(verdicts)
}

/// Notes for each permission whether the holder has it. Instead of escalate or bind, the controller could have all
/// permissions that a role grants. That does not count, because these change with the class.
pub(crate) async fn note_granted(verdicts: &mut [ClassPermissions], holder: &Holder) -> Result<()> {
    let needed = verdicts.iter().flat_map(|verdict| &verdict.requirements);
    let granted = holder.granted(needed.map(|needed| &needed.right)).await?;
    for needed in verdicts.iter_mut().flat_map(|verdict| &mut verdict.requirements) {
        needed.is_granted = granted.contains(&needed.right);
    }
    Ok(())
}

/// The permissions that a class needs. None is known to be granted yet.
async fn needs(class: &NamedClass, resources: &ResourceNames) -> Result<ClassPermissions> {
    let mut verdict = ClassPermissions { class: class.name.clone(), ..ClassPermissions::default() };
    for needed in needed_by_controller(&class.compiled) {
        // invariant: the controller only needs permissions for kinds.
        let Object::Kind { gvk, namespace, name } = &needed.right.object else { continue };
        let Some(resource) = resources.find(gvk).await.context("cannot discover the kinds of the API server")? else {
            let kind = gvk.group_kind().to_string();
            if !verdict.unknown.contains(&kind) {
                verdict.unknown.push(kind);
            }
            continue;
        };
        let group = gvk.group.clone();
        let namespace = namespace.clone();
        let name = name.clone();
        let right = Spelled { group, resource, namespace, name, verb: needed.right.verb };
        let purposes = needed.items.into_iter().map(|item| item.label).collect();
        verdict.requirements.push(NeededPermission { right, purposes, is_granted: false });
    }
    verdict.may_list_volume_claims = class.compiled.items().iter().any(recreates_set_with_claims);
    Ok(verdict)
}

/// Before the controller recreates such a `StatefulSet`, it checks that the set owns no volume claim (class.md C48).
fn recreates_set_with_claims(item: &CompiledItem<'_>) -> bool {
    item.gvk().group_kind().is("apps", "StatefulSet")
        && item.settings().immutable == Immutable::Recreate
        && item.manifest().at(&["spec", "volumeClaimTemplates"]).is_some()
}

/// Whether the permission lets its holder grant permissions that it does not have.
fn is_grant(right: &Spelled) -> bool {
    matches!(right.verb, Verb::Escalate | Verb::Bind)
}

/// The missing verbs for a resource, and the items that need them.
#[derive(Default)]
pub(crate) struct MissingVerbs<'a> {
    pub(crate) verbs: Vec<&'a str>,
    items: Vec<&'a str>,
}

/// The permissions that the controller lacks, by their resource.
pub(crate) fn missing_verbs(verdict: &ClassPermissions) -> BTreeMap<String, MissingVerbs<'_>> {
    let mut missing: BTreeMap<String, MissingVerbs<'_>> = BTreeMap::new();
    for requirement in verdict.requirements.iter().filter(|requirement| !requirement.is_granted) {
        let Spelled { group, resource, namespace, name, .. } = &requirement.right;
        let resource = if group.is_empty() { resource.clone() } else { format!("{resource}.{group}") };
        let named = name.as_ref().map_or(resource.clone(), |name| format!("{resource}/{name}"));
        let named = namespace.as_ref().map_or(named.clone(), |namespace| format!("{named} in namespace {namespace}"));
        let MissingVerbs { verbs, items } = missing.entry(named).or_default();
        verbs.extend(requirement.right.verbs());
        for item in &requirement.purposes {
            if !items.contains(&item.as_str()) {
                items.push(item);
            }
        }
    }
    missing
}

/// A sentence for each resource on which the controller lacks a permission.
pub(crate) fn describe_missing(verdict: &ClassPermissions) -> Vec<String> {
    let sentence = |(resource, MissingVerbs { verbs, items })| {
        let purpose = if items.is_empty() { "spec.namespaceSelector".to_owned() } else { items.join(", ") };
        format!("the controller cannot {} {resource}, which is needed for {purpose}", verbs.join(", "))
    };
    missing_verbs(verdict).into_iter().map(sentence).collect()
}
