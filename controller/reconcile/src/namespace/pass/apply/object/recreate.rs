//! Deletes an object that differs in an immutable field, if that loses no data and its replacement can be created
//! (class.md C48).

use nsclass_shared::{reason::Reason, text::first_few};

use super::{Applied, Applier, Break, ensure_not_being_deleted, fail};
use crate::{
    live::{object::LiveObject, stateful_set},
    namespace::pass::cluster::{Cluster, Trial},
    write::recreation,
};

impl<C: Cluster> Applier<'_, '_, C> {
    /// Deletes an object that no update can correct. Always returns a [`Break`], because a later attempt creates the
    /// object.
    pub(super) async fn delete_to_recreate(&mut self) -> Result<Applied, Break> {
        let live = self.read().await?;
        ensure_not_being_deleted(&live)?;
        if !self.may_take(&live) {
            self.note_subjects_of_others(&live);
            if self.recorded.uid().is_some() {
                let message = format!("its nsclass.io labels or annotations were removed ({})", live.held_by());
                return Err(fail(Reason::NotOwned, message));
            }
            let message = "it differs in an immutable field, and adoption never deletes an object";
            return Err(fail(Reason::ImmutableField, message.into()));
        }
        let has_item_changed = self.is_edit(&live) && !self.desired.is_item_of(&live);
        if !has_item_changed && !self.desired.owns_its_name() {
            return Err(self.drifted("it differs in an immutable field"));
        }
        if self.desired.identity.group_kind().is_stateful_set()
            && let Some(danger) = self.danger_to_claims(&live).await
        {
            let message = format!("it differs in an immutable field, and is not recreated, because {danger}");
            return Err(fail(Reason::ImmutableField, message));
        }
        if let Trial::Refused(refusal) =
            self.pass.cluster.try_creation(&recreation::to_try(self.desired, &live.whole)).await
            && recreation::is_obstacle(self.desired, &live.whole, &refusal)
        {
            let message = format!(
                "it differs in an immutable field, and stays, because its replacement is refused: {}",
                refusal.message
            );
            return Err(fail(refusal.reason, message));
        }

        let next = self.delete(&live).await?;
        Err(next)
    }

    /// Why the deletion of a `StatefulSet` could delete volume claims, if it could (class.md C48).
    async fn danger_to_claims(&mut self, live: &LiveObject) -> Option<String> {
        if stateful_set::deletes_claims(&live.whole) {
            return Some("the retention policy Delete of the live object could delete its volume claims".to_owned());
        }
        if stateful_set::deletes_claims(&self.desired.manifest) {
            return Some("the retention policy Delete of the item could delete its volume claims".to_owned());
        }
        if !stateful_set::may_still_own_claims(&live.whole) {
            return None;
        }
        match self.pass.cluster.claims_owned_by(self.desired, &live.uid).await {
            Ok(claims) if claims.is_empty() => None,
            Ok(claims) => Some(format!("it still owns the volume claims {}", first_few(claims, ", "))),
            Err(refusal) => Some(format!(
                "the controller must list persistentvolumeclaims to see that it owns none, and cannot: {:.200}",
                refusal.message
            )),
        }
    }
}
