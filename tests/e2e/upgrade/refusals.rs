//! A removed key or flag is refused by name, and never ignored.

use anyhow::Result;
use nsclass_shared::config::Config;
use nsclass_testkit::{Program, says};

#[test]
fn a_removed_key_of_the_configuration_is_refused_by_name() -> Result<()> {
    for (text, expected) in [
        ("git: { enabled: true }", "unknown field `git`"),
        ("certificates: { source: Files }", "unknown variant `Files`"),
        ("certificates: { source: CertManager }", "unknown variant `CertManager`"),
        ("certificates: { certificate: serving }", "unknown field `certificate`"),
        ("certificates: { bundleFile: /ca.crt }", "unknown field `bundleFile`"),
    ] {
        let error = Config::parse(text).err().map(|error| error.to_string()).unwrap_or_default();

        says(&error, &[expected])?;
    }
    Ok(())
}

#[tokio::test]
async fn a_removed_flag_is_refused_by_name() -> Result<()> {
    for (command, flag) in [
        ("issue", "--seconds"),
        ("issue", "--namespaces"),
        ("show", "-f"),
        ("show", "--filename"),
        ("show", "--public-key"),
        ("show", "--config"),
        ("show", "--mode"),
    ] {
        let said = Program::named("nsclass").args(["licence", command, flag, "1"]).exits_with(2).await?;

        says(&said, &[&format!("unexpected argument '{flag}'")])?;
    }
    Ok(())
}
