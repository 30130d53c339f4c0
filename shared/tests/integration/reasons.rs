//! The reasons of conditions are in a vocabulary.

use crate::workspace;

/// The field `reason` is a string, so the compiler does not check that it is one of ours.
#[test]
fn c37_every_reason_of_a_condition_is_in_a_vocabulary() {
    let files = workspace::product().into_iter().flat_map(|member| workspace::sources(&member));
    let mut seen = 0;
    let mut of_writeback = 0;
    for file in files.filter(|file| !file.iter().any(|name| name == "tests" || name == "tests.rs")) {
        let text = std::fs::read_to_string(&file).unwrap();
        let code = text.split("#[cfg(test)]").next().unwrap_or_default();
        // The tasks of write-back report a State, which becomes an Assessment.
        for written in code.split("Assessment {").skip(1).chain(code.split(" State {").skip(1)) {
            // The message comes after the reason.
            let Some((_, reason)) = written.split_once("reason:") else { continue };
            let reason = reason.split("message").next().unwrap_or_default();
            assert!(!reason.contains('"'), "{}: reason:{reason}is not in a vocabulary", file.display());
            seen += usize::from(reason.contains("Remark::") || reason.contains("Reason::"));
        }
        // `Explanation::new` accepts only reasons of the vocabulary.
        for written in code.split("Explanation::new(").skip(1) {
            let reason = written.split(',').next().unwrap_or_default();
            assert!(!reason.contains('"'), "{}: {reason} is not in a vocabulary", file.display());
            of_writeback += usize::from(reason.contains("WritebackReason::"));
        }
    }
    assert!(seen > 10, "found only {seen} reasons: the search of this test is outdated");
    assert!(of_writeback > 10, "found only {of_writeback} reasons of write-back: the search of this test is outdated");
}
