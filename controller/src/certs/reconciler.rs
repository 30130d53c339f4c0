//! A reconcile of the certificates and the webhook configuration. It makes at most one write.

use std::collections::BTreeSet;

use jiff::Timestamp;
use k8s_openapi::{
    ByteString,
    api::{authentication::v1::SelfSubjectReview, core::v1::ConfigMap},
};
use kube::{Api, Client, api::PostParams};
use nsclass_certs::{
    authority::Authority,
    bundle,
    fingerprint::Fingerprint,
    rotation::{Material, Policy, Published, Served, Step, Waiting, plan},
};
use nsclass_runtime::Unscoped;
use nsclass_shared::config::Config;
use serde_json::Value;
use tokio::time::Instant;

use super::{
    Handles, LONGEST_PAUSE, Next, error::CertsError, events::CertificateEvents, first::Replicas, replicas, secrets,
    secrets::Secrets,
};
use crate::{
    api::{repairs::Repairs, requests::is_definitely_absent},
    certs::webhook_configuration::{Filling, Following, Keeper, Live, Reach, Template, Wrote},
};

/// Key of the template in its `ConfigMap`.
const TEMPLATE_KEY: &str = "webhook-configuration.yaml";

/// Reconciles on the leader. Its state only saves time; after a restart, a step may happen later.
pub struct Reconciler {
    pub(super) process: Handles,
    events: CertificateEvents,
    keeper: Keeper,
    /// Decides which `namespaceSelector` to publish while the scope changes.
    following: Following,
    /// The authorities that each webhook of the configuration trusts, and since when.
    published: Option<(Vec<BTreeSet<Fingerprint>>, Timestamp)>,
    /// The name of the configuration, once the template was read.
    configuration: Option<String>,
    /// Our user name at the API server.
    own_user: Option<String>,
    /// Why the rotation last waited, so that a repeated reason is not logged again.
    waiting: Option<Waiting>,
    replicas: Replicas,
    configuration_repairs: Repairs,
    /// When a rate-limited repair of the configuration is due. The rotation of certificates continues meanwhile.
    repair_at: Option<Timestamp>,
    secret_writes: Repairs,
}

impl Reconciler {
    /// A reconciler without state.
    pub(crate) fn new(process: Handles) -> Self {
        Self {
            events: CertificateEvents::new(process.client.clone()),
            keeper: Keeper::new(process.client.clone()),
            process,
            following: Following::default(),
            published: None,
            configuration: None,
            own_user: None,
            waiting: None,
            replicas: Replicas::Missing,
            configuration_repairs: Repairs::default(),
            repair_at: None,
            secret_writes: Repairs::default(),
        }
    }

    /// The name of the webhook configuration, or `None` without a template.
    pub(crate) fn configuration(&self) -> Option<&str> {
        self.configuration.as_deref()
    }

    /// Reads the current state and takes the next step.
    ///
    /// # Errors
    /// A request failed, or the template or the authority cannot be used.
    pub(crate) async fn reconcile(&mut self, now: Timestamp) -> Result<Next, CertsError> {
        let settings = self.process.settings.load_full();
        let config = &settings.config;
        let Some(template) = template(&self.process.client, config).await? else {
            self.configuration = None;
            self.process.metrics.set_in_step(false);
            let map = format!("{}/{}", config.operator_namespace, config.certificates.template_config_map());
            self.process.report.waiting(format!(
                "there is no ConfigMap {map} with a template; install it to publish the webhook configuration"
            ));
            return Ok(Next::Sleep(now + LONGEST_PAUSE));
        };
        self.configuration = Some(template.name().to_owned());

        if self.own_user.is_none() {
            self.own_user = Some(own_user(&self.process.client).await?);
        }

        let purpose = format!("read ValidatingWebhookConfiguration {}", template.name());
        let live = self.keeper.read(template.name()).await.map_err(CertsError::request(purpose))?;
        if live.is_none() {
            // Without a configuration, no class is validated. Report that now, because the next step can fail.
            self.process.metrics.set_in_step(false);
        }

        let next = self.advance(now, config, &template, live.as_ref()).await?;
        self.replicas.report_to(live.is_some(), &self.process.report);

        let narrows_at = self.following.narrows_at(secrets::policy(&config.certificates).settle);
        let repair_at = self.repair_at.take();
        let configuration_due = narrows_at.into_iter().chain(repair_at).min();
        Ok(match (next, configuration_due) {
            (Next::Sleep(until), Some(at)) => Next::Sleep(until.min(at)),
            (next, _) => next,
        })
    }

    /// Reports an error in the log and in `/readyz`, and also in an event if it needs manual action.
    pub(crate) async fn report_error(&self, error: &CertsError) {
        let is_new = self.process.report.error(error.to_string());
        if is_new {
            let settings = self.process.settings.load_full();
            self.events.authority_failed(&settings.config.operator_namespace, error).await;
        }
    }

    /// Publishes the trusted authorities, or takes the next step of issuing and rotation.
    async fn advance(
        &mut self,
        now: Timestamp,
        config: &Config,
        template: &Template,
        live: Option<&Live>,
    ) -> Result<Next, CertsError> {
        let certificates = &config.certificates;
        let namespace = &config.operator_namespace;
        let client = self.process.client.clone();
        let secrets = Secrets::read(client.clone(), namespace, certificates).await?;
        let names = certificates.names(namespace);
        let material = secrets.material(&names);
        self.report_expiry(&secrets, &material);

        let trusted = material.trusted();
        let bundles = self.published(live, now);
        let is_in_step = !bundles.is_empty() && bundles.iter().all(|published| published.authorities == trusted);
        self.process.metrics.set_in_step(is_in_step);

        let host = names.first().map(String::as_str).unwrap_or_default();
        self.check_replicas(now, config, &material, host).await;

        let may_publish = secrets.current.is_some() && self.replicas.allow(live.is_some());
        if may_publish {
            let bundle = base64(secrets.bundle().as_bytes());
            let has_written = self.write_configuration(now, config, template, live, &bundle).await?;
            if has_written {
                return Ok(Next::Again);
            }
        }

        let served = match &secrets.next {
            Some(_) => replicas::served(&client, namespace, certificates, host).await,
            // Only the promotion of a next authority depends on this.
            None => Served::Unknown,
        };
        let policy = secrets::policy(certificates);
        let step = plan(now, &policy, &material, &bundles, &served);
        if let Step::Wait { until, reason } = step {
            let reason_before = self.waiting.replace(reason);
            if reason_before != Some(reason) {
                tracing::info!(?reason, %until, "no certificate step is due");
            }
            // Replicas can change at any time, so check soon.
            return Ok(Next::Sleep(if reason == Waiting::Replicas || !may_publish { now } else { until }));
        }

        self.take_step(now, &step, &policy, &secrets, &names).await
    }

    fn report_expiry(&self, secrets: &Secrets, material: &Material) {
        let metrics = &self.process.metrics;
        let expiry = |authority: &Authority| authority.info().not_after;
        metrics.set_expiry("authority", secrets.current.as_ref().map(expiry));
        metrics.set_expiry("next_authority", secrets.next.as_ref().map(expiry));
        metrics.set_expiry("serving", material.leaf.as_ref().map(|leaf| leaf.not_after));
    }

    /// Writes the `Secret` that a step changes, unless the `Secret`s change too often.
    async fn take_step(
        &mut self,
        now: Timestamp,
        step: &Step,
        policy: &Policy,
        secrets: &Secrets,
        dns_names: &[String],
    ) -> Result<Next, CertsError> {
        let permit = if matches!(step, Step::Publish(_)) { Ok(()) } else { self.secret_writes.take(Instant::now()) };
        if let Err(wait) = permit {
            tracing::warn!(?step, ?wait, "the Secrets of the certificates change too often; the next step waits");
            return Ok(Next::Sleep(now + wait));
        }

        tracing::info!(?step, "issuing or rotating certificates");
        let make = || Authority::make(now, policy.authority).map_err(CertsError::Make);
        let step_name = match step {
            Step::MakeAuthority => secrets.create_authority(make()?).await.map(|()| "make_authority"),
            Step::MakeNext => secrets.add_next(make()?).await.map(|()| "make_next"),
            Step::Promote => secrets.promote().await.map(|()| "promote"),
            Step::Issue(signer_id) => {
                let signer = secrets.authorities().find(|authority| authority.info().id == *signer_id);
                let Some(signer) = signer else { return Ok(Next::Sleep(now)) };
                let pair = signer.issue(dns_names, now, policy.serving).map_err(CertsError::Make)?;
                secrets.serve(pair).await.map(|()| "issue")
            }
            // The configuration was just checked. The next reconcile repairs any change since then.
            Step::Publish(_) | Step::Wait { .. } => return Ok(Next::Sleep(now)),
        }?;
        self.process.metrics.stepped(step_name);
        Ok(Next::Again)
    }

    /// Checks whether a ready replica serves the certificate, until one does.
    async fn check_replicas(&mut self, now: Timestamp, config: &Config, material: &Material, host: &str) {
        if self.replicas == Replicas::Serving {
            return;
        }

        let certificates = &config.certificates;
        let namespace = &config.operator_namespace;
        let leaf = material.leaf.as_ref();
        let is_served = match leaf {
            Some(leaf) => replicas::is_served(&self.process.client, namespace, certificates, host, leaf.id).await,
            None => false,
        };

        let issued = leaf.map(|leaf| leaf.issued).or(material.current.as_ref().map(|authority| authority.issued));
        let settle = secrets::policy(certificates).settle;
        self.replicas = Replicas::at(now, is_served, issued.unwrap_or(now), settle);
    }

    /// Writes the webhook configuration if it differs from the template. Returns whether it was written.
    async fn write_configuration(
        &mut self,
        now: Timestamp,
        config: &Config,
        template: &Template,
        live: Option<&Live>,
        bundle: &str,
    ) -> Result<bool, CertsError> {
        let wanted_reach = Reach::of(&config.scope);
        let settle = secrets::policy(&config.certificates).settle;
        let selector = wanted_reach.selector(["kube-system", &config.operator_namespace]);
        if self.following.is_new() && live.is_some_and(|live| live.selectors().any(|other| *other != selector)) {
            self.following.begin_wide(now);
        }
        let reach = self.following.publish(&wanted_reach, now, settle);

        let own_user = self.own_user.as_deref().filter(|user| user.starts_with("system:serviceaccount:"));
        let Config { instance, operator_namespace, .. } = config;
        let filling = Filling { instance, operator_namespace, own_user, reach: &reach, bundle };
        let rendered = template.render(&filling);

        let is_repair = self.keeper.needs_repair(live, &rendered);
        let permit = if is_repair { self.configuration_repairs.take(Instant::now()) } else { Ok(()) };
        if let Err(wait) = permit {
            tracing::warn!(?wait, "another client keeps changing the webhook configuration; the next repair waits");
            self.repair_at = Some(now + wait);
            return Ok(false);
        }

        let purpose = format!("write ValidatingWebhookConfiguration {}", template.name());
        let wrote = self.keeper.keep(live, &rendered).await.map_err(CertsError::request(purpose))?;
        let Some(why) = wrote else { return Ok(false) };

        self.process.metrics.wrote(why);
        tracing::info!(configuration = template.name(), why = why.as_str(), "wrote the webhook configuration");
        if why == Wrote::Repaired {
            self.events.repaired(template.name(), live.is_some()).await;
        }
        Ok(true)
    }

    /// The authorities that each webhook trusts, and since when.
    fn published(&mut self, live: Option<&Live>, now: Timestamp) -> Vec<Published> {
        let trusted: Vec<_> =
            live.map(Live::bundles).unwrap_or_default().iter().map(|pem| bundle::trusted(pem)).collect();
        let since = match &self.published {
            Some((trusted_before, since)) if *trusted_before == trusted => *since,
            _ => now,
        };
        self.published = Some((trusted.clone(), since));
        trusted.into_iter().map(|authorities| Published { authorities, since }).collect()
    }
}

async fn template(client: &Client, config: &Config) -> Result<Option<Template>, CertsError> {
    let maps: Api<ConfigMap> = Unscoped::OwnNamespace.api(client.clone(), &config.operator_namespace);
    let config_map = config.certificates.template_config_map();
    let map = match maps.get(&config_map).await {
        Ok(map) => map,
        Err(kube::Error::Api(status)) if is_definitely_absent(&status, &config_map) => return Ok(None),
        Err(error) => return Err(CertsError::request(format!("read ConfigMap {config_map}"))(error)),
    };
    let text = map.data.unwrap_or_default().remove(TEMPLATE_KEY).unwrap_or_default();
    Template::parse(&text).map(Some).map_err(|why| CertsError::Template { config_map, why })
}

/// Our user name at the API server. This needs no permission.
async fn own_user(client: &Client) -> Result<String, CertsError> {
    let reviews: Api<SelfSubjectReview> = Api::all(client.clone());
    let answer = reviews.create(&PostParams::default(), &SelfSubjectReview::default()).await;
    let answer = answer.map_err(CertsError::request("get the controller's own user name (SelfSubjectReview)"))?;
    Ok(answer.status.and_then(|status| status.user_info).and_then(|user| user.username).unwrap_or_default())
}

fn base64(bytes: &[u8]) -> String {
    match serde_json::to_value(ByteString(bytes.to_vec())) {
        Ok(Value::String(text)) => text,
        _ => String::new(),
    }
}
