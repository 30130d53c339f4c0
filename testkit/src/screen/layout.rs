//! Text in lines and columns.

/// Columns of the narrowest terminal that the output is made for.
pub const WIDTH: usize = 80;

/// Breaks `text` between words, so that no line is longer than `width` unless a word is.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    for word in text.split_whitespace() {
        if !line.is_empty() && line.chars().count() + 1 + word.chars().count() > width {
            lines.push(std::mem::take(&mut line));
        }
        if !line.is_empty() {
            line.push(' ');
        }
        line.push_str(word);
    }
    lines.extend((!line.is_empty()).then_some(line));
    lines
}

/// The head and each row as one line, every column as wide as its widest cell.
pub fn columns(head: &[&str], rows: &[Vec<String>]) -> Vec<String> {
    let head: Vec<String> = head.iter().map(|&cell| cell.to_owned()).collect();
    let all: Vec<&Vec<String>> = std::iter::once(&head).chain(rows).collect();
    let width = |column: usize| all.iter().filter_map(|row| row.get(column)).map(|cell| cell.chars().count()).max();
    let padded = |(column, cell): (usize, &String)| format!("{cell:<0$}", width(column).unwrap_or_default());
    all.iter()
        .map(|row| row.iter().enumerate().map(padded).collect::<Vec<_>>().join("  ").trim_end().to_owned())
        .collect()
}

/// The output of a command for `width` columns. Sentences are wrapped. A table or a diff stays as it is, and if it
/// needs the room, the output is not indented.
pub(super) fn indented_output(text: &str, width: usize) -> Vec<String> {
    let is_laid_out = |line: &str| line.starts_with(['<', '>', '+', '-']) || line.trim().contains("  ");
    let needs_room = text.lines().any(|line| is_laid_out(line) && line.chars().count() + 2 > width);
    let indent = if needs_room { "" } else { "  " };

    let mut lines = Vec::new();
    for line in text.lines() {
        if is_laid_out(line) || indent.len() + line.chars().count() <= width || !line.trim().contains(' ') {
            lines.push(format!("{indent}{line}"));
            continue;
        }
        let (margin, words) = line.split_at((line.len() - line.trim_start_matches(' ').len()).min(width / 2));
        let wrapped = wrap(words, width - indent.len() - margin.len());
        lines.extend(wrapped.iter().map(|part| format!("{indent}{margin}{part}")));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_wraps_sentences_but_neither_tables_nor_diffs() {
        assert_eq!(indented_output("one two three\nA  B", 10), ["  one two", "  three", "  A  B"]);
        for text in ["NAME  A B  NOTES\nshop  c", "> a: '{{ .Inputs.a }}'"] {
            assert_eq!(indented_output(text, 10).join("\n"), text);
        }
    }

    #[test]
    fn text_breaks_between_words_and_loses_none() {
        assert_eq!(wrap("one two  three\nfour", 8), ["one two", "three", "four"]);
        assert_eq!(wrap("a verylongword b", 5), ["a", "verylongword", "b"]);
        assert!(wrap(" ", 5).is_empty());
    }

    #[test]
    fn columns_stand_under_their_heads() {
        let rows = [vec!["ConfigMap".to_owned(), "a".to_owned()], vec!["Role".to_owned(), String::new()]];
        assert_eq!(columns(&["KIND", "NAME"], &rows), ["KIND       NAME", "ConfigMap  a", "Role"]);
    }
}
