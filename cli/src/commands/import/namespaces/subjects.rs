//! Guesses the `subjects` of an item: those that every namespace has, and a list for each kind of the others.
//!
//! - The **members** are the role bindings that the item should reproduce, one in each namespace.
//! - A **fixed** subject is in all members, and is written into the item. It can have a pattern, as in
//!   `{{ .Inputs.team }}-devs`. Then nine tenths of the members are enough, and the others are dropped.
//! - The **form** of a subject is the subject without its name, such as `kind: Group`. The item repeats a form for each
//!   name in a **key**: an annotation of the namespace, with a value such as `blue-devs,blue-ops`.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::{class::rights::RBAC_GROUP, identity::GroupKind, names::FOR_EACH_ANNOTATION};
use serde_json::{Value, json};

use super::{
    keys::reference,
    patterns,
    platform::{Member, Place},
    votes::{FEWEST_FOR_FIXED, NAME, elect, literal, spellings},
};

/// The subjects of a member that the item does not give yet, and its namespace.
type List<'p> = (&'p [Value], &'p Place);

/// An end of a list of subjects. Fixed subjects are taken off the ends, because their order must stay.
#[derive(Clone, Copy)]
enum End {
    Front,
    Back,
}

impl End {
    /// The subject at this end, and the others.
    fn split(self, subjects: &[Value]) -> Option<(&Value, &[Value])> {
        match self {
            Self::Front => subjects.split_first(),
            Self::Back => subjects.split_last(),
        }
    }
}

pub(super) fn has_subjects(kind: &GroupKind) -> bool {
    kind.is(RBAC_GROUP, "RoleBinding")
}

/// The elements of `subjects`. Members get the keys that `new_key` names. A member whose subjects have another order,
/// or a rare kind, gets keys that do not give its subjects, and the proof finds that.
pub(super) fn elements(members: &mut Vec<Member<'_>>, mut new_key: impl FnMut(&str) -> String) -> Value {
    let mut lists: Vec<List<'_>> = members
        .iter()
        .map(|member| (member.object["subjects"].as_array().map_or(&[][..], Vec::as_slice), member.place))
        .collect();

    let mut elements = Vec::new();
    let mut trailing_subjects = Vec::new();
    while let Some((end, subject)) = take_fixed_subject(&mut lists) {
        match end {
            End::Front => elements.push(subject),
            End::Back => trailing_subjects.insert(0, subject),
        }
    }
    let remaining: BTreeSet<&str> = lists.iter().map(|(_, place)| place.name.as_str()).collect();
    members.retain(|member| remaining.contains(member.namespace));

    for (text, count) in ordered_forms(&lists) {
        let mut element: Value = serde_json::from_str(&text).unwrap_or_default();
        let is_foreign = element["namespace"].as_str().is_some_and(|namespace| namespace != NAME);
        if !element.is_object() || (is_foreign && count * 10 < members.len()) {
            continue;
        }

        let key = new_key(&format!("{}s", element["kind"].as_str().unwrap_or_default()));
        for (member, (list, place)) in members.iter_mut().zip(&lists) {
            let names = list
                .iter()
                .filter(|subject| form(subject, &place.name) == element)
                .filter_map(|subject| subject["name"].as_str());
            if let Some(value) = key_value(&names.collect::<Vec<_>>()) {
                member.keys.push((key.clone(), value));
            }
        }

        element[FOR_EACH_ANNOTATION] = json!(reference(&key));
        element["name"] = json!("{{ .Item }}");
        elements.push(element);
    }

    elements.into_iter().chain(trailing_subjects).collect()
}

/// Takes one fixed subject off an end of the lists. The lists that do not follow its pattern are dropped.
fn take_fixed_subject(lists: &mut Vec<List<'_>>) -> Option<(End, Value)> {
    let ends = [End::Front, End::Back];
    let (end, subject) = if let Some(found) = ends.into_iter().find_map(|end| Some((end, fixed_subject(lists, end)?))) {
        found
    } else {
        let pattern_at = |end: End| {
            let spellings: Vec<_> = lists.iter().map(|list| spellings_at(list, end)).collect();
            Some((end, patterns::elect(&spellings)?))
        };
        let found = ends.into_iter().filter_map(pattern_at);
        let (end, pattern) = found.min_by_key(|(_, pattern)| std::cmp::Reverse(pattern.count))?;
        let subject = serde_json::from_str(&pattern.template).ok()?;
        lists.retain(|list| spellings_at(list, end).contains(&pattern.template));
        (end, subject)
    };

    for (list, _) in lists {
        *list = end.split(list).map_or(&[], |(_, others)| others);
    }
    Some((end, subject))
}

/// The templates, with and without inputs, for the subject at one end of a list.
fn spellings_at((list, place): &List<'_>, end: End) -> BTreeSet<String> {
    let spell = |text: &str| Vec::from_iter(patterns::spellings(text, place));
    end.split(list).and_then(|(subject, _)| subject_spellings(subject, spell)).into_iter().flatten().collect()
}

/// The templates for a subject as JSON. `spell` gives those for its name and its namespace.
fn subject_spellings(subject: &Value, spell: impl Fn(&str) -> Vec<String>) -> Option<Vec<String>> {
    let homes = subject["namespace"].as_str().map_or(vec![String::new()], &spell);
    let names = spell(subject["name"].as_str()?);
    let subject_with = |name: &String, home: &String| {
        let mut subject = subject.clone();
        subject["name"] = json!(name);
        if let Some(field) = subject.get_mut("namespace") {
            *field = json!(home);
        }
        subject.to_string()
    };
    Some(names.iter().flat_map(|name| homes.iter().map(|home| subject_with(name, home))).collect())
}

/// The forms of these subjects as JSON, in the order that the lists tend to have, each with how often it occurs.
fn ordered_forms(lists: &[List<'_>]) -> Vec<(String, usize)> {
    // For each form of subject: the members that have it, and the sum of its positions among the other forms.
    let mut forms: BTreeMap<String, (usize, isize)> = BTreeMap::new();
    for (list, place) in lists {
        let mut runs: Vec<String> = list.iter().map(|subject| form(subject, &place.name).to_string()).collect();
        runs.dedup();
        let count = runs.len().cast_signed();
        for (at, form) in (0..).zip(runs) {
            let (members, position) = forms.entry(form).or_default();
            *members += 1;
            // Positions count from the middle of the list.
            *position += 2 * at + 1 - count;
        }
    }

    let mut forms = Vec::from_iter(forms);
    forms.sort_by_key(|(_, (_, position))| *position);
    forms.into_iter().map(|(text, (count, _))| (text, count)).collect()
}

/// The subject without its name.
fn form(subject: &Value, namespace: &str) -> Value {
    let mut form = subject.clone();
    if let Some(fields) = form.as_object_mut() {
        fields.remove("name");
    }
    if let Some(home) = subject["namespace"].as_str() {
        form["namespace"] = json!(if home == namespace { NAME.to_owned() } else { literal(home) });
    }
    form
}

/// The subject without an input that all lists have at one end.
fn fixed_subject(lists: &[List<'_>], end: End) -> Option<Value> {
    let votes =
        lists.iter().map(|(list, place)| subject_spellings(end.split(list)?.0, |text| spellings(text, &place.name)));

    let (subject, count) = elect(votes.collect::<Option<Vec<_>>>()?)?;
    let parsed: Value = serde_json::from_str(&subject).ok()?;
    // No variable can make such a name, so a list cannot have it either.
    let is_system = parsed["name"].as_str()?.starts_with("system:");
    let can_be_fixed = count >= FEWEST_FOR_FIXED || is_system || subject.contains(NAME);
    (count == lists.len() && can_be_fixed).then_some(parsed)
}

/// The names in the value of a key.
pub(super) fn names_in(value: &str) -> Vec<String> {
    serde_json::from_str(value).unwrap_or_else(|_| value.split(',').map(str::to_owned).collect())
}

/// The value of the key for these names.
fn key_value(names: &[&str]) -> Option<String> {
    if names.is_empty() {
        return None;
    }

    let is_plain =
        |name: &&str| name.trim() == *name && !name.contains([',', '\n']) && !name.starts_with(['[', '{', '"']);
    Some(if names.iter().all(is_plain) { names.join(",") } else { json!(names).to_string() })
}
