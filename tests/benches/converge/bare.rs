//! The control: a loop that applies the same objects with one request each, and keeps no inventory.

use std::time::Duration;

use anyhow::{Context, Result};
use futures::{TryStreamExt, stream};
use kube::{
    Api, Client,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_reconcile::object::Desired;
use nsclass_shared::names::FIELD_MANAGER;
use nsclass_testkit::{ControlPlane, Identity, audit::Request};

use crate::{
    class::{self, Revision},
    cost::Cost,
    garbage,
    window::Window,
};

/// The concurrencies to try.
const CONCURRENCIES: [usize; 5] = [4, 8, 16, 32, 64];

/// The loop.
pub(crate) struct Bare {
    client: Client,
    pub(crate) concurrency: usize,
}

impl Bare {
    /// Creates a client with the same settings as the controller's.
    pub(crate) fn new(cp: &ControlPlane, concurrency: Option<usize>) -> Result<Self> {
        let mut config = cp.client_config(&Identity::Admin)?;
        config.default_retry = false;
        config.read_timeout = Some(Duration::from_secs(90));
        Ok(Self { client: Client::try_from(config)?, concurrency: concurrency.unwrap_or(0) })
    }

    /// Chooses the fastest concurrency, with a part of the namespaces for each; `namespaces` are names with UIDs.
    pub(crate) async fn calibrate(&mut self, cp: &ControlPlane, namespaces: &[(String, String)]) -> Result<()> {
        let portion = namespaces.len() / CONCURRENCIES.len();
        let mut best = 0.0;
        for (concurrency, portion) in CONCURRENCIES.into_iter().zip(namespaces.chunks(portion.max(1))) {
            let rate = self.send(cp, &objects(portion, 1.into())?, concurrency).await?.rate();
            eprintln!("  bare loop, {concurrency} at a time: {rate:.0} objects/s");
            if rate > best {
                (best, self.concurrency) = (rate, concurrency);
            }
        }
        Ok(())
    }

    /// Applies a revision of the class's objects to these namespaces, or only the `ConfigMap` if nothing else changes.
    pub(crate) async fn apply(
        &self,
        cp: &ControlPlane,
        namespaces: &[(String, String)],
        revision: Revision,
        garbage: f64,
    ) -> Result<Window> {
        garbage::begin_at(cp, garbage).await?;
        self.send(cp, &objects(namespaces, revision)?, self.concurrency).await
    }

    /// Applies these objects.
    pub(crate) async fn send(&self, cp: &ControlPlane, objects: &[Desired], concurrency: usize) -> Result<Window> {
        let mark = cp.audit().mark().await?;
        let pids = [cp.pids(), vec![std::process::id()]].concat();
        let before = Cost::so_far(&pids)?;
        let applies = objects.iter().map(|object| Ok::<_, anyhow::Error>(self.one(object)));
        stream::iter(applies).try_buffer_unordered(concurrency).try_collect::<Vec<()>>().await?;
        let cost = Cost::so_far(&pids)?.since(&before);
        eprintln!("  bare loop, {concurrency} at a time: {}", cost.for_each(objects.len()));
        let requests = cp.audit().since(mark).await?;
        // The controller may still be writing events.
        let is_ours = |r: &Request| !r.namespace.is_empty() && !r.agent.starts_with("nsclass-controller");
        Window::of(&requests.verb("patch").filter(is_ours), objects.len())
    }

    async fn one(&self, object: &Desired) -> Result<()> {
        let namespace = object.identity.namespace.as_deref().context("a namespace")?;
        let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), namespace, &class::resource(object));
        // With the controller's field manager, the admission policies treat both alike.
        let params = PatchParams::apply(FIELD_MANAGER).force().validation_ignore();
        api.patch(&object.identity.name, &params, &Patch::Apply(&object.manifest)).await?;
        Ok(())
    }
}

fn objects(namespaces: &[(String, String)], revision: Revision) -> Result<Vec<Desired>> {
    let items = class::items(revision);
    let rendered = namespaces.iter().map(|(name, uid)| class::rendered("bare", &items, name, uid));
    let changes = |object: &Desired| revision.one == 0 || object.identity.kind == "ConfigMap";
    Ok(rendered.collect::<Result<Vec<_>>>()?.into_iter().flatten().filter(changes).collect())
}

impl std::fmt::Display for Bare {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "bare loop, {} at a time", self.concurrency)
    }
}
