//! What to do about a condition: the remedy of `docs/reference/conditions.md`, and a command that helps.

use nsclass_reconcile::rollout::promote_command;
use nsclass_shared::{
    api::ClassStatus,
    class::parse::inputs::{InputSource, InputValue},
    names::{CLASS_LABEL, GUARDED_PREFIX},
    reason::{Reason, Remark},
    text::nearest,
};

use super::cluster::{Cluster, NO_BINDING, State};
use crate::escape::shell;

/// What a reason means, and what to do.
pub(super) struct Advice {
    pub(super) meaning: &'static str,
    pub(super) remedy: &'static str,
    pub(super) commands: Vec<String>,
}

/// The class that these namespaces probably meant. A class that has given objects was deleted, and not mistyped.
fn class_meant<'c>(cluster: &'c Cluster, class: &str, namespaces: &[&str]) -> Option<&'c str> {
    let mut known = namespaces.iter().filter_map(|name| cluster.namespace(name));
    if known.any(|namespace| namespace.has_objects_of_class) {
        return None;
    }
    nearest(class, cluster.classes.by_name.keys().map(String::as_str))
}

/// For the reason and the message of the condition `Ready` of these namespaces. There is at least one.
pub(super) fn of_namespaces(
    cluster: &Cluster,
    reason: &str,
    message: &str,
    class: &str,
    namespaces: &[&str],
) -> Option<Advice> {
    let namespace = namespaces[0];
    if reason == NO_BINDING {
        return Some(Advice {
            meaning: "The namespace has a class label and no binding, so it has not got its objects.",
            remedy: "if that lasts, check that a controller leads, and that the namespace is in its scope",
            commands: vec![format!("nsclass explain {}", shell(namespace))],
        });
    }

    let reason = Reason::named(reason)?;
    let label = |class: &str| set_key("label", namespaces, &format!("{CLASS_LABEL}={class}"));
    let class_meant = class_meant(cluster, class, namespaces);
    let back_to_class = label(class);
    let class = shell(class);
    let namespace = shell(namespace);
    let command = match reason {
        Reason::BindingRecorded | Reason::Applying | Reason::NamespaceTerminating => None,
        Reason::ClassNotFound => Some(class_meant.map_or_else(|| "kubectl get namespaceclasses".to_owned(), label)),
        Reason::ClassInvalid
        | Reason::DuplicateResource
        | Reason::GVKDenied
        | Reason::InvalidManifest
        | Reason::InventoryTooLarge => Some(format!("kubectl edit namespaceclass {class}")),
        Reason::TeamNotFound => Some("kubectl get namespaceteams".to_owned()),
        Reason::OptingOut => Some(back_to_class),
        Reason::KindNotFound => Some("kubectl get customresourcedefinitions".to_owned()),
        Reason::KindUnreachable => Some("kubectl get apiservices".to_owned()),
        Reason::Forbidden => Some("nsclass rbac-check".to_owned()),
        Reason::QuotaExceeded => Some(format!("kubectl describe quota --namespace {namespace}")),
        Reason::OutOfScope | Reason::OtherInstance => Some(format!("kubectl get namespace {namespace} --show-labels")),
        Reason::LicenceRequired => Some("nsclass licence show".to_owned()),
        Reason::RenderFailed
        | Reason::SourceNotFound
        | Reason::NotOwned
        | Reason::Unrecorded
        | Reason::Drifted
        | Reason::ApplyConflict
        | Reason::ImmutableField
        | Reason::AdmissionDenied
        | Reason::AdmissionChanged
        | Reason::ApplyFailed
        | Reason::DeleteFailed
        | Reason::DeleteBlocked
        | Reason::InventoryCorrupted
        | Reason::Suspended => Some(format!("nsclass explain {namespace}")),
    };

    Some(Advice { meaning: reason.meaning(), remedy: reason.remedy_in(message), commands: Vec::from_iter(command) })
}

/// The command that gives a namespace another value for an input.
pub(super) fn of_input(namespace: &str, team: Option<&str>, input: &InputValue) -> String {
    if let Some(team) = team.filter(|_| input.source == InputSource::Team) {
        return format!("kubectl edit namespaceteam {}", shell(team));
    }
    let verb = if input.source == InputSource::Label { "label" } else { "annotate" };
    set_key(verb, &[namespace], &format!("{GUARDED_PREFIX}{}=VALUE", input.name))
}

fn set_key(verb: &str, namespaces: &[&str], key: &str) -> String {
    let names: Vec<_> = namespaces.iter().map(|name| shell(name)).collect();
    format!("kubectl {verb} namespace {} {} --overwrite --field-manager=nsclass", names.join(" "), shell(key))
}

/// The commands that the message of a halt names. They are built here, because the message can quote tenants.
pub(super) fn of_halt(class: &str, status: &ClassStatus) -> Vec<String> {
    let message = status.halt().unwrap_or_default();
    let class = shell(class);
    let promote = status.revision.map(|revision| promote_command(&class, revision));
    let promote = promote.map(|promote| if message.ends_with(" --full") { promote + " --full" } else { promote });
    let others = ["undo", "resume"].map(|verb| format!("nsclass rollout {verb} {class}"));
    others.into_iter().chain(promote).filter(|command| message.contains(command)).collect()
}

/// For the reason of a class's condition, if it needs attention. With [`State::Waiting`], it can be intended.
pub(super) fn of_class(cluster: &Cluster, reason: &str, class: &str, status: &ClassStatus) -> Option<(State, Advice)> {
    let remark = *Remark::ALL.iter().find(|remark| remark.as_str() == reason)?;
    let name = shell(class);

    let (state, commands) = match remark {
        Remark::Invalid => (State::Failing, vec![format!("kubectl edit namespaceclass {name}")]),
        Remark::RolloutHalted => (State::Failing, of_halt(class, status)),
        Remark::SelectionRefused => (State::Failing, vec!["nsclass check".to_owned()]),
        Remark::RemovalsPaced => (State::Waiting, vec![format!("nsclass allow-removals {name} --for 1h")]),
        Remark::Suspended => (State::Waiting, vec![format!("nsclass resume {name}")]),
        Remark::RolloutPaused => {
            let source = cluster.rollout_of(class).map_or(class, |(source, _)| source);
            (State::Waiting, vec![format!("nsclass rollout resume {}", shell(source))])
        }
        Remark::SelectorsOverlap => (State::Waiting, vec![format!("kubectl edit namespaceclass {name}")]),
        Remark::KeptByAnother => (State::Waiting, Vec::new()),
        // These need no action, or repeat the state of the namespaces or another condition.
        Remark::Valid
        | Remark::NotAccepted
        | Remark::Applying
        | Remark::NamespacesReady
        | Remark::NamespacesFailing
        | Remark::NothingRemoved
        | Remark::RolledOut
        | Remark::RollingOut
        | Remark::Selected
        | Remark::NoSelector
        | Remark::NoOverlap
        | Remark::LicenceRequired
        | Remark::NothingWaits
        | Remark::InScope
        | Remark::OutOfScope => return None,
    };

    Some((state, Advice { meaning: remark.meaning(), remedy: remark.remedy(), commands }))
}
