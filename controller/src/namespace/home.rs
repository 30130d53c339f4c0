//! The state of the home of a claimed namespace (class.md C112). A **home** is the namespace in which a team creates its
//! `NamespaceClaim`s.

use kube::ResourceExt;
use nsclass_reconcile::claims::{home_state, is_home};
use nsclass_shared::{
    names::HOME_LABEL,
    scope::{HomeState, Verdict},
};

use super::live::live_namespace;
use crate::state::context::{Context, WatchedNamespace};

/// Sends a request only if the caches do not show a home of this instance.
pub(super) async fn state(context: &Context, member: Option<&WatchedNamespace>) -> Result<HomeState, kube::Error> {
    let name = member.and_then(|member| member.labels().get(HOME_LABEL)).filter(|name| !name.is_empty());
    let Some((member, name)) = member.zip(name) else { return Ok(HomeState::Served) };

    // The note comes first, so that no change of the home is missed.
    context.homes.note_member(&member.name_any(), true);
    if is_served(context, name) {
        return Ok(HomeState::Served);
    }
    context.homes.note_member(&member.name_any(), false);

    let home = live_namespace(context, name).await?;
    let rule = context.scope.handle().load().rule().clone();
    let is_in_scope = home.as_ref().is_some_and(|home| rule.judge(name, home.labels()) == Verdict::InScope);
    Ok(home_state(member, home.as_ref(), is_in_scope && !has_other_instance(context, name)))
}

/// Enqueues the claimed namespaces of a home that has changed, or whose binding has, unless it is served as before.
pub(crate) fn on_change(context: &Context, home: &str) {
    for (member, was_served) in context.homes.members(home) {
        if !was_served || !is_served(context, home) {
            context.namespace_queue.add(&member);
        }
    }
}

fn is_served(context: &Context, home: &str) -> bool {
    context.scoped().verdict(home) == Verdict::InScope
        && context.namespace(home).is_some_and(|home| is_home(&home))
        && !has_other_instance(context, home)
}

pub(crate) fn has_other_instance(context: &Context, home: &str) -> bool {
    let instance = context.bindings.read(home, |binding| binding.spec.instance.clone()).unwrap_or_default();
    !instance.is_empty() && instance != context.settings().config.instance
}
