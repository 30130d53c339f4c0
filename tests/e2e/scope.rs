//! The scope during an outage.

mod outage;
