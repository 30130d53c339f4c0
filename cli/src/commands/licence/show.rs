use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::Args as ClapArgs;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, Client, api::ListParams};
use nsclass_shared::{
    config::Settings,
    licence::{Document, GateMode, documents, state},
    names::LICENCE_LABEL,
};

use crate::{cluster::block_on, connection::connect, installation::Installation, output::Output};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Example:
  nsclass licence show

It reads the Secrets with the label nsclass.io/licence in the operator's namespace, and the ConfigMap with the \
operator's configuration, as the chart creates it. To check a licence in a file, use `nsclass licence verify`.

Exit code 0: shown; 2: something could not be read.")]
pub(crate) struct Show {
    #[command(flatten)]
    installation: Installation,
}

pub(super) fn run(command: &Show, out: &mut Output) -> Result<ExitCode> {
    let (mode, documents) = of_cluster(command)?;
    super::print(&documents, out)?;
    let state = state(&documents, Timestamp::now());
    out.data(&serde_json::json!({ "mode": mode, "state": state.name(), "licences": super::data(&documents) }))?;
    out.line(format!("gate.mode {mode:?}: {state}; {}", mode.effect(&state)))?;
    Ok(ExitCode::SUCCESS)
}

/// The mode and the licences of the instance, verified with the operator's keys.
fn of_cluster(command: &Show) -> Result<(GateMode, Vec<Document>)> {
    let (settings, secrets) = block_on(async {
        let client = connect().await?;
        let settings = settings(&client, command).await?;
        let secrets: Api<Secret> = Api::namespaced(client, &command.installation.operator_namespace);
        let secrets =
            secrets.list(&ListParams::default().labels(LICENCE_LABEL)).await.context("cannot list Secrets")?;
        Ok((settings, secrets))
    })?;
    Ok((settings.config.gate.mode, documents(&secrets, &settings.public_keys)))
}

/// Reads the configuration of the instance.
async fn settings(client: &Client, command: &Show) -> Result<Settings> {
    let Installation { instance, operator_namespace } = &command.installation;
    let found = command.installation.configuration(client).await.context("cannot list ConfigMaps")?;
    let (config, _) = found.with_context(|| {
        format!("namespace {operator_namespace} has no ConfigMap with the configuration of instance {instance}")
    })?;
    config.settings().context("the operator's configuration")
}
