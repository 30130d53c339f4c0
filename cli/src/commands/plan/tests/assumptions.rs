//! Where the plan can only assume what a namespace gets, it does not pass its workloads (class.md C127).

use super::*;

fn limited(pods: u8, level: &str, text: &str) -> (String, DynamicObject) {
    let resources =
        [guardrail("ResourceQuota", "q", &json!({ "hard": { "pods": pods } })), map("about", &json!({ "text": text }))];
    class("team", &json!({ "resources": resources, "namespaceMetadata": { "labels": { POD_SECURITY_LABEL: level } } }))
}

fn cluster() -> Cluster {
    let mut cluster = Cluster::settled(&[limited(10, "baseline", "old")], teams(1));
    cluster.namespaces[0].labels_mut().insert(POD_SECURITY_LABEL.to_owned(), "baseline".to_owned());
    cluster
}

fn assumed(cluster: &Cluster, class: (String, DynamicObject)) -> String {
    cluster.plan(&edit(class)).restrictions.assumed.into_values().collect()
}

#[test]
fn c127_a_stricter_limit_in_a_namespace_of_another_instance_is_not_checked() {
    let mut cluster = cluster();
    "blue".clone_into(&mut Arc::make_mut(cluster.bindings.get_mut("ns-0").unwrap()).spec.instance);
    let cause = "the instance blue manages them; to plan them, add --instance blue";
    assert_eq!(assumed(&cluster, limited(2, "baseline", "old")), cause);
    assert_eq!(assumed(&cluster, limited(10, "restricted", "old")), cause);
    assert_eq!(assumed(&cluster, limited(20, "privileged", "new")), "");
    assert_eq!(
        text(&cluster.plan(&edit(limited(10, "baseline", "new")))),
        "Managed by the instance blue, so not planned: 1 namespace (ns-0)\n\nNo namespace of this instance would change."
    );
}

#[test]
fn c127_a_limit_that_a_rollout_with_unread_revisions_still_brings_is_not_checked() {
    let going_to = |(name, mut class): (String, DynamicObject)| {
        let mut cluster = cluster();
        let previous = cluster.bindings["ns-0"].status.as_ref().unwrap().revision;
        class.data["status"] = json!({ "revision": previous, "rollout": { "previous": previous } });
        cluster.classes.insert(name, class);
        cluster
    };
    let cause = "the earlier revisions of NamespaceClass team cannot be read";
    assert_eq!(assumed(&going_to(limited(2, "baseline", "old")), limited(2, "baseline", "new")), cause);
    assert_eq!(assumed(&going_to(limited(10, "restricted", "old")), limited(10, "restricted", "new")), cause);
    assert_eq!(assumed(&going_to(limited(10, "baseline", "next")), limited(10, "baseline", "new")), "");
}
