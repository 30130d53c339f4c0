//! Joins the changes and problems that differ between namespaces only in values, so that people read each once (class.md C86).

use std::collections::{BTreeMap, HashMap};

use crate::{
    alike::{self, PLACEHOLDER, rarest_first},
    commands::plan::{
        effects::{Group, sort},
        findings::effect::{Change, Effect},
    },
};

/// The most fields that are listed below one difference.
const MAX_FIELDS: usize = 10;

/// The groups, with one change or problem for all that differ only in values, and one group for all that are then the same.
pub(super) fn joined(groups: &[Group]) -> Vec<Group> {
    let mut variants = HashMap::<_, Vec<(&Change, &[String])>>::new();
    for Group { namespaces, effect } in groups {
        for change in &effect.changes {
            variants.entry((&effect.class, shape(change))).or_default().push((change, namespaces));
        }
    }
    let general: HashMap<_, Change> = variants.into_iter().map(|(key, variants)| (key, general(&variants))).collect();

    let general_problems = general_problems(groups);

    let mut joined = HashMap::<Effect, Vec<String>>::new();
    for Group { namespaces, effect } in groups {
        let changes: Vec<Change> =
            effect.changes.iter().map(|change| general[&(&effect.class, shape(change))].clone()).collect();
        let mut by_problems = BTreeMap::<Vec<&String>, Vec<String>>::new();
        for name in namespaces {
            let general = |problem: &String| &general_problems[&(&effect.class, alike::shape(problem, name))];
            let mut problems: Vec<&String> = effect.problems.iter().map(general).collect();
            problems.dedup();
            by_problems.entry(problems).or_default().push(name.clone());
        }
        for (problems, names) in by_problems {
            let problems = problems.into_iter().cloned().collect();
            joined
                .entry(Effect { changes: changes.clone(), problems, wrong_items: BTreeMap::new(), ..effect.clone() })
                .or_default()
                .extend(names);
        }
    }

    let mut groups: Vec<Group> = joined.into_iter().map(|(effect, namespaces)| Group { namespaces, effect }).collect();
    sort(&mut groups);
    groups
}

/// One problem for each class and shape.
fn general_problems(groups: &[Group]) -> HashMap<(&String, String), String> {
    let mut variants = HashMap::<_, Vec<_>>::new();
    for Group { namespaces, effect } in groups {
        for (name, problem) in namespaces.iter().flat_map(|name| effect.problems.iter().map(move |it| (name, it))) {
            variants.entry((&effect.class, alike::shape(problem, name))).or_default().push((name, problem.as_str()));
        }
    }
    variants.into_iter().map(|(key, variants)| (key, alike::general(&variants))).collect()
}

/// The change without its values.
fn shape(change: &Change) -> Change {
    let keys: Vec<&str> = change.diff.lines().map(|line| split(line).0).collect();
    let object = change.item.as_ref().unwrap_or(&change.object).clone();
    Change { object, diff: keys.join("\n").into(), ..change.clone() }
}

/// Splits a line of a difference before its value: after the key, or else after the sign, the indentation and dashes.
fn split(line: &str) -> (&str, &str) {
    let after_sign = line.get(1..).unwrap_or_default();
    let mut text = after_sign.trim_start();
    while let Some(rest) = text.strip_prefix("- ") {
        text = rest;
    }

    let value = match text.split_once(": ") {
        Some((key, value)) if !key.contains(' ') => value,
        _ if text.ends_with(':') => "",
        _ => text,
    };
    line.split_at(line.len() - value.len())
}

/// One change for variants of the same shape.
fn general(variants: &[(&Change, &[String])]) -> Change {
    let mut general = variants[0].0.clone();
    let mut fields = Vec::new();

    let names = by_value(variants.iter().map(|(change, namespaces)| (change.object.as_str(), *namespaces)));
    if let Some(item) = &general.item
        && names.len() > 1
    {
        general.object.clone_from(item);
        fields.push((String::new(), names));
    }

    let diffs: Vec<Vec<&str>> = variants.iter().map(|(change, _)| change.diff.lines().collect()).collect();
    let mut lines = Vec::new();
    for (index, line) in diffs[0].iter().enumerate() {
        let values =
            by_value(diffs.iter().zip(variants).map(|(diff, (_, namespaces))| (split(diff[index]).1, *namespaces)));
        if values.len() == 1 {
            lines.push((*line).to_owned());
            continue;
        }
        let start = split(line).0;
        lines.push(format!("{start}{PLACEHOLDER}"));
        let before = match line.chars().next() {
            Some('-') => "before, ",
            Some('+') => "",
            _ => continue,
        };
        fields.push((format!("{before}{}", start.trim_start_matches(['+', '-', ' '])), values));
    }

    // A field with few values says more about an exception than a label that each team has.
    fields.sort_by_key(|(_, values)| values.len());
    let more = fields.split_off(MAX_FIELDS.min(fields.len())).len();
    general.values =
        fields.into_iter().map(|(key, values)| rarest_first(values, |value| format!("{key}{value}"))).collect();
    general.values.extend((more > 0).then(|| format!("and {more} more values that differ; to see them, add --all")));
    general.diff = lines.join("\n").into();
    general
}

fn by_value<'a>(values: impl Iterator<Item = (&'a str, &'a [String])>) -> BTreeMap<&'a str, Vec<&'a String>> {
    let mut by_value = BTreeMap::<_, Vec<_>>::new();
    for (value, namespaces) in values {
        by_value.entry(value).or_default().extend(namespaces);
    }
    by_value
}
