//! Gitea, which Debian does not have: from conda-forge.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use super::cache::{cache_dir, make_once, run};
use crate::process::ScratchDir;
use crate::progress;

const VERSION: &str = "1.25.5";

/// The path of `gitea`; blocks while it is downloaded.
pub(crate) fn find_gitea() -> Result<PathBuf> {
    let dir = cache_dir()?.join(format!("conda/gitea-{VERSION}"));
    make_once(&dir, "gitea.lock", |dir| dir.join("gitea").is_file(), fetch).with_context(|| {
        format!("Gitea is missing: install micromamba, or put the program gitea into {}", dir.display())
    })?;
    Ok(dir.join("gitea"))
}

fn fetch(to: &Path) -> Result<()> {
    progress::say(&format!("downloading Gitea {VERSION} from conda-forge, once"));
    let scratch = ScratchDir::new("nsclass-conda-")?;
    let prefix = scratch.path().join("env");
    let create = ["create", "--yes", "--no-deps", "--override-channels", "--channel", "conda-forge", "--prefix"];
    run(Command::new("micromamba").args(create).arg(&prefix).arg(format!("gitea={VERSION}")))?;
    fs::copy(prefix.join("bin/gitea"), to.join("gitea"))?;
    Ok(())
}
