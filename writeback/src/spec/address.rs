//! Addresses at which a repository is not allowed: those of the operator's own pod and node, and those of cloud
//! metadata services, which hand out credentials.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The metadata services of Alibaba, Azure and Oracle. Others use 169.254.169.254, which is link-local.
const METADATA: [Ipv4Addr; 3] =
    [Ipv4Addr::new(100, 100, 100, 200), Ipv4Addr::new(168, 63, 129, 16), Ipv4Addr::new(192, 0, 0, 192)];
/// The IPv6 metadata services of AWS and Google.
const METADATA_V6: [Ipv6Addr; 2] =
    [Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x254), Ipv6Addr::new(0xfd20, 0xce, 0, 0, 0, 0, 0, 0x254)];

/// Whether an address is a loopback, link-local or cloud metadata address, also if it is embedded in an IPv6 address.
pub(crate) fn is_local(address: IpAddr) -> bool {
    match address {
        // On Linux, 0.0.0.0/8 reaches the machine itself or nothing.
        IpAddr::V4(v4) => v4.is_loopback() || v4.is_link_local() || v4.octets()[0] == 0 || METADATA.contains(&v4),
        IpAddr::V6(v6) => {
            v6.is_loopback()
                || v6.is_unspecified()
                || v6.is_unicast_link_local()
                || METADATA_V6.contains(&v6)
                || embedded(v6).is_some_and(|v4| is_local(v4.into()))
        }
    }
}

/// The IPv4 address that is embedded in an IPv6 address: mapped, compatible, translated (NAT64) or tunnelled (6to4).
fn embedded(v6: Ipv6Addr) -> Option<Ipv4Addr> {
    let v4 = |high: u16, low: u16| Some(Ipv4Addr::from((u32::from(high) << 16) | u32::from(low)));
    match v6.segments() {
        [0, 0, 0, 0, 0, 0 | 0xffff, high, low] | [0x64, 0xff9b, 0, 0, 0, 0, high, low] | [0x2002, high, low, ..] => {
            v4(high, low)
        }
        _ => None,
    }
}

/// Whether C libraries parse a host name as an IPv4 address in an unusual notation, such as `127.1`, `0x7f.0.0.1` or
/// `2130706433`. Programs interpret these differently.
pub(crate) fn is_unusual_ipv4(host: &str) -> bool {
    let last = host.rsplit('.').next().unwrap_or_default();
    let hex = last.strip_prefix("0x").or_else(|| last.strip_prefix("0X"));
    let is_number = match hex {
        Some(digits) => digits.bytes().all(|byte| byte.is_ascii_hexdigit()),
        None => !last.is_empty() && last.bytes().all(|byte| byte.is_ascii_digit()),
    };
    is_number && host.parse::<Ipv4Addr>().is_err()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn f55_loopback_link_local_and_metadata_addresses_are_local_and_private_ones_are_not() {
        for address in [
            "127.0.0.1",
            "127.9.9.9",
            "0.0.0.0",
            "169.254.169.254",
            "169.254.20.10",
            "100.100.100.200",
            "168.63.129.16",
            "::1",
            "::",
            "fe80::1",
            "fd00:ec2::254",
            "::ffff:127.0.0.1",
            "::ffff:169.254.169.254",
            "::127.0.0.1",
            "64:ff9b::7f00:1",
            "2002:7f00:1::",
        ] {
            assert!(is_local(address.parse().unwrap()), "{address}");
        }
        for address in [
            "10.0.0.1",
            "192.168.1.1",
            "172.16.0.1",
            "100.64.0.1",
            "140.82.121.4",
            "fd00::1",
            "2001:db8::1",
            "::ffff:10.0.0.1",
        ] {
            assert!(!is_local(address.parse().unwrap()), "{address}");
        }
    }

    #[test]
    fn f55_unusual_notations_of_ipv4_addresses_are_recognized() {
        for host in
            ["127.1", "2130706433", "0x7f000001", "0x7f.0.0.1", "0177.0.0.1", "127.0.0.01", "1.2.3.4.5", "a.0x1", "0x"]
        {
            assert!(is_unusual_ipv4(host), "{host}");
        }
        for host in ["127.0.0.1", "example.com", "1.example", "0xab.example", "3com", "git-1"] {
            assert!(!is_unusual_ipv4(host), "{host}");
        }
    }

    proptest! {
        #[test]
        fn f55_an_ipv4_address_is_recognized_in_every_ipv6_form(v4: Ipv4Addr) {
            let [a, b, c, d] = v4.octets().map(u16::from);
            let high = a << 8 | b;
            let low = c << 8 | d;
            for wrapped in [
                v4.to_ipv6_mapped(),
                Ipv6Addr::new(0x64, 0xff9b, 0, 0, 0, 0, high, low),
                Ipv6Addr::new(0x2002, high, low, 0, 0, 0, 0, 1),
            ] {
                prop_assert_eq!(is_local(wrapped.into()), is_local(v4.into()), "{}", wrapped);
            }
        }
    }
}
