//! The modules of a crate must not have circular imports, at any level.
//!
//! Only siblings are compared. An import in a submodule counts for each module above it, and a module may use its parent.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

const CRATES: [&str; 8] = ["certs", "cli", "controller", "manifests", "shared", "testkit", "webhook", "writeback"];

/// The source of each module, by its path below the crate root.
type Sources = BTreeMap<Vec<String>, String>;
/// The siblings that each module imports.
type Imports = BTreeMap<String, BTreeSet<String>>;

#[test]
fn there_are_no_circular_imports() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let of_crate = |name: &'static str| {
        let mut sources = Sources::new();
        read(&root.join(name).join("src"), &[], &mut sources);
        (name, circles(&sources))
    };
    let found: Vec<_> = CRATES.into_iter().map(of_crate).filter(|(_, circles)| !circles.is_empty()).collect();
    assert!(found.is_empty(), "these modules import each other: {found:#?}");
}

#[test]
fn a_circle_below_the_top_level_is_found() {
    let sources = [
        ("a::b", "use super::{c::{X, Y}, Parent};"),
        ("a::c", ""),
        ("a::c::d", "fn f() { crate::a::b::g() }"),
        ("a::e", "use super::b;"),
    ];
    let sources = sources.map(|(path, code)| (path.split("::").map(str::to_owned).collect(), code.to_owned()));
    assert_eq!(circles(&sources.into()).into_keys().collect::<Vec<_>>(), ["a::b", "a::c"]);
}

/// Adds the code of the modules in a directory, without tests and comments.
fn read(directory: &Path, parent: &[String], sources: &mut Sources) {
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap();
        if name.ends_with("tests") || ["laws", "enumeration", "testing", "lib", "main", "bin"].contains(&name) {
            continue;
        }
        let module = [parent, &[name.to_owned()]].concat();
        if path.is_dir() {
            read(&path, &module, sources);
        } else if path.extension().is_some_and(|end| end == "rs") {
            let text = fs::read_to_string(&path).unwrap();
            let product = text.split("\n#[cfg(test)]\nmod tests {").next().unwrap();
            sources.insert(module, product.lines().filter_map(|line| line.split("//").next()).collect());
        }
    }
}

/// The imports that are part of a circle.
fn circles(sources: &Sources) -> Imports {
    let mut imports = Imports::new();
    for (module, code) in sources {
        let starts = code.match_indices("crate::").chain(code.match_indices("super::"));
        for (at, _) in starts.filter(|(at, _)| !code[..*at].ends_with("::")) {
            for path in paths(&mut &code[at..], module.clone()) {
                let Some(fork) = module.iter().zip(&path).position(|(ours, theirs)| ours != theirs) else { continue };
                imports.entry(module[..=fork].join("::")).or_default().insert(path[..=fork].join("::"));
            }
        }
    }
    loop {
        let before = imports.clone();
        imports.retain(|module, imported| {
            imported.retain(|other| before.contains_key(other));
            !imported.is_empty() && before.values().any(|others| others.contains(module))
        });
        if imports == before {
            return imports;
        }
    }
}

/// Reads a path or a group of paths from the start of `code`, and resolves them against `base`.
fn paths(code: &mut &str, mut base: Vec<String>) -> Vec<Vec<String>> {
    *code = code.trim_start();
    if code.starts_with('{') {
        let mut all = Vec::new();
        while !code.starts_with('}') {
            *code = &code[1..];
            all.extend(paths(code, base.clone()));
            *code = code.trim_start_matches(|c| c != ',' && c != '}');
        }
        *code = &code[1..];
        return all;
    }
    let rest = code.trim_start_matches(|c: char| c.is_alphanumeric() || c == '_');
    match &code[..code.len() - rest.len()] {
        "crate" => base.clear(),
        "super" => drop(base.pop()),
        name => base.push(name.to_owned()),
    }
    *code = rest.strip_prefix("::").unwrap_or(rest);
    if rest.starts_with("::") { paths(code, base) } else { vec![base] }
}
