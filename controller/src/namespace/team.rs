//! Reads teams, and enqueues the namespaces of a team that changes (class.md C153).

use std::collections::{BTreeMap, BTreeSet};

use kube::{
    Api, ResourceExt,
    core::PartialObjectMeta,
    runtime::watcher::{Config, Event},
};
use nsclass_runtime::{WATCH_SECONDS, follow_watch, read_teams, watch_cluster};
use nsclass_shared::{
    api::NamespaceTeam,
    class::parse::team::{Teams, team_of},
};
use tokio_util::sync::CancellationToken;

use crate::state::context::{Context, WatchedNamespace};

/// Reads the teams that these labels name from the API server. With a cached team, a key that has just moved into it would
/// seem absent, and give its default.
pub(crate) async fn read<'n>(
    context: &Context,
    labels: impl IntoIterator<Item = &'n BTreeMap<String, String>>,
) -> Result<Teams, kube::Error> {
    let names: BTreeSet<&str> = labels.into_iter().filter_map(team_of).collect();
    read_teams(&context.client, names).await
}

/// Follows the teams until shutdown. Without their CRD, it keeps trying.
pub(crate) async fn watch(context: &Context, shutdown: CancellationToken) -> anyhow::Result<()> {
    let api = Api::<PartialObjectMeta<NamespaceTeam>>::all(context.client.clone());
    let stream = watch_cluster(api, Config::default().timeout(WATCH_SECONDS));
    follow_watch("NamespaceTeam", stream, &context.metrics.watch_errors, shutdown, |event| match event {
        Event::Apply(team) | Event::Delete(team) => enqueue_members(context, &team.name_any()),
        // A team that was deleted while the watch was down has no event.
        Event::InitDone => context.teams.teams().iter().for_each(|team| enqueue_members(context, team)),
        Event::Init | Event::InitApply(_) => {}
    })
    .await
}

/// Notes a changed namespace. The classes of a team decide which of its inputs are mistyped, in all its namespaces.
pub(super) fn on_change(context: &Context, name: &str, namespace: Option<&WatchedNamespace>) {
    for team in context.teams.note(name, namespace) {
        enqueue_members(context, &team);
    }
}

fn enqueue_members(context: &Context, team: &str) {
    for name in context.teams.namespaces(team) {
        context.namespace_queue.add_to(team, &name);
        context.homes.on_change(&name, context.namespace(&name).as_deref());
    }
}
