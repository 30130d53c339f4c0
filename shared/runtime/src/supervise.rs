//! Supervises tasks: if one ends early or panics, the process stops with an error that names the task.

use std::{future::Future, time::Duration};

use thiserror::Error;
use tokio::{signal::unix, task::JoinSet, time};
use tokio_util::sync::CancellationToken;

/// Why the process stopped.
#[derive(Error, Debug)]
pub enum Ended {
    /// A task returned before shutdown.
    #[error("task {task} ended: {why}")]
    Early {
        /// The name of the task.
        task: &'static str,
        /// Its error.
        why: String,
    },
    /// A task panicked.
    #[error("task {task} panicked")]
    Panicked {
        /// The name of the task.
        task: String,
    },
    /// The tasks did not stop in time.
    #[error("the tasks did not stop within {0:?} after shutdown began")]
    TooSlow(Duration),
}

/// The tasks of a process.
#[derive(Debug)]
pub struct Supervisor {
    tasks: JoinSet<(&'static str, anyhow::Result<()>)>,
    names: Vec<(tokio::task::Id, &'static str)>,
    shutdown: CancellationToken,
}

impl Supervisor {
    /// A supervisor without tasks. `shutdown` asks tasks to stop.
    pub fn new(shutdown: CancellationToken) -> Self {
        Self { tasks: JoinSet::new(), names: Vec::new(), shutdown }
    }

    /// Starts a task that must run until shutdown.
    pub fn spawn(&mut self, name: &'static str, task: impl Future<Output = anyhow::Result<()>> + Send + 'static) {
        let handle = self.tasks.spawn(async move { (name, task.await) });
        self.names.push((handle.id(), name));
    }

    /// Waits for shutdown, and then at most `grace` for the tasks to stop.
    ///
    /// # Errors
    /// When a task ended before shutdown, panicked, or did not stop in time. The other tasks are stopped first.
    pub async fn run(mut self, grace: Duration) -> Result<(), Ended> {
        let shutdown = self.shutdown.clone();
        let mut verdict = Ok(());
        tokio::select! {
            // Check shutdown first, so that a task that ends because of it does not count as early.
            biased;
            () = shutdown.cancelled() => {}
            ended = self.tasks.join_next() => match ended {
                None => {}
                // Shutdown can begin in between; then this is not an error.
                Some(Ok((_, Ok(())))) if shutdown.is_cancelled() => {}
                Some(ended) => verdict = Err(self.explain(ended)),
            },
        }

        shutdown.cancel();
        let join_remaining = async {
            while let Some(ended) = self.tasks.join_next().await {
                match ended {
                    Ok((_, Ok(()))) => {}
                    other if verdict.is_ok() => verdict = Err(self.explain(other)),
                    _ => {}
                }
            }
        };

        let is_too_slow = time::timeout(grace, join_remaining).await.is_err();
        if is_too_slow && verdict.is_ok() {
            verdict = Err(Ended::TooSlow(grace));
        }
        verdict
    }

    fn explain(&self, ended: Result<(&'static str, anyhow::Result<()>), tokio::task::JoinError>) -> Ended {
        match ended {
            Ok((task, Ok(()))) => Ended::Early { task, why: "without an error".into() },
            Ok((task, Err(error))) => Ended::Early { task, why: format!("{error:#}") },
            Err(error) => {
                let name = self.names.iter().find(|(id, _)| *id == error.id()).map_or("?", |(_, name)| name);
                Ended::Panicked { task: name.to_owned() }
            }
        }
    }
}

/// Begins shutdown on SIGTERM or SIGINT. A supervised task.
///
/// # Errors
/// When the signal handlers cannot be installed.
pub async fn stop_on_signal(shutdown: CancellationToken) -> anyhow::Result<()> {
    let mut terminate = unix::signal(unix::SignalKind::terminate())?;
    let mut interrupt = unix::signal(unix::SignalKind::interrupt())?;
    let signal = tokio::select! {
        () = shutdown.cancelled() => return Ok(()),
        _ = terminate.recv() => "SIGTERM",
        _ = interrupt.recv() => "SIGINT",
    };
    tracing::info!(signal, "stopping");
    shutdown.cancel();
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const GRACE: Duration = Duration::from_secs(30);

    #[tokio::test]
    async fn fault07_a_panic_stops_the_other_tasks_and_names_the_task() {
        let shutdown = CancellationToken::new();
        let mut supervisor = Supervisor::new(shutdown.clone());
        let waits = shutdown.clone();
        supervisor.spawn("waits", async move {
            waits.cancelled().await;
            Ok(())
        });
        supervisor.spawn("panics", async { panic!("on purpose") });
        let ended = supervisor.run(GRACE).await.unwrap_err();
        assert_eq!(ended.to_string(), "task panics panicked");
        assert!(shutdown.is_cancelled());
    }

    #[tokio::test]
    async fn a_task_that_ends_is_an_error_only_before_shutdown() {
        let mut supervisor = Supervisor::new(CancellationToken::new());
        supervisor.spawn("brief", async { Ok(()) });
        assert_eq!(supervisor.run(GRACE).await.unwrap_err().to_string(), "task brief ended: without an error");

        let shutdown = CancellationToken::new();
        let mut supervisor = Supervisor::new(shutdown.clone());
        supervisor.spawn("brief", async move {
            shutdown.cancel();
            Ok(())
        });
        assert!(supervisor.run(GRACE).await.is_ok());
    }
}
