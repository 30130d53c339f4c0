//! Reads the code blocks of a page of the guide.

/// The contents of the code blocks in this language.
pub(crate) fn blocks(markdown: &str, language: &str) -> Vec<String> {
    all_blocks(markdown).into_iter().filter_map(|(own, text)| (own == language).then_some(text)).collect()
}

/// The code blocks with their languages, and without the indentation that they have in a list.
pub(crate) fn all_blocks(markdown: &str) -> Vec<(String, String)> {
    let (mut blocks, mut open) = (Vec::new(), None::<(usize, &str, String)>);
    for line in markdown.lines() {
        let fence = line.trim_start().strip_prefix("```");
        open = match (open, fence) {
            (None, Some(language)) => Some((line.len() - line.trim_start().len(), language, String::new())),
            (Some((_, language, text)), Some(_)) => {
                blocks.push((language.to_owned(), text));
                None
            }
            (Some((indent, language, text)), None) => {
                Some((indent, language, text + line.get(indent..).unwrap_or_default() + "\n"))
            }
            (None, None) => None,
        };
    }
    blocks
}
