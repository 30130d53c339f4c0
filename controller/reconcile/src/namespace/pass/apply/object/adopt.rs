//! Decides whether an unmanaged object with the name of an item is taken over (class.md C33).

use nsclass_shared::{api::Adoption, names::ADOPT_FOR_ANNOTATION, reason::Reason};

use super::{Applier, Attempt, Break, fail};
use crate::{
    live::{data, fields, object::LiveObject},
    namespace::pass::{binding, cluster::Cluster},
    request::{Outcome, Step},
};

impl<C: Cluster> Applier<'_, '_, C> {
    /// Prepares to overwrite an unmanaged object of the same name. Fails if the object may not be taken over.
    pub(super) async fn prepare_takeover(&mut self, live: &LiveObject) -> Result<(), Break> {
        // A tenant must not get the name by creating the object again faster than we do.
        if self.was_recorded() && self.desired.owns_its_name() && self.force {
            self.is_usurped = true;
            return Ok(());
        }

        // An object in another namespace needs an annotation that consents. Otherwise a user who chooses the name of a
        // namespace could take any object there.
        let home = &self.pass.situation.observed.name;
        if self.desired.is_elsewhere() && live.annotations.get(ADOPT_FOR_ANNOTATION) != Some(home) {
            let consent = format!("; adoption also needs the annotation {ADOPT_FOR_ANNOTATION}={home} on it");
            return Err(not_owned(live, &consent));
        }

        let obstacle = match self.adoption() {
            Adoption::Refuse => Some(String::new()),
            Adoption::IfEqual => self.first_difference(live).await?.map(|field| self.differs_in(&field)),
            Adoption::Adopt => None,
        };
        if let Some(obstacle) = obstacle {
            self.note_subjects_of_others(live);
            return Err(not_owned(live, &obstacle));
        }

        self.record_origin(self.adoption() == Adoption::IfEqual && !self.desired.owns_its_name()).await?;
        self.force = true;
        Ok(())
    }

    /// Whether the object is one that we have released, and its item can return without taking anything (class.md C48).
    pub(super) fn may_take_back(&self, live: &LiveObject) -> bool {
        data::was_released(&self.desired.identity, live) && !self.is_all_ours() && self.adoption() != Adoption::Adopt
    }

    pub(super) async fn prepare_taking_back(&mut self) -> Result<(), Break> {
        self.record_origin(false).await?;
        self.is_taking_back = true;
        self.force = false;
        Ok(())
    }

    /// The setting that counts for this object.
    pub(super) fn adoption(&self) -> Adoption {
        match self.desired.settings.adoption {
            _ if self.was_exception => Adoption::Adopt,
            Adoption::Adopt if self.why_only_if_equal().is_some() => Adoption::IfEqual,
            setting => setting,
        }
    }

    /// Why even `Adopt` does not overwrite the object, if it does not.
    fn why_only_if_equal(&self) -> Option<&'static str> {
        if self.pass.situation.items.sources.contains(&self.desired.identity) {
            Some("a class copies it")
        } else if self.was_recorded() && self.desired.may_stay_deleted() {
            Some("others have put it in the place of the object of the class")
        } else {
            None
        }
    }

    fn was_recorded(&self) -> bool {
        self.recorded.uid().is_some() || self.recorded.hashes().is_some()
    }

    /// The path of the first field that an adoption would change or remove.
    async fn first_difference(&mut self, live: &LiveObject) -> Result<Option<String>, Break> {
        let object = self.desired.reference();
        let exact = self.desired.exact && self.repairs();
        match self.pass.send(Step::TryAdoption { object, manifest: self.desired.manifest.clone(), exact }).await? {
            Outcome::Inspected(tried) if tried.live.uid == live.uid => {
                Ok(tried.difference.map_err(Break::Fail)?.map(|changed| fields::paths(&changed, 1)))
            }
            Outcome::Inspected(_) | Outcome::Read(None) | Outcome::PreconditionFailed => {
                Err(Break::Retry(Attempt::Read))
            }
            other => Err(Break::Fail(other.into_refusal())),
        }
    }

    fn differs_in(&self, field: &str) -> String {
        match self.why_only_if_equal() {
            Some(why) => format!(", and differs in {field}; no adoption overwrites it, because {why}"),
            None => format!(", and differs in {field}"),
        }
    }

    /// Records whether the object counts as one that was there before its class. That comes before the write, or a pass
    /// after a crash could delete the object.
    async fn record_origin(&mut self, was_found: bool) -> Result<(), Break> {
        let Some(record) = self.pass.records.object_mut(&self.desired.identity) else { return Ok(()) };
        if record.was_found != was_found && !self.was_exception {
            record.was_found = was_found;
            binding::write_ahead(self.pass).await?;
        }
        Ok(())
    }
}

fn not_owned(live: &LiveObject, more: &str) -> Break {
    fail(Reason::NotOwned, format!("it already exists ({}){more}", live.held_by()))
}
