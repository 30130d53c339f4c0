//! Smart HTTP over TLS, with users, counters and simulated faults.

use std::{
    net::{Ipv4Addr, SocketAddr},
    path::PathBuf,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};

use anyhow::Result;
use bytes::Bytes;
use http::{Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Full};
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use nsclass_shared::mutex::lock;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyUsagePurpose};
use rustls::{ServerConfig, pki_types::PrivateKeyDer};
use tokio::{
    net::TcpListener,
    sync::Notify,
    task::{JoinHandle, JoinSet},
};
use tokio_rustls::TlsAcceptor;

use super::{
    cgi::{self, Asked},
    origin::{NAME, Origin},
    rights::{Right, Rights},
};
use crate::key::new_key;

/// A simulated fault.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Fault {
    /// Nothing.
    #[default]
    None,
    /// It accepts a push and never answers.
    HangOnPush,
    /// It closes the connection before a push is complete.
    DieBeforePush,
    /// It accepts a push and closes the connection before it answers.
    DieAfterPush,
    /// It answers every request with a redirect.
    Redirect(String),
    /// It answers every request with an internal error.
    Broken,
}

/// The error message of a broken server, which must not appear in a status.
pub const BROKEN: &str = "the database of payroll does not answer\n";

/// A server for one [`Origin`]. It ends with this value.
#[derive(Debug)]
pub struct Https {
    address: SocketAddr,
    ca: String,
    state: Arc<State>,
    task: JoinHandle<()>,
}

#[derive(Debug)]
struct State {
    root: PathBuf,
    rights: Mutex<Rights>,
    fault: Mutex<Fault>,
    /// Notified when the fault changes, so that hanging requests continue.
    fault_changed: Notify,
    fetches: AtomicUsize,
    pushes: AtomicUsize,
    asks: AtomicUsize,
    shown: Mutex<Vec<String>>,
}

impl Https {
    /// Serves `origin` on loopback. No user has access yet.
    ///
    /// # Errors
    /// When no port is free.
    pub async fn start(origin: &Origin) -> Result<Self> {
        // Fails if a provider is installed already, which is fine.
        let _ = nsclass_runtime::tls_provider().install_default();
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let (config, ca) = tls()?;
        let state = Arc::new(State {
            root: origin.root().to_owned(),
            rights: Mutex::default(),
            fault: Mutex::default(),
            fault_changed: Notify::new(),
            fetches: AtomicUsize::new(0),
            pushes: AtomicUsize::new(0),
            asks: AtomicUsize::new(0),
            shown: Mutex::default(),
        });
        let task = tokio::spawn(serve(listener, TlsAcceptor::from(Arc::new(config)), state.clone()));
        Ok(Self { address, ca, state, task })
    }

    /// The repository's address.
    pub fn url(&self) -> String {
        format!("https://localhost:{}/{NAME}", self.address.port())
    }

    /// The CA of its certificate, in PEM.
    pub fn ca(&self) -> &str {
        &self.ca
    }

    /// Gives a user access.
    pub fn admit(&self, user: &str, password: &str, right: Right) {
        lock(&self.state.rights).basic(user, password, right);
    }

    /// Gives the holder of a bearer token access.
    pub fn admit_bearer(&self, token: &str, right: Right) {
        lock(&self.state.rights).bearer(token, right);
    }

    /// Simulates this fault from now on; hanging requests continue.
    pub fn fault(&self, fault: Fault) {
        *lock(&self.state.fault) = fault;
        self.state.fault_changed.notify_waiters();
    }

    /// How often objects were fetched.
    pub fn fetches(&self) -> usize {
        self.state.fetches.load(Ordering::SeqCst)
    }

    /// How often a push was started.
    pub fn pushes(&self) -> usize {
        self.state.pushes.load(Ordering::SeqCst)
    }

    /// The number of all requests.
    pub fn requests(&self) -> usize {
        self.state.asks.load(Ordering::SeqCst)
    }

    /// Every `Authorization` header that was received.
    pub fn shown(&self) -> Vec<String> {
        lock(&self.state.shown).clone()
    }
}

impl Drop for Https {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A certificate for `localhost`, and its CA.
fn tls() -> Result<(ServerConfig, String)> {
    let mut authority = CertificateParams::new(Vec::new())?;
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    authority.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
    let authority = CertifiedIssuer::self_signed(authority, new_key()?)?;
    let key = new_key()?;
    let names = ["localhost", "127.0.0.1"].map(str::to_owned);
    let certificate = CertificateParams::new(names)?.signed_by(&key, &authority)?;
    let private = PrivateKeyDer::Pkcs8(key.serialize_der().into());
    let config = ServerConfig::builder_with_provider(nsclass_runtime::tls_provider().into())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth();
    Ok((config.with_single_cert(vec![certificate.der().clone()], private)?, authority.pem()))
}

async fn serve(listener: TcpListener, acceptor: TlsAcceptor, state: Arc<State>) {
    // Connections end with this task.
    let mut open = JoinSet::new();
    loop {
        let Ok((stream, _)) = listener.accept().await else { return };
        let (acceptor, state) = (acceptor.clone(), state.clone());
        open.spawn(async move {
            let Ok(stream) = acceptor.accept(stream).await else { return };
            let service = service_fn(|request| {
                let state = state.clone();
                async move { state.answer(request).await }
            });
            // Some tests break connections on purpose.
            let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
        });
    }
}

/// Closes the connection without an answer.
#[derive(Debug, thiserror::Error)]
#[error("the server dies")]
struct ConnectionClosed;

impl State {
    async fn answer(&self, request: Request<Incoming>) -> Result<Response<Full<Bytes>>, ConnectionClosed> {
        self.asks.fetch_add(1, Ordering::SeqCst);
        let fault = lock(&self.fault).clone();
        let (parts, body) = request.into_parts();
        let path = parts.uri.path().to_owned();
        let query = parts.uri.query().unwrap_or_default().to_owned();
        let shown = parts.headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()).map(str::to_owned);
        if let Some(shown) = &shown {
            lock(&self.shown).push(shown.clone());
        }
        match &fault {
            Fault::Redirect(to) => {
                let location = format!("{to}{path}?{query}");
                return Ok(plain(StatusCode::MOVED_PERMANENTLY, Some((header::LOCATION, &location))));
            }
            Fault::Broken => {
                let mut answer = plain(StatusCode::INTERNAL_SERVER_ERROR, Some((header::CONTENT_TYPE, "text/plain")));
                *answer.body_mut() = Full::from(BROKEN);
                return Ok(answer);
            }
            _ => {}
        }
        let right = shown.and_then(|shown| lock(&self.rights).of(&shown));
        let is_push = path.ends_with("/git-receive-pack") || query.contains("service=git-receive-pack");
        match right {
            None => {
                return Ok(plain(StatusCode::UNAUTHORIZED, Some((header::WWW_AUTHENTICATE, "Basic realm=\"git\""))));
            }
            Some(Right::Read) if is_push => return Ok(plain(StatusCode::FORBIDDEN, None)),
            Some(_) => {}
        }
        let is_posted_push = path.ends_with("/git-receive-pack");
        if is_posted_push {
            self.pushes.fetch_add(1, Ordering::SeqCst);
        } else if path.ends_with("/git-upload-pack") {
            self.fetches.fetch_add(1, Ordering::SeqCst);
        }
        if is_posted_push && fault == Fault::DieBeforePush {
            return Err(ConnectionClosed);
        }
        let body = body.collect().await.map_err(|_| ConnectionClosed)?.to_bytes();
        if is_posted_push && fault == Fault::HangOnPush {
            self.fault_changed.notified().await;
            return Err(ConnectionClosed);
        }
        let asked = Asked { method: parts.method.to_string(), path, query, headers: parts.headers, body };
        let answer = cgi::answer(&self.root, asked).await.map_err(|_| ConnectionClosed)?;
        if is_posted_push && fault == Fault::DieAfterPush { Err(ConnectionClosed) } else { Ok(answer) }
    }
}

fn plain(status: StatusCode, header: Option<(header::HeaderName, &str)>) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::default());
    *response.status_mut() = status;
    if let Some((name, value)) = header
        && let Ok(value) = value.parse()
    {
        response.headers_mut().insert(name, value);
    }
    response
}
