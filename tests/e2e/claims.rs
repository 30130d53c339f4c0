//! The life of a claim, claims during faults, and what the API server refuses to teams.

mod faults;
mod guards;
mod homes;
mod life;
