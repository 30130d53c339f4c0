//! Checks that the teams which namespaces name exist (class.md C154).

use std::collections::BTreeMap;

use anyhow::Result;
use kube::ResourceExt;
use nsclass_shared::{
    class::parse::team::{Absence, team_of},
    names::TEAM_LABEL,
    text::first_few,
};

use crate::{
    checks::{Subject, failure::message_of, report::Outcome},
    preview::reader::Reader,
};

impl Subject<'_> {
    /// `None` if no namespace names a team.
    pub(super) async fn teams_exist(&self) -> Option<Outcome> {
        let skipped = |error| Some(Outcome::Skipped(format!("the teams are not checked: {}", message_of(&error))));
        self.compare_teams().await.unwrap_or_else(skipped)
    }

    async fn compare_teams(&self) -> Result<Option<Outcome>> {
        let reader = Reader::new(self.client.clone());
        let mut members: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for namespace in reader.namespaces(None).await? {
            if let Some(team) = team_of(namespace.labels()).filter(|_| namespace.metadata.deletion_timestamp.is_none())
            {
                members.entry(team.to_owned()).or_default().push(namespace.name_any());
            }
        }
        if members.is_empty() {
            return Ok(None);
        }

        let teams = reader.teams().await?;
        members.retain(|team, _| teams.get(team).is_none());
        let missing = members.iter().map(|(team, namespaces)| format!("{team} in {}", first_few(namespaces, ", ")));
        Ok(Some(if teams.absence == Absence::Unreadable {
            Outcome::Skipped("the teams are not checked: that needs list on namespaceteams".to_owned())
        } else if members.is_empty() {
            Outcome::Passed("every team that a namespace names exists".to_owned())
        } else {
            let missing = first_few(missing, "; ");
            Outcome::Warning(format!(
                "these teams do not exist: {missing}. Create them, or correct the label {TEAM_LABEL}"
            ))
        }))
    }
}
