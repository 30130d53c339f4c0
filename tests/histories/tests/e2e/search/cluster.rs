//! A small cluster whose states are numbers. The real reconciles compute each transition once.
//!
//! The clock stands still, so that equal states stay equal. A pause passes when the stored times move into the past.

use std::collections::{BTreeMap, HashMap};

use jiff::SignedDuration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;
use nsclass_histories::{
    model::{CLASS, Item, OUTSIDE, SUSPEND},
    operator::Operator,
    server::Server,
};
use nsclass_shared::api::{ClassStatus, Host, Promotion, get_condition};
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Name {
    Canary,
    SecondCanary,
    Production,
}

const SIZE: &str = "var.nsclass.io/size";
const STAGE: &str = "var.nsclass.io/stage";
/// Every version of the class needs this label.
const OWNER: &str = "owner";
const PAUSE: i64 = 60;

pub(super) const NAMES: [Name; 3] = [Name::Canary, Name::SecondCanary, Name::Production];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum ClassChange {
    /// An edit or a revert to this version.
    Edit(u8),
    Pause,
    /// `nsclass rollout resume`.
    Resume,
    Promote,
    Suspend(bool),
    Delete,
    Create(u8),
    PausePasses,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum NamespaceChange {
    Fails,
    /// It has the label that the item reads, and admission refuses the object.
    FailsOtherwise,
    /// A team takes the field that each edit changes.
    HoldsValue,
    IsUnhealthy,
    IsSuspended,
    LeavesScope,
    /// It has another class, and asks for ours with a wrong input. It also lacks the label that the item reads.
    WaitsToSwitch,
    /// That input is corrected.
    GetsInput,
    /// Ends the changes above.
    Heals,
    LosesLabel,
    IsDeleted,
    /// It is created, or gets its label back.
    Returns,
}

/// The numbers of a class and of its namespaces in a [`Simulator`].
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Cluster {
    class: usize,
    namespaces: [usize; 3],
}

/// The class and its revisions, and what a user sees of them.
pub(super) struct Class {
    operator: Operator,
    pub(super) version: u8,
    pub(super) is_paused: bool,
    pub(super) is_suspended: bool,
    pub(super) status: ClassStatus,
    /// The command in the status that lets the rollout go on.
    pub(super) advice: Option<ClassChange>,
}

/// A namespace, and what a user sees of it.
pub(super) struct Namespace {
    server: Server,
    is_unhealthy: bool,
    /// The version of its object.
    pub(super) version: Option<u8>,
    /// It has the label, and is or was managed with this class.
    pub(super) is_canary: bool,
    /// It is in the scope, ready and healthy.
    pub(super) is_well: bool,
}

impl Namespace {
    pub(super) fn is_failing_without_record(&self) -> bool {
        let status = json!(self.server.status());
        !status["failingSince"].is_null() && status["failures"].is_null()
    }
}

#[derive(Default)]
pub(super) struct Simulator {
    pub(super) waits_for_health: bool,
    classes: Vec<Class>,
    namespaces: Vec<Namespace>,
    numbers: HashMap<String, usize>,
    class_changes: HashMap<(usize, ClassChange), usize>,
    namespace_changes: HashMap<(usize, NamespaceChange), usize>,
    class_reconciles: HashMap<Cluster, usize>,
    namespace_reconciles: HashMap<(usize, usize), usize>,
}

impl Simulator {
    /// A class of version 0, and no namespace yet.
    pub(super) fn new(waits_for_health: bool) -> (Self, Cluster) {
        let mut simulator = Self { waits_for_health, ..Self::default() };
        let mut operator = Operator::new();
        simulator.write(&mut operator, 0, false);

        let namespaces = ["n0", "n1", "n2"].map(|name| simulator.number_namespace(Server::new(name), false));
        let class = simulator.number_class(operator);
        (simulator, Cluster { class, namespaces })
    }

    pub(super) fn class(&self, cluster: Cluster) -> &Class {
        &self.classes[cluster.class]
    }

    pub(super) fn namespace(&self, cluster: Cluster, name: Name) -> &Namespace {
        &self.namespaces[cluster.namespaces[name as usize]]
    }

    pub(super) fn change_class(&mut self, cluster: &mut Cluster, change: ClassChange) {
        let key = (cluster.class, change);
        let known = self.class_changes.get(&key).copied();
        cluster.class = known.unwrap_or_else(|| self.number_class(self.changed_class(cluster.class, change)));
        self.class_changes.insert(key, cluster.class);
    }

    pub(super) fn change_namespace(&mut self, cluster: &mut Cluster, name: Name, change: NamespaceChange) {
        let number = &mut cluster.namespaces[name as usize];
        let key = (*number, change);
        let known = self.namespace_changes.get(&key).copied();
        *number = known.unwrap_or_else(|| self.changed_namespace(key.0, name, change));
        self.namespace_changes.insert(key, *number);
    }

    pub(super) fn reconcile_class(&mut self, cluster: &mut Cluster) {
        let key = *cluster;
        let known = self.class_reconciles.get(&key).copied();
        cluster.class = known.unwrap_or_else(|| {
            let mut operator = self.operator(key.class, &key.namespaces);
            operator.reconcile_class("one", &operator.scope());
            self.number_class(operator)
        });
        self.class_reconciles.insert(key, cluster.class);
    }

    pub(super) fn reconcile_namespace(&mut self, cluster: &mut Cluster, name: Name) {
        let class = cluster.class;
        let number = cluster.namespaces[name as usize];
        let known = self.namespace_reconciles.get(&(class, number)).copied();
        let next = known.unwrap_or_else(|| {
            let name = self.namespaces[number].server.name;
            let mut operator = self.operator(class, &[number]);
            operator.reconcile_namespace(name, usize::MAX, None);
            self.number_namespace(operator.servers.remove(name).unwrap(), self.namespaces[number].is_unhealthy)
        });

        self.namespace_reconciles.insert((class, number), next);
        cluster.namespaces[name as usize] = next;
    }

    fn operator(&self, class: usize, namespaces: &[usize]) -> Operator {
        let mut operator = self.classes[class].operator.clone();
        for Namespace { server, is_unhealthy, .. } in namespaces.iter().map(|number| &self.namespaces[*number]) {
            operator.servers.insert(server.name, server.clone());
            if *is_unhealthy {
                operator.unhealthy.insert(server.name, operator.now);
            }
        }
        operator
    }

    /// The generation stays the same, as after the edit of an included class.
    fn write(&self, operator: &mut Operator, version: u8, is_paused: bool) {
        let pause = format!("{PAUSE}s");
        let mut annotations = json!({ OWNER: "{{ .Namespace.Labels.owner }}", "size": "{{ .Inputs.size }}" });
        if self.waits_for_health {
            annotations["nsclass.io/wait-for"] = json!("Ready");
            annotations["nsclass.io/wait-timeout"] = json!(pause);
        }
        let metadata = json!({ "name": "compute", "annotations": annotations });
        let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": { "hard": { "pods": version } } });
        let canary = json!({ "matchLabels": { STAGE: "canary" } });
        let rollout = json!({ "canary": canary, "steps": [1], "pause": pause, "paused": is_paused });

        operator.classes.change("one", |class| class.metadata.generation = None);
        let inputs = json!({ "size": { "enum": ["small"], "default": "small" } });
        operator.classes.write(
            "one",
            json!({ "drift": "Ignore", "rollout": rollout, "inputs": inputs, "resources": [quota] }),
            operator.now,
        );
    }

    fn changed_class(&self, number: usize, change: ClassChange) -> Operator {
        let class = &self.classes[number];
        let mut operator = class.operator.clone();
        let now = operator.now;
        let set = |operator: &mut Operator, path: &str, value: Value| {
            operator.classes.change("one", |class| {
                if let Some(field) = class.data.pointer_mut(path).filter(|field| !field.is_null()) {
                    *field = value;
                }
            });
        };

        match change {
            ClassChange::Edit(version) => self.write(&mut operator, version, class.is_paused),
            ClassChange::Pause => self.write(&mut operator, class.version, true),
            ClassChange::Resume => {
                self.write(&mut operator, class.version, false);
                set(&mut operator, "/status/haltedBy", Value::Null);
            }
            ClassChange::Promote => {
                let promotion = json!(Promotion::of(&class.status, false));
                operator.classes.change("one", |class| class.data["status"]["promotion"] = promotion);
            }
            ClassChange::Suspend(is_suspended) => operator.classes.change("one", |class| {
                class.metadata.annotations = is_suspended.then(|| [(SUSPEND.to_owned(), "true".to_owned())].into());
            }),
            ClassChange::Delete => operator.classes.change("one", |class| {
                // Without a finalizer, the class would be gone before its namespaces have seen the deletion.
                class.metadata.finalizers = Some(vec![nsclass_shared::names::FINALIZER.to_owned()]);
                class.metadata.deletion_timestamp = Some(Time(now));
            }),
            ClassChange::Create(version) => {
                operator.classes.objects.clear();
                self.write(&mut operator, version, false);
            }
            ClassChange::PausePasses => {
                for path in ["rollout/readySince", "rolloutRecord/canaries/0/since", "rolloutRecord/canaries/1/since"] {
                    set(&mut operator, &format!("/status/{path}"), json!(now - SignedDuration::from_secs(PAUSE)));
                }
            }
        }
        operator
    }

    fn changed_namespace(&mut self, number: usize, name: Name, change: NamespaceChange) -> usize {
        let mut server = self.namespaces[number].server.clone();
        let identity = Host::Namespace.identity(server.name);
        let quota = Item::Quota.identity(server.name);
        let stage = if name == Name::Production { "production" } else { "canary" };
        let mut patch = |metadata: Value| server.patch(&identity, &json!({ "metadata": metadata }));

        match change {
            NamespaceChange::Fails => patch(json!({ "labels": { OWNER: null } })),
            NamespaceChange::FailsOtherwise => {
                patch(json!({ "labels": { OWNER: "a" } }));
                server.denies_applies = true;
            }
            NamespaceChange::HoldsValue => {
                let spec = server.objects.get(&quota).map(|quota| quota.json["spec"].clone());
                server.held_spec = server.held_spec.take().or(spec);
            }
            NamespaceChange::IsUnhealthy => {}
            NamespaceChange::IsSuspended => patch(json!({ "annotations": { SUSPEND: "true" } })),
            NamespaceChange::LeavesScope => patch(json!({ "labels": { OUTSIDE: "true" } })),
            NamespaceChange::WaitsToSwitch => server = waiting_to_switch(server.name, stage),
            NamespaceChange::GetsInput => patch(json!({ "labels": { SIZE: null } })),
            NamespaceChange::Heals => {
                patch(json!({ "labels": { OWNER: "a", OUTSIDE: null, SIZE: null }, "annotations": { SUSPEND: null } }));
                server.denies_applies = false;
                if let Some((wanted, quota)) = server.held_spec.take().zip(server.objects.get_mut(&quota)) {
                    quota.json["spec"] = wanted;
                }
            }
            NamespaceChange::LosesLabel => patch(json!({ "labels": { STAGE: null } })),
            NamespaceChange::IsDeleted => server.delete(&identity),
            NamespaceChange::Returns => {
                server.create_namespace(&json!({ CLASS: "one", OWNER: "a" }));
                server.patch(&identity, &json!({ "metadata": { "labels": { STAGE: stage }, "annotations": {} } }));
            }
        }

        let stays_unhealthy = self.namespaces[number].is_unhealthy && change != NamespaceChange::Heals;
        let is_unhealthy = server.is_active() && (stays_unhealthy || change == NamespaceChange::IsUnhealthy);
        self.number_namespace(server, is_unhealthy)
    }

    /// Classes that differ only in their counts and messages get the same number, because no decision reads those.
    fn number_class(&mut self, mut operator: Operator) -> usize {
        let object = operator.classes.objects["one"].clone();
        let (spec, status) = (&object.data["spec"], &object.data["status"]);
        let version = version_of(&spec["resources"][0]);
        let is_paused = spec["rollout"]["paused"] == true;
        let is_suspended = object.annotations().contains_key(SUSPEND);

        let rolled_out = status["conditions"].as_array().into_iter().flatten().find(|each| each["type"] == "RolledOut");
        let message = rolled_out.and_then(|condition| condition["message"].as_str()).unwrap_or_default();
        let commands = [("rollout resume", ClassChange::Resume), ("rollout promote", ClassChange::Promote)];
        let advice = commands.into_iter().find(|(command, _)| message.contains(command)).map(|(_, change)| change);

        let rollout = ["revision", "rollout", "rolloutRecord", "haltedBy", "promotion"].map(|field| &status[field]);
        let history: Vec<_> = operator.history.values().flatten().map(|r| (r.name_any(), r.annotations())).collect();
        let life = (object.finalizers(), &object.metadata.deletion_timestamp);
        let key = format!("{:?}", (version, is_paused, is_suspended, advice, rollout, history, life));

        *self.numbers.entry(key).or_insert_with(|| {
            operator.servers = BTreeMap::from([("n0", Server::new("n0"))]);
            operator.unhealthy.clear();
            let status = ClassStatus::of(&object).unwrap_or_default();
            self.classes.push(Class { operator, version, is_paused, is_suspended, status, advice });
            self.classes.len() - 1
        })
    }

    /// Namespaces that differ only in their resource versions get the same number.
    fn number_namespace(&mut self, server: Server, is_unhealthy: bool) -> usize {
        let binding = server.binding.as_ref().map(|binding| (&binding.spec, &binding.status));
        let key = format!(
            "{:?}",
            (server.name, &server.objects, server.denies_applies, &server.held_spec, binding, is_unhealthy)
        );

        *self.numbers.entry(key).or_insert_with(|| {
            let labels = server.host(Host::Namespace).map_or(&Value::Null, |host| &host.json["metadata"]["labels"]);
            let is_in_scope = labels[OUTSIDE].is_null();
            let was_managed = server.status().is_some_and(|status| status.requested_class == "one");
            let is_canary = server.is_active() && labels[STAGE] == "canary" && (is_in_scope || was_managed);
            let ready = server.status().and_then(|status| get_condition(&status.conditions, "Ready"));
            let is_well = is_in_scope && !is_unhealthy && ready.is_some_and(|ready| ready.status == "True");
            let version = server.objects.get(&Item::Quota.identity(server.name)).map(|quota| version_of(&quota.json));

            self.namespaces.push(Namespace { server, is_unhealthy, version, is_canary, is_well });
            self.namespaces.len() - 1
        })
    }
}

fn waiting_to_switch(name: &'static str, stage: &str) -> Server {
    let mut server = Server::new(name);
    server.create_namespace(&json!({ CLASS: "two", STAGE: stage }));
    let mut operator = Operator::new();
    operator.servers.insert(name, server);
    let item = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" } });
    operator.classes.write("two", json!({ "resources": [item] }), operator.now);
    operator.reconcile_class("two", &operator.scope());
    operator.reconcile_namespace(name, usize::MAX, None);

    let mut server = operator.servers.remove(name).unwrap();
    assert_eq!(server.status().unwrap().inventory.len(), 1);
    let metadata = json!({ "labels": { CLASS: "one", SIZE: "huge" }, "annotations": {} });
    server.patch(&Host::Namespace.identity(name), &json!({ "metadata": metadata }));
    server
}

fn version_of(quota: &Value) -> u8 {
    serde_json::from_value(quota["spec"]["hard"]["pods"].clone()).unwrap()
}
