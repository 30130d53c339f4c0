//! Validates paths in a repository: the folder of a target, and new files, which are named after objects (folders.md
//! F35).

use super::fault::{Fault, Reason};

/// Checks the path of a folder; `.` is the whole repository. The CRD schema has the same rule.
pub fn check(path: &str) -> Option<Fault> {
    let what = if path == "." {
        return None;
    } else if path.is_empty() {
        "is empty"
    } else if path.starts_with('/') {
        "begins with a slash, but must be relative to the root of the repository"
    } else {
        path.split('/').find_map(unsafe_name)?
    };
    Some(Fault::new(
        Reason::PathInvalid,
        "spec.path",
        what,
        "use a path like clusters/prod, or . for the whole repository",
    ))
}

/// Why a name is not allowed in a path, or `None` if it is. Windows and macOS treat several spellings as `.git`, and
/// Git refuses to check out a commit with one of them: a name with a trailing space, dot or `:STREAM`, a short name
/// such as `git~1`, or a name with an invisible character. Servers also refuse directories with the name `.gitmodules`
/// or `.gitattributes`.
pub fn unsafe_name(part: &str) -> Option<&'static str> {
    let lower = part.to_ascii_lowercase();
    let reserved = [".git", ".gitmodules", ".gitattributes"];
    let is_reserved = |name: &&str| {
        lower.strip_prefix(*name).is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '.', ':']))
    };
    if part == ".." {
        Some("contains .., which is not allowed")
    } else if part.is_empty() || part == "." {
        Some("has an empty component or the component .")
    } else if part.contains(|c: char| c == '\\' || c.is_control() || is_invisible(c)) {
        Some("contains a backslash, a control character or an invisible character")
    } else if reserved.iter().any(is_reserved) {
        Some("contains a name that Git reserves, such as .git")
    } else if part.as_bytes().windows(2).any(|two| two[0] == b'~' && two[1].is_ascii_digit()) {
        Some("contains a Windows short name such as git~1, which can stand for .git")
    } else {
        None
    }
}

/// Characters that macOS ignores when it compares names.
fn is_invisible(c: char) -> bool {
    matches!(c, '\u{200c}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{206a}'..='\u{206f}' | '\u{feff}')
}

/// Whether two folders are the same, or one contains the other (F53).
pub(crate) fn overlap(one: &str, other: &str) -> bool {
    let within = |inner: &str, outer: &str| {
        outer == "." || inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    within(one, other) || within(other, one)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn bad20_an_invalid_path_or_one_outside_the_repository_is_refused() {
        for path in [
            "",
            "/",
            "/a",
            "a/",
            "a//b",
            "..",
            "a/..",
            "../a",
            "a/../b",
            "./a",
            "a/.",
            ".git",
            "a/.GIT/b",
            "a\\b",
            "a\nb",
            "apps/git~1",
            "GIT~1/x",
            "gi7eba~1",
            ".git ",
            "a/.git. ./b",
            ".git::$INDEX_ALLOCATION",
            ".g\u{200c}it",
            "\u{feff}.git",
            ".gitmodules",
            "a/.GitAttributes",
        ] {
            let fault = check(path).map(|fault| fault.to_string());
            assert!(fault.is_some_and(|text| text.starts_with("spec.path: ")), "{path:?}");
        }
        for path in [".", "a", "clusters/prod", ".github/x", ".gitlab", "a..b", "a b", "a~b", "für-alle", "a.git"] {
            assert_eq!(check(path), None, "{path:?}");
        }
    }

    #[test]
    fn f53_equal_and_nested_folders_overlap_and_siblings_do_not() {
        for (one, other, overlaps) in [
            ("a", "a", true),
            ("a", "a/b", true),
            ("a/b", "a", true),
            (".", "a", true),
            (".", ".", true),
            ("a", "ab", false),
            ("a/b", "a/c", false),
        ] {
            assert_eq!(overlap(one, other), overlaps, "{one} {other}");
        }
    }

    proptest! {
        #[test]
        fn f53_overlap_is_symmetric(one in "[ab](/[ab]){0,3}", other in "[ab](/[ab]){0,3}") {
            prop_assert_eq!(overlap(&one, &other), overlap(&other, &one));
            let mut x = one.split('/');
            let mut y = other.split('/');
            let is_prefix = loop {
                match (x.next(), y.next()) {
                    (Some(x), Some(y)) if x == y => {}
                    (Some(_), Some(_)) => break false,
                    _ => break true,
                }
            };
            prop_assert_eq!(overlap(&one, &other), is_prefix);
        }
    }
}
