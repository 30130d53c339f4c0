//! Resolves the host name of a repository before each call, because the owner of the name can change its address at any
//! time.
//!
//! For HTTPS, Git is configured to use the addresses found here, so that it cannot resolve the name to another address.
//! A proxy resolves names itself and must refuse forbidden addresses. `ssh` also resolves names itself: if the name
//! changes in between, this is not noticed, and leads to a handshake that reveals nothing.

use std::{env, net::IpAddr, time::Duration};

use tokio::{net::lookup_host, time::timeout};

use super::GitError;
use crate::spec::{
    failure::Failure,
    url::{RepositoryUrl, Transport},
};

/// The deadline for resolving a name.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Returns the current addresses of a repository's server. The list is empty if there is no name to resolve.
///
/// # Errors
/// If the name cannot be resolved, or one of the addresses is not allowed.
pub(super) async fn look_up(url: &RepositoryUrl) -> Result<Vec<IpAddr>, GitError> {
    let server = url.server();
    if url.transport == Transport::Local || server.parse::<IpAddr>().is_ok() {
        return Ok(Vec::new());
    }
    let answer = timeout(TIMEOUT, lookup_host((server, url.port()))).await;
    let answer = answer
        .map_err(|_| GitError::new(Failure::TimedOut, format!("the name {server} could not be resolved in time")))?;
    let found: Vec<IpAddr> = match answer {
        Ok(found) => found.map(|address| address.ip()).collect(),
        // Perhaps only the proxy can resolve the name.
        Err(_) if url.transport == Transport::Https && has_proxy() => return Ok(Vec::new()),
        Err(error) => return Err(GitError::new(Failure::ServerUnreachable, format!("{server}: {error}"))),
    };
    if found.iter().all(|address| url.may_lead_to(*address)) {
        Ok(found)
    } else {
        Err(GitError::new(Failure::LocalNotAllowed, String::new()))
    }
}

/// Whether Git uses a proxy. It gets the same variables.
fn has_proxy() -> bool {
    ["HTTPS_PROXY", "https_proxy"].iter().any(|name| env::var_os(name).is_some_and(|proxy| !proxy.is_empty()))
}
