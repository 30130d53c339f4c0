//! `nsclass explain NAMESPACE KIND/NAME`: finds the object that the user means, and prints where its fields come from.

use anyhow::{Result, anyhow};
use nsclass_reconcile::live::fields::paths;
use nsclass_shared::{
    api::NamespaceClassBinding,
    class::path::{FieldPath, Step},
    identity::ObjectIdentity,
    names::{FIELD_MANAGER, OBJECT_CLASS_LABEL},
    scope::WatchedNamespace,
    text::nearest,
};
use serde_json::{Value, json};

use crate::{
    explanation::objects::InspectedObject,
    output::{Output, Style},
    preview::{classes::Classes, reader::Reader},
    secrets::DATA_FIELDS,
    words,
};

/// The object that the user means by KIND/NAME. As with kubectl, KIND can also be a resource or its short name.
pub(super) async fn find_object<'o>(
    reader: &Reader,
    objects: &'o [InspectedObject],
    text: &str,
) -> Option<&'o InspectedObject> {
    let (kind, name) = text.split_once('/')?;
    for candidate in objects.iter().filter(|candidate| candidate.object.identity.name == name) {
        let gvk = candidate.object.gvk();
        let plural = candidate.resource.as_ref().map_or("", |resource| &resource.plural);
        if words::means(kind, [&gvk.group, &gvk.kind, plural]) {
            return Some(candidate);
        }

        // Only the API server knows the short names of custom kinds.
        let served = reader.client.list_api_group_resources(&gvk.api_version()).await.unwrap_or_default().resources;
        for resource in served {
            if resource.name == plural && resource.short_names.iter().flatten().any(|short| short == kind) {
                return Some(candidate);
            }
        }
    }
    None
}

/// The KIND/NAME of the object that is most similar to this text, to suggest after a typo.
pub(super) fn similar_name(objects: &[InspectedObject], text: &str) -> Option<String> {
    let identities = objects.iter().map(|candidate| &candidate.object.identity);
    let names: Vec<_> = identities.map(|identity| format!("{}/{}", identity.kind, identity.name)).collect();
    nearest(text, names.iter().map(String::as_str)).map(str::to_owned)
}

/// Prints the fields that the class sets, each with its template, and then the fields that other managers set.
pub(super) fn print(
    inspected: &InspectedObject,
    namespace: Option<&WatchedNamespace>,
    binding: Option<&NamespaceClassBinding>,
    classes: &Classes<'_>,
    out: &mut Output,
) -> Result<()> {
    let identity = &inspected.object.identity;
    out.line(out.paint(Style::Strong, &identity.readable()))?;
    let live = inspected.live.as_ref().map_err(|why| anyhow!("{}: {why}", identity.readable()))?;
    let class = match binding {
        Some(binding) if inspected.is_default_account() => binding.spec.class_name.as_str(),
        _ => live.labels.get(OBJECT_CLASS_LABEL).map_or("", String::as_str),
    };
    let origin = namespace
        .and_then(|namespace| classes.origin(&classes.version(class, namespace, binding), namespace, identity));

    let mut fields = Vec::new();
    if let Some(origin) = &origin {
        out.line(format!("From NamespaceClass {class}: {} ({})\n", origin.item.root(), origin.item.label))?;
        let hidden = json!("***");
        let mut leaves = Vec::new();
        collect_leaves(&origin.manifest, &mut FieldPath::default(), &mut leaves);
        for (path, value) in leaves {
            let is_secret = is_secret_data(identity, &path);
            let value = if is_secret { &hidden } else { value };
            let template = if is_secret { None } else { origin.template(&path) };
            fields.push(json!({ "path": path.to_string(), "value": value, "template": template }));

            let from = template.map(|template| format!("   from {template}")).unwrap_or_default();
            out.line(format!("  {path}: {value}{}", out.paint(Style::Quiet, &from)))?;
        }
    } else {
        out.line(format!("From NamespaceClass {class}, which has no such item now or cannot be read"))?;
    }

    let mut managers = Vec::new();
    for other in &live.others {
        // The operator patches the account and does not apply it, so its own entry is among the others.
        if inspected.is_default_account() && other.manager == FIELD_MANAGER {
            continue;
        }
        let owned_fields = paths(&other.fields.read(), usize::MAX);
        out.line(format!("\nManager {:?} sets {owned_fields}", other.manager))?;
        managers.push(json!({ "manager": other.manager, "fields": owned_fields }));
    }

    out.data(&json!({
        "kind": identity.kind,
        "name": identity.name,
        "class": class,
        "fields": fields,
        "otherManagers": managers,
    }))
}

fn is_secret_data(identity: &ObjectIdentity, path: &FieldPath) -> bool {
    identity.group_kind().is("", "Secret") && DATA_FIELDS.iter().any(|field| path.to_string().starts_with(field))
}

/// Adds every scalar, empty map and empty list in `value` to `leaves`, with its path. `path` is the path of `value`.
fn collect_leaves<'v>(value: &'v Value, path: &mut FieldPath, leaves: &mut Vec<(FieldPath, &'v Value)>) {
    match value {
        Value::Object(map) if !map.is_empty() => {
            for (key, child) in map {
                path.push(Step::Key(key.clone()));
                collect_leaves(child, path, leaves);
                path.pop();
            }
        }
        Value::Array(list) if !list.is_empty() => {
            for (index, child) in list.iter().enumerate() {
                path.push(Step::Index(index));
                collect_leaves(child, path, leaves);
                path.pop();
            }
        }
        _ => leaves.push((path.clone(), value)),
    }
}
