//! Why a namespace gets nothing where no binding says so, and what a mistyped name may mean.

use kube::{ResourceExt, api::DynamicObject};
use nsclass_reconcile::{catalog::Catalog, class as class_reconcile, namespace::Version};
use nsclass_shared::{
    api::{ClassStatus, NamespaceClassBinding, conditions::NAMESPACES_SELECTED, get_condition},
    class::parse::{CompiledClass, template::Variable},
    reason::Remark,
    scope::WatchedNamespace,
    text::nearest,
};
use serde_json::Value;

use crate::preview::{
    classes::{Classes, class_of},
    keys::mistyped_class_label,
};

/// Why a namespace without a binding does not get the class that it requests, or that selects it.
pub(super) fn unbound(namespace: &WatchedNamespace, classes: &Classes<'_>) -> Option<String> {
    if !classes.is_in_scope(namespace) || classes.is_reserved(namespace) {
        let class = class_of(namespace).or_else(|| classes.selecting(namespace).next())?;
        return Some(format!(
            "it does not get NamespaceClass {class}, because it is out of the operator's scope; see the values under \
             `scope`. The namespaces default and kube-*, and that of the operator, also need scope.allowReserved"
        ));
    }

    let labelled = classes.labelled(namespace);
    let class = class_of(&labelled)?;
    let status = classes.catalog.get(class).and_then(|class| ClassStatus::of(&class)).unwrap_or_default();
    let refused = get_condition(&status.conditions, NAMESPACES_SELECTED)
        .filter(|condition| class_of(namespace).is_none() && condition.reason == Remark::SelectionRefused.as_str());
    Some(match refused {
        Some(refused) => format!("NamespaceClass {class} selects it, but {}", refused.message),
        None => {
            format!("the controller has not begun with NamespaceClass {class} here; if that lasts, run nsclass check")
        }
    })
}

/// What the class of a namespace says about a write that the API server refuses.
pub(super) fn refused_write(namespace: &WatchedNamespace, classes: &Classes<'_>) -> Option<String> {
    let class = classes.catalog.get(class_of(namespace)?)?;
    let status = ClassStatus::of(&class)?;
    let refusal = class_reconcile::refused_write(&status, class.metadata.generation)?;
    Some(format!("NamespaceClass {} reports: {refusal}", class.name_any()))
}

/// The message of the halt, if this namespace is one of its causes.
pub(super) fn halt(namespace: &str, class: &DynamicObject) -> Option<String> {
    let status = ClassStatus::of(class)?;
    let halted_by = status.halted_by.as_ref()?;
    if !halted_by.iter().any(|name| name == namespace) {
        return None;
    }
    let message = status.halt()?;

    // The class gives the cause in only one namespace.
    let own_canary =
        status.rollout_record.iter().flat_map(|record| &record.canaries).find(|canary| canary.namespace == namespace);
    Some(match own_canary.and_then(|canary| canary.timed_out.as_ref()) {
        Some(cause) if !message.contains(cause) && halted_by.len() > 1 => {
            format!("{cause}. {message}")
        }
        _ => message.to_owned(),
    })
}

/// Spelling suggestions for the class name, the class label and the keys, and the keys that nothing reads.
pub(super) fn typos(
    namespace: &WatchedNamespace,
    binding: Option<&NamespaceClassBinding>,
    classes: &Classes<'_>,
) -> Vec<String> {
    let keys = || namespace.labels().keys().chain(namespace.annotations().keys()).map(String::as_str);
    let mut typos = Vec::new();
    match class_of(namespace) {
        Some(class) => {
            let includes =
                classes.catalog.get(class).map(|class| class.data["spec"]["includes"].clone()).unwrap_or_default();
            let class_names = includes.as_array().into_iter().flatten().filter_map(Value::as_str).chain([class]);
            for missing in class_names.filter(|name| classes.catalog.get(name).is_none()) {
                if let Some(meant) = nearest(missing, classes.names.iter().map(String::as_str)) {
                    typos.push(format!("there is no class {missing}; did you mean {meant}?"));
                }
            }
        }
        None => typos.extend(mistyped_class_label(namespace)),
    }

    let mut slips = classes.slips(&classes.labelled(namespace));
    let version = class_of(namespace).map(|class| classes.version(class, namespace, binding));
    let lacking_keys: Vec<String> =
        version.iter().flat_map(|version| classes.lacking_keys(version, namespace)).collect();
    let has_inputs = version.iter().filter_map(Version::class).any(CompiledClass::has_inputs);
    let mut unread_keys = if has_inputs { classes.unread_keys(&classes.labelled(namespace)) } else { Vec::new() };

    for wanted in lacking_keys.iter().map(String::as_str) {
        let written = classes.keys().written_for(class_of(namespace).unwrap_or_default(), wanted, keys());
        slips.retain(|slip| slip.key.key() != written);
        unread_keys.retain(|key| key.key() != written);
        if let Some(written) = written {
            typos.push(format!("an item needs the key {wanted}, and it has {written}; did you mean the same key?"));
        }
    }

    typos.extend(slips.iter().map(ToString::to_string));
    typos.extend(
        unread_keys.iter().filter_map(Variable::key).map(|key| format!("its class does not read the key {key}")),
    );
    if let Some(class) = class_of(namespace) {
        let unmatched =
            classes.keys().catalog().unmatched_overrides(class, &namespace.name_any(), &classes.overrides(namespace));
        typos.extend(unmatched.into_iter().map(|unmatched| unmatched.words));
    }
    typos.dedup();
    typos
}
