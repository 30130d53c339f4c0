//! The tour that `cargo demo` plays: the idea of the operator in eight steps.

mod classes;
mod processes;

use anyhow::{Context, Result, ensure};

use super::{
    operator,
    writeback::{self, Repository},
};
use crate::{demo::Demo, shell::Shell, stage::Stage};

const WEB: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: team-a }
spec:
  replicas: 2   # one for each zone
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: web }] }
";

pub async fn play(demo: &Demo<'_>, stage: &Stage, shell: &Shell<'_>) -> Result<()> {
    demo.screen
        .step("The operator starts", "Two webhooks and two controllers run beside a control plane on this machine.");
    demo.screen.quietly(operator::start(demo, stage)).await?;
    operator::show_processes(demo, stage).await?;
    demo.screen.tick("all four are ready, and one controller leads");
    classes::fill(demo, shell).await?;
    classes::guard(demo, shell).await?;
    classes::switch(demo, shell).await?;
    classes::edit(demo, shell).await?;
    processes::scope(demo, stage, shell).await?;
    processes::takeover(demo, stage, shell).await?;
    write_back(demo, stage, shell).await?;
    demo.screen.end_step();
    Ok(())
}

async fn write_back(demo: &Demo<'_>, stage: &Stage, shell: &Shell<'_>) -> Result<()> {
    demo.screen.step(
        "A live change goes back to Git",
        "The Deployment web comes from a folder in Git that the operator may write.",
    );
    let repository = Repository::with(vec![("apps/web.yaml".to_owned(), WEB.to_owned())]).await?;
    shell.write("web.yaml", WEB)?;
    shell.run("kubectl create namespace team-a\nkubectl apply -f web.yaml").await?;
    demo.screen.quietly(operator::start_writer(demo, stage)).await?;
    demo.screen.quietly(writeback::wire(demo, &repository)).await?;
    shell.show("kubectl scale deployment web -n team-a --replicas 3").await?;
    let is_pushed = async || (repository.commits()? == 2).then_some(()).context("there is no commit yet");
    demo.screen.quietly(demo.check("the change is pushed", is_pushed)).await?;
    demo.screen.command("git show --format=%s --unified=0");
    let diff = repository.last_commit()?;
    demo.screen.output(&diff);
    demo.check_now("the commit changes one line, and keeps its comment", async || {
        ensure!(
            diff.ends_with("\n-  replicas: 2   # one for each zone\n+  replicas: 3   # one for each zone"),
            "{diff}"
        );
        Ok(())
    })
    .await
}
