//! Guesses the `subjects` of an item: those that belong in the class, and lists for the others.
//!
//! - The **members** are the role bindings that the item should reproduce, one in each namespace.
//! - A **fixed** subject is in all members, and is written into the item. It is the namespace's own, or `--shared`
//!   names it. It can have a pattern, as in `{{ .Inputs.team }}-devs`. Then nine tenths of the members are enough, and
//!   the others are dropped.
//! - The **form** of a subject is the subject without its name, such as `kind: Group`. The item repeats a form for each
//!   name in a **key**: an annotation of the namespace, with a value such as `blue-devs,blue-ops`.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::{
    identity::{GroupKind, RBAC_GROUP},
    names::FOR_EACH_ANNOTATION,
};
use serde_json::{Value, json};

use super::{
    keys::reference,
    patterns,
    platform::{Member, Place},
    sharing::{Candidate, Shared, Treatment},
    votes::{ELEMENT, NAME, commonest, elect, is_common, is_constant, literal, spellings},
};

/// The subjects of a member that the item does not give yet, and its namespace.
type List<'p> = (&'p [Value], &'p Place);

/// Some neighbouring subjects of each member, by namespace.
type Run<'p> = BTreeMap<&'p str, Vec<&'p Value>>;

/// A section of the subjects of an item.
enum Part<'p> {
    Fixed(Value),
    /// A shared subject that a few members lack. It is the default of a list of its own, which those members empty.
    Default(Value, Run<'p>),
    /// Subjects that the namespaces name in their keys.
    Listed(Run<'p>),
}

/// A subject that was taken off an end of the lists.
struct Taken<'p> {
    end: End,
    /// A template.
    subject: Value,
    /// It has only the members with that subject.
    run: Run<'p>,
}

/// An end of a list of subjects. Common subjects are taken off the ends, because their order must stay.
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

/// The elements of `subjects`, and the candidates for `--shared` among them. Members get the keys that `new_key` names
/// for a word and a default. A member whose subjects have another order, or a rare kind, gets keys that do not give its
/// subjects, and the proof finds that.
pub(super) fn elements(
    members: &mut Vec<Member<'_>>,
    shared: &Shared,
    mut new_key: impl FnMut(&str, Option<String>) -> String,
) -> (Value, Vec<Candidate>) {
    let (parts, candidates) = split(members, shared);
    let plural = |form: &Value| format!("{}s", form["kind"].as_str().unwrap_or_default());

    let mut elements = Vec::new();
    for part in join_neighbours(parts) {
        match part {
            Part::Fixed(subject) => elements.push(subject),
            Part::Default(subject, run) => {
                let name = run.values().flatten().next().and_then(|subject| subject["name"].as_str());
                let key = new_key(&format!("shared-{}", plural(&subject)), key_value(name.as_slice()));
                for member in members.iter_mut().filter(|member| !run.contains_key(member.namespace)) {
                    member.keys.push((key.clone(), String::new()));
                }
                elements.push(repeated(subject, &key));
            }
            Part::Listed(run) => {
                for listed_form in listed_forms(&run) {
                    let key = new_key(&plural(&listed_form), None);
                    for member in members.iter_mut() {
                        let subjects = run.get(member.namespace).into_iter().flatten();
                        let of_form = subjects.filter(|subject| form(subject, member.namespace) == listed_form);
                        let names: Vec<&str> = of_form.filter_map(|subject| subject["name"].as_str()).collect();
                        member.keys.extend(key_value(&names).map(|value| (key.clone(), value)));
                    }
                    elements.push(repeated(listed_form, &key));
                }
            }
        }
    }
    (elements.into(), candidates)
}

fn repeated(mut form: Value, key: &str) -> Value {
    form[FOR_EACH_ANNOTATION] = json!(reference(key));
    form["name"] = json!(ELEMENT);
    form
}

/// The parts in their order: the common subjects at both ends, and all others between them. Members that do not follow
/// a pattern are dropped.
fn split<'p>(members: &mut Vec<Member<'p>>, shared: &Shared) -> (Vec<Part<'p>>, Vec<Candidate>) {
    let mut lists: Vec<List<'p>> = members
        .iter()
        .map(|member| (member.object["subjects"].as_array().map_or(&[][..], Vec::as_slice), member.place))
        .collect();

    let mut parts = Vec::new();
    let mut trailing_parts = Vec::new();
    let mut candidates = Vec::new();
    while let Some(Taken { end, subject, run }) = take_common_subject(&mut lists) {
        let otherwise = if is_system(&subject) { Treatment::BehindSwitch } else { Treatment::InKeys };
        let candidate = if is_own(&subject) { None } else { Some(shared.candidate(&title(&subject), otherwise)) };
        let part = match candidate.as_ref().map(|candidate| candidate.treatment) {
            Some(Treatment::InKeys) => Part::Listed(run),
            Some(Treatment::Shared) if run.len() < lists.len() => Part::Default(subject, run),
            _ => Part::Fixed(subject),
        };

        candidates.extend(candidate);
        match end {
            End::Front => parts.push(part),
            End::Back => trailing_parts.insert(0, part),
        }
    }

    let middle: Run<'p> = lists.iter().map(|(list, place)| (place.name.as_str(), list.iter().collect())).collect();
    members.retain(|member| middle.contains_key(member.namespace));
    parts.push(Part::Listed(middle));
    parts.extend(trailing_parts);

    for part in &mut parts {
        if let Part::Listed(run) = part {
            let subjects_of =
                |member: &Member<'p>| (member.namespace, run.remove(member.namespace).unwrap_or_default());
            *run = members.iter().map(subjects_of).collect();
        }
    }
    (parts, candidates)
}

/// Whether a subject differs for each namespace, so that a new namespace gets no access for another team. A team
/// decides which accounts there are in its namespace, so the name of an account does not count.
fn is_own(subject: &Value) -> bool {
    let field = if subject["kind"] == "ServiceAccount" { "namespace" } else { "name" };
    !subject[field].as_str().is_some_and(is_constant)
}

/// No variable can make such a name, so a list cannot have it either.
fn is_system(subject: &Value) -> bool {
    subject["name"].as_str().is_some_and(|name| name.starts_with("system:"))
}

/// Such as `Group:on-call` or `ServiceAccount:tools/deployer`.
fn title(subject: &Value) -> String {
    let [kind, name] = ["kind", "name"].map(|field| subject[field].as_str().unwrap_or_default());
    let home = subject["namespace"].as_str().map(|home| format!("{home}/")).unwrap_or_default();
    format!("{kind}:{home}{name}")
}

/// Lets neighbouring runs share their keys, unless that would change the order of the subjects in some member.
fn join_neighbours(parts: Vec<Part<'_>>) -> Vec<Part<'_>> {
    let mut joined_parts = Vec::new();
    for part in parts {
        if let (Some(Part::Listed(previous)), Part::Listed(next)) = (joined_parts.last_mut(), &part) {
            let mut both = previous.clone();
            for (namespace, subjects) in next {
                both.entry(*namespace).or_default().extend(subjects);
            }

            let reproduced_apart = &reproduced(previous) & &reproduced(next);
            if reproduced(&both).is_superset(&reproduced_apart) {
                *previous = both;
                continue;
            }
        }
        joined_parts.push(part);
    }
    joined_parts
}

/// The namespaces in which one list for each form gives the subjects of a run. A list has each name only once.
fn reproduced<'p>(run: &Run<'p>) -> BTreeSet<&'p str> {
    let forms = listed_forms(run);
    let is_reproduced = |namespace: &str, subjects: &[&Value]| {
        let position = |subject: &&Value| forms.iter().position(|listed| *listed == form(subject, namespace));
        let positions: Option<Vec<usize>> = subjects.iter().map(position).collect();
        let distinct: BTreeSet<String> = subjects.iter().map(ToString::to_string).collect();
        distinct.len() == subjects.len() && positions.is_some_and(|positions| positions.is_sorted())
    };
    run.iter()
        .filter(|(namespace, subjects)| is_reproduced(namespace, subjects))
        .map(|(namespace, _)| *namespace)
        .collect()
}

/// Takes one common subject off an end of the lists. The lists that do not follow its pattern are dropped.
fn take_common_subject<'p>(lists: &mut Vec<List<'p>>) -> Option<Taken<'p>> {
    let ends = [End::Front, End::Back];
    let pattern_at = |end: End| {
        let spellings: Vec<_> = lists.iter().map(|list| spellings_at(list, end)).collect();
        Some((end, patterns::elect(&spellings)?))
    };

    let (end, template) = if let Some(found) = ends.into_iter().find_map(|end| Some((end, subject_of_all(lists, end)?)))
    {
        found
    } else if let Some((end, pattern)) =
        ends.into_iter().filter_map(pattern_at).min_by_key(|(_, pattern)| std::cmp::Reverse(pattern.count))
    {
        lists.retain(|list| spellings_at(list, end).contains(&pattern.template));
        (end, pattern.template)
    } else {
        ends.into_iter().find_map(|end| Some((end, subject_of_most(lists, end)?)))?
    };

    let mut run = Run::new();
    for list in lists.iter_mut().filter(|list| spellings_at(list, end).contains(&template)) {
        let (subject, others) = end.split(list.0)?;
        run.insert(list.1.name.as_str(), vec![subject]);
        list.0 = others;
    }
    Some(Taken { end, subject: template.parse().ok()?, run })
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

/// The forms that get a list, in the order that the members tend to have. A rare foreign account gets none.
fn listed_forms(run: &Run<'_>) -> Vec<Value> {
    // For each form of subject: the members that have it, and the sum of its positions among the other forms.
    let mut forms: BTreeMap<String, (usize, isize)> = BTreeMap::new();
    for (namespace, subjects) in run {
        let mut own_forms: Vec<String> = subjects.iter().map(|subject| form(subject, namespace).to_string()).collect();
        own_forms.dedup();
        let count = own_forms.len().cast_signed();
        for (at, form) in (0..).zip(own_forms) {
            let (members, position) = forms.entry(form).or_default();
            *members += 1;
            // Positions count from the middle of the list.
            *position += 2 * at + 1 - count;
        }
    }

    let mut forms = Vec::from_iter(forms);
    forms.sort_by_key(|(_, (_, position))| *position);
    let listed = |(text, (count, _)): (String, (usize, isize))| {
        let form: Value = text.parse().ok()?;
        let is_foreign = form["namespace"].as_str().is_some_and(|namespace| namespace != NAME);
        let is_rare = count * 10 < run.len();
        (form.is_object() && !(is_foreign && is_rare)).then_some(form)
    };
    forms.into_iter().filter_map(listed).collect()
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

/// The subject without an input that all lists have at one end, as JSON.
fn subject_of_all(lists: &[List<'_>], end: End) -> Option<String> {
    let votes =
        lists.iter().map(|(list, place)| subject_spellings(end.split(list)?.0, |text| spellings(text, &place.name)));

    let (subject, count) = elect(votes.collect::<Option<Vec<_>>>()?)?;
    (count == lists.len()).then_some(subject)
}

/// The subject from outside that nine tenths of the lists have at one end, as JSON, if a list can have it.
fn subject_of_most(lists: &[List<'_>], end: End) -> Option<String> {
    let votes = lists.iter().filter_map(|(list, _)| subject_spellings(end.split(list)?.0, |text| vec![literal(text)]));

    let (subject, count) = commonest(votes.flatten())?;
    let parsed: Value = subject.parse().ok()?;
    (is_common(count, lists.len()) && !is_own(&parsed) && !is_system(&parsed)).then_some(subject)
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
