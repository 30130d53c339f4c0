//! `nsclass smoke`: its results for complete and incomplete installations. It always removes its objects.

mod interrupted;
mod missing;
mod narrow;
mod stage;
mod whole;
