//! Limits the open connections of a port, so that one client cannot block the others.

use std::{
    collections::{HashMap, VecDeque},
    net::IpAddr,
};

use tokio::task::AbortHandle;

/// The open connections of a port.
pub struct Places {
    most: usize,
    /// From the oldest to the newest.
    open: VecDeque<(IpAddr, AbortHandle)>,
}

impl Places {
    /// Allows at most this many connections.
    pub fn new(most: usize) -> Self {
        Self { most, open: VecDeque::new() }
    }

    /// Makes room for another connection. If the limit is reached, it closes the oldest connection of the address that
    /// has the most, and returns true.
    pub fn make_room(&mut self) -> bool {
        self.open.retain(|(_, connection)| !connection.is_finished());
        if self.open.len() < self.most {
            return false;
        }
        let mut counts: HashMap<IpAddr, usize> = HashMap::new();
        for (address, _) in &self.open {
            *counts.entry(*address).or_default() += 1;
        }
        let crowd = counts.into_iter().max_by_key(|(_, count)| *count).map(|(address, _)| address);
        let oldest = self.open.iter().position(|(address, _)| Some(*address) == crowd);
        if let Some((_, connection)) = oldest.and_then(|oldest| self.open.remove(oldest)) {
            connection.abort();
        }
        true
    }

    /// Adds a connection from this address.
    pub fn take(&mut self, address: IpAddr, connection: AbortHandle) {
        self.open.push_back((address, connection));
    }
}
