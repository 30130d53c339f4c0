//! Features of classes where they meet each other.

mod access;
mod elsewhere;
mod exceptions;
mod fields;
mod includes;
mod life;
mod log;
mod names;
mod ours;
mod plans;
mod platforms;
mod removals;
mod revoked;
mod secrets;
mod values;

use anyhow::{Context, Result, ensure};
use kube::api::{DeleteParams, Patch, PatchParams, PostParams};
use nsclass_testkit::{World, eventually};
use serde_json::{Value, json};

use crate::helpers::classes::objects;

const ENFORCE: &str = "pod-security.kubernetes.io/enforce";

/// A kind: its API version, its name and its resource.
type Kind = [&'static str; 3];
const ACCOUNT: Kind = ["v1", "ServiceAccount", "serviceaccounts"];
const GRANT: Kind = ["rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings"];
const MAP: Kind = ["v1", "ConfigMap", "configmaps"];
const POLICY: Kind = ["networking.k8s.io/v1", "NetworkPolicy", "networkpolicies"];
const QUOTA: Kind = ["v1", "ResourceQuota", "resourcequotas"];

/// A manifest with these fields.
fn item([version, kind, _]: Kind, name: &str, mut fields: Value) -> Value {
    (fields["apiVersion"], fields["kind"]) = (json!(version), json!(kind));
    fields["metadata"]["name"] = json!(name);
    fields
}

fn annotated(mut item: Value, key: &str, value: &str) -> Value {
    item["metadata"]["annotations"][format!("nsclass.io/{key}")] = json!(value);
    item
}

fn deny() -> Value {
    item(POLICY, "deny", json!({ "spec": { "podSelector": {} } }))
}

fn map(name: &str) -> Value {
    item(MAP, name, json!({}))
}

/// The Pod Security level of a namespace.
async fn level(world: &World, short: &str) -> Result<Option<String>> {
    Ok(world.namespaces().get(&world.name(short)).await?.metadata.labels.and_then(|mut labels| labels.remove(ENFORCE)))
}

/// An object in a namespace of a world.
struct Object<'a>(&'a World, &'a str, Kind, &'a str);

impl Object<'_> {
    fn api(&self) -> kube::Api<kube::api::DynamicObject> {
        let Self(world, short, [version, kind, resource], _) = self;
        objects(world, short, version, kind, resource)
    }

    /// Null if it does not exist.
    async fn get(&self) -> Result<Value> {
        Ok(json!(self.api().get_opt(self.3).await?))
    }

    async fn create(&self, fields: Value) -> Result<Value> {
        Ok(json!(
            self.api().create(&PostParams::default(), &serde_json::from_value(item(self.2, self.3, fields))?).await?
        ))
    }

    async fn patch(&self, patch: Value) -> Result<()> {
        Ok(self.api().patch(self.3, &PatchParams::default(), &Patch::Merge(patch)).await.map(drop)?)
    }

    async fn delete(&self) -> Result<()> {
        Ok(self.api().delete(self.3, &DeleteParams::default()).await.map(drop)?)
    }

    async fn goes(&self) -> Result<()> {
        eventually(format!("{} {} in {} is deleted", self.2[1], self.3, self.1), async || {
            ensure!(self.get().await?.is_null(), "it exists");
            Ok(())
        })
        .await
    }

    /// Waits until it exists with this value at a JSON pointer. Null is a missing field.
    async fn has(&self, pointer: &str, value: Value) -> Result<Value> {
        eventually(format!("{} {} in {} has {pointer}: {value}", self.2[1], self.3, self.1), async || {
            let live = Some(self.get().await?).filter(|live| !live.is_null()).context("it does not exist")?;
            ensure!(*live.pointer(pointer).unwrap_or(&Value::Null) == value, "{live}");
            Ok(live)
        })
        .await
    }
}
