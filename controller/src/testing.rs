//! A fake API server for tests of faults. It keeps bindings and `ConfigMap`s in memory, and can fail writes.

use std::{
    collections::BTreeMap,
    convert::Infallible,
    sync::{Arc, Mutex, MutexGuard},
};

use http::{Method, Request, Response, StatusCode};
use kube::{
    Client,
    api::{ApiResource, DynamicObject},
    client::Body,
    runtime::{
        reflector::{Lookup, store::Writer},
        watcher::Event,
    },
};
use nsclass_runtime::{KeepRetryAfter, Scope, ServedKinds, TrimAnswers};
use nsclass_shared::{
    api::NamespaceClass,
    config::Config,
    names,
    scope::{Index, ScopeRule},
};
use serde_json::{Value, json};
use tokio::time::Instant;
use tower::Layer;

use crate::{
    leader::LeaderGuard,
    metrics::Metrics,
    state::{
        bindings::Bindings,
        classes::Classes,
        context::{Context, Listed, WatchedNamespace},
        queue::WorkQueue,
        retry_state::RetryState,
        selecting_classes::SelectingClasses,
    },
};

/// A request and the code of its response.
#[derive(Clone, Debug)]
pub(crate) struct ServedRequest {
    pub(crate) method: Method,
    /// The path of the object.
    pub(crate) path: String,
    pub(crate) at: Instant,
    pub(crate) code: u16,
}

/// The state of the fake server.
#[derive(Debug, Default)]
pub(crate) struct ServerState {
    /// The objects by path.
    pub(crate) objects: BTreeMap<String, Value>,
    pub(crate) requests: Vec<ServedRequest>,
    revision: u64,
    writes: usize,
}

/// Returns an error for the n-th write, or `None` to execute it.
type Fault = fn(usize) -> Option<Response<String>>;

/// The fake API server.
#[derive(Clone)]
pub(crate) struct FakeServer {
    state: Arc<Mutex<ServerState>>,
    fault: Fault,
}

impl FakeServer {
    pub(crate) fn new(fault: Fault) -> Self {
        Self { state: Arc::default(), fault }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, ServerState> {
        self.state.lock().unwrap()
    }

    /// A client with the product's layers.
    #[allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "it leads to no cluster")]
    pub(crate) fn client(&self) -> Client {
        let server = self.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            let server = server.clone();
            async move {
                let (parts, body) = request.into_parts();
                let body = body.collect_bytes().await.unwrap();
                let body = if body.is_empty() { Value::Null } else { serde_json::from_slice(&body).unwrap() };
                // Wait so that the requests of several workers overlap.
                tokio::time::sleep(std::time::Duration::from_millis(2)).await;
                Ok::<_, Infallible>(server.state().answer(&parts.method, parts.uri.path(), &body, server.fault))
            }
        });
        Client::new(TrimAnswers.layer(KeepRetryAfter.layer(service)), "default")
    }
}

impl ServerState {
    fn answer(&mut self, method: &Method, path: &str, body: &Value, fault: Fault) -> Response<String> {
        let refused = if method == Method::GET {
            None
        } else {
            self.writes += 1;
            fault(self.writes)
        };
        let response = refused.unwrap_or_else(|| self.serve(method, path, body));
        let code = response.status().as_u16();
        self.requests.push(ServedRequest {
            method: method.clone(),
            path: key(method, path, body),
            at: Instant::now(),
            code,
        });
        response
    }

    fn serve(&mut self, method: &Method, path: &str, body: &Value) -> Response<String> {
        if path == "/api/v1" {
            let maps = json!({ "name": "configmaps", "singularName": "", "kind": "ConfigMap", "namespaced": true, "verbs": ["patch"] });
            return success(&json!({ "kind": "APIResourceList", "groupVersion": "v1", "resources": [maps] }));
        }
        let key = key(method, path, body);
        let before = self.objects.get(&key).cloned();
        let metadata = |what: &str| body["metadata"][what].as_str();
        let stored = |what: &str| before.as_ref().and_then(|b| b["metadata"][what].as_str());
        match (method.as_str(), &before) {
            ("GET", Some(object)) => success(object),
            ("GET" | "PUT", None) => failure(404, "NotFound", &key),
            ("POST", Some(_)) => failure(409, "AlreadyExists", &key),
            ("PUT", Some(_)) if metadata("resourceVersion") != stored("resourceVersion") => {
                failure(409, "Conflict", &key)
            }
            ("PATCH", Some(_)) if metadata("resourceVersion") == Some("1") => failure(409, "AlreadyExists", &key),
            ("PATCH", None) if metadata("uid").is_some() => failure(409, "Conflict", &key),
            ("PATCH", Some(_)) if metadata("uid").is_some_and(|uid| stored("uid") != Some(uid)) => {
                failure(409, "Conflict", &key)
            }
            _ => {
                self.revision += 1;
                let uid = stored("uid").map_or_else(|| format!("uid-{key}"), ToOwned::to_owned);
                let mut after = body.clone();
                after["metadata"]["uid"] = json!(uid);
                after["metadata"]["resourceVersion"] = json!((self.revision + 1).to_string());
                if method == Method::PATCH {
                    after["metadata"]["managedFields"] = json!([{
                        "manager": names::FIELD_MANAGER, "operation": "Apply", "apiVersion": "v1",
                        "fieldsType": "FieldsV1", "fieldsV1": { "f:data": {} },
                    }]);
                }
                self.objects.insert(key, after.clone());
                success(&after)
            }
        }
    }
}

/// The path of the requested object. A create has the name only in its body.
fn key(method: &Method, path: &str, body: &Value) -> String {
    let name = body["metadata"]["name"].as_str().unwrap_or_default();
    if method == Method::POST { format!("{path}/{name}") } else { path.to_owned() }
}

fn success(object: &Value) -> Response<String> {
    Response::new(object.to_string())
}

/// A `Status` response for the object at a path.
pub(crate) fn failure(code: u16, reason: &str, path: &str) -> Response<String> {
    let mut parts = path.rsplit('/');
    let name = parts.next().unwrap_or_default();
    let kind = parts.next().unwrap_or_default();
    let status = json!({
        "kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "reason": reason, "message": reason,
        "details": { "name": name, "kind": kind },
    });
    let mut response = Response::new(status.to_string());
    *response.status_mut() = StatusCode::from_u16(code).unwrap();
    response
}

/// A context that uses the fake server and has a class with these namespaces.
pub(crate) fn context(server: &FakeServer, class: &Value, namespaces: &[String]) -> Arc<Context> {
    let client = server.client();
    let watched = namespaces.iter().map(|name| {
        let metadata = json!({ "name": name, "uid": format!("uid-{name}"), "labels": { names::CLASS_LABEL: class["metadata"]["name"] } });
        serde_json::from_value::<WatchedNamespace>(json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata })).unwrap()
    });
    let mut class_writer = Writer::<DynamicObject>::new(ApiResource::erase::<NamespaceClass>(&()));
    fill(&mut class_writer, [serde_json::from_value(class.clone()).unwrap()]);
    let settings = Config::parse("").unwrap().settings().unwrap();
    let metrics = Metrics::new().unwrap();
    let (scope, _) = Scope::new(settings.scope.clone(), None, &metrics.registry).unwrap();
    publish(&scope, settings.scope.clone(), watched);
    let events = crate::state::events::Events::new(scope.handle().clone(), metrics.events.clone());
    let context = Context {
        selections: SelectingClasses::default(),
        client: client.clone(),
        guard: LeaderGuard::leading(),
        standing: Arc::default(),
        scope,
        classes: Classes::new(client.clone(), class_writer.as_reader()),
        teams: crate::state::teams::TeamMembers::default(),
        bindings: Bindings::default(),
        kinds: ServedKinds::new(client),
        right_contents: crate::state::right_contents::RightContents::default(),
        removals: crate::state::removals::Removals::default(),
        drift: crate::state::drift::Drift::default(),
        events,
        retry_state: RetryState::new(settings.periodic_pass()),
        namespace_queue: WorkQueue::default(),
        homes: crate::state::homes::Homes::default(),
        class_queue: WorkQueue::default(),
        listed: Listed::default(),
        licence: crate::state::licence_gate::Gate::default(),
        certificates: Arc::default(),
        metrics,
        settings: Arc::new(arc_swap::ArcSwap::from_pointee(settings)),
    };
    context.namespace_queue.open();
    Arc::new(context)
}

/// Publishes a scope with these namespaces.
fn publish(scope: &Scope, rule: ScopeRule, namespaces: impl IntoIterator<Item = WatchedNamespace>) {
    let mut index = Index::new(rule);
    index.relist_begins();
    namespaces.into_iter().for_each(|namespace| index.relist_holds(namespace));
    index.relist_done();
    index.publish(jiff::Timestamp::now());
    scope.handle().publish(index.snapshot());
}

/// Fills a store with a complete list.
fn fill<K>(writer: &mut Writer<K>, all: impl IntoIterator<Item = K>)
where
    K: Lookup + Clone + 'static,
    K::DynamicType: Eq + std::hash::Hash + Clone,
{
    writer.apply_watcher_event(&Event::Init);
    all.into_iter().for_each(|object| writer.apply_watcher_event(&Event::InitApply(object)));
    writer.apply_watcher_event(&Event::InitDone);
}
