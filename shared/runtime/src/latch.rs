//! A flag that can be set once and awaited.

use tokio::sync::watch;

/// A flag that wakes all waiting tasks when it is set. Clones share the flag.
#[derive(Clone, Debug)]
pub struct Latch(watch::Sender<bool>);

impl Default for Latch {
    fn default() -> Self {
        Self(watch::Sender::new(false))
    }
}

impl Latch {
    /// Sets the flag.
    pub fn set(&self) {
        self.0.send_replace(true);
    }

    /// Whether the flag is set.
    pub fn is_set(&self) -> bool {
        *self.0.borrow()
    }

    /// Waits until the flag is set.
    pub async fn wait(&self) {
        // invariant: `self` holds the sender, so waiting cannot fail.
        let _ = self.0.subscribe().wait_for(|set| *set).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn setting_the_flag_wakes_waiting_tasks_and_later_ones_do_not_wait() {
        let latch = Latch::default();
        let waiting: Vec<_> = (0..3)
            .map(|_| {
                let latch = latch.clone();
                tokio::spawn(async move { latch.wait().await })
            })
            .collect();
        assert!(!latch.is_set());
        latch.set();
        for task in waiting {
            task.await.unwrap();
        }
        latch.wait().await;
        assert!(latch.is_set());
    }
}
