//! Encrypts Secrets with the program `sops` for the recipients in the configuration (folders.md F39).
//!
//! The operator cannot decrypt the result, and encrypting the same text twice gives different results. Each document
//! therefore records the version of the Secret and the recipients, and is encrypted again only if these have changed.
//! `sops` reads the Secret from a pipe, so that the plain text never appears on a disk or a command line.

use std::{collections::BTreeMap, env, ffi::OsString, path::PathBuf, sync::Arc, time::Duration};

use nsclass_manifests::{
    edit,
    folder::Folder,
    identity::LiveId,
    plan::{STAMP, stamp},
};
use serde_json::{Value, json};

use crate::{
    change::{What, batch::Step},
    git::call::Call,
    merge::is_secret,
};

/// The deadline for encrypting one Secret.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum size of an encrypted Secret in bytes. Encoding makes it larger than the original, which has at most one
/// megabyte.
const MAX_OUTPUT: u64 = 16 << 20;

/// Encrypts Secrets.
#[derive(Clone, Debug)]
pub struct Sealer {
    program: PathBuf,
    recipients: Vec<String>,
}

/// The result for a Secret.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Sealed {
    /// Its document already has this version.
    UpToDate,
    /// The encrypted manifest to write.
    Encrypted(Arc<Value>),
}

/// The results for a batch. A Secret that is missing here could not be encrypted and is refused.
pub(crate) type AllSealed = BTreeMap<LiveId, Sealed>;

impl Sealer {
    /// Creates a sealer that runs `program` for these age recipients. Returns `None` if there are no recipients.
    pub fn new(program: PathBuf, recipients: &[String]) -> Option<Self> {
        (!recipients.is_empty()).then(|| Self { program, recipients: recipients.to_vec() })
    }

    /// Encrypts the Secrets of a batch whose documents are not up to date.
    pub(crate) async fn seal(&self, folder: &Folder, steps: &[Step]) -> AllSealed {
        let mut results = AllSealed::new();
        for (id, secret) in secrets(steps) {
            let stamp = self.stamp(secret);
            if stamp_in(folder, id).as_deref() == Some(&*stamp) {
                results.insert(id.clone(), Sealed::UpToDate);
                continue;
            }
            match self.encrypt(secret, &stamp).await {
                Ok(sealed) => {
                    results.insert(id.clone(), Sealed::Encrypted(Arc::new(sealed)));
                }
                Err(why) => tracing::warn!(secret = %id, why, "could not encrypt a Secret; it is not written to Git"),
            }
        }
        results
    }

    /// The version of the Secret and the recipients, as recorded in its document.
    fn stamp(&self, secret: &Value) -> String {
        let part = |field: &str| secret["metadata"][field].as_str().unwrap_or_default().to_owned();
        format!("{}@{}{}", part("uid"), part("resourceVersion"), self.recipients())
    }

    /// The end of [`Self::stamp`], which names the recipients.
    pub(crate) fn recipients(&self) -> String {
        format!(" for {}", self.recipients.join(","))
    }

    async fn encrypt(&self, secret: &Value, stamp: &str) -> Result<Value, String> {
        // Use the final field order, because the message authentication code of sops covers it.
        let text = edit::new_file(&without_state(secret));
        let recipients = self.recipients.join(",");
        let args = [
            "encrypt",
            "--age",
            &recipients,
            "--encrypted-regex",
            // Tools keep copies of the values in annotations.
            "^(data|stringData|annotations)$",
            "--input-type",
            "yaml",
            "--output-type",
            "json",
            "--filename-override",
            "secret.yaml",
        ];
        let path = env::var_os("PATH").map(|path| ("PATH".into(), path));
        let call = Call {
            program: &self.program,
            args: args.map(OsString::from).to_vec(),
            variables: path.into_iter().chain([("HOME".into(), "/".into())]).collect(),
            input: text.into_bytes(),
            deadline: TIMEOUT,
            max_output: MAX_OUTPUT,
        };

        // Do not show the output of sops, because it may contain parts of the Secret.
        let ended = call.run().await.map_err(|error| format!("could not run sops: {}", error.failure))?;
        if !ended.success {
            return Err(format!(
                "sops failed with exit code {:?}; check the recipients in writeback.encryptTo, and that sops is version 3.11 or later",
                ended.code
            ));
        }

        let mut sealed: Value =
            serde_json::from_slice(&ended.stdout).map_err(|_| "the output of sops is not JSON".to_owned())?;
        if !sealed["sops"].is_object() {
            return Err("the output of sops is not encrypted".to_owned());
        }
        sealed["sops"][STAMP] = json!(stamp);
        Ok(sealed)
    }
}

/// The Secrets that these steps write.
fn secrets(steps: &[Step]) -> Vec<(&LiveId, &Value)> {
    let puts = steps.iter().filter_map(|step| match &step.what {
        What::Put(value) if is_secret(&step.id) => Some((&step.id, &**value)),
        _ => None,
    });
    puts.collect()
}

/// The version and recipients that the document of a Secret records, if we wrote it.
fn stamp_in(folder: &Folder, id: &LiveId) -> Option<String> {
    let path = &folder.find(id)?.file.path;
    let values = folder.values(path).ok()?;
    let (_, document) = values.iter().find(|(index, _)| folder.documents()[*index].live.as_ref() == Some(id))?;
    stamp(document).map(str::to_owned)
}

/// A Secret without `uid` and `resourceVersion`, as it is written.
fn without_state(secret: &Value) -> Value {
    let mut secret = secret.clone();
    if let Some(metadata) = secret["metadata"].as_object_mut() {
        metadata.remove("uid");
        metadata.remove("resourceVersion");
    }
    secret
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secret(version: &str) -> Value {
        json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "s", "uid": "u", "resourceVersion": version } })
    }

    #[test]
    fn f39_a_secret_is_encrypted_again_when_it_or_the_recipients_change() {
        let sealer = |recipients: &[&str]| {
            let recipients: Vec<String> = recipients.iter().map(|one| (*one).to_owned()).collect();
            Sealer::new("sops".into(), &recipients)
        };
        assert!(sealer(&[]).is_none());
        let one = sealer(&["age1a"]).unwrap();
        let two = sealer(&["age1a", "age1b"]).unwrap();
        assert_eq!(one.stamp(&secret("1")), one.stamp(&secret("1")));
        assert_ne!(one.stamp(&secret("1")), one.stamp(&secret("2")));
        assert_ne!(one.stamp(&secret("1")), two.stamp(&secret("1")));
        assert_eq!(without_state(&secret("1"))["metadata"], json!({ "name": "s" }));
    }
}
