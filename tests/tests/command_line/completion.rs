//! The real kubectl completes the words of the plugin.

use std::os::unix::fs::symlink;

use anyhow::{Result, ensure};
use nsclass_testkit::{ScratchDir, assets, program};
use tokio::process::Command;

#[tokio::test]
async fn c82_kubectl_completes_commands_flags_and_values() -> Result<()> {
    let (dir, tool) = (ScratchDir::new("nsclass-completion-")?, program::path("nsclass".to_owned()).await?);
    for name in ["kubectl-nsclass", "kubectl_complete-nsclass"] {
        symlink(&tool, dir.path().join(name))?;
    }
    for (words, wanted) in [
        ("ex", "explain :4"),
        ("--context plan rollout st", "status :4"),
        ("rbac-check --ser", "--service-account :4"),
        ("plan -o j", "json :4"),
        ("plan --output=j", "json :4"),
        ("plan -f ", ":0"),
        ("completions b", "bash :4"),
    ] {
        let mut kubectl = Command::new(assets::find(&assets::KUBECTL)?.join("kubectl"));
        let output =
            kubectl.args(["__complete", "nsclass"]).args(words.split(' ')).env("PATH", dir.path()).output().await?;
        let said = String::from_utf8(output.stdout)?;
        ensure!(said.split_whitespace().eq(wanted.split(' ')), "{words}: {said}");
    }
    Ok(())
}
