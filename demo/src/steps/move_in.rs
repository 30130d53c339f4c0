//! Existing namespaces get a class, and none of their objects changes.

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{
    ControlPlane, GENEROUS, Identity, Program, ScratchDir,
    hand_kept::{self, LABEL, TEAMS},
};

use crate::demo::{Demo, ready};

const PREFIX: &str = "old";

/// Only on a control plane of our own.
pub async fn play(demo: &Demo<'_>, plane: &ControlPlane) -> Result<()> {
    demo.screen.step(
        "Namespaces that were kept by hand move in",
        "Four teams have copies of the same objects, with other groups and quotas. One has opened its NetworkPolicy.",
    );
    for team in TEAMS {
        plane.apply_yaml(&hand_kept::file(PREFIX, team)).await?;
    }
    let (before, dir) = (hand_kept::state(&plane.admin(), PREFIX).await?, ScratchDir::new("nsclass-demo-")?);
    let file = dir.path().join("move.yaml");
    let run = async |command: &str| {
        let arguments = command.split(' ').map(|word| if word == "move.yaml" { file.clone() } else { word.into() });
        let kubeconfig = plane.kubeconfig("nsclass", &Identity::Admin)?;
        let program = Program::named("nsclass").args(arguments).env("KUBECONFIG", kubeconfig).start().await?;
        ensure!(matches!(program.wait(GENEROUS).await?.code(), Some(0 | 1)), "{}", program.stderr()?);
        Ok((program.stdout()?, program.stderr()?))
    };
    let import = format!("import namespaces -l {LABEL} --name hand-kept");
    demo.screen.command(&format!("nsclass {import} > move.yaml"));
    let (manifests, report) = run(&import).await?;
    std::fs::write(&file, &manifests)?;
    report.lines().take_while(|line| !line.starts_with("Next")).for_each(|line| demo.screen.say(line));

    demo.screen.command("nsclass plan --adopt -f move.yaml");
    let plan = run("plan --adopt -f move.yaml").await?.0;
    let summary = "15 objects in 4 namespaces are taken over, 0 fields change";
    ensure!(plan.contains(summary), "{plan}");
    demo.screen.tick(summary);

    demo.screen.command("sed '/^---$/,$d' move.yaml | kubectl apply --server-side -f -");
    demo.screen.command("nsclass move-in -f move.yaml");
    hand_kept::apply(plane, &manifests).await?;
    demo.check("all four namespaces are ready", async || {
        for team in TEAMS {
            let ready = ready(&demo.cluster.binding(&format!("{PREFIX}-{team}")).await?.context("no binding")?)?;
            ensure!(ready.status == "True", "{}", ready.message);
        }
        Ok(())
    })
    .await?;
    demo.check_now("every object has the same UID and content, and none is new", async || {
        let after = hand_kept::state(&plane.admin(), PREFIX).await?;
        ensure!(after == before, "{before:#?}\n{after:#?}");
        Ok(())
    })
    .await
}
