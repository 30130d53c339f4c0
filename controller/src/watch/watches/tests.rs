//! Tests of new lists while the process runs, after 410 Gone or a failed watch.

use std::sync::Arc;

use nsclass_shared::api::NamespaceClassBinding;
use serde_json::{Value, json};

use super::*;
use crate::{
    state::bindings::Guarded,
    testing::{FakeServer, context},
};

/// A context without namespaces.
fn empty() -> Arc<Context> {
    let class = json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": "std" } });
    let context = context(&FakeServer::new(|_| None), &class, &[]);
    context.class_queue.open();
    context
}

/// Takes all keys, as workers would before the list is complete.
async fn drain(context: &Context) -> Vec<String> {
    let mut taken = Vec::new();
    for queue in [&context.namespace_queue, &context.class_queue] {
        while queue.depth() > 0 {
            let key = queue.next().await;
            queue.done(&key);
            taken.push(key);
        }
    }
    taken
}

fn of<K: serde::de::DeserializeOwned>(object: Value) -> K {
    serde_json::from_value(object).unwrap()
}

#[tokio::test]
async fn fault09_a_binding_that_changed_or_was_deleted_while_the_watch_was_down_is_reconciled() {
    let context = empty();
    let mut watch = BindingWatch::default();
    let binding = |revision: &str| {
        let metadata = json!({ "name": "pay", "uid": "u", "resourceVersion": revision });
        let binding: NamespaceClassBinding = of(json!({
            "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClassBinding", "metadata": metadata,
            "spec": { "namespaceName": "pay", "className": "std", "instance": "default" },
        }));
        Event::InitApply(Guarded(Ok(binding)))
    };
    let mut relist = async |listed: Option<&str>| {
        let events = [Event::Init].into_iter().chain(listed.map(binding)).chain([Event::InitDone]);
        events.for_each(|event| watch.on_binding(&context, event));
        drain(&context).await
    };
    assert_eq!(relist(Some("7")).await, ["pay", "std"]);
    assert_eq!(relist(Some("7")).await, ["std"], "unchanged");
    assert_eq!(relist(Some("8")).await, ["pay", "std"]);
    assert_eq!(relist(None).await, ["pay", "std"]);
}

#[tokio::test]
async fn fault09_a_class_that_changed_while_the_watch_was_down_is_reconciled_once_the_store_has_it() {
    let context = empty();
    let mut watch = ClassWatch::default();
    let class =
        of(json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": "std" } }));
    watch.on_class(&context, Event::Init);
    watch.on_class(&context, Event::InitApply(class));
    assert_eq!(drain(&context).await, Vec::<String>::new(), "the store does not have it yet");
    watch.on_class(&context, Event::InitDone);
    assert_eq!(drain(&context).await, ["std"]);
}
