//! Deprecated flags of `nsclass licence`.

use std::fs;

use anyhow::{Result, ensure};
use nsclass_testkit::{ScratchDir, program, released::run};

#[tokio::test]
async fn deprecated_flags_work_and_warn_on_standard_error() -> Result<()> {
    let (cli, dir) = (program::path("nsclass".to_owned()).await?, ScratchDir::new("nsclass-flags-")?);
    let licence = |args: &[&str]| run(&cli, [&["licence"], args].concat());
    let [key, file, config] = ["key", "licences", "config"].map(|name| dir.path().join(name).display().to_string());
    let (public, _) = licence(&["keygen", "--key", &key])?;
    let issue = |more: &[&str]| {
        licence(&[&["issue", "--key", &key, "--holder=Blue", "--not-before=2020-01-01T00:00:00Z"], more].concat())
    };

    let (short, warning) = issue(&["--seconds=90"])?;
    ensure!(warning.contains("use --expiry"), "{warning}");
    assert_eq!(issue(&["--expiry=2020-01-01T00:01:30Z"])?, (short.clone(), String::new()));
    let (limited, warning) = issue(&["--days=90000", "--namespaces=5"])?;
    ensure!(warning.contains("does not enforce"), "{warning}");
    let (unlimited, _) = issue(&["--days=90000"])?;
    ensure!(limited != unlimited, "the limit is not in the licence");

    fs::write(&file, short)?;
    let (out, warning) = licence(&["show", "-f", &file, "--public-key", public.trim(), "--mode=Strict"])?;
    ensure!(out.contains("gate.mode Strict: the licence of Blue expired at 2020-01-01T00:01:30Z"), "{out}");
    ensure!(warning.contains("licence verify") && warning.contains("gate.mode"), "{warning}");

    fs::write(&file, limited + &unlimited)?;
    fs::write(&config, format!("git: {{}}\ngate: {{ publicKeys: ['{}'] }}", public.trim()))?;
    for command in ["show", "verify"] {
        let (out, warning) = licence(&[command, "--filename", &file, "--config", &config])?;
        ensure!(out.contains("licence 2: the licence of Blue is valid"), "{out}");
        ensure!(warning.contains("rename it to writeback"), "{warning}");
    }
    Ok(())
}
