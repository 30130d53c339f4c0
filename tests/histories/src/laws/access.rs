//! The two laws of access (C50). They compare two moments at which the operator has nothing to do, and read only role bindings, the
//! keys of the namespace, the classes as people wrote them, and what the binding says.

use std::collections::BTreeSet;

use super::{Law, Reconcile};
use crate::model::{CLASS, GRANTS, Item, ROLE, Things, crew, gives};
use crate::view::View;

/// A subject that has a role through a role binding.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Holder {
    grant: Item,
    /// Empty if the role binding has no list of subjects.
    subject: String,
    role: String,
}

/// The content of a role binding is `CLASS-VALUE-ROLE:SUBJECTS`.
fn holders(things: &Things) -> BTreeSet<Holder> {
    let mut all = BTreeSet::new();
    for (&grant, content) in things.iter().filter(|(thing, _)| GRANTS.contains(thing)) {
        let (head, subjects) = content.split_once(':').unwrap_or((content, ""));
        let role = head.split('-').nth(2).unwrap_or_default();
        all.extend(subjects.split(',').map(|subject| Holder { grant, subject: subject.into(), role: role.into() }));
    }
    all
}

impl Holder {
    /// Whether no class could name it with the keys of this namespace.
    fn lacks_key(&self, View { labels, .. }: &View) -> bool {
        match self.grant {
            Item::Grant => labels[ROLE] != *self.role,
            Item::Crew => !crew(labels).split(',').any(|it| it == self.subject),
            grant => grant.is_withdrawn(labels),
        }
    }

    fn has_any_role_in(&self, others: &BTreeSet<Self>) -> bool {
        others.iter().any(|it| (it.grant, &it.subject) == (self.grant, &self.subject))
    }
}

impl Reconcile<'_> {
    /// Whom the revision in the binding names, with the keys of the namespace.
    fn named(&self, view: &View) -> BTreeSet<Holder> {
        let mut labels = view.labels.clone();
        labels[CLASS] = view.bound.clone().into();
        holders(
            &self
                .model
                .revision(&view.bound, view.revision)
                .and_then(|it| gives(it, self.name, &labels))
                .unwrap_or_default(),
        )
    }

    /// Without the revision, it is not known which keys a grant was built from (the limit of C50).
    fn has_revision(&self, view: &View) -> bool {
        self.world.operator.revisions.get(&view.bound).zip(view.revision).is_some_and(|(all, it)| all.contains_key(&it))
    }

    pub(super) fn waits_without_revision(&self, applied: &View, grant: Item) -> bool {
        self.after.waiting.contains_key(&grant) && !self.has_revision(applied)
    }

    /// Whether the binding says why a subject that is not named has its role.
    fn says_why(&self, holder: &Holder) -> bool {
        let (after, grant) = (self.after, holder.grant);
        let waits = after.waiting.contains_key(&grant);
        let has_no_class = ["ClassInvalid", "ClassNotFound", "OptingOut"].iter().any(|it| after.has_reason(it));
        let is_stopped = after.has_reason("Suspended") || after.has_reason("OutOfScope");
        let is_orphaned = (waits || after.has_reason("OptingOut")) && after.orphans.contains(&grant);
        let is_reported = after.mentions("AccessRemains", &format!("{:?}", holder.subject));
        let is_mistyped = grant == Item::Crew && after.mentions("Ready", "does not serve");
        // These reasons delay an edit of the class, but no change of a key.
        let delays_edit = waits || has_no_class || is_reported || is_mistyped;
        let is_key_removed = holder.lacks_key(after) && !holder.lacks_key(self.before);
        is_stopped || is_orphaned || (delays_edit && !(is_key_removed && self.has_revision(self.before)))
    }
}

pub(super) fn check(change: &Reconcile<'_>) {
    let Reconcile { before, after, .. } = change;
    let (named, has) = (change.named(after), holders(&after.managed));
    for holder in has.difference(&named) {
        change.law_about(&holder, Law::OnlyNamedSubjects, true, change.says_why(holder));
    }
    // The promise has two exceptions, which no history has: a creation that fails after its dry run, and a renamed item.
    let (was_named, had) = (change.named(before), holders(&before.managed));
    for holder in
        had.iter().filter(|it| before.uid == after.uid && it.has_any_role_in(&was_named) && it.has_any_role_in(&named))
    {
        change.law_about(
            &holder,
            Law::NamedSubjectsStay,
            before.things != after.things,
            holder.has_any_role_in(&holders(&after.things)),
        );
    }
}
