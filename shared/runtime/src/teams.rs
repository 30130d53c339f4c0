//! Reads teams from the API server.

use kube::{Api, Client};
use nsclass_shared::{
    api::NamespaceTeam,
    class::parse::team::{Absence, Team, Teams},
};

/// The teams with these names. A missing CRD or a missing right stops nothing else (class.md C154).
///
/// # Errors
/// A request failed for another reason.
pub async fn read_teams(client: &Client, names: impl IntoIterator<Item = &str>) -> Result<Teams, kube::Error> {
    let api = Api::<NamespaceTeam>::all(client.clone());
    let mut teams = Teams::default();
    for name in names {
        match api.get(name).await {
            Ok(team) => teams.extend([Team::of(&team)]),
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            Err(kube::Error::Api(status)) if status.code == 403 => teams.absence = Absence::Unreadable,
            Err(error) => return Err(error),
        }
    }
    Ok(teams)
}
