//! Tells by the name of a field manager whether its writes name a change (folders.md F37).
//!
//! `kubectl set image` says what is to change. `kubectl apply` and `kubectl rollout undo` send a whole object, which can
//! be old, so nothing shows which of its differences were meant.

use nsclass_manifests::appliers::Tool;
use nsclass_shared::names::FIELD_MANAGER;

use super::origin::{Manager, Origin};

/// The field managers of the commands that name their change.
const NAMING: [&str; 6] =
    ["kubectl-edit", "kubectl-patch", "kubectl-set", "kubectl-label", "kubectl-annotate", "nsclass"];
/// The programs that people run. A command without a field manager of its own is recorded under the name of the file.
const CLIENTS: [&str; 3] = ["kubectl", "oc", "k9s"];
/// The field managers of the controllers of Kubernetes, autoscalers, Argo Rollouts and Reloader.
const CONTROLLERS: [&str; 5] =
    ["kube-controller-manager", "horizontal-pod-autoscaler", "keda", "rollouts-controller", "Reloader"];
/// Kubernetes gives this manager the fields that an object without `managedFields` had before its first apply.
const UNRECORDED: &str = "before-first-apply";

/// What is behind a field manager. All but the first two are appliers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// Its changes are written.
    Person,
    Controller,
    /// Any other command or plugin of kubectl, `oc` or `k9s`.
    Command,
    /// Flux, Argo CD or Helm. They can fill in secrets.
    Deployer,
    /// A class, or a manager in `ignoreManagers`.
    Ignored,
    /// It is on no list.
    Unknown,
}

impl Role {
    /// Whether somebody has run it by hand.
    pub(super) fn is_by_hand(self) -> bool {
        matches!(self, Self::Person | Self::Command)
    }

    /// Whether it is an applier that nobody has run by hand.
    pub(super) fn is_tool(self) -> bool {
        matches!(self, Self::Deployer | Self::Ignored | Self::Unknown)
    }
}

/// The field managers that a target lists.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Managers {
    /// `personManagers`.
    pub(super) people: Vec<String>,
    /// `ignoreManagers`.
    pub(super) ignored: Vec<String>,
}

impl Managers {
    /// The role of a manager of the object with this origin.
    pub(super) fn role(&self, manager: &Manager, origin: &Origin) -> Role {
        let name = manager.name.as_str();
        let is_scaling = is_client(name) && manager.subresource == "scale";

        // A class sets single fields of a host, and applies other objects whole.
        if CONTROLLERS.contains(&name) || (name == FIELD_MANAGER && origin.is_host) {
            Role::Controller
        } else if Tool::of_manager(name).is_some() {
            Role::Deployer
        } else if [FIELD_MANAGER, UNRECORDED].contains(&name) || self.ignored.contains(&manager.name) {
            Role::Ignored
        } else if NAMING.contains(&name) || is_scaling || self.people.contains(&manager.name) {
            Role::Person
        } else if is_client(name) || name.starts_with("kubectl-") {
            Role::Command
        } else {
            Role::Unknown
        }
    }

    /// When a manager with such a role last wrote the object, in Unix seconds, or 0.
    pub(super) fn last_write(&self, origin: &Origin, has_role: fn(Role) -> bool) -> i64 {
        let managers = origin.managers.iter().filter(|manager| has_role(self.role(manager, origin)));
        managers.filter_map(|manager| Some(manager.time?.as_second())).max().unwrap_or_default()
    }
}

/// Whether this is one of the [`CLIENTS`], also with a version or `.exe`, as in `kubectl1.34.3` or `oc-v4.15.exe`.
fn is_client(name: &str) -> bool {
    let name = name.strip_suffix(".exe").unwrap_or(name);
    let is_version = |suffix: &str| {
        let number = suffix.trim_start_matches(['-', '_', '.', 'v']);
        !number.is_empty() && number.chars().all(|letter| letter.is_ascii_digit() || letter == '.')
    };
    CLIENTS.iter().filter_map(|client| name.strip_prefix(client)).any(|suffix| suffix.is_empty() || is_version(suffix))
}
