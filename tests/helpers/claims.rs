//! The fixture of claims: a controller with the rights of the chart, and teams.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_shared::api::NamespaceClaim;
use nsclass_testkit::{
    ControlPlane, Identity, Operator, PATIENT_LEADER, Program,
    claims::{claim, home, install},
    eventually,
};
use serde_json::{Value, json};

pub(crate) const CONFIG: &str = "
claims: { enabled: true }
scope: { namespaceSelector: { matchExpressions: [{ key: outside, operator: DoesNotExist }] } }";
pub(crate) const DRY: PostParams = PostParams { dry_run: true, field_manager: None };

pub(crate) async fn shared() -> Result<(&'static ControlPlane, Arc<Operator>)> {
    let cp = ControlPlane::shared("claims").await?;
    let config = format!("{CONFIG}\ncontroller: {{ markProtected: true }}\n{PATIENT_LEADER}");
    let start = async || Operator::start_with(cp.kubeconfig("controller", &install(cp).await?)?, &config, &[]).await;
    Ok((cp, cp.once("operator", start).await?))
}

/// A home. Methods take names without its prefix.
pub(crate) struct Team<'a> {
    pub(crate) cp: &'a ControlPlane,
    pub(crate) home: &'a str,
    pub(crate) pipeline: Identity,
    /// With the rights of the pipeline.
    pub(crate) claims: Api<NamespaceClaim>,
    /// With the rights of an admin.
    pub(crate) namespaces: Api<Namespace>,
}

impl<'a> Team<'a> {
    pub(crate) async fn new(cp: &'a ControlPlane, name: &'a str, count: usize, budget: &str) -> Result<Self> {
        home(cp, name, count, budget).await?;
        let pipeline = cp.service_account(name, "ci").await?;
        let team = Self {
            cp,
            home: name,
            claims: Api::namespaced(cp.client(&pipeline), name),
            pipeline,
            namespaces: Api::all(cp.admin()),
        };
        eventually("the pipeline may claim", async || {
            team.claims.list(&ListParams::default()).await?;
            Ok(team.claims.create(&DRY, &claim(&team.name("a"), "1h")).await?)
        })
        .await?;
        Ok(team)
    }

    pub(crate) fn name(&self, short: &str) -> String {
        format!("{}--{short}", self.home)
    }

    pub(crate) async fn claim(&self, short: &str, ttl: &str) -> Result<NamespaceClaim> {
        Ok(self.claims.create(&PostParams::default(), &claim(&self.name(short), ttl)).await?)
    }

    pub(crate) async fn drop_claim(&self, short: &str) -> Result<()> {
        Ok(self.claims.delete(&self.name(short), &DeleteParams::default()).await.map(drop)?)
    }

    /// Waits until a claim has this reason, and returns the message.
    pub(crate) async fn says(&self, short: &str, reason: &str) -> Result<String> {
        eventually(format!("{} says {reason}", self.name(short)), async || {
            let claim = self.claims.get(&self.name(short)).await?;
            let ready = claim.ready().context("no condition")?;
            ensure!(ready.reason == reason, "{}: {}", ready.reason, ready.message);
            Ok(ready.message.clone())
        })
        .await
    }

    /// Its namespaces that are not being deleted.
    pub(crate) async fn alive(&self) -> Result<Vec<String>> {
        let all =
            self.namespaces.list(&ListParams::default().labels(&format!("nsclass.io/home={}", self.home))).await?;
        Ok(all
            .iter()
            .filter(|it| it.metadata.deletion_timestamp.is_none())
            .map(|it| it.name_any().replace(&self.name(""), ""))
            .collect())
    }

    /// Patches the metadata of a namespace, by its whole name.
    pub(crate) async fn set(&self, name: &str, metadata: Value) -> Result<Namespace> {
        Ok(self.namespaces.patch(name, &PatchParams::default(), &Patch::Merge(json!({ "metadata": metadata }))).await?)
    }

    /// Lets the time of a namespace run out.
    pub(crate) async fn age(&self, short: &str) -> Result<Namespace> {
        let now = format!("{:.0}", jiff::Timestamp::now());
        self.set(&self.name(short), json!({ "annotations": { "nsclass.io/expires-at": now } })).await
    }

    pub(crate) async fn nsclass(&self, line: &str, code: i32) -> Result<String> {
        let setup = Program::named("nsclass").args(line.split(' ')).args(["-n", self.home]);
        setup.env("KUBECONFIG", self.cp.kubeconfig(self.home, &self.pipeline)?).exits_with(code).await
    }
}
