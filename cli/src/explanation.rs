//! Works out why a namespace has its objects and what is wrong with them, for `nsclass explain` and the dashboard.

mod causes;
pub(crate) mod claims;
pub(crate) mod entitlements;
mod look;
pub(crate) mod objects;
mod summary;
mod verdicts;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use kube::{ResourceExt, api::DynamicObject};
use nsclass_runtime::read_teams;
use nsclass_shared::{
    class::parse::team::{Absence, team_of},
    names::HOME_LABEL,
};

use crate::preview::{
    classes::{Classes, Environment, budgets},
    reader::{Operator, Reader},
};
use look::{Seen, look};
pub(crate) use summary::Explanation;
pub(crate) use verdicts::{Explained, Protection, Verdict};

/// The explanation for the dashboard.
pub(crate) async fn of_namespace(mut reader: Reader, operator: &Operator, name: &str) -> Result<Explanation> {
    let (seen, stored, environment) = read(&mut reader, operator, name).await?;
    Ok(seen.explain(&Classes::new(&stored, &environment), &mut reader))
}

/// Reads what the user may see of a namespace, its classes by name, and what is needed to render them.
pub(crate) async fn read(
    reader: &mut Reader,
    operator: &Operator,
    name: &str,
) -> Result<(Seen, BTreeMap<String, DynamicObject>, Environment)> {
    reader.lacking_rights = Some(Vec::new());
    let (seen, classes) = look(reader, name).await?;
    let mut environment = reader.environment(operator, classes.values()).await?;

    let members = seen.home.iter().flat_map(|home| home.namespace.iter().chain(home.members.values()));
    let names: BTreeSet<&str> =
        members.chain(&seen.namespace).filter_map(|namespace| team_of(namespace.labels())).collect();
    let teams = read_teams(&reader.client, names).await.context("cannot read the team")?;
    if teams.absence == Absence::Unreadable {
        reader.lacking_rights.get_or_insert_default().push("get namespaceteams".to_owned());
    }
    environment.teams = teams.into();

    // Whoever may not read the home still sees in the binding what its budget refuses.
    if let Some(home) = seen.namespace.as_ref().and_then(|namespace| namespace.labels().get(HOME_LABEL)) {
        environment.budgets = budgets(&reader.namespaces(Some(home)).await.unwrap_or_default());
    }
    Ok((seen, classes, environment))
}
