//! The access data of each `GitProvider`, with the credentials from its Secret. Secrets are read again periodically.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use nsclass_runtime::{Scoped, ScopedClient};
use nsclass_shared::{api::GitProvider, config::Config, text::shell_word};
use tokio::time::{Instant, timeout};

use crate::{
    branch::BranchRemote,
    change::Remote,
    git::SigningKey,
    spec::{
        credentials::Credentials,
        failure::Failure,
        fault::{Fault, Reason},
        message::MessageTemplate,
        person::Person,
        url::{RepositoryUrl, Transport},
        world::Name,
    },
};

/// How long the contents of a Secret are cached.
const TTL: Duration = Duration::from_secs(15);
/// The deadline for reading a Secret.
const TIMEOUT: Duration = Duration::from_secs(5);
/// How many Secrets are read at the same time.
const MAX_CONCURRENT_READS: usize = 8;

/// The cached access data of each provider.
#[derive(Default)]
pub(super) struct Remotes(HashMap<Name, Cached>);

struct Cached {
    uid: Option<String>,
    generation: Option<i64>,
    remote: Result<BranchRemote, Fault>,
    /// Of its signing key.
    fingerprint: Option<String>,
    until: Instant,
}

impl Remotes {
    /// Reads the Secrets of new and changed providers, and of those whose cache entry has expired. Removes all other
    /// providers.
    pub(super) async fn refresh(&mut self, client: &ScopedClient, providers: &[Arc<GitProvider>], config: &Config) {
        let names: HashSet<Name> = providers.iter().map(name).collect();
        self.0.retain(|name, _| names.contains(name));

        let now = Instant::now();
        let is_fresh = |provider: &Arc<GitProvider>| {
            let is_current = |cached: &Cached| {
                cached.uid == provider.uid() && cached.generation == provider.metadata.generation && now < cached.until
            };
            self.0.get(&name(provider)).is_some_and(is_current)
        };
        let due_providers: Vec<_> = providers.iter().filter(|provider| !is_fresh(provider)).cloned().collect();

        let reads = stream::iter(due_providers).map(|provider| {
            let client = client.clone();
            async move {
                let data =
                    timeout(TIMEOUT, secret(&client, &provider, config)).await.unwrap_or(Err(ReadError::NoAnswer));
                (provider, data)
            }
        });
        let results: Vec<_> = reads.buffer_unordered(MAX_CONCURRENT_READS).collect().await;

        for (provider, data) in results {
            let usable = match data {
                Ok(data) => self.usable(&provider, data.as_ref(), config).await,
                Err(ReadError::Missing(fault)) => Err(fault),
                // Keep the cached Secret if the API server cannot be reached.
                Err(ReadError::NoAnswer) => continue,
                Err(ReadError::OutOfScope) => {
                    self.0.remove(&name(&provider));
                    continue;
                }
            };

            let uid = provider.uid();
            let generation = provider.metadata.generation;
            let fingerprint = usable.as_ref().ok().and_then(|(_, fingerprint)| fingerprint.clone());
            let remote = usable.map(|(remote, _)| remote);
            self.0.insert(name(&provider), Cached { uid, generation, remote, fingerprint, until: now + TTL });
        }
    }

    /// The access data and the fingerprint of its key, unless that cannot sign. Each key is tried once.
    async fn usable(
        &self,
        provider: &Arc<GitProvider>,
        data: Option<&BTreeMap<String, Vec<u8>>>,
        config: &Config,
    ) -> Result<(BranchRemote, Option<String>), Fault> {
        let remote = remote(provider, data, config.writeback.allow_local)?;
        let Some(key) = &remote.signing_key else { return Ok((remote, None)) };

        if let Some(cached) = self.0.get(&name(provider))
            && cached.remote.as_ref().is_ok_and(|remote| remote.signing_key.as_ref() == Some(key))
        {
            return Ok((remote, cached.fingerprint.clone()));
        }

        let fingerprint = key.try_out(&config.writeback.directory).await.map_err(|error| {
            let why = if error.failure == Failure::ProgramMissing {
                format!("a program is missing: {}", error.detail)
            } else {
                error.detail
            };
            invalid(provider, format!("its key {} cannot sign commits: {why}", SigningKey::NAME))
        })?;
        Ok((remote, Some(fingerprint)))
    }

    /// Whether the Secret of a provider has a signing key, and its fingerprint. `None` if the Secret has not been read
    /// yet.
    #[allow(clippy::option_option, reason = "unknown, absent and present are three answers")]
    pub(super) fn fingerprint(&self, provider: &Name) -> Option<Option<&str>> {
        self.0.get(provider).map(|cached| cached.fingerprint.as_deref())
    }

    /// The providers whose Secret is missing or invalid.
    pub(super) fn invalid_secrets(&self) -> BTreeMap<Name, Fault> {
        let faults =
            self.0.iter().filter_map(|(name, cached)| Some((name.clone(), cached.remote.as_ref().err()?.clone())));
        faults.filter(|(_, fault)| fault.reason == Reason::SecretInvalid).collect()
    }

    /// The access data of a provider, if it is valid, for a branch with this base.
    pub(super) fn of(&self, provider: &Name, base: Option<&str>) -> Option<BranchRemote> {
        Some(BranchRemote { base: base.map(Arc::from), ..self.0.get(provider)?.remote.clone().ok()? })
    }
}

/// Why a Secret could not be read.
enum ReadError {
    Missing(Fault),
    NoAnswer,
    /// The namespace left the scope after this reconcile began.
    OutOfScope,
}

/// Reads the Secret of a provider, or returns `None` if it has none.
async fn secret(
    client: &ScopedClient,
    provider: &GitProvider,
    config: &Config,
) -> Result<Option<BTreeMap<String, Vec<u8>>>, ReadError> {
    let Some(reference) = &provider.spec.secret_ref else { return Ok(None) };
    match client.get::<Secret>(&provider.namespace().unwrap_or_default(), &reference.name).await {
        Ok(Scoped::OutOfScope | Scoped::Unknown) => Err(ReadError::OutOfScope),
        Ok(Scoped::InScope(secret)) => {
            Ok(Some(secret.data.unwrap_or_default().into_iter().map(|(key, value)| (key, value.0)).collect()))
        }
        Err(kube::Error::Api(status)) if status.code == 404 => Err(ReadError::Missing(fault(
            format!("Secret {} does not exist in this namespace", reference.name),
            "create the Secret, or correct the name",
        ))),
        Err(kube::Error::Api(status)) if status.code == 403 => Err(ReadError::Missing(fault(
            format!("the operator may not read Secret {}", reference.name),
            &how_to_allow(&provider.namespace().unwrap_or_default(), &reference.name, config),
        ))),
        Err(error) => {
            tracing::warn!(secret = reference.name, %error, "could not read the Secret of a GitProvider; still using its last known contents");
            Err(ReadError::NoAnswer)
        }
    }
}

/// The chart names the account of write-back like the Service of the webhook.
fn how_to_allow(namespace: &str, secret: &str, Config { operator_namespace, certificates, .. }: &Config) -> String {
    let prefix = certificates.service.strip_suffix("-webhook").unwrap_or("nsclass");
    let role = shell_word(&format!("nsclass-writeback-{secret}"));
    let secret = shell_word(secret);
    format!(
        "to let the writer get this Secret, run: kubectl create role {role} -n {namespace} --verb get --resource secrets \
         --resource-name {secret} && kubectl create rolebinding {role} -n {namespace} --role {role} --serviceaccount {operator_namespace}:{prefix}-writeback"
    )
}

/// Builds the access data. For an invalid provider this fails; its status gets the reason from the rules for providers.
fn remote(
    provider: &GitProvider,
    data: Option<&BTreeMap<String, Vec<u8>>>,
    allow_local: bool,
) -> Result<BranchRemote, Fault> {
    let spec = &provider.spec;
    let url = RepositoryUrl::parse(&spec.url, allow_local)?;
    let message = spec.commit.message.as_deref().map(MessageTemplate::parse).transpose()?;

    let credentials = Credentials::read(url.transport, data).map_err(|error| invalid(provider, error))?;
    let is_anonymous = url.transport == Transport::Https && credentials.secrets().next().is_none();
    // Flux and Argo CD name these keys alike.
    if is_anonymous && data.is_some_and(|data| data.keys().any(|key| key.starts_with("githubApp"))) {
        return Err(invalid(
            provider,
            "the keys of a GitHub App are not supported; let another tool renew a token of that App in the key token",
        ));
    }
    let signing_key = data.map_or(Ok(None), SigningKey::read).map_err(|error| invalid(provider, error))?;

    let remote = Remote {
        url,
        credentials,
        creates_branches: spec.create_branches,
        window: spec.commit.window.0,
        committer: Person::new(&spec.commit.name, &spec.commit.email),
        message,
    };
    Ok(BranchRemote { remote, base: None, push_options: spec.push_options.clone(), signing_key })
}

fn invalid(provider: &GitProvider, why: impl std::fmt::Display) -> Fault {
    let secret =
        provider.spec.secret_ref.as_ref().map_or_else(String::new, |secret| format!("Secret {}: ", secret.name));
    fault(format!("{secret}{why}"), "correct the Secret; the operator reads it again within seconds")
}

fn fault(what: String, remedy: &str) -> Fault {
    Fault::new(Reason::SecretInvalid, "spec.secretRef", what, remedy)
}

fn name(provider: &Arc<GitProvider>) -> Name {
    Name { namespace: provider.namespace().unwrap_or_default(), name: provider.name_any() }
}
