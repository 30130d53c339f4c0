//! Which revision of a class a namespace gets: the latest, that of a rollout, or only guardrails (class.md C61, C70).

use std::sync::Arc;

use kube::core::DynamicObject;
use nsclass_shared::{
    api::{ClassStatus, Revision},
    class::parse::CompiledClass,
    config::Settings,
};

use super::{History, Version, former_class};
use crate::{
    catalog::{Catalog, ClassFacts, ParsedClass, has_finalizer},
    namespace::input::{observed::ClassState, target::Target},
    rollout::RolloutState,
};

impl Version {
    /// The version of the class `name` for a namespace that requests it.
    ///
    /// # Errors
    /// That of `history`.
    pub fn of<E>(
        catalog: &dyn Catalog,
        history: &History<'_, E>,
        settings: &Settings,
        name: &str,
        target: Target<'_>,
    ) -> Result<Self, E> {
        let Some(object) = catalog.get(name).filter(|object| object.metadata.deletion_timestamp.is_none()) else {
            return Ok(Self::Unusable(former_class(catalog, name)));
        };

        let choice = RevisionChoice {
            history,
            settings,
            name,
            target,
            object: &object,
            latest: catalog.composed(&object, &settings.guarded),
            applied_revision: target.status_for(name).and_then(|status| status.revision),
        };
        let version = match choice.latest.usable(&settings.guarded) {
            Ok((facts, class)) => choice.of_usable_class(catalog, facts, class)?,
            Err(why) => choice.of_broken_class(why)?,
        };

        Ok(match version {
            Self::Whole(..) | Self::Guardrails(..) if !has_finalizer(&object) => {
                Self::Unusable(ClassState::AwaitsClass)
            }
            version => version,
        })
    }

    fn guardrails(facts: ClassFacts, class: Arc<CompiledClass<'static>>, why: String) -> Self {
        Self::Guardrails(ClassFacts { revision: None, ..facts }, class, why)
    }
}

/// A revision of a class, or why it cannot be used.
type UsableRevision = Result<(ClassFacts, Arc<CompiledClass<'static>>), String>;

/// What decides which revision of the class `name` a namespace gets.
struct RevisionChoice<'a, 'h, E> {
    history: &'a History<'h, E>,
    settings: &'a Settings,
    name: &'a str,
    target: Target<'a>,
    /// The class as the API server has it.
    object: &'a DynamicObject,
    latest: ParsedClass,
    applied_revision: Option<Revision>,
}

impl<E> RevisionChoice<'_, '_, E> {
    /// The latest revision, which has these `facts` and this `class`, unless a rollout has not reached the namespace.
    fn of_usable_class(
        &self,
        catalog: &dyn Catalog,
        facts: ClassFacts,
        class: Arc<CompiledClass<'static>>,
    ) -> Result<Version, E> {
        if self.latest.rollout.is_none() {
            return Ok(Version::Whole(facts, class));
        }
        if self.applied_revision.is_none() && catalog.is_starting(self.object) {
            return Ok(Version::Unusable(ClassState::AwaitsClass));
        }

        let due_revision = self.due_revision(&self.rollout_state()).unwrap_or(self.latest.revision);
        if due_revision == self.latest.revision {
            return Ok(Version::Whole(facts, class));
        }

        Ok(match self.read_revision(due_revision)? {
            Ok((earlier_facts, earlier_class)) => Version::Whole(earlier_facts, earlier_class),
            Err(why) if self.is_new_namespace() => Version::guardrails(facts, class, why),
            Err(why) => Version::Unusable(ClassState::Invalid(why)),
        })
    }

    /// While the latest revision cannot be used, a new namespace still gets the guardrails of an accepted one.
    fn of_broken_class(&self, why: String) -> Result<Version, E> {
        if self.is_new_namespace() {
            let rollout = self.rollout_state();
            for revision in [self.due_revision(&rollout), rollout.revision].into_iter().flatten() {
                if let Ok((facts, class)) = self.read_revision(revision)? {
                    return Ok(Version::guardrails(facts, class, why));
                }
            }
        }
        Ok(Version::Unusable(ClassState::Invalid(why)))
    }

    /// A namespace that is not new keeps what it has, of this class or of another one.
    fn is_new_namespace(&self) -> bool {
        self.applied_revision.is_none() && self.target.bound().is_none_or(|bound| bound == self.name)
    }

    fn rollout_state(&self) -> RolloutState {
        ClassStatus::of(self.object).as_ref().map(RolloutState::of).unwrap_or_default()
    }

    /// The revision that the rollout gives to the namespace now.
    fn due_revision(&self, rollout: &RolloutState) -> Option<Revision> {
        if rollout.revision != Some(self.latest.revision) {
            return rollout.before_edit(self.applied_revision);
        }
        let canary_selector = self.latest.compiled.as_ref().ok().and_then(|class| class.canary());
        let is_canary = canary_selector.is_some_and(|selector| selector.matches(self.target.labels));
        rollout.wanted(self.name, self.target.name, is_canary, self.applied_revision)
    }

    fn read_revision(&self, revision: Revision) -> Result<UsableRevision, E> {
        let name = self.name;
        let Some(stored_class) = (self.history)(name, revision)? else {
            let why = "was deleted; to record it again, apply the class as it was in that revision";
            return Ok(Err(format!("revision {revision} of NamespaceClass {name} {why}")));
        };

        let binding_status = self.target.status_for(name);
        Ok(stored_class.usable(&self.settings.guarded).map(|(facts, class)| (facts.seen_in(binding_status), class)))
    }
}
