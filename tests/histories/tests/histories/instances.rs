//! Two instances of the operator with one class (scope.md S35).

use std::sync::Arc;

use nsclass_histories::{model::CLASS, operator::Operator, server::Server};
use serde_json::json;

#[test]
fn s35_an_instance_without_a_namespace_of_the_class_writes_only_its_own_condition() {
    let mut operator = Operator::new();
    let mut server = Server::new("n0");
    server.create_namespace(&json!({ CLASS: "one" }));
    operator.servers = [("n0", server)].into();
    let item = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" } });
    operator.classes.write("one", json!({ "resources": [item] }), operator.now);
    for _ in 0..3 {
        operator.reconcile_class("one", &operator.scope());
        operator.reconcile_namespace("n0", usize::MAX, None);
    }
    let before = operator.classes.objects["one"].clone();
    assert_eq!(before.data["status"]["namespaces"]["ready"], 1);

    // The second instance would not accept the class.
    let mut config = operator.settings.config.clone();
    config.instance = "blue".to_owned();
    config.policy.deny = vec!["v1/ConfigMap".to_owned()];
    operator.settings = Arc::new(config.settings().unwrap());
    operator.reconcile_class("one", &operator.scope());

    let mut after = (*operator.classes.objects["one"]).clone();
    let own = after.data["status"]["conditions"].as_array_mut().unwrap().pop().unwrap();
    assert_eq!([&own["type"], &own["status"]], ["OtherInstance.blue", "True"]);
    assert_eq!(after.data["status"], before.data["status"]);
    assert_eq!(after.metadata.finalizers, before.metadata.finalizers);
}
