//! `nsclass claim`: claims and deletes namespaces with the rights of the user (class.md C110, C114).
//!
//! A **claim** is a request for a namespace of the same name. It is stored in the **home**, the namespace of the team.
//! The name begins with the home: `blue--pr-42` belongs to `blue`.

mod create;
mod delete;
mod list;

use std::process::ExitCode;

use anyhow::{Result, ensure};
use clap::{Args as ClapArgs, Subcommand};
use kube::{Api, Client};
use nsclass_reconcile::claims::{SEPARATOR, home_of};
use nsclass_shared::{api::NamespaceClaim, validity::is_dns_label};

use crate::{cluster::block_on, connection::connect, output::Output, words};

#[derive(Debug, Subcommand)]
pub(crate) enum Claim {
    /// Claim a namespace, or renew the claim, and print the name of the namespace
    Create(create::Create),
    /// Delete a claimed namespace with everything in it, and its claim
    Delete(delete::Delete),
    /// List the claims of a home, and what is left of its limits
    List(list::List),
}

#[derive(Debug, ClapArgs)]
struct Named {
    /// The name, with or without the prefix HOME--
    #[arg(value_parser = |text: &str| words::name(text, ["nsclass.io", "NamespaceClaim", "namespaceclaims"]))]
    #[arg(required_unless_present = "branch")]
    name: Option<String>,
    /// Make the name from a branch such as `Feature/ABC_1`; one branch always gives the same name
    #[arg(long, value_name = "TEXT", conflicts_with = "name", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    branch: Option<String>,
    /// The home of your team; by default the namespace of the context
    #[arg(short, long, value_name = "HOME", value_parser = words::namespace)]
    namespace: Option<String>,
}

/// A claim that may not exist.
struct ClaimAddress {
    client: Client,
    claims: Api<NamespaceClaim>,
    home: String,
    name: String,
}

impl Named {
    async fn find(&self) -> Result<ClaimAddress> {
        let client = connect().await?;
        let home = self.namespace.as_deref().unwrap_or(client.default_namespace()).to_owned();
        let room = 63_usize.saturating_sub(home.len() + SEPARATOR.len());
        let given = self.name.clone().unwrap_or_else(|| of_branch(self.branch.as_deref().unwrap_or_default(), room));
        let name = if home_of(&given).is_some() { given.clone() } else { [&home, SEPARATOR, &given].concat() };
        ensure!(
            home_of(&name) == Some(&home),
            "{name} is not a name of the home {home}; pass your home with -n, and a name such as HOME--{}",
            given.replace(SEPARATOR, "-")
        );
        ensure!(
            is_dns_label(&name),
            "{name} is not a valid name of a namespace; use at most 63 lower-case letters, digits and inner hyphens, or --branch"
        );
        Ok(ClaimAddress { claims: Api::namespaced(client.clone(), &home), client, home, name })
    }
}

pub(crate) fn run(command: &Claim, out: &mut Output) -> Result<ExitCode> {
    match command {
        Claim::Create(command) => block_on(create::run(command, out)),
        Claim::Delete(command) => block_on(delete::run(command, out)),
        Claim::List(command) => block_on(list::run(command, out)),
    }
}

/// Turns a branch into a name of at most `room` characters. `staging` stays as it is, and `Feature/ABC` becomes
/// `feature-abc-HASH`. The hash of the branch (FNV-1a) keeps similar branches from sharing a namespace.
fn of_branch(branch: &str, room: usize) -> String {
    let words = branch.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let mut name = words.collect::<Vec<_>>().join("-").to_ascii_lowercase();
    if name == branch && name.len() <= room {
        return name;
    }
    let hash = branch.bytes().fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    name.truncate(room.saturating_sub(9));
    format!("{}-{hash:08x}", name.trim_end_matches('-')).trim_start_matches('-').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c111_a_branch_gives_a_valid_name_of_its_own() {
        let branches = ["feature-abc-1", "Feature/ABC_1", "feature--abc-1", "ä/", &"a-".repeat(40), &"a-".repeat(41)];
        let names = branches.map(|branch| of_branch(branch, 57));
        assert_eq!((&*names[0], &names[1][..14]), ("feature-abc-1", "feature-abc-1-"));
        assert!(
            names.iter().all(|name| is_dns_label(name) && name.len() <= 57 && !name.contains(SEPARATOR)),
            "{names:?}"
        );
        assert_eq!(std::collections::BTreeSet::from(names).len(), branches.len());
        assert_eq!(of_branch("A", 57), "a-c40bf6cc");
    }
}
