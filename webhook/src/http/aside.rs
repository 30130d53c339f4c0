//! Processes large bodies one after the other on a separate thread.
//!
//! Parsing a large body takes megabytes. The allocator keeps a heap for each thread and rarely returns memory, so the
//! heaps of all threads would grow. The work also takes tens of milliseconds, which would block other tasks.

use std::{panic::AssertUnwindSafe, sync::mpsc, thread};

use futures::{FutureExt, future::BoxFuture};
use tokio::{runtime::Handle, sync::oneshot};

use crate::failure::Failure;

/// A handle to the thread. The thread ends when the handle is dropped.
#[derive(Debug)]
pub(super) struct Aside(mpsc::Sender<Job>);

/// Work for the thread.
struct Job {
    /// The caller's runtime, which provides timers and I/O.
    runtime: Handle,
    future: BoxFuture<'static, ()>,
}

impl Default for Aside {
    fn default() -> Self {
        let (sender, jobs) = mpsc::channel::<Job>();
        thread::spawn(move || {
            for job in jobs {
                job.runtime.block_on(job.future);
            }
        });
        Self(sender)
    }
}

impl Aside {
    /// Runs work on the thread. The work is cancelled when the caller stops waiting.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl Future<Output = Result<T, Failure>> + Send + 'static,
    ) -> Result<T, Failure> {
        let (mut result_sender, result_receiver) = oneshot::channel();
        let job = async move {
            tokio::select! {
                biased;
                () = result_sender.closed() => {}
                done = AssertUnwindSafe(work).catch_unwind() => {
                    // Fails only if the caller has just stopped waiting.
                    let _ = result_sender.send(done.unwrap_or(Err(Failure::Panicked)));
                }
            }
        };

        // If the thread has ended, `result_receiver` fails too.
        let _ = self.0.send(Job { runtime: Handle::current(), future: job.boxed() });
        result_receiver.await.unwrap_or(Err(Failure::Panicked))
    }
}
