//! One pass over a namespace: the requests of a reconcile. `converge` lists them in their order.

mod apply;
mod binding;
pub(crate) mod cluster;
mod elsewhere;
mod guardrails;
mod host_fields;
pub(crate) mod label;
pub(crate) mod look;
mod namespace;
mod remove;
mod turn;

use std::collections::BTreeMap;

use nsclass_shared::{
    api::Host,
    identity::{ObjectIdentity, rank::Rank},
    reason::Reason,
};

use super::{
    access::{condition::Holders, remaining::PassResult},
    record::{
        Records,
        compare::{Hosts, ReadResults},
        rules::Obstacles,
    },
};
use crate::{
    namespace::{
        input::{intent::Intent, observed::NamespaceState, situation::Situation},
        status::progress::Progress,
    },
    object::Failure,
};
use cluster::Cluster;
use guardrails::Guardrails;
use turn::Turn;

/// Reconciles a namespace, and returns what was done.
///
/// `cached` can be out of date. A cached situation is good enough to create and repair, but not to take something away.
/// Before the first request that does, the pass asks the cluster to [confirm](Cluster::confirm) the situation. If the
/// situation has changed, a second pass begins from the live state (class.md C53).
pub async fn reconcile(cluster: &mut impl Cluster, cached: &Situation) -> Progress {
    let mut progress = Progress::new(cached);
    if let Some(live) = run(cluster, cached, &mut progress, false).await {
        cluster.withdraw_label().await;
        // The first pass may have replaced a lost binding. The second one cannot see that.
        let was_lost = progress.report.lost;
        progress = Progress::new(&live);
        progress.report.lost = was_lost;
        run(cluster, &live, &mut progress, true).await;
    }
    cluster.withdraw_label().await;
    progress
}

/// The order of a pass (class.md C30, C32). A failed request is reported, and the pass goes on. Only a [`Stop`] ends
/// the pass early.
async fn converge(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let mut hosts = decide(pass).await?;
    record_plan(pass).await?;
    apply_class(pass, &mut hosts).await?;
    remove_stale(pass, &mut hosts).await?;
    report(pass).await
}

/// Gives each record its fate. Returns the hosts of the fields.
async fn decide(pass: &mut Pass<'_, impl Cluster>) -> Result<Hosts, Stop> {
    let found = look::read(pass).await?;
    let hosts = pass.plan(&found);
    namespace::remove_unearned_label(pass, &found).await?;
    turn::ask(pass).await?;
    if pass.progress.waits_for_turn() {
        // The removal is large and must wait, so the pass keeps more than it has planned.
        return Ok(pass.plan(&found));
    }
    Ok(hosts)
}

/// Comes before the changes, so that the binding knows after a crash what this pass may have created or removed.
async fn record_plan(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    pass.records.set_removal_begun(true);
    binding::write_ahead(pass).await?;
    namespace::add_finalizer(pass).await
}

/// Applies guardrails, then fields, then other objects, and grants last.
async fn apply_class(pass: &mut Pass<'_, impl Cluster>, hosts: &mut Hosts) -> Result<(), Stop> {
    apply::all(pass, Rank::Restriction).await?;
    guardrails::keep_old_if_new_failed(pass);

    // One patch sets the new fields and removes the old ones, so a removal begins here.
    turn::store_as_begun(pass).await?;
    host_fields::prepare(pass, hosts);
    host_fields::write_host(pass, hosts, Host::Namespace).await?;
    namespace::offer_label(pass).await;
    host_fields::write_host(pass, hosts, Host::ServiceAccount).await?;
    let allows_access = guardrails::allow_access(pass).await?;

    apply::all(pass, Rank::Plain).await?;
    elsewhere::keep_if_successor_failed(pass);
    turn::ask_if_replacements_failed(pass).await?;

    if allows_access {
        apply::all(pass, Rank::Grant).await?;
    }
    Ok(())
}

/// Removes grants first, and guardrails last.
async fn remove_stale(pass: &mut Pass<'_, impl Cluster>, hosts: &mut Hosts) -> Result<(), Stop> {
    remove::all(pass).await?;
    host_fields::relax_pod_security(pass, hosts).await?;
    turn::give_back_if_unused(pass);
    Ok(())
}

/// Writes the result to the namespace and to its binding.
async fn report(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    elsewhere::check_lost_elements(pass).await?;
    namespace::update_label(pass).await?;
    namespace::remove_finalizer(pass).await?;
    binding::write_result(pass).await
}

/// Why a pass ends early. Its [`Progress`] keeps what it has done until then.
#[derive(Debug)]
enum Stop {
    /// The binding or the namespace has changed, or that could not be ruled out. A later pass begins from the new
    /// state.
    Outdated,
    /// The binding cannot be written, and nothing may happen without its record.
    NotRecorded,
    /// The cached situation was out of date. The value is the live situation.
    PlanAgain(Box<Situation>),
}

/// What the parts of a pass share.
struct Pass<'a, C> {
    cluster: &'a mut C,
    situation: &'a Situation,
    /// Whether the API server has confirmed the situation.
    is_confirmed: bool,
    records: Records,
    obstacles: Obstacles,
    guardrails: Guardrails,
    turn: Turn,
    /// See [`PassResult::holders`].
    holders: BTreeMap<ObjectIdentity, Holders>,
    /// Whether the namespace has the label `nsclass.io/protected`, which admits pods.
    has_label: bool,
    progress: &'a mut Progress,
}

/// Runs one pass. Returns the live situation if `situation` turns out to be out of date.
pub(crate) async fn run(
    cluster: &mut impl Cluster,
    situation: &Situation,
    progress: &mut Progress,
    is_confirmed: bool,
) -> Option<Box<Situation>> {
    if matches!(progress.intent, Intent::Nothing | Intent::OtherInstance(_) | Intent::AwaitsClass) {
        return None;
    }
    let has_label = matches!(&situation.observed.namespace, NamespaceState::Present(namespace) if namespace.protected);
    let mut pass = Pass {
        cluster,
        situation,
        is_confirmed,
        records: Records::default(),
        obstacles: Obstacles::default(),
        guardrails: Guardrails::default(),
        turn: Turn::None,
        holders: BTreeMap::new(),
        has_label,
        progress,
    };

    match converge(&mut pass).await {
        Ok(()) => {}
        Err(Stop::Outdated) => progress.abort(),
        Err(Stop::NotRecorded) => progress.note_not_recorded(),
        Err(Stop::PlanAgain(live)) => return Some(live),
    }
    None
}

impl<C> Pass<'_, C> {
    fn intent(&self) -> &Intent {
        &self.progress.intent
    }

    /// What the pass has achieved so far, as the report about remaining access needs it.
    fn result(&self) -> PassResult<'_> {
        let Self { situation, records, holders, progress, .. } = self;
        PassResult { situation, intent: &progress.intent, records, failures: &progress.report.failures, holders }
    }

    /// Reads the records from the observed binding, and gives each its fate. Returns the hosts of the fields.
    fn plan(&mut self, found: &ReadResults) -> Hosts {
        let (records, hosts) = Records::plan(self.situation, self.intent(), found, &self.obstacles);
        self.records = records;
        self.progress.note_fates(&self.records);
        hosts
    }

    /// Replaces the obstacles. If they have changed, the fates of all records are decided again.
    fn set_obstacles(&mut self, obstacles: Obstacles) {
        if self.obstacles != obstacles {
            self.obstacles = obstacles;
            self.records.decide(self.situation, &self.progress.intent, &self.obstacles);
            self.progress.note_fates(&self.records);
        }
    }

    /// Whether the namespace got the protected label for an earlier class, and the guardrails of its new class do not
    /// work.
    fn has_label_of_other_class(&self) -> bool {
        self.has_label && self.guardrails.are_lacking && self.situation.observed.is_switching()
    }

    /// Reports a problem with an object, or with the whole namespace.
    fn fail(&mut self, object: Option<&ObjectIdentity>, reason: Reason, message: String) {
        let other_namespace = object.and_then(|object| object.elsewhere(&self.situation.observed.name));
        let (reason, message) = match other_namespace {
            None => (reason, message),
            // The error is about the other namespace, which can be created later.
            Some(target) if reason == Reason::NamespaceTerminating => {
                (Reason::ApplyFailed, format!("its namespace {target} does not exist, or is being deleted"))
            }
            Some(target) => (reason, format!("in namespace {target}: {message}")),
        };
        let message = self.situation.keys.secrets.hide(&message);
        self.progress.report.failures.push(Failure { object: object.cloned(), reason, message });
    }
}
