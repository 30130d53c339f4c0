//! Checks that a namespace gets the object of its class, keeps it, and loses it when it leaves the class.

use anyhow::{Context, Result};
use k8s_openapi::api::{
    core::v1::{ConfigMap, Namespace},
    rbac::v1::ClusterRole,
};
use kube::{Api, api::Patch};
use nsclass_runtime::{GetIfExists, deletion};
use nsclass_shared::{
    api::{NamespaceClassBinding, conditions, get_condition},
    class::rights::own::{AGGREGATE_LABEL, KIND_VERBS},
    names::CLASS_LABEL,
    reason::Reason,
};
use serde_json::json;

use super::{
    Outcome,
    admission::refused,
    trial::{KEY, OBJECT, Trial, creating, patching},
};
use crate::checks::{
    failure::Failure,
    wait::{Observed, until},
};

/// The policy that prevents others from changing managed objects.
const LOCK: &str = "nsclass-lock";

impl Trial<'_> {
    pub(super) async fn controller_gets_permissions(&self) -> Result<Outcome> {
        let roles: Api<ClusterRole> = Api::all(self.client.clone());
        let role = serde_json::from_value(json!({
            "metadata": { "name": self.name, "labels": { AGGREGATE_LABEL: self.command.installation.instance } },
            "rules": [{ "apiGroups": [""], "resources": ["configmaps"], "verbs": KIND_VERBS }],
        }))?;
        self.created.role.set(true);
        let created = roles.create(&creating(), &role).await;
        if refused(&created) {
            self.created.role.set(false);
        }
        created.with_context(|| format!("ClusterRole {}", self.name))?;
        Ok(Outcome::Passed("the controller has permissions for ConfigMaps while this runs".to_owned()))
    }

    pub(super) async fn namespace_becomes_ready(&self) -> Result<Outcome> {
        let namespace: Namespace = serde_json::from_value(self.namespace())?;
        self.created.namespace.set(true);
        let created = self.namespaces().create(&creating(), &namespace).await;
        if refused(&created) {
            self.created.namespace.set(false);
        }
        created.with_context(|| format!("Namespace {}", self.name))?;

        let mut last_binding = None;
        let ready = until(self.timeout(), async || {
            last_binding =
                self.bindings().get_if_exists(&self.name).await.context("cannot get its NamespaceClassBinding")?;
            let Some(binding) = &last_binding else { return Ok(Err("it has no binding".to_owned())) };
            if let Some(error) = self.missing_right(binding) {
                return Err(error);
            }
            Ok(readiness(binding))
        });
        if let Err(problem) = ready.await? {
            let what =
                format!("namespace {} is not ready after {} s: {problem}", self.name, self.command.timeout.as_secs());
            return Err(Failure::error(what, self.remedy(last_binding.as_ref())));
        }

        match self.data().await? {
            Ok(()) => Ok(Outcome::Passed(format!("namespace {} is ready and has its ConfigMap", self.name))),
            Err(problem) => Err(Failure::error(
                format!("namespace {} is reported as ready, but {problem}", self.name),
                "this is a bug in the operator; please report it with the controller's log",
            )),
        }
    }

    pub(super) async fn change_is_reverted(&self) -> Result<Outcome> {
        let patch = Patch::Merge(json!({ "data": { KEY: "changed by hand" } }));
        let params = patching();
        if let Some(locked) = locked(self.maps().patch(OBJECT, &params, &patch).await)? {
            return Ok(locked);
        }
        match until(self.timeout(), async || self.data().await).await? {
            Ok(()) => Ok(Outcome::Passed("a manual change is reverted".to_owned())),
            Err(problem) => Err(self.not_repaired("changed", &problem)),
        }
    }

    pub(super) async fn deleted_object_is_recreated(&self) -> Result<Outcome> {
        if let Some(locked) = locked(self.maps().delete(OBJECT, &deletion::of_own_object()).await)? {
            return Ok(locked);
        }
        match until(self.timeout(), async || self.data().await).await? {
            Ok(()) => Ok(Outcome::Passed("a manually deleted object is created again".to_owned())),
            Err(problem) => Err(self.not_repaired("deleted", &problem)),
        }
    }

    pub(super) async fn leaving_deletes_the_object(&self) -> Result<Outcome> {
        let patch = Patch::Merge(json!({ "metadata": { "labels": { CLASS_LABEL: null } } }));
        let params = patching();
        self.namespaces()
            .patch(&self.name, &params, &patch)
            .await
            .with_context(|| format!("Namespace {}", self.name))?;

        let removal = until(self.timeout(), async || {
            if self.maps().get_if_exists(OBJECT).await.context("cannot get its ConfigMap")?.is_some() {
                return Ok(Err("its ConfigMap still exists".to_owned()));
            }
            let binding =
                self.bindings().get_if_exists(&self.name).await.context("cannot get its NamespaceClassBinding")?;
            Ok(binding.map_or(Ok(()), |binding| Err(format!("its binding still exists: {}", ready_message(&binding)))))
        });

        match removal.await? {
            Ok(()) => Ok(Outcome::Passed("a namespace that leaves its class loses its ConfigMap".to_owned())),
            Err(problem) => Err(Failure::error(
                format!(
                    "namespace {} left its class, but after {} s {problem}",
                    self.name,
                    self.command.timeout.as_secs()
                ),
                "fix what this message reports; the controller's log has more",
            )),
        }
    }

    /// Whether the `ConfigMap` is as the class defines it.
    async fn data(&self) -> Result<Observed<()>> {
        let map =
            self.maps().get_if_exists(OBJECT).await.with_context(|| format!("ConfigMap {}/{OBJECT}", self.name))?;
        let Some(map) = map else { return Ok(Err("its ConfigMap does not exist".to_owned())) };
        Ok(as_rendered(&map, &self.name))
    }

    fn not_repaired(&self, what: &str, problem: &str) -> anyhow::Error {
        Failure::error(
            format!("the ConfigMap was {what} manually, but after {} s {problem}", self.command.timeout.as_secs()),
            format!(
                "kubectl describe namespaceclassbinding {} shows the reason; the controller also needs the verbs list and watch for \
                 configmaps, and its log shows watches that fail",
                self.name
            ),
        )
    }

    /// An error if the controller lacks permissions, because waiting would not help.
    fn missing_right(&self, binding: &NamespaceClassBinding) -> Option<anyhow::Error> {
        let ready = get_condition(&binding.status.as_ref()?.conditions, conditions::READY)?;
        let is_missing = ready.reason == Reason::Forbidden.as_str() && !self.command.grant;
        is_missing.then(|| {
            Failure::error(
                format!("the controller cannot create ConfigMaps: {}", ready.message.trim_end_matches('.')),
                "run this with --grant, which grants the permissions while it runs; for your own classes, nsclass rbac-check shows \
                 what is missing, and the value rbac.kinds of the chart grants it",
            )
        })
    }

    /// How to fix a namespace that does not become ready.
    fn remedy(&self, binding: Option<&NamespaceClassBinding>) -> String {
        let instance = &self.command.installation.instance;
        let Some(binding) = binding else {
            return format!(
                "make the scope of instance {instance} include the namespace, with --label KEY=VALUE for a selector, or --name NAME \
                 for a list; /debug/scope?namespace={} of a controller shows its verdict",
                self.name
            );
        };
        if binding.spec.instance != *instance {
            return format!(
                "instance {} manages this namespace; test that instance with --instance",
                binding.spec.instance
            );
        }
        let ready = binding.status.as_ref().and_then(|status| get_condition(&status.conditions, conditions::READY));
        let failed = ready.filter(|ready| ready.status == "False");
        let remedy = failed.and_then(|failed| Some(Reason::named(&failed.reason)?.remedy_in(&failed.message)));
        remedy.unwrap_or("wait longer with --timeout, or see the controller's log").to_owned()
    }
}

/// Whether a binding is ready. If not, returns the reason.
fn readiness(binding: &NamespaceClassBinding) -> Observed<()> {
    let ready = binding.status.as_ref().and_then(|status| get_condition(&status.conditions, conditions::READY));
    if ready.is_some_and(|ready| ready.status == "True") { Ok(()) } else { Err(ready_message(binding)) }
}

/// The reason and the message of a binding's condition `Ready`.
fn ready_message(binding: &NamespaceClassBinding) -> String {
    let ready = binding.status.as_ref().and_then(|status| get_condition(&status.conditions, conditions::READY));
    ready.map_or_else(
        || "its binding has no status yet".to_owned(),
        |ready| format!("{}: {}", ready.reason, ready.message.trim_end_matches('.')),
    )
}

fn as_rendered(map: &ConfigMap, namespace: &str) -> Observed<()> {
    if map.metadata.deletion_timestamp.is_some() {
        return Err("its ConfigMap is being deleted".to_owned());
    }
    let value = map.data.as_ref().and_then(|data| data.get(KEY));
    if value.is_some_and(|value| value == namespace) {
        return Ok(());
    }
    Err(format!("its ConfigMap has the value {:?} for {KEY}", value.map_or("nothing", String::as_str)))
}

/// If the optional policy rejects a manual change, the check has passed, because that is the purpose of the policy.
fn locked<T>(answer: kube::Result<T>) -> Result<Option<Outcome>> {
    match answer {
        Ok(_) => Ok(None),
        Err(kube::Error::Api(status)) if status.message.contains(LOCK) => {
            Ok(Some(Outcome::Passed(format!("nobody else can change the ConfigMap: {LOCK} rejects it"))))
        }
        Err(error) => Err(error).with_context(|| format!("ConfigMap {OBJECT}")),
    }
}
