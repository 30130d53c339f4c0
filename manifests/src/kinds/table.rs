use std::{collections::HashMap, sync::Arc};

use super::{KindInfo, Kinds, Scope, builtin::BUILTIN};

/// A table of kinds.
#[derive(Debug, Clone, Default)]
pub struct KindTable {
    /// By group, then by kind. With two levels, a look-up does not allocate.
    groups: HashMap<Arc<str>, HashMap<Arc<str>, KindInfo>>,
    ready: bool,
}

/// An error in a list of API resources.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "line {line} of the API resources does not have the columns NAME, APIVERSION, NAMESPACED and KIND; pass the output of `kubectl api-resources`"
)]
pub struct TableError {
    /// The line, from 1.
    pub(crate) line: usize,
}

impl KindTable {
    /// The kinds that every API server serves. Custom resources are missing, so the table is not ready.
    pub fn builtin() -> Self {
        let mut table = Self::default();
        for (group, kind, resource, scope) in BUILTIN {
            table.insert(group, kind, resource, *scope);
        }
        table
    }

    /// The names of all resources, such as `secrets` and `jobs.batch`, in any order.
    pub fn resources(&self) -> impl Iterator<Item = String> {
        self.groups.iter().flat_map(|(group, kinds)| {
            let dot = if group.is_empty() { "" } else { "." };
            kinds.values().map(move |kind| format!("{}{dot}{group}", kind.resource))
        })
    }

    /// Adds the output of `kubectl api-resources` (also with `-o wide`). The table is ready afterwards, because it
    /// contains all kinds of the cluster.
    ///
    /// # Errors
    /// [`TableError`] if a line is not empty, not the header, and not a resource.
    pub fn add_api_resources(&mut self, text: &str) -> Result<(), TableError> {
        for (index, line) in text.lines().enumerate() {
            let words: Vec<&str> = line.split_whitespace().collect();
            if words.is_empty() || words.contains(&"NAMESPACED") {
                continue;
            }
            // SHORTNAMES can be empty, so columns are counted from NAMESPACED, which is always `true` or `false`.
            let flag = words.iter().position(|word| matches!(*word, "true" | "false")).filter(|at| *at >= 2);
            let (Some(at), Some(kind)) = (flag, flag.and_then(|at| words.get(at + 1))) else {
                return Err(TableError { line: index + 1 });
            };
            let group = words[at - 1].split_once('/').map_or("", |(group, _)| group);
            let scope = if words[at] == "true" { Scope::Namespaced } else { Scope::Cluster };
            self.insert(group, kind, words[0], scope);
        }
        self.ready = true;
        Ok(())
    }

    /// Adds or replaces one kind.
    pub fn insert(&mut self, group: &str, kind: &str, resource: &str, scope: Scope) {
        let info = KindInfo { resource: resource.into(), scope };
        self.groups.entry(group.into()).or_default().insert(kind.into(), info);
    }

    /// Adds one kind unless the table already has it, so that a CRD in the folder never overrides the cluster.
    pub fn insert_if_unknown(&mut self, group: &str, kind: &str, resource: &str, scope: Scope) {
        if self.find(group, kind).is_none() {
            self.insert(group, kind, resource, scope);
        }
    }

    /// Sets whether the table contains all kinds of the cluster.
    #[must_use]
    pub fn ready(mut self, ready: bool) -> Self {
        self.ready = ready;
        self
    }
}

impl Kinds for KindTable {
    fn find(&self, group: &str, kind: &str) -> Option<&KindInfo> {
        self.groups.get(group)?.get(kind)
    }

    fn is_ready(&self) -> bool {
        self.ready
    }
}

#[cfg(test)]
mod tests {
    use super::{KindTable, TableError};
    use crate::kinds::{Kinds, Scope};

    #[test]
    fn f03_the_scope_of_a_kind_comes_from_the_table() {
        let table = KindTable::builtin();
        assert_eq!(table.find("apps", "Deployment").unwrap().scope, Scope::Namespaced);
        assert_eq!(table.find("", "Namespace").unwrap().scope, Scope::Cluster);
        assert_eq!(table.find("example.com", "Widget"), None);
        assert!(!table.is_ready());
    }

    #[test]
    fn a_table_with_the_output_of_kubectl_api_resources_is_ready() {
        let mut table = KindTable::builtin();
        let text = "NAME  SHORTNAMES  APIVERSION  NAMESPACED  KIND\nwidgets  w  example.com/v1  true  Widget\nracks  example.com/v1  false  Rack  get,list\n";
        table.add_api_resources(text).unwrap();
        assert_eq!(table.find("example.com", "Widget").unwrap().scope, Scope::Namespaced);
        assert_eq!(&*table.find("example.com", "Rack").unwrap().resource, "racks");
        assert!(table.is_ready());
        assert_eq!(table.add_api_resources("nonsense\n"), Err(TableError { line: 1 }));
    }
}
