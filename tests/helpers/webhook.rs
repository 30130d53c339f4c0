//! The fixture: a control plane and a webhook for all tests, and a world and a webhook configuration for each.

use std::{ops::Deref, sync::Arc};

use anyhow::{Context, Result, bail};
use kube::{
    Api,
    api::{DynamicObject, ListParams, PostParams},
    core::Status,
};
pub(crate) use nsclass_testkit::says;
use nsclass_testkit::{
    ControlPlane, World, eventually,
    webhook::{ServingFiles, Webhook, ask_about_classes},
};
use serde_json::{Value, json};

/// A test's world on the shared control plane.
pub(crate) struct Stage {
    pub(crate) cp: &'static ControlPlane,
    pub(crate) webhook: Arc<Webhook>,
    files: Arc<ServingFiles>,
    prefix: String,
    world: World,
}

impl Deref for Stage {
    type Target = World;

    fn deref(&self) -> &World {
        &self.world
    }
}

impl Stage {
    /// A world without a webhook configuration.
    pub(crate) async fn unasked(prefix: &str) -> Result<Self> {
        let (cp, webhook, files) = Webhook::shared().await?;
        Ok(Self { cp, webhook, files, prefix: format!("{prefix}-"), world: World::new(cp, prefix) })
    }

    /// A world whose classes are validated by the webhook.
    pub(crate) async fn open(prefix: &str) -> Result<Self> {
        let stage = Self::unasked(prefix).await?;
        stage.ask().await?;
        Ok(stage)
    }

    pub(crate) async fn ask(&self) -> Result<()> {
        ask_about_classes(self.cp, &self.prefix, self.webhook.address(), self.files.ca()).await
    }

    /// A class of this world.
    pub(crate) fn new_class(&self, short: &str, items: &[Value]) -> Result<DynamicObject> {
        Ok(serde_json::from_value(json!({
            "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": self.name(short) },
            "spec": { "resources": items },
        }))?)
    }

    /// Creates a class; returns the server's response.
    pub(crate) async fn create(&self, short: &str, items: &[Value]) -> Result<kube::Result<DynamicObject>> {
        Ok(self.classes().create(&PostParams::default(), &self.new_class(short, items)?).await)
    }

    /// Creates a class that a webhook must deny; returns the denial.
    pub(crate) async fn refused(&self, short: &str, items: &[Value]) -> Result<Status> {
        denied(self.create(short, items).await?)
    }
}

/// The API of classes for a user who may do everything with classes and nothing else.
pub(crate) async fn classes_of_author(cp: &ControlPlane, user: &str) -> Result<Api<DynamicObject>> {
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": { "name": user },
        "rules": [{ "apiGroups": ["nsclass.io"], "resources": ["namespaceclasses"], "verbs": ["*"] }],
    });
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": { "name": user },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": user },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user }],
    });
    for object in [role, binding] {
        cp.apply_yaml(&object.to_string()).await?;
    }
    let classes = World::on(cp.impersonate(user, &[]), "").classes();
    eventually("the author may read classes", async || Ok(classes.list(&ListParams::default().limit(1)).await?))
        .await?;
    Ok(classes)
}

/// The API of classes for the garbage collector, which deletes objects whose owners do not exist.
pub(crate) fn classes_of_collector(cp: &ControlPlane) -> Api<DynamicObject> {
    let user = "system:serviceaccount:kube-system:generic-garbage-collector";
    World::on(cp.impersonate(user, &["system:serviceaccounts"]), "").classes()
}

/// The denial by a webhook.
pub(crate) fn denied<T>(answer: kube::Result<T>) -> Result<Status> {
    match answer {
        Ok(_) => bail!("it was allowed"),
        Err(kube::Error::Api(status)) if status.message.contains("denied the request") => Ok(*status),
        Err(error) => Err(error).context("it failed for another reason"),
    }
}

pub(crate) fn config_map(name: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name } })
}
