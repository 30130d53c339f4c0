//! Warns about objects outside their namespace that every namespace of a class would use.

use crate::{
    class::{
        finding::{Finding, Reason},
        parse::{CompiledItem, template::Variable},
        path::FieldPath,
    },
    kinds::Scope,
};

/// The name of such an object should contain the name of its namespace. Otherwise the first namespace gets the
/// object, and all others report that it belongs to another namespace (class.md C33).
pub(crate) fn warn(item: &CompiledItem<'_>, scope: Scope, is_elsewhere: bool) -> Option<Finding> {
    if scope != Scope::ClusterScoped && !is_elsewhere {
        return None;
    }
    let name = item.leaves().iter().find(|leaf| leaf.path.matches(&["metadata", "name"]));
    let own = name.is_some_and(|leaf| leaf.template.variables().any(|variable| *variable == Variable::NamespaceName));
    (!own).then(|| {
        let path = FieldPath::of(["metadata", "name"]);
        let message =
            format!("only one namespace can have this {}object", if is_elsewhere { "" } else { "cluster-scoped " });
        item.item_ref().warning(Reason::NotOwned, &path, message, "add {{ .Namespace.Name }} to the name")
    })
}
