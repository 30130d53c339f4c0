//! One run: its client, the names and manifests of its objects, and which of them were created.

use std::{cell::Cell, time::Duration};

use anyhow::Result;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::{
    Api, Client, Config,
    api::{ApiResource, DynamicObject, PatchParams, PostParams},
};
use nsclass_shared::{
    api::{NamespaceClass, NamespaceClassBinding},
    names::CLASS_LABEL,
};
use serde_json::{Value, json};

use super::Smoke;
use crate::connection::{self, connect};

/// The field manager, which is also in the API server's audit log.
const MANAGER: &str = "nsclass-smoke";
/// The class creates a `ConfigMap` with this name, and with the name of the namespace under this key.
pub(super) const OBJECT: &str = "nsclass-smoke";
pub(super) const KEY: &str = "namespace";

/// One run of the checks.
pub(super) struct Trial<'a> {
    pub(super) client: Client,
    pub(super) command: &'a Smoke,
    /// The name of the class, the namespace and the cluster role.
    pub(super) name: String,
    /// What was created. This is set before the request, because the response can get lost.
    pub(super) created: Created,
}

/// What must be deleted at the end.
#[derive(Debug, Default)]
pub(super) struct Created {
    pub(super) class: Cell<bool>,
    pub(super) namespace: Cell<bool>,
    pub(super) role: Cell<bool>,
}

impl<'a> Trial<'a> {
    pub(super) async fn new(command: &'a Smoke) -> Result<Self> {
        let name = command.name.clone().unwrap_or_else(|| format!("nsclass-smoke-{}", suffix()));
        Ok(Self { client: connect().await?, command, name, created: Created::default() })
    }

    /// A client that impersonates another user.
    pub(super) async fn impersonating(&self, user: &str) -> Result<Client> {
        let mut config: Config = connection::find().await?.config.clone();
        config.auth_info.impersonate = Some(user.to_owned());
        config.auth_info.impersonate_groups = Some(vec!["system:authenticated".to_owned()]);
        connection::client(config)
    }

    pub(super) fn timeout(&self) -> Duration {
        self.command.timeout
    }

    /// Whether anything was created.
    pub(super) fn has_created_something(&self) -> bool {
        self.created.class.get() || self.created.namespace.get() || self.created.role.get()
    }

    pub(super) fn classes(&self) -> Api<DynamicObject> {
        Api::all_with(self.client.clone(), &ApiResource::erase::<NamespaceClass>(&()))
    }

    pub(super) fn bindings(&self) -> Api<NamespaceClassBinding> {
        Api::all(self.client.clone())
    }

    pub(super) fn namespaces(&self) -> Api<Namespace> {
        Api::all(self.client.clone())
    }

    pub(super) fn maps(&self) -> Api<ConfigMap> {
        Api::namespaced(self.client.clone(), &self.name)
    }

    /// A valid class. Its objects are deleted without a delay when a namespace leaves it.
    pub(super) fn class(&self) -> Value {
        let item = json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": OBJECT },
            "data": { KEY: "{{ .Namespace.Name }}" },
        });
        json!({
            "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": self.name },
            "spec": { "optOutDelay": "0s", "resources": [item] },
        })
    }

    pub(super) fn namespace(&self) -> Value {
        let mut labels = self.command.labels.iter().cloned().collect::<std::collections::BTreeMap<_, _>>();
        labels.insert(CLASS_LABEL.to_owned(), self.name.clone());
        json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": self.name, "labels": labels } })
    }
}

/// The parameters for creating objects.
pub(super) fn creating() -> PostParams {
    PostParams { field_manager: Some(MANAGER.to_owned()), ..PostParams::default() }
}

/// The parameters for creating objects in a dry run.
pub(super) fn dry_run() -> PostParams {
    PostParams { dry_run: true, ..creating() }
}

/// The parameters for changing objects.
pub(super) fn patching() -> PatchParams {
    PatchParams { field_manager: Some(MANAGER.to_owned()), ..PatchParams::default() }
}

/// Five random letters and digits, without those that look alike.
fn suffix() -> String {
    const LETTERS: &[u8; 32] = b"abcdefghijkmnpqrstuvwxyz23456789";
    (0..5).filter_map(|_| fastrand::choice(LETTERS)).copied().map(char::from).collect()
}
