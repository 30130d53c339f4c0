//! `nsclass claim`: claims and deletes namespaces with the rights of the user (class.md C110, C114).

mod create;
mod delete;

use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::{Args as ClapArgs, Subcommand};
use kube::{Api, Client};
use nsclass_shared::api::NamespaceClaim;
use nsclass_shared::claims::{SEPARATOR, home_of};
use nsclass_shared::validity::is_dns_label;

use crate::cluster::block_on;
use crate::connection::connect;
use crate::output::Output;
use crate::words;

#[derive(Debug, Subcommand)]
pub(crate) enum Claim {
    /// Claim a namespace, or renew the claim, and print the name of the namespace
    Create(create::Create),
    /// Delete a claimed namespace with everything in it, and its claim
    Delete(delete::Delete),
}

#[derive(Debug, ClapArgs)]
struct Named {
    /// The name, with or without the prefix HOME--
    #[arg(value_parser = |text: &str| words::name(text, ["nsclass.io", "NamespaceClaim", "namespaceclaims"]))]
    name: String,
    /// The home of your team; by default the namespace of the context
    #[arg(short, long, value_name = "HOME", value_parser = words::namespace)]
    namespace: Option<String>,
}

/// A claim that may not exist.
struct Place {
    client: Client,
    claims: Api<NamespaceClaim>,
    home: String,
    name: String,
}

impl Named {
    async fn find(&self) -> Result<Place> {
        let client = connect().await?;
        let home = self.namespace.as_deref().unwrap_or(client.default_namespace()).to_owned();
        let name =
            if home_of(&self.name).is_some() { self.name.clone() } else { [&home, SEPARATOR, &self.name].concat() };
        ensure!(
            home_of(&name) == Some(&home),
            "{name} is not a name of the home {home}; pass your home with -n, and a name such as HOME--{}",
            self.name.replace(SEPARATOR, "-")
        );
        ensure!(
            is_dns_label(&name),
            "{name} is not a valid name of a namespace; use at most 63 lower-case letters, digits and inner hyphens"
        );
        Ok(Place { claims: Api::namespaced(client.clone(), &home), client, home, name })
    }
}

pub(crate) fn run(command: &Claim, out: &mut Output) -> Result<ExitCode> {
    match command {
        Claim::Create(command) => block_on(create::run(command, out)),
        Claim::Delete(command) => block_on(delete::run(command, out)),
    }
}
