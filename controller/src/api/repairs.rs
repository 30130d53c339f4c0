//! Limits how often one of our own objects is repaired, in case another program changes it back each time.

use std::time::Duration;

use tokio::time::Instant;

/// How many repairs can follow each other without a pause.
const AT_ONCE: u32 = 6;
/// The time between further repairs.
const EVERY: Duration = Duration::from_secs(10);

/// The recent repairs of one object.
#[derive(Debug, Default)]
pub(crate) struct Repairs {
    /// When they no longer count.
    until: Option<Instant>,
}

impl Repairs {
    /// Counts a repair, or returns how long it has to wait.
    pub(crate) fn take(&mut self, now: Instant) -> Result<(), Duration> {
        let until = self.until.map_or(now, |until| until.max(now)) + EVERY;
        let wait = (until - now).saturating_sub(EVERY * AT_ONCE);
        if !wait.is_zero() {
            return Err(wait);
        }
        self.until = Some(until);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a24_six_repairs_are_immediate_and_then_one_in_ten_seconds() {
        let mut repairs = Repairs::default();
        let start = Instant::now();
        let mut allowed =
            |second| (0..100).filter(|_| repairs.take(start + Duration::from_secs(second)).is_ok()).count();
        assert_eq!([0, 9, 10, 20, 1000].map(&mut allowed), [6, 0, 1, 1, 6]);
    }
}
