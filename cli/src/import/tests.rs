use super::*;

fn documents(text: &str) -> Vec<Value> {
    serde_saphyr::from_multiple(text).unwrap()
}

/// Imports policies, and checks that the operator accepts the classes, and that they have every item.
fn imported(policies: &[Value], guarded: &[&str]) -> Imports {
    let guarded = GuardedKeys::new(guarded).unwrap();
    let list = |kind: &str, _: &str, _: &Selector| Ok(vec![format!("a-{}", kind.to_lowercase())]);
    let import = import(policies, &guarded, Some(&list)).unwrap();
    let (kinds, mut items) = (KindTable::builtin(), 0);
    for class in documents(&import.yaml("team")) {
        let spec = ReadClass::of_value(class["metadata"]["name"].as_str().unwrap(), class["spec"].clone()).unwrap();
        let findings = spec.validate(&Policy::default(), &|gvk: &Gvk| scope(&kinds, gvk), &guarded);
        assert!(!findings.iter().any(Finding::is_error), "{findings:?}\n{class}");
        items += spec.compiled.items().len();
    }
    assert_eq!(items, import.imported.iter().map(|rule| rule.items.len()).sum::<usize>());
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
    import.refused.remove(0).1
}

#[test]
#[allow(clippy::too_many_lines, reason = "a long snapshot")]
fn c90_every_shape_of_rule_is_imported_or_explained() {
    let policies = documents(include_str!("kyverno-policies.yaml"));
    let (mut rules, mut text) = (0, String::new());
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
      adoption: Adopt
      drift: Repair
      namespaceSelector: {}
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
      adoption: Adopt
      drift: Ignore
      namespaceSelector: {}
      onDelete: Orphan
      resources:
      # ClusterPolicy scraping, rule metrics-port
      - apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata:
          name: from-monitoring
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
      adoption: Adopt
      drift: Repair
      namespaceSelector: {}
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
      adoption: Adopt
      drift: Repair
      namespaceSelector: {}
      onDelete: Orphan
      resources:
      # ClusterPolicy tracing, rule sampler
      - apiVersion: tracing.example.com/v1
        kind: Sampler
        metadata:
          name: standard
        spec: {}
    # Not imported: ClusterPolicy billing, rule open-account: it generates objects in namespace finance, but a class only in the namespace that has it; also, it has preconditions, which a class cannot evaluate; match a guarded label of the namespace instead.
    ---
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: Adopt
      drift: Repair
      namespaceSelector: {}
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
      adoption: Adopt
      drift: Repair
      namespaceSelector: {}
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
    # With onDelete: Orphan, the objects stay when a namespace leaves the class, for example to go back to Kyverno. Remove it
    # when you have moved for good.
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: Adopt
      drift: Ignore
      namespaceSelector:
        matchExpressions:
        - key: example.com/squad
          operator: Exists
      onDelete: Orphan
      resources:
      # ClusterPolicy squad-pipeline, rule account
      - apiVersion: v1
        kind: ServiceAccount
        metadata:
          name: "{{ .Namespace.Labels.example.com/squad }}"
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
    let import = imported(&[json!({ "kind": "List", "items": policies })], &[]);
    insta::assert_snapshot!(import.yaml("team"), @r"
    # Not imported: ClusterPolicy p, rule about: it generates ConfigMap all, as ClusterPolicy p, rule about does; combine the two items by hand.
    # Objects that Kyverno created once (synchronize: false). Tenants can change and delete them.
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team-once
    spec:
      adoption: Adopt
      drift: Ignore
      onDelete: Orphan
      resources:
      # ClusterPolicy p, rule about
      - apiVersion: v1
        kind: ConfigMap
        metadata:
          name: once
    ---
    # With onDelete: Orphan, the objects stay when a namespace leaves the class, for example to go back to Kyverno. Remove it
    # when you have moved for good.
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata:
      name: team
    spec:
      adoption: Adopt
      drift: Repair
      includes:
      - team-once
      namespaceSelector: {}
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
    "#);
}

#[test]
fn c90_copies_name_their_sources() {
    let clone = json!({ "kind": "Secret", "name": "regcred", "data": null, "clone": { "namespace": "default", "name": "regcred" } });
    let list = json!({ "kind": "", "apiVersion": "", "data": null, "cloneList": {
        "namespace": "staging", "kinds": ["v1/Secret", "v1/ConfigMap"], "selector": { "matchLabels": { "copy": "true" } },
    } });
    let import = imported(&[policy(&json!({}), &clone), policy(&json!({}), &list)], &[]);
    let items: Vec<&Value> = import.imported.iter().flat_map(|rule| &rule.items).collect();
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
fn c90_selectors_are_translated() {
    let namespaces = |rule: Value| {
        let spec = serde_json::from_value(merged(json!({ "generate": {} }), &rule)).unwrap();
        namespaces::selector(&spec).map(|selector| Selector::compile(&selector).unwrap().to_string())
    };
    let of = |resources: Value| merged(json!({ "kinds": ["Namespace"] }), &resources);
    let all = json!({ "any": [{ "resources": of(json!({})) }] });
    for (rule, expected) in [
        (
            json!({ "match": { "resources": of(json!({ "names": ["a", "b"] })) } }),
            "kubernetes.io/metadata.name in (a,b)",
        ),
        (
            json!({ "match": { "all": [{ "resources": of(json!({ "selector": { "matchLabels": { "a": "?*" } } })) }, { "resources": { "name": "x" } }] } }),
            "kubernetes.io/metadata.name in (x),a",
        ),
        (
            json!({ "match": { "any": [{ "resources": { "kinds": ["Pod"], "name": "x" } }, { "resources": of(json!({})) }] } }),
            "",
        ),
        (
            json!({ "match": all, "exclude": { "any": [{ "resources": { "namespaces": ["kube-*", "default"] } }, { "resources": { "kinds": ["Pod"] } }] } }),
            "kubernetes.io/metadata.name notin (default)",
        ),
        (json!({ "match": all, "exclude": { "resources": { "namespaces": ["kube-*"] } } }), ""),
        (
            json!({ "match": all, "exclude": { "any": [{ "resources": { "selector": { "matchExpressions": [{ "key": "a", "operator": "Exists" }] } } }] } }),
            "!a",
        ),
    ] {
        assert_eq!(namespaces(rule.clone()).as_deref(), Ok(expected), "{rule}");
    }
    let mut whys = Vec::new();
    for rule in [
        json!({ "match": { "any": [{ "resources": of(json!({ "names": ["team-*"] })) }] } }),
        json!({ "match": { "any": [{ "resources": of(json!({ "names": ["a"] })) }, { "resources": of(json!({ "names": ["b"] })) }] } }),
        json!({ "match": { "any": [{ "resources": of(json!({ "selector": { "matchLabels": { "env": "prod-*" } } })) }] } }),
        json!({ "match": { "any": [{ "resources": of(json!({ "annotations": { "a": "b" } })) }] } }),
        json!({ "match": { "any": [{ "resources": of(json!({ "operations": ["DELETE"] })) }] } }),
        json!({ "match": all, "exclude": { "all": [{ "resources": { "names": ["a"] } }, { "resources": { "selector": { "matchLabels": { "a": "b" } } } }] } }),
        json!({ "match": all, "exclude": { "any": [{ "clusterRoles": ["cluster-admin"] }] } }),
    ] {
        whys.push(namespaces(rule).unwrap_err());
    }
    insta::assert_snapshot!(whys.join("\n"), @r"
    it uses the pattern team-* for names, but a label selector has no patterns; list the names, or use a guarded label
    it matches namespaces in several ways, but a class has one selector; give these namespaces a common guarded label, and match that
    it uses the pattern env: prod-*, but a label selector has no patterns; list the values with matchExpressions
    it matches annotations, but a class selects namespaces by labels; use a guarded label
    it is triggered when a namespace is deleted
    it excludes namespaces by several criteria together, which a label selector cannot do; give these namespaces a common guarded label, and exclude that
    it depends on the user who creates the namespace, but a class is for every namespace with its label; set a guarded label on the namespaces that are meant
    ");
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
            &json!({ "namespace": "ops" }),
        ),
        refused(&none, &json!({ "foreach": [{ "list": "x" }] })),
        refused(&none, &json!({ "apiVersion": "" })),
        refused(&none, &json!({ "data": { "data": { "{{request.name}}": "x" } } })),
        refused(&none, &binding),
        imported(&[json!({ "kind": "GeneratingPolicy", "metadata": { "name": "g" } })], &[]).refused.remove(0).1,
    ];
    insta::assert_snapshot!(whys.join("\n"), @r"
    namespaces do not trigger it, and a class creates objects only for namespaces
    it generates objects in namespace ops, but a class only in the namespace that has it; also, it has preconditions, which a class cannot evaluate; match a guarded label of the namespace instead
    it generates an object for each element of a list (foreach); write each object as an item
    it has no generate.apiVersion; add it to the policy, and import it again
    the key {{request.name}} has a variable, but in a class only values can have variables
    a list of subjects can use only .Namespace.Name, .Class.Name and guarded keys, not .Namespace.Labels.team; use a key under var.nsclass.io/, which tenants cannot set, or ask the operator's administrator to add team to policy.guardedKeys
    it is written in CEL, which cannot be translated; write the objects that it generates as items
    ");
}
