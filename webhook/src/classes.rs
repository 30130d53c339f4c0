//! Validates a `NamespaceClass`, and checks whether its author has the permissions that the change requires.

mod deletion;
mod includes;
mod items;
mod revisions;
mod schemas;
mod state;
mod stored;

use std::{sync::Arc, time::Duration};

use arc_swap::ArcSwap;
use futures::{
    FutureExt,
    future::{BoxFuture, join3, try_join},
};
pub(crate) use items::ItemChecks;
use kube::Client;
use nsclass_shared::{
    class::{
        ReadClass,
        finding::Finding,
        rights::{Needed, State, all_of, needed, needed_by_controller, needed_to_undo},
        schema::add_mistakes,
    },
    config::Settings,
    kinds::Kinds,
    names::{GROUP, SUSPEND_ANNOTATION},
    runtime::ClusterRoles,
    text::first_few,
};
pub(crate) use stored::StoredClasses;
use tokio::time::{Instant, timeout_at};

use crate::{
    answer::Answer,
    author::Authors,
    failure::Failure,
    review::{Operation, Request},
    validator::Validator,
    written::{is_same, written},
};

/// The path for reviews of classes.
pub const PATH: &str = "/admit/namespaceclasses";

/// How long the API server may take to confirm that roles are missing.
const ROLES_DEADLINE: Duration = Duration::from_millis(1500);

/// Validates classes with the same code as the controller (admission.md A04).
pub struct Classes<K> {
    settings: Arc<ArcSwap<Settings>>,
    kinds: K,
    authors: Option<Arc<Authors>>,
    stored: Option<StoredClasses>,
    items: Option<ItemChecks>,
    roles: Option<(ClusterRoles, Client)>,
}

impl<K: Kinds + Send + Sync + 'static> Classes<K> {
    /// `settings` are the current ones at each review, and `kinds` are those that the API server serves. Without
    /// `authors`, permissions are not checked.
    pub fn new(settings: Arc<ArcSwap<Settings>>, kinds: K, authors: Option<Arc<Authors>>) -> Self {
        Self { settings, kinds, authors, stored: None, items: None, roles: None }
    }

    /// Also checks each change against the other classes.
    pub(crate) fn among(self, stored: StoredClasses) -> Self {
        Self { stored: Some(stored), ..self }
    }

    /// Also checks items against the schemas of their kinds.
    pub(crate) fn checking(self, items: ItemChecks) -> Self {
        Self { items: Some(items), ..self }
    }

    /// Also warns about role bindings whose role does not exist.
    pub(crate) fn with_roles(self, roles: ClusterRoles, client: Client) -> Self {
        Self { roles: Some((roles, client)), ..self }
    }

    async fn decide(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        match request.operation {
            _ if !request.sub_resource.is_empty() => Ok(Answer::Unjudged),
            Operation::Create | Operation::Update => self.write(request).await,
            Operation::Delete => self.delete(request).await,
            Operation::Connect => Ok(Answer::Unjudged),
        }
    }

    async fn write(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        let object = request.object.ok_or_else(|| Failure::Malformed("request.object: missing".to_owned()))?;
        let old = request.old_object.filter(|_| request.operation == Operation::Update);
        let mut sets_undo = false;
        let (old, new, is_edited) = match old.map(|old| written(old, "oldObject")).transpose()? {
            None => (None, state::created(object, &request.name)?, true),
            Some(old) => {
                let new = written(object, "object")?;
                let is_edited = !is_same(new.spec, old.spec);
                if !is_edited && new.metadata == old.metadata {
                    // A stored class that has become invalid must be releasable and deletable (admission.md A06).
                    return Ok(Answer::Unjudged);
                }
                // Every new value counts, because one for a later generation would take effect with the edit of somebody else.
                let undo = &new.metadata.annotations.undo;
                sets_undo = undo.is_some() && *undo != old.metadata.annotations.undo;
                (Some(state::of(old, &request.name)), state::of(new, &request.name), is_edited)
            }
        };
        let mut findings = Vec::new();
        if is_edited {
            match &new.class {
                Ok(class) => findings = self.validate(old.as_ref(), class),
                // It is refused without checking permissions.
                Err(unreadable) => return Ok(Answer::of_findings(vec![state::unreadable(unreadable)])),
            }
            match includes::new_self_include(&request.name, old.as_ref(), &new) {
                Some(error) => findings.push(error),
                None => findings.extend(self.warnings(&request.name, &new).unwrap_or_default()),
            }
        }
        findings.extend(state::bad_time(&new));
        let needed = if sets_undo { needed_to_undo } else { needed };
        let own = self.lacking(request, || needed(old.as_ref(), Some(&new)));
        let of_author = try_join(own, self.lacking_to_suspend(request, old.as_ref(), &new));
        let edited = is_edited.then_some(&new);
        let (of_author, of_controller, roles) =
            join3(of_author, self.lacking_in_controller(edited), self.missing_roles(edited)).await;
        let (own, others) = of_author?;
        findings.extend(own.into_iter().chain(others));
        // A class that is refused needs no rights.
        let is_refused = findings.iter().any(Finding::is_error);
        findings.extend(roles.into_iter().chain(of_controller).filter(|_| !is_refused));
        Ok(Answer::of_findings(findings))
    }

    /// Deleting a class is allowed even if namespaces use it, because their objects are kept for a while and the class
    /// can be created again. Permissions are checked even if no namespace uses it, because a namespace that requests
    /// another class can still have objects of this one.
    async fn delete(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        let Some(old) = request.old_object else { return Ok(Answer::Unjudged) };
        let Some(namespaces) = deletion::namespaces(old)? else { return Ok(Answer::Unjudged) };
        let old = state::of(written(old, "oldObject")?, &request.name);
        let mut findings = self.lacking(request, || needed(Some(&old), None)).await?;
        if namespaces > 0 {
            findings.push(deletion::warning(namespaces, &old));
        }
        Ok(Answer::of_findings(findings))
    }

    fn validate(&self, old: Option<&State<'_>>, class: &ReadClass<'_>) -> Vec<Finding> {
        let settings = self.settings.load();
        let mut findings = class.validate(&settings.policy, &self.kinds, &settings.guarded);
        if let Some(items) = &self.items {
            let old = old.and_then(|old| old.class.as_ref().ok()).map(|old| &old.compiled);
            add_mistakes(&mut findings, items.check(old, &class.compiled, &self.kinds));
        }
        findings
    }

    /// The permissions that the change requires and its author does not have.
    async fn lacking(
        &self,
        request: &Request<'_>,
        needed: impl FnOnce() -> Vec<Needed>,
    ) -> Result<Vec<Finding>, Failure> {
        let Some(authors) = &self.authors else { return Ok(Vec::new()) };
        authors.check(request.user_info, needed()).await
    }

    /// Only warnings, because a role and its class can come in one commit.
    async fn missing_roles(&self, edited: Option<&State<'_>>) -> Vec<Finding> {
        let (Some((roles, client)), Some(State { class: Ok(class), .. })) = (&self.roles, edited) else {
            return Vec::new();
        };
        let (mut warnings, deadline) = (Vec::new(), Instant::now() + ROLES_DEADLINE);
        for (role, warning) in class.compiled.cluster_roles() {
            warnings.extend((timeout_at(deadline, roles.lack(client, &role)).await == Ok(true)).then_some(warning));
        }
        warnings
    }

    /// A warning if the controller cannot apply an edited class. The chart names its account like the webhook's Service.
    async fn lacking_in_controller(&self, edited: Option<&State<'_>>) -> Option<Finding> {
        let (authors, settings) = (self.authors.as_ref()?, self.settings.load_full());
        let needed = needed_by_controller(&edited?.class.as_ref().ok()?.compiled);
        let account = format!("{}-controller", settings.config.certificates.service.strip_suffix("-webhook")?);
        authors.warn_of_controller([&settings.config.operator_namespace, &account], needed).await
    }

    /// The permissions that the author lacks for classes that the change suspends or resumes through an include.
    async fn lacking_to_suspend(
        &self,
        request: &Request<'_>,
        old: Option<&State<'_>>,
        new: &State<'_>,
    ) -> Result<Vec<Finding>, Failure> {
        let (Some(authors), Some(stored)) = (&self.authors, &self.stored) else { return Ok(Vec::new()) };
        let affected = stored.read(|graph| {
            let classes = graph.suspended_by(&request.name, old, new);
            let needed = all_of(classes.iter().flat_map(|(_, class)| class.to_suspend.iter().cloned()));
            (first_few(classes.iter().map(|(name, _)| name), ", "), needed)
        });
        let (classes, needed) =
            affected.ok_or_else(|| Failure::ApiServer("the list of classes is not complete yet".to_owned()))?;
        if needed.is_empty() {
            return Ok(Vec::new());
        }
        let path = if old.is_some_and(|old| old.suspended) == new.suspended {
            "spec.includes".to_owned()
        } else {
            format!("metadata.annotations[{SUSPEND_ANNOTATION}]")
        };
        let explained = |finding: Finding| {
            let message = format!("this suspends or resumes NamespaceClass {classes}: {}", finding.message);
            Finding { path: path.clone(), message, ..finding }
        };
        Ok(authors.check(request.user_info, needed).await?.into_iter().map(explained).collect())
    }

    /// Warnings about the includes of a class, if the other classes are known.
    fn warnings(&self, name: &str, class: &State<'_>) -> Option<Vec<Finding>> {
        self.stored.as_ref()?.read(|graph| graph.warnings(name, class))
    }
}

impl<K: Kinds + Send + Sync + 'static> Validator for Classes<K> {
    fn kind(&self) -> (&'static str, &'static str) {
        (GROUP, "NamespaceClass")
    }

    fn judge<'a>(&'a self, request: &'a Request<'a>) -> BoxFuture<'a, Result<Answer, Failure>> {
        self.decide(request).boxed()
    }
}

#[cfg(test)]
mod tests;
