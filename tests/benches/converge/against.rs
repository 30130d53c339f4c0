//! The processor time of the control plane for each object, compared with another version of the operator.
//!
//! Each version has a control plane with its own chart. Both get the same work at the same time, and are measured until
//! neither writes any more, so that the speed of the machine is the same for both. What a control plane needs in the
//! same time at rest is subtracted.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use anyhow::Result;
use serde_json::Value;

use crate::{Args, alone::writes_during, class::OBJECTS, cost::Cost, figure, fleet::Fleet, garbage};

const ROUNDS: u32 = 4;

pub(crate) async fn measure(args: &Args, other: &Path) -> Result<()> {
    let mut fleets = [Fleet::begin(args, None).await?, Fleet::begin(args, Some(other)).await?];
    let part = args.namespaces / usize::try_from(ROUNDS)?;
    let mut sums = [[0.0; 2]; 2];
    let mut objects = [0; 2];
    for round in 0..ROUNDS {
        let name = format!("part-{round}");
        for fleet in &mut fleets {
            fleet.stop().await?;
            fleet.revise(round, Value::Null).await?;
            fleet.namespaces(&name, part, true).await?;
        }
        let point = f64::from(round) / f64::from(ROUNDS);
        let first = together(&mut fleets, point, async |fleet| fleet.open(&name, part)).await?;
        let edit = async |fleet: &mut Fleet| fleet.revise(round + 1, Value::Null).await.map(drop);
        let edit = together(&mut fleets, point, edit).await?;
        for (what, (seconds, count)) in [(first, part), (edit, fleets[0].bound)].into_iter().enumerate() {
            sums[what] = [sums[what][0] + seconds[0], sums[what][1] + seconds[1]];
            objects[what] += count * OBJECTS;
        }
    }
    for ((name, [ours, theirs]), objects) in ["plane_cpu", "edit_plane_cpu"].into_iter().zip(sums).zip(objects) {
        figure(&format!("{name}_ms"), format!("{:.2}", ours * 1000.0 / f64::from(u32::try_from(objects)?)), "ms");
        figure(&format!("{name}_ratio"), format!("{:.2}", ours / theirs), "ratio");
    }
    Ok(())
}

/// Makes the same change in both, and returns the processor time of each control plane.
async fn together(
    fleets: &mut [Fleet; 2],
    point: f64,
    change: impl AsyncFn(&mut Fleet) -> Result<()>,
) -> Result<[f64; 2]> {
    for fleet in &mut *fleets {
        fleet.rest().await?;
        garbage::begin_at(&fleet.cp, point).await?;
    }
    let (mut before, start) = (Vec::new(), Instant::now());
    for fleet in &mut *fleets {
        before.push((fleet.cp.audit().mark().await?, Cost::so_far(&fleet.cp.pids())?));
        change(fleet).await?;
    }
    let (quiet, [ours, theirs]) = (Duration::from_secs(6), fleets.each_ref().map(|fleet| fleet.cp.audit()));
    // A changed configuration is read within ten seconds.
    tokio::time::sleep(quiet).await;
    while tokio::try_join!(writes_during(&ours, quiet), writes_during(&theirs, quiet))? != (0, 0) {}
    let costs = || fleets.iter().map(|fleet| Cost::so_far(&fleet.cp.pids())).collect::<Result<Vec<_>>>();
    let (after, took) = (costs()?, start.elapsed());
    tokio::time::sleep(quiet).await;
    let rest: f64 = costs()?.iter().zip(&after).map(|(later, after)| later.since(after).seconds()).sum();
    let rest = rest / 2.0 * took.div_duration_f64(quiet);
    let mut seconds = [0.0; 2];
    for (side, (mark, before)) in before.into_iter().enumerate() {
        seconds[side] = after[side].since(&before).seconds() - rest;
        let writes = fleets[side].cp.audit().since(mark).await?.by_agent("nsclass-controller").writes();
        eprintln!("  {:.2} s above {rest:.2} s for {:?}", seconds[side], writes.count_by(|r| r.resource.clone()));
    }
    Ok(seconds)
}
