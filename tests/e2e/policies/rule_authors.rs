//! `rule-authors.yaml`: a rule names its author, whose read permissions are checked again later.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::policies::{ask::Ask, stage::Stage, webhook};

const POLICY: &str = "rule-authors";

fn rule(name: &str, user: &str, groups: &[&str]) -> Value {
    json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "WatchRule", "metadata": { "name": name },
        "spec": {
            "targetRef": { "name": "prod" }, "author": { "user": user, "groups": groups },
            "rules": [{ "apiGroups": [""], "resources": ["secrets"] }],
        },
    })
}

#[tokio::test]
async fn f58_a_rule_must_name_its_real_author_and_groups() -> Result<()> {
    let stage = Stage::open("f58-author").await?;
    let tenant = stage.editor("tenant").await?;
    let all = ["get", "create", "update", "patch", "delete"];
    tenant.may(&all, "nsclass.io", "watchrules", &[]).await?;
    let namespace = stage.namespace_with("pay", json!({})).await?;
    let rules = format!("/apis/nsclass.io/v1alpha1/namespaces/{namespace}/watchrules");
    let own = stage.name("own");
    let path = format!("{rules}/{own}");
    let user = tenant.user.as_str();

    let says = ["spec.author.user", user, "writes the rule"];
    Ask::post(&rules, rule(&own, "system:admin", &[])).denied(&tenant.client, POLICY, &says).await?;
    let says = ["spec.author.groups", user, "is not in"];
    Ask::post(&rules, rule(&own, user, &["system:masters"])).denied(&tenant.client, POLICY, &says).await?;
    Ask::post(&rules, rule(&own, user, &["system:authenticated"])).done(&tenant.client).await?;

    // Updates by another user are denied too: the rule reads with its author's permissions, so the author must have seen it.
    let says = ["spec.author.user", "writes the rule"];
    let other = json!({ "spec": { "author": { "user": "system:admin" } } });
    Ask::merge(&path, other).denied(&tenant.client, POLICY, &says).await?;
    let more = json!({ "spec": { "targetRef": { "name": "other" } } });
    let colleague = stage.editor("colleague").await?;
    colleague.may(&all, "nsclass.io", "watchrules", &[]).await?;
    Ask::merge(&path, more).denied(&colleague.client, POLICY, &says).await?;
    // Labels and the controller's status can be written.
    Ask::merge(&path, json!({ "metadata": { "labels": { "a": "b" } } })).done(&colleague.client).await?;
    let status = json!({ "status": { "kinds": 1 } });
    Ask::merge(format!("{path}/status"), status).done(&stage.admin).await?;
    let live = stage.live(&path).await?;
    ensure!(live["spec"]["author"]["user"] == user && live["status"]["kinds"] == 1, "{live:#}");
    Ask::delete(&path).done(&stage.admin).await?;
    Ok(())
}

#[tokio::test]
async fn f58_whoever_may_impersonate_all_users_and_groups_can_create_and_edit_the_rule_of_another_author() -> Result<()>
{
    let stage = webhook::open("f58-restore").await?;
    let namespace = stage.namespace_with("pay", json!({})).await?;
    let rules = format!("/apis/nsclass.io/v1alpha1/namespaces/{namespace}/watchrules");
    // The webhook checks that the author may read Secrets.
    Ask::post(&rules, rule("existing", "author", &["system:masters"])).done(&stage.admin).await?;

    for (first, second) in [("users", "groups"), ("groups", "users")] {
        let tool = stage.editor(&format!("tool-{first}")).await?;
        tool.may(&["create", "patch"], "nsclass.io", "watchrules", &[]).await?;
        let create = Ask::post(&rules, rule(first, "author", &["system:masters"]));
        let edit = Ask::merge(format!("{rules}/existing"), json!({ "spec": { "targetRef": { "name": first } } }));

        tool.may(&["impersonate"], "", first, &[]).await?;
        create.denied(&tool.client, POLICY, &["spec.author.user"]).await?;
        edit.denied(&tool.client, POLICY, &["spec.author.user"]).await?;

        tool.may(&["impersonate"], "", second, &[]).await?;
        create.done(&tool.client).await?;
        edit.done(&tool.client).await?;
    }
    Ok(())
}
