//! One reconcile: reads all write-back objects, evaluates them, and updates workers, watches and statuses.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Instant,
};

use futures::{StreamExt, stream};
use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_runtime::ScopedClient;
use nsclass_shared::{
    api::{Assessment, ClusterWatchRule, GitProvider, GitTarget, WatchRule},
    scope::{Snapshot as Scope, Verdict},
};
use serde_json::{Value, json};

use super::{
    Reconciler, assignments,
    statuses::{Draft, Due},
    suspended::Suspended,
    target::{assigned, key_of},
    unused,
};
use crate::{
    change::{Basis, ObjectKey, RepositoryKey, TargetKey},
    report::State,
    spec::{
        WritebackReason,
        status::{self, Progress, TargetFacts},
        world::{Evaluation, KindState, Name, RuleId, StreamId, World, evaluate},
    },
    watch,
};

/// How many statuses are written at the same time.
const MAX_CONCURRENT_WRITES: usize = 8;

/// All write-back objects at the start of a reconcile.
struct Snapshot {
    providers: Vec<Arc<GitProvider>>,
    targets: Vec<Arc<GitTarget>>,
    rules: Vec<Arc<WatchRule>>,
    cluster_rules: Vec<Arc<ClusterWatchRule>>,
    suspended: Suspended,
}

impl Reconciler {
    /// Runs one reconcile.
    pub(super) async fn reconcile(&mut self) {
        let objects = &self.parts.objects;
        let scope = self.parts.process.scope.handle().load_full();
        let targets = objects.targets.all();
        let snapshot = Snapshot {
            suspended: Suspended::of(&targets, &scope),
            providers: objects.providers.all(),
            targets,
            rules: objects.rules.all(),
            cluster_rules: objects.cluster_rules.all(),
        };
        let allow_local = (self.parts.process.settings)().config.writeback.allow_local;

        let providers_in_scope: Vec<_> = with_verdict(Verdict::InScope, &scope, &snapshot.providers).cloned().collect();
        let client = ScopedClient::new(self.parts.process.client.clone(), self.parts.process.scope.handle().clone());
        self.remotes.refresh(&client, &providers_in_scope, &(self.parts.process.settings)().config).await;

        let answers = self.readers.answers();
        let evaluation = evaluate(&World {
            providers: &snapshot.providers,
            invalid_secrets: &self.remotes.invalid_secrets(),
            targets: &snapshot.targets,
            rules: &snapshot.rules,
            cluster_rules: &snapshot.cluster_rules,
            scope: &scope,
            allow_local,
            served: &|kind: &_| self.parts.process.kinds.listed_scope(kind),
            access: &answers,
        });

        // Only a kind that a rule waits for is worth a new discovery, not each group that lacks a resource.
        let mut states = evaluation.rules.values().flat_map(|rule| rule.kinds.values());
        if states.any(|state| matches!(state, KindState::Waits(_) | KindState::Asking)) {
            self.parts.process.kinds.list_again();
        }
        let used_questions = answers.used();
        let due_questions = self.readers.due(used_questions, tokio::time::Instant::now());
        self.ask(due_questions);

        self.publish_watched(&evaluation);
        self.publish_credentials(&snapshot.providers);
        self.update_workers(&snapshot, &evaluation);
        self.update_watches(&snapshot, &evaluation);
        self.write_statuses(&snapshot, &scope, &evaluation).await;
        self.publish_notices(&snapshot, &scope);
        self.warn_of_unused_targets(&snapshot, &evaluation);
        self.delete_unused_states(&snapshot.targets).await;
    }

    /// Starts and stops workers, so that every valid target has its own unless it is suspended.
    fn update_workers(&mut self, snapshot: &Snapshot, evaluation: &Evaluation) {
        let mut wanted = BTreeMap::new();
        for object in &snapshot.targets {
            let name = Name { namespace: object.namespace().unwrap_or_default(), name: object.name_any() };
            let Some(judged) = evaluation.targets.get(&name).filter(|target| target.faults.is_empty()) else {
                continue;
            };
            if snapshot.suspended.contains(&name) {
                continue;
            }

            let provider = Name { namespace: name.namespace.clone(), name: object.spec.provider_ref.name.clone() };
            let Some(remote) = self.remotes.of(&provider, object.spec.base_branch.as_deref()) else { continue };
            let Some(target) = assigned(object, &judged.bound, &self.parts.process.scope.handle().load()) else {
                continue;
            };
            let repository = RepositoryKey { provider: key(&provider), branch: object.spec.branch.0.as_str().into() };
            wanted.insert(key(&name), assignments::WantedTarget { repository, remote, target });
        }

        let closed_branches = self.assignments.update(wanted, &mut self.tasks);
        for branch in closed_branches {
            self.parts.reports.forget_repository(&branch);
        }
    }

    /// Starts and stops the watches of the targets that have a worker, and restarts those that need a resync.
    fn update_watches(&mut self, snapshot: &Snapshot, evaluation: &Evaluation) {
        for target in self.parts.reports.take_resyncs() {
            *self.rounds.entry(target).or_default() += 1;
        }

        let mut streams = BTreeMap::new();
        let scope = self.parts.process.scope.handle().load();
        for (name, judged) in &evaluation.targets {
            let target = key(name);
            let Some(worker) = self.assignments.worker(&target) else { continue };
            for (id, selection) in &judged.streams {
                let Some(resource) = self.parts.process.kinds.preferred(&id.kind) else { continue };
                let round = self.rounds.get(&target).copied().unwrap_or_default();
                let namespace_uid = id.namespace.as_ref().and_then(|name| scope.namespace(name)?.uid());
                let basis = Arc::new(Basis { namespace_uid, selection: selection.clone() });
                let wanted = watch::Wanted { basis, resource, worker: worker.clone(), round };
                streams.insert((target.clone(), id.clone()), wanted);
            }
        }

        self.streams.update(&streams, &snapshot.targets.iter().map(|target| key_of(target)).collect());
        self.parts.streams.set(i64::try_from(self.streams.len()).unwrap_or(i64::MAX));
    }

    /// Writes changed statuses and publishes events.
    async fn write_statuses(&mut self, snapshot: &Snapshot, scope: &Scope, evaluation: &Evaluation) {
        let instance = &(self.parts.process.settings)().config.instance;
        let mut drafts = self.drafts(snapshot, evaluation);
        drafts.extend(
            with_verdict(Verdict::OutOfScope, scope, &snapshot.providers)
                .filter_map(|provider| Draft::for_out_of_scope(&**provider, json!(provider.status), instance)),
        );
        drafts.extend(
            with_verdict(Verdict::OutOfScope, scope, &snapshot.targets)
                .filter_map(|target| Draft::for_out_of_scope(&**target, json!(target.status), instance)),
        );
        drafts.extend(
            with_verdict(Verdict::OutOfScope, scope, &snapshot.rules)
                .filter_map(|rule| Draft::for_out_of_scope(&**rule, json!(rule.status), instance)),
        );

        self.parts
            .count_not_ready(&with_verdict(Verdict::InScope, scope, &snapshot.targets).cloned().collect::<Vec<_>>());

        let due = self.statuses.due(drafts, instance, Timestamp::now());
        let client = &self.parts.process.client;
        let write = |due: Due| async move {
            let written = due.write(client).await;
            (due, written)
        };
        let results: Vec<_> = stream::iter(due).map(write).buffer_unordered(MAX_CONCURRENT_WRITES).collect().await;

        let publish_event = &self.parts.process.publish_event;
        for (due, written) in results {
            match written {
                Ok(()) => {
                    self.statuses.written(&due);
                    if let Some(event) = due.event {
                        publish_event(due.about, &event.reason, event.is_warning, event.message);
                    }
                }
                Err(error) => {
                    let kind = due.about.kind.unwrap_or_default();
                    let name = due.about.name.unwrap_or_default();
                    tracing::warn!(kind, name, %error, "could not write a status; retrying");
                }
            }
        }
    }

    fn warn_of_unused_targets(&mut self, snapshot: &Snapshot, evaluation: &Evaluation) {
        let unused = snapshot.targets.iter().filter(|target| {
            let name = Name { namespace: target.namespace().unwrap_or_default(), name: target.name_any() };
            evaluation.targets.get(&name).is_some_and(|judged| judged.faults.is_empty() && judged.bound.is_empty())
        });
        let unused = unused.map(|target| kube::Resource::object_ref(&**target, &())).collect();

        let publish_event = &self.parts.process.publish_event;
        for about in self.unused_targets.due(unused, Instant::now()) {
            publish_event(about, WritebackReason::NoRules.as_str(), true, unused::MESSAGE.to_owned());
        }
    }

    /// Publishes the notices of the workers as events of their targets.
    fn publish_notices(&self, snapshot: &Snapshot, scope: &Scope) {
        let publish_event = &self.parts.process.publish_event;
        let targets: HashMap<TargetKey, &Arc<GitTarget>> =
            with_verdict(Verdict::InScope, scope, &snapshot.targets).map(|target| (key_of(target), target)).collect();
        for (key, notice) in self.parts.reports.take_notices() {
            if let Some(target) = targets.get(&key) {
                let about = kube::Resource::object_ref(&***target, &());
                publish_event(about, notice.reason, notice.is_warning, notice.message);
            }
        }
    }

    fn drafts(&self, snapshot: &Snapshot, evaluation: &Evaluation) -> Vec<Draft> {
        let mut drafts = Vec::new();
        for object in &snapshot.providers {
            drafts.extend(self.provider_draft(snapshot, evaluation, object));
        }
        for object in &snapshot.targets {
            drafts.extend(self.target_draft(snapshot, evaluation, object));
        }

        let rules = snapshot.rules.iter().map(|object| {
            let name = Name { namespace: object.namespace().unwrap_or_default(), name: object.name_any() };
            let before = json!(object.status);
            let (conditions, fields) = self.rule_status(snapshot, evaluation, &RuleId::Namespaced(name))?;
            Some(Draft::of(&**object, before, conditions, fields))
        });
        let cluster_rules = snapshot.cluster_rules.iter().map(|object| {
            let before = json!(object.status);
            let (conditions, fields) = self.rule_status(snapshot, evaluation, &RuleId::Cluster(object.name_any()))?;
            Some(Draft::of(&**object, before, conditions, fields))
        });
        drafts.extend(rules.chain(cluster_rules).flatten());
        drafts
    }

    fn provider_draft(&self, snapshot: &Snapshot, evaluation: &Evaluation, object: &GitProvider) -> Option<Draft> {
        let name = Name { namespace: object.namespace().unwrap_or_default(), name: object.name_any() };
        let judged = evaluation.providers.get(&name)?;

        let reachable = self.reachable(&key(&name));
        let mut conditions = status::provider(&judged.faults, judged.targets, reachable.as_ref());
        if let Some(fingerprint) = self.remotes.fingerprint(&name) {
            status::say_whether_it_signs(&mut conditions, fingerprint);
        }
        snapshot.suspended.report_for_provider(&name, judged.targets, &mut conditions);

        let before = json!(object.status);
        Some(Draft::of(object, before, conditions, json!({ "targets": judged.targets })))
    }

    fn target_draft(&self, snapshot: &Snapshot, evaluation: &Evaluation, object: &GitTarget) -> Option<Draft> {
        let name = Name { namespace: object.namespace().unwrap_or_default(), name: object.name_any() };
        let judged = evaluation.targets.get(&name)?;

        let target = key(&name);
        let report = self.parts.reports.target(&target);
        let facts = report.as_ref().map(|report| TargetFacts {
            repository_valid: assessment(&report.repository_valid),
            synced: assessment(&report.synced),
        });
        let mut conditions = status::target(judged, |id| self.progress(&target, id), facts.as_ref());
        snapshot.suspended.report(&name, &mut conditions);

        let before = json!(object.status);
        let fields = json!({
            "rules": judged.bound.len(),
            "commit": report.as_ref().and_then(|report| report.revision.clone()),
            "documents": report.as_ref().map_or(0, |report| report.documents),
            "refused": report.as_ref().map_or(0, |report| report.refused.count),
        });
        Some(Draft::of(object, before, conditions, fields))
    }

    fn rule_status(
        &self,
        snapshot: &Snapshot,
        evaluation: &Evaluation,
        id: &RuleId,
    ) -> Option<(status::Conditions, Value)> {
        let judged = evaluation.rules.get(id)?;
        let target = key(&judged.target);
        let (counts, mut conditions) = status::rule(judged, |stream| self.progress(&target, stream));
        if judged.faults.is_empty() && judged.waits.is_none() {
            snapshot.suspended.report(&judged.target, &mut conditions);
        }
        Some((conditions, json!({ "kinds": counts.kinds, "streaming": counts.streaming })))
    }

    fn progress(&self, target: &TargetKey, stream: &StreamId) -> Progress {
        self.parts.reports.progress(target, stream)
    }

    /// The state of a repository: that of the first branch that cannot be read, if any.
    fn reachable(&self, provider: &ObjectKey) -> Option<Assessment> {
        let reports = self.parts.reports.repositories(provider);
        let worst = reports.iter().find(|(_, report)| report.reachable.status != Some(true)).or(reports.first());
        worst.map(|(_, report)| assessment(&report.reachable))
    }
}

/// The objects whose namespaces have this verdict.
fn with_verdict<'a, K: ResourceExt>(
    verdict: Verdict,
    scope: &'a Scope,
    all: &'a [Arc<K>],
) -> impl Iterator<Item = &'a Arc<K>> {
    all.iter().filter(move |object| scope.verdict(&object.namespace().unwrap_or_default()) == verdict)
}

fn assessment(state: &State) -> Assessment {
    Assessment { status: state.status, reason: state.reason.as_str().to_owned(), message: state.message.clone() }
}

fn key(name: &Name) -> ObjectKey {
    ObjectKey { namespace: name.namespace.as_str().into(), name: name.name.as_str().into() }
}
