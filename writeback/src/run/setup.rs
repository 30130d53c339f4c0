//! Creates the state of write-back from the configuration.

use std::{fs, sync::Arc};

use anyhow::Context as _;
use arc_swap::ArcSwap;
use nsclass_manifests::{
    kinds::{KindTable, Scope as FolderScope},
    limits::Limits,
    overlay::Kustomize,
};
use nsclass_runtime::{Listed, ScopedClient, ServedKinds, ServingPair, Supervisor};
use nsclass_shared::{
    config::{AuditConfig, WritebackConfig},
    kinds::Scope,
};
use tokio_util::sync::CancellationToken;

use crate::{
    author::{Audit, Receiver, serve},
    branch::{Settings, Workers, seal::Sealer},
    git::Budget,
    metrics::WritebackMetrics,
    reconcile::{parts::WriteBack, process::Process},
    report::latest::LatestReports,
    store::Store,
};

/// The maximum size of the objects in one commit, in bytes.
const WINDOW_BYTES: usize = 16 << 20;
/// The maximum size of pending changes for one branch, in bytes. If there are more, they are dropped, and all objects
/// are listed again.
const PENDING_BYTES: usize = 64 << 20;

/// Creates the state, and starts the endpoint for the audit webhook if it is configured.
///
/// # Errors
/// If the port for the audit webhook cannot be opened, or its token cannot be read.
pub(crate) async fn set_up(
    process: Process,
    tasks: &mut Supervisor,
    shutdown: &CancellationToken,
) -> anyhow::Result<Arc<WriteBack>> {
    let config = (process.settings)().config.writeback.clone();
    let metrics = WritebackMetrics::new(&process.registry)?;
    let audit = match &config.audit {
        Some(audit) => Some(listen(audit, &process, &metrics, tasks, shutdown).await?),
        None => None,
    };

    let reports = Arc::new(LatestReports::default());
    let folder_kinds = Arc::new(ArcSwap::from_pointee(KindTable::builtin()));
    tasks.spawn("discovery", {
        let kinds = process.kinds.clone();
        let folder_kinds = folder_kinds.clone();
        let reports = reports.clone();
        let on_listed = move |listed: Listed| {
            if listed == Listed::Changed {
                folder_kinds.store(Arc::new(table(&kinds)));
                reports.touch();
            }
        };
        process.kinds.clone().follow(on_listed, shutdown.clone())
    });

    let operator_config = &(process.settings)().config;
    let store =
        Arc::new(Store::new(process.client.clone(), &operator_config.operator_namespace, &operator_config.instance));
    let client = ScopedClient::new(process.client.clone(), process.scope.handle().clone());
    let workers =
        Workers::new(settings(&process, &config, audit, reports.clone(), folder_kinds, metrics), Some((store, client)));
    Ok(Arc::new(WriteBack::new(process, reports, workers)?))
}

fn settings(
    process: &Process,
    config: &WritebackConfig,
    audit: Option<Arc<Audit>>,
    reports: Arc<LatestReports>,
    folder_kinds: Arc<ArcSwap<KindTable>>,
    metrics: WritebackMetrics,
) -> Settings {
    Settings {
        program: "git".into(),
        kustomize: Arc::new(Kustomize::new("kustomize", &config.directory)),
        directory: config.directory.clone(),
        budget: Budget { repository: config.repository_bytes(), ..Budget::default() },
        limits: Limits::default(),
        poll: config.poll(),
        window_bytes: WINDOW_BYTES,
        pending_bytes: PENDING_BYTES,
        audit,
        sealer: Sealer::new("sops".into(), &config.encrypt_to),
        leadership: process.leadership.clone(),
        kinds: Arc::new(move || folder_kinds.load_full()),
        reports,
        metrics,
    }
}

/// What the API server serves, for the folder engine.
fn table(kinds: &ServedKinds) -> KindTable {
    let mut table = KindTable::default();
    for (resource, scope) in kinds.all() {
        let scope = if scope == Scope::Namespaced { FolderScope::Namespaced } else { FolderScope::Cluster };
        table.insert_if_unknown(&resource.group, &resource.kind, &resource.plural, scope);
    }
    table.ready(true)
}

/// Starts the endpoint for the API server's audit webhook.
async fn listen(
    config: &AuditConfig,
    process: &Process,
    metrics: &WritebackMetrics,
    tasks: &mut Supervisor,
    shutdown: &CancellationToken,
) -> anyhow::Result<Arc<Audit>> {
    let listener = nsclass_runtime::listen(config.address)
        .await
        .with_context(|| format!("writeback.audit.address: cannot listen on {}", config.address))?;

    let token = fs::read_to_string(&config.token_file)
        .with_context(|| format!("writeback.audit.tokenFile: cannot read {}", config.token_file.display()))?;
    let token = token.trim().to_owned();
    anyhow::ensure!(
        !token.is_empty(),
        "writeback.audit.tokenFile: {} is empty; write the token of the audit webhook into it",
        config.token_file.display()
    );

    let audit = Arc::new(Audit::new(std::time::Duration::from_secs(config.wait_seconds)));
    let pair = Arc::new(ServingPair::default());
    let tls = pair.server_config()?;
    tracing::info!(address = %listener.local_addr()?, "listening for the API server's audit webhook");
    let receiver =
        Arc::new(Receiver::new(audit.clone(), token, metrics.clone()).only_as_leader(process.leadership.clone()));
    tasks.spawn("certificate of the audit port", pair.follow(config.certificate_directory.clone(), shutdown.clone()));
    tasks.spawn("audit port", serve(listener, tls, receiver, shutdown.clone()));
    Ok(audit)
}
