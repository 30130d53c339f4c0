//! Lists the names that users of a version can rely on, each as `KIND NAME`.

use std::{collections::BTreeSet, path::Path};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{entries, read, run};

/// The programs that users run.
pub const PROGRAMS: [&str; 3] = ["nsclass", "nsclass-controller", "nsclass-webhook"];

/// Every release has names of each of these kinds.
pub const KINDS: [&str; 11] =
    ["alert", "command", "config", "env", "field", "flag", "key", "metric", "reason", "route", "value"];

/// The names of a source tree and of the programs that were built from it, except for the keys of the configuration.
///
/// # Errors
/// When a file cannot be read or a program fails.
pub fn list(source: &Path, programs: &Path) -> Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for program in PROGRAMS {
        command(programs, &[program], &mut names)?;
    }
    schema(&serde_json::from_str(&read(&source.join("deploy/chart/values.schema.json"))?)?, "value ", &mut names);
    for file in entries(&source.join("deploy/crds"))? {
        let crd: Value = serde_saphyr::from_str(&read(&file)?)?;
        let kind = crd["spec"]["names"]["kind"].as_str().context("a CRD has no kind")?;
        for version in crd["spec"]["versions"].as_array().context("a CRD has no versions")? {
            let name = version["name"].as_str().context("a version has no name")?;
            schema(&version["schema"]["openAPIV3Schema"], &format!("field {name}/{kind} "), &mut names);
        }
    }
    let alerts = read(&source.join("deploy/chart/files/alerts.yaml"))?;
    names.extend(between(&alerts, "- alert: ", "\n").map(|name| format!("alert {name}")));
    for member in members_of_the_operator(source)? {
        code(&source.join(member).join("src"), &mut names)?;
    }
    Ok(names)
}

/// The crates in the folders of the operator's processes and libraries.
fn members_of_the_operator(source: &Path) -> Result<Vec<String>> {
    const FOLDERS: [&str; 5] = ["controller", "manifests", "shared", "webhook", "writeback"];
    let manifest = read(&source.join("Cargo.toml"))?;
    let list = between(&manifest, "\nmembers = [", "]").next().context("the workspace has no members")?;
    let members: Vec<String> = serde_json::from_str(&format!("[{list}]"))?;
    Ok(members.into_iter().filter(|member| FOLDERS.iter().any(|folder| member.starts_with(folder))).collect())
}

/// A configuration file with one value, at a path such as `a.b[].c`.
pub fn config_with(path: &str, value: Value) -> String {
    let wrap = |value, key: &str| match key.strip_suffix("[]") {
        Some(key) => json!({ key: [value] }),
        None => json!({ key: value }),
    };
    path.rsplit('.').filter(|key| !key.is_empty()).fold(value, wrap).to_string()
}

/// Adds a command with its flags, their values and environment variables, and its subcommands.
fn command(programs: &Path, words: &[&str], names: &mut BTreeSet<String>) -> Result<()> {
    let (help, _) = run(&programs.join(words[0]), [&words[1..], &["-h"]].concat())?;
    // A wrapped line of an example can look like an option.
    let help = help.split("\nExample").next().unwrap_or_default();
    let name = words.join(" ");
    names.insert(format!("command {name}"));
    // Each option with its description, which can take several lines.
    for option in help.replace("\n      --", "\n  --").split("\n  -").skip(1) {
        let option = option.split("\n\n").next().unwrap_or_default();
        let option = format!("-{}", option.split_whitespace().collect::<Vec<_>>().join(" "));
        names.extend(between(&option, "[env: ", "=").map(|variable| format!("env {name} {variable}")));
        for flag in option.split(' ').take_while(|word| word.starts_with('-')) {
            let flag = format!("flag {name} {}", flag.split([',', '.', '[']).next().unwrap_or_default());
            let values = between(&option, "[possible values: ", "]").flat_map(|values| values.split(", "));
            names.extend(values.map(|value| format!("{flag}={value}")));
            names.insert(flag);
        }
    }
    let lines = between(help, "Commands:\n", "\n\n").flat_map(str::lines);
    let subcommands = lines.filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    for subcommand in subcommands.filter(|word| !["", "help"].contains(word)) {
        command(programs, &[words, &[subcommand]].concat(), names)?;
    }
    Ok(())
}

/// Adds the properties of a JSON schema, and the values of its enums.
fn schema(node: &Value, path: &str, names: &mut BTreeSet<String>) {
    let values = node["enum"].as_array().into_iter().flatten().filter_map(Value::as_str);
    names.extend(values.map(|value| format!("{path}={value}")));
    for (key, property) in node["properties"].as_object().into_iter().flatten() {
        let path = if path.ends_with(' ') { format!("{path}{key}") } else { format!("{path}.{key}") };
        schema(property, &path, names);
        names.insert(path);
    }
    for (keyword, suffix) in [("items", "[]"), ("additionalProperties", ".*"), ("then", ""), ("else", "")] {
        if let Some(below) = node.get(keyword) {
            schema(below, &format!("{path}{suffix}"), names);
        }
    }
}

/// Adds the metrics, reasons, routes, and keys of labels and annotations that the code in a directory defines.
fn code(dir: &Path, names: &mut BTreeSet<String>) -> Result<()> {
    for path in entries(dir)? {
        if path.is_dir() {
            code(&path, names)?;
        } else if path.extension().is_some_and(|end| end == "rs") && !path.ends_with("tests.rs") {
            let text = read(&path)?;
            let text = text.split("\nmod tests {").next().unwrap_or_default();
            let is_name = |name: &&str| name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
            let metrics = between(text, "\"nsclass_", "\",").filter(is_name);
            names.extend(metrics.map(|name| format!("metric nsclass_{name}")));
            names.extend(between(text, "&str = \"nsclass.io/", "\"").map(|key| format!("key nsclass.io/{key}")));
            names.extend(between(text, ".route(\"", "\"").map(|route| format!("route {route}")));
            let enums = between(text, "\nvocabulary! {", "\n}").chain(between(text, "\nreasons! {", "\n}"));
            let variants = enums.flat_map(str::lines).map(str::trim).filter(|line| !line.ends_with('{'));
            let reasons = variants.filter_map(|line| line.split([' ', ',']).next());
            names.extend(reasons.filter(|it| it.starts_with(char::is_uppercase)).map(|it| format!("reason {it}")));
        }
    }
    Ok(())
}

fn between<'a>(text: &'a str, start: &'a str, end: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(start).skip(1).filter_map(move |rest| Some(rest.split_once(end)?.0))
}
