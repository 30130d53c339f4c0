//! Sends the writes of a simulation to the API server as dry runs (`--check`), so that it finds conflicts, quotas,
//! admission policies and immutable fields.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet, HashMap},
};

use clap::ValueEnum;
use futures::{StreamExt, stream};
use kube::{
    Api, Client, ResourceExt,
    api::{DynamicObject, Patch, PatchParams},
    core::ApiResource,
};
use nsclass_reconcile::{
    live::{data::removes_keys, object::LiveObject, role_binding::is_role_binding},
    namespace::is_read_whole,
    object::{Desired, Failure, ObjectRef, Refusal},
    request::{Cause, Outcome, Precondition, Step, api_error::Action},
    write::Write,
};
use nsclass_runtime::{ServedKinds, try_to_create};
use nsclass_shared::{
    api::Host,
    class::check::schema::Schemas,
    identity::ObjectIdentity,
    names::{MANAGED_LABEL, SOURCE_VERSION_ANNOTATION},
    reason::Reason,
    scope::WatchedNamespace,
    text::{counted, first_few},
};
use serde_json::{Value, json};

use super::{
    rights::Controller,
    takeover::preview_adoption,
    writes::{self, outcome, refused},
};
use crate::{
    cluster::{CHECKED_AT_ONCE, with_managers},
    commands::plan::{
        change::{Cluster, Edit},
        compare::namespace::is_always_replaced,
        details::{Asked, Overwritten},
        effects::{self, Effects, Group},
        entry::{Entry, FailOn},
        findings::effect::{self, Effect},
    },
    output::progress,
    preview::{
        classes::Classes,
        existing::{Existing, ExistingObjects},
        live::live,
        simulation::{self, Question, Simulation, differs},
    },
};

/// The namespaces in which changes are checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Check {
    All,
    One,
}

/// The API server that is asked.
pub(crate) struct Server {
    pub(crate) client: Client,
    pub(crate) kinds: ServedKinds,
    pub(crate) controller: Option<Controller>,
    /// The namespaces that the files create. The API server refuses every dry run in them.
    pub(crate) new_namespaces: BTreeSet<String>,
    /// The schemas of the CRDs in the files.
    pub(crate) new_schemas: Schemas,
}

/// What the dry runs have found in one namespace.
struct DryRuns {
    problems: Vec<String>,
    wrong_items: BTreeMap<String, (String, usize)>,
    /// The objects that are deleted and created again.
    recreated: Vec<ObjectIdentity>,
    /// The objects that are released, each with the reason. Without dry runs, some of them seem to be deleted.
    released: Vec<(ObjectIdentity, &'static str)>,
    shared: SharedByObject,
}

type SharedByObject = BTreeMap<ObjectIdentity, writes::Findings>;

impl DryRuns {
    /// Adds what holds for all namespaces with this effect. The same fields change there, so the same objects are recreated.
    fn note_recreations(&self, effect: &mut Effect, namespace: &WatchedNamespace) {
        for change in &mut effect.changes {
            change.recreated = self.recreated.iter().any(|object| change.is_of(object, namespace));
            let shared = self.shared.iter().find(|(object, _)| change.is_of(object, namespace));
            change.possibly_recreated = change.may_be_recreated
                && !change.recreated
                && shared.is_some_and(|(object, shared)| shared.hides_a_removal && !object.group_kind().holds_data());
        }
    }

    /// The effect in the namespace that was asked.
    fn added_to(self, effect: &Effect, namespace: &WatchedNamespace) -> Effect {
        let mut effect = Effect { problems: self.problems, wrong_items: self.wrong_items, ..effect.clone() };
        for change in effect.changes.iter_mut().filter(|change| change.action == effect::Action::Delete) {
            if let Some((_, reason)) = self.released.iter().find(|(object, _)| change.is_of(object, namespace)) {
                change.action = effect::Action::Release;
                change.reason = Some(reason);
            }
        }
        effect
    }
}

/// The note for a plan without dry runs, which cannot know which fields are immutable.
pub(crate) fn unchecked_recreations(groups: &[Group]) -> Option<String> {
    let changes = groups.iter().flat_map(|group| &group.effect.changes);
    let objects: BTreeSet<&str> =
        changes.filter(|change| change.may_be_recreated).map(|change| &*change.object).collect();
    if objects.is_empty() {
        return None;
    }
    Some(format!(
        "with immutable: Recreate, an object is deleted and created again if an immutable field changes. To see \
         whether that happens to {}, add --check",
        first_few(objects, ", ")
    ))
}

/// The results of all dry runs.
pub(crate) struct Answers {
    /// The groups with these results. Those whose namespaces differ in them are split.
    pub(crate) groups: Vec<Group>,
    pub(crate) asked: Asked,
    pub(crate) overwritten: Vec<Overwritten>,
    pub(crate) entries: Vec<Entry>,
}

pub(crate) async fn ask(
    Effects { groups, suspended, .. }: &Effects,
    check: Check,
    server: &Server,
    cluster: &Cluster,
    edit: &Edit,
    next: &Classes<'_>,
) -> Answers {
    let namespaces: HashMap<String, &WatchedNamespace> =
        cluster.namespaces.iter().map(|namespace| (namespace.name_any(), namespace)).collect();
    let mut groups = groups.clone();
    let asked = choose_namespaces(&mut groups, check, server);
    let effects: HashMap<&String, &Effect> =
        groups.iter().flat_map(|group| group.namespaces.iter().map(|name| (name, &group.effect))).collect();
    let dry_runs = async |name: String| {
        let namespace = namespaces[&name];
        let relabelled = edit.relabel(namespace);
        let labelled = next.labelled(relabelled.as_ref().unwrap_or(namespace));
        let is_shown = |object: &_| effects[&name].changes.iter().any(|change| change.is_of(object, namespace));
        let simulation = next.simulation(&labelled, cluster.bindings.get(&name)).with_blocked_repairs(is_shown);
        (name, Box::pin(server.dry_runs(simulation)).await)
    };

    let mut pending = stream::iter(asked.iter().cloned().map(&dry_runs)).buffer_unordered(CHECKED_AT_ONCE);
    let mut answers = HashMap::new();
    while let Some((name, answer)) = pending.next().await {
        answers.insert(name, answer);
        progress(&format!("asking the API server: namespace {} of {}", answers.len(), asked.len()));
    }
    drop(pending);
    progress("");

    let mut entries = Vec::new();
    let new_namespaces = first_few(asked.iter().filter(|name| server.new_namespaces.contains(*name)), ", ");
    if !new_namespaces.is_empty() {
        entries.push(Entry::note(format!(
            "the API server cannot check the objects in a namespace that does not exist yet: {new_namespaces}"
        )));
    }
    let not_asked = groups.iter().map(|group| group.namespaces.len()).sum::<usize>() - asked.len();
    if not_asked > 0 {
        let words = format!("--check=one gave no dry run to {}", counted(not_asked, "namespace"));
        entries.push(Entry::assumed(&[FailOn::Blocked, FailOn::Removals], "one namespace stands for its group", words));
    }

    let findings = answers
        .iter()
        .flat_map(|(name, answer)| answer.shared.iter().map(move |(object, found)| (name, object, found)));
    let (overwritten, of_writes) = writes::join(findings);
    entries.extend(of_writes);
    entries.extend(unchecked_copies(&groups).map(writes::unchecked));
    if !suspended.is_empty() {
        let names = first_few(suspended, ", ");
        entries.push(writes::unchecked(format!("suspended namespaces get no dry run: {names}")));
    }

    let groups = split_groups(groups, answers, &namespaces);
    Answers { groups, asked: Asked { asked, not_asked }, overwritten, entries }
}

/// The note for edited copies. The plan does not read their data, so it cannot try them.
fn unchecked_copies(groups: &[Group]) -> Option<String> {
    let changes = groups.iter().flat_map(|group| &group.effect.changes);
    let copies: BTreeSet<&str> = changes.filter(|change| change.is_edited_copy).map(|change| &*change.object).collect();
    if copies.is_empty() {
        return None;
    }
    Some(format!(
        "copies get no dry run, so it is not checked whether these are recreated, or can be created again: {}",
        first_few(copies, ", ")
    ))
}

/// The namespaces that get dry runs. They are moved to the front of their groups.
fn choose_namespaces(groups: &mut [Group], check: Check, server: &Server) -> Vec<String> {
    // A namespace that exists says more about its group.
    for group in groups.iter_mut() {
        group.namespaces.sort_by_key(|name| server.new_namespaces.contains(name));
    }

    let per_group = if check == Check::All { usize::MAX } else { 1 };
    groups.iter().flat_map(|group| group.namespaces.iter().take(per_group).cloned()).collect()
}

/// Adds the answers to the effects, and makes a group for each effect that results.
fn split_groups(
    groups: Vec<Group>,
    mut answers: HashMap<String, DryRuns>,
    namespaces: &HashMap<String, &WatchedNamespace>,
) -> Vec<Group> {
    let mut split = Vec::new();
    for Group { namespaces: names, mut effect } in groups {
        let mut by_effect: HashMap<Effect, Vec<String>> = HashMap::new();
        for name in names {
            let own_effect = match answers.remove(&name) {
                Some(answer) => {
                    answer.note_recreations(&mut effect, namespaces[&name]);
                    answer.added_to(&effect, namespaces[&name])
                }
                None => effect.clone(),
            };
            by_effect.entry(own_effect).or_default().push(name);
        }
        split.extend(by_effect.into_iter().map(|(effect, namespaces)| Group { namespaces, effect }));
    }
    effects::sort(&mut split);
    split
}

fn is_copy(manifest: &Value) -> bool {
    !manifest["metadata"]["annotations"][SOURCE_VERSION_ANNOTATION].is_null()
}

impl Server {
    async fn dry_runs(&self, mut simulation: Simulation<'_>) -> DryRuns {
        let shared = RefCell::default();
        let ask = async |question: Question<'_>| match question {
            Question::Step(step, cause) => self.answer(step, cause, &shared).await,
            Question::Creation(desired) => self.try_creation(desired, &shared).await,
        };
        simulation.run_asking(&ExistingObjects::new(), ask).await;

        let recreated = simulation
            .changes
            .iter()
            .filter(|(object, change)| simulation.recreated.contains(object) && !is_always_replaced(object, change));
        let recreated = recreated.map(|(object, _)| object.clone()).collect();
        for (object, findings) in shared.borrow_mut().iter_mut() {
            if simulation.recreated.contains(object) {
                findings.note_recreation();
            }
        }

        // Such an object has its manifest already, so the change itself is not refused.
        let is_repair =
            |failure: &mut Failure| failure.object.as_ref().is_some_and(|it| simulation.repaired.contains(it));
        for Failure { object, message, .. } in simulation.failures.extract_if(.., is_repair) {
            if let Some(object) = object {
                shared.borrow_mut().entry(object).or_default().warning =
                    Some(format!("a repair would fail: {message}"));
            }
        }

        let is_released = |object: &_| simulation.changes.get(object) == Some(&simulation::Change::Released);
        let released = simulation.decisions.iter().filter(|(object, _)| is_released(object));
        let released = released.map(|(object, decision)| (object.clone(), decision.reason())).collect();
        let problems = simulation.problems();
        DryRuns {
            wrong_items: simulation.wrong_items(&problems),
            problems,
            recreated,
            released,
            shared: shared.into_inner(),
        }
    }

    async fn answer(&self, step: &Step, cause: Cause<'_>, shared: &RefCell<SharedByObject>) -> Option<Outcome> {
        match step {
            Step::Apply { object, manifest, precondition, .. } if is_copy(manifest) => {
                self.apply_copy(object, precondition, cause, shared).await
            }
            Step::Apply { object, manifest, precondition, force } => {
                let write = Write::new(&object.identity, manifest, precondition, *force, cause);
                self.apply(object, manifest, write, shared).await
            }
            _ if step.object().is_some_and(|object| self.lacks_namespace_of(object)) => None,
            Step::Read(object) => Some(self.read(object).await),
            Step::Inspect { object, .. } => match self.read(object).await {
                Outcome::Read(Some(live)) => Some(differs(*live)),
                // The dry run of the write says so too, if the object is gone or may not be read.
                _ => None,
            },
            Step::TryAdoption { object, manifest, exact } => Some(self.try_adoption(object, manifest, *exact).await),
            Step::Patch { object, patch, .. } => Some(self.patch(object, patch).await),
            Step::Disown { object, patch, .. } if removes_keys(patch) => {
                Some(self.patch(object, patch).await).filter(Outcome::refuses_content)
            }
            _ => None,
        }
    }

    /// A copy counts as equal, because the data of its source is not read.
    async fn try_adoption(&self, object: &ObjectRef, manifest: &Value, exact: bool) -> Outcome {
        let (api, resource) = match self.api(object).await {
            Ok(found) => found,
            Err(outcome) => return outcome,
        };
        match with_managers(&self.client, &api, &object.identity.name).await {
            Ok(stored) if is_copy(manifest) => {
                Existing { live: live(&stored.metadata), ..Existing::default() }.tried_adoption()
            }
            Ok(stored) => preview_adoption((&api, &resource), object, manifest, exact, &stored).await.tried_adoption(),
            Err(error) => outcome(&error, Action::Read, object, &resource),
        }
    }

    /// `None` if the user may not create the object.
    async fn try_creation(&self, desired: &Desired, shared: &RefCell<SharedByObject>) -> Option<Outcome> {
        let object = ObjectRef { identity: desired.identity.clone(), version: desired.version.clone() };
        let (api, resource) = match self.api(&object).await {
            Ok(found) => found,
            Err(outcome) => return Some(outcome),
        };

        let tried = try_to_create(&self.client, api.resource_url(), &desired.manifest).await;
        match tried.map_or_else(|error| outcome(&error, Action::Create, &object, &resource), |()| Outcome::Done) {
            Outcome::Refused(Refusal { reason: Reason::Forbidden, .. }) => {
                let warning = "it is not checked whether it can be created again, because you may not create it";
                shared.borrow_mut().entry(object.identity).or_default().unknown = Some(warning.to_owned());
                None
            }
            outcome => Some(outcome),
        }
    }

    fn lacks_namespace_of(&self, ObjectRef { identity, .. }: &ObjectRef) -> bool {
        let is_namespace = Host::of(identity) == Some(Host::Namespace);
        let namespace = if is_namespace { Some(&identity.name) } else { identity.namespace.as_ref() };
        namespace.is_some_and(|name| self.new_namespaces.contains(name))
    }

    /// A copy gets no dry run, because the data of its source is not read. Only an object of others in its way counts.
    async fn apply_copy(
        &self,
        object: &ObjectRef,
        precondition: &Precondition,
        cause: Cause<'_>,
        shared: &RefCell<SharedByObject>,
    ) -> Option<Outcome> {
        let words = match self.read(object).await {
            Outcome::Read(Some(live)) if *precondition != Precondition::Uid(live.uid.clone()) => {
                return Some(Outcome::PreconditionFailed);
            }
            Outcome::Read(Some(_)) if cause.spares_others => {
                "it is not checked whether the object of others equals the copy"
            }
            Outcome::Read(Some(live)) if !live.labels.contains_key(MANAGED_LABEL) => {
                "the copy overwrites an object of others"
            }
            Outcome::Read(_) => return None,
            _ => "it is not checked whether the copy overwrites an object of others",
        };
        shared.borrow_mut().entry(object.identity.clone()).or_default().unknown = Some(words.to_owned());
        None
    }

    /// `None` if the API server cannot judge yet.
    async fn apply(
        &self,
        object: &ObjectRef,
        manifest: &Value,
        write: Write<'_>,
        shared_by_object: &RefCell<SharedByObject>,
    ) -> Option<Outcome> {
        if let Some(controller) = self.controller.as_ref()
            && is_role_binding(&object.identity)
            && let Some(refusal) = controller.refusal(manifest).await
        {
            return Some(Outcome::Refused(refusal));
        }
        if self.lacks_namespace_of(object) {
            return None;
        }

        let (api, resource) = match self.api(object).await {
            Ok(found) => found,
            Err(outcome) => return Some(outcome),
        };

        let mut findings = writes::Findings::default();
        let target = writes::Target { client: &self.client, api, resource, object, manifest };
        let is_update = !write.is_creation();
        let (outcome, error) = target.dry_run(write, &mut findings).await;
        if is_update {
            shared_by_object.borrow_mut().insert(object.identity.clone(), findings);
        }

        // The API server does not have the new CRD yet. The fields of the item are checked against the file.
        let is_of_new_schema = self.new_schemas.has(&object.gvk())
            && error.is_some_and(|error| error.message.contains("field not declared in schema"));
        (!is_of_new_schema).then_some(outcome)
    }

    async fn patch(&self, object: &ObjectRef, patch: &Value) -> Outcome {
        let (api, resource) = match self.api(object).await {
            Ok(found) => found,
            Err(outcome) => return outcome,
        };
        let patched = api.patch(&object.identity.name, &PatchParams::default().dry_run(), &Patch::Merge(patch)).await;
        patched.map_or_else(|error| outcome(&error, Action::Update, object, &resource), |_| Outcome::Done)
    }

    async fn read(&self, object: &ObjectRef) -> Outcome {
        let (api, resource) = match self.api(object).await {
            Ok(found) => found,
            Err(outcome) => return outcome,
        };
        let read = async {
            let name = &object.identity.name;
            let stored = with_managers(&self.client, &api, name).await?;
            // A dry run gives a quota no status, so the first grants must not wait for one.
            let is_whole = is_read_whole(&object.identity) && !object.identity.group_kind().is("", "ResourceQuota");
            Ok(LiveObject { whole: if is_whole { json!(stored) } else { Value::Null }, ..live(&stored.metadata) })
        };
        match read.await {
            Ok(live) => Outcome::Read(Some(Box::new(live))),
            Err(error) => outcome(&error, Action::Read, object, &resource),
        }
    }

    pub(crate) async fn api(&self, object: &ObjectRef) -> Result<(Api<DynamicObject>, ApiResource), Outcome> {
        let client = self.client.clone();
        let identity = &object.identity;
        let resource = match self.kinds.resource_in_any_version(&object.gvk()).await {
            Ok(Some(resource)) => resource,
            Ok(None) => return Err(Outcome::Read(None)),
            Err(error) => return Err(refused(&error)),
        };
        let api = match &identity.namespace {
            Some(namespace) => Api::namespaced_with(client, namespace, &resource),
            None => Api::all_with(client, &resource),
        };
        Ok((api, resource))
    }
}
