//! Errors in the configuration.

use thiserror::Error;

use crate::{
    class::{check::policy::PolicyError, parse::guarded::GuardedKeyError},
    licence::KeyError,
    scope::SelectorError,
};

/// An error in the configuration. The message names the field and the valid values.
#[derive(Error, Debug)]
pub enum ConfigError {
    /// The text cannot be parsed.
    #[error("{0}")]
    Syntax(String),
    /// An invalid name.
    #[error("{field}: {value:?} is not a DNS label: lower-case letters, digits and dashes, at most 63")]
    Name {
        /// The field.
        field: &'static str,
        /// The value.
        value: String,
    },
    /// An invalid name that other names are derived from.
    #[error(
        "{field}: {value:?} is not a DNS label of at most {longest} characters: lower-case letters, digits and \
             dashes"
    )]
    ShortName {
        /// The field.
        field: &'static str,
        /// The value.
        value: String,
        /// The longest length.
        longest: usize,
    },
    /// Neither a DNS name nor an address.
    #[error("{field}: {value:?} is neither a DNS name nor an address")]
    HostName {
        /// The field.
        field: &'static str,
        /// The value.
        value: String,
    },
    /// An invalid recipient for the encryption of Secrets. It can be a private key, so the message does not contain it.
    #[error(
        "writeback.encryptTo: has something in it that is no age recipient; write the public keys, which begin with age1"
    )]
    Recipient,
    /// A number out of range.
    #[error("{field}: {value} is out of range: {range}")]
    Range {
        /// The field.
        field: &'static str,
        /// The value.
        value: u64,
        /// The valid range.
        range: &'static str,
    },
    /// Two numbers that contradict each other.
    #[error("{field}: {value} is not valid: {rule} ({bound})")]
    Order {
        /// The field.
        field: &'static str,
        /// The value.
        value: u64,
        /// The limit.
        bound: u64,
        /// The rule, and the reason for it.
        rule: &'static str,
    },
    /// An invalid public key.
    #[error("gate.publicKeys[{index}]: {source}")]
    PublicKey {
        /// The index in the list.
        index: usize,
        /// The reason.
        source: KeyError,
    },
    /// Without a public key, no licence can be valid.
    #[error("gate.publicKeys must have at least one key unless gate.mode is None; nsclass licence keygen prints one")]
    NoPublicKey,
    /// Both a list and a selector.
    #[error("scope: both namespaces and namespaceSelector are set; keep one of the two, or none for every namespace")]
    BothScopes,
    /// An invalid selector.
    #[error("scope.namespaceSelector.{0}")]
    Selector(#[from] SelectorError),
    /// An invalid policy entry.
    #[error(transparent)]
    Policy(#[from] PolicyError),
    /// An invalid guarded key.
    #[error(transparent)]
    GuardedKey(#[from] GuardedKeyError),
}

/// Checks the range of a number. `range` is its description, with the unit.
pub(super) fn in_range(
    field: &'static str,
    value: u64,
    allowed: std::ops::RangeInclusive<u64>,
    range: &'static str,
) -> Result<(), ConfigError> {
    if allowed.contains(&value) { Ok(()) } else { Err(ConfigError::Range { field, value, range }) }
}
