//! The rules of Namespace Class, for the controller, the webhook and the command line. Only the module `runtime` does
//! I/O.
//!
//! - A **class** is a list of manifests with variables. Rendering it for a namespace gives its objects.
//! - The **scope** says which namespaces are managed. Each process has a snapshot of it.
//! - A **binding** records what a namespace has got. Its inventory proves which objects are ours.
//! - A **pass** compares a namespace with its class and its binding, and sends the requests that follow.
//!
//! | to | read |
//! | --- | --- |
//! | read and write our kinds and settings | [`api`], [`config`], [`names`] |
//! | parse, validate and render a class | [`class`] |
//! | find out whether a namespace is managed | [`scope`], [`licence`] |
//! | find out what it gets or loses, and reconcile it or its class | [`reconcile`] |
//! | look up classes, and follow rollouts and claims | [`catalog`], [`rollout`], [`claims`] |
//! | say why something failed | [`reason`], [`api_error`] |
//! | run a process | `runtime`, [`lease`], [`usage`] |
//!
//! The other modules are small helpers.
//!
//! # Render a class
//!
//! ```
//! use std::collections::BTreeMap;
//!
//! use nsclass_shared::class::{ReadClass, guarded::GuardedKeys, policy::Policy, variables::Variables};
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
pub mod api_error;
pub mod backoff;
pub mod catalog;
pub mod claims;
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
pub mod reconcile;
pub mod rollout;
#[cfg(feature = "runtime")]
pub mod runtime;
pub mod scope;
#[cfg(test)]
mod testing;
pub mod text;
pub mod usage;
pub mod validity;
