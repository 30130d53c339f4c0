//! What a home may claim and has claimed, or which home a namespace belongs to.

use std::collections::BTreeSet;

use anyhow::Result;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client, ResourceExt};
use nsclass_shared::api::NamespaceClaim;
use nsclass_shared::claims::{Home, Life, Rules, Usage, is_home, is_kept};
use nsclass_shared::names::HOME_LABEL;
use nsclass_shared::scope::WatchedNamespace;
use serde::Serialize;
use serde_json::Value;

use crate::pages;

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
}

/// The namespaces that match a selector.
pub(crate) async fn members(client: &Client, selector: &str) -> Result<Vec<WatchedNamespace>> {
    let api = Api::<Namespace>::all(client.clone());
    pages::all(async |page| api.list_metadata(&page.labels(selector)).await).await
}

/// `None` if the namespace is not a home.
pub(super) async fn read(client: &Client, namespace: Option<&WatchedNamespace>) -> Result<Option<Home>> {
    let Some(name) = namespace.filter(|it| is_home(it)).map(ResourceExt::name_any) else { return Ok(None) };
    let api = Api::<NamespaceClaim>::namespaced(client.clone(), &name);
    let claims =
        pages::all(async |page| api.list(&page).await).await?.into_iter().map(|it| (it.name_any(), it)).collect();
    let members = members(client, &format!("{HOME_LABEL}={name}")).await?.into_iter().map(|it| (it.name_any(), it));
    let members = members.filter(|(member, _)| *member != name).collect();
    Ok(Some(Home { name, namespace: namespace.cloned(), members, claims, ..Home::default() }))
}

impl Claims {
    pub(super) fn of(namespace: Option<&WatchedNamespace>, home: Option<&Home>, rules: Rules<'_>) -> Self {
        let Some(home) = home else {
            let home = namespace.and_then(|it| it.labels().get(HOME_LABEL));
            let lines = home
                .zip(namespace)
                .map(|(home, it)| format!("claimed by {home}, {}", expiry(it)))
                .into_iter()
                .collect();
            return Self { lines, home: home.cloned(), ..Self::default() };
        };
        let (usage, names): (_, BTreeSet<_>) =
            (Usage::of(home, rules), home.members.keys().chain(home.claims.keys()).collect());
        let claimed = |name: &String| {
            let state = match home.claims.get(name).map(NamespaceClaim::ready) {
                None => "has no claim, but counts".to_owned(),
                Some(None) => "the operator has not answered yet".to_owned(),
                Some(Some(ready)) if ready.status == "True" => "ready".to_owned(),
                Some(Some(ready)) => format!("{}: {}", ready.reason, ready.message),
            };
            let member = home.members.get(name);
            Claimed {
                name: name.clone(),
                exists: member.is_some(),
                state: member.map(|it| format!("{state}; {}", expiry(it))).unwrap_or(state),
            }
        };
        Self {
            lines: usage.lines(),
            home: None,
            usage: usage.data(),
            namespaces: names.into_iter().map(claimed).collect(),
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
