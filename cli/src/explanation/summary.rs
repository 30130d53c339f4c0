//! What there is to say about a namespace, for the terminal and the dashboard.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use k8s_openapi::{api::core::v1::Event, apimachinery::pkg::apis::meta::v1::Condition};
use kube::ResourceExt;
use nsclass_reconcile::{
    class::status::NamespaceSummary,
    namespace::Version,
    object::{Desired, Failure},
};
use nsclass_shared::{
    api::{BindingStatus, Exception, InventoryEntry, Override, Revision, conditions, get_condition},
    class::{
        parse::{
            CompiledClass,
            inputs::{InputSource, InputValue},
            secret_values::SecretValues,
            team::team_of,
        },
        render::skipped::Skipped,
    },
    identity::ObjectIdentity,
    names::{CLASS_LABEL, GUARDED_PREFIX, SELECTED_ANNOTATION},
    reason::Reason,
    scope::WatchedNamespace,
};
use serde_json::{Value, json};

use super::{
    causes,
    claims::Claims,
    entitlements::{self, Quota, Table},
    look::Seen,
    verdicts::{Evidence, Explained, Protection},
};
use crate::{
    guardrails::grant::Grant,
    posture::Verdicts,
    preview::{
        classes::{Classes, class_of},
        existing::ExistingObjects,
        reader::Reader,
        simulation::Simulation,
    },
};

/// Why a namespace has its objects, and what is wrong with them.
pub(crate) struct Explanation {
    pub(crate) name: String,
    /// Whether the user may read the namespace, but not its binding.
    pub(crate) is_for_tenant: bool,
    /// The class, and who chose it. `None` if the user cannot see the namespace.
    pub(crate) class: Option<String>,
    /// Only the name of the class.
    pub(crate) class_name: Option<String>,
    /// The team that its label names.
    pub(crate) team: Option<String>,
    /// The revision of the class that it has, and whether this is an earlier one.
    pub(crate) revision: Option<(Revision, bool)>,
    pub(crate) ready: Option<Condition>,
    /// Why it halts the rollout of its class, if it does.
    pub(crate) halt: Option<String>,
    /// When all objects are removed.
    pub(crate) removal: Option<Timestamp>,
    pub(crate) inputs: Vec<InputValue>,
    /// The keys that the data of the Secrets of its class reads.
    keys_of_secrets: BTreeSet<String>,
    /// The values of these keys.
    pub(crate) secrets: SecretValues,
    /// As `nsclass audit` shows them. `None` if the user cannot see the namespace.
    pub(crate) guardrails: Option<Verdicts>,
    pub(crate) access: Table<Grant>,
    pub(crate) quotas: Table<Quota>,
    pub(crate) objects: Vec<Explained>,
    /// The items of its class that give it no object.
    pub(crate) skipped: Vec<Skipped>,
    pub(crate) exceptions: Vec<Exception>,
    pub(crate) overrides: Vec<Override>,
    /// What the operator could not do now.
    pub(crate) failures: Vec<Failure>,
    pub(crate) claims: Claims,
    pub(crate) events: Vec<Event>,
    /// Whether it should have a class, and has no binding. A note says why.
    is_unbound: bool,
    /// What else to know.
    pub(crate) notes: Vec<String>,
    /// One sentence about the rights that would show more.
    pub(crate) lacking_rights: Option<String>,
}

impl Explanation {
    /// For programs. It is complete if the user may see the namespace, its binding and the classes.
    pub(crate) fn data(&self, is_complete: bool) -> Value {
        let object =
            |Explained { identity, class, verdict, faults, remarks, others, is_leaving, protection }: &Explained| {
                json!({
                    "group": identity.group, "kind": identity.kind, "name": identity.name, "class": class,
                    "problems": faults, "otherManagers": others, "leaving": is_leaving, "namespace": identity.namespace,
                    "state": verdict, "remarks": remarks, "locked": *protection == Protection::Locked,
                })
            };
        let failure = |failure @ Failure { object, reason, message }: &Failure| {
            json!({
                "object": object.as_ref().map(ObjectIdentity::readable), "reason": reason.as_str(),
                "message": message, "remedy": failure.remedy(),
            })
        };
        let input = |InputValue { name, class, description, value, source, bad, .. }: &InputValue| {
            json!({
                "name": name, "class": class, "value": value, "source": source.to_string(), "description": description,
                "problem": bad.as_ref().map(ToString::to_string),
            })
        };
        let skipped = |Skipped { kind, name, why, .. }: &Skipped| json!({ "group": kind.group, "kind": kind.kind, "name": name, "reason": why });

        let notes: Vec<_> = self.notes.iter().chain(&self.lacking_rights).collect();
        json!({
            "skipped": self.skipped.iter().map(skipped).collect::<Value>(),
            "namespace": self.name, "class": self.class_name, "complete": is_complete, "ready": self.ready,
            "revision": self.revision.map(|(revision, _)| revision), "removalTime": self.removal, "notes": notes,
            "halt": self.halt, "claims": self.claims, "exceptions": self.exceptions, "access": self.access, "quotas": self.quotas,
            "guardrails": self.guardrails, "team": self.team, "overrides": self.overrides,
            "inputs": self.inputs.iter().map(input).collect::<Value>(),
            "objects": self.objects.iter().map(object).collect::<Value>(),
            "failures": self.failures.iter().map(failure).collect::<Value>(),
            "events": self.events.iter().map(|event| json!({ "reason": event.reason, "message": event.message })).collect::<Value>(),
        })
    }

    /// Whether the API server does not know the kind or a field of an item.
    pub(crate) fn has_wrong_item(&self) -> bool {
        self.reasons()
            .any(|reason| reason == Reason::KindNotFound.as_str() || reason == Reason::InvalidManifest.as_str())
    }

    /// The events that do not repeat a current failure.
    pub(crate) fn other_events(&self) -> Vec<&Event> {
        let is_repeated = |event: &Event| self.reasons().any(|reason| event.reason.as_deref() == Some(reason));
        self.events.iter().filter(|event| !is_repeated(event)).collect()
    }

    fn reasons(&self) -> impl Iterator<Item = &str> {
        self.failures.iter().map(|failure| failure.reason.as_str()).chain(self.ready.iter().map(|ready| &*ready.reason))
    }

    /// Whether the data of a Secret reads this input.
    pub(crate) fn fills_secret(&self, input: &InputValue) -> bool {
        self.keys_of_secrets.contains(&format!("{GUARDED_PREFIX}{}", input.name))
    }

    /// Whether it requests a class, or still has objects of one.
    pub(crate) fn has_class(&self) -> bool {
        self.class_name.is_some() || !self.objects.is_empty()
    }

    /// Whether a tenant sees nothing wrong. In place of the binding, the last event in the namespace tells of a failure.
    pub(crate) fn is_fine_for_tenant(&self) -> bool {
        let is_failure = |event: &Event| {
            event.reason.as_deref().and_then(Reason::named).is_some_and(|reason| reason != Reason::BindingRecorded)
        };
        self.is_for_tenant && self.is_fine() && !self.events.iter().any(is_failure)
    }

    /// Whether everything is as it should be.
    pub(crate) fn is_fine(&self) -> bool {
        let is_ready = self.ready.as_ref().is_none_or(|ready| ready.status == "True");
        is_ready
            && !self.is_unbound
            && self.halt.is_none()
            && self.failures.is_empty()
            && self.objects.iter().all(|object| object.faults.is_empty())
    }
}

impl Seen {
    /// The items of its class that give the namespace no object.
    pub(crate) fn skipped(&self, classes: &Classes<'_>) -> Vec<Skipped> {
        let Some(namespace) = &self.namespace else { return Vec::new() };
        let Some(class) = class_of(namespace) else { return Vec::new() };

        let version = classes.version(class, namespace, self.binding.as_deref());
        let guarded = &classes.rules().settings.guarded;
        version
            .class()
            .map(|class| class.skipped_items(&classes.variables(namespace, class), guarded))
            .unwrap_or_default()
    }

    /// What the operator would do now, if the user may read enough to tell.
    fn simulation<'n>(
        &self,
        labelled: &'n WatchedNamespace,
        classes: &Classes<'_>,
        reader: &Reader,
    ) -> Option<Simulation<'n>> {
        let has_revision = !self.is_earlier || class_of(labelled).is_some_and(|class| classes.has_history(class));
        if !self.is_complete || !has_revision || classes.teams().unknown(labelled.labels()).is_some() {
            return None;
        }
        let simulation = classes.simulation(labelled, self.binding.as_ref()).run(&ExistingObjects::new());

        // With other settings than the operator's, an item can seem to fail. The binding knows better.
        let is_ready = self.binding.as_ref().is_some_and(|binding| NamespaceSummary::of(binding).ready == Some(true));
        if reader.assumes_settings && is_ready && !simulation.failures.is_empty() {
            return None;
        }
        Some(simulation)
    }

    /// Compares what there is with what the operator would do now, if it ran. It takes the notes of the reader.
    pub(crate) fn explain(self, classes: &Classes<'_>, reader: &mut Reader) -> Explanation {
        let namespace = self.namespace.as_ref();
        let binding = self.binding.as_deref();
        let status = binding.and_then(|binding| binding.status.as_ref());
        let requested_class = namespace.and_then(class_of);

        let skipped = self.skipped(classes);
        let labelled = namespace.map(|namespace| classes.labelled(namespace).into_owned());
        let simulation = labelled.as_ref().and_then(|namespace| self.simulation(namespace, classes, reader));
        let exceptions = self.next_status(simulation.as_ref()).map(|status| status.exceptions.clone());
        let version =
            requested_class.zip(namespace).map(|(class, namespace)| classes.version(class, namespace, binding));
        let inputs = version.as_ref().zip(namespace).map(|(version, namespace)| inputs(version, namespace, classes));

        let class = version.as_ref().and_then(Version::class);
        let secrets = class
            .zip(namespace)
            .map(|(class, namespace)| SecretValues::of([class], &classes.variables(namespace, class)));

        let unbound_cause = self.unbound_cause(classes);
        let is_unbound = unbound_cause.is_some();
        let mut notes: Vec<String> = unbound_cause.into_iter().chain(self.notes(classes)).collect();
        let objects = self.explain_objects(classes, version.as_ref(), simulation.as_ref(), &mut notes);
        notes.append(&mut reader.notes);

        let mut lacking_rights = self.lacking_rights;
        lacking_rights.extend(reader.lacking_rights.take().unwrap_or_default());
        let home = self.home.map(|home| classes.with_revisions(&home));

        Explanation {
            keys_of_secrets: version.as_ref().map(keys_of_secrets).unwrap_or_default(),
            secrets: secrets.unwrap_or_default(),
            is_for_tenant: namespace.is_some() && !self.may_read_binding,
            name: self.name,
            class: namespace.map(choice),
            class_name: requested_class.map(str::to_owned),
            team: namespace.and_then(|namespace| team_of(namespace.labels())).map(str::to_owned),
            revision: status.and_then(|status| status.revision).map(|revision| (revision, self.is_earlier)),
            ready: status.and_then(|status| get_condition(&status.conditions, conditions::READY)).cloned(),
            halt: self.halt,
            removal: binding.and_then(|binding| Some(binding.leaves_at()?).max(status?.waits_until)),
            inputs: inputs.unwrap_or_default(),
            guardrails: self.guardrails,
            access: entitlements::access([&self.objects, &self.unmanaged], &objects, &self.unlisted),
            quotas: entitlements::quotas([&self.objects, &self.unmanaged], &objects, &self.unlisted),
            objects,
            skipped,
            exceptions: exceptions.unwrap_or_default(),
            overrides: status.map(|status| status.overrides.clone()).unwrap_or_default(),
            failures: simulation.map(|simulation| simulation.failures).unwrap_or_default(),
            events: self.events,
            claims: Claims::of(namespace, home.as_ref(), classes.rules()),
            is_unbound,
            notes,
            lacking_rights: (!lacking_rights.is_empty())
                .then(|| format!("you see more with the permission to {}", lacking_rights.join(", to "))),
        }
    }

    /// The status of the binding after the simulation, or else the current status.
    fn next_status<'s>(&'s self, simulation: Option<&'s Simulation<'_>>) -> Option<&'s BindingStatus> {
        let binding = simulation.and_then(Simulation::binding).or(self.binding.as_ref())?;
        binding.status.as_ref()
    }

    /// Why the namespace has no binding although it should have a class, if the user may read enough to tell.
    fn unbound_cause(&self, classes: &Classes<'_>) -> Option<String> {
        if !self.is_complete || self.binding.is_some() {
            return None;
        }
        causes::unbound(self.namespace.as_ref()?, classes)
    }

    /// The notes about refused writes, remaining access and typos.
    fn notes(&self, classes: &Classes<'_>) -> Vec<String> {
        let namespace = if self.is_complete { self.namespace.as_ref() } else { None };
        let binding = self.binding.as_deref();

        let mut notes = Vec::new();
        if let Some(namespace) = namespace {
            notes.extend(causes::refused_write(namespace, classes));
        }
        if let Some(remaining_access) = binding.and_then(|binding| binding.status.as_ref()?.remaining_access()) {
            notes.extend(remaining_access.lines().map(str::to_owned));
        }
        if let Some(namespace) = namespace {
            notes.extend(causes::typos(namespace, binding, classes));
        }
        // Only the operator knows all classes of a team.
        let status = binding.and_then(|binding| binding.status.as_ref());
        let mistyped = status.and_then(|status| get_condition(&status.conditions, conditions::MISTYPED_KEYS));
        let lines = mistyped.into_iter().flat_map(|condition| condition.message.lines());
        notes.extend(lines.filter(|line| line.contains("NamespaceTeam")).map(str::to_owned));
        notes
    }

    /// Whether the operator applies no class here. An object can then differ from its manifest without any admission.
    fn is_held(&self) -> bool {
        let holding_reasons = [Reason::Suspended, Reason::LicenceRequired, Reason::OutOfScope, Reason::ClassNotFound];
        self.binding.as_ref().is_some_and(|binding| NamespaceSummary::of(binding).says(&holding_reasons))
    }

    /// Judges the objects that were found, and then the absent ones. Adds a note for each that admission has changed.
    fn explain_objects(
        &self,
        classes: &Classes<'_>,
        version: Option<&Version>,
        simulation: Option<&Simulation<'_>>,
        notes: &mut Vec<String>,
    ) -> Vec<Explained> {
        let no_changes = BTreeMap::new();
        let no_decisions = BTreeMap::new();
        let evidence = Evidence {
            namespace: &self.name,
            status: self.binding.as_ref().and_then(|binding| binding.status.as_ref()),
            is_known: simulation.is_some(),
            is_held: self.is_held(),
            changes: simulation.map_or(&no_changes, |simulation| &simulation.changes),
            decisions: simulation.map_or(&no_decisions, |simulation| &simulation.decisions),
            waiting: simulation.map(|simulation| simulation.waiting.as_slice()).unwrap_or_default(),
            failures: simulation.map(|simulation| simulation.failures.as_slice()).unwrap_or_default(),
        };

        // An object of the requested class can come from a class that this includes.
        let namespace = self.namespace.as_ref();
        let requested_class = namespace.and_then(class_of);
        let parts =
            version.zip(namespace).map(|(version, namespace)| classes.parts(version, namespace)).unwrap_or_default();
        let source_class = |object: &ObjectIdentity, recorded_class: Option<&str>| {
            let class = recorded_class.or(requested_class);
            match parts.get(object) {
                Some(part) if class == requested_class => part.clone(),
                _ => class.unwrap_or_default().to_owned(),
            }
        };

        let mut objects = Vec::new();
        for found in &self.objects {
            let identity = &found.object.identity;
            let desired = simulation.and_then(|simulation| simulation.desired(identity));
            let class = source_class(identity, found.class());
            if desired.is_some_and(Desired::may_stay_deleted)
                && let Some(left_alone) = evidence.left_alone(found, &class)
            {
                objects.push(left_alone);
                continue;
            }

            let mut difference = None;
            if let Some((version, namespace)) = version.zip(namespace)
                && evidence.is_known
                && !evidence.is_held
                && !evidence.changes.contains_key(identity)
                && let Some(origin) = classes.origin(version, namespace, identity)
            {
                notes.extend(found.changed_by_admission(&origin.manifest));
                difference = found.difference(&origin.manifest, desired.is_some_and(|desired| desired.exact));
            }
            objects.push(evidence.existing(found, class, difference));
        }

        let next_inventory = self.next_status(simulation).into_iter().flat_map(|status| &status.inventory);
        let planned: Vec<_> = next_inventory.map(InventoryEntry::identity).collect();
        objects.extend(evidence.absent(&self.objects, &planned, |object| source_class(object, None)));
        objects
    }
}

/// The inputs of a namespace. A list is bad also if one of its elements is left out.
fn inputs(version: &Version, namespace: &WatchedNamespace, classes: &Classes<'_>) -> Vec<InputValue> {
    let Some(class) = version.class() else { return Vec::new() };
    let variables = classes.variables(namespace, class);
    let left_out = class.left_out_elements(&variables, &classes.rules().settings.guarded);
    let mut inputs = class.input_values(&variables);
    for input in inputs.iter_mut().filter(|input| input.bad.is_none()) {
        input.bad = left_out.iter().find(|bad| bad.name == input.name).cloned();
    }
    if classes.teams().unknown(namespace.labels()).is_some() {
        // The operator may well have the team.
        inputs.iter_mut().filter(|input| input.source == InputSource::Unknown).for_each(|input| input.bad = None);
    }
    inputs
}

fn keys_of_secrets(version: &Version) -> BTreeSet<String> {
    let keys = version.class().into_iter().flat_map(CompiledClass::keys_of_secrets);
    keys.filter_map(|key| key.key()).map(str::to_owned).collect()
}

/// The class of a namespace, and who chose it.
fn choice(namespace: &WatchedNamespace) -> String {
    let Some(class) = class_of(namespace) else { return format!("none (no label {CLASS_LABEL})") };
    let is_selected = namespace.annotations().get(SELECTED_ANNOTATION).is_some_and(|selected| selected == class);
    let by = if is_selected {
        "chosen by its namespaceSelector".to_owned()
    } else {
        format!("chosen with the label {CLASS_LABEL}")
    };
    format!("{class}, {by}")
}
