//! Validates a `NamespaceClass`, and checks whether its author has the permissions that the change requires.
//!
//! Each check returns **findings**, which are errors or warnings. One error denies the request. The **author** is the
//! user who sends the request, and an **item** is an entry of `spec.resources`.

mod deletion;
mod includes;
mod items;
mod revisions;
mod schemas;
mod selectors;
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
use nsclass_runtime::ClusterRoles;
use nsclass_shared::{
    class::{
        check::{Known, Reviewer, review, schema::as_warnings},
        finding::Finding,
        parse::ReadClass,
        rights::{Needed, State, all_of, needed, needed_by_controller, needed_to_undo},
    },
    config::Settings,
    kinds::Kinds,
    names::{GROUP, SUSPEND_ANNOTATION},
    text::first_few,
};
pub(crate) use stored::StoredClasses;
use tokio::time::{Instant, timeout_at};

use crate::{
    answer::Answer,
    author::Authors,
    failure::Failure,
    review::{Operation, Request},
    reviewed_object::{is_same_spec, parse_object},
    validator::Validator,
};

/// The path for reviews of classes.
pub(crate) const PATH: &str = "/admit/namespaceclasses";

/// How long the API server may take to confirm that roles are missing.
const ROLES_DEADLINE: Duration = Duration::from_millis(1500);

/// A class before and after a request that creates or updates it.
struct ClassWrite<'a> {
    /// `None` if the class is created.
    old: Option<State<'a>>,
    new: State<'a>,
    /// Whether the spec is new or changed.
    is_edited: bool,
    /// Whether the annotation `nsclass.io/undo` gets a new value, which lifts the rate limit of removals.
    sets_undo: bool,
}

impl<'a> ClassWrite<'a> {
    /// Returns `None` for an update that changes neither the spec nor the metadata that the operator reads.
    fn of(request: &'a Request<'_>) -> Result<Option<Self>, Failure> {
        let object = request.object.ok_or_else(|| Failure::Malformed("request.object: missing".to_owned()))?;
        let (Operation::Update, Some(old_object)) = (request.operation, request.old_object) else {
            let new = state::created(object, &request.name)?;
            return Ok(Some(Self { old: None, new, is_edited: true, sets_undo: false }));
        };

        let old = parse_object(old_object, "oldObject")?;
        let new = parse_object(object, "object")?;
        let is_edited = !is_same_spec(new.spec, old.spec);
        if !is_edited && new.metadata == old.metadata {
            return Ok(None);
        }

        // The annotation names a generation of the class. Every new value needs the permissions for an undo, because a
        // value that names a later generation would take effect with another user's edit.
        let undo = &new.metadata.annotations.undo;
        let sets_undo = undo.is_some() && *undo != old.metadata.annotations.undo;

        let old = state::of(old, &request.name);
        let new = state::of(new, &request.name);
        Ok(Some(Self { old: Some(old), new, is_edited, sets_undo }))
    }
}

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
    pub(crate) fn new(settings: Arc<ArcSwap<Settings>>, kinds: K, authors: Option<Arc<Authors>>) -> Self {
        Self { settings, kinds, authors, stored: None, items: None, roles: None }
    }

    /// Also checks each change against the other classes.
    pub(crate) fn with_stored_classes(self, stored: StoredClasses) -> Self {
        Self { stored: Some(stored), ..self }
    }

    /// Also checks items against the schemas of their kinds.
    pub(crate) fn with_item_checks(self, items: ItemChecks) -> Self {
        Self { items: Some(items), ..self }
    }

    /// Also warns about role bindings whose role does not exist.
    pub(crate) fn with_roles(self, roles: ClusterRoles, client: Client) -> Self {
        Self { roles: Some((roles, client)), ..self }
    }

    async fn decide(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        if !request.sub_resource.is_empty() {
            return Ok(Answer::Unjudged);
        }
        match request.operation {
            Operation::Create | Operation::Update => self.write(request).await,
            Operation::Delete => self.delete(request).await,
            Operation::Connect => Ok(Answer::Unjudged),
        }
    }

    /// Answers a request that creates or updates a class.
    async fn write(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        let Some(ClassWrite { old, new, is_edited, sets_undo }) = ClassWrite::of(request)? else {
            // Nothing that the operator reads has changed. Skip validation, so that a stored class that has become
            // invalid can still lose finalizers and be deleted (admission.md A06).
            return Ok(Answer::Unjudged);
        };

        // First, the checks that need no request to the API server.
        let mut findings = Vec::new();
        if is_edited {
            match &new.class {
                Ok(class) => findings = self.validate(old.as_ref(), class, old.is_none() && new.has_finalizer),
                // An unreadable class is refused without checking permissions.
                Err(unreadable) => return Ok(Answer::of_findings(vec![state::unreadable(unreadable)])),
            }
            findings.extend(selectors::check(request, old.as_ref(), &new));
            match includes::new_self_include(&request.name, old.as_ref(), &new) {
                Some(error) => findings.push(error),
                None => findings.extend(self.include_warnings(&request.name, &new)),
            }
        }
        let had_bad_time = old.as_ref().is_some_and(|old| old.removals_until.is_err());
        let bad_time = Vec::from_iter(state::bad_time(&new));
        findings.extend(if had_bad_time { as_warnings(bad_time) } else { bad_time });

        // Then the checks that ask the API server, all at the same time.
        let needed_rights = if sets_undo { needed_to_undo } else { needed };
        let edited = if is_edited { Some(&new) } else { None };
        let author_checks = try_join(
            self.lacking_in_author(request, || needed_rights(old.as_ref(), Some(&new))),
            self.lacking_to_suspend(request, old.as_ref(), &new),
        );
        let (author_result, controller_warning, role_warnings) =
            join3(author_checks, self.lacking_in_controller(edited), self.missing_roles(edited)).await;
        let (change_errors, suspend_errors) = author_result?;
        findings.extend(change_errors);
        findings.extend(suspend_errors);

        // The controller never applies a refused class, so these warnings matter only for an accepted class.
        let is_refused = findings.iter().any(Finding::is_error);
        if !is_refused {
            findings.extend(role_warnings);
            findings.extend(controller_warning);
        }
        Ok(Answer::of_findings(findings))
    }

    /// Deleting a class is allowed even if namespaces use it, because their objects are kept for a while and the class
    /// can be created again. Permissions are checked even if no namespace uses it, because a namespace that requests
    /// another class can still have objects of this one.
    async fn delete(&self, request: &Request<'_>) -> Result<Answer, Failure> {
        let Some(old) = request.old_object else { return Ok(Answer::Unjudged) };
        let Some(namespaces) = deletion::namespace_count(old)? else { return Ok(Answer::Unjudged) };
        let old = state::of(parse_object(old, "oldObject")?, &request.name);
        let mut findings = self.lacking_in_author(request, || needed(Some(&old), None)).await?;
        if namespaces > 0 {
            findings.push(deletion::warning(namespaces, &old));
        }
        Ok(Answer::of_findings(findings))
    }

    /// Checks the spec against the operator's policy, and its items against the schemas of their kinds. Only what the write
    /// brings in is an error, and a restore brings in nothing.
    fn validate(&self, old: Option<&State<'_>>, class: &ReadClass<'_>, is_restore: bool) -> Vec<Finding> {
        let settings = self.settings.load();
        let known = Known { is_restore, ..Known::new(&settings.policy, &settings.guarded, &self.kinds) };
        let old = old.and_then(|old| old.class.as_ref().ok()).map(|old| &old.compiled);
        match &self.items {
            Some(items) => items.review(old, &class.compiled, known),
            None => review(Reviewer::Webhook, old, &class.compiled, &known).into_iter().map(|it| it.finding).collect(),
        }
    }

    /// The permissions that the change requires and its author does not have.
    async fn lacking_in_author(
        &self,
        request: &Request<'_>,
        needed: impl FnOnce() -> Vec<Needed>,
    ) -> Result<Vec<Finding>, Failure> {
        let Some(authors) = &self.authors else { return Ok(Vec::new()) };
        authors.check(request.user_info, needed()).await
    }

    /// Warnings about bound `ClusterRole`s that do not exist.
    /// They are not errors, because a role and its class can come in one commit.
    async fn missing_roles(&self, edited: Option<&State<'_>>) -> Vec<Finding> {
        let Some((roles, client)) = &self.roles else { return Vec::new() };
        let Some(State { class: Ok(class), .. }) = edited else { return Vec::new() };

        let mut warnings = Vec::new();
        let deadline = Instant::now() + ROLES_DEADLINE;
        for (role, warning) in class.compiled.cluster_roles() {
            let is_missing = timeout_at(deadline, roles.lack(client, &role)).await.unwrap_or(false);
            if is_missing {
                warnings.push(warning);
            }
        }
        warnings
    }

    /// A warning if the controller lacks a permission to apply an edited class.
    async fn lacking_in_controller(&self, edited: Option<&State<'_>>) -> Option<Finding> {
        let authors = self.authors.as_ref()?;
        let settings = self.settings.load_full();
        let class = edited?.class.as_ref().ok()?;
        let needed = needed_by_controller(&class.compiled);

        // The chart names the webhook's Service `PREFIX-webhook`, and the controller's account `PREFIX-controller`.
        let prefix = settings.config.certificates.service.strip_suffix("-webhook")?;
        let account = format!("{prefix}-controller");
        authors.warn_of_controller(&settings.config.operator_namespace, &account, needed).await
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
            let names = first_few(classes.iter().map(|(name, _)| name), ", ");
            (names, needed)
        });
        let (classes, needed) =
            affected.ok_or_else(|| Failure::ApiServer("the list of classes is not complete yet".to_owned()))?;
        if needed.is_empty() {
            return Ok(Vec::new());
        }

        // Report the errors at the field that causes the suspension or ends it.
        let was_suspended = old.is_some_and(|old| old.suspended);
        let path = if was_suspended == new.suspended {
            "spec.includes".to_owned()
        } else {
            format!("metadata.annotations[{SUSPEND_ANNOTATION}]")
        };
        let explained = |finding: Finding| {
            let message = format!("this suspends or resumes NamespaceClass {classes}: {}", finding.message);
            Finding { path: path.clone(), message, ..finding }
        };
        let findings = authors.check(request.user_info, needed).await?;
        Ok(findings.into_iter().map(explained).collect())
    }

    /// Warnings about the includes of a class, if the other classes are known.
    fn include_warnings(&self, name: &str, class: &State<'_>) -> Vec<Finding> {
        let Some(stored) = &self.stored else { return Vec::new() };
        stored.read(|graph| graph.warnings(name, class)).unwrap_or_default()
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
