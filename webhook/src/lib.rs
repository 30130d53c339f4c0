//! The admission webhook. It validates objects from memory; only the permissions of authors need requests to the API
//! server.
//!
//! - A **review** is the request of the API server about one write ([`review`]). [`server`], [`tls`] and [`http`]
//!   receive it.
//! - The **snapshot** says whether the namespace of the written object is managed ([`scope`]).
//! - A **validator** judges one kind ([`classes`], [`writeback`]), and checks the rights of the [`author`].
//!   [`validators`] chooses the validator.
//! - An **answer** allows or denies the write ([`answer`]). Without an answer, the failure policy decides
//!   ([`failure`]).
//!
//! ```text
//! accept ─▶ handshake ─▶ header ─▶ body ─▶ place ─▶ decode ─▶ scope ─▶ validator ─▶ answer      each with a deadline
//! namespace watch ─▶ snapshot ────────────────────────────────┘            ▲
//! discovery ─▶ kinds ──────────────────────────────────────────────────────┤
//! OpenAPI ─▶ schemas ──────────────────────────────────────────────────────┤
//! revision watch ─▶ hashes of items ───────────────────────────────────────┤
//! class watch ─▶ includes, keys ───────────────────────────────────────────┤
//! SubjectAccessReviews about the author of a class ◀───────────────────────┘
//! ```
//! [`run`] connects the parts.

pub mod answer;
pub mod args;
pub(crate) mod author;
pub(crate) mod classes;
mod denial_log;
pub mod failure;
pub mod http;
pub mod metrics;
mod namespaces;
mod ready;
pub mod review;
mod reviewed_object;
pub mod run;
pub mod scope;
mod self_check;
pub mod server;
mod teams;
pub mod tls;
pub mod validator;
pub mod validators;
pub(crate) mod writeback;
