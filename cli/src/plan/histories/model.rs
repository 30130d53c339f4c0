//! What the manual says that a namespace gets. This file uses nothing of the product.

use std::collections::BTreeMap;

use serde_json::{Value, json};

/// The other two can include `base`.
pub(super) const CLASSES: [&str; 3] = ["base", "one", "two"];
pub(super) const NAMESPACES: [&str; 5] = ["n0", "n1", "n2", "n3", "n4"];
pub(super) const CLASS: &str = "nsclass.io/name";
pub(super) const SIZE: &str = "var.nsclass.io/size";
pub(super) const ROLE: &str = "var.nsclass.io/role";
/// A list of users.
pub(super) const USERS: &str = "var.nsclass.io/users";
/// Takes a namespace out of the scope.
pub(super) const OUTSIDE: &str = "outside";
pub(super) const ENFORCE: &str = "pod-security.kubernetes.io/enforce";

/// What a class can give to a namespace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Item {
    /// The same object as `Quota`, with `when`.
    BigQuota,
    Quota,
    Policy,
    Map,
    /// With the annotation `on-delete: Orphan`.
    Data,
    /// A copy.
    Login,
    Grant,
    Level,
    PullSecret,
    /// An item with a list, and its object for the element `A`.
    UserA,
    /// The object of that item for the element `B`.
    UserB,
    /// For the names that match a pattern.
    Early,
}

use Item::{BigQuota, Data, Early, Grant, Level, Login, Map, Policy, PullSecret, Quota, UserA, UserB};
pub(super) const ITEMS: [Item; 12] =
    [BigQuota, Quota, Policy, Map, Data, Login, Grant, Level, PullSecret, UserA, UserB, Early];
pub(super) const GUARDRAILS: [Item; 3] = [Quota, Policy, Level];

/// Objects and fields by name, with their content. Most contents begin with the class that defines them.
pub(super) type Things = BTreeMap<&'static str, String>;
type Classes = BTreeMap<&'static str, Spec>;

impl Item {
    pub(super) fn name(self) -> &'static str {
        match self {
            BigQuota | Quota => "ResourceQuota compute",
            Policy => "NetworkPolicy deny",
            Map => "ConfigMap about",
            Data => "ConfigMap data",
            Login => "Secret login",
            Grant => "RoleBinding team",
            Level => "Namespace",
            PullSecret => "ServiceAccount default",
            UserA => "RoleBinding user-a",
            UserB => "RoleBinding user-b",
            Early => "ConfigMap early",
        }
    }

    /// Whether it is the object of an element that the list lacks.
    pub(super) fn is_unlisted(self, labels: &Value) -> bool {
        let lacks = |element| !labels[USERS].as_str().unwrap_or_default().contains(element);
        (self == UserA && lacks('A')) || (self == UserB && lacks('B'))
    }
}

#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "one for each feature")]
pub(super) struct Spec {
    pub(super) items: Vec<Item>,
    pub(super) value: u8,
    pub(super) includes: bool,
    pub(super) orphans: bool,
    pub(super) selects: bool,
    pub(super) rolls: bool,
}

impl Spec {
    /// The namespace that it copies from. `n0` can have a copy itself.
    pub(super) fn source(&self) -> &'static str {
        if self.value == 2 { "n0" } else { "vault" }
    }

    fn content(&self, class: &str, item: Item) -> String {
        format!("{class}-{}{}", self.value, if item == BigQuota { "-big" } else { "" })
    }

    pub(super) fn manifest(&self, class: &str) -> Value {
        let mut spec = json!({ "adoption": "Adopt", "onDelete": if self.orphans { "Orphan" } else { "Delete" } });
        spec["resources"] = self.items.iter().filter_map(|item| self.item(class, *item)).collect();
        if self.items.contains(&Level) {
            spec["namespaceMetadata"] = json!({ "labels": { ENFORCE: self.content(class, Level) } });
        }
        if self.includes && class != "base" {
            spec["includes"] = json!(["base"]);
        }
        if self.selects && class != "base" {
            spec["namespaceSelector"] = json!({ "matchLabels": { SIZE: "big" } });
        }
        if self.rolls {
            spec["rollout"] = json!({ "steps": [1, 3], "pause": "5m", "maxFailing": NAMESPACES.len() });
        }
        spec
    }

    fn item(&self, class: &str, item: Item) -> Option<Value> {
        let (kind, name) = item.name().split_once(' ')?;
        let metadata = json!({ "name": name, "labels": { "content": self.content(class, item) } });
        let mut object = json!({ "apiVersion": "v1", "kind": kind, "metadata": metadata });
        if kind == "ResourceQuota" {
            object["spec"] = json!({ "hard": { "pods": self.value + if item == BigQuota { 3 } else { 1 } } });
        }
        match item {
            BigQuota => object["metadata"]["annotations"] = json!({ "nsclass.io/when": format!("{SIZE}=big") }),
            Data => object["metadata"]["annotations"] = json!({ "nsclass.io/on-delete": "Orphan" }),
            Login => {
                object["metadata"]["annotations"] = json!({ "nsclass.io/from": format!("{}/{name}", self.source()) });
                if self.value == 1 {
                    object["metadata"]["annotations"]["nsclass.io/keys"] = json!("user=name");
                }
            }
            UserA => {
                object["apiVersion"] = json!("rbac.authorization.k8s.io/v1");
                object["metadata"]["name"] = json!("user-{{ .Item | lower }}");
                object["metadata"]["annotations"] = json!({ "nsclass.io/for-each": USERS });
            }
            UserB => return None,
            Early => {
                let when = "kubernetes.io/metadata.name=n?,kubernetes.io/metadata.name notin (*3,*4)";
                object["metadata"]["annotations"] = json!({ "nsclass.io/when": when });
            }
            Policy => object["apiVersion"] = json!("networking.k8s.io/v1"),
            PullSecret => object["imagePullSecrets"] = json!([{ "name": "login" }]),
            Grant => {
                object["apiVersion"] = json!("rbac.authorization.k8s.io/v1");
                object["roleRef"] =
                    json!({ "kind": "ClusterRole", "name": format!("{{{{ .Namespace.Labels.{ROLE} }}}}") });
            }
            Quota | Map | Level => {}
        }
        Some(object)
    }
}

#[derive(Default)]
pub(super) struct Model {
    pub(super) classes: Classes,
    /// The classes after each edit.
    pub(super) history: Vec<Classes>,
    pub(super) suspended: BTreeMap<&'static str, bool>,
}

impl Model {
    pub(super) fn write(&mut self, class: &'static str, spec: Option<Spec>) {
        if let Some(spec) = spec {
            self.classes.insert(class, spec);
        } else {
            self.classes.remove(class);
            self.suspended.remove(class);
        }
        self.history.push(self.classes.clone());
    }

    pub(super) fn is_suspended(&self, class: &str) -> bool {
        let is = |class| self.suspended.get(class) == Some(&true);
        is(class) || (is("base") && self.classes.get(class).is_some_and(|spec| spec.includes))
    }
}

/// What a namespace with these labels gets. Nothing if it has no class, or the class or its include is missing.
pub(super) fn gives(classes: &Classes, namespace: &str, labels: &Value) -> Option<Things> {
    let own = classes.get_key_value(labels[CLASS].as_str()?)?;
    let included = if own.1.includes { Some(classes.get_key_value("base")?) } else { None };
    let mut first = BTreeMap::new();
    for (class, spec) in [own].into_iter().chain(included) {
        for &item in spec.items.iter().filter(|item| **item != BigQuota || labels[SIZE] == "big") {
            let content = spec.content(class, item);
            first.entry(item.name()).or_insert(match item {
                Login if spec.source() == namespace => None,
                Grant => labels[ROLE].as_str().map(|role| format!("{content}-{role}")),
                Early if namespace > "n2" => None,
                _ if item.is_unlisted(labels) => None,
                _ => Some(content),
            });
        }
    }
    Some(first.into_iter().filter_map(|(name, content)| Some((name, content?))).collect())
}
