use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::{
    class::{
        check::policy::Policy,
        parse::{CompiledClass, ReadClass, guarded::GuardedKeys, inputs::InputSource, variables::Variables},
        render::{
            RenderedItems,
            keys::{ClassKeys, KeyCatalog},
        },
    },
    identity::Gvk,
    kinds::Scope,
};

type Keys = BTreeMap<String, String>;

fn class() -> CompiledClass<'static> {
    let subjects = json!([
        { "nsclass.io/for-each": ".Inputs.groups", "kind": "Group", "name": "{{ .Item }}" },
        { "kind": "User", "name": "{{ .Inputs.lead }}" },
    ]);
    let spec = json!({
        "inputs": {
            "cpu": { "type": "quantity", "default": 2 },
            "groups": { "type": "list", "default": ["platform"] },
            "lead": { "default": "nobody" },
        },
        "resources": [
            { "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "q" }, "spec": { "hard": { "cpu": "{{ .Inputs.cpu }}" } } },
            {
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "b" },
                "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit" }, "subjects": subjects,
            },
        ],
    });
    ReadClass::of_value("std", spec).unwrap().compiled
}

fn heron(inputs: &Value) -> Team {
    Team::new("heron".to_owned(), inputs.as_object().unwrap())
}

fn keys(own: &[(&str, &str)]) -> Keys {
    own.iter().map(|(name, value)| (format!("{GUARDED_PREFIX}{name}"), (*value).to_owned())).collect()
}

fn in_heron<T>(team: Option<&Value>, own: &[(&str, &str)], look: impl FnOnce(&Variables<'_>) -> T) -> T {
    let teams = Teams::new(team.map(heron), Absence::DoesNotExist);
    let labels = [(TEAM_LABEL.to_owned(), "heron".to_owned())].into();
    look(&Variables::live("a", "uid", &labels, &keys(own), "std").with_teams(&teams))
}

fn render(today: &Variables<'_>, recorded: Option<&Keys>) -> RenderedItems {
    let recorded = recorded.map(|values| Variables::recorded("a", "uid", values, "std"));
    let kinds = |_: &Gvk| Scope::Namespaced;
    class().render_under(&Policy::default(), today, recorded.as_ref(), &kinds, &GuardedKeys::default())
}

#[test]
fn c153_an_input_is_the_own_key_or_else_the_value_of_the_team_or_else_the_default() {
    let team = json!({ "cpu": 8, "groups": ["cn=ops,ou=it", 7], "colour": 1.5 });

    let values = in_heron(Some(&team), &[("cpu", "32")], |variables| class().input_values(variables));

    let values: Vec<_> = values.iter().map(|it| (it.value.as_deref().unwrap(), it.source, it.bad.is_some())).collect();
    let groups = (r#"["cn=ops,ou=it","7"]"#, InputSource::Team, false);
    assert_eq!(values, [("32", InputSource::Annotation, false), groups, ("nobody", InputSource::Default, false)]);
}

#[test]
fn c153_a_value_of_a_team_is_checked_like_a_key_and_never_replaced_by_the_default() {
    for (inputs, problem) in [
        (json!({ "cpu": "lots" }), r#"cpu of NamespaceTeam heron cannot be "lots""#),
        (json!({ "cpu": 0.5 }), "cpu of NamespaceTeam heron is neither a string nor an integer"),
        (json!({ "lead": ["a"] }), "lead of NamespaceTeam heron cannot be a list"),
        (json!({ "groups": null }), "groups of NamespaceTeam heron has no value"),
        (json!({ "groups": [false] }), "groups of NamespaceTeam heron has an element that is neither"),
        (json!({ "groups": ["{{ .Namespace.Name }}"] }), "groups of NamespaceTeam heron has a variable"),
    ] {
        let (bad, rendered) = in_heron(Some(&inputs), &[], |today| (class().bad_values(today), render(today, None)));

        assert!(matches!(&bad[..], [only] if only.problem.starts_with(problem)), "{bad:?}");
        assert_eq!((rendered.objects.len(), rendered.withheld.len()), (1, 1), "{inputs}");
    }
}

#[test]
fn c155_an_input_is_unread_only_if_no_class_of_the_team_reads_it() {
    let other = json!({ "inputs": { "gpus": {} }, "namespaceMetadata": { "labels": { "a": "{{ .Inputs.gpus }}" } } });
    let classes = [class(), ReadClass::of_value("gpu", other).unwrap().compiled].map(|class| ClassKeys::of(&class));
    let team = heron(&json!({ "cpus": 8, "gpus": 1, "groups": [] }));
    let unread = |names: &[&str]| -> Vec<String> {
        let found = KeyCatalog::from_iter(&classes).unread_inputs(&team, names);
        found.into_iter().map(|unread| unread.words).collect()
    };

    assert_eq!(unread(&["std", "gpu"]), ["no class of NamespaceTeam heron reads its input cpus; did you mean cpu?"]);
    assert_eq!(unread(&["std"]).len(), 2);
    assert_eq!(unread(&["std", "unknown"]), [""; 0]);
}

fn any_values() -> impl Strategy<Value = Vec<(&'static str, &'static str)>> {
    prop::sample::subsequence(vec![("cpu", "8"), ("groups", "devs,ops"), ("lead", "chief")], 0..=3)
}

fn as_team(values: &[(&str, &str)]) -> Value {
    values.iter().copied().collect()
}

proptest! {
    #[test]
    fn c153_moving_keys_into_a_team_changes_no_object(values in any_values()) {
        let with_keys = in_heron(Some(&json!({})), &values, |today| render(today, None));

        let with_team = in_heron(Some(&as_team(&values)), &[], |today| render(today, Some(&with_keys.values)));

        prop_assert_eq!(with_team.objects, with_keys.objects);
        prop_assert!(with_team.revoked.is_empty());
    }

    #[test]
    fn c154_a_missing_team_takes_nothing_away_and_gives_no_default(values in any_values(), own in any_values()) {
        let before = in_heron(Some(&as_team(&values)), &own, |today| render(today, None));

        let after = in_heron(None, &own, |today| render(today, Some(&before.values)));

        prop_assert_eq!(&after.values, &before.values);
        prop_assert!(after.revoked.is_empty() && after.withheld.iter().all(|item| !item.withdrawn));
        let mut objects = after.objects.iter().chain(after.withheld.iter().filter_map(|item| item.last.as_ref()));
        prop_assert!(objects.all(|object| before.objects.contains(object)));
    }
}
