//! Asks the API server which pods violate a new Pod Security level. It answers a dry run of the labels with warnings.
//!
//! ```text
//! existing pods in namespace "shop" violate the new PodSecurity enforce level "baseline:latest"
//! web (and 2 other pods): privileged
//! ```

use std::{cmp::Reverse, collections::BTreeMap};

use anyhow::{Result, anyhow};
use futures::{StreamExt, stream};
use http::header::WARNING;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Client, Resource,
    api::{Patch, PatchParams, Request},
    core::Status,
};
use nsclass_runtime::sentence;
use nsclass_shared::{
    names::{POD_SECURITY_LABEL, POD_SECURITY_VERSION_LABEL},
    validity::is_dns_subdomain,
};
use serde_json::{Value, json};

use super::finding::{Cause, Checked, Finding, Severity};
use crate::{cluster::CHECKED_AT_ONCE, guardrails::level::Level, output::progress};

/// The warning that comes before those about pods has these words before the level.
const VIOLATED: &str = " violate the new PodSecurity enforce level ";
/// How the warnings begin with which the API server says that it has not seen all pods.
const INCOMPLETE: [&str; 2] = ["new PodSecurity enforce level only checked", "failed to list pods while checking"];

#[derive(Clone, Debug)]
pub(super) struct LevelChange {
    /// The labels that are enforced afterwards, as a merge patch.
    labels: Value,
    pub(super) words: String,
}

/// `None` if the level cannot get stricter. Without a label, the default of the cluster applies, which can be any level.
pub(super) fn change(before: &BTreeMap<String, String>, after: &BTreeMap<String, String>) -> Option<LevelChange> {
    let [old, new] = [before, after].map(Level::of);
    let is_looser = old.rank().zip(new.rank()).is_some_and(|(old, new)| new < old);
    let is_harmless =
        (old == new || is_looser) && before.get(POD_SECURITY_VERSION_LABEL) == after.get(POD_SECURITY_VERSION_LABEL);
    if is_harmless {
        return None;
    }

    let [from, to] = [before, after].map(|labels| {
        let version = labels.get(POD_SECURITY_VERSION_LABEL).map(|version| format!(" ({version})")).unwrap_or_default();
        format!("{}{version}", Level::of(labels).in_words())
    });
    Some(LevelChange {
        labels: json!({ POD_SECURITY_LABEL: new.0, POD_SECURITY_VERSION_LABEL: after.get(POD_SECURITY_VERSION_LABEL) }),
        words: format!("the Pod Security level changes from {from} to {to}"),
    })
}

pub(super) async fn check(
    client: &Client,
    levels: &BTreeMap<String, LevelChange>,
    may_dry_run: bool,
    checked: &mut Checked,
) {
    if !may_dry_run {
        for (namespace, LevelChange { words, .. }) in levels {
            checked.add_gap(format!("{words}; to ask the API server about the pods, add --check"), namespace);
        }
        return;
    }

    let asked =
        levels.iter().map(async |(namespace, change)| (namespace, warnings(client, namespace, &change.labels).await));
    let mut answers = stream::iter(asked).buffered(CHECKED_AT_ONCE).enumerate();
    while let Some((done, (namespace, answer))) = answers.next().await {
        progress(&format!("asking about Pod Security: namespace {} of {}", done + 1, levels.len()));
        match answer {
            Ok(warnings) => read(namespace, &warnings, checked),
            Err(error) => {
                // Without the name, namespaces with the same cause share one note.
                let why = sentence(error.as_ref()).replace(&format!(" {namespace:?}"), "");
                checked.add_gap(format!("the dry run of the Pod Security level failed: {why}"), namespace);
            }
        }
    }
    progress("");
}

async fn warnings(client: &Client, namespace: &str, labels: &Value) -> Result<Vec<String>> {
    let patch = Patch::Merge(json!({ "metadata": { "labels": labels } }));
    let request =
        Request::new(Namespace::url_path(&(), None)).patch(namespace, &PatchParams::default().dry_run(), &patch)?;
    let (response, body) = client.send(request.map(Into::into)).await?.into_parts();
    if !response.status.is_success() {
        let status = serde_json::from_slice::<Status>(&body.collect_bytes().await?);
        return Err(anyhow!(status.map_or_else(|_| response.status.to_string(), |status| status.message)));
    }
    // A header has a code, an agent, and the text in quotes.
    let text = |header: &http::HeaderValue| {
        let header = String::from_utf8_lossy(header.as_bytes());
        serde_json::from_str(header.get(header.find('"')?..)?).ok()
    };
    Ok(response.headers.get_all(WARNING).iter().filter_map(text).collect())
}

/// Picks the warnings of Pod Security. Webhooks and policies can add others.
fn read(namespace: &str, warnings: &[String], checked: &mut Checked) {
    if warnings.iter().any(|warning| INCOMPLETE.iter().any(|words| warning.starts_with(words))) {
        checked.add_gap("the API server has not checked all pods against the Pod Security level".to_owned(), namespace);
    }
    let mut rest = warnings.iter();
    let Some((_, level)) =
        rest.find_map(|warning| warning.strip_prefix("existing pods in namespace ")?.split_once(VIOLATED))
    else {
        return;
    };
    let level = level.trim_matches('"').trim_end_matches(":latest");
    let mut violations: Vec<_> = rest.map_while(|warning| violation(warning)).collect();
    if violations.is_empty() {
        violations.push(("a pod", 1, "the API server gave no details"));
    }
    checked.findings.extend(violations.into_iter().map(|(who, pods, why)| Finding {
        namespace: namespace.to_owned(),
        cause: Cause::PodSecurity { level: level.to_owned(), pods },
        message: format!("{who} violates Pod Security {level:?}: {why}"),
        severity: Reverse(Severity::Violation { pods }),
    }));
}

/// The pods of a warning, their number, and what is wrong with them.
fn violation(warning: &str) -> Option<(&str, usize, &str)> {
    let (who, why) = warning.split_once(": ")?;
    let (pod, others) = who.split_once(" (and ").unwrap_or((who, "0"));
    let others: usize = others.split(' ').next()?.parse().ok()?;
    is_dns_subdomain(pod).then_some((who, others + 1, why))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(warnings: &[&str]) -> (Vec<String>, usize) {
        let mut checked = Checked::default();
        read("pay", &warnings.iter().map(|&warning| warning.to_owned()).collect::<Vec<_>>(), &mut checked);
        (checked.findings.into_iter().map(|finding| finding.message).collect(), checked.gaps.len())
    }

    #[test]
    fn c127_only_a_looser_level_of_the_same_version_needs_no_check() {
        let labels = |text: &str| {
            let keys = [POD_SECURITY_LABEL, POD_SECURITY_VERSION_LABEL].into_iter().zip(text.split_whitespace());
            keys.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
        };
        for (before, after, needs_check) in [
            ("restricted", "baseline", false),
            ("baseline v1.33", "privileged v1.33", false),
            ("baseline", "restricted", true),
            ("restricted v1.33", "baseline", true),
            ("restricted", "", true),
            ("", "baseline", true),
            ("restricted", "basline", true),
        ] {
            assert_eq!(change(&labels(before), &labels(after)).is_some(), needs_check, "{before} to {after}");
        }
    }

    #[test]
    fn c127_only_warnings_of_pod_security_count_and_a_partial_check_is_a_gap() {
        let heading =
            r#"existing pods in namespace "pay" violate the new PodSecurity enforce level "restricted:latest""#;
        let pods = "api-0 (and 1 other pod): runAsNonRoot != true";
        let other = "policy owner: the label is missing";
        let found = r#"api-0 (and 1 other pod) violates Pod Security "restricted": runAsNonRoot != true"#;
        assert_eq!(checked(&["early: warning", heading, pods, other]), (vec![found.to_owned()], 0));
        assert_eq!(checked(&[other, "web-0: deprecated"]), (vec![], 0));
        let partial = "new PodSecurity enforce level only checked against the first 3000 of 3001 existing pods";
        assert_eq!(checked(&[partial, heading, pods]), (vec![found.to_owned()], 1));
        assert_eq!(checked(&["failed to list pods while checking new PodSecurity enforce level"]), (vec![], 1));
    }
}
