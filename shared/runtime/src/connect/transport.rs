//! The layers between a client and its sockets: credentials, timeouts, TLS and the proxy.

use std::{sync::Arc, time::Instant};

use anyhow::{Context, Result, bail};
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use http::{HeaderValue, Request, Response, StatusCode, Uri, header::AUTHORIZATION};
use http_body_util::combinators::UnsyncBoxBody;
use hyper::rt::{Read, Write};
use hyper_timeout::TimeoutConnector;
use hyper_util::{
    client::{
        legacy::{
            self, Client,
            connect::{
                Connection, HttpConnector,
                proxy::{SocksV5, Tunnel},
            },
        },
        proxy::matcher::Matcher,
    },
    rt::TokioExecutor,
};
use kube::{
    Config,
    client::{Body, ConfigExt},
    config::ExecConfig,
};
use tokio::task::spawn_blocking;
use tower::{
    BoxError, Service, ServiceBuilder, ServiceExt,
    util::{BoxCloneSyncService, BoxService},
};

use super::{UNUSABLE, exec, tls, token_file::TokenFile};
use crate::{retry_after::KeepRetryAfter, sentence, trim::TrimAnswers};

type Transport = BoxService<Request<Body>, Response<UnsyncBoxBody<Bytes, BoxError>>, BoxError>;
type Connector<S> = BoxCloneSyncService<Uri, S, BoxError>;

/// The error of the HTTP client says only `client error (Connect)`.
#[derive(Debug, thiserror::Error)]
#[error("cannot connect to {server}: {}", sentence(error))]
struct NotConnected {
    server: Arc<str>,
    #[source]
    error: legacy::Error,
}

/// Opens plain sockets, for [`transport`].
pub fn tcp() -> HttpConnector {
    let mut tcp = HttpConnector::new();
    // Allow https URLs. An outer connector adds TLS.
    tcp.enforce_http(false);
    tcp
}

/// The service of a client that opens its sockets with `tcp`.
///
/// # Errors
/// When the address, the proxy or the credentials are invalid.
pub fn transport<C>(config: &Config, tcp: C) -> Result<Transport>
where
    C: Service<Uri, Future: Send, Error: Into<BoxError>> + Clone + Send + Sync + 'static,
    C::Response: Connection + Read + Write + Send + Unpin,
{
    let mut config = config.clone();
    let plugin = take_plugin(&mut config)?;
    let token_file = take_token_file(&mut config)?;

    let sockets = through_proxy(&config, Connector::new(tcp.map_err(Into::into)))?;
    let mut connector = TimeoutConnector::new(tls::over(&config, sockets).context(UNUSABLE)?);
    connector.set_connect_timeout(config.connect_timeout);
    connector.set_read_timeout(config.read_timeout);
    connector.set_write_timeout(config.write_timeout);
    // Otherwise the time that a connection has been idle in the pool counts for the next request.
    connector.set_reset_reader_on_write(true);
    let http = Client::builder(TokioExecutor::new()).build::<_, Body>(connector);

    // Not the whole URL, which can have a password.
    let port = config.cluster_url.port().map(|port| format!(":{port}")).unwrap_or_default();
    let server: Arc<str> = format!("{}{port}", config.cluster_url.host().unwrap_or_default()).into();

    let send = move |mut request: Request<Body>| {
        let http = http.clone();
        let plugin = plugin.clone();
        let token = token_file.as_ref().map(|file| file.token(Instant::now()));
        let server = server.clone();
        let explain = move |error: legacy::Error| -> BoxError {
            if error.is_connect() { Box::new(NotConnected { server, error }) } else { error.into() }
        };
        async move {
            if let Some(token) = &token {
                authorize(&mut request, token)?;
            }
            let Some(plugin) = plugin else { return http.request(request).await.map_err(explain) };

            let plugin_to_run = plugin.clone();
            let credential = spawn_blocking(move || exec::credential(&plugin_to_run)).await??;
            let token = credential.token.unwrap_or_default();
            authorize(&mut request, &token)?;

            let response = http.request(request).await.map_err(explain)?;
            if response.status() == StatusCode::UNAUTHORIZED {
                spawn_blocking(move || exec::renew(&plugin, &token)).await?;
            }
            Ok(response)
        }
    };

    let service = ServiceBuilder::new()
        .layer(TrimAnswers)
        .layer(KeepRetryAfter)
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer().context(UNUSABLE)?)
        .layer(config.extra_headers_layer().context(UNUSABLE)?)
        .service_fn(send);
    Ok(BoxService::new(service))
}

fn authorize(request: &mut Request<Body>, token: &str) -> Result<(), BoxError> {
    let mut authorization = HeaderValue::try_from(format!("Bearer {token}"))?;
    authorization.set_sensitive(true);
    request.headers_mut().insert(AUTHORIZATION, authorization);
    Ok(())
}

/// Takes the token file out of `config`, unless kube prefers another credential to it.
fn take_token_file(config: &mut Config) -> Result<Option<Arc<TokenFile>>> {
    let user = &mut config.auth_info;
    if user.token.is_some() || user.password.is_some() || user.auth_provider.is_some() {
        return Ok(None);
    }
    user.token_file.take().map(|path| TokenFile::open(path.into()).map(Arc::new)).transpose()
}

/// Runs the credential plugin, and puts its certificate into `config`. Returns the plugin if it gives tokens.
fn take_plugin(config: &mut Config) -> Result<Option<ExecConfig>> {
    let user = &mut config.auth_info;
    let Some(plugin) = user.exec.take() else { return Ok(None) };
    if user.token.is_some() || user.token_file.is_some() {
        return Ok(None);
    }

    let credential = exec::credential(&plugin)?;
    if let Some((certificate, key)) = credential.client_certificate_data.zip(credential.client_key_data) {
        user.client_certificate_data = Some(STANDARD.encode(certificate));
        user.client_key_data = Some(STANDARD.encode(key).into());
    }
    Ok(credential.token.is_some().then_some(plugin))
}

fn through_proxy<S>(
    config: &Config,
    tcp: Connector<S>,
) -> Result<Connector<impl Connection + Read + Write + Send + Unpin + use<S>>>
where
    S: Connection + Read + Write + Send + Unpin + 'static,
{
    const SCHEMES: &str = "the URL of the proxy must begin with http://, https:// or socks5://";
    let parse =
        |url: &Uri| Matcher::builder().all(url.to_string()).build().intercept(&config.cluster_url).context(SCHEMES);
    let proxy = config.proxy_url.as_ref().map(parse).transpose()?;

    // As with kubectl, a proxy with TLS needs a certificate that the kubeconfig trusts.
    let mut proxy_config = config.clone();
    proxy_config.tls_server_name = None;
    let first_hop = tls::over(&proxy_config, tcp).context(UNUSABLE)?;

    let Some(proxy) = proxy else {
        let default_port = if config.cluster_url.scheme_str() == Some("http") { 80 } else { 443 };
        let server = without_tls(&config.cluster_url, default_port)?;
        return Ok(Connector::new(first_hop.map_request(move |_: Uri| server.clone())));
    };

    Ok(match proxy.uri().scheme_str() {
        Some("http" | "https") => {
            let mut tunnel = Tunnel::new(proxy.uri().clone(), first_hop);
            if let Some(authorization) = proxy.basic_auth() {
                tunnel = tunnel.with_auth(authorization.clone());
            }
            Connector::new(tunnel.map_err(BoxError::from))
        }
        Some("socks5" | "socks5h") => {
            let mut socks = SocksV5::new(without_tls(proxy.uri(), 1080)?, first_hop);
            if let Some((user, password)) = proxy.raw_auth() {
                socks = socks.with_auth(user.to_owned(), password.to_owned());
            }
            Connector::new(socks.map_err(|error| BoxError::from(error.to_string())))
        }
        _ => bail!(SCHEMES),
    })
}

/// The same host and port, for a plain socket.
fn without_tls(url: &Uri, default_port: u16) -> Result<Uri> {
    Ok(format!("http://{}:{}", url.host().context(UNUSABLE)?, url.port_u16().unwrap_or(default_port)).parse()?)
}
