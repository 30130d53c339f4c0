//! What can go wrong for a namespace between two edits, while no controller runs.

use anyhow::{Context, Result, ensure};
use kube::{
    Api,
    api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams},
};
use nsclass_shared::api::{BindingStatus, NamespaceClassBinding};
use nsclass_testkit::{ControlPlane, eventually};
use serde_json::json;

use super::{model::NAME, pasts::Objects};

/// The label of the namespaces in which the webhook of [`begin_outage`] is called.
const OUTAGE_LABEL: &str = "outage";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    None,
    /// The objects have the last edit, and the binding does not.
    LostRecord,
    LostBinding,
    /// A backup of each object replaces it, with its `managedFields`.
    Restored,
    /// The next write of each object fails, because a webhook does not answer.
    RefusedWrite,
}

impl Fault {
    pub(super) const ALL: [Self; 5] =
        [Self::None, Self::LostRecord, Self::LostBinding, Self::Restored, Self::RefusedWrite];
}

impl Objects<'_> {
    /// `earlier` is the status of the binding before the last edit.
    pub(super) async fn suffer(self, fault: Fault, earlier: BindingStatus) -> Result<()> {
        let bindings = Api::<NamespaceClassBinding>::all(self.world.client());
        let namespace = self.world.name(self.short);
        match fault {
            Fault::None => {}
            Fault::LostRecord => {
                let binding = NamespaceClassBinding { status: Some(earlier), ..bindings.get(&namespace).await? };
                bindings.replace(&namespace, &PostParams::default(), &binding).await?;
            }
            Fault::LostBinding => {
                let unheld = Patch::Merge(json!({ "metadata": { "finalizers": null } }));
                bindings.patch(&namespace, &PatchParams::default(), &unheld).await?;
                bindings.delete(&namespace, &DeleteParams::default()).await?;
            }
            Fault::Restored => {
                for kind in self.kinds {
                    restore(&self.api(kind), self.export(kind).await?).await?;
                }
            }
            Fault::RefusedWrite => {
                self.world.label(self.short, OUTAGE_LABEL, Some("true")).await?;
                let api = self.api(self.kinds.first().context("no kind")?);
                let dry_run = PatchParams::default().dry_run();
                eventually("the webhook is called", async || {
                    let answer = api.patch(NAME, &dry_run, &Patch::Merge(json!({}))).await;
                    ensure!(answer.is_err(), "the write passes");
                    Ok(())
                })
                .await?;
            }
        }
        Ok(())
    }
}

/// As Velero does it: the object is created, and then gets the entries that it had.
async fn restore(api: &Api<DynamicObject>, backup: serde_json::Value) -> Result<()> {
    let entries = api.get(NAME).await?.metadata.managed_fields;
    api.delete(NAME, &DeleteParams::default()).await?;
    let by_velero = PostParams { field_manager: Some("velero".into()), ..PostParams::default() };
    let backup = serde_json::from_value(backup)?;
    eventually("the name is free", async || Ok(api.create(&by_velero, &backup).await?)).await?;

    let entries = entries.map_or(json!([{}]), |entries| json!(entries));
    api.patch(NAME, &PatchParams::default(), &Patch::Merge(json!({ "metadata": { "managedFields": entries } })))
        .await?;
    Ok(())
}

/// Registers a webhook for the updates of our objects in namespaces with [`OUTAGE_LABEL`]. Nothing listens on its port
/// while the returned socket exists.
pub(super) async fn begin_outage(cp: &ControlPlane) -> Result<tokio::net::TcpSocket> {
    let closed = tokio::net::TcpSocket::new_v4()?;
    closed.bind(([127, 0, 0, 1], 0).into())?;
    let rule = json!({ "apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": ["*"] });
    // A role binding is deleted if it cannot lose its last subject (C50).
    let keeps_a_subject = "request.kind.kind != 'RoleBinding' || (has(object.subjects) && size(object.subjects) > 0)";
    let webhook = json!({
        "name": "outage.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "rules": [rule],
        "clientConfig": { "url": format!("https://{}/", closed.local_addr()?) },
        "namespaceSelector": { "matchLabels": { OUTAGE_LABEL: "true" } },
        "objectSelector": { "matchLabels": { "nsclass.io/managed": "true" } },
        "matchConditions": [{ "name": "keeps-a-subject", "expression": keeps_a_subject }],
    });
    let configuration = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration",
        "metadata": { "name": "outage" }, "webhooks": [webhook],
    });
    cp.apply_yaml(&configuration.to_string()).await?;
    Ok(closed)
}

pub(super) async fn end_outage(objects: Objects<'_>) -> Result<()> {
    objects.world.label(objects.short, OUTAGE_LABEL, None).await.map(drop)
}
