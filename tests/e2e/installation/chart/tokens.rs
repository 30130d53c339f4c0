//! The table "If a token is stolen" of `docs/reference/tokens.md`, on a real API server.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{
    admissionregistration::v1::ValidatingWebhookConfiguration, apps::v1::ControllerRevision,
    authorization::v1::SelfSubjectAccessReview, coordination::v1::Lease,
};
use kube::{
    Api, Client,
    api::{DeleteParams, PostParams},
};
use nsclass_shared::licence::SigningKey;
use nsclass_testkit::{
    ControlPlane, Identity, eventually,
    helm::{Helm, RELEASE},
    until_rule_denies,
};
use serde_json::{Value, from_value, json};

use super::{installed::helm, rights::install_hook_rights, stage::Rendered};

const KINDS: &str = r#"rbac.kinds=[{ "apiGroups": [""], "resources": ["resourcequotas"] }]"#;
const WITH_WRITER: &str = r#"writeback={ "enabled": true, "deployment": { "enabled": true } }"#;
const DRY: PostParams = PostParams { dry_run: true, field_manager: None };

/// A row of the table. A right is `VERBS RESOURCE[/SUBRESOURCE][.GROUP] [NAMESPACE [NAME]]`, where `home` is the operator's namespace.
struct Row {
    title: &'static str,
    account: &'static str,
    /// Whether it needs the values that widen the controller's rights. Without them, it may do none of this.
    is_optional: bool,
    may: &'static [&'static str],
    may_not: &'static [&'static str],
}

const fn optional(title: &'static str, may: &'static [&'static str]) -> Row {
    Row { title, account: "controller", is_optional: true, may, may_not: &[] }
}

const ROWS: &[Row] = &[
    Row {
        title: "controller",
        account: "controller",
        is_optional: false,
        may: &[
            "create,get,patch,delete resourcequotas",
            "list clusterroles.rbac.authorization.k8s.io",
            "create events.events.k8s.io",
            "patch namespaceclasses.nsclass.io",
            "update namespaceclassbindings.nsclass.io",
            "patch namespaces",
            "create,delete namespaceclassrevisions.nsclass.io home",
            "create configmaps home",
        ],
        may_not: &[
            "get,list secrets pay",
            "create pods pay",
            "create mutatingwebhookconfigurations.admissionregistration.k8s.io",
        ],
    },
    Row {
        title: "with `certificates.source: BuiltIn`",
        account: "controller",
        is_optional: false,
        may: &[
            "create secrets home",
            "get secrets home nsclass-webhook-ca",
            "create validatingwebhookconfigurations.admissionregistration.k8s.io",
        ],
        may_not: &["update,patch,delete validatingadmissionpolicybindings.admissionregistration.k8s.io"],
    },
    Row {
        title: "with `writeback.enabled`",
        account: "controller",
        is_optional: false,
        may: &["create secrets home", "get secrets home nsclass-agreed-default"],
        may_not: &[
            "list secrets home",
            "get secrets pay git",
            "patch leases.coordination.k8s.io home nsclass-writeback-default",
        ],
    },
    optional("with `gate.mode` other than `None`", &["list secrets home"]),
    optional("with `claims.enabled`", &["use namespaceclasses.nsclass.io", "create,delete namespaces"]),
    optional("with `rbac.grants`", &["create,escalate,bind clusterroles.rbac.authorization.k8s.io"]),
    Row {
        title: "writer",
        account: "writeback",
        is_optional: false,
        may: &[
            "list namespaces",
            "list horizontalpodautoscalers.autoscaling",
            "list gitproviders.nsclass.io",
            "list controllerrevisions.apps home",
            "get secrets home nsclass-agreed-default",
            "patch gittargets/status.nsclass.io",
            "create events.events.k8s.io",
            "create subjectaccessreviews.authorization.k8s.io",
        ],
        may_not: &[
            "create,update,patch,delete,use namespaceclasses.nsclass.io",
            "patch namespaceclasses/status.nsclass.io",
            "create,update,patch,delete,manage namespaceclassbindings.nsclass.io",
            "create,update,patch,delete namespaces",
            "create,update,patch,delete resourcequotas pay",
            "create rolebindings.rbac.authorization.k8s.io pay",
            "get,list,watch secrets pay",
            "create,list,watch secrets home",
            "get secrets home nsclass-webhook-ca",
            "get secrets home nsclass-webhook-tls",
            "create serviceaccounts/token home",
            "create pods home",
            "update,patch,deletecollection controllerrevisions.apps home",
            "get,list,create,patch,delete namespaceclassrevisions.nsclass.io home",
            "update,patch,delete leases.coordination.k8s.io home nsclass-controller-default",
        ],
    },
    Row {
        title: "webhook",
        account: "webhook",
        is_optional: false,
        may: &[
            "list namespaces",
            "list clusterroles.rbac.authorization.k8s.io",
            "list namespaceclasses.nsclass.io",
            "list namespaceclassrevisions.nsclass.io home",
            "create subjectaccessreviews.authorization.k8s.io",
        ],
        may_not: &[
            "patch namespaces",
            "patch namespaceclasses.nsclass.io",
            "get secrets home nsclass-webhook-ca",
            "create namespaceclassrevisions.nsclass.io home",
        ],
    },
    Row {
        title: "hook jobs (they exist only while Helm runs them)",
        account: "hooks",
        is_optional: false,
        may: &[
            "patch namespaces",
            "patch namespaceclasses.nsclass.io",
            "patch namespaceclassbindings.nsclass.io",
            "patch leases.coordination.k8s.io home nsclass-controller-default",
            "get,delete secrets home nsclass-webhook-ca",
            "delete validatingwebhookconfigurations.admissionregistration.k8s.io home nsclass-default",
        ],
        may_not: &[
            "get secrets home nsclass-webhook-tls",
            "list secrets home",
            "create validatingwebhookconfigurations.admissionregistration.k8s.io",
        ],
    },
];

async fn as_account(cp: &ControlPlane, account: &str) -> Result<Client> {
    Ok(cp.client(&cp.service_account(RELEASE[1], &format!("nsclass-{account}")).await?))
}

async fn ensure_rights(cp: &ControlPlane, row: &Row, rights: &[&str], expected: bool) -> Result<()> {
    let reviews = Api::<SelfSubjectAccessReview>::all(as_account(cp, row.account).await?);
    for right in rights {
        let mut words = right.split(' ').map(|word| if word == "home" { RELEASE[1] } else { word });
        let [verbs, resource, namespace, name] = std::array::from_fn(|_| words.next().unwrap_or_default());
        let (resource, group) = resource.split_once('.').unwrap_or((resource, ""));
        let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
        for verb in verbs.split(',') {
            let asked = json!({ "verb": verb, "group": group, "resource": resource, "subresource": subresource, "namespace": namespace, "name": name });
            let review = from_value(json!({ "spec": { "resourceAttributes": asked } }))?;
            eventually(format!("{}: {asked} is {expected}", row.title), async || {
                ensure!(
                    reviews.create(&PostParams::default(), &review).await?.status.context("no status")?.allowed
                        == expected
                );
                Ok(())
            })
            .await?;
        }
    }
    Ok(())
}

/// The controller can register a webhook at the address `ours` for our kinds and for warnings about namespaces, and no other.
async fn registers_only(cp: &ControlPlane, ours: &Value, others: &[&Value]) -> Result<()> {
    let api = Api::<ValidatingWebhookConfiguration>::all(as_account(cp, "controller").await?);
    let configuration = |name: &str, address: &Value, groups: &[&str]| {
        let rule =
            json!({ "apiGroups": groups, "apiVersions": ["*"], "operations": ["CREATE"], "resources": ["secrets"] });
        let hook = json!({ "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "clientConfig": address, "rules": [rule] });
        from_value::<ValidatingWebhookConfiguration>(json!({ "metadata": { "name": name }, "webhooks": [hook] }))
    };
    let (name, group) = ("nsclass-default", ["nsclass.io"]);
    let (own, second) = (configuration(name, ours, &group)?, configuration("other", ours, &group)?);
    until_rule_denies("only the webhook configuration", async || api.create(&DRY, &second).await).await?;
    let stored =
        eventually("its own is accepted", async || Ok(api.create(&PostParams::default(), &own).await?)).await?;
    let wider = [configuration(name, ours, &["nsclass.io", ""]), configuration(name, ours, &["*"])];
    for wrong in wider.into_iter().chain(others.iter().map(|address| configuration(name, address, &group))) {
        let wrong = ValidatingWebhookConfiguration { webhooks: wrong?.webhooks, ..stored.clone() };
        until_rule_denies("the controller registers", async || api.replace(name, &DRY, &wrong).await).await?;
    }
    let mut warns = json!(stored);
    let hook = &mut warns["webhooks"][0];
    (hook["failurePolicy"], hook["timeoutSeconds"]) = (json!("Ignore"), json!(1));
    hook["rules"][0] = json!({ "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["namespaces"] });
    api.replace(name, &DRY, &from_value(warns.clone())?).await?;
    for (field, value) in [
        ("/failurePolicy", json!("Fail")),
        ("/timeoutSeconds", json!(2)),
        ("/rules/0/apiGroups", json!(["*"])),
        ("/rules/0/resources", json!(["namespaces", "secrets"])),
        ("/rules/0/operations", json!(["CREATE", "UPDATE", "DELETE"])),
    ] {
        let mut wrong = warns.clone();
        *wrong["webhooks"][0].pointer_mut(field).context(field)? = value;
        let wrong = from_value(wrong)?;
        until_rule_denies("the controller registers", async || api.replace(name, &DRY, &wrong).await).await?;
    }
    Api::<ValidatingWebhookConfiguration>::all(cp.admin()).delete(name, &DeleteParams::default()).await?;
    Ok(())
}

async fn writer_is_confined(cp: &ControlPlane) -> Result<()> {
    let (client, refusal) = (as_account(cp, "writeback").await?, "only its own Lease and its agreed states");
    let revisions = Api::<ControllerRevision>::namespaced(client.clone(), RELEASE[1]);
    let revision = |name: &str, labels: Value| {
        from_value(json!({ "metadata": { "name": name, "labels": labels }, "revision": 1, "data": { "a": 1 } }))
    };
    let agreed = "nsclass-agreed-default-00000000-0000-0000-0000-000000000000-1";
    let of_class = revision("std-0123abcd", json!({}))?;
    for wrong in [&of_class, &revision(agreed, json!({ "nsclass.io/revision-of": "std" }))?] {
        until_rule_denies(refusal, async || revisions.create(&DRY, wrong).await).await?;
    }
    Api::<ControllerRevision>::namespaced(cp.admin(), RELEASE[1]).create(&PostParams::default(), &of_class).await?;
    until_rule_denies(refusal, async || revisions.delete("std-0123abcd", &DeleteParams::default()).await).await?;
    revisions.create(&PostParams::default(), &revision(agreed, json!({}))?).await?;
    revisions.delete(agreed, &DeleteParams::default()).await?;
    let (leases, lease) = (
        Api::<Lease>::namespaced(client, RELEASE[1]),
        from_value(json!({ "metadata": { "name": "nsclass-controller-blue" } }))?,
    );
    until_rule_denies(refusal, async || leases.create(&DRY, &lease).await).await.map(drop)
}

#[tokio::test]
async fn a28_f68_each_account_can_do_what_the_guide_says_and_not_more() -> Result<()> {
    let (_, table) = include_str!("../../../../docs/reference/tokens.md")
        .split_once("## If a token is stolen")
        .context("no table")?;
    let titles: Vec<&str> =
        table.lines().filter_map(|line| line.strip_prefix("| ")?.split(" |").next()).skip(2).collect();
    assert_eq!(titles, ROWS.iter().map(|row| row.title).collect::<Vec<_>>());

    let cp = ControlPlane::exclusive_without_crds().await?;
    let admin = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
    helm(&admin, &["install"], RELEASE, &[KINDS, WITH_WRITER])?;
    install_hook_rights(&cp, &Rendered::with(&[])?).await?;
    for row in ROWS {
        ensure_rights(&cp, row, row.may, !row.is_optional).await?;
        ensure_rights(&cp, row, row.may_not, false).await?;
    }
    writer_is_confined(&cp).await?;
    let service = |namespace: &str, name: &str| json!({ "service": { "namespace": namespace, "name": name } });
    let (own, url) = (service(RELEASE[1], "nsclass-webhook"), json!({ "url": "https://127.0.0.1:9/admit" }));
    registers_only(&cp, &own, &[&url, &service("pay", "nsclass-webhook"), &service(RELEASE[1], "other")]).await?;

    let gate = format!(r#"gate={{ "mode": "Hybrid", "publicKeys": ["{}"] }}"#, SigningKey::generate()?.public());
    let wide = ["claims.enabled=true", "rbac.grants=true", &gate, r#"webhook.url="https://127.0.0.1:9""#];
    helm(&admin, &["upgrade", "--reset-values"], RELEASE, &wide)?;
    for row in ROWS.iter().filter(|row| row.is_optional) {
        ensure_rights(&cp, row, row.may, true).await?;
    }
    registers_only(&cp, &url, &[&own, &json!({ "url": "https://127.0.0.1:99/admit" })]).await
}
