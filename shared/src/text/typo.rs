//! Finds the word that was probably meant.

/// The one of these words that is most like `word`, if any is close enough to be a typo.
pub fn nearest<'w>(word: &str, others: impl IntoIterator<Item = &'w str>) -> Option<&'w str> {
    others.into_iter().filter_map(|other| Some((distance(word, other)?, other))).min().map(|(_, other)| other)
}

/// How many letters of `word` are wrong if `right` was meant, in any letter case. `None` if they are too different.
///
/// Of two keys, either the names or the prefixes may differ. A long part that is the same excuses no letter of the
/// other.
pub(crate) fn distance(word: &str, right: &str) -> Option<usize> {
    if let Some(((prefix, name), (right_prefix, right_name))) = word.rsplit_once('/').zip(right.rsplit_once('/')) {
        let of_prefix = letters(prefix, right_prefix)?;
        let of_name = letters(name, right_name)?;
        return (of_prefix == 0 || of_name == 0).then_some(of_prefix + of_name);
    }
    letters(word, right)
}

fn letters(word: &str, right: &str) -> Option<usize> {
    let most = right.len().div_ceil(3);
    let distance = || strsim::osa_distance(&word.to_ascii_lowercase(), &right.to_ascii_lowercase());
    (word.len().abs_diff(right.len()) <= most).then(distance).filter(|distance| *distance <= most)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c123_keys_are_compared_without_their_prefix() {
        let offered = |key| nearest("var.nsclass.io/admins", [key]).is_some();
        assert!(["var.nsclass.io/admin", "var.nsclas.io/admins", "nsclass.io/admins"].into_iter().all(offered));
        assert!(!["var.nsclass.io/owners", "var.nsclas.io/admin", "example.com/admins"].into_iter().any(offered));
    }
}
