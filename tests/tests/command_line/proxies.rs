//! The three kinds of proxy that kubectl supports. Each wants a password, and leads only to the API server.

use std::{net::Ipv4Addr, sync::Arc};

use anyhow::{Result, ensure};
use nsclass_testkit::{Operator, says};
use rustls::{
    ServerConfig,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
};
use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader, copy_bidirectional},
    net::{TcpListener, TcpStream},
};
use tokio_rustls::TlsAcceptor;

use super::{Terminal, credentials::COMMAND};

async fn tunnel(client: impl AsyncRead + AsyncWrite + Unpin, mut server: TcpStream) -> Result<()> {
    let (mut client, mut head) = (BufReader::new(client), String::new());
    while client.read_line(&mut head).await? > 2 {}
    says(&head, &["CONNECT api.invalid:443", "Basic dXNlcjpwQHNz"])?;
    client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
    copy_bidirectional(&mut client, &mut server).await?;
    Ok(())
}

async fn socks(mut client: TcpStream, mut server: TcpStream) -> Result<()> {
    // The method, the password and the target, as in RFC 1928 and RFC 1929.
    let steps: [(&[u8], &[u8]); 3] = [
        (&[5, 1, 2], &[5, 2]),
        (b"\x01\x04user\x04p@ss", &[1, 0]),
        (b"\x05\x01\x00\x03\x0bapi.invalid\x01\xbb", &[5, 0, 0, 1, 127, 0, 0, 1, 0, 0]),
    ];
    for (expected, answer) in steps {
        let mut request = vec![0; expected.len()];
        client.read_exact(&mut request).await?;
        ensure!(request == expected, "{request:?}");
        client.write_all(answer).await?;
    }
    copy_bidirectional(&mut client, &mut server).await?;
    Ok(())
}

/// Serves until the test ends, and returns the URL. For TLS, it has the certificate of the API server.
async fn start(terminal: &Terminal, scheme: &'static str) -> Result<String> {
    let pki = terminal.cp.dir().join("pki");
    let tls = ServerConfig::builder_with_provider(nsclass_runtime::tls_provider().into())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(
            vec![CertificateDer::from_pem_file(pki.join("serving.crt"))?],
            PrivateKeyDer::from_pem_file(pki.join("serving.key"))?,
        )?;
    let (tls, server) = (TlsAcceptor::from(Arc::new(tls)), terminal.cp.url().replace("https://", ""));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let url = format!("{scheme}://user:p%40ss@{}", listener.local_addr()?);
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (tls, server) = (tls.clone(), TcpStream::connect(server.clone()));
            tokio::spawn(async move {
                match scheme {
                    "http" => tunnel(client, server.await?).await,
                    "https" => tunnel(tls.accept(client).await?, server.await?).await,
                    _ => socks(client, server.await?).await,
                }
            });
        }
    });
    Ok(url)
}

#[tokio::test]
async fn c82_the_tool_and_the_controller_work_through_a_proxy() -> Result<()> {
    let terminal = Terminal::open("proxy").await?;
    for scheme in ["http", "https", "socks5"] {
        let proxy = start(&terminal, scheme).await?;
        let mut cluster = json!({ "server": "https://api.invalid", "tls-server-name": "127.0.0.1" });
        terminal.kubeconfig(&cluster, None)?;
        terminal.nsclass(COMMAND).env("HTTPS_PROXY", &proxy).env("NO_PROXY", "127.0.0.1,").exits_with(0).await?;
        cluster["proxy-url"] = json!(proxy);
        let config = "{ instance: proxied, operatorNamespace: kube-public, scope: { namespaces: [none] } }";
        Operator::start_with(terminal.kubeconfig(&cluster, None)?, config, &[]).await?;
    }
    Ok(())
}
