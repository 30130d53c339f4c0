//! What a home may claim and has claimed, or which home a namespace belongs to.
//!
//! A **home** is the namespace in which a team creates its claims for further namespaces. These are its **members**.

use std::collections::BTreeSet;

use anyhow::Result;
use kube::{Api, Client, ResourceExt};
use nsclass_reconcile::claims::{Home, Life, Rules, Usage, is_home, is_kept};
use nsclass_shared::{api::NamespaceClaim, names::HOME_LABEL, scope::WatchedNamespace};
use serde::Serialize;
use serde_json::Value;

use crate::{cluster::matching_namespaces, pages};

/// Empty for a namespace that has nothing to do with claims.
#[derive(Default, Serialize)]
pub(crate) struct Claims {
    /// The limits of a home and their use, or the home and the expiry of a namespace.
    #[serde(skip)]
    pub(crate) lines: Vec<String>,
    home: Option<String>,
    usage: Value,
    pub(crate) namespaces: Vec<Claimed>,
}

/// A claim, its namespace, or both.
#[derive(Serialize)]
pub(crate) struct Claimed {
    pub(crate) name: String,
    pub(crate) exists: bool,
    pub(crate) state: String,
    #[serde(skip)]
    pub(crate) is_refused: bool,
}

/// Whether the operator has answered a claim, and not with a namespace.
pub(crate) fn is_refused(claim: &NamespaceClaim) -> bool {
    claim.ready().is_some_and(|ready| ready.status == "False")
}

/// `None` if the namespace is not a home.
pub(super) async fn read(client: &Client, namespace: Option<&WatchedNamespace>) -> Result<Option<Home>> {
    let Some(name) = namespace.filter(|namespace| is_home(namespace)).map(ResourceExt::name_any) else {
        return Ok(None);
    };

    let api = Api::<NamespaceClaim>::namespaced(client.clone(), &name);
    let claims = pages::all(async |page| api.list(&page).await)
        .await?
        .into_iter()
        .map(|claim| (claim.name_any(), claim))
        .collect();
    let members = matching_namespaces(client, &format!("{HOME_LABEL}={name}"))
        .await?
        .into_iter()
        .map(|member| (member.name_any(), member));
    let members = members.filter(|(member, _)| *member != name).collect();
    Ok(Some(Home { name, namespace: namespace.cloned(), members, claims, ..Home::default() }))
}

impl Claims {
    pub(super) fn of(namespace: Option<&WatchedNamespace>, home: Option<&Home>, rules: Rules<'_>) -> Self {
        let Some(home) = home else {
            return namespace.map(Self::of_member).unwrap_or_default();
        };

        let usage = Usage::of(home, rules);
        let names: BTreeSet<_> = home.members.keys().chain(home.claims.keys()).collect();
        Self {
            lines: usage.lines(),
            home: None,
            usage: usage.data(),
            namespaces: names.into_iter().map(|name| Claimed::of(name, home)).collect(),
        }
    }

    /// For a namespace that is not a home.
    fn of_member(namespace: &WatchedNamespace) -> Self {
        let Some(home) = namespace.labels().get(HOME_LABEL) else { return Self::default() };
        let line = format!("claimed by {home}, {}", expiry(namespace));
        Self { lines: vec![line], home: Some(home.clone()), ..Self::default() }
    }
}

impl Claimed {
    fn of(name: &str, home: &Home) -> Self {
        let state = match home.claims.get(name).map(NamespaceClaim::ready) {
            None => "has no claim, but counts".to_owned(),
            Some(None) => "the operator has not answered yet".to_owned(),
            Some(Some(ready)) if ready.status == "True" => "ready".to_owned(),
            Some(Some(ready)) => format!("{}: {}", ready.reason, ready.message),
        };

        let member = home.members.get(name);
        Self {
            name: name.to_owned(),
            exists: member.is_some(),
            is_refused: home.claims.get(name).is_some_and(is_refused),
            state: member.map(|member| format!("{state}; {}", expiry(member))).unwrap_or(state),
        }
    }
}

fn expiry(namespace: &WatchedNamespace) -> String {
    match Life::of(namespace) {
        _ if namespace.metadata.deletion_timestamp.is_some() => "being deleted".to_owned(),
        Some(Life { expires: Some(at), .. }) => format!("expires at {at:.0}"),
        Some(Life { ttl, .. }) => format!("ttl {ttl}"),
        None if is_kept(namespace) => "kept for good by an admin".to_owned(),
        None => "permanent".to_owned(),
    }
}
