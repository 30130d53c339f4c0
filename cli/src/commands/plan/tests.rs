use std::{collections::BTreeMap, sync::Arc};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{ResourceExt, api::DynamicObject};
use nsclass_reconcile::{live::object::LiveObject, object::Refusal, request::Outcome};
use nsclass_shared::{
    class::parse::copy::Sources,
    config::Config,
    identity::{Gvk, ObjectIdentity},
    kinds::Scope,
    names::{EXCEPT_ANNOTATION, POD_SECURITY_LABEL},
    reason::Reason,
    scope::WatchedNamespace,
};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::{
    Checked,
    change::{Cluster, Edit},
    compare::{compare, timing},
    details::Details,
    effects::{Effects, Group},
    entry::FailOn,
    findings::effect::Action,
    report::{Report, json::Json, print},
    summary,
    verify::{dry_runs, protection},
};
use crate::{
    output::{Color, Output},
    preview::{
        classes::{Classes, Environment},
        existing::{Existing, ExistingObjects},
        roles::KnownRoles,
    },
};

pub(super) fn environment() -> Environment {
    let kinds = |gvk: &Gvk| match &*gvk.kind {
        "ClusterRole" => Scope::ClusterScoped,
        "Absent" => Scope::NotServed,
        _ => Scope::Namespaced,
    };
    Environment {
        roles: KnownRoles::default(),
        teams: std::sync::Arc::default(),
        budgets: BTreeMap::new(),
        settings: Config::default().settings().unwrap(),
        kinds: Box::new(kinds),
        sources: Sources::new(),
        revisions: BTreeMap::new(),
        now: "2027-01-01T00:00:00Z".parse().unwrap(),
    }
}

pub(super) fn class(name: &str, spec: &Value) -> (String, DynamicObject) {
    let object = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name, "generation": 1 },
        "spec": spec,
    });
    (name.to_owned(), serde_json::from_value(object).unwrap())
}

fn map(name: &str, data: &Value) -> Value {
    json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name }, "data": data })
}

fn guardrail(kind: &str, name: &str, spec: &Value) -> Value {
    let version = if kind == "NetworkPolicy" { "networking.k8s.io/v1" } else { "v1" };
    json!({ "apiVersion": version, "kind": kind, "metadata": { "name": name }, "spec": spec })
}

pub(super) fn namespace(name: &str, labels: &Value) -> WatchedNamespace {
    serde_json::from_value(json!({
        "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "uid": format!("uid-{name}"), "labels": labels },
    }))
    .unwrap()
}

impl Cluster {
    /// A cluster in which the operator has done everything.
    pub(super) fn settled(classes: &[(String, DynamicObject)], namespaces: Vec<WatchedNamespace>) -> Self {
        let mut cluster = Self { classes: classes.iter().cloned().collect(), namespaces, ..Self::default() };
        cluster.settle();
        cluster
    }

    /// Lets the operator work until it rests.
    fn settle(&mut self) {
        let environment = environment();
        let classes = Classes::new(&self.classes, &environment);
        for namespace in &mut self.namespaces {
            let name = namespace.name_any();
            let labelled = classes.labelled(namespace).into_owned();
            let simulation = classes.simulation(&labelled, self.bindings.get(&name)).run(&ExistingObjects::new());
            match simulation.binding().cloned() {
                Some(binding) => drop(self.bindings.insert(name, binding)),
                None => drop(self.bindings.remove(&name)),
            }
            *namespace = labelled;
        }
    }

    fn plan(&self, edit: &Edit) -> Effects {
        compare(self, edit, &environment(), &ExistingObjects::new()).unwrap().0
    }
}

pub(super) fn edit(class: (String, DynamicObject)) -> Edit {
    Edit { changed: [class].into(), ..Edit::default() }
}

/// The report without the checks that need a cluster or files.
fn report_of(effects: &Effects, fail_on: &[FailOn]) -> Report {
    let entries = protection::gaps(&effects.protection);
    Checked { effects: effects.clone(), details: Details::default(), entries }.into_report(fail_on, &[])
}

fn text(effects: &Effects) -> String {
    readable(effects, false, false)
}

fn readable(effects: &Effects, markdown: bool, all: bool) -> String {
    print::readable(&report_of(effects, &[]), markdown, all, &Output::stdout(Color::Never))
}

/// The exit code and the message with which one value of `--fail-on` fails.
fn failure(effects: &Effects, fail_on: FailOn) -> Option<(u8, String)> {
    report_of(effects, &[fail_on]).verdict.failure.map(|failure| (failure.exit_code, failure.message))
}

fn losses(effects: &Effects) -> Vec<String> {
    let json = json!(Json::of(&report_of(effects, &[])));
    serde_json::from_value(json["losses"].clone()).unwrap_or_default()
}

fn team(port: u16, more: &[Value]) -> (String, DynamicObject) {
    let policy = guardrail("NetworkPolicy", "allow-dns", &json!({ "egress": [{ "ports": [{ "port": port }] }] }));
    let about = map("about", &json!({ "team": "{{ .Namespace.Labels.team }}", "of": "{{ .Namespace.Name }}" }));
    let resources = [&[policy, about], more].concat();
    class("team", &json!({ "resources": resources }))
}

fn teams(count: usize) -> Vec<WatchedNamespace> {
    let label = |index: usize| json!({ "nsclass.io/name": "team", "team": if usize::is_multiple_of(index, 2) { "blue" } else { "red" } });
    (0..count).map(|index| namespace(&format!("ns-{index}"), &label(index))).collect()
}

#[test]
fn c80_equal_changes_are_shown_together() {
    let cluster = Cluster::settled(&[team(53, &[])], teams(5));
    assert!(cluster.plan(&edit(team(53, &[]))).groups.is_empty(), "the same class changes nothing");
    let gpu = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "gpu" }, "spec": { "hard": { "pods": "{{ .Namespace.Labels.pods }}" } } });
    insta::assert_snapshot!(text(&cluster.plan(&edit(team(5353, &[gpu])))), @r#"
    NamespaceClass team: 5 namespaces

    5 namespaces: ns-0, ns-1, ns-2 and 2 more
      NetworkPolicy allow-dns changes
           - ports:
        -    - port: 53
        +    - port: 5353
      blocked: spec.resources[2].spec.hard.pods (v1/ResourceQuota gpu): the namespace has no .Namespace.Labels.pods; set it on the namespace, or give a default: {{ .Namespace.Labels.pods | default "…" }} (RenderFailed)

    Total for 5 namespaces: 5 objects to change, 5 namespaces blocked.
    "#);
}

#[test]
fn c80_the_fields_that_the_default_account_gains_or_loses_are_shown() {
    let account = [json!({
        "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "default" },
        "automountServiceAccountToken": false,
    })];
    let added = text(&Cluster::settled(&[team(53, &[])], teams(1)).plan(&edit(team(53, &account))));
    assert!(added.contains("+automountServiceAccountToken: false"), "{added}");
    let removed = text(&Cluster::settled(&[team(53, &account)], teams(1)).plan(&edit(team(53, &[]))));
    assert!(removed.contains("-automountServiceAccountToken: false"), "{removed}");
}

#[test]
fn c80_a_change_of_a_variable_is_shown_with_its_values() {
    let cluster = Cluster::settled(&[team(53, &[])], teams(5));
    let about = map("about", &json!({ "team": "team {{ .Namespace.Labels.team }}", "of": "ns {{ .Namespace.Name }}" }));
    let policy = guardrail("NetworkPolicy", "allow-dns", &json!({ "egress": [{ "ports": [{ "port": 53 }] }] }));
    let changed = class("team", &json!({ "resources": [policy, about] }));
    insta::assert_snapshot!(text(&cluster.plan(&edit(changed))), @r"
    NamespaceClass team: 5 namespaces

    5 namespaces: ns-0, ns-1, ns-2 and 2 more
      ConfigMap about changes
         data:
        -  of: {{ .Namespace.Name }}
        -  team: (differs)
        +  of: ns {{ .Namespace.Name }}
        +  team: (differs)
        before, team: red in 2 namespaces (ns-1, ns-3); before, team: blue in 3 namespaces (ns-0, ns-2, ns-4)
        team: team red in 2 namespaces (ns-1, ns-3); team: team blue in 3 namespaces (ns-0, ns-2, ns-4)

    Total for 5 namespaces: 5 objects to change.
    ");
}

#[test]
fn c86_a_text_that_keeps_its_value_is_no_change_and_only_changed_lines_list_values() {
    let about = |owner: &str, version: &str| {
        let data = json!({ "owner": owner, "team": "{{ .Namespace.Labels.team }}", "version": version });
        class("team", &json!({ "resources": [map("about", &data)] }))
    };
    let cluster = Cluster::settled(&[about("{{ .Namespace.Labels.own }}", "one")], {
        let mut namespaces = teams(2);
        for namespace in &mut namespaces {
            let name = namespace.name_any();
            namespace.labels_mut().insert("own".to_owned(), name);
        }
        namespaces
    });
    insta::assert_snapshot!(text(&cluster.plan(&edit(about("{{ .Namespace.Name }}", "two")))), @r"
    NamespaceClass team: 2 namespaces

    2 namespaces: ns-0, ns-1
      ConfigMap about changes
           team: (differs)
        -  version: one
        +  version: two

    Total for 2 namespaces: 2 objects to change.
    ");
}

#[test]
fn c80_a_deleted_class_says_when_and_how_fast_its_objects_are_removed() {
    let cluster = Cluster::settled(&[team(53, &[])], teams(40));
    let effects = cluster.plan(&Edit { deleted: vec!["team".to_owned()], ..Edit::default() });
    insta::assert_snapshot!(text(&effects), @r"
    NamespaceClass team: 40 namespaces

    40 namespaces: ns-0, ns-1, ns-10 and 37 more; after 1m
      ConfigMap about is deleted, because its class is deleted
      NetworkPolicy allow-dns is deleted, because its class is deleted

    Removals: ConfigMap about from 40 namespaces, NetworkPolicy allow-dns from 40 namespaces

    Note: 40 namespaces lose most of their objects of NamespaceClass team: 3 at once, and the others one by one within 1h 40m. To remove them faster: nsclass allow-removals team --for 1h

    Total for 40 namespaces: 80 objects to delete.
    ");
}

#[test]
fn c80_a_changed_label_moves_a_namespace_to_another_class() {
    let other = class("other", &json!({ "resources": [map("about", &json!({})), map("new", &json!({}))] }));
    let cluster = Cluster::settled(&[team(53, &[]), other], teams(2));
    let relabel = |class: &str| Edit { labelled: Some(("ns-1".to_owned(), class.to_owned())), ..Edit::default() };
    insta::assert_snapshot!(text(&cluster.plan(&relabel("other"))), @r#"
    NamespaceClass other: 1 namespace

    1 namespace: ns-1; before, in NamespaceClass team
      ConfigMap about changes
           labels:
        -    nsclass.io/class: team
        +    nsclass.io/class: other
             nsclass.io/managed: "true"
             nsclass.io/namespace: {{ .Namespace.Name }}
        -data:
        -  of: {{ .Namespace.Name }}
        -  team: red
        +data: {}
      ConfigMap new is new
        +data: {}
      NetworkPolicy allow-dns is deleted, because the class of the namespace does not have it

    Removals: NetworkPolicy allow-dns from 1 namespace

    Total for 1 namespace: 1 object to create, 1 object to change, 1 object to delete.
    "#);
    let left = cluster.plan(&relabel(""));
    assert_eq!(left.removals().into_keys().collect::<Vec<_>>(), ["ConfigMap about", "NetworkPolicy allow-dns"]);
}

#[test]
fn c80_included_classes_and_selectors_are_considered() {
    let base = |value: &str| class("base", &json!({ "resources": [map("base", &json!({ "v": value }))] }));
    let all = class("all", &json!({ "includes": ["base"], "resources": [map("all", &json!({}))] }));
    let namespaces = vec![
        namespace("a", &json!({ "nsclass.io/name": "all" })),
        namespace("b", &json!({ "var.nsclass.io/env": "prod" })),
    ];
    let cluster = Cluster::settled(&[base("1"), all], namespaces);
    insta::assert_snapshot!(text(&cluster.plan(&edit(base("2")))), @r#"
    NamespaceClass all: 1 namespace

    1 namespace: a
      ConfigMap base changes
         data:
        -  v: "1"
        +  v: "2"

    Total for 1 namespace: 1 object to change.
    "#);
    let selecting = class(
        "prod",
        &json!({
            "namespaceSelector": { "matchLabels": { "var.nsclass.io/env": "prod" } }, "resources": [map("prod", &json!({}))],
        }),
    );
    insta::assert_snapshot!(text(&cluster.plan(&edit(selecting))), @r"
    NamespaceClass prod: 1 namespace

    1 namespace: b
      ConfigMap prod is new
        +data: {}

    Total for 1 namespace: 1 object to create.
    ");
}

#[test]
fn c80_values_of_secrets_are_hidden() {
    let secret = |value: &str| {
        let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "s" }, "stringData": { "a": value, "b": "same" } });
        class("team", &json!({ "resources": [secret] }))
    };
    let cluster = Cluster::settled(&[secret("old")], teams(1));
    insta::assert_snapshot!(text(&cluster.plan(&edit(secret("new")))), @r#"
    NamespaceClass team: 1 namespace

    1 namespace: ns-0
      Secret s changes
         data:
        -  a: "*** (before)"
        +  a: "*** (after)"
           b: "***"

    Total for 1 namespace: 1 object to change.
    "#);
}

#[test]
fn c80_namespaces_that_are_not_up_to_date_are_named() {
    let mut cluster = Cluster::settled(&[team(53, &[])], teams(3));
    cluster.classes.extend([team(54, &[])]);
    insta::assert_snapshot!(text(&cluster.plan(&edit(team(55, &[])))), @r"
    NamespaceClass team: 3 namespaces

    3 namespaces: ns-0, ns-1, ns-2
      NetworkPolicy allow-dns changes
           - ports:
        -    - port: 54
        +    - port: 55

    Note: not up to date before this change (Applying): ns-0, ns-1, ns-2. For the cause: nsclass explain ns-0

    Total for 3 namespaces: 3 objects to change.
    ");
    assert!(cluster.plan(&edit(team(54, &[]))).groups.is_empty(), "this edit happens anyway");
}

#[test]
fn c80_an_invalid_class_has_no_plan() {
    let cluster = Cluster::settled(&[], Vec::new());
    let invalid = edit(class("team", &json!({ "resources": [map("a", &json!({ "a": "{{ .Wrong }}" }))] })));
    let error = compare(&cluster, &invalid, &environment(), &ExistingObjects::new()).err().unwrap().to_string();
    assert!(error.contains("NamespaceClass team: spec.resources[0].data.a"), "{error}");
}

#[test]
fn c80_markdown_has_the_differences_in_code_blocks() {
    let cluster = Cluster::settled(&[team(53, &[])], teams(1));
    let effects = cluster.plan(&edit(team(54, &[])));
    insta::assert_snapshot!(readable(&effects, true, false), @r"
    ### NamespaceClass team: 1 namespace

    1 namespace: ns-0

    - NetworkPolicy allow-dns changes
      ```diff
         - ports:
      -    - port: 53
      +    - port: 54
      ```

    Total for 1 namespace: 1 object to change.
    ");
}

/// Items by name, whether the class includes another, and whether it selects namespaces.
type Spec = (BTreeMap<i32, (i32, Value)>, bool, bool);

/// Classes that include each other or select namespaces, with items that not every namespace gets.
fn classes() -> impl Strategy<Value = Vec<(String, DynamicObject)>> {
    let item = (0..4, 0..3, any::<bool>()).prop_map(|(name, value, is_for_some): (i32, i32, bool)| {
        let mut item = map(&format!("m{name}"), &json!({ "v": value.to_string(), "of": "{{ .Namespace.Name }}" }));
        if is_for_some {
            item["metadata"]["annotations"] = json!({ "nsclass.io/when": "var.nsclass.io/env=prod" });
        }
        (name, item)
    });
    let spec = (proptest::collection::btree_map(0..4, item, 1..4), any::<bool>(), any::<bool>());
    proptest::collection::vec(spec, 2).prop_map(|specs| {
        let class = |(index, (items, includes, selects)): (usize, Spec)| {
            let items: BTreeMap<i32, Value> = items.into_values().collect();
            let mut spec = json!({ "resources": items.into_values().collect::<Vec<_>>() });
            if includes && index == 0 {
                spec["includes"] = json!(["c1"]);
            }
            if selects {
                spec["namespaceSelector"] = json!({ "matchLabels": { "var.nsclass.io/env": "prod" } });
            }
            class(&format!("c{index}"), &spec)
        };
        specs.into_iter().enumerate().map(class).collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(nsclass_testkit::size(64, 256)))]

    #[test]
    fn c80_exactly_the_planned_objects_change(before in classes(), after in classes(), delete in any::<bool>()) {
        let namespaces = [("a", json!({ "nsclass.io/name": "c0" })), ("b", json!({ "nsclass.io/name": "c1" })), ("c", json!({ "var.nsclass.io/env": "prod" })), ("d", json!({}))];
        let namespaces = namespaces.map(|(name, labels)| namespace(name, &labels));
        let mut cluster = Cluster::settled(&before, namespaces.into());
        let deleted = if delete { vec!["c1".to_owned()] } else { Vec::new() };
        let mut changed: BTreeMap<_, _> = after.into_iter().collect();
        if delete {
            // A class that includes a deleted one is invalid.
            for class in changed.values_mut() {
                class.data["spec"].as_object_mut().unwrap().remove("includes");
            }
        }
        let edit = Edit { changed, deleted, ..Edit::default() };
        let objects = |cluster: &Cluster| -> BTreeMap<(String, String), String> {
            let entries = cluster.bindings.iter().flat_map(|(namespace, binding)| {
                binding.status.iter().flat_map(|status| &status.inventory).map(move |entry| {
                    ((namespace.clone(), format!("{} {}", entry.kind, entry.name)), entry.applied.clone())
                })
            });
            entries.collect()
        };
        let mut planned = BTreeMap::new();
        for Group { namespaces, effect } in cluster.plan(&edit).groups {
            for (namespace, change) in namespaces.iter().flat_map(|namespace| effect.changes.iter().map(move |change| (namespace, change))) {
                planned.insert((namespace.clone(), change.object.clone()), change.action);
            }
        }
        let old = objects(&cluster);
        cluster.classes = edit.apply(&cluster.classes, &environment()).unwrap();
        cluster.settle();
        let new = objects(&cluster);
        let happened: BTreeMap<_, _> = old.keys().chain(new.keys()).filter_map(|object| {
            let action = match (old.get(object), new.get(object)) {
                (Some(old), Some(new)) if old == new => return None,
                (Some(_), Some(_)) => Action::Update,
                (None, _) => Action::Create,
                (_, None) => Action::Delete,
            };
            Some((object.clone(), action))
        }).collect();
        prop_assert_eq!(planned, happened);
        let again = cluster.plan(&Edit { deleted: Vec::new(), ..edit });
        prop_assert!(again.groups.is_empty() || delete);
    }
}

#[test]
fn c91_existing_objects_are_taken_over_or_say_why_not() {
    let mut cluster = Cluster::settled(&[], teams(4));
    let existing = |name: &str, fields: usize, refused: Option<Outcome>| {
        let identity = ObjectIdentity {
            group: String::new(),
            kind: "ConfigMap".into(),
            namespace: Some(name.into()),
            name: "about".into(),
        };
        let live = LiveObject { uid: "theirs".into(), managers: vec!["helm".into()], ..LiveObject::default() };
        let diff = if fields == 0 { "" } else { "-  team: none\n+  team: red" };
        (identity, Existing { live, refused, diff: diff.into(), fields, ..Existing::default() })
    };
    let immutable = Outcome::Refused(Refusal { reason: Reason::ImmutableField, message: "data is immutable".into() });
    let all = || -> ExistingObjects {
        [existing("ns-0", 0, None), existing("ns-1", 1, None), existing("ns-2", 0, Some(immutable.clone()))].into()
    };
    let adopting = |adoption: &str| {
        let (name, mut class) = team(53, &[]);
        class.data["spec"]["adoption"] = json!(adoption);
        edit((name, class))
    };
    let plan = |cluster: &Cluster, adoption: &str| {
        let effects = compare(cluster, &adopting(adoption), &environment(), &all()).unwrap().0;
        let details = Details { adoption: Some(effects.adoption()), ..Details::default() };
        let finished = Checked { effects, details, entries: Vec::new() }.into_report(&[], &[]);
        print::readable(&finished, false, false, &Output::stdout(Color::Never))
    };
    insta::assert_snapshot!(plan(&cluster, "Adopt"), @r"
    NamespaceClass team: 4 namespaces

    1 namespace: ns-0
      ConfigMap about is taken over
      NetworkPolicy allow-dns is new
        +spec:
        +  egress:
        +  - ports:
        +    - port: 53

    1 namespace: ns-1
      ConfigMap about is taken over and changes
        -  team: none
        +  team: red
      NetworkPolicy allow-dns is new, as above

    1 namespace: ns-2
      NetworkPolicy allow-dns is new, as above
      blocked: ConfigMap about: data is immutable (ImmutableField)

    1 namespace: ns-3
      ConfigMap about is new
        +data:
        +  of: {{ .Namespace.Name }}
        +  team: red
      NetworkPolicy allow-dns is new, as above

    2 objects in 2 namespaces are taken over, 1 field changes

    Total for 4 namespaces: 5 objects to create, 2 objects to take over, 1 namespace blocked.
    ");

    // The class exists already, but it refuses to take over objects. No creation is certain without the edit.
    let of_new_class = plan(&cluster, "Adopt");
    cluster.classes = adopting("Refuse").changed;
    assert_eq!(plan(&cluster, "Adopt"), of_new_class);
}

#[test]
fn c80_a_plan_shows_the_earlier_revision_of_a_namespace_that_joins_during_a_rollout() {
    let old = [map("old", &json!({}))];
    let mut namespaces = teams(2);
    namespaces.push(namespace("joins", &json!({ "team": "red" })));
    let mut cluster = Cluster::settled(&[team(53, &old)], namespaces);
    let revision = cluster.bindings["ns-0"].status.as_ref().unwrap().revision;
    cluster.classes.get_mut("team").unwrap().data["status"] = json!({ "revision": revision });
    let plan = |mut changed: (String, DynamicObject), rollout: Value| {
        changed.1.data["spec"]["rollout"] = rollout;
        changed.1.data["spec"].as_object_mut().unwrap().retain(|_, value| !value.is_null());
        cluster.plan(&Edit { labelled: Some(("joins".into(), "team".into())), ..edit(changed) })
    };
    assert!(plan(team(53, &old), json!({ "steps": [1] })).catching_up.is_empty(), "there is no new revision");
    assert!(plan(team(54, &[]), Value::Null).catching_up.is_empty(), "there is no rollout");
    let effects = plan(team(54, &[]), json!({ "steps": [1] }));
    assert_eq!(effects.catching_up, ["joins"]);
    insta::assert_snapshot!(text(&effects).replace(&revision.unwrap().to_string(), "OLD"), @r"
    NamespaceClass team: 3 namespaces

    2 namespaces: ns-0, ns-1
      ConfigMap old is deleted, because the class of the namespace does not have it
      NetworkPolicy allow-dns changes
           - ports:
        -    - port: 53
        +    - port: 54

    1 namespace: joins
      ConfigMap about is new
        +data:
        +  of: {{ .Namespace.Name }}
        +  team: red
      NetworkPolicy allow-dns is new
        +spec:
        +  egress:
        +  - ports:
        +    - port: 54

    Unless the rollout starts there, revision OLD comes first:
      ConfigMap about is new, as above
      ConfigMap old is new
        +data: {}
      NetworkPolicy allow-dns is new
        +spec:
        +  egress:
        +  - ports:
        +    - port: 53

    When the rollout arrives:
      ConfigMap old is deleted, because the class of the namespace does not have it
      NetworkPolicy allow-dns changes, as above

    Removals: ConfigMap old from 3 namespaces

    Note: an earlier revision is applied in joins until the rollout arrives there. To skip it, remove spec.rollout for this change

    Note: a rollout delivers the change of NamespaceClass team in steps: 1 namespace, then the last 2. Each step must be ready for 10m

    Total for 3 namespaces: 2 objects to create, 2 objects to change, 2 objects to delete.
    ");
}

#[test]
fn c39_c80_a_namespace_that_leaves_a_suspended_class_is_shown_as_suspended() {
    let other = class("other", &json!({ "resources": [] }));
    let mut cluster = Cluster::settled(&[team(53, &[]), other.clone()], teams(1));
    cluster.classes.get_mut("team").unwrap().annotations_mut().insert("nsclass.io/suspend".into(), "true".into());
    cluster.namespaces[0].labels_mut().insert("nsclass.io/name".into(), "other".into());
    let effects = cluster.plan(&edit(class("other", &json!({ "resources": [map("new", &json!({}))] }))));
    assert_eq!((effects.suspended, effects.groups.len()), (vec!["ns-0".to_owned()], 0));
}

mod assumptions;
mod canaries;
mod exceptions;
mod histories;
mod keys;
mod lost;
mod namespaces;
mod refusals;
mod waiting;

fn with_wrong_orders(cluster: &Cluster, edit: &Edit) -> Effects {
    let environment = environment();
    let (mut effects, next) = compare(cluster, edit, &environment, &ExistingObjects::new()).unwrap();
    effects.wrong_orders = timing::wrong_orders(cluster, edit, &environment, &ExistingObjects::new(), &effects, &next);
    effects
}

#[test]
fn c80_an_item_that_moves_between_two_classes_is_a_removal_with_the_right_order() {
    let spec = |name, includes: &[&str], maps: &[&str]| {
        class(
            name,
            &json!({ "includes": includes, "resources": maps.iter().map(|name| map(name, &json!({}))).collect::<Value>() }),
        )
    };
    let pay = namespace("pay", &json!({ "nsclass.io/name": "app" }));
    let cluster = Cluster::settled(&[spec("base", &[], &["a"]), spec("app", &["base"], &["b", "moves"])], vec![pay]);
    let edit = Edit {
        changed: [spec("base", &[], &["a", "moves"]), spec("app", &["base"], &["b"])].into(),
        ..Edit::default()
    };
    let effects = with_wrong_orders(&cluster, &edit);
    insta::assert_snapshot!(text(&effects), @r"
    Removals: ConfigMap moves, if NamespaceClass app is applied first. First apply base, in a change of its own

    No namespace would change.
    ");
}

#[test]
fn c80_the_order_is_named_although_another_namespace_loses_the_item_and_a_swap_has_none() {
    let spec = |name, includes: &[&str], maps: &[&str]| {
        let resources: Value = maps.iter().map(|name| map(name, &json!({}))).collect();
        class(name, &json!({ "includes": includes, "resources": resources }))
    };
    let of = |class: &str| namespace(class, &json!({ "nsclass.io/name": class }));
    let classes = [spec("base", &[], &["a", "down"]), spec("app", &["base"], &["b", "up"])];
    let cluster = Cluster::settled(&classes, vec![of("app"), of("base")]);
    let advice = |base: &[&str], app: &[&str]| {
        let edit = Edit { changed: [spec("base", &[], base), spec("app", &["base"], app)].into(), ..Edit::default() };
        summary::other_removals(&with_wrong_orders(&cluster, &edit)).collect::<Vec<_>>()
    };
    assert_eq!(
        advice(&["a"], &["b", "up", "down"]),
        ["ConfigMap down, if NamespaceClass base is applied first. First apply app, in a change of its own"]
    );
    assert_eq!(
        advice(&["a", "up"], &["b", "down"]),
        [
            "ConfigMap up, if NamespaceClass app is applied first. Run nsclass suspend app, apply all, then resume it",
            "ConfigMap down, if NamespaceClass base is applied first. Run nsclass suspend base, apply all, then resume it",
        ]
    );
}

#[test]
fn c80_an_item_that_moves_with_its_namespace_is_a_removal_with_the_right_order() {
    let spec = |name, maps: &[&str]| {
        class(name, &json!({ "resources": maps.iter().map(|name| map(name, &json!({}))).collect::<Value>() }))
    };
    let pay = |class: &str| namespace("pay", &json!({ "nsclass.io/name": class }));
    let cluster = Cluster::settled(&[spec("std", &["a", "b", "moves"]), spec("prod", &["a", "b"])], vec![pay("std")]);
    let edit = Edit {
        changed: [spec("std", &["a", "b"]), spec("prod", &["a", "b", "moves"])].into(),
        namespaces: [("pay".to_owned(), pay("prod"))].into(),
        ..Edit::default()
    };
    let effects = with_wrong_orders(&cluster, &edit);
    insta::assert_snapshot!(summary::other_removals(&effects).collect::<Vec<_>>().join("\n"), @r"
    ConfigMap moves, if NamespaceClass std is applied first. First apply prod, then the Namespaces, in a change of its own
    ConfigMap moves, if the Namespaces are applied first. First apply prod, in a change of its own
    ");
}

#[test]
fn c80_a_renamed_class_is_a_removal_with_the_right_order() {
    let named = |name| class(name, &json!({ "resources": [map("moves", &json!({}))] }));
    let pay = |class: &str| namespace("pay", &json!({ "nsclass.io/name": class }));
    let cluster = Cluster::settled(&[named("old")], vec![pay("old")]);
    let edit = Edit {
        deleted: vec!["old".to_owned()],
        namespaces: [("pay".to_owned(), pay("new"))].into(),
        ..edit(named("new"))
    };
    let effects = with_wrong_orders(&cluster, &edit);
    assert_eq!(
        summary::other_removals(&effects).collect::<Vec<_>>(),
        [
            "ConfigMap moves, if NamespaceClass old is deleted first. First apply new, then the Namespaces, in a change of its own"
        ]
    );
}

#[test]
fn c80_what_is_deleted_when_a_suspension_ends_is_a_removal() {
    let mut cluster = Cluster::settled(&[team(53, &[map("old", &json!({}))])], teams(1));
    cluster.namespaces[0].annotations_mut().insert("nsclass.io/suspend".into(), "true".into());
    for (items, removed) in [(vec![], vec!["ConfigMap old"]), (vec![map("old", &json!({ "a": "b" }))], vec![])] {
        let edit = edit(team(53, &items));
        let mut effects = cluster.plan(&edit);
        timing::on_resume(&cluster, &edit, &environment(), &ExistingObjects::new(), &mut effects);
        assert_eq!(effects.removed_on_resume, removed);
    }
}

#[test]
fn c80_a_ttl_for_a_permanent_namespace_is_a_removal() {
    let mut permanent = namespace("blue--db", &json!({ "nsclass.io/home": "blue" }));
    let mut expiring = permanent.clone();
    expiring.annotations_mut().insert("nsclass.io/ttl".into(), "1h".into());
    let edit = Edit { namespaces: [("blue--db".to_owned(), expiring)].into(), ..Edit::default() };
    for created in [None, Some(Time(environment().now))] {
        permanent.metadata.creation_timestamp.clone_from(&created);
        let effects = Cluster::settled(&[], vec![permanent.clone()]).plan(&edit);
        assert_eq!(effects.expired.len(), usize::from(created.is_some()));
    }
}

#[test]
fn c80_an_earlier_expiry_is_a_removal_and_a_later_one_is_not() {
    let claimed = |at: &str| {
        let mut claimed = namespace("blue--1", &json!({ "nsclass.io/home": "blue" }));
        let keys = [("nsclass.io/ttl", "1h"), ("nsclass.io/expires-at", at)];
        claimed.annotations_mut().extend(keys.map(|(key, value)| (key.to_owned(), value.to_owned())));
        claimed
    };
    let mut cluster = Cluster::settled(&[], vec![namespace("blue", &json!({})), claimed("2027-02-01T00:00:00Z")]);
    let edit = Edit { namespaces: [("blue--1".to_owned(), claimed("2026-02-01T00:00:00Z"))].into(), ..Edit::default() };
    insta::assert_snapshot!(text(&cluster.plan(&edit)), @r"
    Removals: 1 namespace with all content, because nsclass.io/expires-at is new, has passed or comes earlier: blue--1

    Total for 1 namespace: 1 namespace to delete.
    ");
    cluster.namespaces[0].annotations_mut().insert("nsclass.io/suspend".into(), "true".into());
    assert!(cluster.plan(&edit).has_changes(), "a suspension only delays it");
    for (at, is_removal) in [("2027-01-31T00:00:00Z", true), ("2027-02-02T00:00:00Z", false)] {
        let edit = Edit { namespaces: [("blue--1".to_owned(), claimed(at))].into(), ..Edit::default() };
        assert_eq!(cluster.plan(&edit).has_changes(), is_removal, "{at}");
    }
}

#[test]
fn c80_a_plan_shows_new_content_without_secrets_and_the_steps_of_a_rollout() {
    let rolling = |items: &[Value]| {
        class("std", &json!({ "resources": items, "rollout": { "steps": [1, "50%"], "pause": "10m" } }))
    };
    let cluster = Cluster::settled(
        &[rolling(&[map("a", &json!({}))])],
        vec![namespace("pay", &json!({ "nsclass.io/name": "std" }))],
    );
    let secret =
        json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "s" }, "stringData": { "key": "hidden" } });
    let items = [map("a", &json!({})), map("b", &json!({ "of": "{{ .Namespace.Name }}" })), secret];
    insta::assert_snapshot!(text(&cluster.plan(&edit(rolling(&items)))), @r#"
    NamespaceClass std: 1 namespace

    1 namespace: pay
      ConfigMap b is new
        +data:
        +  of: {{ .Namespace.Name }}
      Secret s is new
        +data:
        +  key: "***"

    Note: a rollout delivers the change of NamespaceClass std to 1 namespace all at once

    Total for 1 namespace: 2 objects to create.
    "#);
}

#[test]
fn c66_c80_the_deletion_of_a_class_shows_the_move_to_another_one_that_selects_its_namespaces() {
    let selecting = |name, value: &str| {
        class(name, &json!({ "namespaceSelector": {}, "resources": [map("a", &json!({ "v": value }))] }))
    };
    let cluster =
        Cluster::settled(&[selecting("first", "1"), selecting("second", "2")], vec![namespace("pay", &json!({}))]);
    let effects = cluster.plan(&Edit { deleted: vec!["first".into()], ..Edit::default() });
    let effect = &effects.groups[0].effect;
    assert_eq!((&*effect.class, effect.changes[0].action, effects.removals().len()), ("second", Action::Update, 0));
}
