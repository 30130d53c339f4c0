//! Claims during faults, and what the API server refuses to teams.

mod faults;
mod guards;
