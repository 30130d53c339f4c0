//! Limits, permissions, wide selectors and the verdict (class.md C140, C141, C142).

use super::{ALL, SHOP, class, expect, policy, quota, team};

pub(super) const LOSSES: &str = "--fail-on losses";
pub(super) const PASSED: &str = "Passed: ";
pub(super) const RBAC: &str = "apiVersion: rbac.authorization.k8s.io/v1";

pub(super) fn limit(kind: &str, name: &str, spec: &str) -> String {
    format!("{{ apiVersion: v1, kind: {kind}, metadata: {{ name: {name} }}, spec: {{ {spec} }} }}")
}

fn range(entry: &str) -> String {
    team(&limit("LimitRange", "r", &format!("limits: [{{ {entry} }}]")))
}

pub(super) fn role(kind: &str, name: &str, verbs: &str) -> String {
    let rule = format!("{{ apiGroups: [apps], resources: [deployments], verbs: [{verbs}] }}");
    format!("{{ {RBAC}, kind: {kind}, metadata: {{ name: {name} }}, rules: [{rule}] }}")
}

pub(super) fn binding(kind: &str, name: &str) -> String {
    let grant = format!("roleRef: {{ kind: {kind}, name: {name} }}, subjects: [{{ kind: Group, name: devs }}]");
    format!("{{ {RBAC}, kind: RoleBinding, metadata: {{ name: {name} }}, {grant} }}")
}

#[test]
fn c140_a_resource_that_no_quota_limits_any_more_is_a_loss() {
    let side = |name, spec: &str| team(&limit("ResourceQuota", name, spec));
    let old = side("q", "hard: { cpu: 1 }");
    for spec in ["", "hard: null", "hard: {}", "hard: { cpu: null }", "hard: { limits.memory: 1Gi }"] {
        expect(&old, &side("q", spec), LOSSES, 3, "shop: no quota limits requests.cpu any more");
    }
    for (name, spec) in [("q", "hard: { cpu: 9 }"), ("q", "hard: { requests.cpu: 1 }"), ("other", "hard: { cpu: 1 }")] {
        expect(&old, &side(name, spec), LOSSES, 0, PASSED);
    }

    let scoped = |values: &str| {
        let scope = format!("{{ scopeName: PriorityClass, operator: In, values: [{values}] }}");
        side("q", &format!("hard: {{ cpu: 1 }}, scopeSelector: {{ matchExpressions: [{scope}] }}"))
    };
    for wider in [old, scoped("low, high")] {
        expect(&wider, &scoped("low"), LOSSES, 3, "a scope exempts objects from the quota for requests.cpu");
        expect(&scoped("low"), &wider, LOSSES, 0, PASSED);
    }
}

#[test]
fn c140_a_lost_maximum_is_a_loss() {
    let old = range("type: Container, max: { cpu: 2 }");
    expect(&old, &range("type: Container, default: { cpu: 2 }"), LOSSES, 3, "maximum of cpu for a Container");
    expect(&old, &range("type: Pod, max: { cpu: 4 }"), LOSSES, 3, "maximum of cpu for a Container");
    expect(&range("type: Pod, max: { cpu: 4 }"), &old, LOSSES, 3, "maximum of cpu for a Pod");
}

#[test]
fn c134_a_raised_maximum_stops_no_workload_unless_it_is_the_default() {
    let side = |max: u8, rest: &str| range(&format!("type: Container, max: {{ cpu: {max} }}, {rest}"));
    let default = "default: { cpu: 1 }";
    expect(&side(2, default), &side(4, default), "--fail-on workloads", 0, PASSED);
    for (old, new) in [
        (side(4, default), side(2, default)),
        (side(2, ""), side(4, "")),
        (side(2, default), side(4, "default: { cpu: 1 }, min: { cpu: 1 }")),
    ] {
        expect(&old, &new, "--fail-on workloads", 2, "Not checked (workloads)");
    }
}

#[test]
fn c141_the_rules_of_a_bound_role_are_compared() {
    let in_class = |verbs: &str| team(&format!("{}, {}", role("Role", "dev", verbs), binding("Role", "dev")));
    let in_files = |verbs: &str| role("ClusterRole", "dev", verbs) + "\n" + &team(&binding("ClusterRole", "dev"));
    for side in [in_class, in_files] {
        expect(&side("get, patch"), &side("get"), ALL, 3, "Group devs loses patch on deployments.apps in shop");
        expect(&side("'*'"), &side("get, patch"), ALL, 3, "loses * on deployments.apps");
        expect(&side("get"), &side("get, patch"), ALL, 0, "Group devs gains patch on deployments.apps in shop");
    }

    let aggregated = |verbs| in_files(verbs).replace("rules:", "aggregationRule: {}, rules:");
    expect(&aggregated("get, patch"), &aggregated("get"), ALL, 0, PASSED);

    let without_sample = |verbs| in_files(verbs).replace(SHOP, "");
    expect(&without_sample("get, patch"), &without_sample("get"), ALL, 2, "ClusterRole dev loses permissions");
    expect(&without_sample("get"), &without_sample("get, patch"), ALL, 0, "Passed, if no Namespace changes");
}

#[test]
fn c141_a_binding_of_the_files_counts_where_it_applies() {
    let side = |verbs: &str, other_verbs: &str, other_binding: &str| {
        let class = team(&format!("{}, {}", role("Role", "dev", verbs), binding("Role", "dev")));
        format!("{class}---\n{}\n---\n{other_binding}\n", role("ClusterRole", "other", other_verbs))
    };
    let other = binding("ClusterRole", "other");
    let everywhere = other.replace("RoleBinding", "ClusterRoleBinding");
    let within = |name: &str| other.replace("metadata: {", &format!("metadata: {{ namespace: {name},"));

    for (other, code) in [(&everywhere, 0), (&within("shop"), 0), (&within("till"), 3)] {
        expect(&side("get, patch", "patch", other), &side("get", "patch", other), LOSSES, code, "Role dev changes");
    }
    expect(
        &side("get", "get, list", &everywhere),
        &side("get", "list", &everywhere),
        LOSSES,
        3,
        "in the whole cluster",
    );
}

#[test]
fn c133_a_selector_that_matches_a_namespace_without_labels_is_an_opening() {
    let admit = |expression: &str| {
        let selector = format!("namespaceSelector: {{ matchExpressions: [{{ key: role, {expression} }}] }}");
        team(&policy(&format!("ingress: [{{ from: [{{ {selector} }}] }}]")))
    };
    let closed = team(&policy("podSelector: {}"));
    let wide = admit("operator: NotIn, values: [guest]");
    for new in [&wide, &admit("operator: DoesNotExist")] {
        expect(&closed, new, ALL, 3, "Failed (losses): opening: shop: all pods gain ingress from namespaces with");
    }
    expect(&closed, &admit("operator: Exists"), ALL, 0, PASSED);

    let with_lab = |label| wide.clone() + &SHOP.replace("shop", "lab").replace("nsclass.io/name: team", label);
    expect(&with_lab("role: guest"), &with_lab("role: staff"), ALL, 0, "gain ingress from lab");
}

#[test]
fn c133_a_first_privileged_level_is_a_fall_unless_the_namespace_is_new() {
    let old = team(&quota(5));
    let with =
        |level: &str| old.replace("labels: {", &format!("labels: {{ pod-security.kubernetes.io/enforce: {level},"));
    expect(&old, &with("privileged"), ALL, 3, "falls from the default of the cluster to privileged");
    expect(&old, &with("baseline"), ALL, 0, "No object of a class would change");
    expect(&class("team", &quota(5)), &with("privileged"), ALL, 0, "assumed to be new");
}

#[test]
fn c132_rules_in_a_direction_that_the_stated_types_lack_are_blocked() {
    let old = team(&policy("podSelector: {}"));
    for (spec, code, words) in [
        ("policyTypes: [Ingress], egress: [{}]", 3, "denies all other egress, DNS too"),
        ("policyTypes: [Egress], ingress: [{}]", 3, "policyTypes lacks Ingress"),
        ("policyTypes: [Ingress], egress: []", 0, PASSED),
        ("policyTypes: [], egress: [{}]", 0, PASSED),
        ("egress: [{}]", 0, PASSED),
    ] {
        expect(&old, &team(&policy(spec)), "--fail-on blocked", code, words);
    }
}

#[test]
fn c134_a_selector_is_not_checked_unless_a_namespace_shows_its_effect() {
    let sample = "---\n{ apiVersion: v1, kind: Namespace, metadata: { name: pr-1 } }\n";
    let side = |names: &str| {
        let expression = format!("{{ key: kubernetes.io/metadata.name, operator: In, values: [{names}] }}");
        let selector = format!("namespaceSelector: {{ matchExpressions: [{expression}] }}, resources");
        team(&quota(5)).replace("resources", &selector) + sample
    };
    for (old, new, code, words) in [
        ("pr-*, demo-*", "pr-*", 2, "no namespace of the files leaves the class"),
        ("demo-*", "pr-*", 2, "no namespace of the files leaves the class"),
        ("pr-*", "pr-*, demo-*", 2, "no namespace of the files joins the class"),
        ("pr-*, demo-*", "demo-*", 3, "ResourceQuota q is deleted"),
        ("demo-*", "pr-*, demo-*", 0, "ResourceQuota q is new"),
        ("pr-*, demo-*", "demo-*, pr-*", 0, PASSED),
    ] {
        for flags in ["--fail-on removals", LOSSES] {
            expect(&side(old), &side(new), flags, code, words);
        }
    }
    expect(&team(&quota(5)), &side("pr-*"), ALL, 2, "no namespace of the files joins the class");
}

#[test]
fn c142_the_plan_begins_with_a_line_for_each_value_that_does_not_pass() {
    let old = team(&quota(5));
    let new = team(&limit("ResourceQuota", "other", "hard: { cpu: 1 }"));
    let flags = "--fail-on blocked,removals,losses,workloads";
    let verdict = "Failed (removals): ResourceQuota q is deleted from 1 namespace\n\
        Failed (losses): shop: no quota limits pods any more\n\
        Not checked (workloads): workloads are not checked in shop: requests.cpu is newly set to 1; only the cluster has the pods\n\nThis plan is from files";
    expect(&old, &new, flags, 2, verdict);
    expect(&old, &new, &format!("{flags} -o markdown"), 2, "- **Failed (losses)**: `shop: no quota limits");
    expect(&old, &new, &format!("{flags} -o json"), 2, r#""result": "NotChecked""#);
    expect(&old, &old, ALL, 0, "Passed: blocked, removals, losses\n\nThis plan is from files");
}

#[test]
fn c134_an_edit_whose_losses_the_files_do_not_show_is_not_checked() {
    let old = team(&quota(5)).replace("labels: {", "labels: { var.nsclass.io/gpu: large,");
    let conditional = old.replace("name: q", "name: q, annotations: { nsclass.io/when: var.nsclass.io/gpu }");
    expect(&old, &conditional, ALL, 2, "the new condition of");
    expect(&conditional, &old, ALL, 0, PASSED);

    let with_quota = |spec| format!("{old}---\n{}", limit("ResourceQuota", "own, namespace: till", spec));
    expect(&with_quota("hard: { cpu: 1 }"), &with_quota(""), ALL, 2, "ResourceQuota till/own is not checked");

    let with_role = format!("{old}---\n{}", role("ClusterRole", "dev", "get"));
    let aggregated = with_role.replace("rules:", "aggregationRule: {}, rules:");
    expect(&with_role, &aggregated, ALL, 2, "the aggregation of");
    expect(&aggregated, &with_role, ALL, 2, "the aggregation of");
}

#[test]
fn c134_only_a_sample_that_loses_an_item_shows_a_narrower_condition() {
    let side = |sizes: &str| {
        let condition = format!("name: q, annotations: {{ nsclass.io/when: 'var.nsclass.io/gpu in ({sizes})' }}");
        let class = team(&quota(5)).replace("labels: {", "labels: { var.nsclass.io/gpu: large,");
        class.replace("name: q", &condition) + &SHOP.replace("shop", "lab")
    };

    expect(&side("large,small"), &side("large"), ALL, 2, "the new condition of");
    expect(&side("large,small"), &side("small"), ALL, 3, "ResourceQuota q is deleted");
    expect(&side("large"), &side("large,small"), ALL, 0, PASSED);
}

#[test]
fn c134_an_edit_of_a_guardrail_without_a_namespace_is_not_checked() {
    for (old, new, words) in [
        (quota(5), limit("ResourceQuota", "q", ""), "the change of ResourceQuota q is not checked"),
        (policy("podSelector: {}"), policy("ingress: [{}]"), "the change of NetworkPolicy"),
        (role("Role", "dev", "get, patch"), role("Role", "dev", "get"), "Role dev is not checked, because it names no"),
    ] {
        // The folder of another team has an object of the same name, which stays.
        let side = |object: &str| format!("{}---\n{object}\n---\n{old}\n", team(&quota(5)));

        expect(&side(&old), &side(&new), LOSSES, 2, words);
        expect(&side(&old), &side(&old), LOSSES, 0, PASSED);
    }
}

#[test]
fn c134_the_item_for_all_other_namespaces_needs_a_sample_too() {
    let only_for = |size: &str| {
        quota(9).replace("name: q", &format!("name: q, annotations: {{ nsclass.io/when: var.nsclass.io/gpu={size} }}"))
    };
    let sample = |size: &str| {
        SHOP.replace("shop", size).replace("labels: {", &format!("labels: {{ var.nsclass.io/gpu: {size},"))
    };
    let side = |items: &str| class("team", items) + &sample("small") + &sample("large");
    let by_size = format!("{}, {}", only_for("small"), only_for("large"));
    let with_fallback = format!("{by_size}, {}", quota(5));

    expect(&side(&quota(5)), &side(&with_fallback), ALL, 0, PASSED);
    for old in [quota(5), with_fallback] {
        expect(&side(&old), &side(&by_size), ALL, 2, "ResourceQuota q of NamespaceClass team is not checked");
        expect(&(side(&old) + SHOP), &(side(&by_size) + SHOP), ALL, 3, "shop: no quota limits pods any more");
    }
}

#[test]
fn c141_a_role_binding_that_the_class_does_not_manage_shows_a_loss_too() {
    let loss = "Group devs loses patch on deployments.apps in shop";

    let in_no_class = binding("Role", "dev").replace("metadata: {", "metadata: { namespace: shop,");
    let side = |items: &str| format!("{}---\n{in_no_class}\n", team(items));
    let with_role = format!("{}, {}", quota(5), role("Role", "dev", "patch"));
    expect(&side(&with_role), &side(&quota(5)), LOSSES, 3, loss);

    let except =
        |side: String| side.replace("labels: {", "annotations: { nsclass.io/except: RoleBinding/dev }, labels: {");
    let bound = |name: &str, verbs: &str| format!("{}, {}", role("Role", name, verbs), binding("Role", name));
    let excepted = |dev: &str, other: &str| except(team(&format!("{}, {}", bound("dev", dev), bound("other", other))));
    expect(&excepted("get, patch", "list"), &excepted("get", "list"), LOSSES, 3, loss);
    expect(&excepted("get", "list"), &excepted("get, patch", "list"), LOSSES, 0, PASSED);
    expect(&excepted("get", "list"), &except(team(&bound("other", "list"))), LOSSES, 3, "Group devs loses Role dev");

    // The exception may have been deleted, so it makes up for no loss.
    expect(&excepted("get", "list, patch"), &excepted("get, patch", "list"), LOSSES, 3, loss);
}

#[test]
fn c133_a_handover_between_selectors_is_a_loss_in_the_wrong_order() {
    let selecting = |name: &str, namespaces: &str| {
        let expression = format!("{{ key: kubernetes.io/metadata.name, operator: In, values: [{namespaces}] }}");
        let selector = format!("namespaceSelector: {{ matchExpressions: [{expression}] }}, resources");
        class(name, &quota(5)).replace("resources", &selector)
    };
    let samples = ["a", "b"]
        .map(|name| format!("---\n{{ apiVersion: v1, kind: Namespace, metadata: {{ name: {name} }} }}\n"))
        .concat();

    let old = selecting("one", "a, b") + &samples;
    let new = selecting("one", "a") + &selecting("two", "b") + &samples;
    expect(&old, &new, LOSSES, 3, "if NamespaceClass one is applied first");
}

#[test]
fn c142_the_verdict_names_the_stricter_values_and_the_steepest_first() {
    let hard = |amounts: &str| team(&limit("ResourceQuota", "q", &format!("hard: {{ {amounts} }}")));
    let level = |level: &str| {
        team(&quota(5)).replace("labels: {", &format!("labels: {{ pod-security.kubernetes.io/enforce: {level},"))
    };
    let cpu = |of: &str, field: &str, amount: &str| range(&format!("type: {of}, {field}: {{ cpu: {amount} }}"));
    for (old, new, words) in [
        (
            hard("limits.cpu: 8, limits.memory: 32Gi"),
            hard("limits.cpu: 7, limits.memory: 32Mi"),
            "limits.memory falls from 32Gi to 32Mi; in shop: limits.cpu falls from 8 to 7",
        ),
        (level("baseline"), level("restricted"), "the Pod Security level changes from baseline to restricted"),
        (cpu("Pod", "max", "2"), cpu("Pod", "max", "2m"), "the maximum of cpu for a Pod falls from 2 to 2m"),
        (cpu("Pod", "min", "1"), cpu("Pod", "min", "2"), "the minimum of cpu for a Pod rises from 1 to 2"),
        (
            cpu("Container", "defaultRequest", "1"),
            cpu("Container", "defaultRequest", "2"),
            "the default request of cpu rises from 1 to 2",
        ),
    ] {
        expect(
            &old,
            &new,
            "--fail-on workloads",
            2,
            &format!("(workloads): workloads are not checked in shop: {words};"),
        );
    }
}

#[test]
fn c132_a_blank_label_or_amount_blocks_only_a_new_or_changed_item() {
    let admit = |value: &str| {
        team(&policy(&format!(
            "ingress: [{{ from: [{{ namespaceSelector: {{ matchLabels: {{ purpose: {value} }} }} }}] }}]"
        )))
    };
    let old = admit("monitoring");
    for blank in [
        admit(""),
        team(&limit("ResourceQuota", "q", "hard: { cpu: }")),
        range("type: Pod, max: { cpu: , memory: '{{ .Namespace.Labels.memory | default \"1Gi\" }}' }"),
    ] {
        expect(&old, &blank, "--fail-on blocked", 3, "has no value");
        expect(&blank, &blank, ALL, 0, "has no value");
    }
    expect(&old, &admit("''"), "--fail-on blocked", 0, PASSED);
    expect(&old, &admit(""), LOSSES, 2, "NetworkPolicy p cannot be read");
}

#[test]
fn c141_an_aggregated_role_has_the_rules_of_its_known_parts() {
    let part = |name: &str, whole: &str, verbs: &str| {
        let labels = format!("labels: {{ rbac.authorization.k8s.io/aggregate-to-{whole}: 'true' }}");
        format!("---\n{}\n", role("ClusterRole", &format!("{name}, {labels}"), verbs))
    };
    let loss = "Group devs loses patch on deployments.apps in shop";
    for (bound, whole, code, words) in
        [("edit", "edit", 3, loss), ("admin", "view", 3, loss), ("view", "edit", 0, PASSED), ("all", "view", 3, loss)]
    {
        // This role also selects itself.
        let all = format!(
            "---\n{{ {RBAC}, kind: ClusterRole, metadata: {{ name: all }}, aggregationRule: {{ clusterRoleSelectors: [{{}}] }} }}\n"
        );
        let side = |parts: &str| team(&binding("ClusterRole", bound)) + &all + parts;
        let old = side(&part("a", whole, "patch"));

        expect(&old, &side(&part("a", whole, "get")), LOSSES, code, words);
        expect(&old, &side(""), LOSSES, code, words);
        expect(&old, &side(&part("b", whole, "patch")), LOSSES, 0, PASSED);
    }

    let side = |whole| team(&binding("ClusterRole", "edit")) + &part("a", whole, "patch");
    expect(&side("edit"), &side("admin"), LOSSES, 3, loss);
    expect(
        &side("edit").replace(SHOP, ""),
        &side("admin").replace(SHOP, ""),
        LOSSES,
        2,
        "ClusterRole edit loses permissions",
    );
}

#[test]
fn c141_a_long_loss_is_shortened_and_a_huge_one_is_not_checked() {
    let words = (0..400).map(|index| format!("w{index}")).collect::<Vec<_>>().join(", ");
    let small = team(&format!("{}, {}", role("Role", "dev", "get"), binding("Role", "dev")));
    let long = small.replace("deployments", &words);
    expect(&long, &small, LOSSES, 3, "and 370 more in shop");
    expect(&long.replace("get", &words), &small, LOSSES, 2, "Role dev have over 100000 permissions");
}
