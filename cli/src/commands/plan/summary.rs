//! The lines that sum a plan up: by object, and by subject (class.md C86).

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use nsclass_shared::text::{counted, few, first_few};

use super::effects::{Effects, Group, Permissions};
use crate::{
    alike::{MAX_VALUES, places, rarest_first},
    commands::plan::findings::{
        access::{Access, Direction, LeftBehind, Orphan, Shift},
        effect::{Action, Change, NAMESPACES, TEAMS, WrongOrder},
        protection::PermissionShift,
    },
    guardrails::grant::Grant,
};

/// The most verbs and resources in a sentence. JSON has all of them under `permissions`.
const MAX_PERMISSION_WORDS: usize = 30;

/// The name of a changed object, for people.
pub(crate) fn object(change: &Change) -> &str {
    if change.object.starts_with("Namespace {{") { "The Namespace itself" } else { &change.object }
}

/// What happens to an object, after its name.
pub(crate) fn verb(change: &Change) -> &'static str {
    match change.action {
        _ if change.recreated => "is deleted and created again",
        _ if change.possibly_recreated => "changes, and may be deleted and created again",
        Action::Create => "is new",
        Action::Update => "changes",
        Action::Adopt if change.fields == Some(0) => "is taken over",
        Action::Adopt => "is taken over and changes",
        Action::Delete => "is deleted",
        Action::Release => "stays, but is no longer managed",
    }
}

/// What is blocked comes first, then what is deleted, then the rest by its number of namespaces.
pub(crate) fn by_object(effects: &Effects, text: fn(&str) -> String) -> Vec<String> {
    let mut objects = BTreeMap::<_, Vec<&str>>::new();
    let mut blocked = Vec::new();
    let stays = |change: &Change| change.action != Action::Delete && !change.recreated;
    for group in &effects.groups {
        let changes = group.effect.all_changes().map(|change| (stays(change), object(change), verb(change)));
        for change in changes.collect::<BTreeSet<_>>() {
            objects.entry(change).or_default().extend(group.namespaces.iter().map(String::as_str));
        }
        if group.effect.is_blocked() {
            blocked.extend(group.namespaces.iter().map(String::as_str));
        }
    }

    let mut objects = Vec::from_iter(objects);
    objects.sort_by_key(|((stays, ..), namespaces)| (*stays, Reverse(namespaces.len())));

    let mut lines = Vec::new();
    if !blocked.is_empty() {
        lines.push(format!("something is blocked in {}", places(&blocked)));
    }
    for ((_, object, verb), namespaces) in objects {
        lines.push(format!("{} {verb} in {}", text(object), places(&namespaces)));
    }
    lines
}

/// Gains and losses take turns, the widest first, so that a shortened list has both. Unless `all` are wanted, the subjects
/// that get or lose one role in a few namespaces each share a line.
pub(crate) fn access(effects: &Effects, all: bool, text: fn(&str) -> String) -> Vec<String> {
    let mut by_role = BTreeMap::<_, Vec<&Access>>::new();
    for access in &effects.access {
        by_role
            .entry((access.shift.change, &access.shift.grant.role, access.shift.until_rollout))
            .or_default()
            .push(access);
    }

    let mut entries = Vec::new();
    for ((change, ..), of_role) in by_role {
        let namespaces: BTreeSet<&String> = of_role.iter().flat_map(|access| &access.namespaces).collect();
        let is_narrow =
            |access: &&Access| !access.namespaces.is_empty() && access.namespaces.len() * 2 < namespaces.len();
        let (narrow, mut single): (Vec<_>, Vec<_>) = of_role.into_iter().partition(is_narrow);
        if all || narrow.len() <= MAX_VALUES {
            single.extend(narrow);
        } else {
            entries.push((change, Reverse(namespaces.len()), None, shifts_of_one_role(&narrow, text)));
        }
        entries.extend(
            single
                .into_iter()
                .map(|access| (change, Reverse(access.namespaces.len()), Some(&access.shift), shift(access, text))),
        );
    }
    entries.sort();
    let gain_count = entries.partition_point(|(change, ..)| *change == Direction::Gains);

    // Sort by the rank that an entry has among the gains, or among the losses.
    let mut entries: Vec<_> = entries.into_iter().enumerate().collect();
    entries.sort_by_key(|(index, _)| index.checked_sub(gain_count).unwrap_or(*index));

    let left_behind = effects.left_behind.iter().map(|LeftBehind { orphan: Orphan { object, grant }, namespaces }| {
        let [subject, role, object] = [&grant.subject, &grant.role, object].map(|words| text(words));
        format!("{subject} keeps {role} in {}, through {object}, which is no longer managed", places(namespaces))
    });
    let shifts = entries.into_iter().map(|(_, (.., line))| line);
    shifts.chain(lost_on_resume(effects, text)).chain(left_behind).collect()
}

fn shifts_of_one_role(shifts: &[&Access], text: fn(&str) -> String) -> String {
    let Shift { change, grant, until_rollout } = &shifts[0].shift;
    let verb = if *change == Direction::Gains { "gain" } else { "lose" };
    let until = if *until_rollout { ", until the rollout arrives" } else { "" };
    let subjects =
        shifts.iter().map(|access| (access.shift.grant.subject.as_str(), Vec::from_iter(&access.namespaces))).collect();
    text(&format!("{} subjects {verb} {}{until}: {}", shifts.len(), grant.role, rarest_first(subjects, str::to_owned)))
}

pub(crate) fn shift(access: &Access, text: fn(&str) -> String) -> String {
    let Access { shift: Shift { change, grant, until_rollout }, namespaces } = access;
    let verb = if *change == Direction::Gains { "gains" } else { "loses" };
    let until = if *until_rollout { ", until the rollout arrives" } else { "" };
    let place = if namespaces.is_empty() { String::new() } else { format!(" in {}", places(namespaces)) };
    format!("{} {verb} {}{place}{until}", text(&grant.subject), text(&grant.role))
}

pub(crate) fn lost_on_resume(effects: &Effects, text: fn(&str) -> String) -> impl Iterator<Item = String> {
    effects.lost_on_resume.iter().map(move |(Grant { subject, role }, namespaces)| {
        format!("{} loses {} in {}, when the suspension ends", text(subject), text(role), places(namespaces))
    })
}

pub(crate) fn fallen_levels(effects: &Effects) -> impl Iterator<Item = String> {
    effects
        .protection
        .falls
        .iter()
        .map(|(words, namespaces)| format!("{}: {words}", places(&Vec::from_iter(namespaces))))
}

pub(crate) fn lost_limits(effects: &Effects) -> impl Iterator<Item = String> {
    effects
        .protection
        .lost_limits
        .iter()
        .map(|(words, namespaces)| format!("{}: {words}", places(&Vec::from_iter(namespaces))))
}

/// Losses come first, and then the widest.
pub(crate) fn all_permissions(effects: &Effects, text: fn(&str) -> String) -> Vec<String> {
    let mut entries = effects.permissions();
    entries.sort_by_key(|entry| Reverse((entry.shift.change, entry.shift.whole_cluster, entry.namespaces.len())));
    entries.iter().map(|entry| permissions(entry, text)).collect()
}

pub(crate) fn permissions(Permissions { shift, namespaces }: &Permissions, text: fn(&str) -> String) -> String {
    let PermissionShift { change, subject, role, permission, whole_cluster, until_rollout } = shift;
    let verb = if *change == Direction::Gains { "gains" } else { "loses" };
    let place = if *whole_cluster { "the whole cluster".to_owned() } else { places(namespaces) };
    let until = if *until_rollout { ", until the rollout arrives" } else { "" };
    let permission = few(permission.split(", "), MAX_PERMISSION_WORDS, ", ");
    text(&format!("{subject} {verb} {permission} in {place}, because {role} changes{until}"))
}

/// The namespaces that are deleted with all their content.
pub(crate) fn deleted_namespaces(effects: &Effects) -> Vec<String> {
    let mut lines = Vec::new();
    if !effects.expired.is_empty() {
        let names = first_few(&effects.expired, ", ");
        lines.push(format!(
            "{} with all content, because nsclass.io/expires-at is new, has passed or comes earlier: {names}",
            counted(effects.expired.len(), "namespace")
        ));
    }
    let removed = effects.removed_namespaces();
    if !removed.is_empty() {
        lines.push(format!(
            "{} with all content would be deleted, if your tool prunes Namespaces that leave the files",
            places(removed)
        ));
    }
    lines
}

/// What else counts as a removal, besides the objects that the groups show as deleted for good.
pub(crate) fn other_removals(effects: &Effects) -> impl Iterator<Item = String> {
    let mut lines: Vec<String> = recreations(effects).collect();
    lines.extend(kept_objects(effects));

    if !effects.emptied.is_empty() {
        let emptied = effects.emptied.iter().map(|(object, namespaces)| format!("{object} in {}", places(namespaces)));
        lines.push(format!("all subjects of {}", first_few(emptied, "; ")));
    }
    for (list, names) in &effects.emptied_lists {
        lines.push(format!("all elements of {list} in {}", places(names)));
    }

    if !effects.removed_on_resume.is_empty() {
        lines.push(format!("{}, when the suspension ends", first_few(&effects.removed_on_resume, ", ")));
    }
    lines.extend(interrupted_access(effects));
    lines.extend(effects.wrong_orders.iter().map(|order| wrong_order(effects, order)));
    lines.into_iter()
}

fn kept_objects(effects: &Effects) -> impl Iterator<Item = String> {
    let mut kept = BTreeMap::<_, Vec<&String>>::new();
    for Group { namespaces, effect } in &effects.groups {
        for object in &effect.kept {
            kept.entry((&object.object, object.reason)).or_default().extend(namespaces);
        }
    }
    kept.into_iter().map(|((object, reason), namespaces)| {
        format!("{object} leaves its class in {}, but is kept for now, because {reason}", places(&namespaces))
    })
}

/// The roles that subjects lose until the rollout arrives.
fn interrupted_access(effects: &Effects) -> Option<String> {
    let losses =
        effects.access.iter().filter(|access| access.shift.until_rollout && access.shift.change == Direction::Loses);
    let roles = losses.map(|access| format!("{} in {}", role_of(&access.shift.grant), places(&access.namespaces)));
    let roles = first_few(roles, "; ");
    if roles.is_empty() {
        return None;
    }

    Some(format!(
        "{roles}, until the rollout arrives. Keep the old keys of the namespaces until the rollout has finished"
    ))
}

/// What goes for a moment in this order, and the remedy.
pub(crate) fn wrong_order(effects: &Effects, order: &WrongOrder) -> String {
    let WrongOrder { part, deleted, after, objects, access, .. } = order;
    let is_circular =
        effects.wrong_orders.iter().any(|other| after.contains(&other.part) && other.after.contains(part));
    let is_class = ![NAMESPACES, TEAMS].contains(&part.as_str());
    let remedy = if is_circular && is_class {
        format!("Run nsclass suspend {part}, apply all, then resume it")
    } else {
        format!("First apply {}, in a change of its own", after.join(", then "))
    };

    let part = if is_class { format!("NamespaceClass {part} is") } else { format!("{part} are") };
    let done = if *deleted { "deleted" } else { "applied" };
    let lost = objects.iter().cloned().chain(access.iter().map(role_of));
    format!("{}, if {part} {done} first. {remedy}", first_few(lost, ", "))
}

fn recreations(effects: &Effects) -> impl Iterator<Item = String> {
    let mut objects = BTreeMap::<_, Vec<&String>>::new();
    for Group { namespaces, effect } in &effects.groups {
        for change in effect.changes.iter().filter(|change| change.recreated || change.possibly_recreated) {
            objects.entry((change.possibly_recreated, &change.object)).or_default().extend(namespaces);
        }
    }
    objects.into_iter().map(|((is_uncertain, object), namespaces)| {
        let places = places(&namespaces);
        if is_uncertain {
            let cause = "the removal of a field could not be tried, and that field may be immutable";
            return format!("{object} may be deleted and created again in {places}, because {cause}");
        }
        format!("{object} is deleted and created again in {places}, because an immutable field changes")
    })
}

fn role_of(Grant { subject, role }: &Grant) -> String {
    format!("{role} of {subject}")
}

/// The last line of a plan with changes.
pub(crate) fn totals(effects: &Effects) -> String {
    let sum = |count: &dyn Fn(&Group) -> usize| {
        effects.groups.iter().map(|group| count(group) * group.namespaces.len()).sum::<usize>()
    };
    let changes = |counts: &dyn Fn(&&Change) -> bool| sum(&|group| group.effect.changes.iter().filter(counts).count());
    let objects = |action| changes(&|change| change.action == action && !change.recreated);

    let counts = [
        (objects(Action::Create), "object", "to create"),
        (objects(Action::Update), "object", "to change"),
        (changes(&|change| change.recreated), "object", "to recreate"),
        (objects(Action::Adopt), "object", "to take over"),
        (objects(Action::Release), "object", "to release"),
        (objects(Action::Delete), "object", "to delete"),
        (sum(&|group| group.effect.kept.len()), "object", "kept for now"),
        (effects.expired.len() + effects.removed_namespaces().len(), "namespace", "to delete"),
        (sum(&|group| usize::from(group.effect.is_blocked())), "namespace", "blocked"),
    ];
    let counts: Vec<String> = counts
        .iter()
        .filter(|(count, ..)| *count > 0)
        .map(|(count, noun, what)| format!("{} {what}", counted(*count, noun)))
        .collect();
    let counts = if counts.is_empty() { "no change in the end".to_owned() } else { counts.join(", ") };

    let names: BTreeSet<&String> = effects
        .groups
        .iter()
        .flat_map(|group| &group.namespaces)
        .chain(&effects.expired)
        .chain(effects.removed_namespaces())
        .collect();
    format!("Total for {}: {counts}.", counted(names.len(), "namespace"))
}
