//! The crates of the workspace, for the tests that read their sources.

use std::{
    fs,
    path::{Path, PathBuf},
};

/// The members in these folders run the product, and are no part of it.
const NOT_THE_PRODUCT: [&str; 4] = ["demo", "testkit", "tests", "xtask"];

/// The root of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

/// The folder of each member, such as `shared/quantity`.
pub fn members() -> Vec<String> {
    let manifest = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let (_, rest) = manifest.split_once("\nmembers = ").unwrap();
    let list = &rest[..=rest.find(']').unwrap()];
    serde_json::from_str(list).unwrap()
}

/// The members that are part of the product.
pub fn product() -> Vec<String> {
    members().into_iter().filter(|member| !NOT_THE_PRODUCT.contains(&member.split('/').next().unwrap())).collect()
}

/// The Rust files in `src` of a member.
pub fn sources(member: &str) -> Vec<PathBuf> {
    let mut open = vec![root().join(member).join("src")];
    let mut files = Vec::new();
    while let Some(path) = open.pop() {
        if path.is_dir() {
            open.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|end| end == "rs") {
            files.push(path);
        }
    }
    files
}
