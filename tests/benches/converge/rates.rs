//! First convergence and class edits, alternating with the bare loop.

use anyhow::Result;
use nsclass_testkit::audit::Mark;
use serde_json::{Value, json};

use crate::{
    Args,
    bare::Bare,
    class::{OBJECTS, Revision},
    cost::Cost,
    figure,
    fleet::Fleet,
    garbage,
    window::{Window, of_namespaces, of_objects},
};

/// The number of parts into which the namespaces are divided. A machine's speed changes within minutes, so the controller and the bare
/// loop alternate. The controller is stopped while the bare loop runs.
const PARTS: usize = 4;

/// Returns the concurrency of the bare loop.
pub(crate) async fn measure(fleet: &mut Fleet, args: &Args) -> Result<usize> {
    fleet.stop().await?;
    let part = (args.namespaces / PARTS).max(1);
    let control_part = args.bare_namespaces.unwrap_or(part.min(1_250));
    let mut bare = Bare::new(&fleet.cp, args.bare_concurrency)?;
    if args.bare_concurrency.is_none() {
        let trial = fleet.namespaces("trial", control_part.min(1_000), false).await?;
        bare.calibrate(&fleet.cp, &trial).await?;
    }
    let generation = fleet.revise(1, Value::Null).await?;

    let (mut control, mut windows) = (Vec::new(), Windows::default());
    for i in 0..PARTS {
        let point = part_of(i, PARTS);
        let name = format!("ours-{i}");
        fleet.stop().await?;
        fleet.namespaces(&name, part, true).await?;
        let others = fleet.namespaces(&format!("bare-{i}"), control_part, false).await?;
        // The order alternates too.
        if i % 2 == 1 {
            windows.control.push(bare.apply(&fleet.cp, &others, 1.into(), point).await?);
        }
        windows.ours.push(converge(fleet, &name, part, generation, point).await?);
        if i % 2 == 0 {
            fleet.stop().await?;
            windows.control.push(bare.apply(&fleet.cp, &others, 1.into(), point).await?);
        }
        control.extend(others);
    }
    let (ours, bare_loop) = windows.together("first convergence", &bare);
    figure("rate", format!("{:.0}", ours.rate()), "objects/s");
    figure("rate_ratio", format!("{:.2}", ours.rate() / bare_loop.rate()), "ratio");
    figure("writes_per_object", format!("{:.3}", ours.per_object()), "requests");
    figure("recorded_s", format!("{:.1}", ours.recorded.as_secs_f64()), "s");

    edits(fleet, &bare, &control, "edit", &[2.into(), 3.into()]).await?;
    same(fleet).await?;
    // These edits take only seconds, in which the speed of a machine can vary, so there are more of them.
    let one_item: Vec<_> = (1..=4).map(|one| Revision { all: 3, one }).collect();
    edits(fleet, &bare, &control, "one_item", &one_item).await?;
    Ok(bare.concurrency)
}

/// Edits of the class. The bare loop makes the same changes in all namespaces of the control, before the first, after the second, and so
/// on, so that a machine that gets slower does not favour one of them.
async fn edits(
    fleet: &mut Fleet,
    bare: &Bare,
    control: &[(String, String)],
    name: &str,
    revisions: &[Revision],
) -> Result<()> {
    let mut windows = Windows::default();
    for (i, &revision) in revisions.iter().enumerate() {
        let point = part_of(i, revisions.len());
        if i % 2 == 1 {
            windows.ours.push(edit(fleet, revision, point).await?);
        }
        fleet.stop().await?;
        windows.control.push(bare.apply(&fleet.cp, control, revision, point).await?);
        if i % 2 == 0 {
            windows.ours.push(edit(fleet, revision, point).await?);
        }
    }
    let (ours, bare_loop) = windows.together(name, bare);
    figure(&format!("{name}_rate"), format!("{:.0}", ours.rate()), "objects/s");
    figure(&format!("{name}_ratio"), format!("{:.2}", ours.rate() / bare_loop.rate()), "ratio");
    figure(&format!("{name}_writes_per_object"), format!("{:.3}", ours.per_object()), "requests");
    figure(&format!("{name}_recorded_s"), format!("{:.1}", ours.recorded.as_secs_f64()), "s");
    Ok(())
}

#[allow(clippy::cast_precision_loss, reason = "a few windows")]
fn part_of(i: usize, windows: usize) -> f64 {
    i as f64 / windows as f64
}

/// An edit that changes no object.
async fn same(fleet: &mut Fleet) -> Result<()> {
    fleet.rest().await?;
    let mark = fleet.cp.audit().mark().await?;
    let generation = fleet.revise(3, json!({ "optOutDelay": "90s" })).await?;
    fleet.settled(generation).await?;
    let requests = fleet.cp.audit().since(mark).await?;
    let (all, objects) = (of_namespaces(&requests).len(), of_objects(&requests).len());
    eprintln!("an edit that changes no object: {all} requests for bindings, {objects} for objects");
    figure("same_edit_object_requests", objects, "requests");
    Ok(())
}

/// Gives the class to a part of the namespaces at once.
async fn converge(fleet: &mut Fleet, part: &str, namespaces: usize, generation: i64, garbage: f64) -> Result<Window> {
    let (mark, before) = begin(fleet, garbage).await?;
    fleet.open(part, namespaces)?;
    fleet.settled(generation).await?;
    ended(fleet, mark, &before, namespaces * OBJECTS).await
}

/// Edits the class while the controller runs.
async fn edit(fleet: &mut Fleet, revision: Revision, garbage: f64) -> Result<Window> {
    let (mark, before) = begin(fleet, garbage).await?;
    let generation = fleet.revise(revision, Value::Null).await?;
    fleet.settled(generation).await?;
    let objects = if revision.one == 0 { OBJECTS } else { 1 };
    ended(fleet, mark, &before, fleet.bound * objects).await
}

async fn begin(fleet: &mut Fleet, garbage: f64) -> Result<(Mark, Cost)> {
    fleet.rest().await?;
    garbage::begin_at(&fleet.cp, garbage).await?;
    Ok((fleet.cp.audit().mark().await?, fleet.cost()?))
}

async fn ended(fleet: &mut Fleet, mark: Mark, before: &Cost, objects: usize) -> Result<Window> {
    let cost = fleet.cost()?.since(before);
    fleet.note_memory()?;
    let requests = fleet.cp.audit().since(mark).await?;
    let edited = requests.verb("patch").named(&fleet.world.name("std"));
    let start = edited.filter(|r| !r.agent.starts_with("nsclass-controller")).iter().map(|r| r.received).min();
    let asked = of_namespaces(&requests);
    let unexpected = asked.filter(|r| r.is_read() || !r.is_accepted());
    let unexpected = unexpected.count_by(|r| format!("{} {} {}", r.verb, r.resource, r.code));
    if !unexpected.is_empty() {
        eprintln!("  controller: reads and refusals: {unexpected:?}");
    }
    let window = Window::since(start, &asked, objects)?;
    eprintln!("  controller: {window}");
    eprintln!("  controller: {}", cost.for_each(window.objects));
    Ok(window)
}

/// The measurements, alternating.
#[derive(Default)]
struct Windows {
    ours: Vec<Window>,
    control: Vec<Window>,
}

impl Windows {
    /// Prints them; returns the sum of ours and of the control's.
    fn together(self, what: &str, bare: &Bare) -> (Window, Window) {
        eprintln!("{what}");
        let of = |name: &str, windows: &[Window]| {
            for window in windows {
                eprintln!("  {name:<25} {window}");
            }
            windows.iter().copied().fold(Window::default(), Window::and)
        };
        (of("controller", &self.ours), of(&bare.to_string(), &self.control))
    }
}
