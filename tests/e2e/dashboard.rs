//! `nsclass dashboard` in a real browser (class.md C100 to C105).

mod commands;
mod evidence;
mod law;
mod pictures;
mod stage;

use anyhow::{Result, ensure};
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams},
};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, OperatorOptions, Program, World, browser::key, eventually, http_get, http_send,
    nsclass, says,
};
use serde_json::json;

use stage::{Dashboard, Stage, webhook_endpoint};

#[tokio::test]
async fn c100_only_the_printed_address_answers_and_only_to_reads() -> Result<()> {
    let stage = Stage::shared().await?;
    let Dashboard { listens, root, .. } = &stage.dashboard;
    let host = listens.to_string();
    for (host, method, path, expected) in [
        (host.as_str(), "GET", format!("{root}/"), 200),
        (&host, "GET", "/".to_owned(), 403),
        (&host, "GET", format!("/{}/", "0".repeat(32)), 403),
        ("attacker.example", "GET", format!("{root}/"), 403),
        (&host, "POST", format!("{root}/"), 405),
        (&host, "DELETE", format!("{root}/namespaces/payments"), 405),
        (&host, "GET", format!("{root}/namespaces/missing"), 404),
    ] {
        let (status, body) = http_send(*listens, host, method, &path, "").await?;
        ensure!(status == expected, "{method} {path} of {host}: {status}\n{body}");
    }
    let writes = stage.cp.audit().since(stage.start).await?.by_agent("nsclass/").writes();
    ensure!(writes.is_empty(), "the dashboard has written: {writes:?}");
    Ok(())
}

#[tokio::test]
async fn c100_without_permissions_it_says_what_is_missing() -> Result<()> {
    let stage = Stage::shared().await?;
    let tenant = Dashboard::start(stage.cp, &Identity::user("tess", &[])).await?;
    tenant
        .says(
            "/",
            &[
                "namespaceclasses of the cluster cannot be read",
                "unknown: leases",
                "unknown: endpointslices",
                "Namespaces: unknown",
            ],
        )
        .await?;
    let (_, page) = http_get(tenant.listens, &format!("{}/", tenant.root)).await?;
    ensure!(!page.contains("icon ready"), "something is green: {page}");
    let (_, page) = http_get(tenant.listens, &format!("{}/namespaces/payments", tenant.root)).await?;
    ensure!(!page.contains("callout") && page.matches("permission").count() == 1, "{page}");
    Ok(())
}

#[tokio::test]
async fn c75_c105_the_views_say_when_the_operator_is_down_and_count_suspended_and_unbound_namespaces() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    webhook_endpoint(&cp, true).await?;
    let dashboard = Dashboard::start(&cp, &Identity::Admin).await?;
    dashboard.says("/", &[" leads</span>", "has ready endpoints", "0 namespaces"]).await?;

    let world = World::new(&cp, "c105");
    let about = json!({ "team": "{{ .Namespace.Labels.var.nsclass.io/team | default \"none\" }}" });
    let item = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": about });
    world.class("std", json!({ "resources": [item] })).await?;
    world.namespace("slip").of_class("std").annotation("var.nsclass.io/team", "blue").create().await?;
    world.namespace("held").of_class("std").annotation("nsclass.io/suspend", "true").create().await?;
    let (class, slip) =
        (world.name("std"), "does not read the annotation var.nsclass.io/team; did you mean the label?");
    dashboard.says(&format!("/classes/{class}"), &["1</strong> failing, 1 of them suspended", slip]).await?;
    dashboard.says("/", &["Mistyped keys", slip]).await?;
    nsclass(&cp, &["resume", "-n", &world.name("held")]).await?;
    eventually("the class is rolled out", async || nsclass(&cp, &["rollout", "status", &class]).await).await?;

    drop(operator);
    webhook_endpoint(&cp, false).await?;
    dashboard.says("/", &["no controller leads", "has no ready endpoint"]).await?;
    let by_url = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": { "name": "nsclass", "labels": { nsclass_shared::names::INSTANCE_LABEL: "default" } },
        "webhooks": [{
            "name": "namespaceclasses.nsclass.io", "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "clientConfig": { "url": "https://127.0.0.1:1" },
        }],
    });
    cp.apply_yaml(&by_url.to_string()).await?;
    dashboard.says("/", &["unknown: the API server calls it by a URL"]).await?;
    for (arguments, code) in
        [(["rollout", "status", &class, "--watch=false"], 1), (["explain", &world.name("slip"), "-o", "text"], 0)]
    {
        let command =
            Program::named("nsclass").args(arguments).env("KUBECONFIG", cp.kubeconfig("no-leader", &Identity::Admin)?);
        says(&command.exits_with(code).await?, &["no controller leads"])?;
    }
    for name in ["late", "kube-public"] {
        let metadata = json!({ "name": name, "labels": { "nsclass.io/name": "team" } });
        cp.apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string()).await?;
    }
    dashboard.says("/", &["1 waiting, 1 out-of-scope", "a class label and no binding", "late"]).await?;
    dashboard.says("/namespaces/late", &["no controller leads"]).await
}

#[tokio::test]
async fn c101_a_namespace_shows_its_inputs_access_and_quotas_and_the_item_that_fails() -> Result<()> {
    let stage = Stage::shared().await?;
    let facts = ["<code>shop-devs</code>", "Group shop-devs</strong><span>ClusterRole admin", "pods</strong><span>200"];
    stage.dashboard.says("/namespaces/payments", &facts).await?;
    stage.dashboard.says("/namespaces/returns", &["icon unknown", "admins</strong><span>empty</span>"]).await?;
    stage
        .dashboard
        .says("/namespaces/newsletter", &["about</strong><p>It does not follow its class (RenderFailed)"])
        .await?;
    stage.dashboard.says("/", &["ledger: ConfigMap about", ".Namespace.Labels.team"]).await
}

#[tokio::test]
async fn c101_pages_show_what_is_wrong_and_what_to_do() -> Result<()> {
    let stage = Stage::shared().await?;
    let Some(browser) = stage.browser("/").await? else { return Ok(()) };
    let first =
        ["Needs attention", "A variable has no value", "ledger", "Classes", "team-standard", "to be rolled out"];
    browser.shows("the overview", &first).await?;
    browser.open(&stage.dashboard.address("/classes/team-standard")).await?;
    browser.shows("the class", &["includes baseline", "NotOwned", "Rename the item", "ledger"]).await?;
    browser.open(&stage.dashboard.address("/classes/batch/revisions")).await?;
    browser.shows("the revisions", &["number 2", "3 namespaces", "-        pods: \"20\""]).await?;
    browser.open(&stage.dashboard.address("/namespaces/payments")).await?;
    browser.shows("the namespace", &["baseline", "ResourceQuota", "\"kubectl-edit\" also sets .data.note"]).await?;
    browser.open(&stage.dashboard.address("/namespaces/old-shop")).await?;
    browser
        .shows("a namespace that leaves", &["in 12 h", "kubectl label namespace old-shop nsclass.io/name=sandbox"])
        .await
}

#[tokio::test]
async fn c101_the_page_of_a_class_has_its_items_its_canaries_and_the_step_of_its_rollout() -> Result<()> {
    let stage = Stage::shared().await?;
    let item = r#"<strong>jobs</strong><span class="kind">ResourceQuota</span>"#;
    stage.dashboard.says("/classes/batch", &[item, r#"<li aria-current="step">2</li><li>all</li>"#]).await?;
    stage.dashboard.says("/classes/team-standard", &["RoleBinding, when .Inputs.admins"]).await?;
    let included = r#"<strong>baseline</strong><span class="kind">included class</span>"#;
    stage.dashboard.says("/classes/team-standard", &[included, "Canaries", "get an edit first · 1 namespace"]).await
}

#[tokio::test]
async fn c77_the_pages_of_a_class_and_a_namespace_show_exceptions() -> Result<()> {
    let stage = Stage::shared().await?;
    stage
        .dashboard
        .says(
            "/classes/team-standard",
            &["Exceptions", "1 active · 1 without effect · 1 namespace", "NetworkPolicy/allow-dns, Role/gone"],
        )
        .await?;
    let words = ["NetworkPolicy/allow-dns", "not managed here", "Role/gone", "matches no object of the class"];
    stage.dashboard.says("/namespaces/search", &words).await
}

#[tokio::test]
async fn c102_a_page_follows_the_cluster_without_a_reload_or_other_servers() -> Result<()> {
    let stage = Stage::shared().await?;
    let Some(browser) = stage.browser("/namespaces?q=late-").await? else { return Ok(()) };
    browser.shows("nothing yet", &["0 namespaces"]).await?;
    browser.run("window.isSame = true").await?;
    stage.namespace("late-shop", &json!({ "nsclass.io/name": "sandbox" })).await?;
    browser.shows("the new namespace", &["1 namespace", "late-shop"]).await?;
    ensure!(browser.run("return window.isSame").await? == json!(true), "the page was loaded again");
    let others = "return performance.getEntriesByType('resource').map(it => it.name).filter(it => !it.startsWith(location.origin))";
    ensure!(browser.run(others).await? == json!([]), "{}", browser.run(others).await?);
    Ok(())
}

#[tokio::test]
async fn c103_html_of_tenants_is_text() -> Result<()> {
    let stage = Stage::shared().await?;
    let html = "<img src=x onerror=document.title='taken'>";
    stage.namespace("tess", &json!({ "nsclass.io/name": "sandbox" })).await?;
    let resource = kube::api::ApiResource::erase::<k8s_openapi::api::core::v1::ConfigMap>(&());
    let maps: Api<DynamicObject> = Api::namespaced_with(stage.cp.admin(), "tess", &resource);
    eventually("the object of the class exists", async || Ok(maps.get("about").await?)).await?;
    let patch = json!({ "apiVersion": "v1", "kind": "ConfigMap", "data": { "<b>theirs</b>": "1", "theirs": "1" } });
    let refused = maps.patch("about", &PatchParams::apply(html), &Patch::Apply(&patch)).await;
    ensure!(refused.is_err(), "a key has HTML, so that it should be tested too");
    let patch = json!({ "apiVersion": "v1", "kind": "ConfigMap", "data": { "theirs": "1" } });
    maps.patch("about", &PatchParams::apply(html), &Patch::Apply(&patch)).await?;
    let Some(browser) = stage.browser("/namespaces/tess").await? else { return Ok(()) };
    browser.shows("the name of the manager", &[html, "also sets .data.theirs"]).await?;
    let search = "/namespaces?q=%22%3E%3Cimg+src%3Dx%3E&class=%3Cimg+src%3Dx%3E";
    browser.open(&stage.dashboard.address(search)).await?;
    browser.shows("the filter", &["<img src=x> ×"]).await?;
    let images = browser.run("return document.querySelectorAll('main img, form img').length").await?;
    ensure!(images == json!(0), "{images} images");
    Ok(())
}

#[tokio::test]
async fn c104_the_keyboard_reaches_everything() -> Result<()> {
    let stage = Stage::shared().await?;
    let Some(browser) = stage.browser("/").await? else { return Ok(()) };
    browser.press("/").await?;
    browser.press("checkout").await?;
    browser.shows("the result of the search", &["1 namespace\n"]).await?;
    browser.press(key::DOWN).await?;
    browser.press(key::ENTER).await?;
    browser.shows("the namespace", &["Objects", "nsclass explain checkout"]).await?;
    browser.press(key::ESCAPE).await?;
    browser.shows("the page above it", &["includes baseline"]).await?;
    browser.press("?").await?;
    browser.shows("the keys", &["Search namespaces and classes", "Next row"]).await?;
    browser.press(key::ESCAPE).await?;
    browser.press("j").await?;
    browser.press("j").await?;
    let row =
        browser.run("return [...document.querySelectorAll('[data-row]')].indexOf(document.activeElement)").await?;
    ensure!(row == json!(1), "row {row} has the focus");
    Ok(())
}

#[tokio::test]
async fn c104_back_returns_from_a_search_and_no_page_scrolls_sideways_on_a_phone() -> Result<()> {
    let stage = Stage::shared().await?;
    let Some(browser) = stage.browser("/namespaces/checkout").await? else { return Ok(()) };
    browser.press("/").await?;
    browser.press("pay").await?;
    browser.shows("the result of the search", &["payments"]).await?;
    browser.run("history.back()").await?;
    browser.shows("the page before the search", &["nsclass explain checkout"]).await?;

    browser.view([390, 800], false).await?;
    for path in [
        "/",
        "/classes/team-standard",
        "/classes/sandbox",
        "/classes/sandbx",
        "/classes/batch/revisions",
        "/namespaces/old-shop",
    ] {
        browser.open(&stage.dashboard.address(path)).await?;
        let too_wide = "return document.documentElement.scrollWidth > 390
            || [...document.querySelectorAll('[data-copy]')].some(it => it.getBoundingClientRect().right > 390)";
        ensure!(browser.run(too_wide).await? == json!(false), "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn c147_the_overview_leads_to_the_audit_which_has_the_gaps_first() -> Result<()> {
    let stage = Stage::shared().await?;
    stage.dashboard.says("/namespaces?q=payments", &[r#"<span class="kind">team-standard</span>"#]).await?;
    stage.dashboard.says("/namespaces/payments", &["Ingress", "limited", "only pods 200"]).await?;

    let Some(browser) = stage.browser("/").await? else { return Ok(()) };
    browser.shows("the overview", &["1 namespace without a class in the scope"]).await?;
    browser.press("j").await?;
    browser.press(key::ENTER).await?;
    browser
        .shows("the audit", &["Gaps: no-class in 1", "exception for NetworkPolicy/allow-dns", "kube-system"])
        .await?;

    let gaps =
        "return [...document.querySelectorAll('tbody tr')].map(row => row.querySelectorAll('[aria-label=gap]').length)";
    let gaps: Vec<u8> = serde_json::from_value(browser.run(gaps).await?)?;
    ensure!(gaps[0] > 0 && gaps.iter().rev().is_sorted(), "{gaps:?}");

    browser.open(&stage.dashboard.address("/audit?filter=Batch&gaps=on")).await?;
    let classes =
        browser.run("return [...new Set([...document.querySelectorAll('th + td')].map(it => it.innerText))]").await?;
    ensure!(classes == json!(["batch"]), "{classes}");
    Ok(())
}
