//! A guardrail is compared wherever it comes from (class.md C133).

use proptest::{prelude::*, sample::select};

use super::{
    SHOP, class, expect,
    guardrails::{LOSSES, PASSED, binding, limit, role},
    policy, quota, team,
};

const CHECKS: &str = "--fail-on blocked,losses,workloads";
const SUSPENDED: &str = "annotations: { nsclass.io/suspend: 'true' }, labels:";

fn plain(object: &str) -> String {
    format!("---\n{}\n", object.replace("metadata: {", "metadata: { namespace: shop,"))
}

/// A class must not be empty.
fn with_filler(name: &str, items: &str) -> String {
    format!("{{ apiVersion: v1, kind: ConfigMap, metadata: {{ name: {name} }} }}, {items}")
}

fn team_with(items: &str) -> String {
    team(&with_filler("about", items))
}

/// An object, an edit that harms, and what the plan must say about that.
#[derive(Clone, Debug)]
struct Harm {
    good: String,
    bad: String,
    code: i32,
    words: &'static str,
}

fn harms() -> Vec<Harm> {
    let harm = |good: String, from, to, code, words| Harm { bad: good.replace::<&str>(from, to), good, code, words };
    let range = limit("LimitRange", "r", "limits: [{ type: Pod, max: { cpu: 2, memory: 1Gi } }]");
    vec![
        harm(binding("ClusterRole", "edit"), "devs", "dves", 3, "Group devs loses ClusterRole edit in shop"),
        harm(role("Role", "dev", "get, patch"), ", patch", "", 3, "Group devs loses patch on deployments.apps in shop"),
        harm(quota(5), "pods: 5", "", 3, "shop: no quota limits pods any more"),
        harm(quota(5), "5", "0", 2, "shop: pods falls from 5 to 0"),
        harm(range, "cpu: 2,", "", 3, "shop: no LimitRange has a maximum of cpu"),
        harm(policy("policyTypes: [Ingress]"), "Ingress", "Ingress, Egress", 3, "cut: DNS in shop"),
        harm(policy("ingress: []"), "[]", "[{}]", 3, "opening: shop"),
    ]
}

#[derive(Clone, Copy, Debug)]
enum Source {
    Plain,
    Class,
    Included,
    /// The plain manifest of the good object is still in the files.
    Adopted,
}

const MOVES: &[(Source, Source)] = {
    use Source::{Adopted, Class, Included, Plain};
    &[
        (Plain, Plain),
        (Plain, Class),
        (Plain, Included),
        (Plain, Adopted),
        (Adopted, Adopted),
        (Adopted, Class),
        (Class, Class),
        (Included, Included),
    ]
};

fn side(source: Source, object: &str, good: &str) -> String {
    let (own, included, manifest) = match source {
        Source::Plain => ("", "", plain(object)),
        Source::Class => (object, "", String::new()),
        Source::Included => ("", object, String::new()),
        Source::Adopted => (object, "", plain(good)),
    };
    let adoption = if matches!(source, Source::Adopted) { "Adopt" } else { "Refuse" };
    let team = team_with(own).replacen("resources", &format!("adoption: {adoption}, includes: [common], resources"), 1);
    [team, class("common", &with_filler("common", included)), manifest, plain(&binding("Role", "dev"))].concat()
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(nsclass_testkit::size(40, 600)) })]

    #[test]
    fn c133_no_source_and_no_suspension_hides_a_harmful_edit_and_a_move_is_no_loss(
        Harm { good, bad, code, words } in select(harms()),
        (from, to) in select(MOVES),
        is_suspended in any::<bool>(),
    ) {
        let lab = SHOP.replace("shop", "lab").replace("team", "other");
        let lab = if is_suspended { lab.replace("labels:", SUSPENDED) } else { lab };
        let files = |source, object: &str, pods| side(source, object, &good) + &class("other", &quota(pods)) + &lab;

        expect(&files(from, &good, 1), &files(to, &bad, 2), CHECKS, code, words);
        // A class that gets the object can need new rights.
        expect(&files(from, &good, 1), &files(to, &good, 2), CHECKS, 0, "Passed");
    }
}

#[test]
fn c133_a_manifest_that_goes_before_its_item_arrives_is_a_loss() {
    for (object, words) in [
        (quota(5), "no quota limits pods"),
        (binding("ClusterRole", "edit"), "loses ClusterRole edit"),
        (policy("ingress: []"), "isolated"),
    ] {
        let old = team_with("") + &plain(&object);
        expect(&old, &team_with(""), LOSSES, 3, words);
        for (from, to) in [("labels:", SUSPENDED), ("resources", "rollout: { steps: [1] }, resources")] {
            expect(&old.replace(from, to), &team_with(&object).replace(from, to), LOSSES, 3, words);
        }
    }
}

#[test]
fn c133_an_item_that_does_not_adopt_hides_no_edit_of_the_plain_object() {
    for Harm { good, bad, code, words } in harms() {
        let side = |item: &str, manifest: &str| team_with(item) + manifest + &plain(&binding("Role", "dev"));
        expect(&side("", &plain(&good)), &side(&bad, &plain(&good)), CHECKS, 0, "only with adoption: Adopt");
        expect(&side("", &plain(&good)), &side(&good, &plain(&bad)), CHECKS, code, words);
        expect(&side(&bad, &plain(&good)), &side(&bad, ""), CHECKS, code, words);
    }
}

#[test]
fn c133_an_adoption_is_compared_also_if_its_item_came_with_an_earlier_edit() {
    for Harm { good, bad, code, words } in harms() {
        for (item, code, words) in [(&bad, code, words), (&good, 0, PASSED)] {
            let adopting = side(Source::Adopted, item, &good);
            let in_steps = adopting.replacen("resources", "rollout: { steps: [1] }, resources", 1);
            for new in [&adopting, &in_steps] {
                expect(&new.replace("Adopt", "Refuse"), new, CHECKS, code, words);
            }

            let switched = adopting + &class("refusing", item);
            expect(&switched.replace(SHOP, &SHOP.replace("team", "refusing")), &switched, CHECKS, code, words);
        }
    }
}

#[test]
fn c133_the_plain_manifest_of_an_adopted_object_counts_as_soon_as_nothing_repairs_it() {
    for Harm { good, bad, code, words } in harms() {
        let [old, new] = [&good, &bad].map(|manifest| side(Source::Adopted, &good, manifest));
        expect(&old, &new, CHECKS, 3, "the operator undoes its apply");
        expect(&old, &new, LOSSES, 0, PASSED);
        for (from, to) in [("adoption: Adopt", "adoption: Adopt, drift: Report"), ("labels:", SUSPENDED)] {
            expect(&old, &new.replace(from, to), CHECKS, code, words);
        }
    }
}

#[test]
fn c133_an_exception_is_compared_when_it_begins_and_when_it_ends() {
    let excepted = |pods| {
        team(&quota(5)).replace("labels:", "annotations: { nsclass.io/except: ResourceQuota/q }, labels:")
            + &plain(&quota(pods))
    };
    expect(&team(&quota(5)), &excepted(9), CHECKS, 0, PASSED);
    expect(&team(&quota(5)), &excepted(1), CHECKS, 2, "pods falls from 5 to 1");
    expect(&excepted(9), &team(&quota(5)), CHECKS, 2, "pods falls from 9 to 5");
}

#[test]
fn c140_a_plain_limit_replaces_none_of_a_class() {
    let own = plain(&limit("ResourceQuota", "own", "hard: { pods: 5 }"));
    let both = team_with(&quota(5)) + &own;
    expect(&both, &(team_with("") + &own), LOSSES, 3, "no quota limits pods any more in the class");
    expect(&both, &team_with(&quota(5)), CHECKS, 0, PASSED);
}

#[test]
fn c134_a_binding_in_an_unnamed_or_unknown_namespace_can_only_gain() {
    let one = plain(&binding("ClusterRole", "edit"));
    let two = one.replace("subjects: [", "subjects: [{ kind: Group, name: ops }, ");
    for (namespace, words) in [("", "it names no namespace"), ("namespace: till,", "the base lacks its Namespace")] {
        let side = |manifest: &str| team_with("") + &manifest.replace("namespace: shop,", namespace);
        expect(&side(&two), &side(&one), LOSSES, 2, words);
        expect(&side(&one), &side(&two), LOSSES, 0, PASSED);
        expect(&side(""), &side(&two), LOSSES, 0, PASSED);
    }
}

#[test]
fn c134_a_binding_without_a_namespace_hides_no_lost_permission() {
    let side = |verbs, bound| team_with(&role("Role", "dev", verbs)) + "---\n" + &binding("Role", bound);
    expect(&side("get, patch", "dev"), &side("get", "dev"), LOSSES, 2, "Role dev loses permissions");
    expect(&side("get", "dev"), &side("get, patch", "dev"), LOSSES, 0, PASSED);
    expect(&side("get, patch", "other"), &side("get", "other"), LOSSES, 0, PASSED);
}

#[test]
fn c134_an_adoption_is_not_checked_if_it_changes_an_object_whose_namespace_the_base_lacks() {
    for (good, bad, check) in [
        (policy("ingress: []"), policy("ingress: [{}]"), "--fail-on network"),
        (quota(5), quota(1), "--fail-on workloads"),
    ] {
        for (item, code, words) in [(&bad, 2, "the base lacks its Namespace"), (&good, 0, "Passed")] {
            let new = side(Source::Adopted, item, &good);
            expect(&new.replace(SHOP, ""), &new, check, code, words);
        }
    }
}

#[test]
fn c134_an_adoption_is_not_checked_if_it_may_change_an_object_in_an_unnamed_or_unknown_namespace() {
    for Harm { good, bad, .. } in harms() {
        for (place, words) in [("", "it names no namespace"), ("namespace: till,", "the base lacks its Namespace")] {
            let refusing = |item: &str| team_with(item) + &plain(&good).replace("namespace: shop,", place);
            let adopting = |item: &str| refusing(item).replacen("resources", "adoption: Adopt, resources", 1);
            expect(&refusing(&bad), &adopting(&bad), CHECKS, 2, words);
            expect(&refusing(&good), &adopting(&good), CHECKS, 0, PASSED);
            expect(&adopting(&bad), &adopting(&bad), CHECKS, 0, PASSED);
        }
    }
}

#[test]
fn c134_a_namespace_that_joins_a_class_adopts_only_what_can_be_in_it() {
    let good = binding("ClusterRole", "edit");
    let class = team_with(&good.replace("devs", "ops")).replacen("resources", "adoption: Adopt, resources", 1);
    for (place, code, words) in [("", 2, "it names no namespace"), ("namespace: till,", 0, PASSED)] {
        let new = class.clone() + &plain(&good).replace("namespace: shop,", place);
        expect(&new.replace("nsclass.io/name", "owner"), &new, LOSSES, code, words);
        expect(&new.replace(SHOP, ""), &new, LOSSES, 0, "Passed, if shop is new: ");
    }
}

#[test]
fn c133_a_plain_cluster_role_binding_is_lost_in_the_whole_cluster() {
    let old = team_with("") + &plain(&binding("ClusterRole", "view").replace("RoleBinding", "ClusterRoleBinding"));
    expect(&old, &team_with(""), LOSSES, 3, "(losses): Group devs loses ClusterRole view for the whole cluster\n");
}

#[test]
fn c133_a_plain_manifest_with_a_mistake_is_not_checked() {
    for (object, from, to, words) in [
        (quota(5), "pods:", "cpu: null, pods:", "null is no amount of cpu"),
        (quota(5), "5", "32GB", r#""32GB" is no amount of pods"#),
        (quota(5), "5", "5500m", "ResourceQuota q is not valid: spec.hard.pods"),
        (
            binding("ClusterRole", "edit"),
            "subjects: [",
            "subjects: [{ kind: group, name: ops }, ",
            "is not valid: subjects[0].kind",
        ),
    ] {
        let side = |object: &str| team_with("") + &plain(object);
        expect(&side(&object), &side(&object.replace(from, to)), LOSSES, 2, words);
    }
}

#[test]
fn c134_a_second_manifest_of_one_object_is_not_checked_unless_it_is_equal() {
    let one = plain(&binding("ClusterRole", "edit"));
    let side = |other: &str| team_with("") + other + &one;
    expect(&side(""), &side(&one.replace("devs", "ops")), LOSSES, 2, "the files have it more than once");
    expect(&side(&one), &side(""), LOSSES, 0, PASSED);
}

#[test]
fn c133_a_subject_keeps_its_role_under_its_full_name_and_through_a_wider_binding() {
    let old = team_with("") + &plain(&binding("ClusterRole", "edit").replace("Group", "ServiceAccount"));
    let full_name = old.replace("devs", "devs, namespace: shop");
    expect(&old, &full_name, LOSSES, 0, PASSED);
    expect(&old, &full_name.replace("RoleBinding", "ClusterRoleBinding"), LOSSES, 0, PASSED);
    expect(
        &old,
        &old.replace("devs", "devs, namespace: till"),
        LOSSES,
        3,
        "ServiceAccount devs loses ClusterRole edit",
    );
}

const BLOCKED: &str = "--fail-on blocked";

fn settings(data: &str) -> String {
    format!("{{ apiVersion: v1, kind: ConfigMap, metadata: {{ name: settings }}, data: {{ {data} }} }}")
}

#[test]
fn c134_a_manifest_is_blocked_only_if_the_change_makes_it_differ_in_a_field_of_the_class() {
    let with_manifest = |data: &str| team(&settings("mode: safe")) + &plain(&settings(data));
    let equal = with_manifest("mode: safe");
    let differing = with_manifest("mode: fast");

    expect(&equal, &differing, BLOCKED, 3, "differs from NamespaceClass team in data.mode");
    expect(&equal, &equal.replacen("safe", "fast", 1), BLOCKED, 3, "in data.mode");
    expect(&equal, &with_manifest("mode: safe, own: key"), BLOCKED, 0, PASSED);
    expect(&differing, &with_manifest("mode: fast, own: key"), BLOCKED, 0, "Note: shop: the manifest of ConfigMap");
}

#[test]
fn c134_a_manifest_of_a_quota_is_compared_amount_by_amount() {
    let with_amounts = |more: &str| team(&quota(1)) + &plain(&quota(2).replace("pods:", &format!("{more} pods:")));

    expect(&with_amounts(""), &with_amounts("cpu: 4,"), BLOCKED, 3, "in spec.hard.cpu, spec.hard.pods");
    expect(&with_amounts("cpu: 4,"), &with_amounts(""), BLOCKED, 0, "Note: shop: the manifest of ResourceQuota");
}

#[test]
fn c77_the_plan_shows_how_a_manifest_changes_an_excepted_object() {
    let excepted = |pods| {
        team(&quota(1)).replace("labels:", "annotations: { nsclass.io/except: ResourceQuota/q }, labels:")
            + &plain(&quota(pods))
    };

    expect(&team(&quota(1)), &excepted(16), BLOCKED, 0, "-    pods: 1\n    +    pods: 16");
    expect(&excepted(16), &excepted(48), BLOCKED, 0, "-    pods: 16\n    +    pods: 48");
}

#[test]
fn c124_an_unknown_key_and_an_exception_that_matches_nothing_are_notes_in_the_plan() {
    let old = team(&quota(1));
    let annotated = |annotation: &str| old.replace("labels:", &format!("annotations: {{ {annotation} }}, labels:"));

    expect(&old, &annotated("nsclass.io/except-untill: a"), BLOCKED, 0, "did you mean nsclass.io/except-until?");
    expect(&old, &annotated("nsclass.io/except: Secret/other"), BLOCKED, 0, "matches no item of class team");
}

#[test]
fn c124_a_wrong_value_of_an_item_counts_once_however_many_namespaces_have_it() {
    let wrong = policy("ingress: [{ ports: [{ port: 53, protocol: udp }] }]");

    let (code, said) = super::output(&team_with(""), &team_with(&wrong), BLOCKED);

    assert_eq!(code, Some(3));
    assert!(said.contains("udp") && !said.contains("more)"), "{said}");
}
