//! `nsclass rollout status`: waits for a class, and for the classes that include it (class.md C75).

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use kube::api::DynamicObject;
use kube::{Client, ResourceExt};
use nsclass_shared::api::{ClassStatus, NamespaceCounts, Revision};
use nsclass_shared::text::url_segment;
use nsclass_shared::wanted::{Catalog, ParsedClass};
use serde::Serialize;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::progress::{self, Progress};
use super::{class, classes};
use crate::escape::one_line;
use crate::output::{Output, Style};
use crate::pages;

/// How far the edit has come in the namespaces of one class.
#[derive(Serialize)]
struct Standing {
    class: String,
    progress: Progress,
    message: String,
    namespaces: NamespaceCounts,
    #[serde(skip)]
    line: String,
}

pub(super) async fn run(
    client: &Client,
    name: &str,
    watch: bool,
    timeout: Duration,
    out: &mut Output,
) -> Result<ExitCode> {
    let (start, mut printed) = (Instant::now(), Vec::new());
    let mut known = Known::list(client, name, out).await?;
    loop {
        let own = known.standing(name).with_context(|| format!("NamespaceClass {name} was deleted"))?;
        let others = known.including(name).filter_map(|other| known.standing(other));
        let others: Vec<Standing> = others.filter(|other| other.namespaces.total > 0).collect();
        let worst = others.iter().chain([&own]).max_by_key(|standing| standing.progress).unwrap_or(&own);
        // That the class itself is done is not the answer while others are not.
        let mut lines: Vec<String> =
            others.iter().map(|it| format!("NamespaceClass {}, which includes it: {}", it.class, it.line)).collect();
        if own.progress != Progress::Complete || worst.progress == Progress::Complete {
            lines.push(format!("NamespaceClass {name}: {}", own.line));
        }
        for line in lines.iter().filter(|line| !printed.contains(*line)) {
            out.line(line)?;
        }
        out.flush_now()?;
        printed = lines;
        let is_waiting = worst.progress == Progress::Underway && watch;
        if !is_waiting || (!timeout.is_zero() && start.elapsed() > timeout) {
            let mut data = json!({ "class": name, "progress": worst.progress, "message": worst.message, "namespaces": own.namespaces });
            if !others.is_empty() {
                data["includedBy"] = json!(others);
            }
            out.data(&data)?;
            if is_waiting {
                out.complain(Style::Bad, "error", &format!("the rollout is not over after {timeout:?}"));
            }
            return Ok(ExitCode::from(u8::from(is_waiting || worst.progress == Progress::Failed)));
        }
        sleep(Duration::from_secs(1)).await;
        known.read_again(client).await?;
    }
}

/// The class, those that include it, and all that these include.
struct Known(BTreeMap<String, Arc<DynamicObject>>);

impl Known {
    async fn list(client: &Client, name: &str, out: &mut Output) -> Result<Self> {
        let (own, api) = (class(client, name).await?, classes(client));
        let all = match pages::all(async |page| api.list(&page).await).await {
            Err(error) if matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code == 403) => {
                out.complain(
                    Style::Warning,
                    "warning",
                    "you may not list classes, so those that include this one are not counted",
                );
                vec![own]
            }
            all => all?,
        };
        let mut known = Self(all.into_iter().map(|class| (class.name_any(), Arc::new(class))).collect());
        let related: Vec<String> =
            known.including(name).chain([name]).flat_map(|class| known.included_in(class)).collect();
        known.0.retain(|class, _| related.contains(class));
        Ok(known)
    }

    async fn read_again(&mut self, client: &Client) -> Result<()> {
        for name in std::mem::take(&mut self.0).into_keys() {
            let found =
                classes(client).get_opt(&url_segment(&name)).await.with_context(|| format!("NamespaceClass {name}"))?;
            self.0.extend(found.map(|class| (name, Arc::new(class))));
        }
        Ok(())
    }

    fn including<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.keys().map(String::as_str).filter(move |other| *other != name && self.included_in(other).contains(name))
    }

    fn standing(&self, name: &str) -> Option<Standing> {
        let (class, specs) = (self.0.get(name)?, self.specs(name));
        let status = ClassStatus::of(class).unwrap_or_default();
        let revision = Revision::of_classes(specs.iter().map(|(part, spec)| (part.as_str(), Revision::of_spec(spec))));
        let with_includes = (specs.len() > 1 && specs.len() == self.included_in(name).len()).then_some(revision);
        let (progress, message) = progress::of(&status, class.metadata.generation, with_includes);
        let counts =
            progress::counts(&status).filter(|counts| progress == Progress::Underway && !message.contains(counts));
        let line = one_line(message) + &counts.map(|counts| format!("; {counts}")).unwrap_or_default();
        Some(Standing {
            class: name.to_owned(),
            progress,
            message: message.to_owned(),
            line,
            namespaces: status.namespaces,
        })
    }
}

impl Catalog for Known {
    fn get(&self, name: &str) -> Option<Arc<DynamicObject>> {
        self.0.get(name).cloned()
    }

    fn all(&self) -> Vec<Arc<DynamicObject>> {
        self.0.values().cloned().collect()
    }

    fn parsed(&self, class: &DynamicObject) -> ParsedClass {
        ParsedClass::of(&class.name_any(), class.metadata.generation.unwrap_or_default(), &class.data["spec"])
    }
}
