//! The admin port: `/livez`, `/readyz`, `/metrics` and further routes of the process, over plain HTTP.

use std::{net::SocketAddr, sync::Arc};

use axum::{
    Router,
    extract::{RawQuery, State},
    http::{StatusCode, header},
    response::IntoResponse,
    routing::get,
};
use prometheus::{Registry, TextEncoder};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

/// The state that `/readyz` reports.
pub trait Readiness: Send + Sync + 'static {
    /// The parts that must be ready, each with the reason if it is not.
    fn parts(&self) -> Vec<(&'static str, Result<(), String>)>;

    /// Problems that do not affect readiness, such as an invalid configuration file.
    fn notes(&self) -> Vec<String>;

    /// Further information, such as whether the process is the leader.
    fn facts(&self) -> Vec<String> {
        Vec::new()
    }
}

#[derive(Clone)]
struct Admin {
    readiness: Arc<dyn Readiness>,
    registry: Registry,
}

/// Serves until shutdown, and then completes open requests. `further` has the routes of the process.
///
/// # Errors
/// When the socket fails.
pub async fn serve_admin(
    listener: TcpListener,
    readiness: Arc<dyn Readiness>,
    registry: Registry,
    further: Router,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let router = Router::new()
        .route("/livez", get(async || "ok\n"))
        .route("/readyz", get(readyz))
        .route("/metrics", get(metrics))
        .with_state(Admin { readiness, registry })
        .merge(further);
    let service = router.into_make_service_with_connect_info::<SocketAddr>();
    axum::serve(listener, service).with_graceful_shutdown(async move { shutdown.cancelled().await }).await?;
    Ok(())
}

async fn readyz(State(admin): State<Admin>, RawQuery(query): RawQuery) -> impl IntoResponse {
    let parts = admin.readiness.parts();
    let ready = parts.iter().all(|(_, part)| part.is_ok());
    let verbose = query.is_some_and(|q| q.split('&').any(|word| word == "verbose" || word.starts_with("verbose=")));
    let mut lines: Vec<String> = Vec::new();
    for (name, part) in &parts {
        match part {
            Ok(()) if verbose => lines.push(format!("[+] {name}")),
            Ok(()) => {}
            Err(why) => lines.push(format!("[-] {name}: {why}")),
        }
    }
    if verbose {
        lines.extend(admin.readiness.facts().iter().map(|fact| format!("[i] {fact}")));
        lines.extend(admin.readiness.notes().iter().map(|note| format!("[!] {note}")));
    }
    lines.push(if ready { "ready\n".into() } else { "not ready\n".into() });
    (if ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }, lines.join("\n"))
}

async fn metrics(State(admin): State<Admin>) -> impl IntoResponse {
    match TextEncoder::new().encode_to_string(&admin.registry.gather()) {
        Ok(text) => ([(header::CONTENT_TYPE, prometheus::TEXT_FORMAT)], text).into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}
