//! What the objects of failed items follow (class.md C50, rules 2 to 4).

use nsclass_shared::{
    class::render::{Fallback, gives_access},
    identity::ObjectIdentity,
    reason::Reason,
};

use crate::{
    live::role_binding::is_role_binding,
    namespace::{
        input::{
            intent::Intent,
            observed::{Rendering, Waiting},
            situation::Situation,
        },
        record::Records,
    },
    object::{Desired, ObjectRef},
};

impl Situation {
    /// The rendering that says which items fail: that of the requested class, or else that of the own revision.
    pub(crate) fn rendering_in_effect(&self) -> Option<&Rendering> {
        self.observed.rendering().or(self.switch.own_access.as_deref())
    }

    /// See [`Rendering::fallback`].
    pub(crate) fn fallback(&self, object: &ObjectIdentity) -> Option<&Fallback<Desired>> {
        self.rendering_in_effect()?.fallback(object)
    }

    /// See [`Rendering::failed_access`].
    pub(crate) fn failed_access(&self) -> &[ObjectRef] {
        self.rendering_in_effect().map_or(&[], |rendering| &rendering.failed_access)
    }

    /// Whether this is a role binding that may only lose subjects, because the namespace is leaving its class.
    pub(crate) fn only_reduces(&self, object: &ObjectIdentity) -> bool {
        (self.switch.is_leaving_class && is_role_binding(object)) || self.switch.gaining.contains(object)
    }

    /// What names the subjects: the class, or else the revision that the namespace has.
    pub(crate) fn access<'s>(&'s self, intent: &'s Intent) -> Option<&'s Rendering> {
        match intent {
            Intent::Hold(..) | Intent::LeaveLater(..) if self.observed.allows_writes(intent) => {
                self.switch.own_access.as_deref()
            }
            _ => intent.rendering(),
        }
    }
}

impl Rendering {
    /// `None` if the item of the object fits the keys of the namespace, or the object gives no access.
    pub(crate) fn fallback(&self, object: &ObjectIdentity) -> Option<&Fallback<Desired>> {
        let mut all = self.fallbacks.iter();
        all.find(|((kind, name), _)| *name == object.name && kind.is(&object.group, &object.kind))
            .map(|(_, fallback)| fallback)
    }

    /// The objects that are updated although their items fail. Otherwise a tenant could keep access by removing a
    /// label.
    pub(crate) fn updated<'s>(&'s self) -> impl Iterator<Item = &'s Desired> {
        let updated = |item: &'s Waiting| {
            if item.withdrawn {
                return None;
            }
            let last = item.last.as_ref()?;
            let is_updated = match self.fallback(&last.identity) {
                Some(fallback) => matches!(fallback, Fallback::Updated { .. }) && item.reason != Reason::GVKDenied,
                None => item.reason == Reason::RenderFailed,
            };
            (is_updated && (gives_access(&item.kind.group, &item.kind.kind) || last.is_elsewhere())).then_some(last)
        };
        self.waiting.iter().filter_map(updated)
    }

    /// Whether the object of a failed item is applied as its class and today's guarded keys say.
    pub(crate) fn is_up_to_date(&self, object: &Desired, records: &Records) -> bool {
        let applied = records.object(&object.identity).and_then(|record| record.state.hashes());
        matches!(self.fallback(&object.identity), Some(Fallback::Updated { has_old_keys: false }))
            && applied.is_some_and(|hashes| hashes.manifest == object.hash)
    }

    /// The role bindings that can only lose subjects, each with those that may stay.
    pub(crate) fn limited(&self) -> impl Iterator<Item = &Desired> {
        self.fallbacks.values().filter_map(|fallback| match fallback {
            Fallback::SubjectsOnly { named, .. } => Some(named),
            Fallback::Updated { .. } | Fallback::Frozen => None,
        })
    }
}
