//! Bindings of other versions of the operator (faults.md, fault 20).

use std::{
    collections::BTreeMap,
    pin::pin,
    task::{Context, Waker},
};

use jiff::Timestamp;
use nsclass_reconcile::{
    namespace::{
        ClassState, Cluster, Confirmation, Coverage, NamespaceFacts, NamespaceState, Observed, Situation, reconcile,
    },
    request::{Outcome, Step},
};
use nsclass_shared::{api::NamespaceClassBinding, config::NamespaceFinalizer, scope::Verdict};
use serde_json::{Value, json};

/// The bindings that a reconcile has written.
#[derive(Default)]
struct WrittenBindings(Vec<Value>);

impl Cluster for WrittenBindings {
    async fn send(&mut self, step: &Step) -> Outcome {
        let Step::WriteBinding(binding) = step else { panic!("only the binding may be written: {step:?}") };
        self.0.push(json!(binding));
        Outcome::BindingWritten(binding.clone())
    }

    async fn confirm(&mut self, _: Option<&NamespaceClassBinding>) -> Confirmation {
        Confirmation::Confirmed
    }
}

/// Reconciles the namespace `pay`, whose class does not exist, so that only the binding is written.
fn written(binding: Value) -> Value {
    let binding: NamespaceClassBinding = serde_json::from_value(binding).unwrap();
    let situation = Situation::of_observed(Observed {
        now: Timestamp::UNIX_EPOCH,
        name: "pay".into(),
        instance: "default".into(),
        namespace: NamespaceState::Present(NamespaceFacts {
            uid: "u".into(),
            terminating: false,
            held: false,
            protected: false,
            labelled_by: None,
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
        unrecorded: Vec::new(),
        suspects: BTreeMap::new(),
        contested: BTreeMap::new(),
        coverage: Coverage::default(),
        unpaced: false,
        last_applied: Vec::new(),
    });

    let mut bindings = WrittenBindings::default();
    let has_ended = pin!(reconcile(&mut bindings, &situation)).poll(&mut Context::from_waker(Waker::noop())).is_ready();

    assert!(has_ended);
    assert_eq!(bindings.0.len(), 1);
    bindings.0.remove(0)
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
