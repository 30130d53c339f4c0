//! The CA rotates under load, with invalid certificates in between (fault 16); requests while all replicas are down (admission.md A15).

use std::{
    fs,
    net::SocketAddr,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use nsclass_certs::{authority::Authority, bundle, pair::Pair};
use nsclass_testkit::eventually;
use serde_json::{Value, json};
use tokio::task::JoinHandle;

use crate::certificates::{
    replica::Replica,
    stage::{Stage, metric},
};

const HOST: &str = "127.0.0.1";
const ROTATED: &str = "nsclass_certificate_steps_total{step=\"promote\"}";
const MINUTE: SignedDuration = SignedDuration::from_mins(1);

/// The template of `deploy/`, with a URL instead of a Service.
fn shipped(address: SocketAddr) -> Result<Value> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/webhook-configuration.yaml");
    let mut template: Value = serde_saphyr::from_str(&fs::read_to_string(file)?)?;
    let client = &mut template["webhooks"][0]["clientConfig"];
    let path = client["service"]["path"].as_str().context("no path")?.to_owned();
    *client = json!({ "url": format!("https://{address}{path}") });
    Ok(template)
}

fn classes(stage: &Stage) -> Api<DynamicObject> {
    let gvk = GroupVersionKind::gvk("nsclass.io", "v1alpha1", "NamespaceClass");
    Api::all_with(stage.cp.admin(), &ApiResource::from_gvk_with_plural(&gvk, "namespaceclasses"))
}

fn class(name: &str, data: &str) -> Value {
    let item = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" }, "data": { "k": data } });
    json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name },
        "spec": { "resources": [item] } })
}

async fn write_class(stage: &Stage, name: &str, data: &str) -> kube::Result<DynamicObject> {
    let params = PatchParams::apply("test-admin").force();
    classes(stage).patch(name, &params, &Patch::Apply(class(name, data))).await
}

/// Writes classes, and performs TLS handshakes with both replicas as a client that trusts the published bundle.
struct Load {
    stop: Arc<AtomicBool>,
    rounds: Arc<AtomicUsize>,
    task: JoinHandle<Result<()>>,
}

impl Load {
    fn start(stage: Arc<Stage>, replicas: Arc<[Replica; 2]>) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let rounds = Arc::new(AtomicUsize::new(0));
        let task = tokio::spawn(Self::run(stage, replicas, Arc::clone(&stop), Arc::clone(&rounds)));
        Self { stop, rounds, task }
    }

    async fn run(
        stage: Arc<Stage>,
        replicas: Arc<[Replica; 2]>,
        stop: Arc<AtomicBool>,
        rounds: Arc<AtomicUsize>,
    ) -> Result<()> {
        while !stop.load(Ordering::SeqCst) {
            let round = rounds.fetch_add(1, Ordering::SeqCst);
            write_class(&stage, "fault16", &round.to_string()).await.with_context(|| format!("write {round}"))?;
            for replica in replicas.iter() {
                let trusted = bundle::certificates(&stage.bundle("nsclass").await?)?;
                replica
                    .handshake(&trusted)
                    .await
                    .with_context(|| format!("handshake {round} with {}", replica.address))?;
            }
        }
        Ok(())
    }

    /// Goes on for 20 rounds, and to more than 50 in all. Fails if any write or handshake has failed.
    async fn finish(self) -> Result<()> {
        let rounds_so_far = || self.rounds.load(Ordering::SeqCst);
        let last_round = rounds_so_far().max(30) + 20;
        eventually("more load with only the new CA", async || {
            ensure!(rounds_so_far() > last_round || self.task.is_finished(), "{}", rounds_so_far());
            Ok(())
        })
        .await?;

        self.stop.store(true, Ordering::SeqCst);
        self.task.await??;
        ensure!(rounds_so_far() > 50, "too little load: {}", rounds_so_far());
        Ok(())
    }
}

#[tokio::test]
async fn fault16_no_handshake_fails_while_the_ca_rotates_and_certificates_are_damaged() -> Result<()> {
    // The CA is 41 minutes old. The slow replica sees each new certificate two seconds late.
    let stage = Arc::new(Stage::open("fault16").await?);
    let old_ca = Authority::make(Timestamp::now() - MINUTE * 41, MINUTE * 600)?;
    stage.put("nsclass-webhook-ca", &[("current.crt", &old_ca.certificate), ("current.key", &old_ca.key)]).await?;
    let fast = Replica::start(&stage, "fault16-fast", Duration::from_millis(200)).await?;
    let slow = Replica::start(&stage, "fault16-slow", Duration::from_secs(2)).await?;
    stage.template(&shipped(fast.address)?).await?;
    let replicas = Arc::new([fast, slow]);

    let operator = stage.operator("fault16", &config_with_ca_for(10, &replicas)).await?;
    stage.in_order("nsclass").await?;
    for replica in replicas.iter() {
        replica.ready().await?;
    }
    eventually("the API server applies the configuration", async || Ok(write_class(&stage, "fault16", "first").await?))
        .await?;
    let load = Load::start(Arc::clone(&stage), Arc::clone(&replicas));

    damage_the_certificate(&stage, &replicas, &Authority::read(&old_ca.certificate, &old_ca.key)?).await?;

    // If a CA lasts only an hour, two thirds of this one are over, so it is replaced.
    operator.reconfigure(&stage.config("fault16", &config_with_ca_for(1, &replicas)))?;
    metric(&operator, ROTATED, |value| value > 0.5).await?;
    let trusted = stage.in_order("nsclass").await?;
    ensure!(trusted != bundle::trusted(old_ca.certificate.as_bytes()), "the old CA is still trusted");
    load.finish().await?;

    with_all_replicas_down(&stage, replicas, operator).await
}

fn config_with_ca_for(hours: u32, [first, second]: &[Replica; 2]) -> String {
    let replicas = format!("replicas: ['{}', '{}']", first.address, second.address);
    let times = format!("authoritySeconds: {}, servingSeconds: 1200, settleSeconds: 4", hours * 3600);
    format!("certificates: {{ extraNames: ['{HOST}'], {replicas}, {times} }}")
}

/// Replicas do not serve an invalid certificate, and the leader replaces it in the `Secret`.
async fn damage_the_certificate(stage: &Stage, replicas: &[Replica; 2], authority: &Authority) -> Result<()> {
    struct Damage<'a> {
        name: &'a str,
        certificate: &'a str,
        key: &'a str,
    }
    let names = ["nsclass-webhook.ops-fault16.svc".to_owned(), HOST.to_owned()];
    let expired = authority.issue(&names, Timestamp::now() - MINUTE * 20, MINUTE)?;
    let valid = authority.issue(&names, Timestamp::now(), MINUTE)?;

    for Damage { name, certificate, key } in [
        Damage { name: "expired", certificate: &expired.certificate, key: &expired.key },
        Damage { name: "another-key", certificate: &valid.certificate, key: &expired.key },
        Damage { name: "cut-off", certificate: &valid.certificate[..300], key: &valid.key },
    ] {
        let files = [("tls.crt", certificate), ("tls.key", key)];
        for replica in replicas {
            replica.refuses(stage, name, &files).await?;
        }

        stage.put("nsclass-webhook-tls", &files).await?;
        eventually("the leader issues a valid certificate", async || {
            let chain = stage.file("nsclass-webhook-tls", "tls.crt").await?;
            let key = stage.file("nsclass-webhook-tls", "tls.key").await?;
            Pair::parse(&chain, &key, Timestamp::now())?;
            Ok(())
        })
        .await?;
    }

    for replica in replicas {
        replica.is_up_to_date(stage).await?;
    }
    Ok(())
}

/// Without a webhook, only the spec of classes cannot be written; when the replicas return, this works again.
async fn with_all_replicas_down(
    stage: &Stage,
    replicas: Arc<[Replica; 2]>,
    operator: nsclass_testkit::Operator,
) -> Result<()> {
    drop(replicas);
    eventually("the spec of a class cannot be written", async || {
        ensure!(write_class(stage, "fault16", "down").await.is_err(), "it was");
        Ok(())
    })
    .await?;

    // Its metadata can still be written.
    let labels = json!({ "metadata": { "labels": { "team": "x" }, "finalizers": ["nsclass.io/finalizer"] } });
    classes(stage).patch("fault16", &PatchParams::default(), &Patch::Merge(labels)).await?;
    let released = json!({ "metadata": { "finalizers": null } });
    classes(stage).patch("fault16", &PatchParams::default(), &Patch::Merge(released)).await?;

    // The operator's own objects can be written, also after a restart.
    drop(operator);
    stage.secrets().delete("nsclass-webhook-tls", &kube::api::DeleteParams::default()).await?;
    let again = stage.operator("fault16-again", "certificates: { extraNames: ['127.0.0.1'] }").await?;
    stage.in_order("nsclass").await?;

    let back = Replica::start(stage, "fault16-back", Duration::from_millis(200)).await?;
    stage.template(&shipped(back.address)?).await?;
    eventually("the spec of a class can be written", async || {
        write_class(stage, "fault16", "up").await?;
        Ok(())
    })
    .await?;
    again.program().terminate().await?;
    Ok(())
}
