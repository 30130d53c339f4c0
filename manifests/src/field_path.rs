//! Paths of fields in a document.

use std::{borrow::Cow, fmt};

use serde_json::Value;

/// One step of a path.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Step {
    /// The key of a mapping.
    Key(Cow<'static, str>),
    /// The index in a sequence, from 0.
    Index(usize),
}

/// The path of a field, displayed as `subjects[0].namespace`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct FieldPath(Vec<Step>);

impl FieldPath {
    /// A path of keys.
    pub fn keys(keys: &[&'static str]) -> Self {
        Self(keys.iter().map(|key| Step::Key(Cow::Borrowed(key))).collect())
    }

    /// This path with one more step.
    #[must_use]
    pub(crate) fn then(&self, step: Step) -> Self {
        let mut steps = Vec::with_capacity(self.0.len() + 1);
        steps.extend_from_slice(&self.0);
        steps.push(step);
        Self(steps)
    }

    /// This path with one more key.
    #[must_use]
    pub(crate) fn key(&self, key: &'static str) -> Self {
        self.then(Step::Key(Cow::Borrowed(key)))
    }

    /// The path of the mapping or sequence that contains the field.
    #[must_use]
    pub(crate) fn parent(&self) -> Self {
        Self(self.0[..self.0.len().saturating_sub(1)].to_vec())
    }

    /// The steps.
    pub(crate) fn steps(&self) -> &[Step] {
        &self.0
    }

    /// The keys, without the indexes of lists.
    pub(crate) fn names(&self) -> Vec<&str> {
        self.0.iter().filter_map(|step| if let Step::Key(key) = step { Some(&**key) } else { None }).collect()
    }

    /// The value at this path, if there is one.
    pub fn find<'v>(&self, value: &'v Value) -> Option<&'v Value> {
        self.0.iter().try_fold(value, |value, step| match step {
            Step::Key(key) => value.get(&**key),
            Step::Index(index) => value.get(index),
        })
    }

    /// Sets the value at this path. Returns false and changes nothing if the mapping that should contain it is missing.
    pub fn set(&self, root: &mut Value, new: Value) -> bool {
        let Some((last, above)) = self.0.split_last() else { return false };
        let holder = above.iter().try_fold(root, |value, step| match step {
            Step::Key(key) => value.get_mut(&**key),
            Step::Index(index) => value.get_mut(index),
        });
        match (holder, last) {
            (Some(Value::Object(map)), Step::Key(key)) => {
                map.insert(key.clone().into_owned(), new);
                true
            }
            (Some(Value::Array(items)), Step::Index(index)) => items.get_mut(*index).map(|item| *item = new).is_some(),
            _ => false,
        }
    }

    /// Removes the value at this path and returns it.
    pub fn remove(&self, root: &mut Value) -> Option<Value> {
        let (last, above) = self.0.split_last()?;
        let holder = above.iter().try_fold(root, |value, step| match step {
            Step::Key(key) => value.get_mut(&**key),
            Step::Index(index) => value.get_mut(index),
        })?;
        match (holder, last) {
            (Value::Object(map), Step::Key(key)) => map.remove(&**key),
            _ => None,
        }
    }
}

impl FromIterator<Step> for FieldPath {
    fn from_iter<T: IntoIterator<Item = Step>>(steps: T) -> Self {
        Self(steps.into_iter().collect())
    }
}

impl fmt::Display for FieldPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, step) in self.0.iter().enumerate() {
            match step {
                Step::Index(index) => write!(f, "[{index}]")?,
                Step::Key(key) if key.contains(['.', '[', ' ']) => write!(f, "[{key:?}]")?,
                Step::Key(key) if at == 0 => write!(f, "{key}")?,
                Step::Key(key) => write!(f, ".{key}")?,
            }
        }
        Ok(())
    }
}
