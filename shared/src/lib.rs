//! What the controller, the webhook and the command line have in common: the selector of the scope, classes with their
//! policy and rendering, the API types, and the configuration. There is no I/O.
//!
//! - A **class** is a list of manifests with variables. Rendering it for a namespace gives its objects.
//! - The **scope** says which namespaces are managed. Each process has a snapshot of it.
//! - A **binding** records what a namespace has got. Its inventory proves which objects are ours.
//!
//! What a namespace gets or loses is decided by the crate in `controller/reconcile`. The one in `shared/runtime` watches,
//! connects and runs a process. Here, each module imports only those above it.
//!
//! | module | what it has |
//! | --- | --- |
//! | [`backoff`] | the pauses between tries |
//! | [`mutex`] | a lock that outlasts a panic |
//! | [`names`] | our labels, annotations and other names |
//! | [`text`] | words for messages |
//! | [`validity`] | what Kubernetes accepts as a name or an amount |
//! | [`json`] | JSON that borrows its text |
//! | [`manifest`] | the fields of a manifest |
//! | [`identity`] | kinds, and the identities of objects |
//! | [`kinds`] | which kinds are served |
//! | [`reason`] | why something failed |
//! | [`api`] | our kinds |
//! | [`lease`] | the election of a leader |
//! | [`licence`] | licences, and what they allow |
//! | [`suspension`] | whether writes are suspended |
//! | [`scope`] | whether a namespace is managed |
//! | [`usage`] | the report of usage |
//! | [`class`] | how a class is parsed, checked and rendered |
//! | [`config`] | the settings of the operator |
//!
//! # Render a class
//!
//! ```
//! use std::collections::BTreeMap;
//!
//! use nsclass_shared::class::check::policy::Policy;
//! use nsclass_shared::class::parse::{ReadClass, guarded::GuardedKeys, variables::Variables};
//! use nsclass_shared::{identity::Gvk, kinds::Scope};
//!
//! let class = ReadClass::of_value("standard", serde_json::json!({
//!     "inputs": { "team": { "default": "none" } },
//!     "resources": [{
//!         "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" },
//!         "data": { "team": "{{ .Inputs.team }}" },
//!     }],
//! }))?;
//! let labels = BTreeMap::from([("var.nsclass.io/team".into(), "shop".into())]);
//! let annotations = BTreeMap::new();
//! let namespace = Variables::live("checkout", "its-uid", &labels, &annotations, "standard");
//! let kinds = |_: &Gvk| Scope::Namespaced;
//!
//! let rendered = class.compiled.render_under(&Policy::default(), &namespace, None, &kinds, &GuardedKeys::default());
//! assert_eq!(rendered.objects[0].manifest["metadata"]["namespace"], "checkout");
//! assert_eq!(rendered.objects[0].manifest["data"]["team"], "shop");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Ask the scope
//!
//! ```
//! use std::collections::BTreeMap;
//!
//! use nsclass_shared::{config::Config, scope::Verdict};
//!
//! let scope = Config::parse("scope: { namespaceSelector: { matchLabels: { env: prod } } }")?.settings()?.scope;
//! let labels = BTreeMap::from([("env".into(), "prod".into())]);
//! assert_eq!(scope.judge("checkout", &labels), Verdict::InScope);
//! assert_eq!(scope.judge("checkout", &BTreeMap::new()), Verdict::OutOfScope);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub mod api;
pub mod backoff;
pub mod class;
pub mod config;
pub mod identity;
pub mod json;
pub mod kinds;
pub mod lease;
pub mod licence;
pub mod manifest;
pub mod mutex;
pub mod names;
pub mod reason;
pub mod scope;
pub mod suspension;
#[cfg(test)]
mod testing;
pub mod text;
pub mod usage;
pub mod validity;
