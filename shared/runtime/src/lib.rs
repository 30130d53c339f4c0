//! What both processes need to run: supervised tasks, shutdown, logs, watches and the admin port.
//!
//! This is the I/O that the processes share. The rules that they share are in the crate one folder above.

mod absence;
mod admin;
mod args;
mod cluster_roles;
mod connect;
mod creation;
pub mod deletion;
mod handshake;
mod kinds;
mod latch;
mod listen;
mod pair;
mod places;
mod process;
mod reload;
mod requests;
mod retry_after;
mod schemas;
mod scope;
mod scope_handle;
mod scoped_client;
mod sentence;
mod supervise;
mod teams;
mod telemetry;
#[cfg(test)]
mod testing;
mod text_object;
mod timeline;
mod trim;
mod watch;

pub use absence::GetIfExists;
pub use admin::{Readiness, serve_admin};
pub use args::{CommonArgs, ConfigSource, Format};
pub use cluster_roles::ClusterRoles;
pub use connect::{
    ClusterChoice, FoundCluster, WATCH_SECONDS, client_of, cluster, connect, ensure_supported, tcp, transport,
};
pub use creation::try_to_create;
pub use handshake::served_certificate;
pub use kinds::{Listed, Scopes, ServedKinds};
pub use latch::Latch;
pub use listen::listen;
pub use nsclass_certs::tls_provider;
pub use pair::{PairMetrics, ServingPair};
pub use places::Places;
pub use process::run_process;
pub use reload::{ReloadMetrics, follow_config};
pub use requests::{RequestsEnd, serve_requests};
pub use retry_after::KeepRetryAfter;
pub use schemas::SchemaReader;
pub use scope::{ChangeQueue, Leads, Scope, ScopeTask};
pub use scope_handle::ScopeHandle;
pub use scoped_client::{Scoped, ScopedClient, Unscoped};
pub use sentence::sentence;
pub use supervise::{Ended, Supervisor, stop_on_signal};
pub use teams::read_teams;
pub use telemetry::LogFormat;
use telemetry::init_logs;
pub use text_object::TextObject;
pub use timeline::{Timeline, WentBack};
pub use trim::{KeepManagedFields, TrimAnswers};
pub use watch::{
    FailureLog, PAGE, follow_watch, noting_answers, watch_cluster, watch_in_pages, watch_namespaced, watch_own,
};
