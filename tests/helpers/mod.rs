//! The fixtures and servers that both tiers use.
#![allow(dead_code, unused_imports, reason = "each tier uses only a part")]

pub(crate) mod argo_cd;
pub(crate) mod claims;
pub(crate) mod classes;
pub(crate) mod deleting;
pub(crate) mod denier;
pub(crate) mod front;
pub(crate) mod leadership;
pub(crate) mod markdown;
pub(crate) mod plans;
pub(crate) mod repositories;
pub(crate) mod scope;
pub(crate) mod webhook;
pub(crate) mod writeback;
