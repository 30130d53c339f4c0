//! Tests writing live objects into overlays, with the real kustomize (folders.md F70-F78).

mod bases;
mod builds;
mod env;
mod fields;
mod images;
mod objects;
mod prod;

use std::{collections::HashSet, sync::Arc};

use crate::support::{
    kustomize,
    world::{self, Files, files},
};
use nsclass_manifests::{
    folder::{Folder, Options},
    identity::LiveId,
    kinds::KindTable,
    limits::Limits,
    or_overlay,
    overlay::Kustomize,
    path::FolderPath,
    plan::{Change, Plan, Policy, Refusal, plan},
    scan::scan,
    verdict::Reason,
    yaml::{self, Reader},
};
use serde_json::{Value, json};

const BASE: &str = "resources:\n- web.yaml\n- settings.yaml\n";
const WEB: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: example.com/web:1.0
        resources:
          limits:
            memory: 128Mi
      - name: proxy
        image: example.com/proxy:1.0
";
const SETTINGS: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings\ndata:\n  level: info\n";
const PROD: &str = "\
# Production
namespace: prod
resources:
- ../base
- extra.yaml
images:
- name: example.com/web
  newTag: '1.1' # rolled out on Monday
replicas:
- name: web
  count: 3 # for the weekend
patches:
- path: web.patch.yaml
- target: {kind: ConfigMap, name: settings}
  patch: |-
    - op: replace
      path: /data/level
      value: warn # less noise
";
const PATCH: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  template:
    spec:
      containers:
      - name: web
        resources:
          limits:
            memory: 256Mi # measured in May
";
const EXTRA: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: extra\ndata:\n  color: red # or blue\n";

/// A base with two overlays.
fn repository() -> Files {
    files(&[
        ("apps/base/kustomization.yaml", BASE),
        ("apps/base/web.yaml", WEB),
        ("apps/base/settings.yaml", SETTINGS),
        ("apps/prod/kustomization.yaml", PROD),
        ("apps/prod/web.patch.yaml", PATCH),
        ("apps/prod/extra.yaml", EXTRA),
        ("apps/staging/kustomization.yaml", "namespace: staging\nresources: [../base]\n"),
    ])
}

fn kinds() -> KindTable {
    let mut kinds = KindTable::builtin();
    kinds.insert("example.com", "Release", "releases", nsclass_manifests::kinds::Scope::Namespaced);
    kinds
}

/// Evaluates a directory as the operator does where overlays are allowed.
fn evaluated(files: &Files, directory: &str, program: &str) -> Folder {
    let directory = FolderPath::new(directory).unwrap();
    let below = files.iter().filter_map(|(path, bytes)| {
        let path = FolderPath::new(path).unwrap();
        Some((path.below(&directory)?.to_owned(), bytes.clone()))
    });
    let (mut kinds, options) = (kinds(), Options::default());
    let tree = scan(&world::source(&below.collect()), &Limits::default());
    let strict = nsclass_manifests::judge(tree, &kinds, &options);
    let kustomize = Arc::new(Kustomize::new(program, std::env::temp_dir()));
    or_overlay(strict, &world::source(files), &Limits::default(), &directory, kustomize, &mut kinds, &options)
}

fn overlay(files: &Files, directory: &str) -> Folder {
    let program = kustomize::find();
    let folder = evaluated(files, directory, program.to_str().unwrap());
    assert!(folder.verdict().is_valid(), "{}", folder.verdict().message());
    folder
}

/// The object as it is live, with its fields from the API server.
fn live(folder: &Folder, resource: &str, name: &str) -> Value {
    let placed = folder
        .documents()
        .iter()
        .find(|placed| placed.live.as_ref().is_some_and(|live| &*live.resource == resource && &*live.name == name));
    let placed = placed.unwrap_or_else(|| panic!("no {resource} {name}"));
    let file = yaml::parse(&placed.file.bytes).unwrap();
    let mut value = file.documents[placed.record().number as usize - 1].to_value(Reader::Kubernetes).unwrap();
    value["metadata"]["uid"] = json!("1");
    value["status"] = json!({});
    value
}

fn planned(folder: &Folder, new_patches: bool, changes: &[Change]) -> Result<Plan, Refusal> {
    let policy = Policy { new_patches, ..Policy::default() };
    plan(folder, &KindTable::builtin(), &Options::default(), policy, changes, &HashSet::new())
}

/// The changed files of a plan: their path, and the lines that were removed and added.
fn changed(plan: &Plan) -> Vec<(String, String)> {
    assert_eq!(plan.refused, []);
    let text = |bytes: &Option<Arc<[u8]>>| String::from_utf8(bytes.as_deref().unwrap_or_default().to_vec()).unwrap();
    let mut changed = Vec::new();
    for (path, change) in &plan.files {
        let (before, after) = (text(&change.before), text(&change.after));
        let minus =
            before.lines().filter(|line| !after.lines().any(|other| other == *line)).map(|line| format!("-{line}\n"));
        let plus =
            after.lines().filter(|line| !before.lines().any(|other| other == *line)).map(|line| format!("+{line}\n"));
        changed.push((path.to_string(), minus.chain(plus).collect()));
    }
    changed
}

fn one(path: &str, lines: &str) -> Vec<(String, String)> {
    vec![(path.to_owned(), lines.to_owned())]
}

/// Changes a live object with `change`, and returns what changes in the files.
fn edited(resource: &str, name: &str, change: impl FnOnce(&mut Value)) -> Vec<(String, String)> {
    let folder = overlay(&repository(), "apps/prod");
    let mut value = live(&folder, resource, name);
    change(&mut value);
    changed(&planned(&folder, false, &[Change::Put(value)]).unwrap())
}

#[test]
fn f70_the_objects_of_an_overlay_are_those_that_kustomize_renders() {
    let folder = overlay(&repository(), "apps/prod");
    let mut found: Vec<String> =
        folder.documents().iter().filter_map(|placed| Some(placed.live.as_ref()?.to_string())).collect();
    found.sort();
    assert_eq!(found, ["configmaps prod/extra", "configmaps prod/settings", "deployments.apps prod/web"]);
    for (resource, name) in [("configmaps", "extra"), ("configmaps", "settings"), ("deployments", "web")] {
        let plan = planned(&folder, true, &[Change::Put(live(&folder, resource, name))]).unwrap();
        assert!(plan.is_empty() && plan.refused.is_empty(), "{plan}");
    }
}

#[test]
fn f70_without_kustomize_an_overlay_is_refused_with_that_reason() {
    let folder = evaluated(&repository(), "apps/prod", "no-such-kustomize");
    let [finding] = folder.verdict().refusals() else { panic!("{:?}", folder.verdict()) };
    assert_eq!(finding.reason, Reason::RenderFailed);
    assert!(finding.to_string().contains("kustomize is not installed"), "{finding}");
}

#[test]
fn f70_a_patch_that_kustomize_cannot_read_is_named() {
    let mut files = repository();
    files.insert("apps/prod/web.patch.yaml".to_owned(), PATCH.replace("  ", "\t").into_bytes());
    let message = evaluated(&files, "apps/prod", kustomize::find().to_str().unwrap()).verdict().message();
    assert!(message.contains("apps/prod: web.patch.yaml cannot be read as a patch"), "{message}");
}

#[test]
fn f71_remote_parts_are_left_out_and_the_rest_is_managed() {
    let mut files = repository();
    let text = PROD.replace("- extra.yaml\n", "- extra.yaml\n- https://example.com/more.yaml\n");
    files.insert("apps/prod/kustomization.yaml".to_owned(), text.into_bytes());
    let folder = overlay(&files, "apps/prod");
    let findings = folder.verdict().findings();
    assert!(findings.iter().any(|finding| finding.reason == Reason::NotManaged), "{findings:?}");
    let mut extra = live(&folder, "configmaps", "extra");
    extra["data"]["color"] = json!("blue");
    let plan = planned(&folder, false, &[Change::Put(extra)]).unwrap();
    assert_eq!(changed(&plan), one("extra.yaml", "-  color: red # or blue\n+  color: blue # or blue\n"));
    // The tag could also be that of an object that we do not see.
    let mut web = live(&folder, "deployments", "web");
    web["spec"]["template"]["spec"]["containers"][0]["image"] = json!("example.com/web:1.2");
    let mut scaled = live(&folder, "deployments", "web");
    scaled["spec"]["replicas"] = json!(5);
    for changed in [web, scaled] {
        let refusal = planned(&folder, true, &[Change::Put(changed)]).unwrap_err().to_string();
        assert!(refusal.contains("https://example.com/more.yaml"), "{refusal}");
    }
}

#[test]
fn f71_a_patch_is_left_out_only_if_it_can_belong_to_nothing_but_a_remote_part() {
    let upstream = PATCH.replace("name: web\nspec", "name: upstream\nspec");
    let with = |more: &str, patches: &str| {
        let mut files = repository();
        let text = PROD.replace("- extra.yaml\n", "- extra.yaml\n- https://example.com/more.yaml\n") + more;
        files.insert("apps/prod/kustomization.yaml".to_owned(), text.into_bytes());
        files.insert("apps/prod/web.patch.yaml".to_owned(), patches.into());
        evaluated(&files, "apps/prod", kustomize::find().to_str().unwrap())
    };
    for (patches, memory) in [
        (upstream.clone(), "128Mi"),
        (format!("{upstream}---\n{PATCH}"), "256Mi"),
        (format!("{PATCH}---\n{upstream}"), "256Mi"),
    ] {
        let web = live(&with("", &patches), "deployments", "web");
        assert_eq!(web["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]["memory"], memory);
    }
    let message = with("nameSuffix: -a\n", &upstream.replace("upstream", "web-hook")).verdict().message();
    assert!(message.contains("web-hook") && message.contains("https://example.com/more.yaml"), "{message}");
}

#[test]
fn f71_nothing_outside_of_the_repository_is_read() {
    for entry in ["../../../../../../etc", "/etc", "link"] {
        let mut files = repository();
        files.insert("apps/prod/kustomization.yaml".to_owned(), format!("resources: [{entry}]\n").into_bytes());
        let folder = evaluated(&files, "apps/prod", "no-such-kustomize");
        let message = folder.verdict().message();
        assert!(message.starts_with("apps/prod/kustomization.yaml: the entry"), "{message}");
    }
}

#[test]
fn f71_a_file_beside_the_overlay_is_read_but_none_beside_the_repository() {
    let with = |kustomization: &str| {
        let mut files = repository();
        files.insert("shared/a.yaml".to_owned(), b"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n".to_vec());
        let text = format!(
            "namespace: pay\nbuildMetadata: [originAnnotations]\nresources: [../../shared/a.yaml]\n{kustomization}"
        );
        files.insert("apps/prod/kustomization.yaml".to_owned(), text.into_bytes());
        evaluated(&files, "apps/prod", kustomize::find().to_str().unwrap())
    };
    assert_eq!(with("").documents().len(), 1, "{}", with("").verdict().message());
    // The first two are our own kustomization, beside the copy of the repository.
    for path in ["../../../kustomization.yaml", "b=x\\n/../../../../kustomization.yaml", "b=/etc/hostname"] {
        let message = with(&format!("configMapGenerator: [{{name: b, files: [\"{path}\"]}}]")).verdict().message();
        assert!(message.contains("names a file outside its directory"), "{message}");
    }
}

#[test]
fn f73_a_value_is_changed_where_the_overlay_sets_it() {
    let container = |web: &mut Value, index: usize, key: &str, value: Value| {
        web["spec"]["template"]["spec"]["containers"][index][key] = value;
    };
    assert_eq!(
        edited("configmaps", "extra", |extra| extra["data"]["color"] = json!("blue")),
        one("extra.yaml", "-  color: red # or blue\n+  color: blue # or blue\n")
    );
    assert_eq!(
        edited("configmaps", "settings", |settings| settings["data"]["level"] = json!("debug")),
        one("kustomization.yaml", "-      value: warn # less noise\n+      value: debug # less noise\n")
    );
    assert_eq!(
        edited("deployments", "web", |web| web["spec"]["replicas"] = json!(4)),
        one("kustomization.yaml", "-  count: 3 # for the weekend\n+  count: 4 # for the weekend\n")
    );
    assert_eq!(
        edited("deployments", "web", |web| container(web, 0, "image", json!("example.com/web:1.2"))),
        one("kustomization.yaml", "-  newTag: '1.1' # rolled out on Monday\n+  newTag: '1.2' # rolled out on Monday\n")
    );
    assert_eq!(
        edited("deployments", "web", |web| {
            container(web, 0, "resources", json!({"limits": {"memory": "512Mi"}}));
        }),
        one(
            "web.patch.yaml",
            "-            memory: 256Mi # measured in May\n+            memory: 512Mi # measured in May\n"
        )
    );
}

#[test]
fn f74_a_value_from_a_base_is_added_to_the_patch_of_the_overlay() {
    let lines = edited("deployments", "web", |web| {
        web["spec"]["template"]["spec"]["containers"][1]["workingDir"] = json!("/tmp");
        web["spec"]["paused"] = json!(true);
    });
    let [(path, lines)] = &lines[..] else { panic!("{lines:?}") };
    assert_eq!(path, "web.patch.yaml");
    for line in ["  paused: true\n", "workingDir: /tmp\n", "name: proxy\n"] {
        assert!(lines.contains(line), "{lines}");
    }
    assert!(lines.lines().all(|line| line.starts_with('+')), "{lines}");
}

#[test]
fn f74_a_new_patch_is_created_only_if_the_target_allows_it() {
    let folder = overlay(&repository(), "apps/staging");
    let mut web = live(&folder, "deployments", "web");
    web["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]["memory"] = json!("1Gi");
    let changes = [Change::Put(web)];
    let refused = planned(&folder, false, &changes).unwrap_err().to_string();
    assert!(refused.contains("memory comes from apps/base/web.yaml"), "{refused}");
    let plan = planned(&folder, true, &changes).unwrap();
    let new = "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web\nspec:\n  template:\n    spec:\n      containers:\n      - name: web\n        resources:\n          limits:\n            memory: 1Gi\n";
    let [(patch, lines), (kustomization, entry)] = &changed(&plan)[..] else { panic!("{plan}") };
    assert_eq!((&**patch, &**kustomization), ("deployment-web.patch.yaml", "kustomization.yaml"));
    assert_eq!(lines.replace('+', ""), new);
    assert_eq!(entry, "+patches:\n+- path: deployment-web.patch.yaml\n");
    // The next change goes into the same patch.
    let folder = plan.folder.unwrap();
    let mut web = live(&folder, "deployments", "web");
    web["spec"]["replicas"] = json!(2);
    let plan = planned(&folder, true, &[Change::Put(web)]).unwrap();
    assert_eq!(changed(&plan), one("deployment-web.patch.yaml", "+  replicas: 2\n"));
}

#[test]
fn f72_an_edit_that_changes_another_application_is_refused() {
    let mut files = repository();
    files.insert("apps/canary/kustomization.yaml".to_owned(), b"resources: [../prod]\nnameSuffix: -canary\n".to_vec());
    let folder = overlay(&files, "apps/prod");
    let mut extra = live(&folder, "configmaps", "extra");
    extra["data"]["color"] = json!("blue");
    let refused = planned(&folder, true, &[Change::Put(extra.clone())]).unwrap_err().to_string();
    assert!(refused.contains("extra-canary in apps/canary would change too"), "{refused}");
    // A kustomization that only lists the overlay has the same object.
    files.insert("apps/canary/kustomization.yaml".to_owned(), b"resources: [../prod]\n".to_vec());
    let folder = overlay(&files, "apps/prod");
    assert_eq!(planned(&folder, true, &[Change::Put(extra)]).unwrap().files.len(), 1);
}

#[test]
fn f72_what_the_overlay_cannot_express_is_refused_alone() {
    let mut files = repository();
    let generator = "configMapGenerator:\n- name: generated\n  literals: [level=info]\n";
    files.insert("apps/prod/kustomization.yaml".to_owned(), format!("{PROD}{generator}").into_bytes());
    let folder = overlay(&files, "apps/prod");
    let all = folder.documents().iter().filter_map(|placed| placed.live.as_ref());
    let name = all.map(|live| live.name.clone()).find(|name| name.starts_with("generated-")).unwrap();
    let mut generated = live(&folder, "configmaps", &name);
    generated["data"]["level"] = json!("debug");
    let refused = planned(&folder, true, &[Change::Put(generated)]).unwrap_err().to_string();
    assert!(refused.contains("its name contains a hash"), "{refused}");
    let other = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "other", "namespace": "prod"}});
    let plan = planned(&folder, true, &[Change::Put(other)]).unwrap();
    assert!(plan.is_empty() && plan.refused.len() == 1, "{plan:?}");
}

#[test]
fn f39_an_overlay_gets_no_data_of_a_secret() {
    let secret = |name: &str, value: &str| {
        let metadata = json!({"name": name, "namespace": "prod"});
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"password": value}})
    };
    let mut files = repository();
    let text = PROD.replace("- extra.yaml\n", "- extra.yaml\n- login.yaml\n");
    files.insert("apps/prod/kustomization.yaml".to_owned(), text.into_bytes());
    let text = nsclass_manifests::edit::new_file(&secret("login", "b2xk"));
    files.insert("apps/prod/login.yaml".to_owned(), text.into_bytes());
    let folder = overlay(&files, "apps/prod");

    for name in ["login", "new"] {
        let plan = planned(&folder, true, &[Change::Put(secret(name, "bmV3"))]).unwrap();
        assert!(plan.is_empty(), "{name}: {plan:?}");
        assert!(matches!(plan.refused[..], [(_, Refusal::Secret(_))]), "{name}: {plan:?}");
    }
}

#[test]
fn f75_the_document_of_a_deleted_object_is_removed_unless_a_base_has_it() {
    let folder = overlay(&repository(), "apps/prod");
    let id = |name: &str| LiveId {
        group: "".into(),
        resource: "configmaps".into(),
        namespace: Some("prod".into()),
        name: name.into(),
    };
    let plan = planned(&folder, false, &[Change::Delete(id("extra"))]).unwrap();
    assert_eq!(plan.to_string(), "remove extra.yaml\nchange kustomization.yaml\n");
    let refused = planned(&folder, false, &[Change::Delete(id("settings"))]).unwrap_err().to_string();
    assert!(refused.contains("it comes from a base"), "{refused}");
}

#[test]
fn f74_each_copy_of_a_base_that_is_used_twice_gets_its_own_patch() {
    let shared = "patches:\n- target: {kind: ConfigMap, name: settings}\n  path: both.yaml\n";
    for (setting, own, name) in [
        ("nameSuffix: -", "namespace: pay\n", "settings-one"),
        ("nameSuffix: -", &format!("namespace: pay\nnamePrefix: prod-\n{shared}"), "prod-settings-two"),
        ("namespace: ", "", "settings"),
    ] {
        let [one, two] = ["one", "two"].map(|copy| format!("{setting}{copy}\nresources: [../base]\n"));
        let prod = format!("resources:\n- ../one\n- ../two\n{own}");
        let mut all = files(&[
            ("base/kustomization.yaml", "resources: [settings.yaml]\n"),
            ("base/settings.yaml", SETTINGS),
            ("one/kustomization.yaml", &one),
            ("two/kustomization.yaml", &two),
            ("prod/kustomization.yaml", &prod),
        ]);
        if own.contains(shared) {
            all.extend(files(&[("prod/both.yaml", SETTINGS)]));
        }
        let mut folder = overlay(&all, "prod");
        for (level, changed_files) in [("debug", 2), ("trace", 1)] {
            let mut value = live(&folder, "configmaps", name);
            value["data"]["level"] = json!(level);
            let plan = planned(&folder, true, &[Change::Put(value)]).unwrap();
            assert_eq!(changed(&plan).len(), changed_files, "{plan}");
            folder = plan.folder.unwrap();
            assert_eq!(live(&folder, "configmaps", name)["data"]["level"], level);
        }
    }
}
