//! TLS as a kubeconfig says. kube would refuse client certificates of X.509 version 1, which kubectl accepts.

use std::{fs, path::Path, sync::Arc};

use anyhow::{Context, Result, bail};
use base64::{Engine, engine::general_purpose::STANDARD};
use hyper_rustls::{FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder};
use kube::{Config, client::ConfigExt, config::AuthInfo};
use rustls::{
    InconsistentKeys,
    crypto::ring::sign::any_supported_type,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    sign::{CertifiedKey, SingleCertAndKey},
};
use secrecy::ExposeSecret;

/// Adds TLS to the sockets for `https` URLs.
pub(super) fn over<C>(config: &Config, sockets: C) -> Result<HttpsConnector<C>> {
    let anonymous = {
        let mut anonymous = config.clone();
        anonymous.auth_info = AuthInfo::default();
        anonymous
    };
    let mut tls = anonymous.rustls_client_config()?;
    if let Some(identity) = identity(&config.auth_info)? {
        tls.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(identity));
    }
    let mut builder = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http();
    if let Some(name) = &config.tls_server_name {
        builder = builder.with_server_name_resolver(FixedServerNameResolver::new(name.clone().try_into()?));
    }
    Ok(builder.enable_http1().wrap_connector(sockets))
}

fn identity(user: &AuthInfo) -> Result<Option<CertifiedKey>> {
    let chain = pem(user.client_certificate_data.as_deref(), user.client_certificate.as_deref());
    let key = pem(user.client_key_data.as_ref().map(ExposeSecret::expose_secret), user.client_key.as_deref());
    let (chain, key) = match (chain.context("the client certificate")?, key.context("the client key")?) {
        (None, None) => return Ok(None),
        (Some(chain), Some(key)) => (chain, key),
        _ => bail!("the user needs both a client certificate and its key"),
    };
    // The errors of the parser could show the key.
    let chain: Vec<_> = CertificateDer::pem_slice_iter(&chain).map_while(Result::ok).collect();
    let key = PrivateKeyDer::from_pem_slice(&key).ok().and_then(|key| any_supported_type(&key).ok());
    let identity = CertifiedKey::new(chain, key.context("the client key is no RSA, ECDSA or Ed25519 key in PEM")?);
    match identity.keys_match() {
        Err(rustls::Error::NoCertificatesPresented) => bail!("the client certificate is not in PEM"),
        Err(rustls::Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) => {
            bail!("the client key does not belong to the client certificate")
        }
        // The API server judges a certificate that rustls cannot read.
        _ => Ok(Some(identity)),
    }
}

fn pem(data: Option<&str>, file: Option<&str>) -> Result<Option<Vec<u8>>> {
    match (data.filter(|data| !data.is_empty()), file.filter(|file| !file.is_empty()).map(Path::new)) {
        (Some(data), _) => Ok(Some(STANDARD.decode(data.replace(['\r', '\n'], "")).ok().context("it is not base64")?)),
        (None, Some(file)) => Ok(Some(fs::read(file).with_context(|| format!("cannot read {}", file.display()))?)),
        (None, None) => Ok(None),
    }
}
