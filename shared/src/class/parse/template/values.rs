//! `spec.values`: constants of a class (class.md C28).
//!
//! They are written into the strings of the class before anything else reads those. So for the rights of authors, for
//! the checks and for the plan, an edit of a value is an edit of the items that use it.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{Function, Input, Operand, VALUES_PREFIX, Variable, VariableError};
use crate::{
    api::{MAX_DECLARATIONS, MAX_VALUE_LENGTH},
    class::{
        budget::MAX_CLASS_BYTES,
        finding::{Finding, Reason},
        path::FieldPath,
    },
    text::{excerpt, nearest},
};

/// The values and inputs of one class, while it is compiled.
#[derive(Debug, Default)]
pub(crate) struct Declarations {
    pub(super) by_key: BTreeMap<String, String>,
    pub(crate) inputs: BTreeMap<String, Arc<Input>>,
    /// The bytes that the values have given so far. A long value that is used very often could fill the memory.
    bytes_added: Cell<usize>,
    read_values: RefCell<BTreeSet<String>>,
}

impl Declarations {
    pub(crate) fn of_values(by_key: BTreeMap<String, String>) -> Self {
        Self { by_key, ..Self::default() }
    }

    /// The keys of the values that no template has used so far.
    pub(crate) fn unread_values(&self) -> impl Iterator<Item = &String> {
        self.by_key.keys().filter(|key| !self.read_values.borrow().contains(*key))
    }

    /// What is wrong with the values, after they were used.
    pub(crate) fn error(&self) -> Option<Finding> {
        let path = FieldPath::of(["spec", "values"]);
        let is_key = |key: &str| {
            (1..=63).contains(&key.len())
                && key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        };
        let (message, remedy) = if self.by_key.len() > MAX_DECLARATIONS
            || self.by_key.values().any(|value| value.chars().count() > MAX_VALUE_LENGTH)
        {
            (
                format!("a class can have {MAX_DECLARATIONS} values of {MAX_VALUE_LENGTH} characters each"),
                "use fewer or shorter ones",
            )
        } else if self.bytes_added.get() > MAX_CLASS_BYTES {
            (format!("the values add more than {MAX_CLASS_BYTES} bytes to the class"), "use them less often")
        } else {
            let key = self.by_key.keys().find(|key| !is_key(key))?;
            (format!("{} is not a valid key", excerpt(key)), "use at most 63 letters, digits, dashes and underscores")
        };
        Some(Finding::of_class(Reason::ClassInvalid, &path, message, remedy))
    }

    /// The value, input or variable that a word names.
    pub(crate) fn operand(&self, word: &str) -> Result<Operand, VariableError> {
        if let Some(key) = word.strip_prefix(VALUES_PREFIX) {
            if !self.by_key.contains_key(key) && self.inputs.contains_key(key) {
                return Err(VariableError::Unknown {
                    name: excerpt(word),
                    meant: Some(format!("{}{key}", Input::PREFIX)),
                });
            }
            let text = find(&self.by_key, VALUES_PREFIX, key)?;
            self.read_values.borrow_mut().insert(key.to_owned());
            Ok(Operand::Text(self.within_byte_limit(|| Some(text.clone()))))
        } else if let Some(name) = word.strip_prefix(Input::PREFIX) {
            find(&self.inputs, Input::PREFIX, name).cloned().map(Operand::Input)
        } else {
            Variable::parse(word).map(Operand::Variable)
        }
    }

    pub(super) fn apply(&self, value: String, functions: &[Function]) -> String {
        functions.iter().fold(value, |text, function| self.within_byte_limit(|| function.apply(&text)))
    }

    /// Beyond the limit, the text is empty, and [`Self::error`] refuses the class.
    fn within_byte_limit(&self, make: impl FnOnce() -> Option<String>) -> String {
        let text = if self.bytes_added.get() <= MAX_CLASS_BYTES { make() } else { None };
        self.bytes_added.set(text.as_ref().map_or(usize::MAX, |text| self.bytes_added.get() + text.len()));
        text.unwrap_or_default()
    }
}

fn find<'m, T>(declared: &'m BTreeMap<String, T>, prefix: &str, name: &str) -> Result<&'m T, VariableError> {
    declared.get(name).ok_or_else(|| {
        let meant = nearest(name, declared.keys().take(MAX_DECLARATIONS).map(String::as_str));
        let spelled = |name: &str| format!("{prefix}{name}");
        VariableError::Unknown { name: excerpt(&spelled(name)), meant: meant.map(spelled) }
    })
}

#[cfg(test)]
mod tests;
