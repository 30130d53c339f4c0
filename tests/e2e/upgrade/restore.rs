//! Loads an export into a cluster, as if its release had run there until now.

use anyhow::{Result, ensure};
use jiff::{SignedDuration, Timestamp};
use kube::{ResourceExt, api::DynamicObject};
use nsclass_testkit::{
    ControlPlane, eventually,
    released::export::{Export, objects, resource},
};
use serde_json::{Value, json};

/// The objects keep their UIDs, because the agreed state of write-back opens only with those. Their times are later by
/// the age of the export, so that delays have not run out.
pub(super) async fn restore(cp: &ControlPlane, export: &Export) -> Result<()> {
    let age = SignedDuration::from_secs(Timestamp::now().duration_since(export.time).as_secs());
    let mut stored: Vec<&DynamicObject> = export.objects.iter().collect();
    // Kubernetes would fill an empty namespace, and delete an object whose owner does not exist yet.
    stored.sort_by_key(|object| (!object.owner_references().is_empty(), object.namespace().is_none()));
    for object in stored {
        let mut moved = json!(object);
        shift(&mut moved, age);
        cp.store(&resource(object)?, &serde_json::from_value(moved)?).await?;
    }
    eventually("the API server serves all objects", async || {
        let served: Vec<_> = objects(&cp.admin()).await?.iter().map(ResourceExt::uid).collect();
        let missing: Vec<_> = export.objects.iter().filter(|object| !served.contains(&object.uid())).collect();
        ensure!(missing.is_empty(), "{missing:?}");
        Ok(())
    })
    .await
}

fn shift(value: &mut Value, age: SignedDuration) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(|field| shift(field, age)),
        Value::Array(items) => items.iter_mut().for_each(|item| shift(item, age)),
        Value::String(text) => {
            *text =
                times_in(text).fold(text.clone(), |text, (word, time)| text.replace(word, &(time + age).to_string()));
        }
        _ => {}
    }
}

/// The times in a text, as they are written and parsed. Some are stored in messages and annotations, among other words.
pub(super) fn times_in(text: &str) -> impl Iterator<Item = (&str, Timestamp)> {
    let words = text.split([' ', '"', '=']).map(|word| word.trim_end_matches(['.', ',']));
    words.filter_map(|word| Some((word, word.parse().ok()?)))
}
