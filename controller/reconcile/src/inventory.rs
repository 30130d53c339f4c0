//! The entries of a binding, as a pass holds them in memory. What becomes of each is decided in
//! `namespace/record/rules.rs`.
//!
//! | file | question |
//! | --- | --- |
//! | `fate.rs` | What can happen to an object or a field? |
//! | `lifecycle.rs` | Which class decides that, and how far has its removal come? |
//! | `object.rs` | What is known of an object that was applied? |
//! | `field.rs` | What is known of a label or annotation that a class has set on the namespace? |
//! | `exceptions.rs` | Which objects are taken out of the class? |

pub(crate) mod exceptions;
pub mod fate;
pub(crate) mod field;
pub(crate) mod lifecycle;
pub(crate) mod object;
