//! What the file of `--accept` lets pass.

use super::*;

const WEB: &str = "ingress: [{ports: [{port: 443}]}]";

/// The exit code for all checks, with one entry for `shop`.
fn code(accept: &str, edit: impl FnOnce(&mut Scene)) -> u8 {
    let mut table = Scene::table(edit);
    let file = format!("- {{namespaces: [shop], accept: {{{accept}}}, reason: Intended.}}");
    IntendedGaps::parse(&file).unwrap().mark(&mut table);
    table.judge(&Check::ALL).0
}

fn other_kind(is_listed: bool) -> OtherKind {
    OtherKind { name: "others".to_owned(), is_only_for_egress: true, is_listed, namespaces: None }
}

#[test]
fn c146_an_accepted_verdict_is_the_worst_that_passes() {
    for (accept, codes) in [
        ("ingress: limited", [3, 3]),
        ("ingress: exposed", [0, 3]),
        ("ingress: open", [0, 0]),
        ("egress: open", [3, 3]),
    ] {
        let with_policy = |spec| code(accept, |scene| scene.objects.policies = listed(&[DENY, spec]));
        assert_eq!([WEB, "ingress: [{}]"].map(with_policy), codes, "{accept}");
    }
    for (accept, codes) in
        [("quota: only pods", [0, 3, 3]), ("quota: only others", [0, 0, 3]), ("quota: none", [0, 0, 0])]
    {
        let with_quota = |spec| code(accept, |scene| scene.objects.quotas = listed(&[spec]));
        assert_eq!(["hard: {pods: 5}", "hard: {secrets: 5}", ""].map(with_quota), codes, "{accept}");
    }
    for (accept, codes) in [("pod-security: unset", [0, 3]), ("pod-security: privileged", [0, 0])] {
        let with_label = |key: &str| {
            code(accept, |scene| {
                scene.metadata["labels"] = json!({ "nsclass.io/name": "team", "env": "prod", key: "privileged" });
            })
        };
        assert_eq!(["other", "pod-security.kubernetes.io/enforce"].map(with_label), codes, "{accept}");
    }
    for (accept, expected) in [("no-class: true", 0), ("no-class: false", 3)] {
        assert_eq!(code(accept, |scene| scene.metadata["labels"]["nsclass.io/name"] = json!("")), expected);
    }
}

#[test]
fn c146_a_question_mark_accepts_doubt_but_nothing_accepts_a_failed_list() {
    assert_eq!(code("egress: limited?", |scene| scene.objects.other_kinds = vec![other_kind(true)]), 0);
    assert_eq!(code("egress: open", |scene| scene.objects.other_kinds = vec![other_kind(true)]), 2);
    for are_listed in [[true, false], [false, true]] {
        assert_eq!(code("egress: open?", |scene| scene.objects.other_kinds = are_listed.map(other_kind).into()), 2);
    }

    let worse = code("egress: exposed?", |scene| {
        scene.objects.policies = listed(&[DENY, "egress: [{}]"]);
        scene.objects.other_kinds.push(other_kind(true));
    });
    assert_eq!(worse, 2);
    assert_eq!(code("ingress: open?, egress: open?", |scene| scene.objects.policies = Listed::default()), 2);
    assert_eq!(code("quota: none", |scene| scene.objects.quotas = Listed::default()), 2);
}

#[test]
fn c146_many_entries_can_share_an_anchor() {
    let first = "- {namespaces: [lab], accept: &gaps {quota: none}, reason: Own nodes.}\n";
    let file = first.to_owned() + &"- {namespaces: [shop], accept: *gaps, reason: The same.}\n".repeat(200);
    let mut table = Scene::table(|scene| scene.objects.quotas = listed(&[]));

    IntendedGaps::parse(&file).unwrap().mark(&mut table);
    assert_eq!(table.judge(&Check::ALL).0, 0);
}

#[test]
fn c146_entries_add_up_and_the_true_verdict_stays() {
    let file = "\
- {selector: '!test,env=prod', accept: {ingress: exposed}, reason: A public site.}
- {namespaces: [lab, 'sh*'], accept: {quota: none, ingress: limited}, reason: Own nodes.}
- {selector: env=dev, accept: {ingress: open}, reason: Other labels.}
- {namespaces: [sho], accept: {ingress: open}, reason: Another name.}
- {namespaces: [shop], accept: {egress: open}, reason: No gap.}";
    let mut table = Scene::table(|scene| {
        scene.objects.policies = listed(&[DENY, WEB]);
        scene.objects.quotas = listed(&[]);
    });
    assert!(!json!(table).to_string().contains("accepted"));

    assert_eq!(IntendedGaps::parse(file).unwrap().mark(&mut table), [3, 4, 5]);
    assert_eq!(table.summary()[1..], ["Accepted (*): ingress in 1, quota in 1."]);
    let row = json!(table.rows[0]);
    assert_eq!(row["accepted"], json!({ "ingress": "A public site.", "quota": "Own nodes." }));
    assert_eq!(row["ingress"]["verdict"], "exposed");
}

#[test]
fn c146_one_entry_can_accept_the_doubt_and_another_the_gap() {
    let file = "\
- {namespaces: ['*'], accept: {egress: 'limited?'}, reason: A global policy.}
- {namespaces: [shop], accept: {egress: open}, reason: A proxy.}";
    let mut table = Scene::table(|scene| {
        scene.objects.policies = listed(&[DENY, "egress: [{}]"]);
        scene.objects.other_kinds.push(other_kind(true));
    });

    assert!(IntendedGaps::parse(file).unwrap().mark(&mut table).is_empty());
    assert_eq!(json!(table.rows[0])["accepted"], json!({ "egress": "A proxy." }));
}

#[test]
fn c146_a_mistake_in_the_file_is_named_with_its_line() {
    for (entry, problem) in [
        ("selector: a, accept: {}", "needs a reason"),
        ("accept: {}, reason: r", "either namespaces or a selector"),
        ("selector: a, namespaces: [a], accept: {}, reason: r", "either namespaces or a selector"),
        ("selector: ' ', accept: {}, reason: r", "selector must not be empty"),
        ("namespaces: [], accept: {}, reason: r", "namespaces must not be empty"),
        ("namespaces: ['web-*', '!web-prod'], accept: {}, reason: r", "\"!web-prod\" can match no namespace"),
        ("namespaces: ['web-*', -web-prod], accept: {}, reason: r", "\"-web-prod\" can match no namespace"),
        ("namespaces: [! prod], accept: {}, reason: r", "put quotes around"),
        ("selector: ! prod, accept: {}, reason: r", "put quotes around"),
        ("namespaces: ['web-*'], selector: !prod , accept: {}, reason: r", "put quotes around"),
        ("selector: a, selector: b, accept: {}, reason: r", "key `selector` is not allowed here"),
        ("selektor: a, accept: {}, reason: r", "selektor"),
        ("selector: a, accept: {ingres: open}, reason: r", "unknown key accept.ingres"),
        ("selector: a, accept: {egress: unknown}, reason: r", "accept.egress: \"unknown\" cannot be accepted"),
        ("selector: a, accept: {not-ready: true}, reason: r", "accept.not-ready: this cannot be accepted"),
    ] {
        let error = format!("{:#}", IntendedGaps::parse(&format!("# Gaps\n- {{{entry}}}")).err().unwrap());
        assert!(error.contains(problem) && error.contains("line 2"), "{error}");
    }
}

#[test]
fn c146_the_file_of_the_guide_is_valid_and_so_is_one_without_entries() {
    let (_, rest) = include_str!("../../../../docs/audit.md").split_once("```yaml\n").unwrap();
    for (file, lines) in [(rest.split_once("```").unwrap().0, &[1, 4][..]), ("# None yet.\n", &[])] {
        assert_eq!(IntendedGaps::parse(file).unwrap().mark(&mut Scene::table(|_| {})), lines);
    }
}
