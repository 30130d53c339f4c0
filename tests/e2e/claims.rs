//! Claims during faults.

mod faults;
