//! Tests of the handshake with webhook replicas.

use std::{fs, sync::Arc};

use jiff::{SignedDuration, Timestamp};
use nsclass_certs::authority::Authority;
use nsclass_runtime::ServingPair;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::*;

#[test]
fn a22_the_replicas_of_a_service_are_the_endpoints_of_its_slices_ready_or_not() {
    let slice = serde_json::from_value(serde_json::json!({
        "addressType": "IPv4",
        "metadata": { "name": "hook-1" },
        "ports": [{ "port": 8443 }, { "name": "no number" }],
        "endpoints": [
            { "addresses": ["10.0.0.1", "10.0.0.2"], "conditions": { "ready": true } },
            { "addresses": ["10.0.0.3"], "conditions": { "ready": false } },
        ],
    }));
    let expected = [("10.0.0.1:8443", true), ("10.0.0.2:8443", true), ("10.0.0.3:8443", false)];
    assert_eq!(addresses(&slice.unwrap()), expected.map(|(address, is_ready)| (address.parse().unwrap(), is_ready)));
}

#[tokio::test]
async fn a22_a_handshake_shows_the_certificate_of_a_replica_and_fails_if_the_replica_does_not_respond() {
    let now = Timestamp::now();
    let hour = SignedDuration::from_hours(1);
    let made = Authority::make(now, hour).unwrap();
    let pair = Authority::read(&made.certificate, &made.key).unwrap().issue(&["hook.ops.svc".to_owned()], now, hour);
    let dir = tempfile::tempdir().unwrap();
    let pair = pair.unwrap();
    fs::write(dir.path().join("tls.crt"), pair.certificate).unwrap();
    fs::write(dir.path().join("tls.key"), pair.key).unwrap();
    let serving = Arc::new(ServingPair::default());
    serving.look(dir.path(), now);
    let acceptor = TlsAcceptor::from(Arc::new(serving.server_config().unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            drop(acceptor.accept(stream).await);
        }
    });
    let leaf = Fingerprint::of(serving.current().unwrap().leaf_der().unwrap());
    assert_eq!(served_by(address, "hook.ops.svc").await, Some(leaf));
    // A port that accepts connections but does not respond, and a closed one.
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    assert_eq!(served_by(silent.local_addr().unwrap(), "hook.ops.svc").await, None);
    let address = silent.local_addr().unwrap();
    drop(silent);
    assert_eq!(served_by(address, "hook.ops.svc").await, None);
}
