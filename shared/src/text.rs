//! Helpers for text in messages, and for comparing text.

mod compare;
mod excerpt;
mod few;
mod hash;
mod name;
mod plain;
mod remedy;
mod typo;

pub(crate) use compare::{order, same};
pub use excerpt::{excerpt, quoted};
pub use few::{and_more, counted, few, first_few};
pub use hash::{hash_of_text, short_hash};
pub(crate) use name::is_plain_name;
pub use name::shell_word;
pub use plain::without_debug;
pub use remedy::{before_remedy, with_remedy};
pub(crate) use typo::distance;
pub use typo::nearest;
