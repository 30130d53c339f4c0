mod charts;
mod new_namespaces;

use std::fmt::Write;

use nsclass_shared::{
    class::{
        check::policy::Policy,
        finding::Finding,
        parse::{ReadClass, guarded::GuardedKeys, variables::Variables},
    },
    identity::Gvk,
    kinds::Scope,
};
use proptest::{prelude::*, sample::select};

use super::*;
use crate::output::Color;

const RBAC: &str = "rbac.authorization.k8s.io";

fn object(version: &str, kind: &str, namespace: &str, name: &str, mut fields: Value) -> Value {
    fields["apiVersion"] = json!(version);
    fields["kind"] = json!(kind);
    fields["metadata"]["name"] = json!(name);
    fields["metadata"]["namespace"] = json!(namespace);
    fields
}

fn namespace(name: &str, labels: &Value) -> Value {
    json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "labels": labels } })
}

fn quota(namespace: &str, cpu: &Value) -> Value {
    object("v1", "ResourceQuota", namespace, "compute", json!({ "spec": { "hard": { "requests.cpu": cpu } } }))
}

fn policy(namespace: &str, name: &str, peer: &str) -> Value {
    let from = json!([{ "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": peer } } }]);
    let spec = json!({ "podSelector": {}, "policyTypes": ["Ingress"], "ingress": [{ "from": from }] });
    object("networking.k8s.io/v1", "NetworkPolicy", namespace, name, json!({ "spec": spec }))
}

/// A subject is `Kind name`.
fn binding(namespace: &str, name: &str, role: &str, subjects: &[&str]) -> Value {
    let subject = |text: &&str| match text.split_once(' ').unwrap() {
        ("ServiceAccount", name) => json!({ "kind": "ServiceAccount", "name": name, "namespace": namespace }),
        (kind, name) => json!({ "apiGroup": RBAC, "kind": kind, "name": name }),
    };
    let role = json!({ "apiGroup": RBAC, "kind": "ClusterRole", "name": role });
    let fields = json!({ "roleRef": role, "subjects": subjects.iter().map(subject).collect::<Value>() });
    object(&format!("{RBAC}/v1"), "RoleBinding", namespace, name, fields)
}

struct Imported {
    class: String,
    object: Value,
    patches: BTreeMap<String, Value>,
    report: Value,
    text: String,
}

fn import(objects: &[Value]) -> Imported {
    import_sharing(objects, &[])
}

/// The import with these values of `--shared`.
fn import_sharing(objects: &[Value], names: &[&str]) -> Imported {
    let text = objects.iter().fold(String::new(), |text, object| text + &object.to_string());
    let documents = input::parse("all.json", &text).unwrap();
    let is_present = |kind: &&str| objects.iter().any(|object| object["kind"] == *kind);
    let kinds: Vec<String> =
        ["Service", "CiliumNetworkPolicy"].into_iter().filter(is_present).map(str::to_lowercase).collect();
    let source = read::files(&Files::new(&documents), &kinds).unwrap();
    let mut platform = Platform::new(source, &Selector::default(), "team").unwrap();
    amounts::conform(&mut platform.places);
    platform.choose(&[Applier::Flux]);
    let shared = Shared::new(&names.iter().map(ToString::to_string).collect::<Vec<_>>());
    let import = proof::import(&platform, "team", &shared).unwrap();
    shared.ensure_all_match(import.items.iter().flat_map(|item| &item.candidates)).unwrap();
    let report = report::Report::of(&platform, &import, "team");
    let text = report.text(true, &Output::stdout(Color::Never));
    let patches = import.patches("team");
    Imported { class: import.class.text, object: import.class.object, patches, report: json!(report), text }
}

/// The namespace of a team, with a quota, a role binding and a network policy.
struct Team {
    name: &'static str,
    cpu: Value,
    /// Beside the group `on-call`, which is admin everywhere.
    admins: Vec<&'static str>,
    has_network_policy: bool,
    has_deployer: bool,
}

fn team(name: &'static str, admins: &[&'static str]) -> Team {
    Team { name, cpu: json!("1000m"), admins: admins.to_vec(), has_network_policy: true, has_deployer: false }
}

impl Team {
    fn with_cpu(self, cpu: Value) -> Self {
        Self { cpu, ..self }
    }

    fn without_network_policy(self) -> Self {
        Self { has_network_policy: false, ..self }
    }

    fn with_deployer(self) -> Self {
        Self { has_deployer: true, ..self }
    }

    fn objects(self) -> Vec<Value> {
        let name = self.name;
        let admins = [&self.admins[..], &["Group on-call"]].concat();
        let mut objects = vec![
            namespace(name, &json!({})),
            quota(name, &self.cpu),
            binding(name, &format!("{name}-admin"), "admin", &admins),
        ];
        if self.has_network_policy {
            objects.push(policy(name, "allow-ingress", "ingress"));
        }
        if self.has_deployer {
            objects.push(binding(name, "deployer", "edit", &["ServiceAccount ci"]));
        }

        // Kubernetes and other controllers make these, so they are not imported.
        objects.push(object("v1", "ServiceAccount", name, "default", json!({})));
        objects.push(object(
            "v1",
            "Role",
            name,
            "owned",
            json!({ "metadata": { "ownerReferences": [{ "uid": "1" }] } }),
        ));
        objects
    }
}

fn teams() -> Vec<Value> {
    let teams = [
        // The names of these two also occur in the objects, by chance.
        team("admin", &["Group team-0"]).with_cpu(json!(1)),
        team("ingress", &["Group team-1"]).with_cpu(json!("4")),
        team("t2", &["Group team-2"]),
        team("t3", &["Group z", "Group cn=a,ou=b", "User ann"]),
        team("t4", &["Group system:authenticated"]),
        team("t5", &["Group team-5"]).without_network_policy(),
        team("t6", &["Group team-6"]),
        team("t7", &["Group team-7"]),
        team("t8", &["Group team-8"]),
        team("t9", &["Group team-9"]).with_deployer(),
        team("t10", &["Group team-10"]).with_deployer(),
        team("t11", &["Group team-11"]).with_deployer(),
    ];
    let mut all =
        vec![namespace("kube-system", &json!({})), namespace("moved", &json!({ "nsclass.io/name": "other" }))];
    all.extend(teams.into_iter().flat_map(Team::objects));

    all.push(policy("t2", "rare", "shop"));
    all.push(object("projectcalico.org/v3", "NetworkPolicy", "t5", "allow-ingress", json!({ "spec": {} })));
    // The files do not say which of the two quotas counts.
    all.extend([quota("t6", &json!("2")), quota("t7", &json!("1000m"))]);
    all
}

#[test]
fn c93_common_objects_become_items_and_the_rest_keys_labels_and_exceptions() {
    let shared = ["Group:on-call", "from:namespaceSelector(kubernetes.io/metadata.name=ingress)"];
    let Imported { class, patches, report, text, .. } = import_sharing(&teams(), &shared);
    insta::assert_snapshot!(class, @r#"
    apiVersion: nsclass.io/v1alpha1
    kind: NamespaceClass
    metadata: { name: team }
    spec:
      adoption: IfEqual
      # The objects stay when a namespace leaves the class. When you have moved for good, set Delete here.
      onDelete: Orphan
      inputs:
        admin-groups: { type: list, required: true }
        admin-users: { type: list }
        deployer: { type: boolean, default: false }
        quota-requests-cpu: { type: quantity, default: 1000m }
      resources:
        - apiVersion: v1
          kind: ResourceQuota
          metadata: { name: compute, annotations: { kustomize.toolkit.fluxcd.io/prune: disabled } }
          spec: { hard: { requests.cpu: '{{ .Inputs.quota-requests-cpu }}' } }
        - apiVersion: networking.k8s.io/v1
          kind: NetworkPolicy
          metadata: { name: allow-ingress, annotations: { kustomize.toolkit.fluxcd.io/prune: disabled } }
          spec:
            ingress: [{ from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ingress } } }] }]
            podSelector: {}
            policyTypes: [Ingress]
        - apiVersion: rbac.authorization.k8s.io/v1
          kind: RoleBinding
          metadata: { name: '{{ .Namespace.Name }}-admin', annotations: { kustomize.toolkit.fluxcd.io/prune: disabled } }
          roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: admin }
          subjects:
            - nsclass.io/for-each: .Inputs.admin-groups
              apiGroup: rbac.authorization.k8s.io
              kind: Group
              name: '{{ .Item }}'
            - nsclass.io/for-each: .Inputs.admin-users
              apiGroup: rbac.authorization.k8s.io
              kind: User
              name: '{{ .Item }}'
            - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: on-call }
        - apiVersion: rbac.authorization.k8s.io/v1
          kind: RoleBinding
          metadata:
            name: deployer
            annotations: { kustomize.toolkit.fluxcd.io/prune: disabled, nsclass.io/when: .Inputs.deployer=true }
          roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit }
          subjects: [{ kind: ServiceAccount, name: ci, namespace: '{{ .Namespace.Name }}' }]
    "#);
    let keys = |name: &str| patches[name]["metadata"]["annotations"].to_string().replace("var.nsclass.io/", "");
    insta::assert_snapshot!(["admin", "ingress", "t3", "t4", "t5", "t6"].map(keys).join("\n"), @r#"
    {"admin-groups":"team-0"}
    {"admin-groups":"team-1","quota-requests-cpu":"4"}
    {"admin-groups":"[\"z\",\"cn=a,ou=b\"]","admin-users":"ann"}
    {"nsclass.io/except":"RoleBinding/t4-admin","admin-groups":""}
    {"nsclass.io/except":"NetworkPolicy/allow-ingress","admin-groups":"team-5"}
    {"nsclass.io/except":"ResourceQuota/compute","admin-groups":"team-6"}
    "#);
    insta::assert_snapshot!(text, @r"
    NamespaceClass team takes over 36 objects in 12 namespaces. It changes no field, and creates nothing.
    Without an exception: 9 namespaces of 12 selected (75 %). Managed: 36 of 39 objects (92 %).
    Not taken over: 1 NetworkPolicy in 1 namespace, 1 ResourceQuota in 1 namespace, 1 RoleBinding in 1 namespace.
    Common
      ResourceQuota compute: 11 namespaces
      NetworkPolicy allow-ingress: 11 namespaces
      RoleBinding NAMESPACE-admin: 11 namespaces
      RoleBinding deployer: 3 namespaces, by a label
    What varies (annotations under var.nsclass.io/)
      quota-requests-cpu: 1000m by default; 1 value in 1 namespace
      admin-groups: no default; 11 values in 11 namespaces
      admin-users: no default; 1 value in 1 namespace
    Outliers
      1 namespace has no NetworkPolicy: t5
      1 namespace has a different ResourceQuota compute: t6
      1 namespace has a different RoleBinding NAMESPACE-admin: t4
    Left out: 1 namespace reserved: kube-system
    Left out: 1 namespace with a class label: moved
    Every new namespace must set var.nsclass.io/admin-groups.
    Every new namespace gets NetworkPolicy allow-ingress, which allows traffic with peers outside of it.
    Every new namespace gets RoleBinding NAMESPACE-admin for Group on-call.
    A namespace with var.nsclass.io/deployer=true gets RoleBinding deployer for ServiceAccount NAMESPACE/ci.
    The items protect 36 objects from Flux. Keep the old manifests until the class is ready.
    Files do not say which tools have applied them. nsclass plan --adopt names these.
    Must stay in Git: 14 Namespaces, 3 exceptions and 26 unmanaged objects. With -o json, mustStay lists them.
    Review the subjects in the class and in the keys: tenants may have edited live bindings.
    Next, with the output in FILE and the operator installed:
      nsclass rbac-check -f FILE --for-apply | kubectl apply -f -
      nsclass plan --adopt -f FILE
      sed '/^---$/,$d' FILE | kubectl apply --server-side -f -   # only the class
      nsclass move-in -f FILE
    ");
    let stays =
        |role: &str| report["mustStay"].as_array().unwrap().iter().filter(|manifest| manifest["role"] == role).count();
    assert_eq!([stays("Namespace"), stays("Exception"), stays("Unmanaged")], [14, 3, 26]);
    assert_eq!(report["removableFiles"], json!([]), "the one file also has the Namespaces");
}

#[test]
fn c93_labels_and_annotations_are_reproduced_like_other_fields() {
    struct Case {
        name: &'static str,
        version: &'static str,
        kind: &'static str,
        /// The annotation `role` in the namespaces a to d.
        roles: [&'static str; 4],
    }
    let all_differ = ["arn-97", "arn-98", "arn-99", "arn-100"];
    let two_agree = ["arn-97", "arn-97", "arn-99", "arn-100"];

    for Case { name: case, version, kind, roles } in [
        Case { name: "a value of one account is no default", version: "v1", kind: "ServiceAccount", roles: all_differ },
        Case { name: "a value of two accounts is no default", version: "v1", kind: "ServiceAccount", roles: two_agree },
        Case {
            name: "a value of one role is no default",
            version: "rbac.authorization.k8s.io/v1",
            kind: "Role",
            roles: all_differ,
        },
    ] {
        let mut all = Vec::new();
        for (name, role) in ["a", "b", "c", "d"].into_iter().zip(roles) {
            let labels = if name == "d" { json!({ "odd": "yes" }) } else { json!({}) };
            let metadata = json!({ "labels": labels, "annotations": { "role": role } });
            let object = object(version, kind, name, "app", json!({ "metadata": metadata }));
            all.extend([namespace(name, &json!({})), quota(name, &json!("1")), object]);
        }
        let Imported { patches, .. } = import(&all);
        let values = |name: &str| {
            patches[name]["metadata"]["annotations"].as_object().unwrap().values().cloned().collect::<Value>()
        };
        assert_eq!([values("a"), values("d")], [json!(["arn-97"]), json!([format!("{kind}/app")])], "{case}");
    }
}

#[test]
fn c93_a_file_that_its_kustomization_does_not_list_is_not_imported() {
    let files = [
        ("a/kustomization.yaml", json!({ "resources": ["./on.yaml"] })),
        ("a/on.yaml", binding("a", "on", "admin", &[])),
        ("a/off.yaml", binding("a", "off", "admin", &[])),
    ];
    let documents = files.iter().flat_map(|(file, value)| input::parse(file, &value.to_string()).unwrap());
    let source = read::files(&Files::new(&documents.collect::<Vec<_>>()), &[]).unwrap();
    assert_eq!(source.objects.iter().map(|(object, _)| &*object.name).collect::<Vec<_>>(), ["on"]);
}

#[test]
fn c93_kinds_of_namespace_get_the_advice_to_use_a_selector() {
    let mut all = Vec::new();
    for (index, stage) in ["dev", "prod", "dev"].into_iter().cycle().take(9).enumerate() {
        let name = format!("n{index}");
        // Policies that differ only by their name would be one item.
        let mut policy = policy(&name, stage, "x");
        if stage == "prod" {
            policy["spec"]["podSelector"] = json!({ "matchLabels": { "app": "web" } });
        }
        all.extend([namespace(&name, &json!({ "stage": stage, "area": "a" })), quota(&name, &json!("1")), policy]);
    }
    let text = import(&all).text;
    assert!(text.contains("2 kinds of namespace") && text.contains("-l stage=dev (6); -l stage=prod (3)"), "{text}");
    assert!(!import(&teams()).text.contains("selector"));
}

#[test]
fn c93_files_that_do_not_say_what_the_objects_are_give_no_class() {
    let read = |kustomization: &str| {
        let mut documents = input::parse("a/kustomization.yaml", kustomization).unwrap();
        documents.extend(input::parse("a/quota.yaml", &quota("other", &json!("1")).to_string()).unwrap());
        let files = Files::new(&documents);
        files.ensure_plain(&files.manifests[0]).and_then(|()| read::files(&files, &[]))
    };
    let supplied = read("namespace: a\nresources: [quota.yaml]\n").unwrap();
    assert_eq!(supplied.objects[0].0.namespace.as_deref(), Some("a"));
    assert!(read("resources: [quota.yaml]\npatches: []\n").err().unwrap().to_string().contains("with patches"));
    assert!(import(&[namespace("a", &json!({})), quota("a", &json!("${CPU}"))]).patches.is_empty());
}

#[test]
fn c93_keys_go_into_the_manifests_that_exist_or_nowhere() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name);
    let list = "kind: List\napiVersion: v1\nitems:\n- {apiVersion: v1, kind: Namespace, metadata: {name: b}}\n";
    let own = "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: a # ours\n  labels:\n    # who pays\n    team: x\n";
    let mut text = format!("\u{feff}# head\n{own}---\n{list}");
    for name in ["a", "b"] {
        writeln!(text, "---\n{}", quota(name, &json!(name.len()))).unwrap();
    }
    std::fs::write(path("1.yaml"), &text).unwrap();
    std::fs::write(path("2.json"), serde_json::to_string_pretty(&namespace("c", &json!({ "a": "b" }))).unwrap())
        .unwrap();
    std::fs::write(path("3.yaml"), "apiVersion: v1\nkind: Namespace\nmetadata: {name: d}\nsops: {mac: x}\n").unwrap();
    let documents = input::read(&[dir.path().to_owned()], input::Recursion::default()).unwrap();
    let keys = |name: &str| {
        let metadata = json!({ "name": name, "labels": { "nsclass.io/name": "team" }, "annotations": { "var.nsclass.io/n": "1" } });
        (name.to_owned(), json!({ "metadata": metadata }))
    };
    let files = Files::new(&documents);
    let refused = write::write(&files, &[], &mut ["a", "d"].map(keys).into()).unwrap_err().to_string();
    assert!(refused.contains("3.yaml:1") && std::fs::read_to_string(path("1.yaml")).unwrap() == text, "{refused}");

    let mut patches = ["a", "b", "c", "e"].map(keys).into();
    assert_eq!(write::write(&files, &[], &mut patches).unwrap().len(), 2);
    assert!(patches.keys().eq(["e"]), "only a namespace without a manifest keeps its patch");
    let written = std::fs::read_to_string(path("1.yaml")).unwrap();
    assert!(
        written.starts_with("\u{feff}# head\n")
            && written.contains("name: a # ours\n")
            && written.contains("# who pays\n")
    );
    let again = input::read(&[dir.path().to_owned()], input::Recursion::default()).unwrap();
    let has_keys = |document: &&input::Document| document.value["metadata"]["annotations"]["var.nsclass.io/n"] == "1";
    assert_eq!((again.len(), again.iter().filter(has_keys).count()), (documents.len(), 3));

    let refusal = |files, name| write::write(files, &[], &mut [keys(name)].into()).unwrap_err().to_string();
    assert!(refusal(&files, "e").contains("no manifest of these namespaces"));
    assert!(refusal(&Files::new(&again), "e").contains("namespace a has the class team"));
}

#[test]
fn c93_a_manifest_that_can_yield_another_namespace_is_neither_edited_nor_given_up() {
    let dev = ("dev/kustomization.yaml", "resources: [all.yaml]");
    let base = "resources: [../dev]";
    let renamed = format!("{base}\nnamespace: prod");
    let flux = "kind: Kustomization\nspec: { path: ./dev, targetNamespace: prod }";
    let set = "kind: ApplicationSet\nspec: { template: { spec: { sources: [{ path: dev, kustomize: { namespace: '{{ns}}' } }] } } }";
    let [any_folder, other_folders] = ["'{{.path.path}}'", "'apps/{{name}}'"].map(|path| set.replace("dev", path));
    let plain_set = |more: &str| {
        format!("kind: ApplicationSet\nspec: {{ {more}, template: {{ spec: {{ source: {{ path: other }} }} }} }}")
    };
    let patched = |spec: &str| plain_set(&format!("templatePatch: 'spec: {{ {spec} }}'"));
    for (overlays, cpu, expected) in [
        (vec![("kustomization.yaml", "resources: [dev]\nnamespace: dev")], "1", None),
        (vec![("prod/kustomization.yaml", &renamed)], "1", Some("namespace prod, through prod/kustomization.yaml")),
        (vec![("a/kustomization.yaml", base), ("b/kustomization.yaml", base)], "1", Some("is used by a/")),
        (vec![("a/kustomization.yaml", "resources: [../dev/all.yaml]")], "1", Some("and a/kustomization.yaml")),
        (vec![("prod/Kustomization", &renamed)], "1", Some("through prod/Kustomization")),
        (vec![("web/kustomization.yaml", "resources: [pod.yaml]\nimages: [{ name: dev }]")], "1", None),
        (vec![("a/kustomization.yaml", "bases: [../dev]")], "1", Some("with bases")),
        (vec![("a/kustomization.yaml", "components: [../dev]")], "1", Some("with components")),
        (vec![("a/kustomization.yaml", "patches: [{ path: ../dev/all.yaml }]")], "1", Some("with patches")),
        (
            vec![("a/kustomization.yaml", base), ("b/kustomization.yaml", "resources: [../a]\nnamePrefix: b")],
            "1",
            Some("with namePrefix"),
        ),
        (vec![("flux.yaml", flux)], "1", Some("namespace prod, through flux.yaml")),
        (
            vec![("flux.yaml", "kind: Kustomization\nspec: { path: ./dev, patches: [{}] }")],
            "1",
            Some("by patches in flux.yaml"),
        ),
        (vec![("flux.yaml", "kind: Kustomization\nspec: { path: ./prod, patches: [{}] }")], "1", None),
        (vec![("set.yaml", set)], "1", Some("namespace {{ns}}, through set.yaml")),
        (vec![("set.yaml", &any_folder)], "1", Some("through set.yaml")),
        (vec![("set.yaml", &other_folders)], "1", None),
        (
            vec![("app.yaml", "kind: Application\nspec: { source: { path: dev, plugin: {} } }")],
            "1",
            Some("by plugin in"),
        ),
        (vec![("set.yaml", &patched("syncPolicy: {}"))], "1", None),
        (vec![("set.yaml", &patched("source: { path: dev, plugin: {} }"))], "1", Some("by templatePatch in")),
        (
            vec![(
                "set.yaml",
                &plain_set("generators: [{ list: { template: { spec: { source: { plugin: {} } } } } }]"),
            )],
            "1",
            Some("by the template of a generator in"),
        ),
        (vec![("dev/.argocd-source.yaml", "plugin: {}")], "1", Some("in dev/.argocd-source.yaml")),
        (vec![("dev/.argocd-source.yaml", "kustomize: { images: [a] }")], "1", None),
        (vec![], "${CPU}", Some("has variables")),
    ] {
        let all = format!("{}{}", namespace("dev", &json!({ "cpu": cpu })), quota("dev", &json!(cpu)));
        let texts = [dev, ("dev/all.yaml", &all)].into_iter().chain(overlays);
        let documents: Vec<_> = texts.flat_map(|(file, text)| input::parse(file, text).unwrap()).collect();
        let files = Files::new(&documents);
        for manifest in &files.manifests[..2] {
            let refusal = files.ensure_plain(manifest).err().map(|error| error.to_string());
            assert_eq!(refusal.is_some(), expected.is_some(), "{refusal:?}");
            assert!(refusal.as_ref().zip(expected).is_none_or(|(text, words)| text.contains(words)), "{refusal:?}");
        }
    }
}

#[test]
fn c93_a_second_run_refuses_to_leave_a_key_of_the_first() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("a.yaml");
    let live = namespace("a", &json!({ "var.nsclass.io/own": "1" }));
    std::fs::write(&file, nsclass_manifests::edit::new_file(&live)).unwrap();
    let source = read::Source { namespaces: vec![serde_json::from_value(live).unwrap()], ..Default::default() };
    let places = Platform::new(source, &Selector::default(), "team").unwrap().places;
    let write = |key: &str| {
        let documents = input::read(std::slice::from_ref(&file), input::Recursion::default())?;
        let patch = json!({ "metadata": { "name": "a", "annotations": { key: "ann" } } });
        write::write(&Files::new(&documents), &places, &mut [("a".to_owned(), patch)].into())
    };
    write("var.nsclass.io/users").unwrap();
    let first = std::fs::read_to_string(&file).unwrap();
    write("var.nsclass.io/users").unwrap();
    assert!(write("var.nsclass.io/groups").unwrap_err().to_string().contains("var.nsclass.io/users"));
    assert_eq!(std::fs::read_to_string(&file).unwrap(), first);
}

/// The objects that the class gives to a namespace without keys, as text.
fn for_new_namespace(class: &Value) -> String {
    let class = ReadClass::of_value("team", class["spec"].clone()).unwrap().compiled;
    let none = BTreeMap::new();
    let variables = Variables::live("new", "", &none, &none, "team");
    let rendered =
        class.render_under(&Policy::default(), &variables, None, &|_: &Gvk| Scope::Namespaced, &GuardedKeys::default());
    json!(rendered.objects.iter().map(|object| &object.manifest).collect::<Vec<_>>()).to_string()
}

#[test]
fn c93_a_new_namespace_admits_nobody_of_one_team() {
    type Make = fn(&str, &str) -> Value;
    fn with_rule(namespace: &str, name: &str, rule: &Value) -> Value {
        let spec = json!({ "podSelector": {}, "policyTypes": ["Egress"], "egress": [rule] });
        object("networking.k8s.io/v1", "NetworkPolicy", namespace, name, json!({ "spec": spec }))
    }
    let cases: [(Make, bool); 8] = [
        (
            |name, team| {
                object("v1", "Service", name, "db", json!({ "spec": { "externalName": format!("org-{team}") } }))
            },
            false,
        ),
        (|name, team| binding(name, team, "admin", &[&format!("Group org:{team}")]), false),
        (
            |name, team| {
                let mut binding = binding(name, "admins", "admin", &[&format!("Group org:{team}")]);
                binding["metadata"]["labels"] = json!({ team.len().to_string(): "x" });
                binding
            },
            false,
        ),
        (|name, team| policy(name, "p", &format!("org-{team}")), true),
        (|name, team| policy(name, team, &format!("org-{team}")), true),
        (
            |name, team| {
                with_rule(
                    name,
                    "p",
                    &json!({ "to": [{ "ipBlock": { "cidr": format!("192.0.2.{}/32", team.len()) } }] }),
                )
            },
            true,
        ),
        (
            |name, team| {
                let selector = json!({ "matchLabels": { "a": format!("org-{team}") } });
                with_rule(name, "p", &json!({ "to": [{ "namespaceSelector": selector, "podSelector": selector }] }))
            },
            true,
        ),
        (|name, team| with_rule(name, team, &json!({ "ports": [{ "port": format!("org-{team}") }] })), false),
    ];
    for (make, has_policy) in cases {
        let teams = ["red"; 6].into_iter().chain(["blue", "blue", "green", "grey"]);
        let objects = teams.enumerate().flat_map(|(index, team)| {
            let name = format!("app-{index}");
            [namespace(&name, &json!({})), make(&name, team)]
        });
        let Imported { class, object, text, patches, .. } = import(&objects.collect::<Vec<_>>());
        let new = for_new_namespace(&object);
        assert!(
            !new.contains("org") && !new.contains("192.0.2") && new.contains("NetworkPolicy") == has_policy,
            "{class}\n{new}"
        );
        assert!(patches.len() >= 6 && text.contains(&format!("of 10 selected ({}0 %)", patches.len())), "{text}");
    }
}

#[test]
fn c93_a_new_namespace_gets_the_egress_to_dns_and_no_other_peer() {
    let named = |name: &str| json!({ "matchLabels": { "kubernetes.io/metadata.name": name } });
    let one_of =
        |names: [&str; 2]| json!({ "matchExpressions": [{ "key": "name", "operator": "In", "values": names }] });
    for ([rules, peers], selector, stays) in [
        (["egress", "to"], named("kube-system"), true),
        (["egress", "to"], named("openshift-dns"), true),
        (["egress", "to"], one_of(["kube-system", "openshift-dns"]), true),
        (["egress", "to"], one_of(["kube-system", "pilot"]), false),
        (["egress", "to"], named("pilot"), false),
        (["ingress", "from"], named("kube-system"), false),
    ] {
        let peer = json!({ "namespaceSelector": selector, "podSelector": { "matchLabels": { "k8s-app": "dns" } } });
        let fields = json!({ "spec": { "podSelector": {}, rules: [{ peers: [peer] }] } });
        // All of the namespaces have the policy, or most of them.
        for names in [&["a", "b", "c"][..], &["a", "b", "c", "d"]] {
            let mut all: Vec<_> = names.iter().map(|name| namespace(name, &json!({}))).collect();
            all.extend(
                ["a", "b", "c"].map(|name| object("networking.k8s.io/v1", "NetworkPolicy", name, "p", fields.clone())),
            );
            let Imported { class, object, text, .. } = import(&all);
            assert_eq!(for_new_namespace(&object).contains("k8s-app"), stays, "{class}");
            assert_eq!(text.contains("--shared"), !stays, "{text}");
        }
    }
}

#[test]
fn c93_the_report_names_the_subjects_and_labels_that_a_new_namespace_lacks() {
    let mut all = Vec::new();
    for name in ["a", "b", "c"] {
        let labels = json!({
            "pod-security.kubernetes.io/enforce": "restricted", "mesh": "on", "team": name,
            "kustomize.toolkit.fluxcd.io/name": "teams",
        });
        let own = format!("Group org{name}");
        all.extend([namespace(name, &labels), binding(name, "admins", "admin", &[&own, "Group on-call"])]);
    }
    let text = import(&all).text;
    assert!(text.contains("  Group:on-call in RoleBinding admins\n"), "{text}");
    assert!(text.contains("the class lacks: pod-security.kubernetes.io/enforce=restricted, mesh=on. "), "{text}");
}

#[test]
fn c94_an_unknown_tool_is_named_and_its_marks_are_not_copied() {
    let mut all = Vec::new();
    for name in ["a", "b"] {
        let mut own = namespace(name, &json!({}));
        own["metadata"]["annotations"] = json!({ "meta.helm.sh/release-name": "tenant" });
        all.push(own);
        for (kind, labels) in
            [("ServiceAccount", json!({ "set": "1", "tier": "x" })), ("LimitRange", json!({ "set": "1" }))]
        {
            let owned: Value = labels.as_object().unwrap().keys().map(|key| (format!("f:{key}"), json!({}))).collect();
            let managers = json!([{ "manager": "deployer", "fieldsV1": { "f:metadata": { "f:labels": owned } } }]);
            all.push(object(
                "v1",
                kind,
                name,
                "app",
                json!({ "metadata": { "labels": labels, "managedFields": managers } }),
            ));
        }
    }
    let Imported { class, text, .. } = import(&all);
    assert!(class.contains("labels: { tier: x }") && !class.contains("set:"), "{class}");
    assert!(text.contains("manager deployer has written 4 objects") && text.contains("holds a Namespace"), "{text}");
}

/// The objects of a namespace, written as the API server stores them.
fn objects(name: &'static str) -> impl Strategy<Value = Vec<Value>> {
    let subjects =
        ["Group a", "Group b", "Group a,b", "User a", "User  a", "ServiceAccount ci", "Group system:x", "Group {{x"];
    let subjects = prop::collection::vec(select(subjects.to_vec()), 1..4);
    let binding = (
        select(vec![format!("{name}-admin"), format!("{name}-admin"), "a-admin".into()]),
        select(vec!["admin", "admin", "edit"]),
        subjects,
    )
        .prop_map(move |(object, role, subjects)| binding(name, &object, role, &subjects));
    let policy =
        select(vec!["shop", name, "{{ .Namespace.Name }}", "a\"}}", ""]).prop_map(move |peer| policy(name, "p", peer));
    let quota = select(vec!["1", "1", "500m", "2"]).prop_map(move |cpu| quota(name, &json!(cpu)));
    let some = |objects: BoxedStrategy<Value>| prop::option::weighted(0.85, objects);
    [some(binding.boxed()), some(policy.boxed()), some(quota.boxed())]
        .prop_map(|all| all.into_iter().flatten().collect())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(nsclass_testkit::size(16, 64)))]

    /// The comparison is one of its own: equal JSON, without the normal form and the proof of the import.
    #[test]
    fn c93_the_class_gives_no_namespace_anything_that_it_does_not_have(
        all in ["a", "admin", "p", "shop", "t1", "t2", "t3", "t4", "t5", "t6"].map(|name| (Just(name), objects(name))),
    ) {
        let documents = all.iter().flat_map(|(name, objects)| objects.iter().cloned().chain([namespace(name, &json!({}))]));
        let Imported { object, patches, report, .. } = import(&documents.collect::<Vec<_>>());
        let class = ReadClass::of_value("team", object["spec"].clone()).unwrap();
        let mut adopted = 0;
        let findings = class.validate(&Policy::default(), &|_: &Gvk| Scope::Namespaced, &GuardedKeys::default());
        prop_assert!(findings.iter().all(Finding::is_note), "{findings:?}");
        let class = class.compiled;
        for (name, objects) in all.iter().filter(|(name, _)| patches.contains_key(*name)) {
            let keys = |map: &str| serde_json::from_value(patches[*name]["metadata"][map].clone()).unwrap_or_default();
            let labels = keys("labels");
            let annotations: BTreeMap<String, String> = keys("annotations");
            let variables = Variables::live(name, "", &labels, &annotations, "team");
            prop_assert_eq!(class.bad_values(&variables), []);
            let rendered = class.render_under(&Policy::default(), &variables, None, &|_: &Gvk| Scope::Namespaced, &GuardedKeys::default());
            let exceptions: Vec<&str> = annotations.get("nsclass.io/except").iter().flat_map(|list| list.split(',')).collect();
            let is_managed = |gvk: &Gvk, name: &str| !exceptions.contains(&format!("{}/{name}", gvk.kind).as_str());
            let mut failing = rendered.withheld.iter().chain(&rendered.left_out);
            prop_assert!(!failing.any(|item| is_managed(&item.gvk, item.name.as_ref().unwrap())));
            for mut object in rendered.objects.into_iter().filter(|object| is_managed(&object.gvk, &object.name)) {
                object.manifest["metadata"].as_object_mut().unwrap().remove("annotations");
                prop_assert!(objects.contains(&object.manifest), "{} in {name}", object.manifest);
                adopted += 1;
            }
        }
        prop_assert!(adopted > 0 && adopted == report["canLeave"].as_array().unwrap().len());
        let subjects = object["spec"]["resources"].as_array().unwrap().iter().map(|item| item["subjects"].to_string());
        prop_assert!(!subjects.collect::<String>().contains("default"));
    }
}

#[test]
fn c93_a_negated_selector_never_becomes_a_list_of_peers() {
    let selector = |expression: Value| json!({ "namespaceSelector": { "matchExpressions": [expression] } });
    for (peer, is_list) in [
        (selector(json!({ "key": "zone", "operator": "In", "values": ["z#"] })), true),
        (selector(json!({ "key": "zone", "operator": "NotIn", "values": ["z#"] })), false),
        (selector(json!({ "key": "z#", "operator": "DoesNotExist" })), false),
    ] {
        let team = |index: u8| {
            let name = format!("n{index}");
            let peer = peer.to_string().replace('#', &(index % 3).to_string());
            let mut policy = policy(&name, "allow", "x");
            policy["spec"]["ingress"] = json!([{ "from": [peer.parse::<Value>().unwrap()] }]);
            [namespace(&name, &json!({})), policy]
        };
        let Imported { class, text, .. } = import(&(0..6).flat_map(team).collect::<Vec<_>>());
        assert_eq!(
            text.contains("once it has the keys"),
            class.contains("NotIn") || class.contains("DoesNotExist"),
            "{text}"
        );
        assert!(
            class.contains("for-each") == is_list
                && (peer.to_string().contains("DoesNotExist") || class.contains("zone")),
            "{class}"
        );
    }
}

#[test]
fn c93_an_input_has_the_type_of_its_field_and_is_required_only_if_all_have_it() {
    let team = |index: u8| {
        let name = format!("n{index}");
        let group = format!("Group {index}");
        let mut quota = quota(&name, &json!(format!("{}", index / 3 + 1)));
        quota["metadata"]["labels"] = json!({ "floor": index.to_string() });
        let subjects = if index == 0 { vec![&*group, "User ann"] } else { vec![&*group] };
        [namespace(&name, &json!({})), quota, binding(&name, "team", "edit", &subjects)]
    };
    let inputs = json!({
        "quota-floor": { "type": "string", "required": true }, "quota-requests-cpu": { "type": "quantity", "default": "1" },
        "team-groups": { "type": "list", "required": true }, "team-users": { "type": "list" },
    });
    assert_eq!(import(&(0..5).flat_map(team).collect::<Vec<_>>()).object["spec"]["inputs"], inputs);
}

#[test]
fn c93_a_quota_with_other_amounts_is_taken_over_with_an_override() {
    let mut objects = Vec::new();
    for (name, hard) in [
        ("a", json!({ "requests.cpu": "4", "pods": "10" })),
        ("b", json!({ "requests.cpu": "4", "pods": "10" })),
        ("c", json!({ "requests.cpu": "4", "pods": "10" })),
        ("d", json!({ "requests.cpu": "4", "secrets": "5" })),
    ] {
        objects.push(namespace(name, &json!({})));
        objects.push(object("v1", "ResourceQuota", name, "compute", json!({ "spec": { "hard": hard } })));
    }

    let Imported { patches, text, .. } = import(&objects);

    assert_eq!(patches["d"]["metadata"]["annotations"], json!({ "quota.nsclass.io/compute": "secrets=5, pods=none" }));
    assert!(text.contains("Managed: 4 of 4 objects (100 %), 1 with an override."), "{text}");
}
