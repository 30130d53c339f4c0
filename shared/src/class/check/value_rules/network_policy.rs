//! The rules for a network policy.

use ipnet::IpNet;

use super::{
    field::{Field, Mistakes},
    labels::check_selector,
};
use crate::{text::excerpt, validity::is_dns_label};

const POLICY_TYPES: [&str; 2] = ["Ingress", "Egress"];
const MAX_PORT_NAME: usize = 15;

pub(super) fn check(policy: &Field<'_>, mistakes: &mut Mistakes) {
    let spec = policy.get("spec");
    check_selector(&spec.get("podSelector"), mistakes);
    check_types(&spec.get("policyTypes"), mistakes);
    check_directions(&spec, mistakes);

    for (direction, peers) in [("ingress", "from"), ("egress", "to")] {
        for rule in spec.get(direction).elements() {
            for port in rule.get("ports").elements() {
                check_port(&port, mistakes);
            }
            for peer in rule.get(peers).elements() {
                check_peer(&peer, mistakes);
            }
        }
    }
}

fn check_types(list: &Field<'_>, mistakes: &mut Mistakes) {
    let types = list.elements();
    if types.len() > POLICY_TYPES.len() {
        mistakes.refuse(list, "has more than two types", "name each type once");
    }
    for policy_type in &types {
        mistakes.require_one_of(policy_type, &POLICY_TYPES);
    }
}

/// Finds rules in a direction that the stated types lack. Network plugins disagree about what these mean.
fn check_directions(spec: &Field<'_>, mistakes: &mut Mistakes) {
    // The warning of the webhook has only the message, so that names the danger.
    const MESSAGES: [&str; 2] = [
        "policyTypes lacks Ingress; adding it denies all other ingress",
        "policyTypes lacks Egress; adding it denies all other egress, DNS too",
    ];
    const REMEDY: &str = "remove these rules or add their direction, because only some network plugins ignore them";

    // Without types, the API server derives them from the rules. A template can become either type.
    let types: Vec<&str> = spec.get("policyTypes").elements().iter().map(|name| name.text().unwrap_or("")).collect();
    if types.is_empty() || !types.iter().all(|name| POLICY_TYPES.contains(name)) {
        return;
    }

    for (direction, message) in POLICY_TYPES.into_iter().zip(MESSAGES) {
        let rules = spec.get(&direction.to_lowercase());
        if !types.contains(&direction) && !rules.elements().is_empty() {
            mistakes.warn(&rules, message.to_owned(), REMEDY);
        }
    }
}

fn check_port(entry: &Field<'_>, mistakes: &mut Mistakes) {
    let protocol = entry.get("protocol");
    if protocol.is_set() {
        mistakes.require_one_of(&protocol, &["TCP", "UDP", "SCTP"]);
    }

    let port = entry.get("port");
    let end = entry.get("endPort");
    if port.is_set() {
        mistakes.require(&port, is_port_name, "the name of a port, or a number without quotes");
    }
    for number in [&port, &end] {
        if number.value.is_number() && !matches!(number.value.as_u64(), Some(1..=65_535)) {
            mistakes.refuse(number, format!("{} is not a port", number.value), "write a number from 1 to 65535");
        }
    }

    if end.is_set() && port.text().is_some() {
        mistakes.refuse(&end, "needs a port that is a number", "set port to the first number of the range");
    } else if let Some(first) = port.value.as_u64()
        && let Some(last) = end.value.as_u64()
        && last < first
    {
        mistakes.refuse(&end, format!("{last} is less than the port {first}"), "correct the range");
    }
}

fn is_port_name(name: &str) -> bool {
    is_dns_label(name) && name.len() <= MAX_PORT_NAME && name.contains(char::is_alphabetic) && !name.contains("--")
}

fn check_peer(peer: &Field<'_>, mistakes: &mut Mistakes) {
    let block = peer.get("ipBlock");
    let selectors = [peer.get("namespaceSelector"), peer.get("podSelector")];
    if block.is_set() == selectors.iter().any(Field::is_set) {
        mistakes.refuse(peer, "a peer needs either selectors or an ipBlock", "check the dashes and the indentation");
    }
    for selector in &selectors {
        check_selector(selector, mistakes);
    }
    if block.is_set() {
        check_block(&block, mistakes);
    }
}

fn check_block(block: &Field<'_>, mistakes: &mut Mistakes) {
    let whole = read_range(&block.get("cidr"), mistakes);
    for exception in block.get("except").elements() {
        if let Some(part) = read_range(&exception, mistakes)
            && let Some(whole) = whole
            && (part == whole || !whole.contains(&part))
        {
            mistakes.refuse(&exception, format!("{part} is not a part of {whole}"), "correct or remove the exception");
        }
    }
}

/// Checks a CIDR, and returns its network.
fn read_range(field: &Field<'_>, mistakes: &mut Mistakes) -> Option<IpNet> {
    mistakes.require(field, |text| parse_range(text).is_some(), "a range of addresses such as 192.0.2.0/24");
    let text = field.text()?;
    let written = parse_range(text)?;
    let network = written.trunc();
    let has_leading_zeros = written.addr().is_ipv4() && written.to_string() != text;
    if written != network || has_leading_zeros {
        mistakes.note(field, format!("{} means {network}, and Kubernetes 1.36 refuses it", excerpt(text)));
    }
    Some(network)
}

/// Reads a CIDR that some supported version of Kubernetes accepts. Versions before 1.36 ignore leading zeros.
pub fn parse_range(text: &str) -> Option<IpNet> {
    // Rust would take this for the sign of a number.
    if text.contains('+') {
        return None;
    }
    let (address, length) = text.split_once('/')?;
    let without_zeros = |part: &str| part.parse::<u8>().map_or_else(|_| part.to_owned(), |number| number.to_string());
    let parts: Vec<String> = address.split('.').map(without_zeros).collect();
    IpNet::new(parts.join(".").parse().ok()?, length.parse().ok()?).ok()
}
