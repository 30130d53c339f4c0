//! `nsclass rbac-check`: finds permissions that the controller lacks for existing or new classes (class.md C49).

mod role;

use std::{collections::BTreeSet, path::PathBuf, process::ExitCode};

use anyhow::{Context, Result};
use clap::Args as ClapArgs;
use kube::Client;

use crate::{
    cluster::{at_once, block_on},
    connection::connect,
    input::Document,
    output::{Output, print_warning},
    permissions::{
        ClassPermissions,
        classes::{self, NamedClass},
        holder::Holder,
        judge,
        kinds::ResourceNames,
        recorded,
    },
    preview::roles::KnownRoles,
};

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  # All classes of the cluster
  nsclass rbac-check

  # A class that is not created yet
  nsclass rbac-check -f class.yaml

  # Grant the missing permissions
  nsclass rbac-check -f class.yaml --for-apply | kubectl apply -f -

  # Without a cluster
  nsclass rbac-check -f class.yaml --roles roles.yaml

The output is YAML: comments with the missing permissions, and for each class a ClusterRole with all permissions \
that the class needs. Its label grants them to the controller of the instance. For an object that the class \
copies, there are also a Role and a RoleBinding in the namespace of that object.

A role that exists keeps its rules, because other classes and removed items can still need them. Objects that wait \
for their removal count too, also if their class is gone.

With --roles, only the roles in those files are known. Standard error says what the roles grant. Without --roles, \
the command creates SubjectAccessReviews for the controller's ServiceAccount, which requires the permission to do \
so.

Classes with roles and role bindings need the verbs escalate and bind, unless the controller has all permissions \
that they grant. The webhook checks that the author of such a class has these verbs too. Without that check, everyone who \
can write classes can become cluster admin. It is off with webhook.authorChecks=false, while the webhook is not registered, and with \
failurePolicy Ignore while the webhook is down.

Exit code 0: no permissions are missing; 1: permissions are missing; 2: the check failed.")]
pub(crate) struct RbacCheck {
    /// Files, directories or URLs with classes, which can contain other objects too; - for standard input. By default,
    /// the classes of the cluster
    #[arg(short = 'f', long = "filename", value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    recursion: crate::input::Recursion,
    /// Files with the roles of the controller, to check without a cluster
    #[arg(long, value_name = "FILE", requires = "files")]
    roles: Vec<PathBuf>,
    /// With --roles: a file with the output of `kubectl api-resources`, for kinds that are not built into Kubernetes
    #[arg(long, value_name = "FILE", requires = "roles")]
    api_resources: Option<PathBuf>,
    /// Exit with 0 also if permissions are missing, as long as the printed roles grant them
    #[arg(long)]
    for_apply: bool,
    /// The instance of the operator
    #[arg(long, env = "NSCLASS_INSTANCE", value_name = "NAME", default_value = "default")]
    instance: String,
    /// The controller's service account
    #[arg(long, value_name = "NAMESPACE/NAME", default_value = "nsclass-system/nsclass-controller", value_parser = account)]
    service_account: [String; 2],
}

fn account(text: &str) -> Result<[String; 2], String> {
    let (namespace, name) = text.split_once('/').unwrap_or_default();
    let is_whole = !namespace.is_empty() && !name.is_empty() && !name.contains('/');
    if is_whole { Ok([namespace.to_owned(), name.to_owned()]) } else { Err("use the form NAMESPACE/NAME".to_owned()) }
}

/// Checks every class, and prints the roles.
pub(crate) fn run(command: &RbacCheck, out: &mut Output) -> Result<ExitCode> {
    let verdicts = block_on(check(command))?;
    role::print(command, &verdicts, out)?;
    Ok(if verdicts.iter().all(|verdict| verdict.is_fine(command.for_apply)) {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(1)
    })
}

async fn check(command: &RbacCheck) -> Result<Vec<ClassPermissions>> {
    let client: Option<Client> = if command.roles.is_empty() { Some(connect().await?) } else { None };
    let documents = crate::input::read(&command.files, command.recursion)?;
    let classes = match &client {
        Some(client) if command.files.is_empty() => {
            classes::of_cluster(client).await.context("cannot list NamespaceClasses")?
        }
        _ => classes::with_included(classes::of_files(&command.files, &documents)?, client.as_ref()).await?,
    };
    let resources = match &client {
        Some(client) => ResourceNames::of_cluster(client),
        None => ResourceNames::of_file(command.api_resources.as_deref())?,
    };
    let holder = match &client {
        Some(client) => Holder::of_account(client, command.service_account.clone()),
        None => Holder::of_files(&command.roles, command.recursion)?,
    };

    let mut verdicts = judge(&classes, &resources, &holder).await?;
    if let Some(client) = &client {
        recorded::add(&mut verdicts, &command.instance, command.files.is_empty(), client, &resources, &holder).await?;
        warn_about_missing_roles(client, &classes, documents).await;
    }

    let read = async |verdict: &mut ClassPermissions| read_existing_rules(command, &holder, verdict).await;
    at_once("reading roles", verdicts.iter_mut().collect(), read).await?;
    Ok(verdicts)
}

/// Warns about each `ClusterRole` that a class binds, and that is neither in the cluster nor in the files.
async fn warn_about_missing_roles(client: &Client, classes: &[NamedClass], documents: Vec<Document>) {
    let roles: Vec<_> =
        documents.into_iter().map(|document| document.value).filter(|object| object["kind"] == "ClusterRole").collect();
    let roles = KnownRoles::read(client, &roles, |note| print_warning(&note)).await;

    for NamedClass { name, compiled } in classes {
        for finding in roles.missing_in(compiled) {
            print_warning(&format!("class {name}: {finding}"));
        }
    }
}

/// Adds the rules that the roles of a class have today to its verdict.
async fn read_existing_rules(command: &RbacCheck, holder: &Holder, verdict: &mut ClassPermissions) -> Result<()> {
    let places: BTreeSet<_> =
        verdict.requirements.iter().map(|requirement| requirement.right.namespace.clone()).chain([None]).collect();
    let name = role::name(command, &verdict.class);

    for place in places {
        if let Some(namespace) = &place {
            holder.check_binding(&name, namespace).await?;
        }
        let rules = holder.role(&name, place.as_deref()).await?;
        verdict.existing.insert(place, rules);
    }
    Ok(())
}
