//! The two laws of access (C50). They compare two moments at which the operator has nothing to do, and read only role bindings, the
//! keys of the namespace, the classes as people wrote them, and what the binding says.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Law, Reconcile};
use crate::{
    model::{CLASS, GRANTS, Item, ROLE, Things, crew, gives, misnames},
    view::View,
};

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
    /// What the revision in the binding gives to a namespace with these labels.
    pub(super) fn given(&self, view: &View, labels: &Value) -> Things {
        let mut labels = labels.clone();
        labels[CLASS] = view.bound.clone().into();
        let classes = self.model.revision(&view.bound, view.revision);
        classes.and_then(|classes| gives(classes, self.name, &labels)).unwrap_or_default()
    }

    /// Whom that revision names, with the keys of the namespace.
    fn named(&self, view: &View) -> BTreeSet<Holder> {
        holders(&self.given(view, &view.labels))
    }

    /// Without the revision, it is not known which keys a grant was built from (the limit of C50).
    pub(super) fn has_revision(&self, view: &View) -> bool {
        self.world.operator.revisions.get(&view.bound).zip(view.revision).is_some_and(|(all, it)| all.contains_key(&it))
    }

    pub(super) fn waits_without_revision(&self, applied: &View, grant: Item) -> bool {
        self.after.waiting.contains_key(&grant) && !self.has_revision(applied)
    }

    /// Whether the binding has recorded `Orphan` for a grant (C51), and a class that it can be from has said so.
    fn is_orphan(&self, grant: Item) -> bool {
        let Self { model, after, .. } = self;
        let author = after.things[&grant].split('-').next().unwrap();
        // A rollout does not delay `Orphan`, so the item can be from the included class in a revision that has not arrived.
        let revisions = model.revisions.iter().filter(|((class, _), _)| [&*after.bound, &after.losing].contains(class));
        let included = revisions.filter(|((class, _), classes)| classes[class].includes).map(|_| "base");
        let has_said_so = [author, &after.bound, &after.losing]
            .into_iter()
            .chain(included)
            .any(|class| model.orphaning.contains(class));
        has_said_so && after.orphans.contains(&grant)
    }

    /// Whether a subject that is not named may still have its role.
    fn may_remain(&self, holder: &Holder) -> bool {
        let (after, grant) = (self.after, holder.grant);
        // For these two, the promise is that the binding says so (C47, C50).
        let waits = after.waiting.contains_key(&grant);
        let is_reported = after.mentions("AccessRemains", &format!("{:?}", holder.subject));

        let has_no_class = !self.has_usable_class() && !after.says("Ready", "True");
        let is_orphaned = (waits || self.leaves(&after.bound)) && self.is_orphan(grant);
        let classes = self.model.revision(&after.bound, after.revision);
        let is_mistyped = classes.is_some_and(|classes| misnames(classes, &after.bound, grant))
            && after.mentions("Ready", "does not serve");
        // These reasons delay an edit of the class, but no change of a key.
        let delays_edit = waits || has_no_class || is_reported || is_mistyped;
        let is_key_removed = holder.lacks_key(after) && !holder.lacks_key(self.before);
        // While a switch waits, the old class creates no grant. So a subject that it still names cannot get another role (C50).
        let is_switching = !["", &*after.bound].contains(&after.class()) && !self.has_usable_class();
        let keeps_role =
            is_switching && holder.has_any_role_in(&self.named(after)) && after.says("AccessRemains", "True");
        self.is_stopped()
            || keeps_role
            || is_orphaned
            || self.keeps_unknown_role(grant)
            || (delays_edit && !(is_key_removed && self.has_revision(self.before)))
    }
}

pub(super) fn check(change: &Reconcile<'_>) {
    let Reconcile { before, after, .. } = change;
    let (named, has) = (change.named(after), holders(&after.managed));
    for holder in has.difference(&named) {
        change.law_about(&holder, Law::OnlyNamedSubjects, true, change.may_remain(holder));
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
