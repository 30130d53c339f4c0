//! One module for each command, with its flags and a function `run`. `suspend` also serves `nsclass resume`.
//!
//! No command imports another command. Code that two commands need belongs in a module beside this folder.

pub(crate) mod allow_removals;
pub(crate) mod audit;
pub(crate) mod check;
pub(crate) mod claim;
pub(crate) mod dashboard;
pub(crate) mod explain;
pub(crate) mod folder;
pub(crate) mod import;
pub(crate) mod licence;
pub(crate) mod move_in;
pub(crate) mod plan;
pub(crate) mod rbac_check;
pub(crate) mod release;
pub(crate) mod render;
pub(crate) mod rollout;
pub(crate) mod smoke;
pub(crate) mod suspend;
pub(crate) mod usage;
pub(crate) mod validate;
