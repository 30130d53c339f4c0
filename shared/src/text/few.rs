//! Long lists in messages.

use std::fmt::Display;

/// The default number of items to name.
const MOST: usize = 3;

/// The first three items and the number of further ones: `a, b, c and 2 more`.
pub fn first_few(items: impl IntoIterator<Item = impl Display>, separator: &str) -> String {
    few(items, MOST, separator)
}

/// The first `most` items and the number of further ones.
pub fn few(items: impl IntoIterator<Item = impl Display>, most: usize, separator: &str) -> String {
    let mut items = items.into_iter();
    let named: Vec<String> = items.by_ref().take(most).map(|item| item.to_string()).collect();
    match items.count() {
        0 => named.join(separator),
        more => format!("{} and {more} more", named.join(separator)),
    }
}

/// A number with its noun: `1 class`, `2 classes`.
pub fn counted(number: impl Display, noun: &str) -> String {
    match number.to_string().as_str() {
        "1" => format!("1 {noun}"),
        _ if noun.ends_with('s') => format!("{number} {noun}es"),
        _ => format!("{number} {noun}s"),
    }
}

/// The number of further items after a sentence: ` (and 2 more)`. Empty if there are none.
pub fn and_more(more: usize) -> String {
    if more > 0 { format!(" (and {more} more)") } else { String::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_names_three_and_counts_the_rest() {
        let few = |n: usize| first_few(["a", "b", "c", "d", "e"].iter().take(n), ", ");
        assert_eq!([few(0), few(3), few(5)], ["", "a, b, c", "a, b, c and 2 more"]);
        assert_eq!([and_more(0), and_more(2)], ["", " (and 2 more)"]);
    }

    #[test]
    fn only_the_first_items_are_named() {
        let items = ["a", "b", "c"];
        assert_eq!(few(items, 2, ", "), "a, b and 1 more");
        assert_eq!(few(items, 3, ", "), "a, b, c");
    }
}
