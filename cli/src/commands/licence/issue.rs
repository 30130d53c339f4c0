use std::{path::PathBuf, process::ExitCode};

use anyhow::{Context, Result};
use clap::{Args as ClapArgs, ValueEnum};
use jiff::{SignedDuration, Timestamp};
use nsclass_shared::{
    licence::{Licence, SigningKey, sign},
    names::LICENCE_LABEL,
};
use serde_json::json;

use crate::{
    input::{text, without_secrets},
    output::Output,
};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass licence issue --key issuer.pem --holder 'Team Blue' --days 365
  nsclass licence issue --key issuer.pem --holder 'Team Blue' \\
    --expiry 2027-06-30T00:00:00Z
  nsclass licence issue --key issuer.pem --holder 'Team Blue' --days 365 \\
    -o secret | kubectl apply -f -

The licence is one line. Put it into a Secret with the label nsclass.io/licence in the operator's namespace, under \
any key; -o secret prints such a Secret. Of several licences, the one with the latest expiry counts.")]
pub(crate) struct Issue {
    /// The private key from `nsclass licence keygen`; - for standard input
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// Who the licence is issued to
    #[arg(long, value_name = "NAME")]
    holder: String,
    /// When it becomes valid; now by default
    #[arg(long, value_name = "TIME")]
    not_before: Option<Timestamp>,
    /// When it expires
    #[arg(long, value_name = "TIME", required_unless_present = "days", conflicts_with = "days")]
    expiry: Option<Timestamp>,
    /// How long it is valid, in days
    #[arg(long, value_name = "N")]
    days: Option<u32>,
    /// The output format
    #[arg(short, long, value_enum, default_value_t = Form::Line)]
    output: Form,
    /// Name of the Secret
    #[arg(long, value_name = "NAME", default_value = "nsclass-licence")]
    name: String,
    /// The operator's namespace
    #[arg(long, env = "NSCLASS_OPERATOR_NAMESPACE", value_name = "NAME", default_value = "nsclass-system")]
    operator_namespace: String,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Form {
    /// The licence alone
    Line,
    /// A Secret with the licence
    Secret,
    /// The Secret as JSON
    Json,
    /// The Secret as YAML
    Yaml,
}

pub(super) fn run(command: &Issue, out: &mut Output) -> Result<ExitCode> {
    let key = SigningKey::from_pem(&text(&command.key)?).with_context(|| without_secrets(&command.key))?;
    let not_before = command.not_before.unwrap_or_else(now);
    let days = i64::from(command.days.unwrap_or_default());
    let duration = SignedDuration::from_secs(days * 86_400);
    let expiry = match command.expiry {
        Some(expiry) => expiry,
        None => not_before.checked_add(duration).context("--days")?,
    };
    let licence = sign(Licence { holder: command.holder.clone(), not_before, expiry }, &key)?;

    match command.output {
        Form::Line => out.line(licence)?,
        Form::Secret | Form::Json | Form::Yaml => {
            let secret = json!({
                "apiVersion": "v1", "kind": "Secret",
                "metadata": {
                    "name": command.name, "namespace": command.operator_namespace, "labels": { LICENCE_LABEL: "true" },
                },
                "stringData": { "licence": licence },
            });
            out.data(&secret)?;
            out.line("---")?;
            out.line(nsclass_manifests::edit::new_file(&secret).trim_end())?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The current time in whole seconds, which is easier to read.
fn now() -> Timestamp {
    let now = Timestamp::now();
    Timestamp::from_second(now.as_second()).unwrap_or(now)
}
