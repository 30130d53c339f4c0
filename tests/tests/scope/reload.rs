//! The scope is changed while the controller runs.

use anyhow::{Result, ensure};
use nsclass_testkit::eventually;

use crate::helpers::scope::{LABEL, Stage, class, verdict};

#[tokio::test]
async fn s10_an_invalid_scope_is_ignored_on_reload() -> Result<()> {
    let world = Stage::open("s10").await?;
    let operator = world.operator("one", &["a"]).await?;
    world.class("std", class(&["m"], "1")).await?;
    for namespace in ["a", "b"] {
        world.namespace(namespace).of_class("std").label(LABEL, world.value(namespace)).create().await?;
    }
    world.managed_by("a", "one").await?;
    ensure!(world.binding("b").await?.is_none(), "b is bound out of scope");

    operator.reconfigure(&world.config("one", &["b"]))?;
    world.managed_by("b", "one").await?;
    world.released("a").await?;
    world.maps("a").get("m").await?;
    ensure!((operator.metric("nsclass_scope_generation").await? - 2.0).abs() < 0.1, "no second generation");
    ensure!(operator.metric("nsclass_scope_flips_total{direction=\"Left\"}").await? >= 1.0, "no flip");

    operator.reconfigure("scope: { namespaces: [a], namespaceSelector: {} }")?;
    eventually("the invalid file is reported", async || {
        ensure!(operator.metric("nsclass_configuration_refused").await? > 0.5, "not yet");
        let (_, ready) = operator.get("/readyz?verbose").await?;
        ensure!(ready.contains("configuration file is invalid"), "{ready}");
        Ok(())
    })
    .await?;
    ensure!(verdict(&operator, &world.name("b")).await? == "InScope", "the old scope must still apply");
    operator.reconfigure(&world.config("one", &["a", "b"]))?;
    world.managed_by("a", "one").await?;
    world.managed_by("b", "one").await?;
    operator.program().ensure_running()
}
