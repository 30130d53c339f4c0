//! The dashboard is green only with evidence, shows no secret, and has commands that repair (class.md C101, C102, C105).

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{
    Browser, ControlPlane, Identity, Operator, OperatorOptions, Options, PATIENT_LEADER, World, eventually, http_get,
    lacks, nsclass,
};
use serde_json::{Value, json};

use super::stage::{Dashboard, Stage};

const PHONE: [u32; 2] = [390, 800];

/// Whether something in the content of the page has the colour of a ready namespace.
async fn is_green(browser: &Browser) -> Result<bool> {
    let script = "return [...document.querySelectorAll('main *')].map(it => getComputedStyle(it))
        .some(style => [style.color, style.fill].includes('rgb(28, 124, 74)'))";
    Ok(browser.run(script).await? == json!(true))
}

/// What the buttons of the page copy.
async fn commands(browser: &Browser) -> Result<Vec<String>> {
    let script = "return [...document.querySelectorAll('[data-copy]')].map(it => it.dataset.copy)";
    Ok(serde_json::from_value(browser.run(script).await?)?)
}

async fn has_command(browser: &Browser, wanted: &str) -> Result<()> {
    eventually(format!("a button copies {wanted}"), async || {
        let commands = commands(browser).await?;
        ensure!(commands.contains(&format!("{wanted} --context=production")), "{commands:?}");
        Ok(())
    })
    .await
}

fn config_map(data: &Value) -> Value {
    json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": data })
}

#[tokio::test]
async fn c102_c105_nothing_is_green_without_a_leader_or_a_connection() -> Result<()> {
    if lacks(nsclass_testkit::browser::programs()) {
        return Ok(());
    }
    let mut cp = ControlPlane::start(Options::default()).await?;
    let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
    let operator = Operator::start(&cp, options).await?;
    let world = World::new(&cp, "stale");
    world.class("std", json!({ "resources": [config_map(&json!({}))] })).await?;
    world.namespace("shop").of_class("std").create().await?;
    let dashboard = Dashboard::start(&cp, &Identity::Admin).await?;
    let browser = Browser::start().await?;
    browser.view(PHONE, false).await?;
    let namespace = format!("/namespaces/{}", world.name("shop"));

    browser.open(&dashboard.address(&namespace)).await?;
    browser.shows("a namespace that is maintained", &["Live", "Ready"]).await?;
    ensure!(is_green(&browser).await?);
    dashboard.program.pause()?;
    browser.shows("a connection that hangs", &["Disconnected"]).await?;
    ensure!(!is_green(&browser).await?);
    dashboard.program.resume()?;
    browser.shows("the connection is back", &["Live"]).await?;

    cp.pause_api_server()?;
    let stalled = browser.shows("an API server that hangs", &["Stale", "The API server does not answer"]).await;
    let is_green_meanwhile = is_green(&browser).await;
    cp.resume_api_server()?;
    stalled?;
    ensure!(!is_green_meanwhile?);
    browser.shows("the API server is back", &["Live", "Ready"]).await?;

    browser.open(&dashboard.address("/audit")).await?;
    browser.shows("the audit", &["Live"]).await?;
    operator.program().terminate().await?;
    browser.shows("the open audit", &["Stale", "No controller works"]).await?;
    ensure!(!is_green(&browser).await?);
    let class = format!("/classes/{}", world.name("std"));
    for (path, state) in
        [("/", "stale"), (&class, "when a controller last looked"), ("/namespaces", "stale"), (&namespace, "Stale")]
    {
        browser.open(&dashboard.address(path)).await?;
        browser.shows(path, &["the states are stale", state]).await?;
        ensure!(!is_green(&browser).await?, "{path}");
    }

    browser.open(&dashboard.address("/audit")).await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    browser.shows("the controller is back", &["Live"]).await?;
    dashboard.program.kill()?;
    browser.shows("the end of the command", &["Disconnected"]).await?;
    let _restarted = Dashboard::on_port(&cp, &Identity::Admin, dashboard.listens.port()).await?;
    browser.shows("another dashboard", &["Disconnected", "Open the address that nsclass dashboard has printed"]).await
}

#[tokio::test]
async fn c101_an_edit_of_an_included_class_is_followed_to_its_halt_and_shows_no_secret() -> Result<()> {
    if lacks(nsclass_testkit::browser::programs()) {
        return Ok(());
    }
    let cp = ControlPlane::exclusive().await?;
    let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
    let _operator = Operator::start(&cp, options).await?;
    let world = World::new(&cp, "edit");
    let base = |password: &str, owner: &str| {
        let data = json!({ "password": "{{ .Values.password }}", "token": "{{ .Inputs.token }}" });
        let secret =
            json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "login" }, "stringData": data });
        json!({
            "values": { "password": password }, "inputs": { "token": { "default": "private-token" } },
            "resources": [secret, config_map(&json!({ "owner": owner }))],
        })
    };
    world.class("base", base("private-one", "platform")).await?;
    let rollout = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "pause": "1h" });
    world.class("team", json!({ "includes": [world.name("base")], "rollout": rollout })).await?;
    world.namespace("first").of_class("team").label("var.nsclass.io/stage", "canary").create().await?;
    world.namespace("last").of_class("team").create().await?;
    let [team, first, last] = ["team", "first", "last"].map(|short| world.name(short));
    eventually("the class is rolled out", async || nsclass(&cp, &["rollout", "status", &team]).await).await?;
    let dashboard = Dashboard::start(&cp, &Identity::Admin).await?;
    let browser = Browser::start().await?;

    world.class("base", base("private-two", "{{ .Namespace.Labels.owner }}")).await?;
    browser.open(&dashboard.address(&format!("/classes/{team}"))).await?;
    has_command(&browser, &format!("nsclass rollout undo {team}")).await?;
    for (group, name) in [("with-the-edit", &first), ("without-the-edit", &last)] {
        let script = format!("return [...document.querySelectorAll('#{group} .row strong')].map(it => it.innerText)");
        ensure!(browser.run(&script).await? == json!([name]), "{}", browser.text().await?);
    }

    let revision = world.binding("last").await?.and_then(|binding| binding.status?.revision).context("no revision")?;
    let title = format!("Revision {revision}");
    for (path, text) in [
        (format!("/namespaces/{last}"), title.as_str()),
        (format!("/classes/{team}/revisions"), &title),
        (format!("/classes/{}/revisions", world.name("base")), "1 namespace"),
        (
            format!("/classes/{}/revisions", world.name("base")),
            "hidden value password has changed, which changes Secret login",
        ),
        (format!("/classes/{}", world.name("base")), "which includes this class, has halted"),
    ] {
        browser.open(&dashboard.address(&path)).await?;
        browser.shows(&path, &[text]).await?;
        let page = browser.run("return document.documentElement.outerHTML").await?.to_string();
        ensure!(!page.contains("private-") && !page.contains("0 namespaces"), "{page}");
    }
    Ok(())
}

#[tokio::test]
async fn c101_a_mistyped_class_has_its_repair_and_counts_and_searches_are_right() -> Result<()> {
    let stage = Stage::shared().await?;
    stage.dashboard.says("/namespaces?page=18446744073709551615", &["payments"]).await?;
    let Some(browser) = stage.browser("/namespaces/prototype").await? else { return Ok(()) };
    has_command(
        &browser,
        "kubectl label namespace prototype nsclass.io/name=sandbox --overwrite --field-manager=nsclass",
    )
    .await?;

    browser.open(&stage.dashboard.address("/namespaces?q=kube-public")).await?;
    browser.shows("a namespace without a class", &["1 namespace", "no class"]).await?;
    browser.open(&stage.dashboard.address("/classes/sandbox")).await?;
    browser.shows("a namespace that leaves", &["leaving"]).await?;
    let text = browser.text().await?;
    ensure!(!text.contains("failing"), "{text}");
    Ok(())
}

#[tokio::test]
async fn c38_c101_no_page_shows_a_value_that_can_fill_a_secret() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
    let (_operator, world) = (Operator::start(&cp, options).await?, World::new(&cp, "private"));
    let secret = |metadata: Value, value: Value| json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": { "a": value } });
    let each = json!({ "name": "code-{{ .Item | sha256sum | trunc 8 }}", "annotations": { "nsclass.io/for-each": ".Inputs.codes" } });
    let items = [
        secret(json!({ "name": "twice" }), json!("{{ .Inputs.pin }}")),
        secret(each, json!("{{ .Item }}")),
        secret(json!({ "name": "number" }), json!(47_114_711)),
    ];
    let inputs = json!({ "pin": {}, "codes": { "type": "list", "default": ["private-default"] } });
    world.class("std", json!({ "inputs": inputs, "resources": items })).await?;
    let namespace = world.namespace("shop").of_class("std").annotation("var.nsclass.io/codes", "private-code");
    namespace
        .label("var.nsclass.io/pin", "private-label")
        .annotation("var.nsclass.io/pin", "private-annotation")
        .create()
        .await?;
    let (class, shop) = (format!("/classes/{}", world.name("std")), format!("/namespaces/{}", world.name("shop")));
    let dashboard = Dashboard::start(&cp, &Identity::Admin).await?;
    dashboard.says(&shop, &["expected string", "var.nsclass.io/pin", "<code>***</code>"]).await?;

    for path in ["/", "/namespaces", "/audit", &class, &format!("{class}/revisions"), &shop] {
        let (_, page) = http_get(dashboard.listens, &format!("{}{path}", dashboard.root)).await?;
        let secrets = ["private-default", "private-code", "private-label", "private-annotation", "47114711"];
        ensure!(secrets.iter().all(|secret| !page.contains(secret)), "{path}: {page}");
    }
    Ok(())
}

#[tokio::test]
async fn c101_a_home_whose_claims_are_all_refused_is_listed_with_its_budget() -> Result<()> {
    let (cp, _operator) = crate::helpers::claims::shared().await?;
    let home = crate::helpers::claims::Team::new(cp, "poor", 1, "cpu=500m").await?;
    home.claim("a", "1h").await?;
    home.says("a", "OverBudget").await?;

    let dashboard = Dashboard::start(cp, &Identity::Admin).await?;
    dashboard
        .says("/homes", &["poor</strong><span>0 namespaces", "1 refused claim", "requests.cpu: 0 of 500m"])
        .await?;
    dashboard.says("/namespaces/poor", &[r#"aria-label="refused""#]).await
}
