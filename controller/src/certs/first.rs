//! Decides when to publish the first webhook configuration. From then on the API server refuses new and changed classes
//! while no replica responds (unless `failurePolicy` is `Ignore`). So publishing waits for a ready replica, but no
//! longer than a replica needs to start.

use jiff::{SignedDuration, Timestamp};

use super::report::Report;

/// Whether a webhook replica can respond to the API server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Replicas {
    /// A ready replica serves our certificate.
    Serving,
    /// No ready replica serves it yet. They have until this time to start.
    Starting(Timestamp),
    /// No ready replica serves it, and the time to start is over.
    Missing,
}

impl Replicas {
    /// `issued` is when the certificate was issued. Within `settle` after that, every running pod has it.
    pub(crate) fn at(now: Timestamp, is_served: bool, issued: Timestamp, settle: SignedDuration) -> Self {
        match issued + settle {
            _ if is_served => Self::Serving,
            until if now < until => Self::Starting(until),
            _ => Self::Missing,
        }
    }

    /// Whether the configuration may be written. An existing one is always kept up to date.
    pub(crate) fn allow(self, is_there: bool) -> bool {
        is_there || !matches!(self, Self::Starting(_))
    }

    /// Reports in the log and in `/readyz` if a replica is missing.
    pub(crate) fn report_to(self, is_there: bool, report: &Report) {
        match self {
            Self::Starting(until) if !is_there => report.waiting(format!(
                "no ready webhook replica serves the new certificate; the webhook configuration is published when one \
                 does, or at {until} at the latest"
            )),
            Self::Serving | Self::Starting(_) => report.clear(),
            Self::Missing => {
                let what = "no ready webhook replica serves the certificate, so the API server refuses new and changed \
                            classes (with failurePolicy Ignore it accepts them without validation); check \
                            the webhook's pods";
                report.error(what.to_owned());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn second(second: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + second).unwrap()
    }

    proptest! {
        #[test]
        fn the_first_configuration_waits_for_a_replica_but_no_longer_than_a_replica_needs_to_start(
            issued in 0_i64..1000, settle in 1_i64..1000, now in 0_i64..3000, is_served: bool, is_there: bool,
        ) {
            let replicas = Replicas::at(second(now), is_served, second(issued), SignedDuration::from_secs(settle));
            prop_assert_eq!(replicas.allow(is_there), is_there || is_served || now >= issued + settle);
            let report = Report::default();
            replicas.report_to(is_there, &report);
            // There is a note while it waits, and if no replica responds.
            let has_note = !is_served && (!is_there || now >= issued + settle);
            prop_assert_eq!(!report.notes().is_empty(), has_note);
        }
    }
}
