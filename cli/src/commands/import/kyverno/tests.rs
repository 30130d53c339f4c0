use nsclass_shared::class::{check::policy::Policy, parse::variables::Variables};

use super::*;

fn documents(text: &str) -> Vec<Value> {
    serde_saphyr::from_multiple(text).unwrap()
}

/// Imports policies, and checks that the operator accepts the classes, and that they have every item.
fn imported(policies: &[Value], guarded: &[&str]) -> Imports {
    let guarded = GuardedKeys::new(guarded).unwrap();
    let list = |kind: &str, _: &str, _: &Selector| Ok(vec![format!("a-{}", kind.to_lowercase())]);
    let import = import(policies, &guarded, Some(&list));
    let kinds = KindTable::builtin();
    let mut items = 0;
    for class in documents(&import.yaml("team")) {
        let spec = ReadClass::of_value(class["metadata"]["name"].as_str().unwrap(), class["spec"].clone()).unwrap();
        let findings = spec.validate(
            &Policy::new(&[], &[], &import.permits()).unwrap(),
            &|gvk: &Gvk| scope(&kinds, gvk),
            &guarded,
        );
        assert!(!findings.iter().any(Finding::is_error), "{findings:?}\n{class}");
        items += spec.compiled.items().len();
    }
    assert_eq!(items, import.imported.iter().flat_map(|rule| classes::selectors(&rule.items)).count());
    import
}

fn merged(mut fields: Value, more: &Value) -> Value {
    fields.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    fields
}

/// A policy with one rule, in which these fields are different.
fn policy(rule: &Value, generate: &Value) -> Value {
    let generated = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "name": "about", "namespace": "{{request.namespace}}", "data": {},
        "synchronize": true,
    });
    let matches = json!({ "any": [{ "resources": { "kinds": ["Namespace"] } }] });
    let usual = json!({ "name": "about", "match": matches, "generate": merged(generated, generate) });
    json!({ "kind": "ClusterPolicy", "metadata": { "name": "p" }, "spec": { "rules": [merged(usual, rule)] } })
}

/// Why a rule is not imported.
fn refused(rule: &Value, generate: &Value) -> String {
    let mut import = imported(&[policy(rule, generate)], &[]);
    assert!(import.imported.is_empty(), "{}", import.yaml("team"));
    import.refused.remove(0).reason
}

#[test]
#[allow(clippy::too_many_lines, reason = "a long snapshot")]
fn c90_every_shape_of_rule_is_imported_or_explained() {
    let policies = documents(include_str!("kyverno-policies.yaml"));
    let mut rules = 0;
    let mut text = String::new();
    for policy in &policies {
        let import = imported(std::slice::from_ref(policy), &[]);
        rules += import.rules();
        text += &import.yaml("team").replace(classes::GOING_BACK, "---\n");
    }
    assert_eq!(rules, 11);
    insta::assert_snapshot!(text, @r#"
    ---
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: IfEqual
      drift: Repair
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
          - kyverno
      onDelete: Orphan
      resources:
      # ClusterPolicy neighbours, rule same-namespace
      - apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata:
          name: neighbours-only
        spec:
          ingress:
          - from:
            - podSelector: {}
          podSelector: {}
    ---
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: IfEqual
      drift: Ignore
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
          - kyverno
      onDelete: Orphan
      resources:
      # ClusterPolicy scraping, rule metrics-port
      - apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata:
          name: from-monitoring
          annotations:
            nsclass.io/on-delete: Orphan
        spec:
          ingress:
          - from:
            - namespaceSelector:
                matchLabels:
                  purpose: monitoring
            ports:
            - port: 9102
              protocol: TCP
          podSelector:
            matchLabels: {}
    ---
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: IfEqual
      drift: Repair
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
          - kyverno
      onDelete: Orphan
      resources:
      # ClusterPolicy storage, rule total
      - apiVersion: v1
        kind: ResourceQuota
        metadata:
          name: storage
        spec:
          hard:
            persistentvolumeclaims: "6"
            requests.storage: 90Gi
      # ClusterPolicy storage, rule each-claim
      - apiVersion: v1
        kind: LimitRange
        metadata:
          name: claim-size
        spec:
          limits:
          - max:
              storage: 30Gi
            min:
              storage: 100Mi
            type: PersistentVolumeClaim
    # Not imported: ClusterPolicy creator, rule may-view: it depends on the user who creates the namespace, but a class is for every namespace with its label; set a guarded label on the namespaces that are meant; also, a class has no variable for {{request.userInfo.username}}; write the user into a guarded annotation of the namespace, such as var.nsclass.io/owner, and use {{ .Namespace.Annotations.var.nsclass.io/owner }}.
    # Not imported: ClusterPolicy squad-pipeline, rule account: it matches the label example.com/squad, which tenants can set; add example.com/squad to the value policy.guardedKeys, and import the rule with --guarded-key example.com/squad.
    # Not imported: ClusterPolicy squad-pipeline, rule may-deploy: it matches the label example.com/squad, which tenants can set; add example.com/squad to the value policy.guardedKeys, and import the rule with --guarded-key example.com/squad.
    ---
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: IfEqual
      drift: Repair
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
          - kyverno
      onDelete: Orphan
      resources:
      # ClusterPolicy tracing, rule sampler
      - apiVersion: tracing.example.com/v1
        kind: Sampler
        metadata:
          name: standard
        spec: {}
    # Not imported: ClusterPolicy billing, rule open-account: a class cannot evaluate the precondition {{ accounts }} LessThan; compare the name or a guarded label with strings.
    ---
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: IfEqual
      drift: Repair
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
          - kyverno
      onDelete: Orphan
      resources:
      # ClusterPolicy support, rule hours
      - apiVersion: v1
        kind: ConfigMap
        metadata:
          name: support
          labels:
            audience: tenants
        data:
          hours: weekdays
    ---
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: IfEqual
      drift: Repair
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
          - kyverno
      onDelete: Orphan
      resources:
      # ClusterPolicy proxy, rule login
      - apiVersion: v1
        kind: Secret
        metadata:
          name: proxy-login
          annotations:
            nsclass.io/from: platform/proxy-login
    "#);
}

#[test]
fn c90_guarded_keys_make_more_rules_possible() {
    let policies = documents(include_str!("kyverno-policies.yaml"));
    let squad = policies.iter().find(|policy| policy["metadata"]["name"] == "squad-pipeline").unwrap();
    let import = imported(std::slice::from_ref(squad), &["example.com/squad"]);
    assert!(import.refused.is_empty(), "{:?}", import.refused);
    insta::assert_snapshot!(import.yaml("team"), @r#"
    # With onDelete: Orphan, the objects stay when a namespace leaves the class, for example to go back to Kyverno. Set it to Delete
    # when you have moved for good.
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: IfEqual
      drift: Ignore
      namespaceSelector:
        matchExpressions:
        - key: example.com/squad
          operator: Exists
        - key: example.com/squad
          operator: NotIn
          values:
          - ""
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
          - kyverno
      onDelete: Orphan
      resources:
      # ClusterPolicy squad-pipeline, rule account
      - apiVersion: v1
        kind: ServiceAccount
        metadata:
          name: "{{ .Namespace.Labels.example.com/squad }}"
          annotations:
            nsclass.io/on-delete: Orphan
          labels:
            owner: "{{ .Namespace.Labels.example.com/squad }}"
      # ClusterPolicy squad-pipeline, rule may-deploy
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata:
          name: "{{ .Namespace.Labels.example.com/squad }}-deploys"
        roleRef:
          apiGroup: rbac.authorization.k8s.io
          kind: ClusterRole
          name: edit
        subjects:
        - kind: ServiceAccount
          name: "{{ .Namespace.Labels.example.com/squad }}"
          namespace: "{{ .Namespace.Name }}"
        - kind: Group
          name: squads:{{ .Namespace.Labels.example.com/squad }}:{{ .Namespace.Name }}
    "#);
}

#[test]
fn c90_a_namespace_has_one_class_for_all_policies() {
    let only = |selector: &Value| json!({ "match": { "any": [{ "resources": { "kinds": ["v1/Namespace"], "selector": selector } }] } });
    let prod = only(&json!({ "matchLabels": { "var.nsclass.io/env": "prod" } }));
    let policies = [
        policy(&prod, &json!({ "data": { "data": { "script": "#!/bin/sh\n\n  echo {{request.namespace}}\n" } } })),
        policy(&json!({}), &json!({ "name": "once", "synchronize": false })),
        policy(&json!({}), &json!({ "name": "all" })),
        // The same object again.
        policy(&json!({}), &json!({ "name": "all" })),
    ];
    let import = imported(&policies, &[]);
    insta::assert_snapshot!(import.yaml("team"), @r"
    # Not imported: ClusterPolicy p, rule about: it generates ConfigMap all, as ClusterPolicy p, rule about does; combine the two items by hand.
    # Objects that Kyverno created once (synchronize: false). Tenants can change and delete them.
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team-once
    spec:
      adoption: IfEqual
      drift: Ignore
      onDelete: Orphan
      resources:
      # ClusterPolicy p, rule about
      - apiVersion: v1
        kind: ConfigMap
        metadata:
          name: once
          annotations:
            nsclass.io/on-delete: Orphan
    ---
    # With onDelete: Orphan, the objects stay when a namespace leaves the class, for example to go back to Kyverno. Set it to Delete
    # when you have moved for good.
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: IfEqual
      drift: Repair
      includes:
      - team-once
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
          - kyverno
      onDelete: Orphan
      resources:
      # ClusterPolicy p, rule about
      - apiVersion: v1
        kind: ConfigMap
        metadata:
          name: about
          annotations:
            nsclass.io/when: var.nsclass.io/env in (prod)
        data:
          script: |
            #!/bin/sh

              echo {{ .Namespace.Name }}
      # ClusterPolicy p, rule about
      - apiVersion: v1
        kind: ConfigMap
        metadata:
          name: all
    ");
    insta::assert_snapshot!(import.summary("team"), @r#"
    3 of 4 generate rules are in NamespaceClass team. Next, with the output in FILE:
    - See what would change: nsclass plan --adopt -f FILE
    - Let the controller do it: set the value rbac.namespaceSelectors: true, and run
      nsclass rbac-check -f FILE | kubectl apply -f -
    - Stop Kyverno from changing and deleting these objects:
      kubectl patch clusterpolicy p --type=json -p '[{"op":"replace","path":"/spec/rules/0/generate/synchronize","value":false},{"op":"replace","path":"/spec/rules/0/generate/synchronize","value":false}]'
    - Switch: kubectl apply -f FILE
    The namespaces default and kube-*, and that of the operator, are out of scope and get nothing.
    To change that, list them in the value scope.allowReserved.
    The class leaves out the namespace kyverno. If Kyverno runs in another one, or its
    resourceFilters name more namespaces, leave these out too, in spec.namespaceSelector.
    "#);
}

#[test]
fn c90_copies_name_their_sources() {
    let clone = json!({ "kind": "Secret", "name": "regcred", "data": null, "clone": { "namespace": "default", "name": "regcred" } });
    let list = json!({ "kind": "", "apiVersion": "", "data": null, "cloneList": {
        "namespace": "staging", "kinds": ["v1/Secret", "v1/ConfigMap"], "selector": { "matchLabels": { "copy": "true" } },
    } });
    let import = imported(&[policy(&json!({}), &clone), policy(&json!({}), &list)], &[]);
    let items: Vec<&Value> = import.imported.iter().flat_map(|rule| &rule.items).map(|item| &item.manifest).collect();
    let sources: Vec<_> = items
        .iter()
        .map(|item| (&item["kind"], &item["metadata"]["name"], &item["metadata"]["annotations"]["nsclass.io/from"]))
        .collect();
    assert_eq!(
        json!(sources),
        json!([
            ["Secret", "regcred", "default/regcred"],
            ["Secret", "a-secret", "staging/a-secret"],
            ["ConfigMap", "a-configmap", "staging/a-configmap"],
        ])
    );
    let role = json!({ "kind": "Role", "clone": { "namespace": "default", "name": "dev" } });
    insta::assert_snapshot!(refused(&json!({}), &role), @r"it copies the Role default/dev, but a class can copy only Secrets and ConfigMaps; write the object as an item");
}

#[test]
fn c90_what_a_class_cannot_do_is_explained() {
    let none = json!({});
    let operation = json!({ "all": [{ "key": "{{ request.operation || 'BACKGROUND' }}", "operator": "Equals", "value": "CREATE" }] });
    assert_eq!(imported(&[policy(&json!({ "preconditions": operation }), &none)], &[]).imported.len(), 1);
    let pods = json!({ "match": { "any": [{ "resources": { "kinds": ["Pod"] } }] } });
    let group = json!({ "kind": "Group", "name": "{{request.object.metadata.labels.team}}", "apiGroup": "rbac.authorization.k8s.io" });
    let role = json!({ "kind": "ClusterRole", "name": "edit", "apiGroup": "rbac.authorization.k8s.io" });
    let binding = json!({ "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "data": { "roleRef": role, "subjects": [group] } });
    let whys = [
        refused(&pods, &none),
        refused(
            &json!({ "preconditions": [{ "key": "{{ x }}", "operator": "Equals", "value": 1 }] }),
            &json!({ "namespace": "{{request.name}}-ops" }),
        ),
        refused(&none, &json!({ "foreach": [{ "list": "x" }] })),
        refused(&none, &json!({ "apiVersion": "", "kind": "Sampler" })),
        refused(&none, &json!({ "data": { "data": { "{{request.name}}": "x" } } })),
        refused(&none, &binding),
        imported(&[json!({ "kind": "GeneratingPolicy", "metadata": { "name": "g" }, "spec": {} })], &[])
            .refused
            .remove(0)
            .reason,
    ];
    insta::assert_snapshot!(whys.join("\n"), @r"
    namespaces do not trigger it, and a class creates objects only for namespaces
    it generates objects in namespace {{ .Namespace.Name }}-ops, but a class can create objects in another namespace only if that namespace has a fixed name; also, a class cannot evaluate the precondition {{ x }} Equals; compare the name or a guarded label with strings
    a class has no variable for {{x}}; use a label or an annotation of the namespace
    it has no generate.apiVersion; add it to the policy, and import it again
    the key {{request.name}} has a variable, but in a class only values can have variables
    a list of subjects can use only .Namespace.Name, .Class.Name and guarded keys, not .Namespace.Labels.team; use a key under var.nsclass.io/, which tenants cannot set, or ask the operator's administrator to add team to policy.guardedKeys
    namespaces do not trigger it, and a class creates objects only for namespaces
    ");
}

/// The objects that the imported class gives to four namespaces, as `NAMESPACE/NAME`.
fn given(import: &Imports) -> String {
    let Some(class) = documents(&import.yaml("team")).pop() else { return String::new() };
    let class = ReadClass::of_value("team", class["spec"].clone()).unwrap().compiled;
    let guarded = GuardedKeys::new(&["env", "users"]).unwrap();
    let mut all = Vec::new();
    for (name, env) in [("t-prod", Some("prod")), ("t-dev", Some("dev")), ("empty", Some("")), ("bare", None)] {
        let labels = [("kubernetes.io/metadata.name", name)].into_iter().chain(env.map(|env| ("env", env)));
        let labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        let annotations = (name == "t-dev").then(|| ("users".to_owned(), "X,Y".to_owned())).into_iter().collect();
        if class.selector().unwrap().matches(&labels) {
            let variables = Variables::live(name, "u", &labels, &annotations, "team");
            let rendered = class.render_under(
                &Policy::default(),
                &variables,
                None,
                &|gvk: &Gvk| scope(&KindTable::builtin(), gvk),
                &guarded,
            );
            assert_eq!(rendered.withheld, []);
            all.extend(rendered.objects.iter().map(|object| format!("{name}/{}", object.name)));
        }
    }
    all.join(" ")
}

#[test]
fn c90_a_rule_keeps_its_namespaces_or_is_refused() {
    for case in documents(include_str!("kyverno-cases.yaml")) {
        let map = |value: &Value| Value::Object(value.as_object().cloned().unwrap_or_default());
        let rule = |rule: &Value| {
            let mut rule = map(rule);
            let generate = map(&rule.as_object_mut().unwrap().remove("generate").unwrap_or_default());
            policy(&rule, &merged(json!({ "name": "a" }), &generate))["spec"]["rules"][0].take()
        };
        let trigger =
            json!({ "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["namespaces"] });
        let (kind, spec) = match case["rules"].as_array() {
            Some(rules) => ("ClusterPolicy", json!({ "rules": rules.iter().map(rule).collect::<Value>() })),
            None => ("GeneratingPolicy", json!({ "matchConstraints": { "resourceRules": [trigger] } })),
        };
        let policy = json!({ "kind": kind, "metadata": { "name": "p" }, "spec": merged(spec, &map(&case["spec"])) });
        let import = imported(&[policy, case["beside"].clone()], &["env", "users"]);
        let whys: String = import.refused.iter().map(|refusal| refusal.reason.as_str()).collect();
        let words = case["refuses"].as_str();
        assert!(words.map_or(whys.is_empty(), |words| whys.contains(words)), "{case}: {whys}");
        assert_eq!(given(&import), case["gives"].as_str().unwrap_or_default(), "{case}");
    }
}

#[test]
fn c90_what_a_class_does_otherwise_is_said() {
    let said = |generate: Value| {
        let differences: Vec<_> = imported(&[policy(&json!({}), &generate)], &[]).imported[0].differences().collect();
        ["labels", "follows", "empty"].map(|word| differences.iter().any(|difference| difference.contains(word)))
    };
    let clone = json!({ "namespace": "a", "name": "b" });
    let data = |text: &str| json!({ "data": { "data": { "a": text } } });
    assert_eq!(said(json!({ "clone": clone })), [true, false, false]);
    assert_eq!(said(json!({ "clone": clone, "synchronize": false })), [true, true, false]);
    assert_eq!(said(data("{{ request.object.metadata.labels.a || 'b' }}")), [false, false, true]);
    assert_eq!(said(data("{{ request.object.metadata.labels.a || '' }}")), [false; 3]);
    let team = json!({ "kinds": ["Namespace"], "selector": { "matchLabels": { "team": "a" } } });
    for synchronize in [true, false] {
        let generate = merged(data("b"), &json!({ "synchronize": synchronize }));
        let import = imported(&[policy(&json!({ "match": { "any": [{ "resources": team }] } }), &generate)], &["team"]);
        assert_eq!(
            import.imported[0].differences().any(|difference| difference.contains("no longer selects")),
            synchronize
        );
        assert_eq!(import.yaml("a").contains("nsclass.io/on-delete: Orphan"), !synchronize);
    }
}

#[test]
fn c90_a_stored_generating_policy_is_imported_unless_a_default_is_no_text() {
    let import = |default: &str| {
        let object = format!(
            r#"{{"apiVersion": dyn("v1"), "kind": dyn("ConfigMap"), "metadata": dyn({{"name": "a"}}),
            "data": dyn({{"a": object.metadata.?annotations.?least.orValue({default})}})}}"#
        );
        let rules = json!([{ "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["namespaces"] }]);
        let spec = json!({
            "evaluation": { "synchronize": { "enabled": true }, "skipBackgroundRequests": true }, "useServerSideApply": false,
            "matchConstraints": { "resourceRules": rules },
            "generate": [{ "expression": format!("generator.Apply(object.metadata.name, [{object}])") }],
        });
        imported(&[json!({ "kind": "GeneratingPolicy", "metadata": { "name": "p" }, "spec": spec })], &[])
    };
    assert_eq!(import(r#""1""#).refused, []);
    assert!(import("1").imported.is_empty());
}

#[test]
fn c90_a_constant_target_gives_an_item_for_another_namespace_and_its_permit() {
    let project = |kind: [&str; 2]| json!({ "apiVersion": kind[0], "kind": kind[1], "name": "{{request.name}}", "namespace": "argocd" });
    let kinds = [["argoproj.io/v1alpha1", "AppProject"], ["v1", "ConfigMap"], ["v1", "ResourceQuota"]];
    let import = imported(&kinds.map(|kind| policy(&json!({}), &project(kind))), &[]);
    assert_eq!((import.imported.len(), import.refused.len()), (2, 1), "a guardrail cannot go elsewhere");
    assert_eq!(
        import.imported[0].items[0].manifest["metadata"],
        json!({ "name": "{{ .Namespace.Name }}", "namespace": "argocd" })
    );
    assert!(
        import
            .summary("a")
            .contains(r#"policy.permit: ["*/ConfigMap in argocd","argoproj.io/*/AppProject in argocd"]"#)
    );
    assert!(import.imported[0].differences().any(|difference| difference.contains("adopt-for")));
}

#[test]
fn c19_c90_a_guardrail_that_reads_a_key_of_tenants_is_imported_only_with_that_key_guarded() {
    let data = json!({ "spec": { "hard": { "pods": "{{request.object.metadata.labels.pods}}" } } });
    let quota = [policy(&json!({}), &json!({ "kind": "ResourceQuota", "data": data }))];

    let unguarded = imported(&quota, &[]);
    let guarded = imported(&quota, &["pods"]);

    assert!(unguarded.imported.is_empty());
    insta::assert_snapshot!(unguarded.refused[0].reason, @"its guardrail reads the key pods, which tenants can set; add pods to the value policy.guardedKeys, and import the rule with --guarded-key pods");
    assert_eq!((guarded.imported.len(), guarded.refused.len()), (1, 0));
}
