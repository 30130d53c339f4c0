//! Deprecated keys of the configuration file.

use anyhow::Result;
use nsclass_shared::{config::Config, deprecated::config_warnings};

#[test]
fn deprecated_keys_are_translated_and_the_warning_names_the_replacement() -> Result<()> {
    // Untyped YAML would read these values as a boolean and a number.
    let scope = "scope: { namespaceSelector: { matchLabels: { managed: yes, version: 1.10 } } }";
    for (old, new, advice) in [
        ("git: { enabled: true }", "writeback: { enabled: true, directory: /var/lib/nsclass/git }", "writeback"),
        ("git: { directory: /clones }", "writeback: { directory: /clones }", "writeback"),
        ("certificates: { source: Files }", "certificates: { source: External }", "External"),
        ("certificates: { source: CertManager }", "certificates: { source: External }", "External"),
        ("certificates: { certificate: a, service: b }", "certificates: { service: b }", "inject-ca-from"),
        ("certificates: { bundleFile: /ca.crt }", "", "caBundle"),
    ] {
        assert_eq!(Config::parse(&format!("{old}\n{scope}"))?, Config::parse(&format!("{new}\n{scope}"))?);
        assert!(matches!(config_warnings(old)[..], [warning] if warning.contains(advice)), "{old}");
        assert!(config_warnings(new).is_empty(), "{new}");
    }
    Ok(())
}

#[test]
fn mistakes_beside_deprecated_keys_are_refused() {
    for (text, expected) in [
        ("git: {}\nwriteback: {}", "duplicate field `writeback`"),
        ("git: { enable: true }", "git: unknown field `enable`"),
        ("git: {}\ninstanze: a", "unknown field `instanze`"),
    ] {
        let result = Config::parse(text).map_err(|error| error.to_string());
        assert!(result.as_ref().is_err_and(|error| error.contains(expected)), "{result:?}");
    }
}
