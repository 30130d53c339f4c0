//! Exponential backoff with jitter.

use std::time::Duration;

/// A delay that doubles with each consecutive failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Backoff {
    /// The delay after the first failure.
    pub first: Duration,
    /// The longest delay.
    pub longest: Duration,
}

impl Backoff {
    /// The delay after this many consecutive failures, or zero without a failure.
    pub fn after(&self, failures: u32) -> Duration {
        let Some(doublings) = failures.checked_sub(1) else { return Duration::ZERO };
        self.first.saturating_mul(2_u32.saturating_pow(doublings)).min(self.longest)
    }
}

/// Lengthens or shortens `span` by up to `percent`, so that many clients do not retry at the same time. `random` is any
/// number, such as [`random`].
pub fn jittered(span: Duration, percent: u32, random: u64) -> Duration {
    // invariant: the remainder is at most 2 * percent, which fits.
    let share = u32::try_from(random % u64::from(2 * percent + 1)).unwrap_or(percent);
    span.saturating_mul(100 - percent + share) / 100
}

/// A random number. Do not use it for secrets.
pub fn random() -> u64 {
    fastrand::u64(..)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn delays_double_up_to_the_longest_and_jitter_is_small(random in prop::collection::vec(any::<u64>(), 1..40)) {
            let backoff = Backoff { first: Duration::from_millis(200), longest: Duration::from_mins(1) };
            prop_assert_eq!(backoff.after(0), Duration::ZERO);
            let mut expected = backoff.first;
            for (failures, random) in (1..).zip(random) {
                let pause = jittered(backoff.after(failures), 20, random);
                prop_assert!(pause >= expected * 4 / 5 && pause <= expected * 6 / 5, "{pause:?} for {expected:?}");
                expected = (expected * 2).min(backoff.longest);
            }
        }
    }
}
