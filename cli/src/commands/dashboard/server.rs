//! Serves the pages. The browser loads an open page again and again.

use std::{collections::HashMap, sync::Arc, time::Duration};

use anyhow::{Result, anyhow};
use axum::{
    Router,
    extract::{Path, RawQuery, State},
    http::{StatusCode, header::CONTENT_TYPE},
    middleware::from_fn_with_state,
    response::{Html, IntoResponse, Response},
    routing::get,
};
use futures::{StreamExt, pin_mut};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Resource,
    api::{ApiResource, DynamicObject},
    runtime::watcher::{self, Config},
};
use nsclass_runtime::{WATCH_SECONDS, watch_in_pages};
use nsclass_shared::api::{NamespaceClaim, NamespaceClass, NamespaceClassBinding};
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
    operator::{NO_ANSWER, Probe},
    pages::{self, Filter, Page, Revisions, View},
};
use crate::{
    explanation::of_namespace,
    posture::{self, Selection},
    preview::reader::{Operator, Reader},
    revisions::revisions,
};

/// How long the first page waits for all classes and namespaces. After that, it shows those that are there.
const FIRST_LIST: Duration = Duration::from_secs(2);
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
        .route("/{token}/pulse", get(pulse))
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

    async fn revisions(&self, class: &str) -> Result<Revisions> {
        let (client, home) = (&self.reader.client, &self.operator.installation.operator_namespace);
        let names: Vec<String> = self.cluster.borrow().including(class).into_iter().map(str::to_owned).collect();
        let mut including = Vec::new();
        for name in &names {
            including.extend(revisions(client, home, name).await?);
        }
        Ok(Revisions { own: revisions(client, home, class).await?, including })
    }

    /// Reads something from the cluster, and gives up when the API server is known not to answer.
    async fn read<T: Send + 'static>(
        self: &Arc<Self>,
        read: impl AsyncFnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let app = Arc::clone(self);
        // The futures of the commands cannot move between threads.
        let wait = move || {
            Handle::current().block_on(async {
                let mut cluster = app.cluster.subscribe();
                tokio::select! {
                    biased;
                    _ = cluster.wait_for(|cluster| cluster.processes.has_no_answer) => Err(anyhow!(NO_ANSWER)),
                    result = read(&app) => result,
                }
            })
        };
        spawn_blocking(wait).await?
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

async fn audit(State(app): State<Arc<App>>, RawQuery(query): RawQuery) -> Response {
    let read = async |app: &App| posture::of_cluster(&app.reader.client, &app.operator, &Selection::default()).await;
    let table = app.read(read).await;
    app.page(|view| Some(pages::audit(view, &table, &fields(query)))).await
}

async fn homes(State(app): State<Arc<App>>) -> Response {
    let list = async |app: &App| {
        let api = Api::<NamespaceClaim>::all(app.reader.client.clone());
        crate::pages::all(async |page| api.list(&page).await).await
    };
    let claims = app.read(list).await;
    app.page(|view| Some(pages::homes(view, &claims))).await
}

async fn class(State(app): State<Arc<App>>, Path(Named { name }): Path<Named>) -> Response {
    app.page(|view| pages::class(view, &name)).await
}

async fn history(State(app): State<Arc<App>>, Path(Named { name }): Path<Named>) -> Response {
    app.first_list().await;
    let class = name.clone();
    let revisions = app.read(async move |app: &App| app.revisions(&class).await).await;
    app.page_now(|view| pages::history(view, &name, &revisions))
}

async fn namespace(State(app): State<Arc<App>>, Path(Named { name }): Path<Named>) -> Response {
    let asked = name.clone();
    let explanation =
        app.read(async move |app: &App| of_namespace(app.reader.clone(), &app.operator, &asked).await).await;
    app.page(|view| pages::namespace(view, &name, &explanation)).await
}

/// How far the pages can be trusted now.
#[allow(clippy::unused_async, reason = "axum takes only async functions")]
async fn pulse(State(app): State<Arc<App>>) -> &'static str {
    app.cluster.borrow().processes.trust().0
}

/// The fields of a query string.
fn fields(query: Option<String>) -> HashMap<String, String> {
    form_urlencoded::parse(query.unwrap_or_default().as_bytes()).into_owned().collect()
}
