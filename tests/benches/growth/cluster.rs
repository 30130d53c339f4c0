//! The commands that need a cluster. It has the chart and a controller, and no webhook.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{
    Api,
    api::{DeleteParams, ListParams},
};
use nsclass_shared::api::{NamespaceClassBinding, get_condition};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, Options,
    helm::{CHART, Helm, RELEASE, set},
    install::apply_yaml,
};
use serde_json::Value;

use crate::{
    cost::{Cost, Costs, Directory},
    shape::Shape,
};

const KINDS: &str = r#"rbac.kinds=[
    {"apiGroups":[""],"resources":["configmaps","limitranges","resourcequotas","serviceaccounts"]},
    {"apiGroups":["networking.k8s.io"],"resources":["networkpolicies"]}]"#;

/// These run when the classes have taken over the objects.
const COMMANDS: [(&str, &str); 8] = [
    ("check", "check"),
    ("rbac_check", "rbac-check"),
    ("plan", "plan -f new.yaml"),
    ("plan_check", "plan --check -f new.yaml"),
    ("rollout_status", "rollout status base"),
    ("explain", "explain team-0"),
    ("audit", "audit"),
    ("release", "release --dry-run"),
];

pub(crate) async fn measure(shape: &Shape) -> Result<Costs> {
    let cp = with_chart().await?;
    let dir = Directory::new().await?;
    let user = Identity::user("growth", &["system:masters"]);
    let kubeconfig = cp.kubeconfig("growth", &user)?;
    let run = async |arguments: &str| -> Result<Cost> {
        let start = cp.audit().mark().await?;
        let cost = dir.run(arguments, &kubeconfig, 1)?;
        Ok(Cost { requests: cp.audit().since(start).await?.by_user("growth").len(), ..cost })
    };

    let mut classes = shape.classes(0);
    for class in &mut classes {
        class["spec"]["adoption"] = "Adopt".into();
    }
    apply_all(&cp, &shape.namespaces(false)).await?;
    apply_all(&cp, &shape.objects(0)).await?;
    dir.write("adopt.yaml", &shape.file(&[classes.clone(), shape.namespaces(true)].concat()))?;
    dir.write("new.yaml", &shape.file(&shape.classes(1)))?;
    let mut costs = vec![
        ("import_live", run("import namespaces").await?),
        ("plan_adopt", run("plan --adopt -f adopt.yaml").await?),
    ];

    let _controller = Operator::start_with(cp.kubeconfig("controller", &controller(&cp).await?)?, "", &[]).await?;
    apply_all(&cp, &classes).await?;
    apply_all(&cp, &shape.namespaces(true)).await?;
    until_ready(&cp, shape.namespace_names().count()).await?;

    for (name, arguments) in COMMANDS {
        costs.push((name, run(arguments).await?));
    }
    Ok(costs)
}

pub(crate) async fn with_chart() -> Result<ControlPlane> {
    let cp = ControlPlane::start(Options::default()).await?;
    let install = ["install", RELEASE[0], CHART, "--namespace", RELEASE[1], "--create-namespace", "--no-hooks"];
    let helm = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
    helm.run(install.into_iter().chain(set(&[KINDS, "rbac.grants=true"])))?.ok()?;

    // Without its template, the controller publishes no webhook configuration.
    let config_maps = Api::<ConfigMap>::namespaced(cp.admin(), RELEASE[1]);
    for map in config_maps.list(&ListParams::default().labels("app.kubernetes.io/name=nsclass")).await? {
        if let Some(name) = map.metadata.name.filter(|name| name != "nsclass-config") {
            config_maps.delete(&name, &DeleteParams::default()).await?;
        }
    }
    Ok(cp)
}

async fn controller(cp: &ControlPlane) -> Result<Identity> {
    cp.service_account(RELEASE[1], "nsclass-controller").await
}

async fn apply_all(cp: &ControlPlane, objects: &[Value]) -> Result<()> {
    let admin = cp.admin();
    let apply = async |object: &Value| apply_yaml(&admin, &object.to_string()).await.map(drop);
    stream::iter(objects).map(&apply).buffer_unordered(16).try_collect().await
}

async fn until_ready(cp: &ControlPlane, namespaces: usize) -> Result<()> {
    let bindings = Api::<NamespaceClassBinding>::all(cp.admin());
    let is_ready = |binding: &&NamespaceClassBinding| {
        let ready = binding.status.as_ref().and_then(|status| get_condition(&status.conditions, "Ready"));
        ready.is_some_and(|ready| ready.status == "True")
    };

    let mut ready = 0;
    for _ in 0..300 {
        tokio::time::sleep(Duration::from_secs(2)).await;
        ready = bindings.list(&ListParams::default()).await?.iter().filter(is_ready).count();
        if ready == namespaces {
            break;
        }
    }
    ensure!(ready == namespaces, "only {ready} of {namespaces} namespaces are ready");
    Ok(())
}
