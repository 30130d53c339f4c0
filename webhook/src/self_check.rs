//! Connects to our own admission port periodically. The process is not ready if the port cannot be reached.

use std::{
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use arc_swap::ArcSwap;
use nsclass_shared::runtime::{ServingPair, served_certificate};
use tokio::{
    net::TcpStream,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::tls::Tls;

/// The time between two checks, and before the next one after a failure.
const EVERY: Duration = Duration::from_secs(5);
const AGAIN: Duration = Duration::from_millis(250);
/// The timeout of a check.
const PATIENCE: Duration = Duration::from_secs(3);

/// The result of the last check.
#[derive(Clone)]
pub struct SelfCheck(Arc<ArcSwap<Result<(), String>>>);

impl Default for SelfCheck {
    fn default() -> Self {
        Self(Arc::new(ArcSwap::from_pointee(Err("not checked yet".to_owned()))))
    }
}

impl SelfCheck {
    /// The result of the last check.
    ///
    /// # Errors
    /// Why the port cannot be reached.
    pub fn is_reachable(&self) -> Result<(), String> {
        (**self.0.load()).clone()
    }

    /// Checks periodically until shutdown.
    ///
    /// # Errors
    /// None; the signature is that of a supervised task.
    pub async fn follow(
        self,
        address: SocketAddr,
        pair: Arc<ServingPair>,
        tls: Tls,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let address = reachable(address);
        loop {
            let called = async { timeout(PATIENCE, call(address, &pair, &tls)).await };
            let found = tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                called = called => called.unwrap_or_else(|_| Err(format!("no response within {PATIENCE:?}"))),
            };
            let pause = if found.is_ok() { EVERY } else { AGAIN };
            if **self.0.load() != found {
                self.0.store(Arc::new(found));
            }
            tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                () = sleep(pause) => {}
            }
        }
    }
}

/// Another process on our port would answer with another certificate.
async fn call(address: SocketAddr, pair: &ServingPair, tls: &Tls) -> Result<(), String> {
    let shown = async {
        let stream = TcpStream::connect(address).await?;
        tls.expect_own(stream.local_addr()?);
        served_certificate(stream, address.ip().into()).await
    };
    let shown = shown.await.map_err(|error| error.to_string())?;
    let is_ours = pair.current().is_some_and(|pair| pair.leaf_der() == Some(&shown));
    is_ours.then_some(()).ok_or_else(|| format!("{address} answers with a certificate that is not this replica's"))
}

/// An address to connect to. A port on all addresses always has IPv4, and a pod without IPv6 has no `::1`.
fn reachable(address: SocketAddr) -> SocketAddr {
    if address.ip().is_unspecified() { (Ipv4Addr::LOCALHOST, address.port()).into() } else { address }
}
