//! Connects to our own admission port periodically. The process is not ready if the port cannot be reached.

use std::{
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use arc_swap::ArcSwap;
use nsclass_runtime::{ServingPair, served_certificate};
use tokio::{
    net::TcpStream,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::tls::Tls;

/// The time until the next check after a success.
const INTERVAL: Duration = Duration::from_secs(5);
/// The time until the next check after a failure.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);
/// The timeout of a check.
const TIMEOUT: Duration = Duration::from_secs(3);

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
    pub(crate) fn is_reachable(&self) -> Result<(), String> {
        (**self.0.load()).clone()
    }

    /// Checks periodically until shutdown.
    ///
    /// # Errors
    /// None; the signature is that of a supervised task.
    pub(crate) async fn follow(
        self,
        address: SocketAddr,
        pair: Arc<ServingPair>,
        tls: Tls,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let address = connect_address(address);
        loop {
            let check = async { timeout(TIMEOUT, check_port(address, &pair, &tls)).await };
            let result = tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                checked = check => checked.unwrap_or_else(|_| Err(format!("no response within {TIMEOUT:?}"))),
            };

            let pause = if result.is_ok() { INTERVAL } else { RETRY_INTERVAL };
            if **self.0.load() != result {
                self.0.store(Arc::new(result));
            }
            tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                () = sleep(pause) => {}
            }
        }
    }
}

/// Makes a TLS handshake and compares the served certificate with ours.
/// Another process on our port would answer with another certificate.
async fn check_port(address: SocketAddr, pair: &ServingPair, tls: &Tls) -> Result<(), String> {
    let handshake = async {
        let stream = TcpStream::connect(address).await?;
        tls.expect_self_check(stream.local_addr()?);
        served_certificate(stream, address.ip().into()).await
    };
    let served = handshake.await.map_err(|error| error.to_string())?;

    let is_ours = pair.current().is_some_and(|pair| pair.leaf_der() == Some(&served));
    if !is_ours {
        return Err(format!("{address} answers with a certificate that is not this replica's"));
    }
    Ok(())
}

/// The address at which we can reach our own listener. For a listener on all addresses, this is the IPv4 loopback
/// address, because such a listener always accepts IPv4, and a pod without IPv6 has no `::1`.
fn connect_address(address: SocketAddr) -> SocketAddr {
    if address.ip().is_unspecified() { (Ipv4Addr::LOCALHOST, address.port()).into() } else { address }
}
