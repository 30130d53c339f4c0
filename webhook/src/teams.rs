//! Refuses to delete a team that a namespace still names, and warns about edits of teams (admission.md A32). It sends no
//! request.

use std::{collections::BTreeSet, sync::Arc};

use futures::future::BoxFuture;
use kube::ResourceExt;
use nsclass_runtime::ScopeHandle;
use nsclass_shared::{
    api::NamespaceTeam,
    class::{
        parse::team::{Team, has_own_key, team_of},
        render::keys::{KeyCatalog, classes_that_read_keys},
    },
    names::{GROUP, GUARDED_PREFIX, TEAM_LABEL},
    scope::WatchedNamespace,
    text::first_few,
};
use serde_json::value::RawValue;

use crate::{
    answer::Answer,
    classes::StoredClasses,
    failure::Failure,
    namespaces::{LONGEST_WARNING, MAX_KEY_BYTES, MAX_WARNINGS},
    review::{Operation, Request},
    validator::Validator,
};

/// The path for reviews of teams.
pub(crate) const PATH: &str = "/admit/namespaceteams";

pub(crate) struct Teams {
    pub(crate) scope: ScopeHandle,
    pub(crate) classes: StoredClasses,
}

impl Validator for Teams {
    fn kind(&self) -> (&'static str, &'static str) {
        (GROUP, "NamespaceTeam")
    }

    fn judge<'a>(&'a self, request: &'a Request<'a>) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(std::future::ready(Ok(self.answer(request))))
    }
}

impl Teams {
    fn answer(&self, request: &Request<'_>) -> Answer {
        let [old, new] = [request.old_object, request.object].map(|object| read(object?));
        // The request to delete a collection has no name.
        let name = old.as_ref().or(new.as_ref()).map_or(&*request.name, Team::name);

        let snapshot = self.scope.load_full();
        let staying = snapshot.namespaces().filter(|namespace| namespace.metadata.deletion_timestamp.is_none());
        let mut members: Vec<&WatchedNamespace> =
            staying.filter(|namespace| team_of(namespace.labels()) == Some(name)).map(Arc::as_ref).collect();
        members.sort_by_key(|namespace| &namespace.metadata.name);

        if request.operation == Operation::Delete && !members.is_empty() {
            return Answer::forbidden(format!(
                "NamespaceTeam {name} is still the team of {}, and deleting it would end no access. To offboard the team, first \
                 empty its lists. Then delete its namespaces, or remove their label {TEAM_LABEL}",
                first_few(members.iter().map(|namespace| namespace.name_any()), ", ")
            ));
        }

        let classes = self.classes.keys();
        let catalog: KeyCatalog<'_> = classes.iter().map(Arc::as_ref).collect();
        let warnings = new.iter().flat_map(|new| warnings(old.as_ref(), new, &members, &catalog)).take(MAX_WARNINGS);
        Answer::Allowed { warnings: warnings.map(|text| text.chars().take(LONGEST_WARNING).collect()).collect() }
    }
}

/// `None` if it is too large to be read.
fn read(object: &RawValue) -> Option<Team> {
    let text = Some(object.get()).filter(|text| text.len() <= MAX_KEY_BYTES)?;
    Some(Team::of(&serde_json::from_str::<NamespaceTeam>(text).ok()?))
}

/// The warnings about the values that a request changes. Any pod can call the webhook, so they have nothing of a class
/// but the names of inputs that the request has or may mean, and no value of a namespace.
fn warnings(old: Option<&Team>, new: &Team, members: &[&WatchedNamespace], catalog: &KeyCatalog<'_>) -> Vec<String> {
    let changed = new.changed_inputs(old);
    let classes: BTreeSet<&str> = members.iter().flat_map(|member| classes_that_read_keys(member.labels())).collect();
    let classes = Vec::from_iter(classes);

    let unread = catalog.unread_inputs(new, &classes).into_iter();
    let unread = unread.filter(|unread| changed.contains(&unread.name.as_str())).map(|unread| unread.words);
    // A client-side apply also removes an input that has no value in the file.
    let is_removed = |input: &&&str| !members.is_empty() && new.inputs().all(|kept| kept != **input);
    let removed = changed
        .iter()
        .filter(is_removed)
        .map(|input| format!("the team no longer sets {input}, so the default applies"));
    let bad_values = catalog.bad_values_of_team(new, &classes).into_iter();
    let bad_values = bad_values.filter(|bad| changed.contains(&bad.name.as_str())).map(|bad| bad.problem);
    let hidden = changed.iter().filter_map(|input| {
        let hiding = members.iter().filter(|member| has_own_key(**member, input));
        let names = first_few(hiding.map(|member| member.name_any()), ", ");
        (!names.is_empty()).then(|| format!("the own key {GUARDED_PREFIX}{input} hides the changed value in {names}"))
    });
    bad_values.chain(unread).chain(removed).chain(hidden).collect()
}
