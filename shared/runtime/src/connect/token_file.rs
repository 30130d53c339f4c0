//! The token of a `tokenFile`. kube sends the line break at its end too, which no header can have.

use std::{
    fs,
    path::PathBuf,
    sync::Mutex,
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use nsclass_shared::mutex::lock;

/// The kubelet replaces the token of a pod long before it expires.
const READ_EVERY: Duration = Duration::from_secs(50);

pub(super) struct TokenFile {
    path: PathBuf,
    last_read: Mutex<(Instant, String)>,
}

impl TokenFile {
    pub(super) fn open(path: PathBuf) -> Result<Self> {
        let text =
            fs::read_to_string(&path).with_context(|| format!("cannot read the token file {}", path.display()))?;
        Ok(Self { path, last_read: Mutex::new((Instant::now(), text)) })
    }

    /// While the file cannot be read, this is the last token.
    pub(super) fn token(&self, now: Instant) -> String {
        let (read_at, text) = &mut *lock(&self.last_read);
        if now >= *read_at + READ_EVERY {
            *read_at = now;
            if let Ok(new_text) = fs::read_to_string(&self.path) {
                *text = new_text;
            }
        }
        text.trim().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c82_a_token_file_can_end_with_a_line_break_and_can_be_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("token");
        fs::write(&path, "first\n").unwrap();
        let file = TokenFile::open(path.clone()).unwrap();
        let start = Instant::now();
        assert_eq!(file.token(start), "first");

        fs::write(&path, "second\r\n").unwrap();
        assert_eq!(file.token(start + READ_EVERY), "second");

        fs::remove_file(&path).unwrap();
        assert_eq!(file.token(start + 2 * READ_EVERY), "second");
    }
}
