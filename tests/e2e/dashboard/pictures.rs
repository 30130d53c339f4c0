//! The pictures of the README and the guide.

use std::{env, fs, path::Path};

use anyhow::{Result, ensure};
use nsclass_testkit::{Browser, ControlPlane, Identity, Operator, OperatorOptions, PATIENT_LEADER, lacks};
use serde_json::json;

use super::stage::{Dashboard, Stage};

/// Each with its page, its size and whether the user prefers dark pages.
const PICTURES: [(&str, &str, [u32; 2], bool); 2] = [
    ("dashboard.png", "/", [1120, 930], false),
    ("dashboard-namespace.png", "/namespaces/payments", [1120, 930], true),
];

const PUBLIC_SITE: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: web, namespace: storefront }
spec: { ingress: [{ ports: [{ port: 443 }] }] }";

/// With `NSCLASS_PICTURES=DIR`, it writes a picture to this directory.
async fn save(browser: &Browser, name: &str) -> Result<()> {
    if let Some(dir) = env::var_os("NSCLASS_PICTURES") {
        fs::write(Path::new(&dir).join(name), browser.picture().await?)?;
    }
    Ok(())
}

#[tokio::test]
async fn c101_pages_are_dark_or_light_as_the_user_prefers() -> Result<()> {
    let stage = Stage::shared().await?;
    let Some(browser) = stage.browser("/").await? else { return Ok(()) };
    let mut colours = Vec::new();
    for (name, path, size, is_dark) in PICTURES {
        browser.view(size, is_dark).await?;
        browser.open(&stage.dashboard.address(path)).await?;
        browser.shows("the page is complete", &["Live"]).await?;
        let is_wide = browser.run("return document.documentElement.scrollWidth > innerWidth").await?;
        ensure!(is_wide == json!(false), "{path} is wider than the window");
        colours.push(browser.run("return getComputedStyle(document.body).backgroundColor").await?);
        save(&browser, name).await?;
    }
    ensure!(colours[0] != colours[1], "{colours:?}");
    Ok(())
}

/// The audit shows the whole cluster, so it has its own, with a sound class and a few gaps.
#[tokio::test]
async fn c147_the_audit_shows_all_columns_at_1280_pixels() -> Result<()> {
    if lacks(nsclass_testkit::browser::programs()) {
        return Ok(());
    }
    let cp = ControlPlane::exclusive().await?;
    let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
    let _operator = Operator::start(&cp, options).await?;
    let create = async |name: &str, class: &str| {
        let metadata = json!({ "name": name, "labels": { "nsclass.io/name": class } });
        cp.apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string()).await
    };

    cp.apply_yaml(include_str!("../../helpers/audit.yaml")).await?;
    cp.apply_yaml("apiVersion: v1\nkind: Namespace\nmetadata: { name: scratch }").await?;
    for name in ["accounts", "catalog", "invoices", "payments", "search", "shipping", "storefront"] {
        create(name, "team").await?;
    }
    cp.apply_yaml(PUBLIC_SITE).await?;

    let dashboard = Dashboard::start(&cp, &Identity::Admin).await?;
    dashboard
        .says("/audit", &["Gaps: no-class in 1, ingress in 3, egress in 1, quota in 1, pod-security in 1."])
        .await?;
    let browser = Browser::start().await?;
    browser.view([1280, 640], false).await?;
    browser.open(&dashboard.address("/audit")).await?;
    browser.shows("the page is complete", &["on TCP 443"]).await?;
    save(&browser, "dashboard-audit.png").await?;

    let longest_name = "m".repeat(63);
    create(&longest_name, &longest_name).await?;
    browser.open(&dashboard.address("/audit")).await?;
    browser.shows("the longest name", &[longest_name.as_str()]).await?;
    let fits = "return document.querySelector('.audit table').getBoundingClientRect().right <= innerWidth";
    ensure!(browser.run(fits).await? == json!(true), "the table is wider than the window");
    Ok(())
}
