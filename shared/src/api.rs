//! The Rust types of our custom resources. The CRDs under `deploy/crds/` are generated from them.
//!
//! The schema and its CEL rules check what they can. [`crate::class::check::validate`] checks the rest (templates, policy,
//! duplicates, sizes); admission and the controller both call it.

mod binding;
mod branch;
mod claim;
mod class;
mod class_status;
mod condition;
pub mod conditions;
mod counts;
mod crd;
mod delay;
mod exception;
mod field;
mod git_provider;
mod git_target;
mod input;
mod item;
mod lacking;
mod local_ref;
mod namespace_metadata;
mod overrides;
mod revision;
mod rollout;
mod team;
mod ttl;
mod watch_rule;
mod window;

pub use binding::{
    BindingSpec, BindingStatus, FailedItem, Failures, InventoryEntry, LostElement, MAX_INVENTORY,
    NamespaceClassBinding, ObjectsGone, Unknown,
};
pub use branch::BranchName;
pub use claim::{ClaimRules, ClaimSpec, ClaimStatus, NamespaceClaim};
pub use class::{Adoption, ClassSpec, Drift, Immutable, NamespaceClass, OnDelete};
pub use class_status::{CanaryRecord, ClassStatus, Promotion, RolloutRecord};
pub use condition::{Assessment, LONGEST_MESSAGE, get_condition, set_condition};
pub use counts::NamespaceCounts;
pub use crd::{crds, namespace_class_crd, namespace_team_crd};
pub(crate) use delay::BadDelay;
pub use delay::OptOutDelay;
pub use exception::{Exception, ExceptionCounts, ExceptionState};
pub use field::{FieldEntry, FieldId, Host};
pub use git_provider::{CommitSpec, GitProvider, GitProviderSpec};
pub use git_target::{
    Add, Conflicts, ContextKind, ExistingFiles, FileStyle, GitTarget, GitTargetSpec, GitTargetStatus, NamespaceContext,
    Permission, Prune,
};
pub(crate) use input::{InputSpec, MAX_DECLARATIONS, MAX_VALUE_LENGTH};
pub use input::{InputType, Literal};
pub use item::Item;
pub use lacking::lacking;
pub use local_ref::LocalRef;
pub use namespace_metadata::NamespaceMetadata;
pub use overrides::Override;
pub use revision::{NamespaceClassRevision, RevisionSpec};
pub use rollout::{Revision, Rollout, RolloutProgress, Share};
pub use team::{NamespaceTeam, TeamSpec};
pub use ttl::Ttl;
pub use watch_rule::{Author, ClusterWatchRule, ClusterWatchRuleSpec, KindRule, TargetRef, WatchRule, WatchRuleSpec};
pub(crate) use window::CommitWindow;
