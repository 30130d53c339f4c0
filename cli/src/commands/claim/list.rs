//! `nsclass claim list`

use std::process::ExitCode;

use anyhow::{Context, Result, bail, ensure};
use clap::Args as ClapArgs;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt};
use nsclass_runtime::sentence;
use nsclass_shared::{
    api::NamespaceClaim,
    names::{HOME_USAGE_ANNOTATION, KEPT_ANNOTATION},
};
use serde_json::{Value, json};

use crate::{
    connection::connect,
    output::{Output, Style},
    pages, words,
};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass claim list -n blue

The role view in the home is enough.

Exit code 0: listed; 2: the command failed.")]
pub(crate) struct List {
    /// The home of your team; by default the namespace of the context
    #[arg(short, long, value_name = "HOME", value_parser = words::namespace)]
    namespace: Option<String>,
}

pub(super) async fn run(command: &List, out: &mut Output) -> Result<ExitCode> {
    let client = connect().await?;
    let home = command.namespace.as_deref().unwrap_or(client.default_namespace()).to_owned();
    ensure!(!home.is_empty(), "the name after -n is empty; pass the home of your team");

    let api = Api::<NamespaceClaim>::namespaced(client.clone(), &home);
    let claims = pages::all(async |page| api.list(&page).await).await;
    let claims = claims.with_context(|| format!("cannot list the claims of {home}"))?;

    let home_namespace = Api::<Namespace>::all(client).get_metadata(&home).await;
    let usage: Value = match &home_namespace {
        Ok(namespace) => {
            namespace.annotations().get(HOME_USAGE_ANNOTATION).and_then(|usage| usage.parse().ok()).unwrap_or_default()
        }
        Err(kube::Error::Api(status)) if status.code == 404 => {
            bail!("namespace {home} does not exist; pass the home of your team with -n")
        }
        Err(_) => Value::Null,
    };
    if usage.is_null() {
        let why = home_namespace
            .err()
            .map_or("the operator does not serve it as a home".to_owned(), |error| sentence(&error));
        out.complain(Style::Warning, "warning", &format!("the limits of {home} are not known: {why}"));
    }

    print_claims(&claims, out)?;
    print_limits(&usage, out)?;
    out.data(&json!({ "home": home, "claims": claims, "usage": usage }))?;
    Ok(ExitCode::SUCCESS)
}

fn print_claims(claims: &[NamespaceClaim], out: &mut Output) -> Result<()> {
    let mut rows = vec![["NAME", "CLASS", "STATE", "EXPIRES", "MESSAGE"].map(str::to_owned)];
    rows.extend(claims.iter().map(row));

    let widths: [usize; 5] =
        std::array::from_fn(|column| rows.iter().map(|row| row[column].len()).max().unwrap_or_default());
    for row in &rows {
        let cells: Vec<_> = row.iter().zip(widths).map(|(cell, width)| format!("{cell:width$}")).collect();
        out.line(cells.join("  ").trim_end())?;
    }
    Ok(())
}

fn print_limits(usage: &Value, out: &mut Output) -> Result<()> {
    for (part, prefix) in [("classes", "namespaces of class "), ("budget", "")] {
        for (name, limit) in usage[part].as_object().into_iter().flatten() {
            let [remaining, total] = [&limit["left"], &limit["limit"]]
                .map(|amount| amount.to_string().replace('"', "").replace("null", "unknown"));
            out.line(format!("{prefix}{name}: {remaining} of {total} left"))?;
        }
    }
    Ok(())
}

fn row(claim: &NamespaceClaim) -> [String; 5] {
    let ready = claim.ready();
    let status = claim.status.clone().unwrap_or_default();
    let expires = match status.expires_at {
        Some(at) => format!("{:.0}", at.0),
        None if claim.annotations().contains_key(KEPT_ANNOTATION) => "kept".to_owned(),
        None => status.namespace.map_or("-", |_| "never").to_owned(),
    };
    let state = ready.map_or("NotAnswered", |ready| &ready.reason).to_owned();
    let message = ready.filter(|ready| ready.status != "True").map(|ready| ready.message.clone());
    [claim.name_any(), claim.spec.class_name.clone(), state, expires, message.unwrap_or_default()]
}
