//! The rendered chart, without a cluster.

use std::{collections::BTreeSet, fs};

use anyhow::{Context, Result, ensure};
use nsclass_shared::{
    config::{Config, Settings},
    identity::rank::RANKED_KINDS,
    names::controller_lease,
};
use nsclass_testkit::helm::{CHART, chart_file};
use serde_json::{Value, json};

use crate::installation::chart::{
    stage::{Rendered, helm, title},
    values::COMBINATIONS,
};

fn settings(rendered: &Rendered) -> Result<Settings> {
    Ok(Config::parse(&rendered.config()?)?.settings()?)
}

/// Pod specs, with the object that they belong to.
fn pods(rendered: &Rendered) -> Vec<(String, &Value)> {
    let of = ["Deployment", "Job"].into_iter().flat_map(|kind| rendered.kind(kind));
    of.map(|object| (title(object), &object["spec"]["template"]["spec"])).collect()
}

#[test]
fn the_chart_passes_helm_lint() -> Result<()> {
    helm()?.run(["lint", "--strict", CHART])?.ok().map(drop)
}

#[test]
fn every_documented_combination_renders_a_valid_configuration() -> Result<()> {
    for (name, values) in COMBINATIONS {
        let rendered = Rendered::with(values).context(*name)?;
        let settings =
            settings(&rendered).with_context(|| format!("{name}: {}", rendered.config().unwrap_or_default()))?;
        rendered.get("Lease", &controller_lease(&settings.config.instance))?;
        let twice: BTreeSet<String> = rendered.names().into_iter().collect();
        ensure!(twice.len() == rendered.all().len(), "{name}: two objects with the same name: {:?}", rendered.names());
    }
    Ok(())
}

#[test]
fn the_rendered_configuration_has_every_field_with_its_default() -> Result<()> {
    let rendered = settings(&Rendered::with(&[])?)?.config;
    let mut own = Config::default();
    // The label is written for a policy that only the chart installs.
    own.controller.mark_protected = true;
    own.controller.mark_only_new = true;
    let certificates = own.certificates.clone();
    ensure!(rendered == own, "the chart has\n{rendered}\nand the processes have\n{own}");
    ensure!(certificates.service == "nsclass-webhook", "{}", certificates.service);
    let changed = COMBINATIONS.iter().find(|(name, _)| *name == "times").context("no such combination")?.1;
    let config = settings(&Rendered::with(changed)?)?.config;
    ensure!(config.controller.workers == 4 && config.webhook.max_in_flight == 10, "{config}");
    ensure!(config.leader_election.lease_duration_seconds == 30, "{config}");
    ensure!(config.certificates.authority_seconds == 100_000, "{config}");
    Ok(())
}

#[test]
fn s02_an_empty_selector_differs_from_a_missing_one() -> Result<()> {
    ensure!(settings(&Rendered::with(&[])?)?.config.scope.namespace_selector.is_none(), "a selector by default");
    let config = settings(&Rendered::with(&["scope.namespaceSelector={}"])?)?.config;
    ensure!(config.scope.is_empty_selector(), "{config}");
    Ok(())
}

#[test]
fn the_admission_port_can_be_restricted_to_peers_and_the_leader() -> Result<()> {
    let admission = |values: &[&str]| {
        let rendered = Rendered::with(values)?;
        let mut policies = rendered.kind("NetworkPolicy").into_iter();
        let webhook = policies.find(|policy| policy["metadata"]["labels"]["app.kubernetes.io/component"] == "webhook");
        anyhow::Ok(webhook.context("no policy for the webhook")?["spec"]["ingress"][0].clone())
    };
    let port = json!([{ "port": "admission" }]);
    ensure!(admission(&[])? == json!({ "ports": port }), "{}", admission(&[])?);
    let few = admission(&["networkPolicy.admissionFrom=[{\"ipBlock\":{\"cidr\":\"10.0.0.0/28\"}}]"])?;
    let leader = &few["from"][0]["podSelector"]["matchLabels"]["app.kubernetes.io/component"];
    ensure!(few["ports"] == port && leader == "controller", "{few}");
    ensure!(
        few["from"].as_array().map(Vec::len) == Some(2) && few["from"][1]["ipBlock"]["cidr"] == "10.0.0.0/28",
        "{few}"
    );
    Ok(())
}

#[test]
fn every_pod_meets_the_restricted_pod_security_standard() -> Result<()> {
    for (name, values) in COMBINATIONS {
        let rendered = Rendered::with(values)?;
        for (title, pod) in pods(&rendered) {
            let security = &pod["securityContext"];
            ensure!(security["runAsNonRoot"] == true, "{name}: {title}: {security}");
            ensure!(security["seccompProfile"]["type"] == "RuntimeDefault", "{name}: {title}: {security}");
            let containers = pod["containers"].as_array().context("no containers")?;
            for container in containers {
                let expected = json!({ "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                    "capabilities": { "drop": ["ALL"] } });
                ensure!(container["securityContext"] == expected, "{name}: {title}: {container}");
                ensure!(container["resources"]["limits"]["memory"].is_string(), "{name}: {title}: no memory limit");
            }
        }
    }
    Ok(())
}

#[test]
fn probes_and_services_use_the_configured_ports() -> Result<()> {
    let rendered = Rendered::with(&[])?;
    let config = settings(&rendered)?.config;
    for (name, admin) in [("controller", config.controller.admin_address), ("webhook", config.webhook.admin_address)] {
        let deployment = rendered.get("Deployment", &format!("nsclass-{name}"))?;
        let container = &deployment["spec"]["template"]["spec"]["containers"][0];
        let ports = container["ports"].as_array().context("no ports")?;
        let admin_port = ports.iter().find(|port| port["name"] == "admin").context("no port admin")?;
        ensure!(admin_port["containerPort"] == admin.port(), "{admin_port}");
        let probe = |probe: &str| (&container[probe]["httpGet"]["path"], &container[probe]["httpGet"]["port"]);
        ensure!(probe("livenessProbe") == (&json!("/livez"), &json!("admin")), "{container}");
        ensure!(probe("readinessProbe") == (&json!("/readyz"), &json!("admin")), "{container}");
        ensure!(deployment["spec"]["replicas"] == 2, "{deployment}");
    }
    let webhook = rendered.get("Deployment", "nsclass-webhook")?;
    let ports = &webhook["spec"]["template"]["spec"]["containers"][0]["ports"];
    ensure!(ports[0] == json!({ "name": "admission", "containerPort": config.webhook.address.port() }), "{ports}");
    // The leader connects to each listed port, so there must be one.
    let service = rendered.get("Service", &config.certificates.service)?;
    ensure!(service["spec"]["ports"].as_array().map(Vec::len) == Some(1), "{service}");
    Ok(())
}

#[test]
fn guarded_keys_are_in_the_configuration_and_in_the_policy() -> Result<()> {
    let rendered = Rendered::with(&["policy.guardedKeys=[\"example.com/owner\",\"cost-centre\"]"])?;
    ensure!(settings(&rendered)?.config.policy.guarded_keys == ["example.com/owner", "cost-centre"], "not configured");
    let policy = rendered.get("ValidatingAdmissionPolicy", "nsclass-namespace-keys")?;
    let variables = policy["spec"]["variables"].as_array().context("no variables")?;
    let keys = variables.iter().find(|variable| variable["name"] == "guardedKeys").context("no guardedKeys")?;
    ensure!(keys["expression"] == "[] + [\"example.com/owner\",\"cost-centre\"]", "{keys}");
    Ok(())
}

#[test]
fn s11_the_labels_of_all_scopes_are_in_the_policy() -> Result<()> {
    let scope =
        json!({ "matchLabels": { "env": "prod" }, "matchExpressions": [{ "key": "off", "operator": "DoesNotExist" }] });
    let rendered =
        Rendered::with(&[&format!("scope.namespaceSelector={scope}"), r#"policies.scopeLabels=["blue","env"]"#])?;
    let policy = rendered.get("ValidatingAdmissionPolicy", "nsclass-namespace-keys")?;
    let variables = policy["spec"]["variables"].as_array().context("no variables")?;
    let labels = variables.iter().find(|variable| variable["name"] == "scopeLabels").context("no scopeLabels")?;
    ensure!(labels["expression"] == r#"[] + ["blue","env","off"]"#, "{labels}");
    Ok(())
}

#[test]
fn a15_policies_exclude_the_operators_namespaces() -> Result<()> {
    let rendered = Rendered::of(["x", "ops"], &["policies.operatorNamespaces=[\"blue\"]"])?;
    let policy = rendered.get("ValidatingAdmissionPolicy", "nsclass-marks")?;
    let values = &policy["spec"]["matchConstraints"]["namespaceSelector"]["matchExpressions"][0]["values"];
    ensure!(*values == json!(["kube-system", "ops", "blue"]), "{values}");
    Ok(())
}

#[test]
fn a07_the_policy_that_requires_a_class_has_the_scope_selector() -> Result<()> {
    let rendered = Rendered::with(&["policies.requireClass={\"matchLabels\":{\"tenant\":\"true\"}}"])?;
    let policy = rendered.get("ValidatingAdmissionPolicy", "nsclass-require-class")?;
    let selector = &policy["spec"]["matchConstraints"]["namespaceSelector"];
    ensure!(selector["matchLabels"] == json!({ "tenant": "true" }), "{selector}");
    ensure!(selector["matchExpressions"][0]["operator"] == "NotIn", "{selector}");
    Ok(())
}

#[test]
fn c67_pods_wait_only_in_the_scope_of_the_release() -> Result<()> {
    let scope = "scope.namespaceSelector={\"matchLabels\":{\"tenant\":\"true\"}}";
    let rendered = Rendered::with(&["policies.protectFirst=\"Enforce\"", scope])?;
    let policy = rendered.get("ValidatingAdmissionPolicy", "nsclass-protect-first")?;
    let selector = &policy["spec"]["matchConstraints"]["namespaceSelector"];
    ensure!(selector["matchLabels"] == json!({ "tenant": "true" }), "{selector}");
    ensure!(selector["matchExpressions"][0] == json!({ "key": "nsclass.io/name", "operator": "Exists" }), "{selector}");
    ensure!(settings(&rendered)?.config.controller.mark_protected, "namespaces are not marked");

    let by_default = Rendered::with(&[scope])?;
    let policy = by_default.get("ValidatingAdmissionPolicy", "nsclass-protect-new")?;
    ensure!(policy["spec"]["matchConstraints"]["namespaceSelector"] == *selector, "{policy}");
    let controller = settings(&by_default)?.config.controller;
    ensure!(controller.mark_protected && controller.mark_only_new && !controller.guardrails_first, "{controller:?}");

    let rendered = Rendered::with(&["policies.protectFirst=\"Mark\""])?;
    let controller = settings(&rendered)?.config.controller;
    ensure!(controller.mark_protected && !controller.mark_only_new, "{controller:?}");
    ensure!(rendered.names().iter().all(|name| !name.contains("/nsclass-protect-")), "{:?}", rendered.names());
    Ok(())
}

#[test]
fn the_lock_applies_to_guardrails_and_grants_by_default() -> Result<()> {
    let rendered = Rendered::with(&[])?;
    let lock = rendered.get("ValidatingAdmissionPolicyBinding", "nsclass-lock")?;
    let rules = lock["spec"]["matchResources"]["resourceRules"].as_array().context("it applies to every kind")?;
    let locked: usize = rules.iter().filter_map(|rule| rule["resources"].as_array()).map(Vec::len).sum();
    ensure!(locked == RANKED_KINDS.len() + 1, "expected these kinds and the status of quotas: {rules:?}");
    let rendered = Rendered::with(&["policies.lock=\"All\""])?;
    let lock = rendered.get("ValidatingAdmissionPolicyBinding", "nsclass-lock")?;
    ensure!(lock["spec"] == json!({ "policyName": "nsclass-lock", "validationActions": ["Deny"] }), "{lock}");
    let rendered = Rendered::with(&["policies.lock=\"None\""])?;
    ensure!(rendered.names().iter().all(|name| !name.ends_with("/nsclass-lock")), "{:?}", rendered.names());
    Ok(())
}

#[test]
fn releases_of_two_instances_share_no_object() -> Result<()> {
    let one = Rendered::with(&[])?;
    let shared = ["instance=\"blue\"", "crds.enabled=false", "policies.enabled=false"];
    for release in [["blue", "blue-system"], ["blue", "nsclass-system"]] {
        let two = Rendered::of(release, &shared)?;
        let names: BTreeSet<String> = one.names().into_iter().collect();
        let both: Vec<String> = two.names().into_iter().filter(|name| names.contains(name)).collect();
        ensure!(both.is_empty(), "{release:?}: {both:?}");
    }
    Ok(())
}

#[test]
fn crds_are_the_generated_ones_and_are_kept_on_uninstall() -> Result<()> {
    let rendered = Rendered::with(&[])?;
    for definition in nsclass_shared::api::crds() {
        let name = definition.metadata.name.clone().unwrap_or_default();
        let object = rendered.get("CustomResourceDefinition", &name)?;
        ensure!(object["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep", "{name}");
        let spec: Value = serde_json::to_value(&definition.spec)?;
        let mut found = object["spec"].clone();
        // A schema's limits are floating-point numbers in Rust.
        whole(&mut found);
        let mut expected = spec;
        whole(&mut expected);
        ensure!(found == expected, "{name} differs");
    }
    Ok(())
}

/// Converts every number to floating point.
fn whole(value: &mut Value) {
    match value {
        Value::Number(number) => *value = json!(number.as_f64()),
        Value::Array(list) => list.iter_mut().for_each(whole),
        Value::Object(map) => map.values_mut().for_each(whole),
        _ => {}
    }
}

#[test]
fn the_committed_manifests_are_the_default_installation() -> Result<()> {
    let committed = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/manifests.yaml"))?;
    let committed = Rendered::parse(&committed)?;
    let rendered = Rendered::parse(&helm()?.manifests()?)?;
    let (namespace, rest) = committed.all().split_first().context("it is empty")?;
    ensure!(title(namespace) == "Namespace /nsclass-system", "{namespace}");
    ensure!(rest == rendered.all(), "deploy/manifests.yaml is not up to date; run `cargo generate`");
    Ok(())
}

#[test]
fn the_chart_and_the_operator_have_the_same_version() -> Result<()> {
    let chart: Value = serde_saphyr::from_str(&fs::read_to_string(chart_file("Chart.yaml"))?)?;
    for field in ["version", "appVersion"] {
        ensure!(chart[field] == env!("CARGO_PKG_VERSION"), "{field} is {}", chart[field]);
    }
    Ok(())
}

#[test]
fn the_schema_and_the_default_values_have_the_same_keys() -> Result<()> {
    let values: Value = serde_saphyr::from_str(&fs::read_to_string(chart_file("values.yaml"))?)?;
    let schema: Value = serde_json::from_str(&fs::read_to_string(chart_file("values.schema.json"))?)?;
    let mut paths = BTreeSet::new();
    let mut known = BTreeSet::new();
    list_values(&values, &schema, "", &mut paths);
    list_schema(&schema, "", &mut known);
    known.remove("/global");
    // The schema accepts only a stored `git: null`, which has no default.
    known.remove("/git");
    let optional =
        |path: &String| path.starts_with("/certificates/certManager/issuerRef/") || path.contains("/resources/");
    known.retain(|path| !optional(path));
    paths.retain(|path| !optional(path));
    let missing: Vec<_> = known.symmetric_difference(&paths).collect();
    ensure!(missing.is_empty(), "only in the values or only in the schema: {missing:?}");
    Ok(())
}

/// The paths of all values that the schema describes.
fn list_values(values: &Value, schema: &Value, path: &str, into: &mut BTreeSet<String>) {
    for (key, value) in values.as_object().into_iter().flatten() {
        let path = format!("{path}/{key}");
        let below = &schema["properties"][key];
        if below["properties"].is_object() && value.is_object() {
            list_values(value, below, &path, into);
        }
        into.insert(path);
    }
}

fn list_schema(schema: &Value, path: &str, into: &mut BTreeSet<String>) {
    for (key, below) in schema["properties"].as_object().into_iter().flatten() {
        let path = format!("{path}/{key}");
        // Optional values have no default in the list.
        if below["type"] == "object" {
            list_schema(below, &path, into);
        }
        into.insert(path);
    }
}
