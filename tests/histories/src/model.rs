//! What the manual says that a namespace gets. This file uses no decision of the product.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use nsclass_shared::{
    api::Revision,
    identity::{GroupKind, ObjectIdentity},
};
use serde_json::{Value, json};

/// The other two can include `base`.
pub const CLASSES: [&str; 3] = ["base", "one", "two"];
pub const NAMESPACES: [&str; 5] = ["n0", "n1", "n2", "n3", "n4"];
/// Has the projects of all namespaces, and a class of its own.
pub const TARGET: &str = "n0";
pub const CLASS: &str = "nsclass.io/name";
pub const SIZE: &str = "var.nsclass.io/size";
pub const ROLE: &str = "var.nsclass.io/role";
/// A list of users.
pub const USERS: &str = "var.nsclass.io/users";
/// The annotation with exceptions. A view has it among the labels.
pub const EXCEPT: &str = "nsclass.io/except";
pub(crate) const EXCEPT_UNTIL: &str = "nsclass.io/except-until";
/// The ends of exceptions. A view has no clock, so time passes when one takes the place of the other.
pub(crate) const FUTURE: &str = "=2999-01-01T00:00:00Z";
pub(crate) const PAST: &str = "=1960-01-01T00:00:00Z";
/// Takes a namespace out of the scope.
pub const OUTSIDE: &str = "outside";
pub const SUSPEND: &str = "nsclass.io/suspend";
pub const ENFORCE: &str = "pod-security.kubernetes.io/enforce";
/// The API server refuses an object with this field.
pub const UNKNOWN_FIELD: &str = "typo";
pub const MISSING_ROLE: &str = "admn";
const RBAC: &str = "rbac.authorization.k8s.io";

/// What a class can give to a namespace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Item {
    /// The same object as `Quota`, with `when`.
    BigQuota,
    Quota,
    Policy,
    /// A guardrail of a custom kind.
    Cilium,
    Map,
    /// With the annotation `on-delete: Orphan`.
    Data,
    /// A copy.
    Login,
    Grant,
    /// A label of the namespace.
    Level,
    /// The item for the account `default`, and the label that it sets there.
    Account,
    /// The entry that this item adds to a list of the account.
    PullSecret,
    /// An item with a list, and its object for the element `A`.
    UserA,
    /// The object of that item for the element `B`.
    UserB,
    /// For the names that match a pattern.
    Early,
    /// One binding with a subject for each user, and a fixed one.
    Crew,
    /// An object in [`TARGET`], with a value of its class and a list of strings.
    Project,
}

use Item::{
    Account, BigQuota, Cilium, Crew, Data, Early, Grant, Level, Login, Map, Policy, Project, PullSecret, Quota, UserA,
    UserB,
};
/// What a class can list.
pub const ITEMS: [Item; 14] =
    [BigQuota, Quota, Policy, Cilium, Map, Data, Login, Grant, Level, Account, UserA, Early, Crew, Project];
/// What a namespace can have.
pub const THINGS: [Item; 15] =
    [Quota, Policy, Cilium, Map, Data, Login, Grant, Level, Account, PullSecret, UserA, UserB, Early, Crew, Project];
pub const GRANTS: [Item; 4] = [Grant, UserA, UserB, Crew];
pub const GUARDRAILS: [Item; 4] = [Quota, Policy, Cilium, Level];

/// Objects and fields with their content.
pub type Things = BTreeMap<Item, String>;
pub type Classes = BTreeMap<&'static str, Spec>;

impl Item {
    /// Group, kind and name of its object.
    fn object(self) -> [&'static str; 3] {
        match self {
            BigQuota | Quota => ["", "ResourceQuota", "compute"],
            Policy => ["networking.k8s.io", "NetworkPolicy", "deny"],
            Cilium => ["cilium.io", "CiliumNetworkPolicy", "deny"],
            Map => ["", "ConfigMap", "about"],
            Data => ["", "ConfigMap", "data"],
            Login => ["", "Secret", "login"],
            Grant => [RBAC, "RoleBinding", "team"],
            Level => ["", "Namespace", ""],
            Account | PullSecret => ["", "ServiceAccount", "default"],
            UserA => [RBAC, "RoleBinding", "user-a"],
            UserB => [RBAC, "RoleBinding", "user-b"],
            Early => ["", "ConfigMap", "early"],
            Crew => [RBAC, "RoleBinding", "crew"],
            Project => ["argoproj.io", "AppProject", "{{ .Namespace.Name }}"],
        }
    }

    pub fn kind(self) -> &'static str {
        self.object()[1]
    }

    pub fn identity(self, namespace: &str) -> ObjectIdentity {
        let [group, kind, name] = self.object();
        if self == Level {
            return ObjectIdentity::of_namespace(namespace);
        }
        let (namespace, name) = if self == Project { (TARGET, namespace) } else { (namespace, name) };
        ObjectIdentity::new(&GroupKind { group: group.into(), kind: kind.into() }, Some(namespace), name)
    }

    /// Whether it is a field of an object that is not ours.
    pub fn is_field(self) -> bool {
        matches!(self, Level | Account | PullSecret)
    }

    /// The things that the item gives.
    fn things(self) -> Vec<Self> {
        match self {
            BigQuota => vec![Quota],
            Account => vec![Account, PullSecret],
            UserA => vec![UserA, UserB],
            item => vec![item],
        }
    }

    /// The entry of the annotation that makes it an exception.
    pub fn exception(self) -> String {
        format!("{}/{}", self.kind(), self.object()[2])
    }

    pub fn is_excepted(self, labels: &Value) -> bool {
        labels[EXCEPT].as_str().is_some_and(|all| all.split(',').any(|entry| entry == self.exception()))
    }

    /// Whether it is a grant whose guarded key, or whose element of a list, the namespace lacks.
    pub fn is_withdrawn(self, labels: &Value) -> bool {
        let lacks = |element| !labels[USERS].as_str().unwrap_or_default().contains(element);
        (self == Grant && labels[ROLE].is_null()) || (self == UserA && lacks('A')) || (self == UserB && lacks('B'))
    }
}

/// How the edits of a class reach its namespaces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rollout {
    #[default]
    AtOnce,
    /// In steps, with the default of `maxFailing`.
    Halts,
    /// In steps, whatever fails.
    GoesOn,
}

/// A mistake in an item, which the API server cannot apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mistake {
    /// The kind is in lower case.
    Kind,
    /// The name has a variable that no namespace has.
    Name,
    /// There is a field that the kind does not have.
    Field,
    /// Its `ClusterRole` does not exist.
    Role,
}

/// A class. The default is that of the product.
#[derive(Clone, Default, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "one for each feature")]
pub struct Spec {
    pub items: Vec<Item>,
    pub value: u8,
    pub includes: bool,
    pub adopts: bool,
    pub orphans: bool,
    pub selects: bool,
    pub rollout: Rollout,
    pub mistake: Option<(Item, Mistake)>,
}

/// Leaves out the defaults.
impl fmt::Debug for Spec {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { items, value, includes, adopts, orphans, selects, rollout, mistake } = self;
        let mut spec = formatter.debug_struct("Spec");
        let mut show = |is_set: bool, name: &str, value: &dyn fmt::Debug| {
            if is_set {
                spec.field(name, value);
            }
        };
        show(true, "items", items);
        show(*value != 0, "value", value);
        show(*includes, "includes", includes);
        show(*adopts, "adopts", adopts);
        show(*orphans, "orphans", orphans);
        show(*selects, "selects", selects);
        show(self.rolls(), "rollout", rollout);
        show(mistake.is_some(), "mistake", mistake);
        spec.finish_non_exhaustive()
    }
}

impl Spec {
    /// The namespace that it copies from. `n0` can have a copy itself.
    pub fn source(&self) -> &'static str {
        if self.value == 2 { "n0" } else { "vault" }
    }

    /// The role of [`Item::Crew`], which an edit or a switch can change.
    pub fn role(&self) -> &'static str {
        match self.value {
            _ if self.mistake_in(Crew) == Some(Mistake::Role) => MISSING_ROLE,
            0 => "admin",
            _ => "view",
        }
    }

    pub fn rolls(&self) -> bool {
        self.rollout != Rollout::AtOnce
    }

    /// The mistake in one of its items.
    pub fn mistake_in(&self, item: Item) -> Option<Mistake> {
        self.mistake.filter(|(wrong, _)| *wrong == item && self.items.contains(wrong)).map(|(_, mistake)| mistake)
    }

    /// Whether its item for a thing does not say which object it is for.
    pub fn misnames(&self, item: Item) -> bool {
        matches!(self.mistake_in(item), Some(Mistake::Kind | Mistake::Name))
    }

    fn content(&self, class: &str, item: Item) -> String {
        format!("{class}-{}{}", self.value, if item == BigQuota { "-big" } else { "" })
    }

    pub fn manifest(&self, class: &str) -> Value {
        let mut spec =
            json!({ "resources": self.items.iter().filter_map(|it| self.item(class, *it)).collect::<Value>() });
        let mut set = |is_set: bool, field: &str, value: Value| {
            if is_set {
                spec[field] = value;
            }
        };
        set(self.adopts, "adoption", json!("Adopt"));
        set(self.orphans, "onDelete", json!("Orphan"));
        let labels = json!({ "labels": { ENFORCE: "{{ .Class.Name }}-{{ .Values.number }}" } });
        set(
            self.items.contains(&Level) || self.items.contains(&Project),
            "values",
            json!({ "number": self.value.to_string() }),
        );
        set(self.items.contains(&Level), "namespaceMetadata", labels);
        set(self.includes && class != "base", "includes", json!(["base"]));
        set(self.selects && class != "base", "namespaceSelector", json!({ "matchLabels": { SIZE: "big" } }));
        set(self.rolls(), "rollout", json!({ "steps": [1, 3], "pause": "5m" }));
        if self.rollout == Rollout::GoesOn {
            spec["rollout"]["maxFailing"] = json!(NAMESPACES.len());
        }
        if self.value == 1 { with_inputs(&spec) } else { spec }
    }

    fn item(&self, class: &str, item: Item) -> Option<Value> {
        let [group, kind, name] = item.object();
        let metadata = json!({ "name": name, "labels": { "content": self.content(class, item) } });
        let version = format!("{group}/v1");
        let mut object = json!({ "apiVersion": version.trim_start_matches('/'), "kind": kind, "metadata": metadata });
        if kind == "ResourceQuota" {
            object["spec"] = json!({ "hard": { "pods": self.value + if item == BigQuota { 3 } else { 1 } } });
        }
        let annotations = match item {
            BigQuota => json!({ "nsclass.io/when": format!("{SIZE}=big") }),
            Data => json!({ "nsclass.io/on-delete": "Orphan" }),
            Login if self.value == 1 => json!({ "nsclass.io/from": "vault/login", "nsclass.io/keys": "user=name" }),
            Login => json!({ "nsclass.io/from": format!("{}/{name}", self.source()) }),
            UserA => json!({ "nsclass.io/for-each": USERS }),
            Early => {
                json!({ "nsclass.io/when": "kubernetes.io/metadata.name=n?,kubernetes.io/metadata.name notin (*3,*4)" })
            }
            Project => json!({ "nsclass.io/allow-empty": "users" }),
            Level | PullSecret | UserB => return None,
            Quota | Policy | Cilium | Map | Grant | Account | Crew => json!({}),
        };
        object["metadata"]["annotations"] = annotations;
        match item {
            UserA => {
                object["metadata"]["name"] = json!("user-{{ .Item | lower }}");
                object["roleRef"] = json!({ "kind": "ClusterRole", "name": "view" });
            }
            Project => {
                object["metadata"]["namespace"] = json!(TARGET);
                object["metadata"]["labels"]["content"] = json!("{{ .Class.Name }}-{{ .Values.number }}");
                object["users"] = json!([format!("{{{{ .Namespace.Labels.{USERS} | each }}}}")]);
            }
            Account => object["imagePullSecrets"] = json!([{ "name": "login" }]),
            Crew => {
                let each =
                    json!({ "nsclass.io/for-each": USERS, "kind": "ServiceAccount", "name": "{{ .Item | lower }}" });
                object["roleRef"] = json!({ "kind": "ClusterRole", "name": self.role() });
                object["subjects"] = json!([each, { "kind": "Group", "name": "ops" }]);
            }
            Grant => {
                let role = format!("{{{{ .Namespace.Labels.{ROLE} }}}}");
                object["roleRef"] = json!({ "kind": "ClusterRole", "name": role });
            }
            _ => {}
        }
        match self.mistake_in(item) {
            Some(Mistake::Kind) => object["kind"] = json!(kind.to_lowercase()),
            Some(Mistake::Name) => object["metadata"]["name"] = json!("{{ .Namespace.Labels.missing }}"),
            Some(Mistake::Field) => object[UNKNOWN_FIELD] = json!(true),
            Some(Mistake::Role) | None => {}
        }
        Some(object)
    }
}

/// The same class with inputs, which gives the same objects (C122). Edits and switches go from one spelling to the other.
fn with_inputs(spec: &Value) -> Value {
    let items =
        spec["resources"].to_string().replace(".Namespace.Labels.var.", "var.").replace("var.nsclass.io/", ".Inputs.");
    let mut spec = spec.clone();
    spec["resources"] = serde_json::from_str(&items).unwrap();
    spec["inputs"] = json!({
        "size": { "enum": ["small", "big"], "default": "small" }, "role": { "enum": ["view", "edit"] }, "users": { "type": "list" },
    });
    spec
}

/// What people have written.
#[derive(Clone, Default)]
pub struct Model {
    pub classes: Classes,
    /// The same with deleted classes, which their finalizers can still hold.
    pub(crate) written: Classes,
    /// The classes as they were when a class had this revision.
    pub(crate) revisions: BTreeMap<(&'static str, Revision), Classes>,
    pub(crate) suspended: BTreeMap<&'static str, bool>,
    /// The classes that have ever said `Orphan`.
    pub(crate) orphaning: BTreeSet<&'static str>,
}

impl Model {
    pub fn is_suspended(&self, class: &str) -> bool {
        let is = |class| self.suspended.get(class) == Some(&true);
        is(class) || (is("base") && self.classes.get(class).is_some_and(|spec| spec.includes))
    }

    /// The rollout of a class, or else that of the class that it includes (C70).
    pub fn rollout(&self, class: &str) -> Rollout {
        let Some(own) = self.classes.get(class) else { return Rollout::AtOnce };
        match self.classes.get("base") {
            Some(base) if own.includes && !own.rolls() => base.rollout,
            _ => own.rollout,
        }
    }

    /// Whether a class has ever had this mistake.
    pub fn had(&self, mistake: Mistake) -> bool {
        let specs = self.revisions.values().flat_map(Classes::values);
        specs.filter_map(|spec| spec.mistake_in(spec.mistake?.0)).any(|it| it == mistake)
    }

    /// The classes of a revision.
    pub(crate) fn revision(&self, class: &str, revision: Option<Revision>) -> Option<&Classes> {
        self.revisions.get(&(*CLASSES.iter().find(|it| **it == class)?, revision?))
    }
}

/// A class and the one that it includes. `None` if one of them is missing.
pub fn parts<'c>(classes: &'c Classes, class: &str) -> Option<Vec<(&'static str, &'c Spec)>> {
    let own = classes.get_key_value(class)?;
    let included = if own.1.includes && class != "base" { Some(classes.get_key_value("base")?) } else { None };
    Some([own].into_iter().chain(included).map(|(name, spec)| (*name, spec)).collect())
}

/// Whether a class, or the one that it includes, has an item for a thing that does not say which object it is for.
pub fn misnames(classes: &Classes, class: &str, thing: Item) -> bool {
    parts(classes, class).is_some_and(|parts| parts.iter().any(|(_, spec)| spec.misnames(thing)))
}

/// Whether a namespace with these labels gets an item whose kind is not known.
pub fn has_unknown_kind(classes: &Classes, labels: &Value) -> bool {
    let parts = parts(classes, labels[CLASS].as_str().unwrap_or_default()).unwrap_or_default();
    let is_unknown =
        |spec: &Spec, item: Item| spec.mistake_in(item) == Some(Mistake::Kind) && !item.is_excepted(labels);
    parts.iter().any(|(_, spec)| spec.items.iter().any(|item| is_unknown(spec, *item)))
}

/// The item that counts for a thing.
#[derive(Clone, Debug)]
pub struct Definition<'c> {
    pub class: &'static str,
    pub spec: &'c Spec,
    /// `None` if the item gives this namespace no such thing.
    pub content: Option<String>,
}

/// What its class says about a namespace with these labels. `None` if it has no class, or the class or its include is missing.
pub fn defines<'c>(classes: &'c Classes, namespace: &str, labels: &Value) -> Option<BTreeMap<Item, Definition<'c>>> {
    let mut first = BTreeMap::new();
    for (class, spec) in parts(classes, labels[CLASS].as_str()?)? {
        let counts = |item: &&Item| (**item != BigQuota || labels[SIZE] == "big") && !spec.misnames(**item);
        for &item in spec.items.iter().filter(counts) {
            for thing in item.things() {
                let content = spec.content(class, item);
                let content = match thing {
                    _ if thing.is_withdrawn(labels) || thing.is_excepted(labels) => None,
                    Crew => Some(format!("{content}-{}:{}", spec.role(), crew(labels))),
                    Login if spec.source() == namespace => None,
                    Early if namespace > "n2" => None,
                    Grant => Some(format!("{content}-{}", labels[ROLE].as_str()?)),
                    PullSecret => Some("login".to_owned()),
                    _ => Some(content),
                };
                first.entry(thing).or_insert(Definition { class, spec, content });
            }
        }
    }
    Some(first)
}

/// The subjects of [`Item::Crew`], in the order of the list and without the bad one.
pub fn crew(labels: &Value) -> String {
    let users = labels[USERS].as_str().unwrap_or_default().chars().filter(char::is_ascii_uppercase);
    users.flat_map(|user| [user.to_ascii_lowercase(), ',']).collect::<String>() + "ops"
}

/// What such a namespace gets.
pub fn gives(classes: &Classes, namespace: &str, labels: &Value) -> Option<Things> {
    let all = defines(classes, namespace, labels)?.into_iter();
    Some(all.filter_map(|(thing, definition)| Some((thing, definition.content?))).collect())
}
