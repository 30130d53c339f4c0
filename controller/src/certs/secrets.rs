//! The two `Secret`s: the certificate authority with its key, and the serving certificate with its key. Webhook
//! replicas mount only the second (admission.md A23).

use std::collections::BTreeMap;

use jiff::SignedDuration;
use k8s_openapi::{ByteString, api::core::v1::Secret};
use kube::{Api, Client, api::PostParams};
use nsclass_certs::{
    authority::{Authority, PemPair},
    pair::{CHAIN_FILE, KEY_FILE},
    rotation::{LeafInfo, Material, Policy},
};
use nsclass_runtime::Unscoped;
use nsclass_shared::{config::CertificatesConfig, names};

use super::error::CertsError;
use crate::api::requests::is_definitely_absent;

const CURRENT_CA_FILES: [&str; 2] = ["current.crt", "current.key"];
const NEXT_CA_FILES: [&str; 2] = ["next.crt", "next.key"];

/// What cert-manager keeps about the certificate in a `Secret`: its issuer's certificate, and annotations with this
/// prefix.
const ISSUER_FILE: &str = "ca.crt";
const CERT_MANAGER: &str = "cert-manager.io/";

/// Both `Secret`s as they were read.
pub struct Secrets {
    api: Api<Secret>,
    serving_name: String,
    authority_name: String,
    serving: Option<Secret>,
    authority: Option<Secret>,
    /// The current authority, read from `authority`.
    pub current: Option<Authority>,
    /// The next authority during a rotation, read from `authority`.
    pub next: Option<Authority>,
}

impl Secrets {
    /// Reads both, the serving certificate first, because the plan relies on that order.
    ///
    /// # Errors
    /// A request failed, or an authority cannot be read.
    pub(crate) async fn read(client: Client, namespace: &str, config: &CertificatesConfig) -> Result<Self, CertsError> {
        let api: Api<Secret> = Unscoped::OwnNamespace.api(client, namespace);
        let serving_name = config.serving_secret();
        let authority_name = config.authority_secret();
        let serving = get(&api, &serving_name).await?;
        let authority = get(&api, &authority_name).await?;
        let mut current = None;
        let mut next = None;
        if let Some(secret) = authority.as_ref().filter(|secret| !has_only_foreign_files(secret)) {
            current = Some(read_authority(secret, &authority_name, CURRENT_CA_FILES)?);
            let has_next =
                NEXT_CA_FILES.iter().any(|key| secret.data.as_ref().is_some_and(|data| data.contains_key(*key)));
            if has_next {
                next = Some(read_authority(secret, &authority_name, NEXT_CA_FILES)?);
            }
        }
        Ok(Self { api, serving_name, authority_name, serving, authority, current, next })
    }

    /// The input of the rotation plan.
    pub(crate) fn material(&self, names: &[String]) -> Material {
        let info = |authority: &Option<Authority>| authority.as_ref().map(|authority| authority.info().clone());
        let authorities: Vec<&Authority> = self.authorities().collect();
        let data = |name| Some(&self.serving.as_ref()?.data.as_ref()?.get(name)?.0);
        let pair = data(CHAIN_FILE).zip(data(KEY_FILE));
        let leaf = pair.and_then(|(chain, key)| LeafInfo::of(chain, key, &authorities, names));
        Material { current: info(&self.current), next: info(&self.next), leaf }
    }

    /// The current authority and the next one.
    pub(crate) fn authorities(&self) -> impl Iterator<Item = &Authority> {
        self.current.iter().chain(&self.next)
    }

    /// The certificates of the trusted authorities, as PEM.
    pub(crate) fn bundle(&self) -> String {
        self.authorities().map(Authority::pem).collect()
    }

    /// Stores the first authority: in a new `Secret`, or beside the files that cert-manager left in an existing one.
    /// Fails if the `Secret` has changed since it was read.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn create_authority(&self, pair: PemPair) -> Result<(), CertsError> {
        let mut secret = self.authority.clone().unwrap_or_else(|| new_secret(&self.authority_name, "Opaque"));
        put_pair(&mut secret, CURRENT_CA_FILES, pair);
        self.write(&self.authority_name, secret).await
    }

    /// Adds the next authority.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn add_next(&self, pair: PemPair) -> Result<(), CertsError> {
        let mut secret = self.authority.clone().unwrap_or_default();
        put_pair(&mut secret, NEXT_CA_FILES, pair);
        self.write(&self.authority_name, secret).await
    }

    /// Makes the next authority the current one.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn promote(&self) -> Result<(), CertsError> {
        let mut secret = self.authority.clone().unwrap_or_default();
        let data = secret.data.get_or_insert_default();
        for (current, next) in CURRENT_CA_FILES.into_iter().zip(NEXT_CA_FILES) {
            let taken = data.remove(next);
            data.extend(taken.map(|value| (current.to_owned(), value)));
        }
        self.write(&self.authority_name, secret).await
    }

    /// Creates or replaces the serving certificate and its key.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn serve(&self, pair: PemPair) -> Result<(), CertsError> {
        let mut secret = self.serving.clone().unwrap_or_else(|| new_secret(&self.serving_name, "kubernetes.io/tls"));
        put_pair(&mut secret, [CHAIN_FILE, KEY_FILE], pair);
        // If `certificates.source` changes back, cert-manager must not take our certificate for its own.
        secret.data.get_or_insert_default().remove(ISSUER_FILE);
        secret.metadata.annotations.iter_mut().for_each(|all| all.retain(|key, _| !key.starts_with(CERT_MANAGER)));
        self.write(&self.serving_name, secret).await
    }

    /// Creates the `Secret` if it has no resourceVersion. Otherwise replaces it, and fails if it changed since it was
    /// read.
    async fn write(&self, name: &str, secret: Secret) -> Result<(), CertsError> {
        let params = PostParams { field_manager: Some(names::CERTS_MANAGER.to_owned()), ..PostParams::default() };
        let written = if secret.metadata.resource_version.is_none() {
            self.api.create(&params, &secret).await
        } else {
            self.api.replace(name, &params, &secret).await
        };
        written.map(drop).map_err(CertsError::request(format!("write Secret {name}")))
    }
}

/// The configured lifetimes.
pub fn policy(config: &CertificatesConfig) -> Policy {
    let seconds = |seconds: u64| SignedDuration::from_secs(i64::try_from(seconds).unwrap_or(i64::MAX));
    Policy {
        authority: seconds(config.authority_seconds),
        serving: seconds(config.serving_seconds),
        settle: seconds(config.settle_seconds),
    }
}

async fn get(api: &Api<Secret>, name: &str) -> Result<Option<Secret>, CertsError> {
    match api.get(name).await {
        Ok(secret) => Ok(Some(secret)),
        Err(kube::Error::Api(status)) if is_definitely_absent(&status, name) => Ok(None),
        Err(error) => Err(CertsError::request(format!("read Secret {name}"))(error)),
    }
}

/// Whether the `Secret` has files, but none of ours. With `certificates.source: CertManager`, the chart keeps a CA in a
/// `Secret` of the same name, which outlasts the installation. We never change those files.
fn has_only_foreign_files(secret: &Secret) -> bool {
    let is_ours = |key: &String| CURRENT_CA_FILES.iter().chain(&NEXT_CA_FILES).any(|ours| ours == key);
    secret.data.as_ref().is_some_and(|data| !data.is_empty() && !data.keys().any(is_ours))
}

fn read_authority(secret: &Secret, name: &str, keys: [&'static str; 2]) -> Result<Authority, CertsError> {
    let value = |key: &'static str| {
        let found = secret.data.as_ref().and_then(|data| data.get(key));
        let found = found.ok_or_else(|| CertsError::NoAuthority { secret: name.to_owned(), key })?;
        Ok(String::from_utf8_lossy(&found.0).into_owned())
    };
    let certificate = value(keys[0])?;
    let key = value(keys[1])?;
    Authority::read(&certificate, &key).map_err(|why| CertsError::Authority {
        secret: name.to_owned(),
        key: keys[0],
        why,
    })
}

fn new_secret(name: &str, kind: &str) -> Secret {
    let mut secret = Secret { type_: Some(kind.to_owned()), ..Secret::default() };
    secret.metadata.name = Some(name.to_owned());
    secret.metadata.labels = Some(BTreeMap::from([(names::MANAGED_BY_LABEL.to_owned(), "nsclass".to_owned())]));
    secret
}

fn put_pair(secret: &mut Secret, keys: [&str; 2], pair: PemPair) {
    let data = secret.data.get_or_insert_default();
    for (key, text) in keys.into_iter().zip([pair.certificate, pair.key]) {
        data.insert(key.to_owned(), ByteString(text.into_bytes()));
    }
}
