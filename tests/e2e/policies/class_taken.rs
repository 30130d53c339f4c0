//! A user who removes or weakens an item of a class needs the permission to change the object directly (admission.md A01).

use anyhow::Result;
use nsclass_shared::names::{
    ALLOW_REMOVALS_ANNOTATION, EXACT_ANNOTATION, ON_DELETE_ANNOTATION, SUSPEND_ANNOTATION, UNDO_ANNOTATION,
};
use serde_json::{Value, json};

use crate::policies::{
    ask::Ask,
    authors::{CLASSES, class, in_force, map, refused},
    webhook,
};

/// An object that the stock role `edit` may not write.
fn quota(annotations: &Value) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "bounds", "annotations": annotations },
        "spec": { "hard": { "pods": "10" } },
    })
}

fn annotate(path: &str, key: &str, value: &str) -> Ask {
    Ask::merge(path, json!({ "metadata": { "annotations": { key: value } } }))
}

#[tokio::test]
async fn a01_weakening_a_class_requires_permission_to_change_its_objects() -> Result<()> {
    let stage = webhook::open("a01-taken").await?;
    let author = stage.editor("author").await?;
    author.may(&["get", "create", "patch"], "nsclass.io", "namespaceclasses", &[]).await?;
    in_force(&stage, &author.client).await?;
    let name = stage.name("std");
    let path = format!("{CLASSES}/{name}");
    Ask::post(CLASSES, class(&name, &[map("1"), quota(&json!({}))])).done(&stage.admin).await?;
    let spec = |spec: Value| Ask::merge(&path, json!({ "spec": spec }));
    let items = |items: &[Value]| spec(json!({ "resources": items }));

    let deletes = [&*author.user, "ResourceQuota bounds", "cannot delete resourcequotas"];
    let changes = [&*author.user, "ResourceQuota bounds", "cannot create, patch, delete resourcequotas"];
    let refusals = [
        (items(&[map("1")]), deletes),
        (spec(json!({ "drift": "Ignore" })), changes),
        (spec(json!({ "drift": "Report" })), changes),
        (spec(json!({ "adoption": "Adopt" })), changes),
        (spec(json!({ "onDelete": "Orphan" })), changes),
        (spec(json!({ "immutable": "Recreate" })), changes),
        (items(&[map("1"), quota(&json!({ ON_DELETE_ANNOTATION: "Orphan" }))]), changes),
        (items(&[map("1"), quota(&json!({ EXACT_ANNOTATION: "false" }))]), changes),
        (annotate(&path, SUSPEND_ANNOTATION, "true"), changes),
        (annotate(&path, ALLOW_REMOVALS_ANNOTATION, "2100-01-01T00:00:00Z"), deletes),
        (annotate(&path, UNDO_ANNOTATION, "any value"), deletes),
    ];
    for (ask, says) in &refusals {
        refused(&author.client, ask, says).await?;
        ask.clone().dry().done(&stage.admin).await?;
    }

    // The author may edit the other item, and fields that are not validated.
    items(&[map("2"), quota(&json!({}))]).done(&author.client).await?;
    annotate(&path, "team", "blue").done(&author.client).await?;
    // With the permission, the author may do it.
    author.may(&["create", "patch", "delete"], "", "resourcequotas", &[]).await?;
    for (ask, _) in refusals {
        ask.done(&author.client).await?;
    }
    Ok(())
}
