//! The modules of a crate must not have circular imports.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

const CRATES: [&str; 7] = ["certs", "cli", "controller", "manifests", "shared", "webhook", "writeback"];

#[test]
fn there_are_no_circular_imports() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    for name in CRATES {
        let mut modules: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for entry in fs::read_dir(root.join(name).join("src")).unwrap() {
            let path = entry.unwrap().path();
            let module = path.file_stem().unwrap().to_str().unwrap().to_owned();
            read(&path, 1, modules.entry(module).or_default());
        }
        modules.retain(|module, _| !["lib", "main", "bin"].contains(&module.as_str()));
        for (module, imports) in &mut modules {
            imports.remove(module);
        }
        // Remove modules without imports repeatedly. The rest is a circle or imports one.
        let mut count = usize::MAX;
        while modules.len() < count {
            count = modules.len();
            let left: BTreeSet<String> = modules.keys().cloned().collect();
            modules.retain(|_, imports| {
                imports.retain(|module| left.contains(module));
                !imports.is_empty()
            });
        }
        assert!(modules.is_empty(), "{name} has a circle among these modules and their imports: {modules:#?}");
    }
}

/// Adds the modules that a file or the files of a directory import. `depth` is their level below the crate root.
fn read(path: &Path, depth: usize, imports: &mut BTreeSet<String>) {
    if path.file_stem().is_some_and(|name| name == "tests" || name == "laws") {
        return;
    }
    if path.is_dir() {
        for entry in fs::read_dir(path).unwrap() {
            read(&entry.unwrap().path(), depth + 1, imports);
        }
    } else {
        let text = fs::read_to_string(path).unwrap();
        let product = text.split("\n#[cfg(test)]\nmod tests").next().unwrap();
        let code: String = product.lines().filter_map(|line| line.split("//").next()).collect();
        for root in ["crate::", &"super::".repeat(depth)] {
            code.split(root).skip(1).for_each(|path| imports.extend(first_names(path)));
        }
    }
}

/// The first name of a path, or of each path in a group: `a` and `c` of `{a::{b, d}, c}`.
fn first_names(path: &str) -> Vec<String> {
    let name = |path: &str| path.trim_start().chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
    let Some(group) = path.strip_prefix('{') else { return vec![name(path)] };
    let (mut names, mut open) = (vec![name(group)], 1);
    for (at, c) in group.char_indices() {
        match c {
            '{' => open += 1,
            '}' => open -= 1,
            ',' if open == 1 => names.push(name(&group[at + 1..])),
            _ => {}
        }
        if open == 0 {
            break;
        }
    }
    names
}
