//! Reads the teams in files.

use nsclass_shared::class::parse::team::{Absence, Team, Teams};

use super::{Document, schema};

impl Document {
    pub(crate) fn is_team(&self) -> bool {
        self.value["kind"] == "NamespaceTeam"
    }

    /// The team, without what its schema refuses.
    pub(crate) fn team(&self) -> Team {
        let name = self.value["metadata"]["name"].as_str().unwrap_or_default();
        Team::new(name.to_owned(), self.value["spec"]["inputs"].as_object().into_iter().flatten())
    }

    /// What the API server would refuse in a team, each with file and line.
    pub(crate) fn team_errors(&self) -> Vec<String> {
        let name = self.value["metadata"]["name"].as_str().unwrap_or_default();
        let errors = schema::team_errors(&self.value).into_iter();
        errors.map(|error| format!("{}: NamespaceTeam {name}: {error}", self.place(&error.path))).collect()
    }
}

/// The teams of these documents.
pub(crate) fn teams<'d>(documents: impl IntoIterator<Item = &'d Document>) -> Teams {
    Teams::new(documents.into_iter().map(Document::team), Absence::NotInFiles)
}
