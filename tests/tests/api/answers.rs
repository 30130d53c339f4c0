//! Tests `nsclass_reconcile::request::api_error` (class.md C37) against the real server: each recorded response is provoked again, and must have the
//! same meaning. `RECORD_ANSWERS=1 cargo test --test suites api::answers` records the responses again.

mod absence;
mod admission;
mod forbidden;
mod immutable;
mod invalid;
mod ownership;
mod recorded;
#[path = "../../../controller/reconcile/tests/answers/row.rs"]
mod row;
mod server;
