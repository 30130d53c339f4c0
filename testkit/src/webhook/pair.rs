//! The directory with the certificate and key of a webhook.

use std::{fs, net::Ipv4Addr, path::Path, sync::Arc, time::Duration};

use anyhow::Result;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use rcgen::{CertificateParams, ExtendedKeyUsagePurpose, SanType};
use rustls::{
    ClientConfig, RootCertStore,
    pki_types::{CertificateDer, pem::PemObject},
};
use tokio::task::JoinHandle;

use crate::{key::new_key, process::ScratchDir};

/// Time between two checks of a mounted `Secret`; a kubelet takes a minute.
const MOUNT_PAUSE: Duration = Duration::from_millis(250);

/// A directory with `tls.crt` and `tls.key`, for loopback.
#[derive(Debug)]
pub struct ServingFiles {
    dir: ScratchDir,
    ca: String,
}

impl ServingFiles {
    /// Creates a certificate and a key.
    ///
    /// # Errors
    /// When the files cannot be written.
    pub fn new() -> Result<Self> {
        let mut files = Self::empty()?;
        files.renew()?;
        Ok(files)
    }

    /// An empty directory, as before a `Secret` is mounted.
    ///
    /// # Errors
    /// When it cannot be created.
    pub fn empty() -> Result<Self> {
        Ok(Self { dir: ScratchDir::new("nsclass-pair-")?, ca: String::new() })
    }

    /// Replaces the certificate and the key.
    ///
    /// # Errors
    /// When the files cannot be written.
    pub fn renew(&mut self) -> Result<()> {
        let key = new_key()?;
        let mut params = CertificateParams::new(["nsclass-webhook.nsclass-system.svc".to_owned()])?;
        params.subject_alt_names.push(SanType::IpAddress(Ipv4Addr::LOCALHOST.into()));
        params.extended_key_usages.push(ExtendedKeyUsagePurpose::ServerAuth);
        self.ca = params.self_signed(&key)?.pem();
        write(self.dir(), self.ca.as_bytes(), key.serialize_pem().as_bytes())
    }

    /// Copies changes of the `Secret` into the directory, as a kubelet does for a mounted `Secret`, until the returned value is dropped.
    pub fn mount(&self, secrets: Api<Secret>, name: String) -> Mount {
        let dir = self.dir().to_owned();
        Mount(tokio::spawn(async move {
            let mut written = None;
            loop {
                // If the server does not respond, try again, as a kubelet does.
                if let Ok(Some(Secret { data: Some(data), .. })) = secrets.get_opt(&name).await
                    && let (Some(certificate), Some(key)) = (data.get("tls.crt"), data.get("tls.key"))
                    && written.as_ref() != Some(&data)
                    && write(&dir, &certificate.0, &key.0).is_ok()
                {
                    written = Some(data);
                }
                tokio::time::sleep(MOUNT_PAUSE).await;
            }
        }))
    }

    /// The directory.
    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// The CA of the certificate, as PEM.
    pub fn ca(&self) -> &str {
        &self.ca
    }

    /// For TLS clients that trust only this certificate.
    ///
    /// # Errors
    /// When there is no certificate yet.
    pub fn client_config(&self) -> Result<Arc<ClientConfig>> {
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(self.ca.as_bytes())?)?;
        let config = ClientConfig::builder_with_provider(Arc::new(nsclass_runtime::tls_provider()))
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_no_client_auth();
        Ok(Arc::new(config))
    }
}

/// Updates a directory from a `Secret` until it is dropped.
#[derive(Debug)]
pub struct Mount(JoinHandle<()>);

impl Drop for Mount {
    fn drop(&mut self) {
        self.0.abort();
    }
}

fn write(dir: &Path, certificate: &[u8], key: &[u8]) -> Result<()> {
    fs::write(dir.join("tls.crt"), certificate)?;
    Ok(fs::write(dir.join("tls.key"), key)?)
}
