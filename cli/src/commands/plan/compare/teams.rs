//! What an edit of a team does not do, and which teams the plan lacks (class.md C156).

use std::collections::{BTreeMap, BTreeSet};

use kube::ResourceExt;
use nsclass_shared::{
    api::InputType,
    class::{
        parse::{
            CompiledClass, CompiledItem,
            list::split_input,
            secret_values::SecretValues,
            team::{Team, has_own_key, team_of},
        },
        render::{gives_access, keys::classes_that_read_keys},
    },
    names::{GUARDED_PREFIX, TEAM_LABEL},
    scope::WatchedNamespace,
    text::{excerpt, first_few},
};

use super::sentences::Sentences;
use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        effects::Remarks,
    },
    preview::classes::{Classes, class_of},
};

pub(super) fn find(cluster: &Cluster, edit: &Edit, [now, next]: [&Classes<'_>; 2]) -> Remarks {
    let edited_classes = edit.classes();
    let is_edited = |class: &String| now.revision_of(class) != next.revision_of(class) || edit.deleted.contains(class);
    let edited_classes: BTreeSet<String> = edited_classes.into_iter().filter(is_edited).collect();

    let [mut notes, mut kept_access, mut blocked, mut unknown] = <[Sentences; 4]>::default();
    let mut classes_of_teams: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for before in cluster.namespaces.iter().filter(|namespace| namespace.metadata.deletion_timestamp.is_none()) {
        let relabelled = edit.relabel(before);
        let after = relabelled.as_ref().unwrap_or(before);
        if team_of(before.labels()).or(team_of(after.labels())).is_none() {
            continue;
        }
        let after = next.labelled(after);
        let binding = cluster.bindings.get(&after.name_any()).map(AsRef::as_ref);
        let version = class_of(&after).map(|class| next.version(class, &after, binding));
        let class = version.as_ref().and_then(|version| version.class()).filter(|_| next.is_in_scope(&after));

        let is_affected =
            relabelled.is_some() || class.is_some_and(|class| next.has_part(class.name(), &edited_classes));
        if let Some(team) = now.teams().unknown(before.labels())
            && is_affected
            && class.is_some_and(CompiledClass::has_inputs)
        {
            unknown.add(
                format!("NamespaceTeam {team} {}, so its values are unknown", next.teams().absence.words()),
                before,
            );
        }

        let Some(name) = team_of(after.labels()) else { continue };
        if edit.deleted_teams.contains(name) && !edit.removed_namespaces.contains(&after.name_any()) {
            let remedy =
                format!("first empty its lists, and then delete the namespace or remove its label {TEAM_LABEL}");
            blocked.add(format!("NamespaceTeam {name} cannot be deleted while a namespace names it; {remedy}"), before);
        }

        let former =
            team_of(before.labels()).filter(|former| *former != name).and_then(|former| now.teams().get(former));
        if let Some((former, class)) = former.zip(class) {
            for input in former.inputs().filter(|input| has_own_key(&*after, input)) {
                let Some(kept) = kept_elements(input, class, [before, &after], [now, next]) else { continue };
                let former = former.name();
                kept_access.add(
                    format!("the own key {GUARDED_PREFIX}{input} keeps {kept} of its former team {former}"),
                    before,
                );
            }
        }

        let Some((name, team)) = edit.teams.get_key_value(name) else { continue };
        classes_of_teams.entry(name).or_default().extend(classes_that_read_keys(after.labels()).map(str::to_owned));
        let Some(class) = class else { continue };
        for input in hidden_inputs(team, class, &after, now) {
            let key = format!("{GUARDED_PREFIX}{input}");
            match kept_elements(input, class, [&after, &after], [now, next]) {
                Some(kept) => kept_access
                    .add(format!("the own key {key} keeps {kept}, which NamespaceTeam {name} removes"), before),
                None => notes.add(format!("the own key {key} hides the edited value of NamespaceTeam {name}"), before),
            }
        }
    }

    let mut notes = notes.with_places();
    let catalog = next.keys().catalog();
    for (name, classes) in &classes_of_teams {
        let classes: Vec<&str> = classes.iter().map(String::as_str).collect();
        notes.extend(catalog.unread_inputs(&edit.teams[*name], &classes).into_iter().map(|unread| unread.words));
    }
    Remarks { notes, losses: kept_access.with_places(), blocked: blocked.with_places(), unknown: unknown.with_places() }
}

/// The edited inputs that the class reads, and for which the namespace has a key.
fn hidden_inputs<'t>(
    team: &'t Team,
    class: &CompiledClass<'_>,
    namespace: &WatchedNamespace,
    now: &'t Classes<'_>,
) -> Vec<&'t str> {
    let mut inputs = team.changed_inputs(now.teams().get(team.name()));
    inputs.retain(|input| has_own_key(namespace, input) && class.input_type(input).is_some());
    inputs
}

/// What the own key has of that which the edit takes out of the input, if an item gives access for it.
fn kept_elements(
    input: &str,
    class: &CompiledClass<'_>,
    [before, namespace]: [&WatchedNamespace; 2],
    [now, next]: [&Classes<'_>; 2],
) -> Option<String> {
    let gives_it =
        |item: &CompiledItem<'_>| gives_access(&item.gvk().group, &item.gvk().kind) && item.reads_input(input);
    class.items().iter().find(|item| gives_it(item))?;

    let elements = |classes: &Classes<'_>, namespace: &WatchedNamespace| -> Option<BTreeSet<String>> {
        let values = class.input_values(&classes.variables(namespace, class));
        let text = values.into_iter().find(|value| value.name == input)?.value;
        let Some(text) = text else { return Some(BTreeSet::new()) };
        let list = if class.input_type(input)? == InputType::List { split_input(&text)? } else { vec![text] };
        Some(list.into_iter().collect())
    };
    let key = format!("{GUARDED_PREFIX}{input}");
    let without_key = |namespace: &WatchedNamespace| {
        let mut namespace = namespace.clone();
        namespace.labels_mut().remove(&key);
        namespace.annotations_mut().remove(&key);
        namespace
    };

    let removed = &elements(now, &without_key(before))? - &elements(next, &without_key(namespace))?;
    let kept = &removed & &elements(next, namespace)?;
    let secrets = SecretValues::of([class], &next.variables(namespace, class));
    (!kept.is_empty()).then(|| secrets.hide(&first_few(kept.iter().map(|element| excerpt(element)), ", ")))
}
