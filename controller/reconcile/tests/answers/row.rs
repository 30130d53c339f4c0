//! One recorded response, a JSON file in this directory. The tests here read it, and the suite `api` in `tests/` writes
//! it.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use kube::core::Status;
use nsclass_reconcile::request::api_error::{Action, ApiError, Asked};
use nsclass_shared::identity::ObjectIdentity;
use serde::{Deserialize, Serialize};

/// The request and the response.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Row {
    /// Why the response is synthetic, if a real server cannot be made to return it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) synthetic: Option<String>,
    pub(crate) asked: RowAsked,
    pub(crate) status: Status,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RowAsked {
    pub(crate) action: RowAction,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) group: String,
    pub(crate) kind: String,
    pub(crate) resource: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) namespace: Option<String>,
    pub(crate) name: String,
}

/// [`Action`], as written in the files.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum RowAction {
    Create,
    Update,
    Delete,
    Read,
    Record,
}

impl Row {
    /// The directory of the recorded responses.
    pub(crate) fn directory() -> PathBuf {
        // Two crates have this file, at different depths.
        let above = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
        above
            .map(|folder| folder.join("controller/reconcile/tests/answers"))
            .find(|path| path.is_dir())
            .unwrap_or_default()
    }

    /// The file of a case.
    pub(crate) fn path(case: &str) -> PathBuf {
        Self::directory().join(format!("{case}.json"))
    }

    /// Reads the response of a case.
    pub(crate) fn read(case: &str) -> io::Result<Self> {
        let path = Self::path(case);
        let named = |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", path.display()));
        let row: Self =
            serde_json::from_str(&fs::read_to_string(&path).map_err(named)?).map_err(|e| named(e.into()))?;
        Ok(row)
    }

    /// All cases, sorted.
    pub(crate) fn cases() -> io::Result<Vec<String>> {
        let mut cases = Vec::new();
        for entry in fs::read_dir(Self::directory())? {
            let path = entry?.path();
            if path.extension().is_some_and(|e| e == "json") {
                cases.extend(path.file_stem().and_then(|s| s.to_str()).map(ToOwned::to_owned));
            }
        }
        cases.sort();
        Ok(cases)
    }

    /// The meaning of the response.
    pub(crate) fn answer(&self) -> ApiError {
        let RowAsked { group, kind, namespace, name, .. } = self.asked.clone();
        let object = ObjectIdentity { group, kind, namespace, name };
        ApiError::of(&self.status, &Asked { action: self.action(), object: &object, resource: &self.asked.resource })
    }

    pub(crate) fn action(&self) -> Action {
        match self.asked.action {
            RowAction::Create => Action::Create,
            RowAction::Update => Action::Update,
            RowAction::Delete => Action::Delete,
            RowAction::Read => Action::Read,
            RowAction::Record => Action::Record,
        }
    }
}
