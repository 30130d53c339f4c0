//! A page that was updated equals the page that is loaded anew (class.md C102). `PROPTEST_RNG_SEED` chooses the events.

use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use k8s_openapi::api::core::v1::{ConfigMap, ServiceAccount};
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_shared::names::{CLASS_LABEL, SUSPEND_ANNOTATION};
use nsclass_testkit::{
    Browser, ControlPlane, Identity, Operator, OperatorOptions, PATIENT_LEADER, World, eventually, lacks, size,
};
use serde_json::{Value, json};

use super::stage::Dashboard;

const NAMESPACES: [&str; 5] = ["a", "b", "c", "d", "e"];

/// The content that is shown, and that of two loads with a second between them. Only the user opens details.
const COMPARE: &str = "
    const content = (page) => page.querySelector('main').outerHTML.replaceAll(' open=\"\"', '');
    const load = async () => content(new DOMParser().parseFromString(await (await fetch(location.href)).text(), 'text/html'));
    return (async () => {
        const first = await load();
        await new Promise((resolve) => setTimeout(resolve, 1000));
        return [first, await load(), content(document)];
    })()";

#[derive(Debug)]
enum Event {
    Label(&'static str, Option<&'static str>),
    Suspend(&'static str, bool),
    /// Deletes the objects that are in the way of the class.
    Repair(&'static str),
    Edit(u8),
}

fn event(dice: &mut Rng) -> Event {
    let namespace = NAMESPACES[dice.usize(..NAMESPACES.len())];
    match dice.u8(..7) {
        0..3 => Event::Label(namespace, [Some("std"), Some("sdt"), None][dice.usize(..3)]),
        3 => Event::Suspend(namespace, dice.bool()),
        4 => Event::Repair(namespace),
        _ => Event::Edit(dice.u8(..3)),
    }
}

fn object(kind: &str, namespace: Option<&str>) -> Value {
    json!({ "apiVersion": "v1", "kind": kind, "metadata": { "name": "about", "namespace": namespace } })
}

async fn play(world: &World, event: &Event) -> Result<()> {
    match *event {
        Event::Label(namespace, class) => {
            world.label(namespace, CLASS_LABEL, class.map(|class| world.name(class)).as_deref()).await?;
        }
        Event::Suspend(namespace, is_suspended) => {
            let patch =
                json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: is_suspended.then_some("true") } } });
            world.namespaces().patch(&world.name(namespace), &PatchParams::default(), &Patch::Merge(patch)).await?;
        }
        Event::Repair(namespace) => {
            let (name, theirs) = (world.name(namespace), kube::api::ListParams::default().labels("theirs"));
            Api::<ConfigMap>::namespaced(world.client(), &name)
                .delete_collection(&DeleteParams::default(), &theirs)
                .await?;
            Api::<ServiceAccount>::namespaced(world.client(), &name)
                .delete_collection(&DeleteParams::default(), &theirs)
                .await?;
        }
        Event::Edit(version) => {
            let mut items = ["ConfigMap", "ServiceAccount"].map(|kind| object(kind, None));
            items[0]["data"] = json!({ "version": version.to_string() });
            world.class("std", json!({ "optOutDelay": "10m", "resources": items })).await?;
        }
    }
    Ok(())
}

async fn until_equal(browser: &Browser) -> Result<()> {
    eventually("the page equals a new one", async || {
        let [first, second, shown]: [String; 3] = serde_json::from_value(browser.run(COMPARE).await?)?;
        ensure!(first == second && shown == second, "loaded: {second}\nshown: {shown}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c102_an_updated_page_equals_the_page_that_is_loaded_anew() -> Result<()> {
    if lacks(nsclass_testkit::browser::programs()) {
        return Ok(());
    }
    let seed = std::env::var("PROPTEST_RNG_SEED").map_or(Ok(1), |seed| seed.parse())?;
    let mut dice = Rng::with_seed(seed);
    let cp = ControlPlane::exclusive().await?;
    let options = OperatorOptions { config: PATIENT_LEADER.to_owned(), ..OperatorOptions::default() };
    let (_operator, world) = (Operator::start(&cp, options).await?, World::new(&cp, "law"));
    play(&world, &Event::Edit(0)).await?;
    // The remedy depends on the kind, so these namespaces fall into two groups with one reason.
    for (short, kind) in
        NAMESPACES.into_iter().zip(["ConfigMap", "ConfigMap", "ServiceAccount", "ServiceAccount", "ConfigMap"])
    {
        world.namespace(short).create().await?;
        let mut theirs = object(kind, Some(&world.name(short)));
        theirs["metadata"]["labels"] = json!({ "theirs": "" });
        cp.apply_yaml(&theirs.to_string()).await?;
        world.join(short, "std").await?;
        world.not_ready(short, "NotOwned").await?;
    }
    let (dashboard, browser) = (Dashboard::start(&cp, &Identity::Admin).await?, Browser::start().await?);

    let class = format!("/classes/{}", world.name("std"));
    browser.open(&dashboard.address(&class)).await?;
    for event in [Event::Repair("e"), Event::Edit(1)] {
        play(&world, &event).await?;
    }
    browser.shows("the repair", &["BindingRecorded · 1 namespace"]).await?;
    until_equal(&browser).await?;

    // No change of the cluster comes with the next minute.
    world.class("short", json!({ "optOutDelay": "100s", "resources": [object("ConfigMap", None)] })).await?;
    world.namespace("leaving").of_class("short").create().await?;
    world.ready("leaving", "short").await?;
    browser.open(&dashboard.address(&format!("/classes/{}", world.name("short")))).await?;
    play(&world, &Event::Label("leaving", None)).await?;
    browser.shows("the time counts down", &["in 1 min"]).await?;

    let namespace = format!("/namespaces/{}", world.name("a"));
    for path in ["/", "/namespaces", &class, &format!("{class}/revisions"), &namespace, "/audit", "/homes"] {
        browser.open(&dashboard.address(path)).await?;
        for _ in 0..size(2, 10) {
            let event = event(&mut dice);
            play(&world, &event).await?;
            until_equal(&browser)
                .await
                .with_context(|| format!("{path} after {event:?}, with PROPTEST_RNG_SEED={seed}"))?;
        }
    }
    Ok(())
}
