//! The modules of a crate must not have circular imports, at any level.
//!
//! Only siblings are compared. An import in a submodule counts for each module above it, and a module may use its parent.
//! A name that a module only passes on counts for the module that defines it.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    process::Command,
};

use crate::workspace;

/// The path of a module or an item, below the root of its crate.
type ItemPath = Vec<String>;
/// The source of each module.
type Sources = BTreeMap<ItemPath, String>;
/// The siblings that each module imports.
type Imports = BTreeMap<String, BTreeSet<String>>;

#[test]
fn there_are_no_circular_imports() {
    let mut found = BTreeMap::new();
    for member in workspace::members() {
        let circles = circles(imports(&read(&member)));
        if !circles.is_empty() {
            found.insert(member, circles);
        }
    }
    assert!(found.is_empty(), "these modules import each other: {found:#?}");
}

#[test]
fn each_module_imports_only_those_above_it_on_its_front_page() {
    for (member, front_page, prefix) in [
        ("controller/reconcile", "lib.rs", ""),
        ("controller/reconcile", "namespace.rs", "namespace::"),
        ("shared", "lib.rs", ""),
        ("shared", "class.rs", "class::"),
    ] {
        let sources = read(member);
        let imports = imports(&sources);
        let layers: Vec<String> = layers(member, front_page).iter().map(|layer| format!("{prefix}{layer}")).collect();
        let is_child =
            |module: &String| module.strip_prefix(prefix).is_some_and(|name| !name.is_empty() && !name.contains("::"));
        let children: BTreeSet<String> = sources.keys().map(|module| module.join("::")).filter(is_child).collect();
        assert_eq!(layers.iter().cloned().collect::<BTreeSet<_>>(), children, "the table in {front_page}");

        for (position, layer) in layers.iter().enumerate() {
            let imported = imports.get(layer).into_iter().flatten();
            let from_below: Vec<&String> = imported.filter(|other| layers[position..].contains(other)).collect();
            assert!(from_below.is_empty(), "{layer} imports {from_below:?}");
        }
    }
}

/// The modules in the table of a front page, from top to bottom.
fn layers(member: &str, front_page: &str) -> Vec<String> {
    let text = fs::read_to_string(workspace::root().join(member).join("src").join(front_page)).unwrap();
    let rows = text.lines().filter(|line| line.starts_with("//! | "));
    rows.filter_map(|row| row.split('`').nth(1)).map(str::to_owned).collect()
}

#[test]
fn the_webhook_does_not_depend_on_the_reconcile_and_the_reconcile_not_on_tokio() {
    for (package, unwanted) in [("nsclass-webhook", "nsclass-reconcile "), ("nsclass-reconcile", "tokio ")] {
        let arguments = ["tree", "--offline", "--locked", "--edges=normal", "--prefix=none", "--package", package];
        let output = Command::new(env!("CARGO")).args(arguments).current_dir(workspace::root()).output().unwrap();
        let tree = String::from_utf8(output.stdout).unwrap();

        assert!(tree.contains("nsclass-shared "), "{}", String::from_utf8_lossy(&output.stderr));
        assert!(!tree.lines().any(|dependency| dependency.starts_with(unwanted)), "{package} depends on {unwanted}");
    }
}

#[test]
fn a_circle_below_the_top_level_is_found() {
    let circles = circles_in(&[
        ("a::b", "use super::{c::{X, Y}, Parent};"),
        ("a::c", ""),
        ("a::c::d", "fn f() { crate::a::b::g() }"),
        ("a::e", "use super::b;"),
    ]);
    assert_eq!(circles, ["a::b", "a::c"]);
}

#[test]
fn a_circle_through_a_re_export_is_found() {
    let circles = circles_in(&[
        ("a", "pub use b::X; pub(crate) use c::{d::Y, Z,};"),
        ("a::b", "use crate::a::Y;"),
        ("a::c", "use super::X;"),
        ("a::c::d", ""),
        ("a::e", "use super::{X,};"),
    ]);
    assert_eq!(circles, ["a::b", "a::c"]);
}

fn circles_in(modules: &[(&str, &str)]) -> Vec<String> {
    let source = |(path, code): &(&str, &str)| (path.split("::").map(str::to_owned).collect(), (*code).to_owned());
    circles(imports(&modules.iter().map(source).collect())).into_keys().collect()
}

/// The code of the modules of a member, without tests and comments.
fn read(member: &str) -> Sources {
    let directory = workspace::root().join(member).join("src");
    let is_left_out =
        |name: &String| name.ends_with("tests") || ["laws", "enumeration", "testing", "main", "bin"].contains(&&**name);

    let mut sources = Sources::new();
    for file in workspace::sources(member) {
        let relative = file.strip_prefix(&directory).unwrap().with_extension("");
        let names = relative.iter().map(|name| name.to_str().unwrap().to_owned());
        let module: ItemPath = names.filter(|name| name != "lib").collect();
        if module.iter().any(is_left_out) {
            continue;
        }

        let text = fs::read_to_string(&file).unwrap();
        let product = text.split("\n#[cfg(test)]\nmod tests {").next().unwrap();
        let lines: Vec<&str> = product.lines().filter_map(|line| line.split("//").next()).collect();
        sources.insert(module, lines.join(" "));
    }
    sources
}

fn imports(sources: &Sources) -> Imports {
    let origins = origins(sources);
    let mut imports = Imports::new();
    for (module, code) in sources {
        let starts = code.match_indices("crate::").chain(code.match_indices("super::"));
        for (at, _) in starts.filter(|(at, _)| !code[..*at].ends_with("::")) {
            for path in paths(&mut &code[at..], module.clone()) {
                let path = definition(path, &origins);
                let Some(fork) = module.iter().zip(&path).position(|(ours, theirs)| ours != theirs) else { continue };
                imports.entry(module[..=fork].join("::")).or_default().insert(path[..=fork].join("::"));
            }
        }
    }
    imports
}

/// Where each name comes from that a module brings in with `use`.
fn origins(sources: &Sources) -> BTreeMap<ItemPath, ItemPath> {
    let mut origins = BTreeMap::new();
    for (module, code) in sources {
        for (at, keyword) in format!(" {code}").match_indices(" use ") {
            for origin in paths(&mut &code[at + keyword.len() - 1..], module.clone()) {
                let Some((last, parent)) = origin.split_last() else { continue };
                let name = [module.as_slice(), std::slice::from_ref(last)].concat();
                let is_of_another_module = parent != module && sources.contains_key(parent);
                // A function can have the name of its module.
                if is_of_another_module && !sources.contains_key(&name) {
                    origins.insert(name, origin);
                }
            }
        }
    }
    origins
}

/// Follows a path through re-exports.
fn definition(mut path: ItemPath, origins: &BTreeMap<ItemPath, ItemPath>) -> ItemPath {
    // `as` is not read, so a renamed import can seem to lead back to itself.
    let mut seen = BTreeSet::new();
    while let Some(origin) = (1..=path.len()).find_map(|length| origins.get(&path[..length]))
        && seen.insert(origin)
    {
        path.clone_from(origin);
    }
    path
}

/// The imports that are part of a circle.
fn circles(mut imports: Imports) -> Imports {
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
        // After the last comma of a group.
        "" if !rest.starts_with('*') => return Vec::new(),
        "crate" => base.clear(),
        "super" => drop(base.pop()),
        name => base.push(name.to_owned()),
    }
    *code = rest.strip_prefix("::").unwrap_or(rest);
    if rest.starts_with("::") { paths(code, base) } else { vec![base] }
}
