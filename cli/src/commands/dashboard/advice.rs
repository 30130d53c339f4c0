//! What to do about a condition: the remedy of `docs/reference/conditions.md`, and the commands that repair it.
//!
//! The reason and the objects choose a command, and never the words of a message. A reason that needs a decision has none.

use nsclass_reconcile::rollout::promote_command;
use nsclass_shared::{
    api::ClassStatus,
    class::parse::inputs::{InputSource, InputValue},
    names::{CLASS_LABEL, GUARDED_PREFIX, SUSPEND_ANNOTATION},
    reason::{Reason, Remark},
    text::nearest,
};
use serde_json::{Value, json};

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
    if reason == NO_BINDING {
        return Some(Advice {
            meaning: "The namespace has a class label and no binding, so it has not got its objects.",
            remedy: "if that lasts, check that a controller leads, and that the namespace is in its scope",
            commands: Vec::new(),
        });
    }

    let reason = Reason::named(reason)?;
    let label = |class: &str| set_key("label", namespaces, &format!("{CLASS_LABEL}={class}"));
    let has_class = cluster.classes.by_name.get(class).is_some_and(|class| !class.is_deleted);
    let mut remedy = reason.remedy_in(message);
    let commands = match reason {
        Reason::ClassNotFound => Vec::from_iter(class_meant(cluster, class, namespaces).map(label)),
        Reason::OptingOut if has_class => vec![label(class)],
        Reason::OptingOut => {
            remedy =
                "to keep the objects, create the class again before that time, or suspend its namespaces until then";
            let selector = shell(&format!("{CLASS_LABEL}={class}"));
            let unlabelled = namespaces.iter().filter(|name| !cluster.has_label(name, CLASS_LABEL));
            let by_name = unlabelled.map(|name| format!("nsclass suspend --namespace {}", shell(name)));
            let by_label = format!(
                "kubectl annotate namespace -l {selector} {SUSPEND_ANNOTATION}=true --overwrite --field-manager=nsclass"
            );
            let has_labelled = namespaces.iter().any(|name| cluster.has_label(name, CLASS_LABEL));
            has_labelled.then_some(by_label).into_iter().chain(by_name).collect()
        }
        Reason::Suspended if !has_class && !class.is_empty() => {
            remedy = "the class no longer exists, so create it again, and then resume the namespace";
            Vec::new()
        }
        Reason::Suspended => {
            let is_suspended = |name: &&&str| cluster.labelled.by_name.get(**name).is_some_and(|it| it.is_suspended);
            let own = namespaces
                .iter()
                .filter(is_suspended)
                .map(|name| format!("nsclass resume --namespace {}", shell(name)));
            resume_classes(cluster, class).into_iter().chain(own).collect()
        }
        Reason::Forbidden => vec!["nsclass rbac-check --for-apply | kubectl apply -f -".to_owned()],
        _ => Vec::new(),
    };
    Some(Advice { meaning: reason.meaning(), remedy, commands })
}

fn resume_classes(cluster: &Cluster, class: &str) -> Vec<String> {
    cluster.suspended_parts(class).map(|part| format!("nsclass resume {}", shell(part))).collect()
}

/// The command that gives a namespace another value for an input.
pub(super) fn of_input(cluster: &Cluster, namespace: &str, input: &InputValue) -> String {
    let key = format!("{GUARDED_PREFIX}{}", input.name);
    let patch = |object: &str, name: &str, patch: Value| {
        format!(
            "kubectl patch {object} {} --type=merge -p {} --field-manager=nsclass",
            shell(name),
            shell(&patch.to_string())
        )
    };
    match (input.source, cluster.team_of(namespace)) {
        (InputSource::Team, Some(team)) => {
            patch("namespaceteam", team, json!({ "spec": { "inputs": { &input.name: "VALUE" } } }))
        }
        (InputSource::Label, _) => set_key("label", &[namespace], &format!("{key}=VALUE")),
        // A label and an annotation must not differ.
        _ if cluster.has_label(namespace, &key) => patch(
            "namespace",
            namespace,
            json!({ "metadata": { "labels": { &key: "VALUE" }, "annotations": { &key: "VALUE" } } }),
        ),
        _ => set_key("annotate", &[namespace], &format!("{key}=VALUE")),
    }
}

fn set_key(verb: &str, namespaces: &[&str], key: &str) -> String {
    let names: Vec<_> = namespaces.iter().map(|name| shell(name)).collect();
    format!("kubectl {verb} namespace {} {} --overwrite --field-manager=nsclass", names.join(" "), shell(key))
}

/// The command that ends a halt.
pub(super) fn of_halt(class: &str, status: &ClassStatus) -> Vec<String> {
    let Some(revision) = status.revision else { return Vec::new() };
    let class = shell(class);
    let is_untried = status.halted_by.as_ref().is_none_or(Vec::is_empty);
    let is_undo = status.rollout_record.as_ref().is_some_and(|record| record.earlier_revisions.contains(&revision));
    vec![match (is_untried, is_undo) {
        (true, _) => promote_command(&class, revision),
        (false, true) => promote_command(&class, revision) + " --full",
        (false, false) => format!("nsclass rollout undo {class}"),
    }]
}

/// For the reason of a class's condition, if it needs attention. With [`State::Waiting`], it can be intended.
pub(super) fn of_class(cluster: &Cluster, reason: &str, class: &str, status: &ClassStatus) -> Option<(State, Advice)> {
    let remark = *Remark::ALL.iter().find(|remark| remark.as_str() == reason)?;
    let name = shell(class);

    let (state, commands) = match remark {
        Remark::Invalid | Remark::SelectionRefused => (State::Failing, Vec::new()),
        Remark::RolloutHalted => (State::Failing, of_halt(class, status)),
        Remark::RemovalsPaced => (State::Waiting, vec![format!("nsclass allow-removals {name} --for 1h")]),
        Remark::Suspended => (State::Waiting, resume_classes(cluster, class)),
        Remark::RolloutPaused => {
            let source = cluster.rollout_of(class).map_or(class, |(source, _)| source);
            (State::Waiting, vec![format!("nsclass rollout resume {}", shell(source))])
        }
        Remark::SelectorsOverlap | Remark::KeptByAnother => (State::Waiting, Vec::new()),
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
