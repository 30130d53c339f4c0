//! `nsclass rbac-check`: finds permissions that the controller lacks for existing or new classes (class.md C49).

mod classes;
pub(crate) mod holder;
mod kinds;
mod recorded;
mod role;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::Args as ClapArgs;
use k8s_openapi::api::rbac::v1::PolicyRule;
use kube::Client;
use nsclass_shared::class::rights::grant::Spelled;
use nsclass_shared::class::rights::{Object, Verb, needed_by_controller};

use crate::cluster::block_on;
use crate::connection::connect;
use crate::output::{Output, print_warning};
use crate::preview::roles::KnownRoles;
use classes::Class;
use holder::Holder;
use kinds::Resources;

#[derive(Debug, ClapArgs)]
#[command(after_help = "\
Examples:
  nsclass rbac-check                                                  # all classes of the cluster
  nsclass rbac-check -f class.yaml                                    # a class that is not created yet
  nsclass rbac-check -f class.yaml --for-apply | kubectl apply -f -   # grant the missing permissions
  nsclass rbac-check -f class.yaml --roles roles.yaml                 # without a cluster

The output is YAML: comments with the missing permissions, and for each class a ClusterRole with all
permissions that the class needs. Its label grants them to the controller of the instance. For an
object that the class copies, there are also a Role and a RoleBinding in the namespace of that object.
A role that exists keeps its rules, because other classes and removed items can still need them.
Objects that wait for their removal count too, also if their class is gone.
With --roles, only the roles in those files are known.
Standard error says what the roles grant. Without --roles, the command creates SubjectAccessReviews for
the controller's ServiceAccount, which requires the permission to do so.

Classes with roles and role bindings need the verbs escalate and bind, unless the controller has all
permissions that they grant. With these verbs, everyone who can write classes can become cluster
admin.

Exit code 0: no permissions are missing; 1: permissions are missing; 2: the check failed.")]
pub(crate) struct RbacCheck {
    /// Files, directories or URLs with classes, which can contain other objects too; - for standard input. By default, the classes of the
    /// cluster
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
    is_whole.then(|| [namespace.to_owned(), name.to_owned()]).ok_or_else(|| "use the form NAMESPACE/NAME".to_owned())
}

/// A permission that a class needs, the items that need it, and whether the controller has it.
struct Requirement {
    right: Spelled,
    purposes: Vec<String>,
    is_granted: bool,
}

/// The permissions that one class needs.
#[derive(Default)]
struct Verdict {
    class: String,
    requirements: Vec<Requirement>,
    /// Kinds whose resource is unknown.
    unknown: Vec<String>,
    /// The rules that its roles have today, by namespace. The `ClusterRole` has none.
    existing: BTreeMap<Option<String>, Vec<PolicyRule>>,
}

impl Verdict {
    fn is_fine(&self, will_be_granted: bool) -> bool {
        self.unknown.is_empty() && self.requirements.iter().all(|requirement| will_be_granted || requirement.is_granted)
    }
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

async fn check(command: &RbacCheck) -> Result<Vec<Verdict>> {
    let client: Option<Client> = if command.roles.is_empty() { Some(connect().await?) } else { None };
    let documents = crate::input::read(&command.files, command.recursion)?;
    let classes = match &client {
        Some(client) if command.files.is_empty() => {
            classes::of_cluster(client).await.context("cannot list NamespaceClasses")?
        }
        _ => classes::with_included(classes::of_files(&command.files, &documents)?, client.as_ref()).await?,
    };
    let resources = match &client {
        Some(client) => Resources::of_cluster(client),
        None => Resources::of_file(command.api_resources.as_deref())?,
    };
    let holder = match &client {
        Some(client) => Holder::Account(client.clone(), command.service_account.clone()),
        None => Holder::of_files(&command.roles, command.recursion)?,
    };
    let mut verdicts = Vec::new();
    for class in &classes {
        verdicts.push(judge(class, &resources, &holder).await.with_context(|| format!("class {}", class.name))?);
    }
    if let Some(client) = &client {
        recorded::add(&mut verdicts, &command.instance, command.files.is_empty(), client, &resources, &holder).await?;
        let roles: Vec<_> = documents.into_iter().map(|it| it.value).filter(|it| it["kind"] == "ClusterRole").collect();
        let roles = KnownRoles::read(client, &roles, |note| print_warning(&note)).await;
        for Class { name, compiled } in &classes {
            roles.missing_in(compiled).iter().for_each(|finding| print_warning(&format!("class {name}: {finding}")));
        }
    }
    for verdict in &mut verdicts {
        let places: BTreeSet<_> =
            verdict.requirements.iter().map(|it| it.right.namespace.clone()).chain([None]).collect();
        let name = role::name(command, &verdict.class);
        for place in places {
            if let Some(namespace) = &place {
                holder.check_binding(&name, namespace).await?;
            }
            let rules = holder.role(&name, place.as_deref()).await?;
            verdict.existing.insert(place, rules);
        }
    }
    Ok(verdicts)
}

/// The classes of a cluster that need a permission which the account lacks.
pub(crate) async fn classes_without_rights(client: &Client, account: &[String; 2]) -> Result<Vec<String>> {
    let (resources, holder) = (Resources::of_cluster(client), Holder::Account(client.clone(), account.clone()));
    let mut names = Vec::new();
    for class in classes::of_cluster(client).await.context("cannot list NamespaceClasses")? {
        let requirements = judge(&class, &resources, &holder).await?.requirements;
        // A controller that holds what a role grants does without `escalate` and `bind`.
        if requirements.iter().any(|needed| !needed.is_granted && !is_grant(&needed.right)) {
            names.push(class.name);
        }
    }
    Ok(names)
}

/// What the check finds in these specs, as a class and a sentence each. The rights of `added` count too. An unknown kind is
/// only a note, because its CRD can come with the same change.
pub(crate) async fn missing_rights(
    client: &Client,
    instance: &str,
    specs: BTreeMap<String, serde_json::Value>,
    holder: &Holder,
    added: &Holder,
    notes: &mut Vec<String>,
) -> Result<Vec<(String, String)>> {
    let resources = Resources::of_cluster(client);
    let mut verdicts = Vec::new();
    for (name, spec) in specs {
        verdicts.push(judge(&Class::of(&name, spec)?, &resources, holder).await?);
    }
    recorded::add(&mut verdicts, instance, false, client, &resources, holder).await?;
    let mut missing = Vec::new();
    for mut verdict in verdicts {
        for requirement in &mut verdict.requirements {
            requirement.is_granted |= added.has(&requirement.right).await?;
        }
        notes.extend(verdict.unknown.iter().map(|kind| {
            format!(
                "NamespaceClass {}: the kind {kind} is unknown, so the rights for it are not checked",
                verdict.class
            )
        }));
        missing.extend(role::missing(&verdict).into_iter().map(|sentence| (verdict.class.clone(), sentence)));
    }
    Ok(missing)
}

async fn judge(class: &Class, resources: &Resources, holder: &Holder) -> Result<Verdict> {
    let mut verdict = Verdict { class: class.name.clone(), ..Verdict::default() };
    for needed in needed_by_controller(&class.compiled) {
        // invariant: the controller only needs permissions for kinds.
        let Object::Kind { gvk, namespace, name } = &needed.right.object else { continue };
        let Some(resource) = resources.find(gvk).await.context("cannot discover the kinds of the API server")? else {
            let kind = gvk.group_kind().to_string();
            if !verdict.unknown.contains(&kind) {
                verdict.unknown.push(kind);
            }
            continue;
        };
        let (group, namespace, name) = (gvk.group.clone(), namespace.clone(), name.clone());
        let right = Spelled { group, resource, namespace, name, verb: needed.right.verb };
        // Instead of escalate or bind, the controller could have all permissions that the role grants. But these change with
        // the class.
        let is_granted = holder.has(&right).await?;
        let purposes = needed.items.into_iter().map(|item| item.label).collect();
        verdict.requirements.push(Requirement { right, purposes, is_granted });
    }
    Ok(verdict)
}

/// Whether the permission lets its holder grant permissions that it does not have.
fn is_grant(right: &Spelled) -> bool {
    matches!(right.verb, Verb::Escalate | Verb::Bind)
}
