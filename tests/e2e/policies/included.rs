//! Including a class takes the right to use it (class.md C62), and suspending it takes the rights for the classes that include it.

use anyhow::Result;
use nsclass_shared::names::SUSPEND_ANNOTATION;
use nsclass_testkit::eventually;
use serde_json::json;

use crate::policies::{
    ask::Ask,
    authors::{CLASSES, class, in_force, map, refused},
    webhook,
};

#[tokio::test]
async fn c62_the_author_of_a_class_needs_use_on_the_classes_that_it_includes() -> Result<()> {
    let stage = webhook::open("c62").await?;
    let [author, other] = [stage.editor("author").await?, stage.editor("other").await?];
    for user in [&author, &other] {
        user.may(&["get", "create", "patch", "delete"], "nsclass.io", "namespaceclasses", &[]).await?;
    }
    in_force(&stage, &author.client).await?;
    let (base, team) = (stage.name("base"), stage.name("team"));
    // The stock role `edit` does not allow to write quotas.
    let quota = |pods: &str| json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "q" }, "spec": { "hard": { "pods": pods } } });
    Ask::post(CLASSES, class(&base, &[quota("10")])).done(&stage.admin).await?;
    let mut including = class(&team, &[map("1")]);
    including["spec"]["includes"] = json!([base]);
    let create = Ask::post(CLASSES, including);
    let says = ["spec.includes: user", &format!("cannot use namespaceclasses.nsclass.io/{base}"), "verbs use"];
    refused(&author.client, &create, &says).await?;
    author.may_use(&["base"]).await?;
    create.done(&author.client).await?;

    // Replacing an included item takes the same rights as deleting and creating it.
    let path = format!("{CLASSES}/{team}");
    let replace = Ask::merge(&path, json!({ "spec": { "resources": [map("1"), quota("1000")] } }));
    refused(&author.client, &replace, &["ResourceQuota q", "cannot create, patch, delete resourcequotas"]).await?;

    for change in [
        Ask::merge(&path, json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: "true" } } })),
        Ask::merge(&path, json!({ "spec": { "includes": null } })),
    ] {
        refused(&other.client, &change, &says).await?;
        change.done(&author.client).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a01_suspending_a_class_needs_the_rights_for_the_classes_that_include_it() -> Result<()> {
    let stage = webhook::open("a01-suspend").await?;
    let author = stage.new_user("author")?;
    author.may(&["create", "patch", "delete", "use"], "nsclass.io", "namespaceclasses", &[]).await?;
    author.may(&["create", "patch", "delete"], "", "configmaps", &[]).await?;
    in_force(&stage, &author.client).await?;
    let [logging, stopped, prod] = ["logging", "stopped", "prod"].map(|short| stage.name(short));
    let create_suspended = |name: &str| {
        let mut class = class(name, &[map("1")]);
        class["metadata"]["annotations"] = json!({ SUSPEND_ANNOTATION: "true" });
        Ask::post(CLASSES, class)
    };
    create_suspended(&stopped).done(&author.client).await?;
    stage.class("team", json!({ "includes": [logging] })).await?;
    let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "q" } });
    stage.class("prod", json!({ "includes": [stage.name("team")], "resources": [quota] })).await?;

    let says = [&*prod, "cannot create, patch, delete resourcequotas"];
    let create = create_suspended(&logging).dry();
    eventually("the webhook knows the classes", async || refused(&author.client, &create, &says).await).await?;
    Ask::post(CLASSES, class(&logging, &[map("1")])).done(&author.client).await?;
    let change = |patch| Ask::merge(format!("{CLASSES}/{logging}"), patch);
    change(json!({ "spec": { "resources": [map("2")] } })).done(&author.client).await?;
    let suspend = change(json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: "true" } } }));
    refused(&author.client, &suspend, &says).await?;
    refused(&author.client, &change(json!({ "spec": { "includes": [stopped] } })), &says).await?;
    author.may(&["create", "patch", "delete"], "", "resourcequotas", &[]).await?;
    suspend.done(&author.client).await?;
    Ok(())
}
