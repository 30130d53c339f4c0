//! Loads an export into a cluster, as if its release had run there until now.

use anyhow::{Context, Result};
use jiff::{SignedDuration, Timestamp};
use kube::api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams};
use kube::{Client, ResourceExt};
use nsclass_testkit::released::export::{Export, api};
use serde_json::{Value, json};

/// Creates the objects with their status, owners and field managers. Objects that were being deleted are deleted again.
pub(super) async fn restore(client: &Client, export: &Export) -> Result<()> {
    let age = SignedDuration::from_secs(Timestamp::now().duration_since(export.time).as_secs());
    let (mut uids, params) = (Vec::new(), PatchParams::default());
    for stored in &export.objects {
        let mut object = moved(stored, &uids, age)?;
        // The garbage collector would delete an object whose owner does not exist yet.
        (object.metadata.owner_references, object.metadata.resource_version) = (None, None);
        let created = api(client, stored)?.create(&PostParams::default(), &object).await?;
        uids.push(stored.uid().zip(created.uid()).context("an object has no UID")?);
    }
    for stored in &export.objects {
        let (api, name) = (api(client, stored)?, stored.name_any());
        let DynamicObject { metadata, data, .. } = moved(stored, &uids, age)?;
        // A kind with a status subresource is created with the default status.
        if data["status"].is_object() && api.get(&name).await?.data["status"]["observedGeneration"] == -1 {
            api.patch_status(&name, &params, &Patch::Merge(json!({ "status": data["status"] }))).await?;
        }
        // The field managers come last, because every other write changes them.
        for fields in [
            json!({ "ownerReferences": metadata.owner_references, "annotations": metadata.annotations }),
            json!({ "managedFields": metadata.managed_fields }),
        ] {
            api.patch(&name, &params, &Patch::Merge(json!({ "metadata": fields }))).await?;
        }
        if metadata.deletion_timestamp.is_some() {
            api.delete(&name, &DeleteParams::default()).await?;
        }
    }
    Ok(())
}

/// The object with the UIDs of this cluster. Its times are later by `age`, so that delays have not run out.
fn moved(object: &DynamicObject, uids: &[(String, String)], age: SignedDuration) -> Result<DynamicObject> {
    let text = uids.iter().fold(json!(object).to_string(), |text, (old, new)| text.replace(old, new));
    let mut object = serde_json::from_str(&text)?;
    shift(&mut object, age);
    Ok(serde_json::from_value(object)?)
}

fn shift(value: &mut Value, age: SignedDuration) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(|field| shift(field, age)),
        Value::Array(items) => items.iter_mut().for_each(|item| shift(item, age)),
        Value::String(text) => {
            if let Ok(time) = text.parse::<Timestamp>() {
                *text = (time + age).to_string();
            }
        }
        _ => {}
    }
}
