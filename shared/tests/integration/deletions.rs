//! Checks that the product cannot forget the UID of a deletion, or take any 404 for an absence.

use std::fs;

use crate::workspace;

/// The source files of the product that contain this text.
fn files_with(text: &str) -> Vec<String> {
    let mut files: Vec<String> = workspace::product()
        .iter()
        .flat_map(|member| workspace::sources(member))
        .filter(|path| fs::read_to_string(path).unwrap().contains(text))
        .map(|path| path.strip_prefix(workspace::root()).unwrap().display().to_string())
        .collect();
    files.sort();
    files
}

#[test]
fn c40_only_our_own_objects_are_deleted_without_a_uid() {
    assert_eq!(files_with("DeleteParams"), ["shared/runtime/src/deletion.rs"]);
    assert_eq!(
        files_with("of_own_object"),
        [
            "cli/src/commands/release/objects.rs",
            "cli/src/commands/smoke/cleanup.rs",
            "cli/src/commands/smoke/life.rs",
            "controller/src/state/revisions.rs",
            "shared/runtime/src/deletion.rs",
            "writeback/src/store.rs",
        ]
    );
}

#[test]
fn c03_no_read_takes_every_404_for_a_missing_object() {
    for method in [".get_opt(", ".get_metadata_opt", ".delete_opt("] {
        assert_eq!(files_with(method), [""; 0], "use GetIfExists in place of {method}");
    }
}
