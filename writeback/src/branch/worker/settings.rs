use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use nsclass_manifests::{identity::LiveId, kinds::KindTable, limits::Limits, overlay::Kustomize};
use nsclass_runtime::ScopedClient;
use tokio::sync::watch;

use crate::{
    author::Audit,
    branch::seal::Sealer,
    change::{Streamed, TargetKey},
    git::Budget,
    metrics::WritebackMetrics,
    report::{Leadership, Reports},
    store::Store,
};

/// The settings and services that all workers share.
pub struct Settings {
    /// The git program.
    pub program: PathBuf,
    /// The kustomize program, for overlays.
    pub kustomize: Arc<Kustomize>,
    /// The directory for local copies of repositories.
    pub directory: PathBuf,
    /// The limits for git.
    pub budget: Budget,
    /// The limits for folders.
    pub limits: Limits,
    /// How often a branch is fetched while there is nothing to write. Varies by 20 percent.
    pub poll: Duration,
    /// The maximum size of the changes in one commit, in bytes.
    pub window_bytes: usize,
    /// The maximum size of the pending changes of each worker, in bytes.
    pub pending_bytes: usize,
    /// The source of authors, if the audit webhook is configured.
    pub audit: Option<Arc<Audit>>,
    /// Encrypts Secrets. Without it, Secrets are refused.
    pub sealer: Option<Sealer>,
    /// Permits each push.
    pub leadership: Arc<dyn Leadership>,
    /// Returns the kinds that the API server serves.
    pub kinds: Arc<dyn Fn() -> Arc<KindTable> + Send + Sync>,
    /// Receives reports.
    pub reports: Arc<dyn Reports>,
    /// The metrics.
    pub metrics: WritebackMetrics,
}

/// What the rules of each target watch. A target is missing while that is not known.
pub(crate) type Watched = BTreeMap<TargetKey, Arc<BTreeSet<Streamed>>>;

/// What workers get from the cluster, besides their messages.
pub(crate) struct Cluster {
    pub(crate) store: Option<Arc<Store>>,
    pub(crate) client: Option<ScopedClient>,
    pub(crate) watched: watch::Receiver<Arc<Watched>>,
    /// The Secrets of all providers.
    pub(crate) credentials: watch::Receiver<Arc<HashSet<LiveId>>>,
}
