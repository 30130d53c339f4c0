//! The state of leader election on this replica, for `/readyz`.

use arc_swap::ArcSwap;

use super::lease_api::LeaseError;

/// The state of leader election on this replica. Only the lease task changes it.
#[derive(Debug, Default)]
pub struct Standing {
    state: ArcSwap<State>,
    /// An error that prevents an election and needs manual action.
    trouble: ArcSwap<Option<String>>,
}

/// Who leads, as far as this replica knows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum State {
    /// The lease has not been read yet.
    #[default]
    Unknown,
    /// Another replica with this identity leads.
    StandingBy(String),
    /// This replica leads.
    Leading,
    /// No replica may lead, because a user released the instance with `nsclass release`.
    Released,
    /// The process is about to exit.
    Stopping,
}

impl Standing {
    /// Whether this replica can take part in leader election.
    ///
    /// # Errors
    /// Why it cannot, in one sentence.
    pub fn ready(&self) -> Result<(), String> {
        let trouble = self.trouble.load();
        let state = self.state.load();
        if let Some(trouble) = &**trouble {
            return Err(trouble.clone());
        }
        match &**state {
            State::Unknown => Err("the lease has not been read yet".to_owned()),
            // A released instance does nothing, so tools must not report it as healthy.
            State::Released => Err(self.note()),
            State::StandingBy(_) | State::Leading | State::Stopping => Ok(()),
        }
    }

    /// The line for `/readyz?verbose`.
    pub fn note(&self) -> String {
        match &**self.state.load() {
            State::Unknown => "waiting for the first read of the lease".to_owned(),
            State::StandingBy(leader) => format!("standby; the leader is {leader}"),
            State::Leading => "leader".to_owned(),
            State::Released => "the instance is released; nsclass release --undo resumes writes".to_owned(),
            State::Stopping => "stopping".to_owned(),
        }
    }

    /// Whether this is the current state and no error is recorded.
    pub(super) fn is(&self, state: &State) -> bool {
        **self.state.load() == *state && self.trouble.load().is_none()
    }

    /// Sets the state, and clears the recorded error.
    pub(super) fn set(&self, state: State) {
        self.state.store(state.into());
        self.trouble.store(None.into());
    }

    pub(super) fn set_stopping(&self) {
        self.state.store(State::Stopping.into());
    }

    /// Whether this error is already recorded.
    pub(super) fn is_troubled_by(&self, error: &LeaseError) -> bool {
        match &**self.trouble.load() {
            Some(trouble) => *trouble == error.to_string(),
            None => false,
        }
    }

    /// Records an error that needs manual action. The replica is not ready until [`Self::set`] clears the error.
    pub(super) fn set_trouble(&self, why: String) {
        self.trouble.store(Some(why).into());
    }
}
