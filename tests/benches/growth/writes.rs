//! Fifty classes that are created at the same time, as a Helm chart does it. The control is one class.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use futures::future::join_all;
use kube::{
    Api,
    api::{ApiResource, DynamicObject, PostParams},
};
use nsclass_shared::api::NamespaceClass;
use nsclass_testkit::{
    Identity,
    helm::RELEASE,
    webhook::{ServingFiles, Webhook, ask_about_classes},
};
use serde_json::Value;

use crate::cluster::with_chart;

const EXAMPLE: &str = include_str!("../../../deploy/examples/tenant.yaml");

/// This author may write what the example needs, and not everything.
const LIMITED_AUTHOR: &str = "
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: limited }
rules: [{ apiGroups: ['', networking.k8s.io, rbac.authorization.k8s.io, nsclass.io], resources: ['*'], verbs: ['*'] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: limited }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: limited }
subjects: [{ kind: User, name: limited }]
";

pub(crate) async fn measure() -> Result<()> {
    let cp = with_chart().await?;
    cp.apply_yaml(LIMITED_AUTHOR).await?;
    let files = ServingFiles::new()?;
    let account = cp.service_account(RELEASE[1], "nsclass-webhook").await?;
    let webhook = Webhook::start_unready_as(&cp, &files, "", &account).await?;
    webhook.until_ready().await?;
    ask_about_classes(&cp, "growth-", webhook.address(), files.ca()).await?;

    let documents: Vec<Value> = serde_saphyr::from_multiple(EXAMPLE)?;
    let example = documents.into_iter().find(|document| document["kind"] == "NamespaceClass").context("no class")?;
    let example: DynamicObject = serde_json::from_value(example)?;

    for (author, identity) in [("admin", Identity::Admin), ("limited", Identity::user("limited", &[]))] {
        let classes = Api::<DynamicObject>::all_with(cp.client(&identity), &ApiResource::erase::<NamespaceClass>(&()));
        for count in [1, 50] {
            let create = async |number: usize| {
                let mut class = example.clone();
                class.metadata.name = Some(format!("growth-{author}-{count}-{number}"));
                classes.create(&PostParams::default(), &class).await
            };
            // The webhook forgets its answers about the controller.
            tokio::time::sleep(Duration::from_secs(6)).await;

            let mark = cp.audit().mark().await?;
            let start = Instant::now();
            let failed = join_all((0..count).map(create)).await.iter().filter(|result| result.is_err()).count();
            let seconds = start.elapsed().as_secs_f64();
            let reviews = cp.audit().since(mark).await?.on("subjectaccessreviews.authorization.k8s.io").len();

            println!("figure writes.{author}_{count}_s {seconds:.2} s");
            println!("figure writes.{author}_{count}_reviews_each {:.1} reviews", reviews as f64 / count as f64);
            println!("figure writes.{author}_{count}_failed {failed} writes");
        }
    }
    Ok(())
}
