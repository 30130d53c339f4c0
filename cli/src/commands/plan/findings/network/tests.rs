//! Plans of the class `team`, which the namespaces `billing` and `checkout` have. `gateway` and `ledger` have no class.

mod changes;
mod incidents;
mod losses;
mod traffic;

use kube::ResourceExt;
use nsclass_shared::names::{CLASS_LABEL, NAMESPACE_NAME_LABEL};
use serde_json::{Value, json};

use super::{
    dns::{Dns, DnsPod, DnsService},
    *,
};
use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        compare::{compare, timing},
        tests::{class, edit, environment, namespace},
    },
    preview::{classes::Classes, existing::ExistingObjects},
};

const BOTH: &str = "2 namespaces (billing, checkout)";
const NO_DNS: &str = "cut: DNS in BOTH; kube-dns listens on UDP 53, and no rule would allow that";
const NO_LEDGER: &str = "cut: checkout to ledger, which the policy in there expects";
const UDP_53: &str = "ports: [{protocol: UDP, port: 53}]";

fn yaml(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap()
}

fn policy(name: &str, spec: &str) -> Value {
    let spec = yaml(&format!("{{{spec}}}"));
    json!({ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": name }, "spec": spec })
}

fn egress(rules: &str) -> Value {
    policy("out", &format!("policyTypes: [Egress], egress: [{rules}]"))
}

fn ingress(rules: &str) -> Value {
    policy("in", &format!("ingress: [{rules}]"))
}

fn allow_dns() -> Value {
    policy("dns", &format!("policyTypes: [Egress], egress: [{{{UDP_53}}}]"))
}

/// The field of a peer that selects namespaces with this label.
fn labelled(label: &str) -> String {
    format!("namespaceSelector: {{matchLabels: {{{label}}}}}")
}

fn named(name: &str) -> String {
    labelled(&format!("{NAMESPACE_NAME_LABEL}: {name}"))
}

fn from(peer: &str) -> Value {
    ingress(&format!("{{from: [{{{peer}}}]}}"))
}

/// A class must not be empty, so it also has an item that is no policy.
fn spec_with(items: &[Value]) -> Value {
    let mut items = items.to_vec();
    items.push(json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "filler" } }));
    json!({ "resources": items })
}

fn team(items: &[Value]) -> Edit {
    edit(class("team", &spec_with(items)))
}

struct Scene {
    cluster: Cluster,
    /// The live policies.
    policies: Vec<Value>,
    /// The target port of the DNS Service, if there is one.
    dns_port: Option<u16>,
    is_node_local: bool,
}

impl Scene {
    fn new(items: &[Value]) -> Self {
        Self::of_spec(&spec_with(items))
    }

    fn of_spec(spec: &Value) -> Self {
        let namespaces = [
            ("billing", CLASS_LABEL, "team"),
            ("checkout", CLASS_LABEL, "team"),
            ("gateway", "role", "ingress"),
            ("ledger", "role", "books"),
            ("kube-system", "role", "system"),
        ];
        let namespaces =
            namespaces.map(|(name, key, value)| namespace(name, &json!({ NAMESPACE_NAME_LABEL: name, key: value })));
        let cluster = Cluster::settled(&[class("team", spec)], namespaces.into());
        let environment = environment();
        let classes = Classes::new(&cluster.classes, &environment);
        let mut policies = Vec::new();
        for namespace in &cluster.namespaces[..2] {
            let objects = classes.rendered(&classes.version("team", namespace, None), namespace, None).into_values();
            policies
                .extend(objects.filter(|object| object["kind"] == "NetworkPolicy").map(|object| Value::clone(&object)));
        }
        Self { cluster, policies, dns_port: Some(53), is_node_local: false }
    }

    /// Adds a policy that no class manages.
    fn with(mut self, namespace: &str, mut policy: Value) -> Self {
        policy["metadata"]["namespace"] = json!(namespace);
        self.policies.push(policy);
        self
    }

    /// The manifest that gives a namespace another `role`.
    fn with_role(&self, name: &str, role: &str) -> Edit {
        let mut namespace = self.cluster.namespaces.iter().find(|other| other.name_any() == name).unwrap().clone();
        namespace.labels_mut().insert("role".to_owned(), role.to_owned());
        Edit { namespaces: [(name.to_owned(), namespace)].into(), ..Edit::default() }
    }

    fn changes(&self, edit: &Edit) -> NetworkChanges {
        let environment = environment();
        let (mut effects, _) = compare(&self.cluster, edit, &environment, &ExistingObjects::new()).unwrap();
        timing::on_resume(&self.cluster, edit, &environment, &ExistingObjects::new(), &mut effects);
        effects.network_changes
    }

    fn live(&self) -> Live {
        let policies = serde_json::from_value(json!(self.policies)).unwrap();
        let service = self.dns_port.map(|port| {
            let labels = [("k8s-app".to_owned(), "kube-dns".to_owned())].into();
            let pods = [DnsPod { labels, port, port_name: Some("dns".to_owned()) }].into();
            DnsService { namespace: "kube-system", name: "kube-dns".to_owned(), pods }
        });
        let dns = Dns { service, is_node_local: self.is_node_local };
        Live { dns, ..Live::new(&self.cluster.namespaces, &BTreeSet::new(), policies).unwrap() }
    }

    fn said(&self, edit: &Edit) -> String {
        lines(&evaluate(&self.live(), &self.changes(edit)), 20).join("\n").replace(BOTH, "BOTH")
    }

    /// Only the lines that fail `--fail-on losses`.
    fn losses(&self, edit: &Edit) -> String {
        let findings = evaluate(&self.live(), &self.changes(edit));
        findings.iter().filter_map(Finding::loss).collect::<Vec<_>>().join("\n").replace(BOTH, "BOTH")
    }

    /// Only the lines about what is cut, or may be.
    fn cuts(&self, edit: &Edit) -> String {
        self.said(edit).lines().filter(|line| line.contains("cut: ")).collect::<Vec<_>>().join("\n")
    }

    /// The first words of these lines.
    fn verdict(&self, edit: &Edit) -> String {
        self.cuts(edit).split(':').next().unwrap().to_owned()
    }
}
