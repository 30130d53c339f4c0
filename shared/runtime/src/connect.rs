//! Connects to the API server and checks its version.

mod exec;
mod kubeconfig;
mod proxy;
mod tls;
mod token_file;
mod transport;

use anyhow::{Context, bail};
use kube::Client;

pub use kubeconfig::{ClusterChoice, FoundCluster};
pub use transport::{tcp, transport};

/// The oldest supported minor version of Kubernetes 1.
const OLDEST_MINOR: u32 = 33;
/// The longest duration of a watch request, in seconds. A silently dropped connection is noticed soon after that.
/// The next request can get a dropped connection too, so a change can arrive about 90 seconds late.
pub const WATCH_SECONDS: u32 = 60;
/// The error if a client cannot be created.
pub(crate) const UNUSABLE: &str = "the address or credentials of the cluster are invalid";

/// Creates a client without retries, which are left to the caller. `agent` is the name of the process for the user
/// agent.
///
/// # Errors
/// When there is no cluster, or when it does not respond or is too old.
pub async fn connect(agent: &str) -> anyhow::Result<Client> {
    let FoundCluster { config, source, .. } = ClusterChoice::default().find(agent).await?;
    let client = client_of(config).with_context(|| format!("cannot use {source}"))?;
    ensure_supported(&client).await?;
    Ok(client)
}

/// Creates a client with our layers, and sends no request.
///
/// # Errors
/// When the address or the credentials are invalid.
pub fn client_of(config: kube::Config) -> anyhow::Result<Client> {
    Ok(Client::new(transport(&config, tcp())?, config.default_namespace))
}

/// The settings that [`connect`] uses, for clients with further layers.
///
/// # Errors
/// When there is no cluster.
pub async fn cluster(agent: &str) -> anyhow::Result<kube::Config> {
    Ok(ClusterChoice::default().find(agent).await?.config)
}

/// Checks the version of the API server.
///
/// # Errors
/// When it is too old or does not respond.
pub async fn ensure_supported(client: &Client) -> anyhow::Result<()> {
    let version = client.apiserver_version().await.context("cannot read the version of Kubernetes")?;
    if !is_new_enough(&version.major, &version.minor) {
        bail!(
            "the API server has version {}.{}, but 1.{OLDEST_MINOR} or later is required",
            version.major,
            version.minor
        );
    }
    Ok(())
}

/// Some providers append a character to the minor version, such as `33+`.
fn is_new_enough(major: &str, minor: &str) -> bool {
    let number = |text: &str| text.trim_end_matches(|c: char| !c.is_ascii_digit()).parse::<u32>().unwrap_or(0);
    (number(major), number(minor)) >= (1, OLDEST_MINOR)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_failed_connection_names_the_address_and_the_cause() {
        let address = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let client = client_of(kube::Config::new(format!("http://{address}").parse().unwrap())).unwrap();
        let error = client.apiserver_version().await.unwrap_err();
        for text in [error.to_string(), crate::sentence(&error)] {
            assert!(
                text.contains(&format!("cannot connect to {address}")) && text.matches("refused").count() == 1,
                "{text}"
            );
        }
    }

    #[test]
    fn an_api_server_older_than_1_33_is_refused() {
        for (major, minor, is_enough) in [
            ("1", "33", true),
            ("1", "36+", true),
            ("2", "0", true),
            ("1", "32", false),
            ("1", "9", false),
            ("", "", false),
        ] {
            assert_eq!(is_new_enough(major, minor), is_enough, "{major}.{minor}");
        }
    }
}
