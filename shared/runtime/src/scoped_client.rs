//! Reads objects only in the namespaces that this instance manages (scope.md S30).
//!
//! The controller, the webhook and write-back reach a namespace through [`ScopedClient`], or name an [`Unscoped`]
//! reason for not doing so.

use k8s_openapi::{NamespaceResourceScope, api::core::v1::Namespace};
use kube::{
    Api, Client, Resource, ResourceExt,
    api::{GetParams, ListParams, ObjectList},
    core::{DynamicResourceScope, Request},
};
use nsclass_shared::scope::Verdict;
use serde::de::DeserializeOwned;

use super::ScopeHandle;

/// The outcome of a read. Only [`Scoped::InScope`] says anything about what exists.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Scoped<T> {
    /// The response of the API server.
    InScope(T),
    /// The namespace is not managed, so no request was sent.
    OutOfScope,
    /// The namespace is not in the snapshot, so no request was sent.
    Unknown,
}

impl<T> Scoped<T> {
    /// Converts the response, if there is one.
    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> Scoped<U> {
        match self {
            Self::InScope(response) => Scoped::InScope(convert(response)),
            Self::OutOfScope => Scoped::OutOfScope,
            Self::Unknown => Scoped::Unknown,
        }
    }
}

/// A client that checks the current scope before each read. Cluster-scoped objects are always in scope.
#[derive(Clone)]
pub struct ScopedClient {
    client: Client,
    scope: ScopeHandle,
    owner: Option<String>,
}

impl ScopedClient {
    /// Wraps a client.
    pub fn new(client: Client, scope: ScopeHandle) -> Self {
        Self { client, scope, owner: None }
    }

    /// A client for the objects that belong to one namespace. Those in other namespaces are read like its
    /// cluster-scoped ones: the reconcile has checked the scope of their owner, and must clean up after it is gone
    /// (class.md C26, C42).
    #[must_use]
    pub fn for_objects_of(self, owner: &str) -> Self {
        Self { owner: Some(owner.to_owned()), ..self }
    }

    /// The namespace of [`Self::for_objects_of`].
    pub fn owner(&self) -> Option<&str> {
        self.owner.as_deref()
    }

    /// Whether a namespace is in scope, from memory.
    pub fn verdict(&self, namespace: &str) -> Verdict {
        self.scope.verdict(namespace)
    }

    /// Whether a namespace is in scope, by reading it. This is for one that is not in the snapshot yet.
    ///
    /// # Errors
    /// The request failed, or the namespace does not exist.
    pub async fn live_verdict(&self, namespace: &str) -> kube::Result<Verdict> {
        let live = Api::<Namespace>::all(self.client.clone()).get_metadata(namespace).await?;
        Ok(self.scope.load().rule().judge(namespace, live.labels()))
    }

    /// Reads one object.
    ///
    /// # Errors
    /// The request failed, or the object does not exist.
    pub async fn get<K>(&self, namespace: &str, name: &str) -> kube::Result<Scoped<K>>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + DeserializeOwned,
    {
        let request = Request::new(K::url_path(&(), Some(namespace))).get(name, &GetParams::default());
        self.read(Some(namespace), request.map_err(kube::Error::BuildRequest)?).await
    }

    /// Lists the objects of one namespace, or of the whole cluster without those that are not in scope. A page can be
    /// empty although more follow.
    ///
    /// # Errors
    /// The request failed.
    pub async fn list<K>(
        &self,
        kind: &K::DynamicType,
        namespace: Option<&str>,
        params: &ListParams,
    ) -> kube::Result<Scoped<ObjectList<K>>>
    where
        K: Resource + Clone + DeserializeOwned,
    {
        let request = Request::new(K::url_path(kind, namespace)).list(params).map_err(kube::Error::BuildRequest)?;
        let mut listed = self.read::<ObjectList<K>>(namespace, request).await?;
        // The list of one namespace stays whole. Otherwise a change of scope during the request would make it look
        // empty.
        if let (Scoped::InScope(list), None) = (&mut listed, namespace) {
            let scope = self.scope.load();
            list.items.retain(|object| {
                object.meta().namespace.as_ref().is_none_or(|name| scope.verdict(name) == Verdict::InScope)
            });
        }
        Ok(listed)
    }

    /// Sends a prepared read of an object in this namespace, or of a cluster-scoped one.
    ///
    /// # Errors
    /// As [`Self::get`].
    pub async fn read<T: DeserializeOwned>(
        &self,
        namespace: Option<&str>,
        request: http::Request<Vec<u8>>,
    ) -> kube::Result<Scoped<T>> {
        let namespace = namespace.filter(|namespace| self.owner.as_ref().is_none_or(|owner| owner == namespace));
        match namespace.map_or(Verdict::InScope, |namespace| self.verdict(namespace)) {
            Verdict::InScope => self.client.request(request).await.map(Scoped::InScope),
            Verdict::OutOfScope => Ok(Scoped::OutOfScope),
            Verdict::Unknown => Ok(Scoped::Unknown),
        }
    }
}

/// Why requests for a namespace do not go through [`ScopedClient`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unscoped {
    /// The operator's own namespace is always in scope (scope.md S04).
    OwnNamespace,
    /// A class can copy from any namespace that its author can read (class.md C65).
    SourceOfCopy,
    /// The Lease of another installation is in the namespace of that installation.
    OtherInstallation,
    /// [`super::watch_namespaced`] checks the scope for each event.
    FilteredWatch,
    /// The reconcile that decided on a write has checked the scope.
    Write,
}

impl Unscoped {
    /// The API of a kind in a namespace.
    pub fn api<K>(self, client: Client, namespace: &str) -> Api<K>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>,
    {
        self.log(namespace);
        Api::namespaced(client, namespace)
    }

    /// [`Self::api`] for a kind from discovery.
    pub fn api_with<K>(self, client: Client, namespace: &str, kind: &K::DynamicType) -> Api<K>
    where
        K: Resource<Scope = DynamicResourceScope>,
    {
        self.log(namespace);
        Api::namespaced_with(client, namespace, kind)
    }

    fn log(self, namespace: &str) {
        tracing::trace!(namespace, reason = ?self, "using a namespace without a scope check");
    }
}
