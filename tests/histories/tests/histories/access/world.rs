//! One namespace, two classes that give it roles and network peers, and what the manual says about them.

use std::{collections::BTreeSet, fmt};

use nsclass_histories::{
    model::{CLASS, UNKNOWN_FIELD},
    operator::Operator,
    server::{Object, Server},
};
use nsclass_shared::{
    api::{Host, get_condition},
    identity::ObjectIdentity,
    names::{OBJECT_ANNOTATION, OWNER_UID_ANNOTATION},
};
use serde_json::{Value, json};

const NAMESPACE: &str = "n1";
const MISSING: &str = "tow";
/// Keys of tenants. One is in the selector of the policies, and the other in a label of theirs.
pub const APP: &str = "app";
pub const TEAM: &str = "team";
pub const UNREADABLE: &str = "[a";
const START: [(&str, &str); 7] = [
    ("admins", "a,b"),
    ("lead", "x"),
    ("peers", "p,q"),
    ("partner", "old"),
    ("apps", "db"),
    (APP, "shop"),
    (TEAM, "blue"),
];

/// How both classes are written.
#[derive(Clone, Copy, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "one for each kind of edit")]
pub struct Class {
    /// Whether the input `role` has one.
    pub has_default: bool,
    /// It allows neither the role `edit` nor the environment `qa`.
    pub is_strict: bool,
    /// It includes a class that does not exist.
    pub is_broken: bool,
    pub has_refused_quota: bool,
    /// It has `onDelete: Orphan`.
    pub orphans: bool,
}

impl Class {
    pub const FIRST: Self =
        Self { has_default: true, is_strict: false, is_broken: false, has_refused_quota: false, orphans: false };

    fn allowed(self, input: &str) -> &'static [&'static str] {
        let all: &[&str] = if input == "role" { &["view", "edit"] } else { &["dev", "prod", "qa"] };
        &all[..all.len() - usize::from(self.is_strict)]
    }

    /// The role bindings have the name of their class in theirs.
    pub fn spec(self, class: &str) -> Value {
        let item = |version: &str, kind: &str, metadata: Value, spec: Value| json!({ "apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec });
        let policy = |metadata: Value, spec: Value| item("networking.k8s.io/v1", "NetworkPolicy", metadata, spec);
        let pods = |value: &str| json!({ "podSelector": { "matchLabels": { "peer": value } } });
        let of_app = json!({ "matchLabels": { "app": "{{ .Namespace.Annotations.app }}" } });
        let (in_dev, of_team) =
            (json!({ "nsclass.io/when": ".Inputs.env!=prod" }), json!({ "team": "{{ .Namespace.Annotations.team }}" }));
        let mut peer = pods("{{ .Item }}");
        peer["nsclass.io/for-each"] = json!("var.nsclass.io/peers");
        let mut probe = pods("probe");
        probe["nsclass.io/when"] = json!(".Inputs.probe=true");
        let each = json!({ "key": "peer", "operator": "In", "values": ["{{ .Namespace.Annotations.var.nsclass.io/peers | each }}"] });
        let admins = json!({ "nsclass.io/for-each": ".Inputs.admins", "kind": "Group", "name": "{{ .Item }}" });
        let lead = json!({ "kind": "User", "name": "{{ .Namespace.Annotations.var.nsclass.io/lead }}" });
        let grant = |metadata: Value, role: &str, subjects: Value| {
            json!({
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": metadata,
                "roleRef": { "kind": "ClusterRole", "name": role }, "subjects": subjects,
            })
        };
        let mut quota = item(
            "v1",
            "ResourceQuota",
            json!({ "name": "compute" }),
            json!({ "hard": { "cpu": "{{ .Inputs.cpu }}", "gpus": "{{ .Inputs.gpus | optional }}" } }),
        );
        if self.has_refused_quota {
            quota[UNKNOWN_FIELD] = json!(true);
        }
        let mut spec = json!({
            "inputs": {
                "admins": { "type": "list", "required": true },
                "apps": { "type": "list", "required": true },
                "cpu": { "type": "quantity", "default": 8 },
                "env": { "enum": self.allowed("env"), "default": "dev" },
                "gpus": { "type": "quantity" },
                "partner": {},
                "probe": { "type": "boolean", "default": false },
                "role": { "enum": self.allowed("role"), "default": self.has_default.then_some("view") },
            },
            "resources": [
                quota,
                policy(
                    json!({ "name": "in", "labels": of_team }),
                    json!({ "podSelector": of_app, "ingress": [{ "from": [peer, probe, pods("{{ .Inputs.partner }}")] }] }),
                ),
                policy(json!({ "name": "open", "annotations": in_dev }), json!({ "ingress": [{ "from": [pods("all")] }] })),
                policy(
                    json!({ "name": "isolate-{{ .Item }}", "annotations": { "nsclass.io/for-each": ".Inputs.apps" } }),
                    json!({ "ingress": [{ "from": [pods("{{ .Item }}")] }] }),
                ),
                item(
                    "cilium.io/v2", "CiliumNetworkPolicy", json!({ "name": "mesh" }),
                    json!({ "endpointSelector": of_app, "ingress": [{ "fromEndpoints": [{ "matchExpressions": [each] }] }] }),
                ),
                grant(json!({ "name": format!("{class}-team"), "labels": of_team }), "{{ .Inputs.role }}", json!([admins, lead])),
                grant(json!({ "name": format!("{class}-debug"), "annotations": in_dev }), "debug", json!([admins])),
            ],
        });
        if self.orphans {
            spec["onDelete"] = json!("Orphan");
        }
        if self.is_broken {
            spec["includes"] = json!(["missing"]);
        }
        spec
    }
}

#[derive(Clone, Copy, Debug)]
pub enum Event {
    /// An annotation. Unless it is a tenant's or has a prefix, it is under `var.nsclass.io/`.
    Set(&'static str, Option<&'static str>),
    Edit(Class),
    /// The namespace asks for the other class.
    Switch,
    /// It asks for a class that does not exist.
    Mistype,
    /// Its class label becomes empty. No time passes, so it keeps its objects.
    Leave,
    /// A restore brings back a role binding `restored` that the class had in an earlier namespace with this name.
    RestoreGrant,
    LoseBinding,
    /// The namespace has nothing yet, but its keys.
    StartAgain,
}

/// A subject with its role, or a peer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Access {
    pub object: String,
    pub role: Option<String>,
    pub holder: String,
}

#[derive(Clone)]
pub struct World {
    pub operator: Operator,
    class: Class,
    /// The last class that was not broken, and so the one whose keys access follows.
    applied: Class,
    /// Whether the operator has seen a tenant's [`APP`] since the binding began.
    has_seen_app: bool,
}

fn annotation(key: &str) -> String {
    if [APP, TEAM].contains(&key) || key.contains('/') { key.to_owned() } else { format!("var.nsclass.io/{key}") }
}

impl World {
    pub fn new(is_claimed: bool) -> Self {
        let mut world =
            Self { operator: Operator::new(), class: Class::FIRST, applied: Class::FIRST, has_seen_app: false };
        let labels =
            if is_claimed { json!({ CLASS: "one", "nsclass.io/home": "home" }) } else { json!({ CLASS: "one" }) };
        world.server().create_namespace(&labels);
        for (key, value) in START {
            world.change(Event::Set(key, Some(value)));
        }
        world.play(Event::Edit(Class::FIRST), None);
        assert!(world.is_ready(), "{world}");
        world
    }

    fn server(&mut self) -> &mut Server {
        self.operator.servers.get_mut(NAMESPACE).unwrap()
    }

    fn change(&mut self, event: Event) {
        let namespace = Host::Namespace.identity(NAMESPACE);
        match event {
            Event::Set(key, value) => {
                self.server().patch(&namespace, &json!({ "metadata": { "annotations": { annotation(key): value } } }));
            }
            Event::Edit(class) => {
                self.class = class;
                for name in ["one", "two"] {
                    self.operator.classes.write(name, class.spec(name), self.operator.now);
                }
            }
            Event::RestoreGrant => {
                let objects = &mut self.server().objects;
                let (identity, grant) = objects.iter().find(|(identity, _)| identity.kind == "RoleBinding").unwrap();
                let identity = ObjectIdentity { name: "restored".to_owned(), ..identity.clone() };
                let mut grant = Object { is_restored: true, ..grant.clone() };
                let metadata = &mut grant.json["metadata"];
                metadata["uid"] = json!("restored");
                metadata["annotations"][OBJECT_ANNOTATION] = json!(identity.to_string());
                metadata["annotations"][OWNER_UID_ANNOTATION] = json!("earlier");
                objects.insert(identity, grant);
            }
            Event::Switch | Event::Mistype | Event::Leave => {
                let other = match event {
                    Event::Leave => "",
                    Event::Mistype => MISSING,
                    _ if self.requested() == "one" => "two",
                    _ => "one",
                };
                self.server().patch(&namespace, &json!({ "metadata": { "labels": { CLASS: other } } }));
            }
            Event::LoseBinding | Event::StartAgain => {
                let server = self.server();
                server.binding = None;
                server
                    .objects
                    .retain(|identity, _| matches!(event, Event::LoseBinding) || Host::of(identity).is_some());
                server.objects.values_mut().for_each(|object| object.is_restored = true);
                self.has_seen_app = false;
            }
        }
    }

    /// With `cut`, the leader is killed after so many requests. If the namespace gets its first grant, this returns whether it had valid
    /// inputs and its guardrails after that very request.
    pub fn play(&mut self, event: Event, cut: Option<usize>) -> Option<bool> {
        self.change(event);
        // A crash can come between the two requests that change a role. That grant is not the first.
        let (had_grant, mut first_grant) = (self.has_grant(), None);
        for requests in cut.into_iter().chain([usize::MAX; 3]) {
            for class in ["one", "two"] {
                self.operator.reconcile_class(class, &self.operator.scope());
            }
            let before = self.clone();
            self.operator.reconcile_namespace(NAMESPACE, requests, None);
            if !had_grant && !before.has_grant() && self.has_grant() {
                first_grant = Some(before.at_first_grant().is_guarded());
            }
            if requests != usize::MAX {
                self.operator.change_leader();
            }
            // What the controller-manager does.
            for (_, quota) in self.server().objects.iter_mut().filter(|(identity, _)| identity.kind == "ResourceQuota")
            {
                quota.json["status"] = quota.json["spec"].clone();
            }
        }
        if !self.class.is_broken && self.bound() == self.requested() {
            self.applied = self.class;
            self.has_seen_app |= self.key(APP).is_some();
        }
        first_grant
    }

    fn at_first_grant(&self) -> Self {
        let after = |requests| {
            let mut world = self.clone();
            world.operator.reconcile_namespace(NAMESPACE, requests, None);
            world
        };
        (1..100).map(after).find(Self::has_grant).unwrap()
    }

    fn objects(&self) -> impl Iterator<Item = (&ObjectIdentity, &Value)> {
        let objects = self.operator.servers[NAMESPACE].objects.iter();
        objects.filter(|(identity, _)| Host::of(identity).is_none()).map(|(identity, object)| (identity, &object.json))
    }

    fn has_grant(&self) -> bool {
        self.objects().any(|(identity, _)| identity.kind == "RoleBinding")
    }

    /// The names of the guardrails, and of the optional entry of the quota.
    pub fn guardrails(&self) -> BTreeSet<String> {
        let objects = self.objects().filter(|(identity, _)| identity.kind != "RoleBinding");
        let limits_gpus = self.objects().any(|(_, object)| object["spec"]["hard"]["gpus"].is_string());
        objects.map(|(it, _)| it.name.clone()).chain(limits_gpus.then(|| "gpus".to_owned())).collect()
    }

    fn is_guarded(&self) -> bool {
        let isolating = self.list("apps").into_iter().map(|app| format!("isolate-{app}"));
        let open = (self.key("env") != Some("prod")).then_some("open");
        let wanted = ["compute", "in", "mesh"].into_iter().chain(open).map(str::to_owned).chain(isolating);
        self.bad_keys().is_empty() && wanted.collect::<BTreeSet<_>>().is_subset(&self.guardrails())
    }

    /// All access that the live objects give.
    pub fn access(&self) -> BTreeSet<Access> {
        let mut all = BTreeSet::new();
        for (identity, object) in self.objects() {
            let (ingress, list) =
                (&object["spec"]["ingress"][0], |list: &Value| list.as_array().cloned().unwrap_or_default());
            let subjects = list(&object["subjects"]).into_iter().map(|subject| subject["name"].clone());
            let peers =
                list(&ingress["from"]).into_iter().map(|peer| peer["podSelector"]["matchLabels"]["peer"].clone());
            let holders =
                subjects.chain(peers).chain(list(&ingress["fromEndpoints"][0]["matchExpressions"][0]["values"]));
            let role = object["roleRef"]["name"].as_str().map(str::to_owned);
            all.extend(holders.map(|holder| Access {
                object: identity.name.clone(),
                role: role.clone(),
                holder: holder.as_str().unwrap().to_owned(),
            }));
        }
        all
    }

    fn metadata(&self) -> &Value {
        &self.operator.servers[NAMESPACE].host(Host::Namespace).unwrap().json["metadata"]
    }

    fn requested(&self) -> &str {
        self.metadata()["labels"][CLASS].as_str().unwrap()
    }

    fn bound(&self) -> &str {
        self.operator.servers[NAMESPACE].binding.as_ref().map_or("", |binding| &binding.spec.class_name)
    }

    /// Whether it has the objects of one class, and asks for another.
    pub fn is_leaving(&self) -> bool {
        !["", self.requested()].contains(&self.bound())
    }

    pub fn key(&self, key: &str) -> Option<&str> {
        self.metadata()["annotations"][annotation(key)].as_str()
    }

    pub fn list(&self, key: &str) -> Vec<&str> {
        let text = self.key(key).filter(|text| *text != UNREADABLE).unwrap_or_default();
        text.split(',').filter(|element| !element.is_empty()).collect()
    }

    /// The declarations that count for the objects that the namespace has.
    fn in_effect(&self) -> Class {
        if self.class.is_broken || self.bound() != self.requested() { self.applied } else { self.class }
    }

    /// The inputs with bad values, for the class that the namespace asks for.
    pub fn bad_keys(&self) -> Vec<&'static str> {
        self.bad_for(self.class)
    }

    fn bad_for(&self, class: Class) -> Vec<&'static str> {
        let is_bad = |key: &&str| match (*key, self.key(key)) {
            ("role" | "env", Some(value)) => !class.allowed(key).contains(&value),
            ("admins" | "apps", None) => true,
            (_, value) => [Some("lots"), Some("yes"), Some(UNREADABLE)].contains(&value),
        };
        ["admins", "apps", "cpu", "env", "gpus", "probe", "role"].into_iter().filter(is_bad).collect()
    }

    /// Whether the item of a role binding reads a bad value. A missing list is empty.
    pub fn reads_bad_value(&self, grant: &str) -> bool {
        let input = if grant.ends_with("team") { "role" } else { "env" };
        self.bad_for(self.in_effect()).contains(&input) || self.key("admins") == Some(UNREADABLE)
    }

    fn role(&self) -> Option<&str> {
        let class = self.in_effect();
        self.key("role").or(class.has_default.then_some("view")).filter(|role| class.allowed("role").contains(role))
    }

    pub fn names(&self, subject: &str) -> bool {
        self.list("admins").contains(&subject) || self.key("lead") == Some(subject)
    }

    /// Whether the revision in effect gives this with today's guarded keys.
    pub fn is_given(&self, Access { object, role, holder }: &Access) -> bool {
        let is_dev = self.key("env") != Some("prod") && !self.bad_for(self.in_effect()).contains(&"env");
        let is_listed = |key| self.list(key).contains(&holder.as_str());
        match object.strip_prefix(self.bound()).unwrap_or(object) {
            "-team" => role.as_deref() == self.role() && self.names(holder),
            "-debug" => is_dev && is_listed("admins"),
            "in" if holder == "probe" => self.key("probe") == Some("true"),
            "in" => is_listed("peers") || self.key("partner") == Some(holder),
            "mesh" => is_listed("peers"),
            "open" => is_dev,
            other => other.starts_with("isolate-") && is_listed("apps"),
        }
    }

    /// Whether the operator knows which revision the namespace has. The limit of C50 is a lost binding while no class can be used.
    pub fn follows_keys(&self) -> bool {
        let status = self.operator.servers[NAMESPACE].status().unwrap();
        let prefix = format!("{}-", self.bound());
        status.revision.is_some() && self.access().iter().all(|it| it.role.is_none() || it.object.starts_with(&prefix))
    }

    pub fn has_valid_guarded_keys(&self) -> bool {
        let has_all = self.role().is_some() && ["partner", "lead"].iter().all(|key| self.key(key).is_some());
        has_all
            && self.bad_keys().is_empty()
            && self.key("peers") != Some(UNREADABLE)
            && !self.class.is_broken
            && !self.class.has_refused_quota
            && self.requested() != MISSING
    }

    pub fn has_tenants_typo(&self) -> bool {
        self.key(APP).is_none() || self.key(TEAM).is_none_or(|team| team.contains(' '))
    }

    /// Whether the policy that reads the keys of tenants was ever applied. Until then it holds the removal of other policies back (C36).
    pub fn has_recorded_app(&self) -> bool {
        self.has_seen_app && self.guardrails().contains("in")
    }

    pub fn condition(&self, kind: &str) -> Option<&str> {
        let status = self.operator.servers[NAMESPACE].status()?;
        get_condition(&status.conditions, kind).map(|condition| condition.message.as_str())
    }

    pub fn is_ready(&self) -> bool {
        let status = self.operator.servers[NAMESPACE].status().unwrap();
        get_condition(&status.conditions, "Ready").is_some_and(|ready| ready.status == "True")
    }

    /// The reason of `Ready`, unless it is ready.
    pub fn why_not_ready(&self) -> Option<&str> {
        let ready = get_condition(&self.operator.servers[NAMESPACE].status()?.conditions, "Ready")?;
        (ready.status != "True").then_some(&ready.reason)
    }

    pub fn has_alert(&self) -> bool {
        self.condition("AccessRemains").is_some()
    }

    pub fn reports(&self, object: &str) -> bool {
        let lines = self.condition("AccessRemains").into_iter().flat_map(str::lines);
        lines.filter_map(|line| line.split(' ').nth(1)).any(|name| name == object)
    }
}

impl fmt::Display for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let access =
            self.access().into_iter().map(|it| format!("{}:{}:{}", it.object, it.role.unwrap_or_default(), it.holder));
        writeln!(f, "{} {:?} {}", self.requested(), self.class, self.metadata()["annotations"])?;
        writeln!(f, "  {}; {:?}", access.collect::<Vec<_>>().join(" "), self.guardrails())?;
        write!(f, "  Ready: {:?}\n  AccessRemains: {:?}", self.condition("Ready"), self.condition("AccessRemains"))
    }
}
