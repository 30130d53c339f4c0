//! Checks names and keys like the API server.
//!
//! The rules are those of `k8s.io/apimachinery` (`pkg/util/validation`, `pkg/api/validate/content`), which all kinds
//! use.

/// An RFC 1123 label: at most 63 lower-case letters, digits and inner dashes.
pub fn is_dns_label(text: &str) -> bool {
    let inner = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    (1..=63).contains(&text.len()) && text.bytes().all(inner) && !text.starts_with('-') && !text.ends_with('-')
}

/// A kind: an RFC 1123 label that can have upper-case letters.
pub fn is_kind(text: &str) -> bool {
    let inner = |b: u8| b.is_ascii_alphanumeric() || b == b'-';
    (1..=63).contains(&text.len()) && text.bytes().all(inner) && !text.starts_with('-') && !text.ends_with('-')
}

/// An RFC 1123 subdomain: labels between dots, at most 253 characters in total.
///
/// A single label can be longer than 63 characters, because the API server checks only the total length.
pub fn is_dns_subdomain(text: &str) -> bool {
    let inner = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    let label = |l: &str| !l.is_empty() && l.bytes().all(inner) && !l.starts_with('-') && !l.ends_with('-');
    text.len() <= 253 && text.split('.').all(label)
}

/// A name that can be one segment of a URL path: anything without `/` and `%`, except `.` and `..`.
///
/// The API server has no limit for its length. Ours keeps a variable from filling the inventory.
pub(crate) fn is_path_segment(text: &str) -> bool {
    (1..=253).contains(&text.len()) && !text.contains(['/', '%']) && text != "." && text != ".."
}

/// A key of labels and annotations: an optional subdomain and a slash, then a name of at most 63 characters.
pub fn is_qualified_name(text: &str) -> bool {
    let (prefix, name) = match text.split_once('/') {
        Some((prefix, name)) => (Some(prefix), name),
        None => (None, text),
    };
    let inner = |b: u8| b.is_ascii_alphanumeric() || b"-_.".contains(&b);
    let edges = |name: &str| {
        name.starts_with(|c: char| c.is_ascii_alphanumeric()) && name.ends_with(|c: char| c.is_ascii_alphanumeric())
    };
    prefix.is_none_or(is_dns_subdomain) && name.len() <= 63 && name.bytes().all(inner) && edges(name)
}

/// The value of a label: empty, or at most 63 letters, digits and inner dashes, underscores and dots.
pub fn is_label_value(text: &str) -> bool {
    text.is_empty() || (!text.contains('/') && is_qualified_name(text))
}

/// Whether the API server reads it as a quantity: a decimal number, and a unit or an exponent.
pub fn is_quantity(text: &str) -> bool {
    const UNITS: [&str; 16] = ["", "n", "u", "m", "k", "M", "G", "T", "P", "E", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];
    let digits = |letter: char| letter.is_ascii_digit();
    let text = text.trim();
    let rest = text.strip_prefix(['+', '-']).unwrap_or(text).trim_start_matches(digits);
    let unit = rest.strip_prefix('.').map_or(rest, |fraction| fraction.trim_start_matches(digits));
    let is_exponent = unit.strip_prefix(['e', 'E']).is_some_and(|exponent| exponent.parse::<i64>().is_ok());
    !text.is_empty() && (UNITS.contains(&unit) || is_exponent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a19_a_quantity_has_one_of_the_units_of_kubernetes() {
        for good in ["64Gi", "64G", "500m", "0.5", ".5", "1.", "+1k", "1e3", "1E-3", "1E", " 2 "] {
            assert!(is_quantity(good), "{good:?}");
        }
        for bad in ["", "64GB", "64gi", "1K", "64 Gi", "1,5", "1.2.3", "1e", "two"] {
            assert!(!is_quantity(bad), "{bad:?}");
        }
    }

    #[test]
    fn labels_and_subdomains_are_distinguished() {
        for (text, label, subdomain) in [
            ("blue", true, true),
            ("1st-team", true, true),
            ("a.b", false, true),
            ("", false, false),
            ("-a", false, false),
            ("a-", false, false),
            ("a..b", false, false),
            ("a.-b", false, false),
            ("Blue", false, false),
            ("a_b", false, false),
            ("blü", false, false),
        ] {
            assert_eq!((is_dns_label(text), is_dns_subdomain(text)), (label, subdomain), "{text:?}");
        }
        assert!(is_dns_label(&"a".repeat(63)) && !is_dns_label(&"a".repeat(64)));
        assert!(is_dns_subdomain(&"a".repeat(253)) && !is_dns_subdomain(&"a".repeat(254)));
    }

    #[test]
    fn c16_a_path_segment_is_what_kubernetes_accepts() {
        for good in ["system:node", "Blue.Team", "a@b", "...", "a?dryRun=All", "a#b", "a b", "a\nb", "blü"] {
            assert!(is_path_segment(good), "{good:?}");
        }
        for bad in ["", ".", "..", "a/b", "a%2fb"] {
            assert!(!is_path_segment(bad), "{bad:?}");
        }
    }

    #[test]
    fn keys_have_one_optional_prefix() {
        for good in ["team", "var.nsclass.io/team", "Team_1.x", "a/B"] {
            assert!(is_qualified_name(good), "{good:?}");
        }
        for bad in ["", "/team", "a/", "a/b/c", "-a", "a-", "A.b/c", "te am", "a/\"b"] {
            assert!(!is_qualified_name(bad), "{bad:?}");
        }
        assert!(is_qualified_name(&"a".repeat(63)) && !is_qualified_name(&"a".repeat(64)));
    }

    #[test]
    fn a_label_value_is_like_the_name_in_a_key_or_empty() {
        for good in ["", "blue", "v1.2_x-Y", "0"] {
            assert!(is_label_value(good), "{good:?}");
        }
        for bad in ["a/b", "-", "a b", "x.", "blü"] {
            assert!(!is_label_value(bad), "{bad:?}");
        }
        assert!(is_label_value(&"a".repeat(63)) && !is_label_value(&"a".repeat(64)));
    }
}
