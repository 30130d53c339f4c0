//! The serving certificate of a TLS port, which is reloaded while connections are served (admission.md A20, A21).
//!
//! The directory is read every second. A file watch would miss changes of a mounted `Secret`, because the kubelet
//! replaces the whole directory behind the link `..data`. If the new certificate and key are invalid, the previous ones
//! stay in use.

mod metrics;

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use arc_swap::ArcSwapOption;
use jiff::Timestamp;
use nsclass_certs::pair::{CHAIN_FILE, KEY_FILE, Pair, PairError};
use nsclass_shared::mutex::lock;
use rustls::{
    ServerConfig,
    server::{ClientHello, ResolvesServerCert},
    sign::CertifiedKey,
};
use thiserror::Error;
use tokio_util::sync::CancellationToken;

pub use metrics::PairMetrics;

/// How often the directory is read.
const EVERY: Duration = Duration::from_secs(1);
/// In a mounted `Secret` or `ConfigMap`, the link to the directory with the current files.
const MOUNTED_VERSION: &str = "..data";

/// Why the certificate in the directory cannot be used.
#[derive(Error, Debug)]
pub enum LookError {
    /// A file cannot be read.
    #[error("{} cannot be read: {why}; mount the serving certificate there", .path.display())]
    Read {
        /// The file.
        path: PathBuf,
        /// The error.
        why: io::Error,
    },
    /// The certificate or key is invalid.
    #[error("{}: {why}", .dir.display())]
    Pair {
        /// The directory.
        dir: PathBuf,
        /// The error.
        why: PairError,
    },
}

/// The result of reading the directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Look {
    /// Nothing changed.
    Same,
    /// A new certificate is in use.
    Taken,
    /// The certificate in the directory is invalid. Returned once for each new error. The previous certificate stays in
    /// use.
    Refused(String),
}

/// The state of the certificate, for metrics.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PairStatus {
    /// When the current certificate expires, if there is one.
    pub not_after: Option<Timestamp>,
    /// How many certificates were loaded.
    pub taken: u64,
    /// How many invalid certificates were refused.
    pub refused: u64,
    /// Why the certificate in the directory is not in use, if it is not.
    pub why_refused: Option<String>,
}

/// The current certificate and key. The configuration from [`Self::server_config`] reads them at each handshake.
#[derive(Debug, Default)]
pub struct ServingPair {
    pair: ArcSwapOption<Pair>,
    why_refused: ArcSwapOption<String>,
    taken: AtomicU64,
    refused: AtomicU64,
    /// The files of the current certificate, to detect changes. Only [`Self::look`] locks them.
    files: Mutex<Files>,
}

#[derive(Debug, Default, PartialEq, Eq)]
struct Files {
    chain: Vec<u8>,
    key: Vec<u8>,
}

impl ServingPair {
    /// A server configuration for TLS 1.2 and 1.3 that always uses the current certificate. Without a certificate,
    /// handshakes fail.
    ///
    /// # Errors
    /// Never, because the built-in provider supports these versions.
    pub fn server_config(self: &Arc<Self>) -> Result<ServerConfig, rustls::Error> {
        let builder = ServerConfig::builder_with_provider(Arc::new(nsclass_certs::tls_provider()));
        let versions = builder.with_safe_default_protocol_versions()?;
        Ok(versions.with_no_client_auth().with_cert_resolver(Arc::clone(self) as Arc<dyn ResolvesServerCert>))
    }

    /// The current certificate and key.
    pub fn current(&self) -> Option<Arc<Pair>> {
        self.pair.load_full()
    }

    /// The state for metrics.
    pub fn status(&self) -> PairStatus {
        PairStatus {
            not_after: self.pair.load().as_ref().map(|pair| pair.not_after),
            taken: self.taken.load(Ordering::Relaxed),
            refused: self.refused.load(Ordering::Relaxed),
            why_refused: self.why_refused.load().as_deref().cloned(),
        }
    }

    /// Whether handshakes can succeed at `now`.
    ///
    /// # Errors
    /// The reason, for `/readyz`.
    pub fn is_valid(&self, now: Timestamp) -> Result<(), String> {
        let why = || self.why_refused.load().as_deref().map(|why| format!(": {why}")).unwrap_or_default();
        match self.pair.load().as_ref() {
            None => Err(format!("there is no serving certificate yet{}", why())),
            Some(pair) if now > pair.not_after => {
                Err(format!("the serving certificate expired at {}{}", pair.not_after, why()))
            }
            Some(_) => Ok(()),
        }
    }

    /// Reads the directory once.
    pub fn look(&self, dir: &Path, now: Timestamp) -> Look {
        let mut served = lock(&self.files);
        match self.read(dir, &served, now) {
            Ok(None) => {
                self.why_refused.store(None);
                Look::Same
            }
            Ok(Some((pair, files))) => {
                self.pair.store(Some(Arc::new(pair)));
                *served = files;
                self.why_refused.store(None);
                self.taken.fetch_add(1, Ordering::Relaxed);
                Look::Taken
            }
            Err(why) => {
                let why = why.to_string();
                if self.why_refused.load().as_deref() == Some(&why) {
                    return Look::Same;
                }
                self.why_refused.store(Some(Arc::new(why.clone())));
                self.refused.fetch_add(1, Ordering::Relaxed);
                Look::Refused(why)
            }
        }
    }

    fn read(&self, dir: &Path, served: &Files, now: Timestamp) -> Result<Option<(Pair, Files)>, LookError> {
        let files = Files::read(dir)?;
        if files == *served && self.pair.load().is_some() {
            return Ok(None);
        }
        let pair = Pair::parse(&files.chain, &files.key, now);
        pair.map(|pair| Some((pair, files))).map_err(|why| LookError::Pair { dir: dir.to_owned(), why })
    }

    /// Reads the directory every second until shutdown. A supervised task.
    ///
    /// # Errors
    /// Never. Supervised tasks have this signature.
    pub async fn follow(self: Arc<Self>, dir: PathBuf, shutdown: CancellationToken) -> anyhow::Result<()> {
        loop {
            match self.look(&dir, Timestamp::now()) {
                Look::Same => {}
                Look::Taken => {
                    let not_after = self.status().not_after.map(tracing::field::display);
                    tracing::info!(dir = %dir.display(), not_after, "loaded the serving certificate");
                }
                Look::Refused(why) => {
                    tracing::error!(why, "the serving certificate is invalid; still using the previous one");
                }
            }
            tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                () = tokio::time::sleep(EVERY) => {}
            }
        }
    }
}

impl ResolvesServerCert for ServingPair {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.pair.load().as_ref().map(|pair| Arc::clone(&pair.key))
    }
}

impl Files {
    /// Reads both files. In a mounted directory, they are always from the same version.
    fn read(dir: &Path) -> Result<Self, LookError> {
        let base = fs::read_link(dir.join(MOUNTED_VERSION)).map_or_else(|_| dir.to_owned(), |link| dir.join(link));
        let read = |name| {
            let path = base.join(name);
            fs::read(&path).map_err(|why| LookError::Read { path: dir.join(name), why })
        };
        Ok(Self { chain: read(CHAIN_FILE)?, key: read(KEY_FILE)? })
    }
}

#[cfg(test)]
mod tests;
