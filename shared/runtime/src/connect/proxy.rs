//! Decides from the environment whether to use a proxy, as kubectl does. kube ignores `HTTP_PROXY`, and reads
//! `NO_PROXY` only with its own proxy features.

use std::net::IpAddr;

use anyhow::{Context, Result};
use http::Uri;
use hyper_util::client::proxy::matcher::Matcher;

/// The proxy for an API server. Loopback never has one.
pub(super) fn for_server(server: &Uri, env: impl Fn(&str) -> Option<String>) -> Result<Option<Uri>> {
    let variable =
        |name: &str| [env(name), env(&name.to_lowercase())].into_iter().flatten().find(|value| !value.is_empty());
    let (name, port) = if server.scheme_str() == Some("http") { ("HTTP_PROXY", 80) } else { ("HTTPS_PROXY", 443) };
    let Some(proxy) = variable(name) else { return Ok(None) };
    let exempt = variable("NO_PROXY").unwrap_or_default();
    let port = format!(":{}", server.port_u16().unwrap_or(port));
    // The matcher knows neither ports nor `*.`, and takes `*` only for names.
    let exempt = exempt.split(',').map(str::trim).map(|entry| match entry {
        "*" => "*,0.0.0.0/0,::/0",
        _ if entry.parse::<IpAddr>().is_ok() => entry,
        _ => entry.strip_suffix(&port).unwrap_or(entry).trim_matches(['*', '[', ']']),
    });
    let exempt = exempt.chain(["localhost,127.0.0.0/8,::1"]).collect::<Vec<_>>().join(",");
    let is_used = Matcher::builder().all("any").no(exempt).build().intercept(server).is_some();
    if !is_used {
        return Ok(None);
    }
    let url: Uri = proxy.parse().with_context(|| format!("{name} is not a valid URL"))?;
    Ok(Some(url))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c82_no_proxy_is_compared_with_the_server() {
        for (server, exempt, is_used) in [
            ("api.example.com", "", true),
            ("api.example.com", "proxy.example", true),
            ("api.example.com", "ample.com", true),
            ("api.example.com", "other, example.com,", false),
            ("api.example.com", "*.example.com", false),
            ("api.example.com:6443", "api.example.com:6443", false),
            ("api.example.com:6443", "api.example.com:443", true),
            ("192.0.2.7", "192.0.2.0/24", false),
            ("192.0.2.7", "*", false),
            ("[2001:db8::1]", "[2001:db8::1]:443", false),
            ("127.0.0.1:6443", "", false),
            ("[::1]", "", false),
            ("localhost", "", false),
        ] {
            let env = |name: &str| match name {
                "https_proxy" => Some("proxy.example:3128".to_owned()),
                "NO_PROXY" => Some(exempt.to_owned()),
                _ => None,
            };
            let proxy = for_server(&format!("https://{server}").parse().unwrap(), env).unwrap();
            assert_eq!(proxy.is_some(), is_used, "{server} with NO_PROXY={exempt}");
        }
    }
}
