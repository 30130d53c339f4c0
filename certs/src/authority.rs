//! The built-in certificate authority (CA). It is created once, stored with its key, and issues the serving
//! certificates.

use std::fmt;

use jiff::{SignedDuration, Timestamp};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
};
use rustls::pki_types::{CertificateDer, pem::PemObject};
use thiserror::Error;
use time::OffsetDateTime;

use crate::{
    certificate::{Certificate, CertificateError},
    fingerprint::Fingerprint,
};

/// How long before its creation a certificate becomes valid, because clocks differ.
pub(crate) const BACKDATE: SignedDuration = SignedDuration::from_mins(5);

/// A certificate and its key, as PEM.
#[derive(Clone, PartialEq, Eq)]
pub struct PemPair {
    /// The certificate.
    pub certificate: String,
    /// Its private key. Never log it.
    pub key: String,
}

/// Why a CA cannot be created or read, or cannot issue a certificate.
#[derive(Error, Debug)]
pub enum AuthorityError {
    /// The text has no certificate in PEM format.
    #[error("the certificate cannot be read as PEM ({0})")]
    Pem(String),
    /// The certificate cannot be used.
    #[error("the certificate {0}")]
    Certificate(#[from] CertificateError),
    /// The certificate does not belong to a CA, for example a serving certificate.
    #[error("the certificate is not a CA certificate")]
    NotAuthority,
    /// The certificate and the key belong to different CAs.
    #[error("the key does not match the certificate")]
    Mismatch,
    /// The key cannot be read, or a certificate cannot be created.
    #[error("{0}")]
    Make(#[from] rcgen::Error),
    /// The validity period exceeds the supported dates.
    #[error("the certificate cannot be created: its end date is out of range")]
    Dates,
}

/// The public facts about a CA.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuthorityInfo {
    /// The fingerprint of its certificate.
    pub id: Fingerprint,
    /// When it was created.
    pub issued: Timestamp,
    /// When it expires.
    pub not_after: Timestamp,
}

/// A CA with its private key.
pub struct Authority {
    certificate: CertificateDer<'static>,
    pem: String,
    issuer: Issuer<'static, KeyPair>,
    info: AuthorityInfo,
}

impl Authority {
    /// Creates a new CA that is valid from `now` for `lifetime`.
    ///
    /// Each CA has a unique subject, so that clients which find a CA by its name cannot confuse two of them.
    ///
    /// # Errors
    /// If there is no entropy or a date is out of range.
    pub fn make(now: Timestamp, lifetime: SignedDuration) -> Result<PemPair, AuthorityError> {
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new(Vec::new())?;
        params.distinguished_name.push(DnType::CommonName, format!("nsclass webhook CA of {now:.0}"));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        params.not_before = date(now - BACKDATE)?;
        params.not_after = date(end(now, lifetime)?)?;
        Ok(PemPair { certificate: params.self_signed(&key)?.pem(), key: key.serialize_pem() })
    }

    /// Reads a CA that [`Self::make`] created.
    ///
    /// # Errors
    /// If the CA is damaged. Callers must not replace a damaged CA automatically (admission.md A23).
    pub fn read(certificate: &str, key: &str) -> Result<Self, AuthorityError> {
        let der = CertificateDer::from_pem_slice(certificate.as_bytes())
            .map_err(|why| AuthorityError::Pem(why.to_string()))?;
        let facts = Certificate::read(&der)?;
        if !facts.is_authority {
            return Err(AuthorityError::NotAuthority);
        }
        let key = KeyPair::from_pem(key)?;
        if facts.public_key != key.public_key_raw() {
            return Err(AuthorityError::Mismatch);
        }
        let info = AuthorityInfo {
            id: Fingerprint::of(&der),
            issued: facts.not_before + BACKDATE,
            not_after: facts.not_after,
        };
        let issuer = Issuer::from_ca_cert_der(&der, key)?;
        Ok(Self { certificate: der, pem: certificate.trim().to_owned() + "\n", issuer, info })
    }

    /// Issues a serving certificate for `names` (DNS names and IP addresses). It is valid for `lifetime`, but expires
    /// no later than the CA.
    ///
    /// # Errors
    /// If a name is invalid or there is no entropy.
    pub fn issue(&self, names: &[String], now: Timestamp, lifetime: SignedDuration) -> Result<PemPair, AuthorityError> {
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new(names)?;
        // Clients ignore the subject, but some tools fail if it is empty.
        params.distinguished_name.push(DnType::CommonName, "nsclass-webhook");
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.use_authority_key_identifier_extension = true;
        let until = end(now, lifetime)?.min(self.info.not_after);
        params.not_before = date(now - BACKDATE)?;
        params.not_after = date(until)?;
        Ok(PemPair { certificate: params.signed_by(&key, &self.issuer)?.pem(), key: key.serialize_pem() })
    }

    /// The public facts about this CA, which the rotation plan needs.
    pub fn info(&self) -> &AuthorityInfo {
        &self.info
    }

    /// The CA certificate.
    pub(crate) fn certificate(&self) -> &CertificateDer<'static> {
        &self.certificate
    }

    /// The CA certificate as PEM, with a final newline.
    pub fn pem(&self) -> &str {
        &self.pem
    }
}

impl fmt::Debug for Authority {
    /// Omits the key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Authority").field("info", &self.info).finish_non_exhaustive()
    }
}

impl fmt::Debug for PemPair {
    /// Omits the key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PemPair").field("certificate", &self.certificate).finish_non_exhaustive()
    }
}

fn end(now: Timestamp, lifetime: SignedDuration) -> Result<Timestamp, AuthorityError> {
    now.checked_add(lifetime).map_err(|_| AuthorityError::Dates)
}

fn date(at: Timestamp) -> Result<OffsetDateTime, AuthorityError> {
    OffsetDateTime::from_unix_timestamp(at.as_second()).map_err(|_| AuthorityError::Dates)
}

#[cfg(test)]
mod tests;
