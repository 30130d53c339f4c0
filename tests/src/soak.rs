//! A soak test: random events over many namespaces of a real control plane, with all features of classes together. A model says which
//! objects and labels must exist in the end.
//!
//! `cargo soak -- --help`; the test in `tests/e2e/soak.rs` runs a short one.

mod backup;
mod check;
mod event;
mod model;
mod play;
mod pool;
mod spec;

use std::{fmt, time::Duration};

use anyhow::{Context, Result, ensure};
use tokio::time::{Instant, sleep};

use event::Event;
use model::Model;
use nsclass_testkit::{ControlPlane, Options, World, eventually_within};
use play::Stage;

/// How long the cluster may take to reach the model's state after the last event.
const SETTLING: Duration = Duration::from_mins(5);

/// The settings of a soak test.
#[derive(Debug, Clone)]
pub struct Soak {
    /// For how long events happen.
    pub span: Duration,
    /// Namespaces at most.
    pub namespaces: usize,
    /// Time between two events.
    pub pause: Duration,
    /// How often the controller is killed during that time.
    pub kills: u32,
    /// The seed of the random events. The same seed gives the same events, but not the same timing.
    pub seed: u64,
}

/// The result of a soak test.
#[derive(Debug)]
pub struct Played {
    /// Events that happened.
    pub events: usize,
    /// Kills of the controller.
    pub kills: u32,
    /// Objects at the end.
    pub objects: usize,
    /// Writes of the controller, without events and leases.
    pub writes: usize,
    /// The most writes that the events can need.
    pub allowed: usize,
    /// Time from the last event until the cluster was in the model's state.
    pub settled: Duration,
}

impl fmt::Display for Played {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { events, kills, objects, writes, allowed, settled } = self;
        write!(
            f,
            "{events} events, {kills} kills; all {objects} objects correct {settled:.1?} after the last event; \
             {writes} writes of at most {allowed}"
        )
    }
}

impl Soak {
    /// Runs it on a control plane of its own.
    ///
    /// # Errors
    /// When the cluster does not reach the model's state, when an object is in no inventory after a kill, when an orphan or the source
    /// of a copy was deleted, or when there were more writes than the events need; with the seed.
    pub async fn run(&self) -> Result<Played> {
        eprintln!("soak: seed {}", self.seed);
        self.play().await.with_context(|| format!("soak with seed {}", self.seed))
    }

    async fn play(&self) -> Result<Played> {
        let mut cp = ControlPlane::start(Options::default()).await?;
        let world = World::new(&cp, "soak");
        let mut rng = fastrand::Rng::with_seed(self.seed);
        let mut model = Model::new(self.namespaces);
        let audit = cp.audit();
        let mut stage = Stage::set(&mut cp, world).await?;
        let mark = audit.mark().await?;

        let start = Instant::now();
        let (mut events, mut kills, mut outages) = (0, 0, Duration::ZERO);
        let mut due = None;
        while start.elapsed() < self.span + outages {
            let began = Instant::now();
            let event = match due.take() {
                Some(event) => event,
                None if self.kill_is_due(kills, start.elapsed().saturating_sub(outages)) => {
                    // Of four kills, the second is followed by a snapshot, and the third by its restore.
                    due = match kills % 4 {
                        1 => Some(Event::Snapshot),
                        2 => Some(Event::Rewind),
                        _ => None,
                    };
                    Event::Kill
                }
                None => model.draw(&mut rng),
            };
            if stage.perform(&event, &model).await.with_context(|| format!("event {events}: {event:?}"))? {
                kills += u32::from(event == Event::Kill);
                model.apply(&event);
                events += 1;
            }
            if event == Event::Rewind {
                outages += began.elapsed();
            }
            sleep(self.pause).await;
        }
        for event in model.endings(&mut rng) {
            eventually_within(SETTLING, format!("{event:?} can happen"), async || {
                ensure!(stage.perform(&event, &model).await?, "not yet");
                Ok(())
            })
            .await?;
            model.apply(&event);
        }

        let last = Instant::now();
        let expected = model.expected(stage.world());
        eventually_within(SETTLING, "the cluster is in the model's state", async || {
            stage.ensure_running()?;
            // As `nsclass rollout resume` does: the namespaces that have halted a rollout can be gone.
            for class in 0..spec::CLASSES {
                stage.patch_status(class, serde_json::json!({ "haltedBy": null })).await?;
            }
            backup::delete_unwanted(stage.world(), &expected).await?;
            check::ensure_equal(stage.world(), &expected).await?;
            check::ensure_labels(stage.world(), &model).await?;
            check::ensure_ready(stage.world()).await
        })
        .await?;
        let settled = last.elapsed();
        let requests = audit.since(mark).await?.writes().by_agent("nsclass-controller");
        check::ensure_nothing_kept_was_deleted(&requests)?;
        let counted = requests.filter(|r| !r.resource.starts_with("events") && !r.resource.starts_with("leases"));
        let allowed = model.allowed_writes(start.elapsed());
        ensure!(counted.len() <= allowed, "{} writes, of at most {allowed}:\n{counted}", counted.len());
        let (objects, writes) = (expected.len(), counted.len());
        Ok(Played { events, kills, objects, writes, allowed, settled })
    }

    fn kill_is_due(&self, done: u32, elapsed: Duration) -> bool {
        done < self.kills
            && elapsed.as_secs_f64() >= self.span.as_secs_f64() * f64::from(done + 1) / f64::from(self.kills + 1)
    }
}
