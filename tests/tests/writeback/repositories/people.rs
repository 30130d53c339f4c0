//! Users and other programs push to the same branch.

use std::time::Duration;

use anyhow::{Result, ensure};
use nsclass_testkit::{
    GENEROUS, eventually,
    git_server::{Https, Origin, git_program},
};
use nsclass_writeback::git::{Budget, Pushed, Repository};

use crate::helpers::repositories::{FILES, Live, SETTINGS, Stage, Wanted, https, local};

/// Workers that read the branch only when they write.
fn never_polls() -> Wanted {
    Wanted { poll: Duration::from_hours(1), ..Wanted::default() }
}

#[tokio::test]
async fn f57_a_users_commit_is_fetched_before_a_write_and_kept() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(https(&server)?, &live, never_polls()).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    let ann = origin.person("ann")?;
    ann.write("apps/settings.yaml", &SETTINGS.replace("# Owned by team A.", "# Owned by teams A and B."))?;
    ann.write("docs/new.md", "hello\n")?;
    ann.push("Explain")?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;
    let (files, log) = (origin.files()?, origin.log()?);
    ensure!(files["apps/settings.yaml"].starts_with("# Owned by teams A and B.\n"), "{}", files["apps/settings.yaml"]);
    ensure!(files.contains_key("docs/new.md") && log.len() == 3 && log[1].subject == "Explain", "{log:?}");
    ensure!(log[0].body.is_empty(), "a changed comment must not be reported as lost: {log:?}");
    stage.stop().await
}

#[tokio::test]
async fn f57_a_users_commit_is_fetched_without_a_write() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    let ann = origin.person("ann")?;
    ann.write("docs/new.md", "hello\n")?;
    ann.push("Explain")?;
    let tip = origin.tip()?;
    stage.report("the new tip is known", |report| report.revision.as_deref() == Some(&*tip)).await?;
    ensure!(origin.log()?.len() == 2, "nothing was written");
    stage.stop().await
}

#[tokio::test]
async fn f57_a_commit_that_was_not_fetched_yet_is_not_overwritten() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, never_polls()).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    let ann = origin.person("ann")?;
    ann.write("apps/settings.yaml", &SETTINGS.replace("level: info #", "level: trace #").replace("'info'", "'fatal'"))?;
    ann.push("Edit both")?;
    stage.set("one", "debug").await?;
    let report = stage.report("a conflict", |report| report.synced.reason.as_str() == "Conflict").await?;
    ensure!(report.synced.message.contains("team-a/one") && !report.synced.message.contains("two"), "{report:?}");
    ensure!(origin.log()?.len() == 2, "{:?}", origin.log()?);
    stage.stop().await
}

#[tokio::test]
async fn f57_a_push_overwrites_no_commit_that_came_after_the_fetch_and_restores_none_that_went() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let first = origin.tip()?;
    let remote = local(&origin)?;
    let directory = tempfile::tempdir()?;
    let budget = Budget { repository: 1 << 20, transfer: GENEROUS, local: GENEROUS };
    let repository = Repository::open(git_program(), directory.path(), "copy", budget)?;
    repository.prepare().await?;
    // The first fetch is shallow, so only a later one has the parent of its commit.
    repository.fetch(&remote, Some("main")).await?;

    let person = origin.person("reviewer")?;
    person.write("README.md", "A password.\n")?;
    person.push("Add a note")?;
    let fetched = repository.fetch(&remote, Some("main")).await?;

    person.write("README.md", "Added meanwhile.\n")?;
    person.push("Correct the note")?;
    let tip = origin.tip()?;

    ensure!(repository.push(&remote, "main", Some(&fetched), &fetched, &[]).await? == Pushed::Moved);
    ensure!(origin.tip()? == tip);

    // Only the lease refuses this push, because it is a fast-forward.
    person.rewrite(&first)?;
    ensure!(repository.push(&remote, "main", Some(&fetched), &fetched, &[]).await? == Pushed::Moved);
    ensure!(origin.tip()? == first);
    Ok(())
}

#[tokio::test]
async fn f51_commits_of_a_user_and_many_changes_are_all_kept() -> Result<()> {
    let names: Vec<String> = (0..nsclass_testkit::size(200, 1_000)).map(|number| format!("c{number}")).collect();
    let documents: Vec<String> = names
        .iter()
        .map(|name| format!("# About {name}.\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\ndata:\n  level: info # {name}\n"))
        .collect();
    let files: Vec<(String, String)> = documents
        .chunks(20)
        .enumerate()
        .map(|(number, documents)| (format!("apps/f{number}.yaml"), documents.join("---\n")))
        .collect();
    let resources: Vec<String> = (0..files.len()).map(|number| format!("- f{number}.yaml\n")).collect();
    let kustomization = format!("namespace: team-a\nresources:\n{}", resources.concat());
    let all = files.iter().map(|(name, text)| (name.as_str(), text.as_str()));
    let origin = Origin::with(&all.chain([("apps/kustomization.yaml", &*kustomization)]).collect::<Vec<_>>())?;
    let server = Https::start(&origin).await?;
    let objects: Vec<(&str, &str)> = names.iter().map(|name| (name.as_str(), "info")).collect();
    let live = Live::with(&objects);
    let stage =
        Stage::start(https(&server)?, &live, Wanted { window: Duration::from_millis(20), ..Wanted::default() }).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;

    let ann = origin.person("ann")?;
    let pushes = tokio::task::spawn_blocking(move || {
        for number in 0..10 {
            ann.pull()?;
            let text = ann.read("apps/f0.yaml")?;
            let marked = text.replace(&format!("# About c{number}.\n"), &format!("# About c{number}, says Ann.\n"));
            ann.write("apps/f0.yaml", &marked)?;
            ann.write(&format!("docs/{number}.md"), "x\n")?;
            ann.push(&format!("Ann {number}"))?;
        }
        anyhow::Ok(())
    });
    for round in 0..3 {
        for name in &names {
            stage.set(name, &format!("r{round}")).await?;
        }
        tokio::task::yield_now().await;
    }
    pushes.await??;
    stage.arrived(&origin).await?;
    let (written, log) = (origin.files()?, origin.log()?);
    for number in 0..10 {
        let text = &written["apps/f0.yaml"];
        ensure!(text.contains(&format!("# About c{number}, says Ann.\n")), "{text}");
        ensure!(text.contains(&format!("level: r2 # c{number}\n")), "{text}");
        let times = log.iter().filter(|commit| commit.subject == format!("Ann {number}")).count();
        ensure!(times == 1, "commit {number} occurs {times} times");
    }
    ensure!(written.len() == files.len() + 11, "{:?}", written.keys());
    ensure!(written["apps/kustomization.yaml"] == kustomization, "the kustomization has changed");
    let empty = origin.git(["log", "--format=%H %T", "main"])?;
    let trees: Vec<&str> = empty.lines().filter_map(|line| Some(line.split_once(' ')?.1)).collect();
    ensure!(trees.windows(2).all(|pair| pair[0] != pair[1]), "no commit is empty");
    stage.stop().await
}

#[tokio::test]
async fn f51_two_operators_can_write_to_one_branch() -> Result<()> {
    let other = [("b/kustomization.yaml", FILES[0].1), ("b/settings.yaml", SETTINGS)];
    let origin = Origin::with(&[FILES, &other].concat())?;
    let server = Https::start(&origin).await?;
    let objects = [("one", "info"), ("two", "info")];
    let (one, two) = (Live::with(&objects), Live::with(&objects));
    let quick = |path| Wanted { window: Duration::ZERO, path, ..Wanted::default() };
    let first = Stage::start(https(&server)?, &one, quick("apps")).await?;
    let second = Stage::start(https(&server)?, &two, quick("b")).await?;
    for round in 0..10 {
        first.set("one", &format!("a{round}")).await?;
        second.set("one", &format!("b{round}")).await?;
        second.set("two", &format!("b{round}")).await?;
    }
    eventually("both folders match the live objects", async || {
        let files = origin.files()?;
        let (a, b) = (&files["apps/settings.yaml"], &files["b/settings.yaml"]);
        ensure!(a.contains("level: a9 # or debug") && a.contains("'info'"), "{a}");
        ensure!(b.contains("level: b9 # or debug") && b.contains("'b9'"), "{b}");
        Ok(())
    })
    .await?;
    let log = origin.log()?;
    ensure!(log.iter().all(|commit| commit.subject == "Begin" || commit.committer == "Namespace Class"), "{log:?}");
    first.stop().await?;
    second.stop().await
}

#[tokio::test]
async fn fault_commits_removed_from_a_rewritten_branch_do_not_return() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let begin = origin.tip()?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(https(&server)?, &live, never_polls()).await?;
    let ann = origin.person("ann")?;
    ann.write("docs/secret.md", "should never have been committed\n")?;
    ann.push("A mistake")?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;
    // Both commits are removed; the next change must not restore them.
    ann.rewrite(&begin)?;
    ensure!(origin.log()?.len() == 1);
    stage.set("two", "warn").await?;
    eventually("the new change is written, and the removed one is not", async || {
        ensure!(origin.files()?["apps/settings.yaml"] == SETTINGS.replace("'info'", "'warn'"));
        Ok(())
    })
    .await?;
    let log = origin.log()?;
    ensure!(!origin.files()?.contains_key("docs/secret.md"), "the removed file was restored");
    ensure!(log.iter().all(|commit| commit.subject != "A mistake"), "{log:?}");
    ensure!(
        stage.recorder.notices().iter().any(|notice| notice.reason == "BranchRewritten"),
        "{:?}",
        stage.recorder.notices()
    );
    stage.stop().await
}

#[tokio::test]
async fn f51_a_fast_forward_of_many_commits_is_no_rewrite() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(https(&server)?, &live, never_polls()).await?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;

    // The next fetch has a depth of 64, so it does not reach the last known commit.
    let ann = origin.person("ann")?;
    for _ in 0..150 {
        ann.git(["commit", "--quiet", "--allow-empty", "-m", "A step"])?;
    }
    ann.write("docs/done.md", "Done.\n")?;
    ann.push("The last step")?;
    stage.set("two", "warn").await?;
    stage.arrived(&origin).await?;

    let notices = stage.recorder.notices();
    ensure!(notices.iter().all(|notice| notice.reason != "BranchRewritten"), "{notices:?}");
    stage.stop().await
}
