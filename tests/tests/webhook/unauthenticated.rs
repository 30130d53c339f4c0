//! Clients without a certificate that can reach the port. The API server never sends such requests.

use std::io::Write;

use anyhow::{Result, ensure};
use nsclass_testkit::{
    ControlPlane,
    webhook::{ServingFiles, Webhook},
};
use serde_json::json;

use crate::{
    helpers::webhook::config_map,
    webhook::{
        raw::{RawClient, head, review, review_of},
        sizes::ensure_within_memory_limit,
    },
};

#[tokio::test]
async fn a11_reviews_with_millions_of_values_stay_within_the_memory_limit() -> Result<()> {
    let (cp, files) = (ControlPlane::shared("webhook").await?, ServingFiles::new()?);
    let webhook = Webhook::start(cp, &files, "").await?;
    let client = RawClient::of(&webhook, &files)?;
    let list = |item: &str| format!("[{item}{}]", format!(",{item}").repeat(6_000_000 / (item.len() + 1)));
    let map =
        |data: &str| format!(r#"{{"apiVersion":"v1","kind":"ConfigMap","metadata":{{"name":"a"}},"data":{data}}}"#);
    let user = json!({ "username": "jane", "groups": vec![""; 1_000_000] }).to_string();
    for body in [
        review_of("{}", &list("{}")),
        review_of("{}", &format!("[{}]", map(&list("0")))),
        review_of("{}", &format!("[{}]", map(&list("[[[[[[[[[[]]]]]]]]]]")))),
        review_of("{}", &format!("[{}]", map(&list(r#""{{}}""#)))),
        review_of(&user, "[]"),
    ] {
        let answers = client.post_all(&body, 12).await;
        ensure!(answers.iter().all(|status| [200, 400, 408, 503, 504].contains(status)), "{answers:?}");
        ensure_within_memory_limit(&webhook)?;
    }
    Ok(())
}

#[tokio::test]
async fn a12_incomplete_requests_do_not_block_others() -> Result<()> {
    let (cp, files) = (ControlPlane::shared("webhook").await?, ServingFiles::new()?);
    let webhook = Webhook::start(cp, &files, "{ webhook: { maxInFlight: 4 } }").await?;
    let (client, body) = (RawClient::of(&webhook, &files)?, review(&[config_map("a")]));
    let mut slow = Vec::new();
    for _ in 0..40 {
        let mut stream = client.connect()?;
        stream.write_all((head(body.len()) + &body[..100]).as_bytes())?;
        stream.flush()?;
        slow.push(stream);
    }
    for _ in 0..15 {
        let status = client.post(&body).await?;
        ensure!(status == 200, "{status}");
    }
    Ok(())
}
