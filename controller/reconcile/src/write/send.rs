//! The order of the requests of a [`Write`]. The controller and the plan both follow it.

use kube::core::{ObjectMeta, Status};
use serde_json::{Value, json};

use super::{Request, Write};
use crate::request::Outcome;

/// Where the requests of a [`Write`] go. An error ends the write with that outcome, unless a method says otherwise.
pub trait Server {
    /// The whole object with its `managedFields`, or `None` if the write goes on without it.
    fn read(&mut self) -> impl Future<Output = Result<Option<Value>, Outcome>>;

    /// Sends a patch that comes before the apply. Returns the metadata afterwards, or `None` if a dry run was sent in its
    /// place. The write decides whether it goes on after an error.
    fn patch(&mut self, request: Request) -> impl Future<Output = Result<Option<ObjectMeta>, Outcome>>;

    /// Sends [`Write::apply`].
    fn apply(&mut self, write: &mut Write<'_>) -> impl Future<Output = Result<Answer, Outcome>>;
}

/// The result of an apply.
#[derive(Debug)]
pub struct Answer {
    /// What it means.
    pub outcome: Outcome,
    /// The response of the API server, if that is an error.
    pub error: Option<Box<Status>>,
}

impl Write<'_> {
    /// Sends all requests of the write.
    pub async fn send(&mut self, server: &mut impl Server) -> Answer {
        loop {
            let Answer { outcome, error } = match self.attempt(server).await {
                Ok(answer) => answer,
                Err(outcome) => return Answer { outcome, error: None },
            };
            if let Some(outcome) = self.after_apply(outcome, error.as_deref()) {
                return Answer { outcome, error };
            }
        }
    }

    async fn attempt(&mut self, server: &mut impl Server) -> Result<Answer, Outcome> {
        if self.needs_object()
            && let Some(mut live) = server.read().await?
        {
            if let Some(request) = self.ask_for_entries(&live)
                && let Some(metadata) = server.patch(request).await?
            {
                live["metadata"]["managedFields"] = json!(metadata.managed_fields);
            }
            self.prepare(&live)?;
        }

        while let Some(request) = self.next_patch() {
            match server.patch(request).await {
                Ok(Some(metadata)) => self.after_patch(&metadata),
                Ok(None) => {}
                Err(outcome) => self.after_refused_patch(outcome)?,
            }
        }

        server.apply(self).await
    }
}
