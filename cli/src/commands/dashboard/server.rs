//! Serves the pages, and tells the browser when one has changed.

use std::{collections::HashMap, convert::Infallible, sync::Arc, time::Duration};

use anyhow::{Result, anyhow};
use axum::{
    Router,
    extract::{Path, RawQuery, State},
    http::{StatusCode, header::CONTENT_TYPE},
    middleware::from_fn_with_state,
    response::{
        Html, IntoResponse, Response,
        sse::{Event, KeepAlive, Sse},
    },
    routing::get,
};
use futures::{Stream, StreamExt, pin_mut, stream};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Resource, ResourceExt,
    api::{ApiResource, DynamicObject, ListParams},
    runtime::watcher::{self, Config},
};
use nsclass_runtime::{WATCH_SECONDS, watch_in_pages};
use nsclass_shared::{
    api::{NamespaceClass, NamespaceClassBinding},
    names::{CLASS_LABEL, HOME_LABEL},
    scope::Selector,
};
use serde::Deserialize;
use tokio::{
    net::TcpListener,
    runtime::Handle,
    sync::watch,
    task::spawn_blocking,
    time::{sleep, timeout},
};

use super::{
    access::{Access, guard},
    cluster::Cluster,
    operator::Probe,
    pages::{self, Filter, Page, Revisions, View},
};
use crate::{
    cluster::matching_namespaces,
    explanation::{Explanation, of_namespace},
    posture::{self, Selection},
    preview::reader::{Operator, Reader},
    revisions::revisions,
};

/// How long the first page waits for all classes and namespaces. After that, it shows those that are there.
const FIRST_LIST: Duration = Duration::from_secs(2);
/// The shortest time between two updates of a page.
const PAUSE: Duration = Duration::from_secs(1);
/// How often the page of a namespace is updated without a change of its binding, because its objects and events are not
/// watched.
const PERIOD: Duration = Duration::from_secs(10);
/// The longest silence towards a page. `script.js` takes a much longer one for a lost connection.
const HEARTBEAT: Duration = Duration::from_secs(3);
/// How often the state of the operator is read.
const PROBE_PERIOD: Duration = Duration::from_secs(5);

/// What the handlers share.
struct App {
    root: String,
    context: String,
    reader: Reader,
    operator: Operator,
    cluster: watch::Sender<Cluster>,
}

/// The name in a path.
#[derive(Deserialize)]
struct Named {
    name: String,
}

/// Serves until the process ends.
pub(super) async fn serve(
    listener: TcpListener,
    access: Access,
    context: String,
    reader: Reader,
    operator: Operator,
) -> Result<()> {
    let app = App { root: access.root(), context, reader, operator, cluster: watch::Sender::default() };
    let app = Arc::new(app);

    let file =
        |kind: &'static str, content: &'static str| get(move || async move { ([(CONTENT_TYPE, kind)], content) });
    let router = Router::new()
        .route("/{token}/", get(overview))
        .route("/{token}/namespaces", get(namespaces))
        .route("/{token}/namespaces/{name}", get(namespace))
        .route("/{token}/classes/{name}", get(class))
        .route("/{token}/classes/{name}/revisions", get(history))
        .route("/{token}/audit", get(audit))
        .route("/{token}/homes", get(homes))
        .route("/{token}/changes", get(changes))
        .route("/{token}/style.css", file("text/css", include_str!("assets/style.css")))
        .route("/{token}/script.js", file("text/javascript", include_str!("assets/script.js")))
        .route("/{token}/icon.svg", file("image/svg+xml", include_str!("assets/icon.svg")))
        .fallback(missing)
        .layer(from_fn_with_state(access, guard))
        .with_state(Arc::clone(&app));

    let server = async { Ok(axum::serve(listener, router).await?) };
    let classes = app.follow::<NamespaceClass>(Cluster::on_class);
    let bindings = app.follow::<NamespaceClassBinding>(Cluster::on_binding);
    let all_namespaces = app.follow::<Namespace>(Cluster::on_namespace);
    tokio::try_join!(server, classes, bindings, all_namespaces, app.probe())?;
    Ok(())
}

impl App {
    /// Keeps what the pages show of one kind up to date.
    async fn follow<K: Resource<DynamicType = ()>>(
        &self,
        on: fn(&mut Cluster, watcher::Result<watcher::Event<DynamicObject>>),
    ) -> Result<()> {
        let api = Api::<DynamicObject>::all_with(self.reader.client.clone(), &ApiResource::erase::<K>(&()));
        let events = watch_in_pages(api, Config::default().timeout(WATCH_SECONDS));
        pin_mut!(events);
        while let Some(event) = events.next().await {
            self.cluster.send_modify(|cluster| on(cluster, event));
        }
        Err(anyhow!("the watch of {} ended", K::plural(&())))
    }

    /// Keeps the state of the operator up to date.
    async fn probe(&self) -> Result<()> {
        let mut probe = Probe::default();
        loop {
            let (processes, settings) = probe.read(self.reader.clone(), &self.operator).await;
            self.cluster.send_modify(|cluster| cluster.on_operator(processes, settings));
            sleep(PROBE_PERIOD).await;
        }
    }

    /// Waits for the first list. If it takes too long, the page says that it is not complete.
    async fn first_list(&self) {
        let _ = timeout(FIRST_LIST, self.cluster.subscribe().wait_for(Cluster::is_known)).await;
    }

    async fn page(&self, page: impl FnOnce(&View<'_>) -> Option<Page>) -> Response {
        self.first_list().await;
        self.page_now(page)
    }

    /// A page about what is known of the cluster. `None` if what it is about does not exist.
    fn page_now(&self, page: impl FnOnce(&View<'_>) -> Option<Page>) -> Response {
        let cluster = self.cluster.borrow();
        let view = View { root: &self.root, context: &self.context, cluster: &cluster, now: Timestamp::now() };
        match page(&view) {
            Some(page) => Html(view.render(page).into_string()).into_response(),
            None => (StatusCode::NOT_FOUND, Html(view.render(pages::missing(&view)).into_string())).into_response(),
        }
    }

    /// The namespaces that the selector for the canaries of a class matches. Bindings do not have their labels.
    async fn canaries(&self, class: &str) -> Result<Vec<String>> {
        let canary = self.cluster.borrow().rollout_of(class).and_then(|(_, rollout)| rollout.canary.clone());
        let Some(canary) = canary else { return Ok(Vec::new()) };
        // The API server does not know patterns.
        let exact = Selector::compile(&canary).map(|selector| selector.to_string()).unwrap_or_default();
        let labels = format!("{CLASS_LABEL}={class},{exact}");
        let api = Api::<Namespace>::all(self.reader.client.clone());
        let listed = api.list_metadata(&ListParams::default().labels(labels.trim_end_matches(','))).await?;
        let selector = Selector::with_patterns(&canary)?;
        Ok(listed.iter().filter(|namespace| selector.matches(namespace.labels())).map(ResourceExt::name_any).collect())
    }

    async fn revisions(&self, class: &str) -> Result<Revisions> {
        let (client, home) = (&self.reader.client, &self.operator.installation.operator_namespace);
        let names: Vec<String> = self.cluster.borrow().including(class).into_iter().map(str::to_owned).collect();
        let mut including = Vec::new();
        for name in &names {
            including.extend(revisions(client, home, name).await?);
        }
        Ok(Revisions { own: revisions(client, home, class).await?, including })
    }

    /// Explains a namespace, as `nsclass explain` does.
    async fn explain(self: Arc<Self>, name: String) -> Result<Explanation> {
        // The futures of the command cannot move between threads.
        let explain = move || Handle::current().block_on(of_namespace(self.reader.clone(), &self.operator, &name));
        spawn_blocking(explain).await?
    }
}

async fn missing(State(app): State<Arc<App>>) -> Response {
    app.page(|_| None).await
}

async fn overview(State(app): State<Arc<App>>) -> Response {
    app.page(|view| Some(pages::overview(view))).await
}

async fn namespaces(State(app): State<Arc<App>>, RawQuery(query): RawQuery) -> Response {
    let filter = Filter::of(&fields(query));
    app.page(|view| Some(pages::namespaces(view, &filter))).await
}

async fn audit(State(app): State<Arc<App>>) -> Response {
    let client = app.reader.client.clone();
    let operator = app.operator.clone();
    let read = move || Handle::current().block_on(posture::of_cluster(&client, &operator, &Selection::default()));
    let table = spawn_blocking(read).await.unwrap_or_else(|error| Err(error.into()));
    app.page(|view| Some(pages::audit(view, &table))).await
}

async fn homes(State(app): State<Arc<App>>) -> Response {
    let client = app.reader.client.clone();
    let listing = spawn_blocking(move || Handle::current().block_on(matching_namespaces(&client, HOME_LABEL)));
    let listed = listing.await.unwrap_or_else(|error| Err(error.into()));
    app.page(|view| Some(pages::homes(view, &listed))).await
}

async fn class(State(app): State<Arc<App>>, Path(Named { name }): Path<Named>) -> Response {
    app.first_list().await;
    let canaries = app.canaries(&name).await;
    app.page_now(|view| pages::class(view, &name, &canaries))
}

async fn history(State(app): State<Arc<App>>, Path(Named { name }): Path<Named>) -> Response {
    app.first_list().await;
    let revisions = app.revisions(&name).await;
    app.page_now(|view| pages::history(view, &name, &revisions))
}

async fn namespace(State(app): State<Arc<App>>, Path(Named { name }): Path<Named>) -> Response {
    let explanation = Arc::clone(&app).explain(name.clone()).await;
    app.page(|view| pages::namespace(view, &name, &explanation)).await
}

/// Sends an event when the page that has this address in it is out of date.
#[allow(clippy::unused_async, reason = "axum takes only async functions")]
async fn changes(
    State(app): State<Arc<App>>,
    RawQuery(query): RawQuery,
) -> Sse<impl Stream<Item = Result<Event, Infallible>>> {
    let fields = fields(query);
    let namespace = fields.get("namespace").cloned();
    let since = fields.get("since").and_then(|since| since.parse().ok()).unwrap_or(0);
    let next = move |(mut cluster, since): (watch::Receiver<Cluster>, u64)| {
        let namespace = namespace.clone();
        async move {
            sleep(PAUSE).await;
            let longest = if namespace.is_some() { PERIOD } else { Duration::MAX };
            let is_new = |cluster: &Cluster| cluster.version(namespace.as_deref()) != since;
            let _ = timeout(longest, cluster.wait_for(is_new)).await;
            let version = cluster.borrow().version(namespace.as_deref());
            Some((Ok(Event::default().data("changed")), (cluster, version)))
        }
    };
    let heartbeat = KeepAlive::new().interval(HEARTBEAT).event(Event::default().event("alive").data("alive"));
    Sse::new(stream::unfold((app.cluster.subscribe(), since), next)).keep_alive(heartbeat)
}

/// The fields of a query string.
fn fields(query: Option<String>) -> HashMap<String, String> {
    form_urlencoded::parse(query.unwrap_or_default().as_bytes()).into_owned().collect()
}
