//! The parser of templates.
//!
//! A template is text with expressions in double braces. An expression is a string literal, or a variable with a
//! pipeline of functions. A *cast* (`int` or `bool`) changes the type of the result.
//!
//! ```text
//! team-{{ .Namespace.Labels.team | default "none" | lower | trunc 20 }}
//! {{ .Inputs.replicas | int }}
//! {{ .Inputs.admins | each }}
//! {{ "{{" }}
//! ```

use crate::text::excerpt;

use super::{
    CLOSE, Cast, Declarations, Expression, OPEN, Operand, Segment, Template,
    error::{TemplateError, TemplateErrorKind as Kind},
    function::{Function, MAX_FUNCTIONS},
};

const EACH: &str = "each once in a string, directly after an input of type list, a guarded key or its default";
const OPTIONAL: &str = "optional only with an input, and without default or each";

/// Parses a string in linear time. After an error it continues, to find all of them. Also returns the type of the
/// result, which the template lacks if it comes from a value of the class.
pub(super) fn template(source: &str, declared: &Declarations) -> Result<(Template, Option<Cast>), Vec<TemplateError>> {
    let mut segments = Vec::new();
    let mut mistakes = Vec::new();
    let mut casts = Vec::new();
    let mut at = 0;
    let mut has_list = false;

    while let Some(offset) = source[at..].find(OPEN) {
        let open = at + offset;
        if open > at {
            segments.push(Segment::Text(source[at..open].to_owned()));
        }

        let mut scanner = Scanner { source, declared, at: open + OPEN.len() };
        at = match segment(&mut scanner) {
            Ok((segment, cast)) => {
                if let Some(cast) = cast {
                    casts.push((open, cast));
                }
                if matches!(&segment, Segment::Expression(expression) if expression.is_list) {
                    if has_list {
                        mistakes.push((open, Kind::Argument(EACH)));
                    }
                    has_list = true;
                }
                segments.push(segment);
                scanner.at
            }
            Err(kind) => {
                mistakes.push((scanner.at, kind));
                scanner.rest().find(CLOSE).map_or(source.len(), |close| scanner.at + close + CLOSE.len())
            }
        };
    }
    if at < source.len() {
        segments.push(Segment::Text(source[at..].to_owned()));
    }

    // Each error replaces a segment, so both count.
    if segments.len() + mistakes.len() > 1 {
        mistakes.extend(casts.iter().map(|(open, cast)| (*open, Kind::CastNotAlone(*cast))));
    }
    if mistakes.is_empty() {
        Ok((Template { segments }, casts.pop().map(|(_, cast)| cast)))
    } else {
        Err(with_columns(source, mistakes))
    }
}

/// Converts byte positions to columns in characters, in one pass over the text.
fn with_columns(source: &str, mut mistakes: Vec<(usize, Kind)>) -> Vec<TemplateError> {
    mistakes.sort_by_key(|(at, _)| *at);
    let mut from = 0;
    let mut column = 1;
    let mut errors = Vec::with_capacity(mistakes.len());
    for (at, kind) in mistakes {
        column += source[from..at].chars().count();
        from = at;
        errors.push(TemplateError { column, kind });
    }
    errors
}

/// Parses the rest of an expression after the opening braces. After an error, the scanner is at the position of the
/// error.
fn segment(scanner: &mut Scanner<'_>) -> Result<(Segment, Option<Cast>), Kind> {
    scanner.skip_blanks();
    if scanner.rest().starts_with(CLOSE) {
        return Err(Kind::Empty);
    }
    if !scanner.rest().starts_with('"') {
        return expression(scanner);
    }

    let text = scanner.literal()?;
    scanner.skip_blanks();
    match scanner.next_function()? {
        None => Ok((Segment::Quoted(text), None)),
        Some(function) => Err(Kind::Misplaced(excerpt(function))),
    }
}

/// Parses an expression, and checks that its parts fit together.
fn expression(scanner: &mut Scanner<'_>) -> Result<(Segment, Option<Cast>), Kind> {
    let start = scanner.at;
    let Expression { variable, default, functions, before_default, cast, is_list, is_optional } = pipeline(scanner)?;
    if is_optional && (variable.input().is_none() || default.is_some() || is_list) {
        return Err(scanner.back_to(start, Kind::Argument(OPTIONAL)));
    }

    // A value of the class is the same in every namespace, so its functions are applied now.
    if let Operand::Text(value) = variable {
        let text = scanner.declared.apply(value, &functions);
        if cast.is_some_and(|cast| cast.apply(&text).is_err()) {
            let error = Kind::Argument("int only for a value such as 8, and | bool only for true or false");
            return Err(scanner.back_to(start, error));
        }
        return Ok((Segment::Quoted(text), cast));
    }

    if let Some(Operand::Text(default)) = &default
        && let Some(cast) = cast
        && !is_list
        && before_default == functions.len()
    {
        cast.apply(default).map_err(|error| scanner.back_to(start, Kind::Default(error)))?;
    }

    let expression = Expression { variable, default, functions, before_default, cast, is_list, is_optional };
    Ok((Segment::Expression(expression), cast))
}

/// Reads a variable and its functions, up to the closing braces.
fn pipeline(scanner: &mut Scanner<'_>) -> Result<Expression, Kind> {
    let variable = scanner.variable()?;
    let is_key = variable.variables().iter().any(|holder| holder.key().is_some()) && !variable.is_single_input();

    let mut is_list = false;
    let mut is_optional = false;
    let mut default = None;
    let mut functions = Vec::new();
    let mut before_default = 0;
    let mut cast = None;
    loop {
        scanner.skip_blanks();
        let bar = scanner.at;
        let Some(function) = scanner.next_function()? else { break };
        match function {
            "each" if is_key && !is_list && functions.is_empty() && cast.is_none() => is_list = true,
            "each" => return Err(scanner.back_to(bar, Kind::Argument(EACH))),
            "default" if default.is_none() && cast.is_none() && !is_list => {
                scanner.skip_blanks();
                default = Some(match scanner.rest().chars().next() {
                    Some('"') => Operand::Text(scanner.literal()?),
                    Some('.') => scanner.variable()?,
                    _ => return Err(Kind::DefaultWithoutText),
                });
                before_default = functions.len();
            }
            "optional" => is_optional = true,
            "int" if cast.is_none() => cast = Some(Cast::Int),
            "bool" if cast.is_none() => cast = Some(Cast::Bool),
            "default" | "int" | "bool" => return Err(scanner.back_to(bar, Kind::Misplaced(excerpt(function)))),
            name => match text_function(scanner, name)? {
                None => return Err(scanner.back_to(bar, Kind::Function(excerpt(name)))),
                Some(_) if cast.is_some() => return Err(scanner.back_to(bar, Kind::Misplaced(excerpt(name)))),
                Some(_) if functions.len() == MAX_FUNCTIONS => return Err(scanner.back_to(bar, Kind::TooManyFunctions)),
                Some(function) => functions.push(function),
            },
        }
    }

    Ok(Expression { variable, default, functions, before_default, cast, is_list, is_optional })
}

/// The function of this name with its arguments, if there is such a function.
fn text_function(scanner: &mut Scanner<'_>, name: &str) -> Result<Option<Function>, Kind> {
    let mut text = |form| {
        scanner.skip_blanks();
        if scanner.rest().starts_with('"') { scanner.literal() } else { Err(Kind::Argument(form)) }
    };
    Ok(Some(match name {
        "lower" => Function::Lower,
        "upper" => Function::Upper,
        "b64enc" => Function::B64Enc,
        "sha256sum" => Function::Sha256Sum,
        "replace" => {
            let form = r#"replace "old" "new""#;
            Function::Replace(text(form)?, text(form)?)
        }
        "trimPrefix" => Function::TrimPrefix(text(r#"trimPrefix "text""#)?),
        "trimSuffix" => Function::TrimSuffix(text(r#"trimSuffix "text""#)?),
        "trunc" => {
            scanner.skip_blanks();
            let word = scanner.word();
            // Helm reads a number with a leading zero as octal.
            let bytes = word.parse().ok().filter(|bytes: &isize| bytes.to_string() == word);
            Function::Trunc(bytes.ok_or(Kind::Argument("trunc 63"))?)
        }
        _ => return Ok(None),
    }))
}

/// A position in the text, always at a character boundary.
struct Scanner<'s> {
    source: &'s str,
    declared: &'s Declarations,
    at: usize,
}

impl<'s> Scanner<'s> {
    fn rest(&self) -> &'s str {
        &self.source[self.at..]
    }

    fn skip_blanks(&mut self) {
        self.at = self.source.len() - self.rest().trim_start().len();
    }

    /// Everything up to a space, `|`, a quote or the closing braces.
    fn word(&mut self) -> &'s str {
        let rest = self.rest();
        let stop = |c: char| c.is_whitespace() || c == '|' || c == '"';
        let end = rest.find(CLOSE).unwrap_or(rest.len());
        let end = rest[..end].find(stop).unwrap_or(end);
        self.at += end;
        &rest[..end]
    }

    /// A variable, an input, or the text of a value of the class.
    fn variable(&mut self) -> Result<Operand, Kind> {
        let start = self.at;
        let word = self.word();
        if word.is_empty() {
            return Err(self.unexpected());
        }
        self.declared.operand(word).map_err(|error| self.back_to(start, Kind::Variable(error)))
    }

    /// The function after the next `|`, or nothing at the closing braces, which are consumed.
    fn next_function(&mut self) -> Result<Option<&'s str>, Kind> {
        if self.rest().starts_with(CLOSE) {
            self.at += CLOSE.len();
            return Ok(None);
        }
        if !self.rest().starts_with('|') {
            return Err(self.unexpected());
        }
        self.at += 1;
        self.skip_blanks();
        Ok(Some(self.word()))
    }

    /// A string in double quotes, with the escapes of JSON.
    fn literal(&mut self) -> Result<String, Kind> {
        let rest = self.rest();
        let mut escaped = false;
        let end = rest.bytes().enumerate().skip(1).find_map(|(index, byte)| {
            let closes = byte == b'"' && !escaped;
            escaped = byte == b'\\' && !escaped;
            closes.then_some(index + 1)
        });
        let end = end.ok_or(Kind::Literal)?;
        let text = serde_json::from_str(&rest[..end]).map_err(|_| Kind::Literal)?;
        self.at += end;
        Ok(text)
    }

    /// Moves the scanner back to the position of the error.
    fn back_to(&mut self, at: usize, kind: Kind) -> Kind {
        self.at = at;
        kind
    }

    fn unexpected(&self) -> Kind {
        match self.rest().split_whitespace().next() {
            Some(found) => Kind::Unexpected(excerpt(found)),
            None => Kind::Unclosed,
        }
    }
}
