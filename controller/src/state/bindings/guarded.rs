//! Decodes bindings so that an unreadable one does not break the watch of the others (class.md C45).
//!
//! The CRD does not validate the entries of the inventory and the conditions, so they can be malformed. Such a binding
//! is decoded without them and treated as damaged. kube's `DeserializeGuard` would keep only its metadata.

use std::borrow::Cow;

use kube::{Resource, core::ObjectMeta};
use nsclass_shared::api::{InventoryEntry, NamespaceClassBinding};
use serde::{Deserialize, Deserializer, de::Error as _};
use serde_json::{Value, json};

/// A binding, or the reason why it cannot be decoded.
#[derive(Clone, Debug)]
pub struct Guarded(pub Result<NamespaceClassBinding, Unreadable>);

/// The readable parts of a binding that cannot be decoded.
#[derive(Clone, Debug)]
pub struct Unreadable {
    /// Why the binding cannot be decoded.
    pub error: String,
    pub(super) metadata: ObjectMeta,
}

impl<'de> Deserialize<'de> for Guarded {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        struct HasMetadata {
            metadata: ObjectMeta,
        }
        let mut value = Value::deserialize(deserializer)?;
        let error = match NamespaceClassBinding::deserialize(&value) {
            Ok(binding) => return Ok(Self(Ok(binding))),
            Err(error) => error.to_string(),
        };
        if let Some(repaired) = repaired(&mut value) {
            return Ok(Self(Ok(repaired)));
        }
        let HasMetadata { metadata } = HasMetadata::deserialize(&value).map_err(D::Error::custom)?;
        Ok(Self(Err(Unreadable { error, metadata })))
    }
}

/// Decodes the binding without its conditions, which the next reconcile writes again. If that fails, replaces the
/// inventory with one empty entry, which marks it as damaged, so that it is rebuilt (class.md C45).
fn repaired(value: &mut Value) -> Option<NamespaceClassBinding> {
    value.get_mut("status")?.as_object_mut()?.remove("conditions");
    if let Ok(binding) = NamespaceClassBinding::deserialize(&*value) {
        return Some(binding);
    }
    value["status"]["inventory"] = json!([InventoryEntry::default()]);
    NamespaceClassBinding::deserialize(&*value).ok()
}

impl Resource for Guarded {
    type DynamicType = ();
    type Scope = <NamespaceClassBinding as Resource>::Scope;

    fn kind((): &()) -> Cow<'_, str> {
        NamespaceClassBinding::kind(&())
    }

    fn group((): &()) -> Cow<'_, str> {
        NamespaceClassBinding::group(&())
    }

    fn version((): &()) -> Cow<'_, str> {
        NamespaceClassBinding::version(&())
    }

    fn plural((): &()) -> Cow<'_, str> {
        NamespaceClassBinding::plural(&())
    }

    fn meta(&self) -> &ObjectMeta {
        self.0.as_ref().map_or_else(|unreadable| &unreadable.metadata, Resource::meta)
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        self.0.as_mut().map_or_else(|unreadable| &mut unreadable.metadata, Resource::meta_mut)
    }
}

#[cfg(test)]
mod tests {
    use nsclass_reconcile::namespace::damage;

    use super::*;

    fn read(status: &Value) -> Guarded {
        let spec = json!({ "namespaceName": "pay", "className": "std", "instance": "default" });
        let metadata = json!({ "name": "pay", "uid": "a", "resourceVersion": "5" });
        let kind = json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClassBinding" });
        let mut whole = kind;
        whole["metadata"] = metadata;
        whole["spec"] = spec;
        whole["status"] = status.clone();
        serde_json::from_value(whole).unwrap()
    }

    #[test]
    fn c45_an_unreadable_inventory_is_detected_as_damaged() {
        for inventory in [json!([{ "kind": 7 }]), json!("none"), json!([7])] {
            let status = json!({ "observedNamespaceUID": "u", "inventory": inventory, "objects": 1 });
            let binding = read(&status).0.unwrap();
            assert!(damage(&binding).is_some(), "{:?}", binding.status);
        }
    }

    #[test]
    fn c45_unreadable_conditions_do_not_damage_the_inventory_and_other_damage_is_not_repaired() {
        let entry = json!({ "version": "v1", "kind": "ConfigMap", "namespace": "pay", "name": "m" });
        let mut status =
            json!({ "observedNamespaceUID": "u", "inventory": [entry], "objects": 1, "conditions": "fine" });
        assert_eq!(damage(&read(&status).0.unwrap()), None);
        status["objects"] = json!("many");
        let unreadable = read(&status);
        assert_eq!(unreadable.meta().resource_version.as_deref(), Some("5"));
        assert!(unreadable.0.is_err());
    }
}
