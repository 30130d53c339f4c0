//! Finds the classes that include a class. Each has its own rollout, and its own pace of removals.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use anyhow::{Context, Result};
use kube::{Client, ResourceExt, api::DynamicObject};
use nsclass_reconcile::catalog::{Catalog, ParsedClass};
use nsclass_runtime::GetIfExists;
use nsclass_shared::{api::Revision, text::first_few};

use super::{class, classes, is_paused};
use crate::{
    cluster::at_once,
    output::{Output, Style},
    pages,
};

/// Names the classes that a command about this one does not reach. The command does not depend on that, so errors are
/// ignored.
pub(crate) async fn warn(client: &Client, name: &str, out: &Output) {
    let Ok(known) = RelatedClasses::list(client, name, out).await else { return };
    warn_of(name, known.including(name).collect(), out);
}

/// Says that a command about the class `name` does not reach these classes, which include it.
pub(crate) fn warn_of(name: &str, others: Vec<&str>, out: &Output) {
    if !others.is_empty() {
        let text = format!(
            "this does not apply to the classes that include {name}; run it for each: {}",
            first_few(others, ", ")
        );
        out.complain(Style::Warning, "warning", &text);
    }
}

/// The class, those that include it, and all that these include.
#[derive(Clone, Default)]
pub(crate) struct RelatedClasses(BTreeMap<String, Arc<DynamicObject>>);

impl RelatedClasses {
    pub(crate) async fn list(client: &Client, name: &str, out: &Output) -> Result<Self> {
        let own = class(client, name).await?;
        let api = classes(client);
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
        let mut known = Self::from_iter(all);
        let related: BTreeSet<String> =
            known.including(name).chain([name]).flat_map(|class| known.included_in(class)).collect();
        known.0.retain(|class, _| related.contains(class));
        Ok(known)
    }

    /// Only the class and those that it includes.
    pub(crate) async fn with_includes(client: &Client, name: &str) -> Result<Self> {
        let mut known = Self([(name.to_owned(), Arc::new(class(client, name).await?))].into());
        while let Some(part) = known.included_in(name).into_iter().find(|part| !known.0.contains_key(part)) {
            known.0.insert(part.clone(), Arc::new(class(client, &part).await?));
        }
        Ok(known)
    }

    /// The revision that the specs of a class and its includes give.
    pub(crate) fn revision(&self, name: &str) -> Revision {
        Revision::of_classes(self.specs(name).iter().map(|(part, spec)| (part.as_str(), Revision::of_spec(spec))))
    }

    /// The class whose `rollout` applies to `name`. Fails if there is none.
    pub(crate) fn require_rollout(&self, name: &str) -> Result<String> {
        self.rollout_source(name)
            .with_context(|| format!("NamespaceClass {name} has no spec.rollout, so its edits have no steps"))
    }

    /// The class whose `rollout` applies to `name`, if that is paused.
    pub(crate) fn paused_by(&self, name: &str) -> Option<String> {
        self.rollout_source(name).filter(|source| self.get(source).is_some_and(|source| is_paused(&source)))
    }

    pub(crate) async fn read_again(&mut self, client: &Client) -> Result<()> {
        let api = classes(client);
        let names: BTreeSet<String> = std::mem::take(&mut self.0).into_keys().collect();
        if names.len() > pages::FEW {
            match pages::served(async |page| api.list(&page).await).await {
                Err(error) if pages::is_forbidden(&error) => {}
                all => {
                    self.extend(all?.into_iter().filter(|class| names.contains(&class.name_any())));
                    return Ok(());
                }
            }
        }

        let read =
            async |name: String| api.get_if_exists(&name).await.with_context(|| format!("NamespaceClass {name}"));
        self.extend(at_once("reading classes", names.into_iter().collect(), read).await?.into_iter().flatten());
        Ok(())
    }

    pub(crate) fn including<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.keys().map(String::as_str).filter(move |other| *other != name && self.included_in(other).contains(name))
    }
}

impl FromIterator<DynamicObject> for RelatedClasses {
    fn from_iter<I: IntoIterator<Item = DynamicObject>>(classes: I) -> Self {
        Self(classes.into_iter().map(|class| (class.name_any(), Arc::new(class))).collect())
    }
}

impl Extend<DynamicObject> for RelatedClasses {
    fn extend<I: IntoIterator<Item = DynamicObject>>(&mut self, classes: I) {
        self.0.extend(Self::from_iter(classes).0);
    }
}

impl Catalog for RelatedClasses {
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
