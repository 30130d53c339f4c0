//! What the plan says about exceptions (class.md C77).

use nsclass_shared::identity::ObjectIdentity;

use super::*;
use crate::guardrails::object::identity;

const EXCEPT: &str = "nsclass.io/except";
const UNTIL: &str = "nsclass.io/except-until";

fn editors(groups: &[&str]) -> Value {
    let subjects: Vec<Value> = groups.iter().map(|name| json!({ "kind": "Group", "name": name })).collect();
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "editors" },
        "roleRef": { "kind": "ClusterRole", "name": "edit" }, "subjects": subjects,
    })
}

fn with(items: &[Value]) -> (String, DynamicObject) {
    class("team", &json!({ "resources": items }))
}

fn vault(annotation: Option<(&str, &str)>) -> WatchedNamespace {
    let mut vault = namespace("vault", &json!({ "nsclass.io/name": "team" }));
    vault.annotations_mut().extend(annotation.map(|(key, entries)| (key.to_owned(), entries.to_owned())));
    vault
}

fn live(groups: &[&str]) -> (ObjectIdentity, Arc<Value>) {
    let mut binding = editors(groups);
    binding["metadata"]["namespace"] = json!("vault");
    (identity(&binding).unwrap(), binding.into())
}

#[test]
fn c77_an_item_that_can_arrive_before_its_exception_is_blocked() {
    let about = map("about", &json!({}));
    let excepting = vault(Some((EXCEPT, "RoleBinding/editors")));
    let is_blocked = |before: &WatchedNamespace, old: &[Value], new: &[Value]| {
        let edit = Edit { namespaces: [("vault".to_owned(), excepting.clone())].into(), ..edit(with(new)) };
        let effects = Cluster::settled(&[with(old)], vec![before.clone()]).plan(&edit);
        assert_eq!(text(&effects).contains("Apply the Namespaces first"), failure(&effects, FailOn::Blocked).is_some());
        failure(&effects, FailOn::Blocked).is_some()
    };
    let [without, staff, more] = [vec![about], vec![editors(&["staff"])], vec![editors(&["staff", "vendor"])]];

    assert!(is_blocked(&vault(None), &without, &staff) && is_blocked(&vault(None), &staff, &more));
    assert!(!is_blocked(&excepting, &without, &staff), "the exception is there already");
    assert!(!is_blocked(&vault(None), &staff, &[staff.clone(), without.clone()].concat()), "another item changes");
}

#[test]
fn c77_access_that_an_exception_keeps_is_the_first_loss_if_the_live_object_has_it() {
    let found = |annotation, groups: &[&str]| {
        let mut cluster = Cluster::settled(
            &[with(&[editors(&["staff", "vendor"])])],
            [teams(1), vec![vault(Some(annotation))]].concat(),
        );
        cluster.objects.extend([live(groups)]);
        let effects = cluster.plan(&edit(with(&[editors(&["staff"])])));
        (
            text(&effects).contains("vault: the change does not reach RoleBinding editors"),
            failure(&effects, FailOn::Losses).unwrap().1.replace("the plan has ", ""),
        )
    };
    let kept = "losses: vault: the exception RoleBinding editors keeps what the change takes away: ClusterRole edit of Group vendor";

    for annotation in [(EXCEPT, "RoleBinding/editors"), (UNTIL, "RoleBinding/editors=2999-01-01T00:00:00Z")] {
        let (is_named, losses) = found(annotation, &["vendor"]);
        assert!(is_named && losses.starts_with(kept), "{losses}");
        let (is_named, losses) = found(annotation, &["staff"]);
        assert!(is_named && !losses.contains("exception"), "{losses}");
    }
    let (is_named, losses) = found((UNTIL, "RoleBinding/editors=1960-01-01T00:00:00Z"), &["vendor"]);
    assert!(!is_named && !losses.contains("exception"), "{losses}");
}

#[test]
fn c77_an_excepted_role_keeps_a_permission_also_through_a_wildcard() {
    let role = |verbs: &[&str]| {
        let rule = json!({ "apiGroups": [""], "resources": ["secrets"], "verbs": verbs });
        json!({ "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": { "name": "ops" }, "rules": [rule] })
    };
    let mut cluster = Cluster::settled(&[with(&[role(&["get", "delete"])])], vec![vault(Some((EXCEPT, "Role/ops")))]);
    let mut live_role = role(&["*"]);
    live_role["metadata"]["namespace"] = json!("vault");
    cluster.objects.insert(identity(&live_role).unwrap(), live_role.into());

    let effects = cluster.plan(&edit(with(&[role(&["get"])])));

    let kept: Vec<&String> = effects.exceptions.kept_access.keys().collect();
    assert_eq!(kept, ["the exception Role ops keeps what the change takes away: delete on secrets"]);
}
