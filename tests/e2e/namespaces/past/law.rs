//! The law of writes, on the real API server. After any past, under each setting of `drift`, whatever a team and
//! the class then do, and with any fault before the last edit or undo:
//!
//! - **Kept:** the object has its UID, and a team's value stays unless C34, C148 or C149 gives it to the class. A
//!   field that the team has set first stays under `Repair` too.
//! - **Arrived:** the other fields of the item are as in a new namespace, or the binding or an event names the object.
//! - **Predicted:** before each edit, `nsclass plan --check=all` says whether it is refused, whether the object is recreated,
//!   and which value of a team's it overwrites or removes. Only a recreation that it has named is an exception to Kept.
//! - **Released:** at the end, the class drops its Secret and its `ConfigMap`, and adds them again. `law/release.rs` has that part.
//!
//! `PROPTEST_RNG_SEED` chooses the combinations. `kinds.yaml` has their parts, `faults.rs` the faults, and `model.rs` what is expected.

mod release;

use std::{collections::BTreeMap, path::PathBuf};

use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use futures::future::try_join_all;
use k8s_openapi::api::events::v1::Event;
use kube::{
    Api, ResourceExt,
    api::{DynamicObject, ListParams, Patch, PatchParams},
};
use nsclass_reconcile::live::fields::merge_patch;
use nsclass_shared::{
    api::{Drift, NamespaceClassBinding},
    names::{FIELD_MANAGER, MANAGED_LABEL},
};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, PATIENT_LEADER, World, eventually};
use serde_json::{Value, json};

use super::{
    faults::{self, Fault},
    fields::{self, Fields, get, is_element, overlap, wholes_around},
    model::{Change, Kind, Made, NAME, Story, Table, definition},
    pasts::{Objects, Past},
    prediction::Prediction,
};

/// The managers of a team's server-side applies, before the first and the second edit. A class replaces the first of
/// each pair, and the other keeps its fields (C148).
const APPLIERS: [[&str; 2]; 2] = [["helm-controller", "team-tool"], ["argocd-controller", "other-tool"]];

#[tokio::test]
async fn c34_c80_c148_c149_an_object_keeps_what_is_a_teams_and_gets_the_rest_as_planned() -> Result<()> {
    let seed = std::env::var("PROPTEST_RNG_SEED").map_or(Ok(1), |seed| seed.parse())?;
    let mut dice = Rng::with_seed(seed);
    for round in 0..nsclass_testkit::size(1, 5) {
        play(&mut dice).await.with_context(|| format!("with PROPTEST_RNG_SEED={seed}, in round {round}"))?;
    }
    Ok(())
}

async fn play(dice: &mut Rng) -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let table = Table::read()?;
    for (kind, specs) in &table.definitions {
        cp.apply_yaml(&definition("past.example.com", kind, specs).to_string()).await?;
    }
    let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
    let start = async || Operator::start(&cp, options.clone()).await;
    let mut fleet = Fleet::new(&cp, &table.kinds, dice)?;

    let operator = start().await?;
    fleet.create().await?;
    stop(operator).await?;
    fleet.live_through(|past| past == Past::Restored).await?;
    let operator = start().await?;
    fleet.live_through(|past| past != Past::Restored).await?;
    fleet.until_managed().await?;

    fleet.let_teams_work(dice).await?;
    fleet.check().await?;
    let before_first_edit = fleet.plan_edit(&cp, dice).await?;
    fleet.store_classes().await?;
    fleet.check_edit(&before_first_edit).await?;
    fleet.let_teams_work(dice).await?;
    fleet.check().await?;

    // The next controller has seen none of this, and finds the edit when it starts.
    let before = fleet.plan_edit(&cp, dice).await?;
    stop(operator).await?;
    let _closed_port = faults::begin_outage(&cp).await?;
    fleet.suffer_faults(&before_first_edit).await?;
    fleet.store_classes().await?;
    let _operator = start().await?;
    fleet.end_outages().await?;
    fleet.check_edit(&before).await?;

    fleet.check_release().await
}

async fn stop(operator: Operator) -> Result<()> {
    ensure!(operator.program().terminate().await?.success(), "it did not stop in order");
    Ok(())
}

struct Fleet<'a> {
    world: World,
    kubeconfig: PathBuf,
    kinds: &'a [Kind],
    classes: Vec<Class>,
    tenants: Vec<Tenant>,
    /// How many edits each class has had.
    edits: usize,
    /// The plan of the edit that is under way.
    prediction: Prediction,
}

struct Class {
    short: String,
    drift: Drift,
    /// Whether its second edit undoes the first.
    undoes: bool,
    /// By kind, the item after each edit.
    versions: Vec<Vec<Fields>>,
    generation: Option<i64>,
}

/// A namespace. Its lists are by kind.
struct Tenant {
    short: String,
    class: usize,
    past: Past,
    fault: Fault,
    uids: Vec<Value>,
    team: Vec<Vec<Made>>,
    /// The kinds whose object has refused the first edit, if the binding was then put back to before that edit.
    set_back: Vec<usize>,
}

/// The set-up.
impl<'a> Fleet<'a> {
    /// Each setting of `drift` has two classes, which share a namespace for each past. Each class has each fault.
    fn new(cp: &ControlPlane, kinds: &'a [Kind], dice: &mut Rng) -> Result<Self> {
        let mut classes = Vec::new();
        let mut tenants = Vec::new();
        for drift in [Drift::Repair, Drift::Report, Drift::Ignore] {
            let mut pasts = Past::ALL;
            dice.shuffle(&mut pasts);
            for (undoes, pasts) in [true, false].into_iter().zip(pasts.chunks(Past::ALL.len() / 2)) {
                let mut faults = Fault::ALL;
                dice.shuffle(&mut faults);
                for (&past, fault) in pasts.iter().zip(faults) {
                    let short = format!("{drift:?}-{past:?}-{fault:?}-{}", tenants.len()).to_lowercase();
                    let team = kinds.iter().map(|kind| Vec::from_iter(deployed_change(kind, past))).collect();
                    let class = classes.len();
                    tenants.push(Tenant { short, class, past, fault, uids: Vec::new(), team, set_back: Vec::new() });
                }
                let versions = kinds.iter().map(|kind| vec![kind.item.clone()]).collect();
                classes.push(Class {
                    short: format!("class-{}", classes.len()),
                    drift,
                    undoes,
                    versions,
                    generation: None,
                });
            }
        }
        let kubeconfig = cp.kubeconfig("past", &Identity::Admin)?;
        Ok(Self {
            world: World::new(cp, "past"),
            kubeconfig,
            kinds,
            classes,
            tenants,
            edits: 0,
            prediction: Prediction::default(),
        })
    }

    async fn create(&mut self) -> Result<()> {
        self.store_classes().await?;
        let create = async |tenant: &Tenant| {
            self.world.namespace(&tenant.short).create().await?;
            if !tenant.past.is_adopted() {
                let class = &self.classes[tenant.class].short;
                self.world.join(&tenant.short, class).await?;
                self.world.ready(&tenant.short, class).await?;
            }
            Ok::<_, anyhow::Error>(())
        };
        try_join_all(self.tenants.iter().map(create)).await.map(drop)
    }

    async fn live_through(&self, is_due: fn(Past) -> bool) -> Result<()> {
        let live_through = async |tenant: &Tenant| {
            self.objects(tenant).live_through(tenant.past).await.with_context(|| tenant.short.clone())?;
            self.world.join(&tenant.short, &self.classes[tenant.class].short).await
        };
        try_join_all(self.tenants.iter().filter(|tenant| is_due(tenant.past)).map(live_through)).await.map(drop)
    }

    /// Waits for the reconcile that follows each past, and notes the UIDs.
    async fn until_managed(&mut self) -> Result<()> {
        let snapshot = eventually("each object is managed", async || {
            let snapshot = self.snapshot().await?;
            for (tenant, index, kind) in self.all_objects() {
                let name = self.world.name(&tenant.short);
                let metadata = &snapshot.object(&name, index)["metadata"];
                let mut inventory = snapshot.status(&name)["inventory"].as_array().into_iter().flatten();
                let mut entries = metadata["managedFields"].as_array().into_iter().flatten();

                let is_recorded = inventory.any(|entry| entry["uid"] == metadata["uid"]);
                let is_marked =
                    metadata["labels"][MANAGED_LABEL] == "true" && metadata["annotations"]["cloud-role"] == "admin";
                let is_applied =
                    entries.any(|entry| entry["manager"] == FIELD_MANAGER && entry["operation"] == "Apply");
                let repairs = self.classes[tenant.class].drift == Drift::Repair;
                ensure!(
                    is_recorded && is_marked && (is_applied || !repairs),
                    "{} in {name}: {}",
                    kind.name(),
                    snapshot.status(&name)
                );
            }
            Ok(snapshot)
        })
        .await?;

        self.note_uids(&snapshot);
        Ok(())
    }

    fn note_uids(&mut self, snapshot: &Snapshot) {
        for tenant in &mut self.tenants {
            let name = self.world.name(&tenant.short);
            tenant.uids =
                (0..self.kinds.len()).map(|index| snapshot.object(&name, index)["metadata"]["uid"].clone()).collect();
        }
    }

    fn objects<'s>(&'s self, tenant: &'s Tenant) -> Objects<'s> {
        Objects { world: &self.world, kubeconfig: &self.kubeconfig, kinds: self.kinds, short: &tenant.short }
    }

    fn all_objects(&self) -> impl Iterator<Item = (&Tenant, usize, &Kind)> {
        self.tenants
            .iter()
            .flat_map(|tenant| self.kinds.iter().enumerate().map(move |(index, kind)| (tenant, index, kind)))
    }
}

/// The change of the team that another tool has deployed together with the item.
fn deployed_change(kind: &Kind, past: Past) -> Option<Made> {
    let change = kind.team[0].clone();
    let elements = added_elements(&change, &kind.manifest(&kind.item));
    past.is_adopted().then_some(Made { change, manager: "the earlier tool", edits: 0, elements })
}

fn added_elements(change: &Change, object: &Value) -> Vec<String> {
    let wholes = change.sets.keys().flat_map(|path| wholes_around(path));
    wholes.filter(|whole| is_element(whole) && get(object, whole).is_null()).map(str::to_owned).collect()
}

/// What classes and teams do.
impl Fleet<'_> {
    /// Chooses the next edit of each class, and plans it. Returns the state before.
    async fn plan_edit(&mut self, cp: &ControlPlane, dice: &mut Rng) -> Result<Snapshot> {
        for class in &mut self.classes {
            for (kind, versions) in self.kinds.iter().zip(&mut class.versions) {
                let mut item = versions[self.edits].clone();
                for edit in kind.edits.iter().filter(|_| dice.u8(..5) < 2) {
                    fields::edit(&mut item, edit);
                }
                versions.push(if class.undoes && self.edits == 1 { kind.item.clone() } else { item });
            }
        }
        self.edits += 1;

        let manifest = |class: &Class| {
            let metadata = json!({ "name": self.world.name(&class.short) });
            json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": metadata, "spec": self.spec(class) })
        };
        self.prediction = Prediction::of(cp, &self.classes.iter().map(manifest).collect::<Vec<_>>()).await?;
        self.snapshot().await
    }

    /// `earlier` has the bindings before the last edit.
    async fn suffer_faults(&mut self, earlier: &Snapshot) -> Result<()> {
        let now = self.snapshot().await?;
        for tenant in self.tenants.iter_mut().filter(|tenant| tenant.fault == Fault::LostRecord) {
            let name = self.world.name(&tenant.short);
            tenant.set_back =
                (0..self.kinds.len()).filter(|index| now.is_refused(&name, &self.kinds[*index])).collect();
        }

        let suffer = async |tenant: &Tenant| {
            let status = serde_json::from_value(earlier.status(&self.world.name(&tenant.short)).clone())?;
            self.objects(tenant).suffer(tenant.fault, status).await.with_context(|| tenant.short.clone())
        };
        try_join_all(self.tenants.iter().map(suffer)).await?;

        let restored = self.snapshot().await?;
        self.note_uids(&restored);
        Ok(())
    }

    /// Ends the outage of each namespace as soon as the controller has met it.
    async fn end_outages(&self) -> Result<()> {
        let end = async |tenant: &Tenant| {
            eventually("the controller has tried the edit", async || {
                let status = self.world.binding(&tenant.short).await?.and_then(|binding| binding.status);
                let generation = status.and_then(|status| status.observed_class_generation);
                ensure!(generation == self.classes[tenant.class].generation, "{}", tenant.short);
                Ok(())
            })
            .await?;
            faults::end_outage(self.objects(tenant)).await?;

            eventually("no request fails any more", async || {
                let status = json!(self.world.binding(&tenant.short).await?.and_then(|binding| binding.status));
                let mut failures = status["failures"]["items"].as_array().into_iter().flatten();
                ensure!(failures.all(|failure| failure["reason"] != "ApplyFailed"), "{status}");
                Ok(())
            })
            .await
        };
        try_join_all(self.tenants.iter().filter(|tenant| tenant.fault == Fault::RefusedWrite).map(end)).await.map(drop)
    }

    async fn store_classes(&mut self) -> Result<()> {
        for index in 0..self.classes.len() {
            let class = &self.classes[index];
            self.classes[index].generation =
                self.world.class(&class.short, self.spec(class)).await?.metadata.generation;
        }
        Ok(())
    }

    fn spec(&self, class: &Class) -> Value {
        let items = self.kinds.iter().zip(&class.versions).map(|(kind, versions)| kind.manifest(&versions[self.edits]));
        // Each adoption is over before the first edit.
        let adoption = if self.edits == 0 { "Adopt" } else { "Refuse" };
        json!({ "adoption": adoption, "drift": class.drift, "resources": items.collect::<Vec<_>>() })
    }

    /// Makes up to two changes in each object.
    async fn let_teams_work(&mut self, dice: &mut Rng) -> Result<()> {
        let work = async |(tenant, mut dice): (&Tenant, Rng)| {
            let mut made = Vec::new();
            for (kind, earlier) in self.kinds.iter().zip(&tenant.team) {
                made.push(self.change_object(tenant, kind, earlier, &mut dice).await?);
            }
            Ok::<_, anyhow::Error>(made)
        };
        let made = try_join_all(self.tenants.iter().map(|tenant| (tenant, dice.fork())).map(work)).await?;

        for (tenant, made) in self.tenants.iter_mut().zip(made) {
            for (all, new) in tenant.team.iter_mut().zip(made) {
                all.extend(new);
            }
        }
        Ok(())
    }

    async fn change_object(&self, tenant: &Tenant, kind: &Kind, earlier: &[Made], dice: &mut Rng) -> Result<Vec<Made>> {
        let api = self.objects(tenant).api(kind);
        let mut made: Vec<Made> = Vec::new();
        for _ in 0..dice.usize(..=2) {
            let change = &kind.team[dice.usize(..kind.team.len())];
            let applier = APPLIERS[self.edits][dice.usize(..2)];
            // An apply cannot remove the fields of others, and a second one would remove those of the first.
            let can_apply = !change.scales
                && !change.sets.values().any(Value::is_null)
                && made.iter().all(|made| made.manager != applier);
            let manager = if dice.bool() && can_apply { applier } else { "kubectl-edit" };

            let mut earlier_paths = earlier.iter().chain(&made).flat_map(|made| made.change.sets.keys());
            let object = json!(api.get(NAME).await?);
            let is_repeated = earlier_paths.any(|earlier| change.sets.keys().any(|path| overlap(path, earlier)));
            if is_repeated || change.sets.iter().any(|(path, value)| get(&object, path) == value) {
                continue;
            }

            match send(&api, kind, change, manager, &object).await {
                Ok(_) => {
                    let elements = added_elements(change, &object);
                    made.push(Made { change: change.clone(), manager, edits: self.edits, elements });
                }
                // For example, the class has dropped the container.
                Err(kube::Error::Api(status)) if status.code == 422 => {}
                Err(error) => return Err(error).with_context(|| format!("{change:?} in {}", tenant.short)),
            }
        }
        Ok(made)
    }
}

async fn send(
    api: &Api<DynamicObject>,
    kind: &Kind,
    change: &Change,
    manager: &str,
    object: &Value,
) -> kube::Result<DynamicObject> {
    if manager != "kubectl-edit" {
        let manifest = kind.manifest_of_team(&change.sets);
        return api.patch(NAME, &PatchParams::apply(manager).force(), &Patch::Apply(manifest)).await;
    }

    let mut changed = object.clone();
    fields::set(&mut changed, &change.sets);
    let patch = Patch::Merge(merge_patch(object, &changed));
    let params = PatchParams { field_manager: Some(manager.into()), ..PatchParams::default() };
    if change.scales {
        api.patch_subresource("scale", NAME, &params, &patch).await
    } else {
        api.patch(NAME, &params, &patch).await
    }
}

/// The law.
impl Fleet<'_> {
    async fn check_edit(&mut self, before: &Snapshot) -> Result<()> {
        self.check().await?;
        let after = eventually("Predicted", async || {
            let after = self.snapshot().await?;
            let surprises = self.surprises(before, &after);
            ensure!(surprises.is_empty(), "after {} edits:\n{}", self.edits, surprises.join("\n"));
            Ok(after)
        })
        .await?;

        // A recreated object has nothing of its team.
        self.prediction = Prediction::default();
        for tenant in &mut self.tenants {
            for (index, uid) in tenant.uids.iter_mut().enumerate() {
                let now = &after.object(&self.world.name(&tenant.short), index)["metadata"]["uid"];
                if uid != now {
                    uid.clone_from(now);
                    tenant.team[index].clear();
                }
            }
        }
        Ok(())
    }

    /// What the edit has done, and the plan has not said, or the other way round.
    fn surprises(&self, before: &Snapshot, after: &Snapshot) -> Vec<String> {
        let mut surprises = Vec::new();
        for (tenant, index, kind) in self.all_objects() {
            let name = self.world.name(&tenant.short);
            let story = self.story(tenant, index);
            let object = after.object(&name, index);
            let mut found = Vec::new();

            let is_edited = story.versions[self.edits] != story.versions[self.edits - 1];
            let failure = after.failure(&name, kind);
            // C34: after a missed edit, a change that could not be repaired counts as set first. No plan foresees the fault.
            let had_drifted = before.failure(&name, kind).is_some_and(|reason| reason == "Drifted");
            let has_missed_edit = self.edits == 2 && tenant.fault != Fault::None;
            if had_drifted && has_missed_edit && failure.is_some_and(|reason| reason == "ApplyConflict") {
                continue;
            }

            let predicted = self.prediction.refusal(&name, kind);
            // The reverse: the plan has seen a missed edit, and the binding that is then set back shows none.
            let is_conflict = predicted.is_some_and(|words| words.contains("ApplyConflict"));
            if story.is_set_back && story.drift == Drift::Repair && is_conflict && failure.is_none() {
                continue;
            }
            if is_edited && after.is_refused(&name, kind) != predicted.is_some() {
                found.push(format!("the binding says {failure:?}, and the plan {predicted:?}"));
            }

            let is_recreated = object["metadata"]["uid"] != tenant.uids[index];
            if is_recreated != self.prediction.is_recreated(&name, kind) {
                found.push(format!("recreated: {is_recreated}"));
            }

            for path in story.overwritten(before.object(&name, index), object, before.is_refused(&name, kind)) {
                if !is_recreated && !self.prediction.is_overwritten(&name, kind, path) {
                    found.push(format!("overwritten: {path}"));
                }
            }
            if !found.is_empty() {
                surprises.push(self.describe(tenant, index, &found));
            }
        }
        surprises
    }

    async fn check(&self) -> Result<()> {
        for class in &self.classes {
            let new = self.new_namespace(class);
            if self.world.namespaces().get_opt(&self.world.name(&new)).await?.is_none() {
                self.world.namespace(&new).of_class(&class.short).create().await?;
            }
        }

        // A loss is final, so it ends the wait.
        let losses = eventually("Arrived", async || {
            let snapshot = self.snapshot().await?;
            let losses = self.losses(&snapshot);
            if losses.is_empty() {
                self.ensure_arrived(&snapshot)?;
            }
            Ok(losses)
        })
        .await?;
        ensure!(losses.is_empty(), "Kept is broken after {} edits:\n{}", self.edits, losses.join("\n"));
        Ok(())
    }

    fn losses(&self, snapshot: &Snapshot) -> Vec<String> {
        let mut losses = Vec::new();
        for (tenant, index, kind) in self.all_objects() {
            let name = self.world.name(&tenant.short);
            if self.prediction.is_recreated(&name, kind) {
                continue;
            }
            let object = snapshot.object(&name, index);
            let mut lost = self.story(tenant, index).lost(object);
            if object["metadata"]["uid"] != tenant.uids[index] {
                lost.push("its UID".to_owned());
            }
            if !lost.is_empty() {
                losses.push(self.describe(tenant, index, &lost));
            }
        }
        losses
    }

    fn ensure_arrived(&self, snapshot: &Snapshot) -> Result<()> {
        for class in &self.classes {
            let status = snapshot.status(&self.world.name(&self.new_namespace(class)));
            let mut conditions = status["conditions"].as_array().into_iter().flatten();
            let is_ready = conditions.any(|condition| condition["type"] == "Ready" && condition["status"] == "True");
            ensure!(
                is_ready && status["observedClassGeneration"] == json!(class.generation),
                "a new namespace: {status}"
            );
        }

        let mut missing = Vec::new();
        let mut reported = 0;
        for (tenant, index, kind) in self.all_objects() {
            let class = &self.classes[tenant.class];
            let name = self.world.name(&tenant.short);
            ensure!(
                snapshot.status(&name)["observedClassGeneration"] == json!(class.generation),
                "{name} lacks the edit"
            );

            let story = self.story(tenant, index);
            let new = snapshot.object(&self.world.name(&self.new_namespace(class)), index);
            let differences = story.not_arrived(snapshot.object(&name, index), new);
            if differences.is_empty() {
                continue;
            }
            if story.may_be_reported() && snapshot.names(&name, kind) {
                reported += 1;
            } else {
                missing.push(self.describe(tenant, index, &differences));
            }
        }
        ensure!(missing.is_empty(), "after {} edits:\n{}", self.edits, missing.join("\n"));
        ensure!(reported * 3 < self.all_objects().count(), "{reported} objects are only reported, which proves little");
        Ok(())
    }

    fn story<'s>(&'s self, tenant: &'s Tenant, index: usize) -> Story<'s> {
        let class = &self.classes[tenant.class];
        Story {
            kind: &self.kinds[index],
            drift: class.drift,
            versions: &class.versions[index],
            team: &tenant.team[index],
            has_lost_our_entry: matches!(tenant.past, Past::Restored | Past::LostManagers),
            has_past: tenant.past != Past::Untouched,
            is_set_back: tenant.set_back.contains(&index),
        }
    }

    fn describe(&self, tenant: &Tenant, index: usize, paths: &[String]) -> String {
        let story = self.story(tenant, index);
        let edit = |edit: &[Fields]| merge_patch(&json!(edit[0]), &json!(edit[1]));
        let made = |made: &Made| json!([made.edits, made.manager, made.change.sets]);
        format!(
            "{} in {}: {}\n    edits: {}\n    team:  {}",
            story.kind.name(),
            tenant.short,
            paths.join(", "),
            json!(story.versions.windows(2).map(edit).collect::<Vec<_>>()),
            story.team.iter().map(made).collect::<Value>(),
        )
    }

    fn new_namespace(&self, class: &Class) -> String {
        format!("{}-new-{}", class.short, self.edits)
    }

    /// Reads the bindings first, so that the objects are at least as new.
    async fn snapshot(&self) -> Result<Snapshot> {
        let client = self.world.client();
        let mut snapshot = Snapshot::default();
        for binding in Api::<NamespaceClassBinding>::all(client.clone()).list(&ListParams::default()).await? {
            snapshot.statuses.insert(binding.name_any(), json!(binding.status));
        }

        let left_behind = ListParams::default().fields("reason=FieldLeftBehind");
        for event in Api::<Event>::all(client.clone()).list(&left_behind).await? {
            let namespace = event.regarding.and_then(|namespace| namespace.name).unwrap_or_default();
            snapshot.notes.push((namespace, event.note.unwrap_or_default()));
        }

        let named = ListParams::default().fields(&format!("metadata.name={NAME}"));
        for (index, kind) in self.kinds.iter().enumerate() {
            for object in Api::<DynamicObject>::all_with(client.clone(), &kind.resource()).list(&named).await? {
                snapshot.objects.insert((object.namespace().unwrap_or_default(), index), json!(object));
            }
        }
        Ok(snapshot)
    }
}

/// What users can see, by namespace.
#[derive(Default)]
struct Snapshot {
    statuses: BTreeMap<String, Value>,
    notes: Vec<(String, String)>,
    objects: BTreeMap<(String, usize), Value>,
}

impl Snapshot {
    fn status(&self, namespace: &str) -> &Value {
        self.statuses.get(namespace).unwrap_or(&Value::Null)
    }

    fn object(&self, namespace: &str, index: usize) -> &Value {
        self.objects.get(&(namespace.to_owned(), index)).unwrap_or(&Value::Null)
    }

    /// The reason with which the binding names the object.
    fn failure(&self, namespace: &str, kind: &Kind) -> Option<&Value> {
        let mut failures = self.status(namespace)["failures"]["items"].as_array()?.iter();
        failures.find(|failure| failure["name"] == format!("{} {NAME}", kind.name())).map(|failure| &failure["reason"])
    }

    fn is_refused(&self, namespace: &str, kind: &Kind) -> bool {
        self.failure(namespace, kind).is_some_and(|reason| reason != "Drifted")
    }

    /// Whether the binding or an event names the object.
    fn names(&self, namespace: &str, kind: &Kind) -> bool {
        let object = format!("{} {NAME}", kind.name());
        self.failure(namespace, kind).is_some()
            || self.notes.iter().any(|(about, note)| about == namespace && note.starts_with(&object))
    }
}
