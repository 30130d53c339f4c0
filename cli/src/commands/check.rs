//! `nsclass check`: checks a cluster before or after an install, and changes nothing. `nsclass smoke` begins with some
//! of these checks.

mod classes;
mod instances;
mod leftovers;
mod policies;
mod rights;
mod scope;
mod teams;

use std::{process::ExitCode, time::Duration};

use anyhow::{Context, Result};
use nsclass_runtime::ensure_supported;

use crate::{
    checks::{
        Subject,
        failure::Failure,
        report::{Outcome, Report},
    },
    cluster::block_on,
    connection,
    installation::{Installation, note_on_copies},
    output::Output,
};

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Before an install (--pre), it checks the version of Kubernetes, your permissions to install the chart, and what an \
earlier installation has left.

After an install, it checks the version, the CustomResourceDefinitions, the admission policies, your permissions \
and those of the controller and the webhook, that a controller leads, that the API server reaches the webhook, \
and the webhook's certificate. With write-back, it checks the writer too.

It warns of managed objects whose namespace no longer exists or has no binding, which a restore can bring back, \
and of namespaces that have left the scope or name a missing team. It fails if some have left and the scope selects none, if the \
configuration is invalid, if another instance has another policy, or if a guardrail reads a key that tenants can set.

It only reads, asks for permissions, and sends one dry run. Each failure has its remedy.

Examples:
  nsclass check --pre
  nsclass check
  nsclass check --instance blue --operator-namespace blue-system

Exit code 0: no check failed; 1: a check failed; 2: the checks could not run.")]
pub(crate) struct Check {
    #[command(flatten)]
    installation: Installation,
    /// Check whether the operator can be installed
    #[arg(long)]
    pre: bool,
    /// How long to wait for the leader and for the webhook, in seconds or such as 5m
    #[arg(long, value_name = "DURATION", value_parser = crate::words::duration, default_value = "30")]
    timeout: Duration,
}

pub(crate) fn run(command: &Check, out: &mut Output) -> Result<ExitCode> {
    block_on(async {
        let client = connection::unchecked_client().await?;
        let version = client.apiserver_version().await.context("cannot read the version of Kubernetes")?.git_version;

        let mut report = Report::new(out);
        report.add(match ensure_supported(&client).await {
            Ok(()) => Ok(Outcome::Passed(format!("Kubernetes {version} is supported"))),
            Err(error) => Err(Failure::error(error.to_string(), "upgrade Kubernetes")),
        })?;

        let subject = Subject { client, installation: &command.installation, timeout: command.timeout };
        if command.pre {
            report.add(subject.user_can_install().await)?;
            report.add(subject.is_not_released().await)?;
        } else if let Err(error) = installed(&subject, &mut report).await {
            report.add(Err(error))?;
        }
        report.finish()
    })
}

/// Stops only at a failure that the remaining checks depend on.
async fn installed(subject: &Subject<'_>, report: &mut Report<'_>) -> Result<()> {
    let installation = subject.installation;
    report.add(Ok(subject.definitions_are_current().await?))?;

    let found = installation.configuration(&subject.client).await;
    let config = found.map(|found| found.map_or_else(|| installation.defaults(), |(config, _)| config));
    // The check of the controller's rights reports it if role bindings cannot be read.
    let writer = subject.account_of("writeback").await.ok().flatten();
    let has_writer = writer.is_some();

    report.add(subject.policies_deny(config.as_ref().ok(), has_writer).await)?;
    report.add(subject.user_can_write_classes().await)?;
    for outcome in subject.leftovers().await {
        report.add(Ok(outcome))?;
    }
    report.add(subject.controller_leads().await)?;

    let config = config.context("cannot read the operator's configuration")?;
    if let Some(note) = note_on_copies(&installation.own_configurations(&subject.client).await?) {
        report.add(Ok(Outcome::Warning(note)))?;
    }
    report.add(subject.scope_has_namespaces().await)?;
    report.add(subject.guardrails_read_guarded_keys().await)?;
    if let Some(outcome) = subject.teams_exist().await {
        report.add(Ok(outcome))?;
    }
    if let Some(outcome) = subject.instances_agree(&config).await {
        report.add(outcome)?;
    }
    report.add(subject.controller_has_rights(&config).await)?;
    report.add(subject.webhook_has_rights(&config).await)?;
    if let Some(account) = &writer {
        report.add(subject.writer_has_rights(&config, account).await)?;
        report.add(subject.writer_leads().await)?;
    }

    let webhook = subject.webhook_configuration().await?.ok_or_else(|| {
        Failure::error(
            format!("instance {} has no webhook configuration, so classes and their authors are not checked", config.instance),
            "with built-in certificates, /readyz?verbose of the leading controller shows what it waits for; otherwise run helm upgrade",
        )
    })?;
    report.add(subject.invalid_class_is_rejected(&webhook).await)?;
    report.add(subject.certificate_is_trusted(&config, &webhook).await)?;
    Ok(())
}
