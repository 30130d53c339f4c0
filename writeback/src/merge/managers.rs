//! Tells people from tools by the name of a field manager (folders.md F37).
//!
//! No list of tools can be complete, so the people are listed. Whoever is on no list counts as a tool.

use nsclass_manifests::appliers::Tool;
use nsclass_shared::names::FIELD_MANAGER;

use super::origin::{Manager, Origin};

/// The field managers of the controllers of Kubernetes, autoscalers, Argo Rollouts and Reloader.
const CONTROLLERS: [&str; 5] =
    ["kube-controller-manager", "horizontal-pod-autoscaler", "keda", "rollouts-controller", "Reloader"];
/// Kubernetes gives this manager the fields that an object without `managedFields` had before its first apply.
const UNRECORDED: &str = "before-first-apply";
/// The names of kubectl where a command has no manager of its own, such as `kubectl-edit`.
const KUBECTL: [&str; 2] = ["kubectl", "kubectl.exe"];
/// The manager of our command-line tool.
const NSCLASS: &str = "nsclass";

/// What is behind a field manager.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Person,
    /// A tool that applies manifests.
    Applier,
    Controller,
    /// It is on no list, and is treated like an applier.
    Unknown,
}

/// The field managers that a target lists.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Managers {
    /// `personManagers`.
    pub(super) people: Vec<String>,
    /// `ignoreManagers`.
    pub(super) ignored: Vec<String>,
}

impl Manager {
    /// Whether this is the entry of `kubectl rollout undo`. The other commands have a name of their own, apply on the
    /// server, or use a subresource.
    pub(super) fn is_rollback(&self) -> bool {
        KUBECTL.contains(&&*self.name) && self.operation == "Update" && self.subresource.is_empty()
    }

    /// Whether this is an entry of `kubectl apply`.
    pub(super) fn is_kubectl_apply(&self) -> bool {
        self.name == "kubectl-client-side-apply" || (KUBECTL.contains(&&*self.name) && self.operation == "Apply")
    }
}

impl Managers {
    /// The role of a manager of the object with this origin.
    pub(super) fn role(&self, manager: &Manager, origin: &Origin) -> Role {
        let name = manager.name.as_str();
        // A class sets single fields of a host, and applies other objects whole.
        if CONTROLLERS.contains(&name) || (name == FIELD_MANAGER && origin.is_host) {
            return Role::Controller;
        }
        if Tool::of_manager(name).is_some()
            || [FIELD_MANAGER, UNRECORDED].contains(&name)
            || self.ignored.contains(&manager.name)
        {
            return Role::Applier;
        }

        let is_kubectl = KUBECTL.contains(&name) || name.starts_with("kubectl-");
        if is_kubectl || name == NSCLASS || self.people.contains(&manager.name) { Role::Person } else { Role::Unknown }
    }
}
