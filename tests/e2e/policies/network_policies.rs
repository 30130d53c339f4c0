//! The network policies of Cilium and Calico are guardrails (class.md C32, admission.md A08). Their definitions are global, so these
//! tests have a control plane to themselves.

mod stand_ins;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::Client;
use nsclass_shared::names::PROTECTED_LABEL;
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, PATIENT_LEADER, World, eventually, holds_for};
use serde_json::{Value, json};

use crate::{
    helpers::classes::{about, follows, for_objects},
    policies::{ask::Ask, lock::POLICY},
};
use stand_ins::{CALICO, CALICO_STORED, CILIUM, Kind};

/// Every object is compared with its class every ten seconds.
const CONFIG: &str = "controller: { markProtected: true, guardrailsFirst: true, periodicPassSeconds: 10 }";

const TENANT: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: tenant }
rules: [{ apiGroups: [cilium.io, projectcalico.org, crd.projectcalico.org], resources: ['*'], verbs: ['*'] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: tenant }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: tenant }
subjects: [{ kind: User, name: tenant }]
";

struct Stage {
    cp: &'static ControlPlane,
    world: World,
    admin: Client,
    /// Has all rights for the policies, but not the verb `manage`. So have the controllers of Cilium and Calico.
    tenant: Client,
}

impl Stage {
    async fn open(prefix: &str) -> Result<Self> {
        let cp = ControlPlane::shared("network-policies").await?;
        let start = async || {
            let config = format!("{CONFIG}\n{PATIENT_LEADER}");
            let operator = Operator::start(cp, OperatorOptions { config, ..Default::default() }).await?;
            cp.apply_yaml(TENANT).await?;
            cp.install_policies().await?;
            stand_ins::install(cp).await?;
            Ok(operator)
        };
        cp.once("operator", start).await?.program().ensure_running()?;
        Ok(Self { cp, world: World::new(cp, prefix), admin: cp.admin(), tenant: cp.impersonate("tenant", &[]) })
    }

    /// Gives the namespace `short` a class of the same name, and waits until it is ready.
    async fn give(&self, short: &str, spec: Value) -> Result<()> {
        let class = self.world.class(short, spec).await?;
        self.world.namespace(short).of_class(short).create().await?;
        follows(&self.world, short, &class).await.map(drop)
    }

    fn path(&self, kind: &Kind, short: &str) -> String {
        format!("{}/deny", kind.path(&self.world.name(short)))
    }

    async fn has_spec(&self, path: &str, spec: &Value) -> Result<()> {
        eventually(format!("{path} has {spec}"), async || {
            let live = Ask::get(path).done(&self.admin).await?;
            ensure!(live["spec"] == *spec, "{live}");
            Ok(())
        })
        .await
    }
}

/// A policy of each kind, for which the server has defaults.
fn policies() -> [(Kind, Value); 3] {
    let cilium = json!({ "endpointSelector": {}, "ingress": [{}, { "icmps": [{ "fields": [{ "type": 8 }] }] }] });
    let calico = json!({ "selector": "all()", "serviceAccountSelector": "", "order": 100 });
    [(CILIUM, &cilium), (CALICO, &calico), (CALICO_STORED, &calico)].map(|(kind, spec)| (kind, kind.item(spec)))
}

#[tokio::test]
async fn a08_c34_the_policies_of_cilium_and_calico_are_locked_and_exact() -> Result<()> {
    let stage = Stage::open("a08").await?;
    stage.give("pay", json!({ "resources": policies().map(|(_, item)| item) })).await?;
    for (kind, _) in policies() {
        let path = stage.path(&kind, "pay");
        let spec = Ask::get(&path).done(&stage.admin).await?["spec"].take();
        let open = Ask::merge(&path, json!({ "spec": { "egress": [{}] } }));
        for way in [
            &open,
            &Ask::delete(&path),
            &Ask::merge(&path, json!({ "status": { "a": 1 }, "spec": { "egress": [{}] } })),
            &Ask::merge(&path, json!({ "status": { "a": 1 }, "spec": null })),
            &Ask::merge(&path, json!({ "status": { "a": 1 }, "metadata": { "finalizers": ["example.com/hold"] } })),
            &Ask::merge(&path, json!({ "status": { "a": 1 }, "metadata": { "managedFields": [{}] } })),
        ] {
            way.denied(&stage.tenant, POLICY, &["is locked"]).await?;
        }
        open.done(&stage.admin).await?;
        stage.has_spec(&path, &spec).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c31_c54_their_defaults_status_and_labels_are_not_drift() -> Result<()> {
    let stage = Stage::open("c54").await?;
    let mut marks = Vec::new();
    for (short, drift) in [("repair", "Repair"), ("report", "Report")] {
        stage.give(short, json!({ "resources": policies().map(|(_, item)| item), "drift": drift })).await?;
        marks.push((short, stage.cp.audit().mark().await?));
        for (kind, _) in policies() {
            let path = stage.path(&kind, short);
            let status = json!({ "conditions": [{ "type": "Valid", "status": "True" }] });
            let target = if kind.has_subresource { format!("{path}/status") } else { path.clone() };
            let written = Ask::merge(target, json!({ "status": status })).done(&stage.tenant).await?;
            ensure!(written["status"] == status, "{written}");
            Ask::merge(&path, json!({ "metadata": { "labels": { "seen": "yes" } } })).done(&stage.admin).await?;
        }
        // Calico's API server stores a copy with our marks in the other group, and must be able to change it.
        let mut live = Ask::get(stage.path(&CALICO, short)).done(&stage.admin).await?;
        ensure!(live["spec"]["types"] == json!(["Ingress"]) && live["spec"]["tier"] == "default", "{live}");
        let (mut copy, ours) = (CALICO_STORED.item(&live["spec"]), live["metadata"].take());
        copy["metadata"] =
            json!({ "name": "default.deny", "labels": ours["labels"], "annotations": ours["annotations"] });
        let copies = CALICO_STORED.path(&stage.world.name(short));
        Ask::post(&copies, copy).done(&stage.tenant).await?;
        Ask::merge(format!("{copies}/default.deny"), json!({ "spec": { "order": 1 } })).done(&stage.tenant).await?;
    }
    let since = stage.cp.audit().mark().await?;
    for (short, mark) in marks {
        let namespace = stage.world.name(short);
        eventually("the policies were compared twice", async || {
            let reads = about(stage.cp, since, &namespace).await?.on("networkpolicies.projectcalico.org").verb("get");
            ensure!(reads.len() >= 2, "{reads}");
            Ok(())
        })
        .await?;
        let writes = about(stage.cp, mark, &namespace).await?.writes().filter(|request| !request.is_dry_run());
        ensure!(for_objects(&writes).is_empty(), "{writes}");
        stage.world.ready(short, short).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c34_other_types_than_calicos_default_are_repaired() -> Result<()> {
    let stage = Stage::open("c34").await?;
    stage.give("pay", json!({ "resources": [CALICO.item(&json!({ "egress": [{ "action": "Deny" }] }))] })).await?;
    let path = stage.path(&CALICO, "pay");
    let spec = json!({ "egress": [{ "action": "Deny" }], "types": ["Egress"], "tier": "default" });
    stage.has_spec(&path, &spec).await?;
    for change in [json!({ "types": ["Ingress"] }), json!({ "tier": "other" })] {
        Ask::merge(&path, json!({ "spec": change })).done(&stage.admin).await?;
        stage.has_spec(&path, &spec).await?;
    }
    Ok(())
}

#[tokio::test]
async fn c32_the_example_for_cilium_is_applied_before_other_objects() -> Result<()> {
    let stage = Stage::open("c32").await?;
    let mut class: Value = serde_saphyr::from_str(include_str!("../../../deploy/examples/gallery/cilium.yaml"))?;
    let map = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" } });
    class["spec"]["resources"].as_array_mut().context("no items")?.insert(0, map);
    let mark = stage.cp.audit().mark().await?;
    stage.give("pay", class["spec"].take()).await?;
    let writes = for_objects(&about(stage.cp, mark, &stage.world.name("pay")).await?.writes());
    ensure!(writes.iter().next().is_some_and(|first| first.name == "own-namespace"), "{writes}");
    Ok(())
}

#[tokio::test]
async fn c67_c79_a_missing_crd_takes_neither_access_nor_pods_from_a_namespace_that_has_them() -> Result<()> {
    // Unlike that of the other tests, this control plane has no CRD of Cilium.
    let cp = ControlPlane::exclusive().await?;
    let _operator = Operator::start(&cp, OperatorOptions { config: CONFIG.into(), ..Default::default() }).await?;
    let (world, admin) = (World::new(&cp, "c79"), cp.admin());
    let grant = |name: &str| {
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": name },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
            "subjects": [{ "kind": "Group", "name": name }],
        })
    };
    let has = async |short: &str, grants: usize, is_protected: bool| {
        let name = world.name(short);
        let found = Ask::get(format!("/apis/rbac.authorization.k8s.io/v1/namespaces/{name}/rolebindings"));
        let (found, labels) = (found.done(&admin).await?, json!(world.namespaces().get(&name).await?.metadata.labels));
        ensure!(found["items"].as_array().map(Vec::len) == Some(grants), "{found}");
        ensure!(labels.get(PROTECTED_LABEL).is_some() == is_protected, "{labels}");
        Ok(())
    };
    world.class("std", json!({ "resources": [grant("team")] })).await?;
    world.namespace("old").of_class("std").create().await?;
    eventually("it has access and pods", async || has("old", 1, true).await).await?;

    let [(_, policy), ..] = policies();
    world.class("std", json!({ "resources": [grant("team"), grant("more"), policy] })).await?;
    world.not_ready("old", "KindNotFound").await?;
    world.namespace("new").of_class("std").create().await?;
    world.not_ready("new", "KindNotFound").await?;
    Ask::delete(format!("/apis/nsclass.io/v1alpha1/namespaceclassbindings/{}", world.name("old"))).done(&admin).await?;
    world.not_ready("old", "KindNotFound").await?;
    let only_new_waits = async || has("old", 2, true).await.and(has("new", 0, false).await);
    holds_for(Duration::from_secs(2), "only the new namespace waits", only_new_waits).await?;

    cp.apply_yaml(&CILIUM.definition().to_string()).await?;
    eventually("the new namespace has access and pods", async || has("new", 2, true).await).await
}

#[tokio::test]
async fn c49_the_role_for_a_policy_of_calico_covers_its_tier() -> Result<()> {
    let (stage, file) = (Stage::open("c49").await?, tempfile::NamedTempFile::new()?);
    let spec = json!({ "resources": [CALICO.item(&json!({ "tier": "platform" }))] });
    let class = json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": "tiered" }, "spec": spec });
    std::fs::write(&file, class.to_string())?;
    let kubeconfig = stage.cp.kubeconfig("tiers", &nsclass_testkit::Identity::Admin)?;
    let check = nsclass_testkit::Program::named("nsclass")
        .args(["rbac-check", "-f"])
        .arg(file.path())
        .env("KUBECONFIG", kubeconfig);
    nsclass_testkit::says(
        &check.exits_with(1).await?,
        &["tiers", "patch, update, delete on tier.networkpolicies", "platform.*"],
    )
}

#[tokio::test]
async fn c27_a_listed_peer_is_left_out_only_if_this_api_server_refuses_its_range() -> Result<()> {
    let [first, second, sloppy] = ["127.0.1.0/24", "127.0.2.0/24", "127.0.3.5/24"];
    for is_strict in [false, true] {
        let gate = format!("--feature-gates=StrictIPCIDRValidation={is_strict}");
        let cp = ControlPlane::start(nsclass_testkit::Options::default().api_server_flag(gate)).await?;
        let _operator = Operator::start(&cp, OperatorOptions { config: CONFIG.into(), ..Default::default() }).await?;
        let (world, admin) = (World::new(&cp, "c27"), cp.admin());
        let policy = |name: &str, peer: Value| {
            let spec = json!({ "podSelector": {}, "ingress": [{ "from": [peer] }] });
            json!({ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": name }, "spec": spec })
        };
        let listed = json!({ "nsclass.io/for-each": "var.nsclass.io/ranges", "ipBlock": { "cidr": "{{ .Item }}" } });
        let except = ["{{ .Namespace.Annotations.var.nsclass.io/ranges | each }}"];
        let others = json!({ "ipBlock": { "cidr": "127.0.0.0/8", "except": except } });
        world.class("std", json!({ "resources": [policy("listed", listed), policy("others", others)] })).await?;
        world.namespace("pay").of_class("std").annotation("var.nsclass.io/ranges", first).create().await?;
        world.ready("pay", "std").await?;

        let name = world.name("pay");
        let keys = json!({ "metadata": { "annotations": { "var.nsclass.io/ranges": format!("{second},{sloppy}") } } });
        Ask::merge(format!("/api/v1/namespaces/{name}"), keys).done(&admin).await?;
        let has = async |path: String, part: &str, expected: [bool; 3]| {
            let live = Ask::get(path).done(&admin).await?[part].to_string();
            ensure!([first, second, sloppy].map(|range| live.contains(range)) == expected, "{live}");
            Ok(())
        };
        let policies = format!("/apis/networking.k8s.io/v1/namespaces/{name}/networkpolicies");
        eventually("the other peers follow the key, and no exception is left out", async || {
            has(format!("{policies}/listed"), "spec", [false, true, !is_strict]).await?;
            has(format!("{policies}/others"), "spec", [is_strict, !is_strict, !is_strict]).await?;
            let binding =
                Ask::get(format!("/apis/nsclass.io/v1alpha1/namespaceclassbindings/{name}")).done(&admin).await?;
            ensure!(binding["status"].to_string().contains("the API server refuses") == is_strict, "{binding}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}
