//! Caches which contents match their manifest, so that checking an unchanged object takes one read. See
//! `execute/content.rs`.

use std::{
    collections::HashSet,
    hash::{BuildHasher, Hash, RandomState},
    sync::Mutex,
};

use nsclass_shared::mutex::lock;

/// The maximum number of entries, which use about 3 MB. There is one for each different content.
const MAX_REMEMBERED: usize = 200_000;

/// Hashes of contents together with their manifests. The hash key is random, so that nobody can create a different
/// content with the same hash.
#[derive(Debug, Default)]
pub struct RightContents {
    hashes: Mutex<HashSet<u64>>,
    key: RandomState,
}

impl RightContents {
    /// The hash of a content and its manifest.
    pub(crate) fn hash(&self, content: impl Hash) -> u64 {
        self.key.hash_one(content)
    }

    /// Whether the content is known to match its manifest.
    pub fn contains(&self, hash: u64) -> bool {
        lock(&self.hashes).contains(&hash)
    }

    /// Records that the content matches its manifest.
    pub(crate) fn add(&self, hash: u64) {
        let mut hashes = lock(&self.hashes);
        if hashes.len() >= MAX_REMEMBERED {
            hashes.clear();
        }
        hashes.insert(hash);
    }
}
