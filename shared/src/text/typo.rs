//! Finds the word that was probably meant.

/// The one of these words that is most like `word`, if any is close enough to be a typo.
pub fn nearest<'w>(word: &str, others: impl IntoIterator<Item = &'w str>) -> Option<&'w str> {
    others.into_iter().filter_map(|other| Some((distance(word, other)?, other))).min().map(|(_, other)| other)
}

/// How many letters of `word` are wrong if `right` was meant, in any letter case. `None` if they are too different.
pub(crate) fn distance(word: &str, right: &str) -> Option<usize> {
    let most = right.len().div_ceil(3);
    let distance = || strsim::osa_distance(&word.to_ascii_lowercase(), &right.to_ascii_lowercase());
    (word.len().abs_diff(right.len()) <= most).then(distance).filter(|distance| *distance <= most)
}
