//! Reads the spec of a network policy. The API server, or the rules for values, have accepted it before.
//!
//! An unknown field is an error. If it were skipped, a typo in a selector would select everything.

use std::collections::BTreeSet;

use anyhow::{Context, Result, bail};
use ipnet::IpNet;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use nsclass_shared::class::check::value_rules::parse_range;
use serde::Deserialize;
use serde_json::Value;

use super::{
    policy::{Peer, Policy, Port, Protocol, Rule},
    selector::{Labels, Operator, Requirement, Selector},
};

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Spec {
    pod_selector: Option<SelectorSpec>,
    policy_types: Option<Vec<PolicyType>>,
    ingress: Option<Vec<IngressSpec>>,
    egress: Option<Vec<EgressSpec>>,
}

#[derive(Deserialize, PartialEq)]
enum PolicyType {
    Ingress,
    Egress,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct IngressSpec {
    from: Option<Vec<PeerSpec>>,
    ports: Option<Vec<PortSpec>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct EgressSpec {
    to: Option<Vec<PeerSpec>>,
    ports: Option<Vec<PortSpec>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct PeerSpec {
    namespace_selector: Option<SelectorSpec>,
    pod_selector: Option<SelectorSpec>,
    ip_block: Option<BlockSpec>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BlockSpec {
    cidr: String,
    except: Option<Vec<String>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct PortSpec {
    protocol: Option<Protocol>,
    port: Option<IntOrString>,
    end_port: Option<u16>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct SelectorSpec {
    match_labels: Option<Labels>,
    match_expressions: Option<Vec<ExpressionSpec>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ExpressionSpec {
    key: String,
    operator: Operator,
    values: Option<BTreeSet<String>>,
}

/// The policy with this spec in the namespace `home`.
pub(crate) fn parse(spec: &Value, home: &str) -> Result<Policy> {
    let spec: Spec = Option::deserialize(spec)?.unwrap_or_default();
    let ingress = parse_all(spec.ingress, |spec| rule(spec.from, spec.ports, home))?;
    let egress = parse_all(spec.egress, |spec| rule(spec.to, spec.ports, home))?;
    let types = match spec.policy_types {
        Some(types) if !types.is_empty() => types,
        _ if egress.is_empty() => vec![PolicyType::Ingress],
        _ => vec![PolicyType::Ingress, PolicyType::Egress],
    };
    Ok(Policy {
        pods: selector(spec.pod_selector.unwrap_or_default()),
        ingress: types.contains(&PolicyType::Ingress).then_some(ingress),
        egress: types.contains(&PolicyType::Egress).then_some(egress),
    })
}

fn parse_all<S, T>(specs: Option<Vec<S>>, parse: impl Fn(S) -> Result<T>) -> Result<Vec<T>> {
    specs.into_iter().flatten().map(parse).collect()
}

fn rule(peers: Option<Vec<PeerSpec>>, ports: Option<Vec<PortSpec>>, home: &str) -> Result<Rule> {
    let peers = parse_all(peers, |spec| peer(spec, home))?;
    let ports = parse_all(ports, port)?;
    Ok(Rule {
        peers: if peers.is_empty() { vec![Peer::Anyone] } else { peers },
        ports: if ports.is_empty() { vec![Port::All] } else { ports },
    })
}

fn peer(spec: PeerSpec, home: &str) -> Result<Peer> {
    match (spec.ip_block, spec.namespace_selector, spec.pod_selector) {
        (Some(block), None, None) => {
            let range = cidr(&block.cidr)?;
            let except = parse_all(block.except, |text| cidr(&text))?;
            Ok(Peer::Addresses { range, except })
        }
        (None, Some(namespaces), pods) => {
            Ok(Peer::Pods { namespaces: selector(namespaces), pods: selector(pods.unwrap_or_default()) })
        }
        (None, None, Some(pods)) => Ok(Peer::Pods { namespaces: Selector::of_namespace(home), pods: selector(pods) }),
        _ => bail!("a peer needs either selectors or an ipBlock"),
    }
}

fn cidr(text: &str) -> Result<IpNet> {
    parse_range(text).with_context(|| format!("{text:?} is not a CIDR"))
}

fn port(spec: PortSpec) -> Result<Port> {
    let protocol = spec.protocol.unwrap_or_default();
    Ok(match spec.port {
        None => Port::Range(protocol, 1, u16::MAX),
        Some(IntOrString::Int(number)) => {
            let first = u16::try_from(number)?;
            Port::Range(protocol, first, spec.end_port.unwrap_or(first))
        }
        Some(IntOrString::String(name)) => Port::Named(protocol, name),
    })
}

fn selector(spec: SelectorSpec) -> Selector {
    let labels = spec.match_labels.into_iter().flatten().map(|(key, value)| Requirement::equal(key, value));
    let expressions = spec.match_expressions.into_iter().flatten().map(|ExpressionSpec { key, operator, values }| {
        Requirement { key, operator, values: values.unwrap_or_default() }
    });
    Selector(labels.chain(expressions).collect())
}
