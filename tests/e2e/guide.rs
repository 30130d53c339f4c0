//! The guide in `docs/`: its links, its table of contents, its commands and its manifests.

pub(crate) mod everyday;
pub(crate) mod followed;

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};

use crate::helpers::markdown::blocks;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
/// The pages outside of `docs/`.
const OTHER_PAGES: [&str; 5] =
    ["README.md", "CONTRIBUTING.md", "deploy/examples/README.md", "tests/README.md", "tests/releases/README.md"];

/// Every page below `docs/`.
fn pages() -> Result<Vec<PathBuf>> {
    let mut pages = Vec::new();
    for dir in ["docs", "docs/promises", "docs/reference"] {
        for entry in fs::read_dir(Path::new(ROOT).join(dir))? {
            pages.push(entry?.path());
        }
    }
    pages.retain(|page| page.extension().is_some_and(|end| end == "md"));
    Ok(pages)
}

/// The targets of the links on a page.
fn links(page: &Path) -> Result<Vec<String>> {
    let text = fs::read_to_string(page)?;
    let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    Ok(links.filter(|link| !link.starts_with("http")).map(str::to_owned).collect())
}

#[test]
fn links_in_the_guide_lead_to_existing_headings() -> Result<()> {
    let mut pages = pages()?;
    pages.extend(OTHER_PAGES.map(|name| Path::new(ROOT).join(name)));
    let (mut broken, mut count) = (vec![], 0);
    for page in &pages {
        for link in links(page)? {
            count += 1;
            let (file, heading) = link.split_once('#').unwrap_or((&link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            if !target.exists() || !heading.is_empty() && !anchors(&target)?.contains(heading) {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    ensure!(count > 20, "only {count} links were found");
    ensure!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
    Ok(())
}

#[test]
fn the_table_of_contents_has_every_page_and_links_stay_inside_docs() -> Result<()> {
    let docs = Path::new(ROOT).join("docs").canonicalize()?;
    let summary = docs.join("SUMMARY.md");
    let listed: BTreeSet<PathBuf> = links(&summary)?.iter().map(|link| docs.join(link)).collect();
    for page in pages()? {
        let page = page.canonicalize()?;
        ensure!(page == summary || listed.contains(&page), "{} is missing in docs/SUMMARY.md", page.display());
        for link in links(&page)? {
            let file = link.split('#').next().unwrap_or_default();
            let target = page.with_file_name(file).canonicalize()?;
            ensure!(
                target.starts_with(&docs),
                "{}: {link} is outside of docs/, so the website does not have it",
                page.display()
            );
        }
    }
    Ok(())
}

/// No test runs these commands, because they need Docker.
#[test]
fn commands_that_build_the_image_use_buildkit_and_name_the_platform_and_this_version() -> Result<()> {
    let mut builds = 0;
    for page in pages()?.into_iter().chain([Path::new(ROOT).join("README.md")]) {
        for line in blocks(&fs::read_to_string(&page)?, "sh").concat().lines() {
            if line.contains("docker build ") {
                builds += 1;
                ensure!(line.starts_with("DOCKER_BUILDKIT=1 docker build --platform "), "{}: {line}", page.display());
            }
            if line.contains("docker ") {
                let mut tags = line.split(' ').filter_map(|word| word.strip_prefix("REGISTRY/nsclass:"));
                ensure!(tags.all(|tag| tag == env!("CARGO_PKG_VERSION")), "{}: {line}", page.display());
            }
        }
    }
    ensure!(builds >= 2, "only {builds} commands were found");
    Ok(())
}

/// The anchors of the headings of a Markdown file, as GitHub and GitLab make them.
pub(crate) fn anchors(path: &Path) -> Result<BTreeSet<String>> {
    let text = fs::read_to_string(path).with_context(|| path.display().to_string())?;
    let headings = text.lines().filter(|line| line.starts_with('#'));
    let anchor = |heading: &str| {
        let text = heading.trim_start_matches('#').trim().to_lowercase();
        text.chars().filter(|c| c.is_alphanumeric() || "-_ ".contains(*c)).collect::<String>().replace(' ', "-")
    };
    Ok(headings.map(anchor).collect())
}
