//! Keeps the `OpenAPI` schemas of the API server in memory, to check the items of classes. A background task reads the
//! schemas, so a review never waits for them.

use std::{sync::Arc, time::Duration};

use arc_swap::ArcSwapOption;
use kube::Client;
use nsclass_runtime::{SchemaReader, sentence};
use nsclass_shared::{class::check::schema::Schemas, identity::is_built_in};
use tokio::{
    sync::Notify,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

/// The interval between reads. A read is one small request if no schema has changed.
const INTERVAL: Duration = Duration::from_mins(1);
/// The shortest time between two reads, so that reviews cannot cause a flood of requests.
const PAUSE: Duration = Duration::from_secs(2);

/// The result of the last read.
pub(super) struct LastRead {
    /// After a failure, the schemas of the last successful read, if there was one.
    pub(super) schemas: Arc<Schemas>,
    pub(super) failure: Option<String>,
}

/// The schemas, or nothing before the first read has ended. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct ServedSchemas {
    last: Arc<ArcSwapOption<LastRead>>,
    read_requested: Arc<Notify>,
}

impl ServedSchemas {
    /// Whether the first read has completed or failed.
    pub(crate) fn was_tried(&self) -> bool {
        self.last.load().is_some()
    }

    /// Why the last read failed.
    pub(crate) fn failure(&self) -> Option<String> {
        self.last()?.failure.clone()
    }

    pub(super) fn last(&self) -> Option<Arc<LastRead>> {
        self.last.load_full()
    }

    /// Reads the schemas again soon, because an item does not fit them and they can have changed.
    pub(super) fn read_again(&self) {
        self.read_requested.notify_one();
    }

    /// Reads the schemas until shutdown.
    pub(crate) async fn follow(self, client: Client, shutdown: CancellationToken) -> anyhow::Result<()> {
        let mut reader = SchemaReader::new(client);
        let follow = async {
            // Readiness waits for this read, so it leaves out the custom groups, which can be many or slow.
            self.publish(reader.read(is_built_in).await);
            loop {
                self.publish(reader.read(|_| true).await);
                sleep(PAUSE).await;
                if self.failure().is_none() {
                    // Wait for the interval to pass, or for a call of `read_again`.
                    let _ = timeout(INTERVAL, self.read_requested.notified()).await;
                } else {
                    sleep(4 * PAUSE).await;
                }
            }
        };
        shutdown.run_until_cancelled(follow).await;
        Ok(())
    }

    /// Stores the result of a read. Of several failures in a row, only the first is logged.
    fn publish(&self, read: anyhow::Result<Schemas>) {
        let last = match read {
            Ok(schemas) => LastRead { schemas: Arc::new(schemas), failure: None },
            Err(error) => {
                let why = sentence(error.as_ref());
                if self.failure().is_none() {
                    tracing::warn!(why, "cannot read the OpenAPI schemas; wrong items only get warnings");
                }
                LastRead {
                    schemas: self.last().map(|last| last.schemas.clone()).unwrap_or_default(),
                    failure: Some(why),
                }
            }
        };
        self.last.store(Some(Arc::new(last)));
    }
}
