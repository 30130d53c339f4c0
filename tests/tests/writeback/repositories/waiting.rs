//! What a target says while its changes are not in Git.

use std::{fs, os::unix::fs::PermissionsExt, time::Duration};

use anyhow::{Result, ensure};
use nsclass_testkit::{
    eventually,
    git_server::{Https, Origin},
};
use nsclass_writeback::change::{Prune, Remote};

use crate::helpers::repositories::{FILES, Live, SETTINGS, Stage, Wanted, https, local};

const HOUR: Duration = Duration::from_hours(1);

async fn start_pushed(remote: Remote, wanted: Wanted) -> Result<Stage> {
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(remote, &live, wanted).await?;
    stage.report("all is pushed", |report| report.synced.message.contains("all changes are pushed; 2 of 2")).await?;
    Ok(stage)
}

#[tokio::test]
async fn f80_the_edits_of_a_window_change_only_the_message_and_only_once() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let stage = start_pushed(local(&origin)?, Wanted { window: HOUR, ..Wanted::default() }).await?;
    let reports_before = stage.recorder.reports();

    stage.set("one", "debug").await?;
    let report = stage.report("the edit waits", |report| report.synced.message.contains("edits are waiting")).await?;
    ensure!(report.synced.status == Some(true) && report.synced.reason.as_str() == "Pushed", "{report:?}");
    ensure!(!report.synced.message.contains("all changes are pushed"), "{report:?}");

    for number in 0..20 {
        stage.set("two", &format!("level-{number}")).await?;
    }
    // The worker answers this message after the edits, with one more report.
    stage.taken().await?;
    ensure!(stage.recorder.reports() == reports_before + 2, "{}", stage.recorder.everything());
    stage.stop().await
}

#[tokio::test]
async fn f80_a_conflict_keeps_its_reason_while_an_edit_waits() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "debug"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted { window: HOUR, ..Wanted::default() }).await?;
    stage.report("a conflict", |report| report.synced.reason.as_str() == "Conflict").await?;

    stage.set("two", "debug").await?;

    let report = stage.report("the edit waits", |report| report.synced.message.contains("edits are waiting")).await?;
    ensure!(report.synced.status == Some(false) && report.synced.reason.as_str() == "Conflict", "{report:?}");
    ensure!(report.synced.message.contains("team-a/one"), "{report:?}");
    stage.stop().await
}

#[tokio::test]
async fn f80_a_target_is_pending_while_other_writers_overtake_it() -> Result<()> {
    // Another writer moves the branch during each push, and the file `overtaken` gets a line.
    const OVERTAKE: &str = "#!/bin/sh
unset GIT_QUARANTINE_PATH GIT_OBJECT_DIRECTORY GIT_ALTERNATE_OBJECT_DIRECTORIES
git update-ref refs/heads/main $(git -c user.name=ann -c user.email=ann@example.com commit-tree -p main -m Other 'main^{tree}')
echo >>overtaken
";
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let stage = start_pushed(https(&server)?, Wanted::default()).await?;
    let hook = origin.path().join("hooks/pre-receive");
    fs::create_dir_all(origin.path().join("hooks"))?;
    fs::write(&hook, OVERTAKE)?;
    fs::set_permissions(&hook, fs::Permissions::from_mode(0o755))?;

    stage.set("one", "debug").await?;
    // The second push begins after the report about the first, and the ninth after a pause.
    for pushes in [2, 9] {
        eventually("the worker is overtaken", async || {
            ensure!(fs::read(origin.path().join("overtaken"))?.len() >= pushes, "{:?}", stage.recorder.last());
            Ok(())
        })
        .await?;
        let report = stage.recorder.last();
        ensure!(report.as_ref().is_some_and(|report| report.synced.reason.as_str() == "Pending"), "{report:?}");
    }
    ensure!(!stage.recorder.everything().contains("GitFailed"), "{}", stage.recorder.everything());

    fs::remove_file(hook)?;
    stage.arrived(&origin).await?;
    stage.report("all is pushed", |report| report.synced.message.contains("all changes are pushed")).await?;
    stage.stop().await
}

#[tokio::test]
async fn f50_a_document_that_a_commit_has_removed_is_not_reported_as_kept() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let stage = start_pushed(local(&origin)?, Wanted { prune: Prune::Never, poll: HOUR, ..Wanted::default() }).await?;

    // The worker does not poll, so only a read for the deletion can show it this commit.
    let ann = origin.person("ann")?;
    ann.write("apps/settings.yaml", SETTINGS.split("---\n").next().unwrap_or_default())?;
    ann.push("Remove two")?;
    stage.delete("two").await?;
    stage.delete("one").await?;

    let kept = eventually("the document that stays is reported", async || {
        let notices = stage.recorder.notices().into_iter().filter(|notice| notice.reason == "DocumentKept");
        let messages: String = notices.map(|notice| notice.message).collect();
        ensure!(messages.contains("team-a/one"), "{messages}");
        Ok(messages)
    })
    .await?;
    ensure!(!kept.contains("team-a/two"), "{kept}");
    stage.stop().await
}
