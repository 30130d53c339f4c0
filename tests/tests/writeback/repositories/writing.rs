//! Changes become commits.

use std::time::Duration;

use anyhow::{Result, ensure};
use nsclass_testkit::{
    eventually,
    git_server::{Https, Origin},
    holds_for,
};
use nsclass_writeback::{
    branch::Message,
    change::{Prune, Remote, Resync, Unfit},
    spec::message::MessageTemplate,
};
use serde_json::json;

use crate::helpers::repositories::{FILES, KUSTOMIZATION, Live, SETTINGS, Stage, Wanted, https, id, local};

#[tokio::test]
async fn f51_changes_in_one_window_are_one_commit() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let wanted = Wanted { window: Duration::from_secs(2), ..Wanted::default() };
    let stage = Stage::start(https(&server)?, &live, wanted).await?;
    stage
        .report("the folder is valid and matches the live objects", |report| report.synced.reason.as_str() == "Pushed")
        .await?;
    ensure!(origin.log()?.len() == 1, "equal content must not cause a commit: {:?}", origin.log()?);

    stage.set("one", "debug").await?;
    stage.set("two", "warn").await?;
    stage.arrived(&origin).await?;
    let files = origin.files()?;
    let expected = SETTINGS.replace("level: info # or", "level: debug # or").replace("'info'", "'warn'");
    ensure!(files["apps/settings.yaml"] == expected, "{}", files["apps/settings.yaml"]);
    ensure!(files["apps/kustomization.yaml"] == KUSTOMIZATION && files.len() == 3, "{:?}", files.keys());
    let log = origin.log()?;
    ensure!(log.len() == 2 && log[0].subject == "2 changes to team-a/prod by the operator", "{log:?}");
    ensure!(log[0].author == "Namespace Class <nsclass@localhost>" && log[0].committer == "Namespace Class", "{log:?}");
    ensure!(origin.git(["fsck", "--strict"])?.is_empty(), "the objects are whole");

    let report = stage.report("the commit is reported", |report| report.last_push.is_some()).await?;
    ensure!(report.last_push.as_ref().map(|(id, _)| id) == Some(&log[0].id), "{report:?}");
    ensure!(report.revision == Some(log[0].id.clone()) && report.documents == 2 && report.pending == 0, "{report:?}");
    stage.stop().await
}

#[tokio::test]
async fn f30_unchanged_objects_cause_no_commit_and_no_fetch() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let directory = tempfile::tempdir()?;
    let wanted =
        || Wanted { directory: Some(directory.path().to_owned()), poll: Duration::from_hours(1), ..Wanted::default() };
    let stage = Stage::start(https(&server)?, &live, wanted()).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    stage.stop().await?;
    let (fetched, asked) = (server.fetches(), server.requests());

    // After a restart without changes, the clone is kept, so one request is enough.
    let stage = Stage::start(https(&server)?, &live, wanted()).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    stage.set("one", "info").await?;
    holds_for(Duration::from_secs(1), "nothing is written", async || {
        ensure!(origin.log()?.len() == 1, "{:?}", origin.log()?);
        Ok(())
    })
    .await?;
    ensure!(server.pushes() == 0 && stage.recorder.reports() <= 3, "{} {}", server.pushes(), stage.recorder.reports());
    // `git ls-remote` sends a request that is refused, one for the advertisement, and with protocol 2 one for the refs, which counts as a
    // fetch.
    let (fetched, asked) = (server.fetches() - fetched, server.requests() - asked);
    ensure!(fetched <= 1 && asked <= 3, "{fetched} fetches, {asked} requests");
    stage.stop().await
}

#[tokio::test]
async fn f35_new_objects_get_files_and_deleted_ones_lose_them() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    stage.set("three", "new").await?;
    stage.arrived(&origin).await?;
    let path = "apps/team-a/core/configmaps/three.yaml";
    ensure!(origin.files()?.contains_key(path), "{:?}", origin.files()?.keys());
    ensure!(origin.log()?[0].subject == "[CREATE] v1/configmaps team-a/three", "{:?}", origin.log()?);

    stage.delete("two").await?;
    eventually("the second document is removed", async || {
        let text = origin.files()?["apps/settings.yaml"].clone();
        ensure!(!text.contains("two"), "{text}");
        Ok(())
    })
    .await?;
    ensure!(origin.log()?[0].subject == "[DELETE] v1/configmaps team-a/two", "{:?}", origin.log()?);
    stage.delete("three").await?;
    eventually("the file is deleted", async || {
        ensure!(!origin.files()?.contains_key(path));
        Ok(())
    })
    .await?;
    stage.stop().await
}

#[tokio::test]
async fn f51_a_worker_without_a_stored_state_pushes_a_waiting_deletion_when_it_stops() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    stage.delete("two").await?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;

    stage.stop().await?;
    ensure!(!origin.files()?["apps/settings.yaml"].contains("name: two"), "{:?}", origin.log()?);
    Ok(())
}

#[tokio::test]
async fn f50_a_new_orphan_stays_and_with_prune_never_so_does_a_deleted_object() -> Result<()> {
    for prune in [Prune::OnEvent, Prune::Always] {
        let origin = Origin::with(FILES)?;
        let live = Live::changed();
        live.delete("two");
        let stage = Stage::start(local(&origin)?, &live, Wanted { prune, ..Wanted::default() }).await?;
        stage.arrived(&origin).await?;
        let text = origin.files()?["apps/settings.yaml"].clone();
        ensure!(text.contains("name: two"), "{prune:?}: {text}");
        stage.stop().await?;
    }
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted { prune: Prune::Never, ..Wanted::default() }).await?;
    stage.delete("two").await?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;
    ensure!(origin.files()?["apps/settings.yaml"].contains("name: two"));
    stage.stop().await
}

#[tokio::test]
async fn f39_without_recipients_a_secret_is_not_written_and_counted() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "pass", "namespace": "team-a" },
        "data": { "password": "c2VzYW1lLW9wZW4=" },
    });
    let scratch = Live::with(&[]);
    stage.worker.send(Message::Change(scratch.put(id("secrets", "pass"), secret))).await?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;
    let report = stage.report("the Secret is counted", |report| report.refused.secrets == 1).await?;
    ensure!(report.refused.count == 1 && report.refused.first[0].object == "secrets team-a/pass", "{report:?}");
    ensure!(report.synced.reason.as_str() == "ObjectsRefused", "{report:?}");
    ensure!(report.synced.message.starts_with("1 object is not written. secrets team-a/pass: "), "{report:?}");
    ensure!(!format!("{:?}{}", origin.files()?, stage.recorder.everything()).contains("c2VzYW1l"));
    stage.stop().await
}

#[tokio::test]
async fn f59_the_provider_has_a_template_for_commit_messages() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let template = MessageTemplate::parse("live({target}): {operation} {object} by {author}");
    let template = template.map_err(|fault| anyhow::anyhow!("{fault}"))?;
    let remote = Remote { message: Some(template), ..local(&origin)? };
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(remote, &live, Wanted::default()).await?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;
    let subject = &origin.log()?[0].subject;
    ensure!(subject == "live(team-a/prod): UPDATE v1/configmaps team-a/one by the operator", "{subject}");
    stage.stop().await
}

#[tokio::test]
async fn f50_a_resync_removes_deleted_objects_and_keeps_refused_ones() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    let Message::Resync(nothing) = Live::default().resync() else { unreachable!("it is a set") };
    // The list lacks `two`, so it was deleted.
    let refused = vec![(id("configmaps", "one"), Unfit::Large)];
    stage.worker.send(Message::Resync(Resync { refused, ..nothing })).await?;
    let report = stage.report("one is refused", |report| report.refused.count == 1).await?;
    let refused = &report.refused.first[0];
    ensure!(refused.object == "configmaps team-a/one" && refused.message.contains("more than 16 MiB"), "{refused:?}");
    eventually("only the document of the deleted object is removed", async || {
        let text = origin.files()?["apps/settings.yaml"].clone();
        ensure!(text.contains("name: one") && !text.contains("two"), "{text}");
        Ok(())
    })
    .await?;
    stage.stop().await
}

#[tokio::test]
async fn f51_pending_changes_are_pushed_at_shutdown() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let wanted = Wanted { window: Duration::from_mins(10), ..Wanted::default() };
    let stage = Stage::start(local(&origin)?, &live, wanted).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    stage.set("one", "debug").await?;
    stage.taken().await?;
    ensure!(origin.log()?.len() == 1, "the window is open");
    stage.stop().await?;
    ensure!(origin.log()?.len() == 2 && origin.files()?["apps/settings.yaml"].contains("level: debug"));
    Ok(())
}

#[tokio::test]
async fn f51_too_many_pending_changes_are_replaced_by_a_resync() -> Result<()> {
    let broken = SETTINGS.replace("data:\n  level", "data: [\n  level");
    let files = [FILES[0], ("apps/settings.yaml", &*broken)];
    let origin = Origin::with(&files)?;
    let live = Live::with(&[("one", "info")]);
    let wanted = Wanted { pending_bytes: 10_000, ..Wanted::default() };
    let stage = Stage::start(local(&origin)?, &live, wanted).await?;
    stage.report("the folder is not valid", |report| report.repository_valid.status == Some(false)).await?;
    for number in 0..100 {
        stage.set(&format!("n{number}"), "some").await?;
    }
    let ann = origin.person("ann")?;
    ann.write("apps/settings.yaml", SETTINGS)?;
    ann.push("Fix it")?;
    stage.arrived(&origin).await?;
    ensure!(stage.recorder.resyncs().contains(&"too many changes were pending"), "{:?}", stage.recorder.resyncs());
    stage
        .report("everything is written", |report| {
            report.synced.reason.as_str() == "NotBuilt" && report.documents == 102
        })
        .await?;
    stage.stop().await
}

#[tokio::test]
async fn f51_too_many_changes_during_an_outage_are_replaced_by_a_resync() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let wanted = Wanted { pending_bytes: 10_000, poll: Duration::from_hours(1), ..Wanted::default() };
    let stage = Stage::start(https(&server)?, &live, wanted).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    origin.refuse_pushes(Some("only on weekdays"))?;
    stage.set("one", "debug").await?;
    stage.report("it is reported", |report| report.synced.reason.as_str() == "PushRefused").await?;
    stage.delete("two").await?;
    for number in 0..100 {
        stage.set(&format!("n{number}"), "some").await?;
    }
    eventually("a resync is requested", async || {
        ensure!(stage.recorder.resyncs().contains(&"too many changes were pending"), "{:?}", stage.recorder.last());
        Ok(())
    })
    .await?;
    origin.refuse_pushes(None)?;
    stage.arrived(&origin).await?;
    stage
        .report("everything is written", |report| {
            report.synced.reason.as_str() == "NotBuilt" && report.documents == 101
        })
        .await?;
    stage.stop().await
}

#[tokio::test]
async fn f50_after_dropped_changes_a_deletion_waits_for_the_lists_of_the_other_kinds() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted { pending_bytes: 10_000, ..Wanted::default() }).await?;
    stage.worker.send(list_of_accounts(&["a", "b", "c", "d"])).await?;
    stage
        .report("all are pushed", |report| report.synced.reason.as_str() == "NotBuilt" && report.documents == 6)
        .await?;

    // This change alone is too large for the queue. The fixture then lists only the ConfigMaps again.
    live.delete("two");
    stage.set("one", &"x".repeat(20_000)).await?;
    stage.arrived(&origin).await?;
    ensure!(stage.recorder.resyncs().contains(&"too many changes were pending"), "{:?}", stage.recorder.resyncs());

    let tip = origin.tip()?;
    holds_for(Duration::from_secs(8), "the document stays", async || {
        ensure!(origin.files()?["apps/settings.yaml"].contains("two"), "{:?}", origin.log()?);
        Ok(())
    })
    .await?;

    stage.worker.send(list_of_accounts(&[])).await?;
    stage.report("the deletions are a conflict", |report| report.synced.reason.as_str() == "Conflict").await?;
    ensure!(origin.tip()? == tip, "{:?}", origin.log()?);
    stage.stop().await
}

fn list_of_accounts(names: &[&str]) -> Message {
    let accounts = Live::default();
    for name in names {
        let metadata = json!({ "name": name, "namespace": "team-a" });
        accounts.put(
            id("serviceaccounts", name),
            json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata }),
        );
    }

    let Message::Resync(mut list) = accounts.resync() else { unreachable!("it is a set") };
    list.streamed[0].resource = "serviceaccounts".into();
    Message::Resync(list)
}
