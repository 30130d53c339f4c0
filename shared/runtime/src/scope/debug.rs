//! `/debug/scope` shows the scope as this process sees it (scope.md S50).

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use axum::{
    Router,
    extract::{ConnectInfo, RawQuery, State},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
    routing::get,
};
use nsclass_shared::scope::{Entry, Snapshot, Verdict};
use serde_json::{Value, json};

use super::Scope;

/// The default number of namespaces on one page.
const PAGE: usize = 500;
/// The largest number of namespaces on one page.
const LARGEST_PAGE: usize = 5000;

impl Scope {
    /// `/debug/scope`, for the admin port.
    pub fn routes(&self) -> Router {
        Router::new().route("/debug/scope", get(show)).with_state(self.clone())
    }
}

/// `?namespace=NAME` shows one namespace. `?after=NAME&limit=N` shows a page of all namespaces, sorted by name.
///
/// Every pod can reach the admin port, and must not learn the names of namespaces there.
async fn show(
    State(scope): State<Scope>,
    ConnectInfo(client): ConnectInfo<SocketAddr>,
    RawQuery(query): RawQuery,
) -> Response {
    // The sidecar of a service mesh forwards the requests of other pods from another loopback address.
    if ![IpAddr::from(Ipv4Addr::LOCALHOST), Ipv6Addr::LOCALHOST.into()].contains(&client.ip().to_canonical()) {
        return (StatusCode::FORBIDDEN, "this page is served only on loopback; use kubectl port-forward\n")
            .into_response();
    }

    match Query::parse(query.as_deref().unwrap_or_default()) {
        Ok(query) => {
            let body = format!("{:#}\n", page(&scope, &query));
            ([(header::CONTENT_TYPE, "application/json")], body).into_response()
        }
        Err(why) => (StatusCode::BAD_REQUEST, format!("{why}\n")).into_response(),
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
struct Query<'a> {
    namespace: Option<&'a str>,
    after: Option<&'a str>,
    limit: Option<usize>,
}

impl<'a> Query<'a> {
    fn parse(query: &'a str) -> Result<Self, String> {
        let mut parsed = Self::default();
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            match pair.split_once('=') {
                Some(("namespace", name)) => parsed.namespace = Some(name),
                Some(("after", name)) => parsed.after = Some(name),
                Some(("limit", number)) => parsed.limit = Some(parse_limit(number)?),
                _ => return Err(format!("unknown parameter {pair:?}; use namespace=NAME, after=NAME or limit=NUMBER")),
            }
        }
        Ok(parsed)
    }
}

fn parse_limit(number: &str) -> Result<usize, String> {
    match number.parse::<usize>() {
        Ok(limit) if (1..=LARGEST_PAGE).contains(&limit) => Ok(limit),
        _ => Err(format!("limit: {number:?} is not a number from 1 to {LARGEST_PAGE}")),
    }
}

/// The body of the response: a summary of the snapshot, and the requested namespaces.
fn page(scope: &Scope, query: &Query<'_>) -> Value {
    let snapshot = scope.handle.load_full();
    let (namespaces, next) = match query.namespace {
        Some(name) => (vec![describe(&snapshot, name, snapshot.entry(name))], None),
        None => list_namespaces(&snapshot, query),
    };
    json!({
        "selector": snapshot.rule().to_string(),
        "operatorNamespace": snapshot.rule().operator_namespace(),
        "generation": snapshot.generation(),
        "epoch": snapshot.epoch(),
        "seeded": snapshot.is_seeded(),
        "ageSeconds": scope.age().as_secs_f64(),
        "leader": scope.subscribers.leads(),
        "digest": snapshot.digest().to_string(),
        "count": {
            Verdict::InScope.as_str(): snapshot.count(Verdict::InScope),
            Verdict::OutOfScope.as_str(): snapshot.count(Verdict::OutOfScope),
        },
        "namespaces": namespaces,
        "next": next,
    })
}

/// One page of all namespaces, and the value of `after=` for the next page.
fn list_namespaces(snapshot: &Snapshot, query: &Query<'_>) -> (Vec<Value>, Option<String>) {
    let mut entries: Vec<(&str, &Entry)> =
        snapshot.entries().filter(|(name, _)| query.after.is_none_or(|after| *name > after)).collect();
    entries.sort_unstable_by_key(|(name, _)| *name);

    let limit = query.limit.unwrap_or(PAGE);
    let next = if entries.len() > limit {
        let (last_shown, _) = entries[limit - 1];
        Some(last_shown.to_owned())
    } else {
        None
    };
    let shown = entries.into_iter().take(limit).map(|(name, entry)| describe(snapshot, name, Some(entry)));
    (shown.collect(), next)
}

fn describe(snapshot: &Snapshot, name: &str, entry: Option<&Entry>) -> Value {
    let flip = entry.and_then(Entry::last_flip);
    json!({
        "namespace": name,
        "verdict": snapshot.verdict(name).as_str(),
        "uid": entry.map(Entry::uid),
        "lastFlip": flip.map(|flip| json!({ "direction": flip.direction.as_str(), "at": flip.at.to_string() })),
    })
}

#[cfg(test)]
mod tests {
    use prometheus::Registry;

    use super::*;
    use crate::testing::seen;
    use nsclass_shared::scope::{Index, Pick, ScopeRule};

    fn scope() -> Scope {
        let rule = ScopeRule::new("own", Pick::Named(["b".to_owned()].into()));
        let (scope, _) = Scope::new(rule.clone(), None, &Registry::new()).unwrap();
        let mut index = Index::new(rule);
        let labels = std::collections::BTreeMap::new();
        for (name, revision) in [("c", 1), ("a", 2), ("b", 3)] {
            index.apply(seen(name, name, revision, &labels));
        }
        scope.handle.publish(index.publish(jiff::Timestamp::UNIX_EPOCH).unwrap().snapshot);
        scope
    }

    fn names(page: &Value) -> Vec<&str> {
        page["namespaces"].as_array().unwrap().iter().filter_map(|n| n["namespace"].as_str()).collect()
    }

    #[tokio::test]
    async fn s50_namespaces_are_shown_in_pages_or_one_by_name() {
        let scope = scope();
        let shown = |query: &str| page(&scope, &Query::parse(query).unwrap());
        let first = shown("limit=2");
        assert_eq!((names(&first), &first["next"]), (vec!["a", "b"], &json!("b")));
        let second = shown("limit=2&after=b");
        assert_eq!((names(&second), &second["next"]), (vec!["c"], &json!(null)));
        assert_eq!(shown("namespace=b")["namespaces"][0]["verdict"], "InScope");
        assert_eq!(shown("namespace=b")["namespaces"][0]["lastFlip"]["direction"], "Appeared");
        assert_eq!(shown("namespace=z")["namespaces"][0]["verdict"], "Unknown");
        assert_eq!(shown("")["count"], json!({ "InScope": 1, "OutOfScope": 2 }));
    }

    #[test]
    fn s50_an_invalid_query_is_refused() {
        insta::assert_snapshot!(Query::parse("limit=0").unwrap_err(), @r#"limit: "0" is not a number from 1 to 5000"#);
        insta::assert_snapshot!(Query::parse("name=a").unwrap_err(), @r#"unknown parameter "name=a"; use namespace=NAME, after=NAME or limit=NUMBER"#);
    }

    #[tokio::test]
    async fn s50_only_a_client_on_loopback_gets_the_page() {
        let status_for = async |client: &str| {
            show(State(scope()), ConnectInfo(client.parse().unwrap()), RawQuery(None)).await.status()
        };

        assert_eq!(status_for("127.0.0.1:1").await, StatusCode::OK);
        // A socket for both versions of IP gives the same client this address.
        assert_eq!(status_for("[::ffff:127.0.0.1]:1").await, StatusCode::OK);
        assert_eq!(status_for("[::1]:1").await, StatusCode::OK);
        assert_eq!(status_for("127.0.0.6:1").await, StatusCode::FORBIDDEN);
        assert_eq!(status_for("192.0.2.1:1").await, StatusCode::FORBIDDEN);
    }
}
