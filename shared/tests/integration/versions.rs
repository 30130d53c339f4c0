//! Bindings of other versions of the operator (faults.md, fault 20).
#![allow(deprecated, reason = "it drives a pass as programs of earlier releases do")]

use std::collections::BTreeMap;

use jiff::Timestamp;
use nsclass_shared::{
    api::NamespaceClassBinding,
    config::NamespaceFinalizer,
    plan::Pass,
    reconcile::namespace::{ClassState, Coverage, NamespaceFacts, NamespaceState, Observed, Outcome, Step},
    scope::Verdict,
};
use serde_json::{Value, json};

/// A pass for the namespace `pay`, whose class does not exist, so that it writes only the binding.
fn written(binding: Value) -> Value {
    let binding: NamespaceClassBinding = serde_json::from_value(binding).unwrap();
    let mut pass = Pass::begin(Observed {
        now: Timestamp::UNIX_EPOCH,
        name: "pay".into(),
        instance: "default".into(),
        namespace: NamespaceState::Present(NamespaceFacts {
            uid: "u".into(),
            terminating: false,
            held: false,
            protected: false,
            metadata: None,
        }),
        scope: Verdict::InScope,
        reserved: false,
        suspended: None,
        unlicensed: None,
        requested: Some(("std".into(), ClassState::Absent)),
        bound: None,
        namespace_finalizer: NamespaceFinalizer::WhenOwed,
        mark_protected: false,
        binding: Some(binding.into()),
        search: None,
        suspects: BTreeMap::new(),
        contested: BTreeMap::new(),
        coverage: Coverage::default(),
        unpaced: false,
        protected: Vec::new(),
        refused: BTreeMap::new(),
    });
    let Some(Step::WriteBinding(binding)) = pass.next_step() else { return Value::Null };
    let written = json!(binding);
    pass.record(Outcome::BindingWritten(binding));
    assert_eq!(pass.next_step(), None);
    written
}

#[test]
fn fault20_fields_of_a_newer_version_in_a_binding_are_kept() {
    let newer = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClassBinding", "metadata": { "name": "pay" },
        "spec": { "namespaceName": "pay", "className": "std", "instance": "default", "priority": { "of": 3 } },
        "status": {
            "observedNamespaceUID": "u", "objects": 1, "wave": [1, null],
            "inventory": [{ "version": "v1", "kind": "ConfigMap", "namespace": "pay", "name": "a", "uid": "x", "checksum": "c" }],
        },
    });
    let back = written(newer.clone());
    assert_eq!(back["status"]["conditions"][0]["reason"], "ClassNotFound");
    for path in ["/spec/priority", "/status/wave", "/status/inventory"] {
        assert_eq!(back.pointer(path), newer.pointer(path), "{path}");
    }
}

#[test]
fn fault20_a_binding_of_an_older_version_is_understood() {
    let older = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClassBinding", "metadata": { "name": "pay" },
        "spec": { "namespaceName": "pay", "className": "std", "instance": "default" },
        "status": {
            "observedNamespaceUID": "u", "objects": 1,
            "inventory": [{ "version": "v1", "kind": "ConfigMap", "namespace": "pay", "name": "a" }],
        },
    });
    let back = written(older.clone());
    assert_eq!(back["status"]["inventory"], older["status"]["inventory"], "nothing is lost or made up");
    assert_eq!(back["status"]["conditions"][0]["reason"], "ClassNotFound");
}
