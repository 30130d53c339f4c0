//! Reads licences and public keys from files.

use std::path::{Path, PathBuf};

use anyhow::Result;
use nsclass_shared::licence::{Document, PublicKey};

use crate::input;

/// The given keys, and those of a configuration file.
pub(super) fn keys(given: &[PublicKey], config: Option<&Path>) -> Result<Vec<PublicKey>> {
    let mut keys = given.to_vec();
    if let Some(path) = config {
        keys.extend(input::settings(path)?.public_keys);
    }
    Ok(keys)
}

/// A document for each line that is not empty. An empty file is one invalid document.
pub(super) fn documents(files: &[PathBuf], keys: &[PublicKey]) -> Result<Vec<Document>> {
    let mut documents = Vec::new();
    for file in files {
        let text = input::text(file)?;
        let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
        if lines.len() < 2 {
            documents.push(Document::read(input::without_secrets(file), text.as_bytes(), keys));
            continue;
        }
        for (index, line) in lines.iter().enumerate() {
            documents.push(Document::read(
                format!("{}, licence {}", input::without_secrets(file), index + 1),
                line.as_bytes(),
                keys,
            ));
        }
    }
    Ok(documents)
}
