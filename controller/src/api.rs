//! Requests to the API server, and what its responses mean.

pub(crate) mod api_errors;
pub(crate) mod own_config_map;
pub(crate) mod repairs;
pub(crate) mod requests;
pub(crate) mod seen;
