//! An edit of a plain folder changes no other value in an application that builds on it (F82).

use nsclass_manifests::overlay::PatchingKustomizations;

use super::{Change, Files, FolderPath, Limits, Value, evaluated, files, json, kustomize, live, planned, world};

const WEB: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: test}
spec:
  replicas: 1
  template:
    spec:
      tolerations: [{key: spot}, {key: arm}]
      containers:
      - name: web
        image: example.com/web:1.0
        args: [--first, --second, --third]
        env:
        - {name: DEBUG, value: 'on'}
        - {name: DATABASE, value: test}
        - {name: REGION, value: north}
";
const POD: &str = "/spec/template/spec";

/// The folder `app`, and these other files.
fn repository(others: &[(&str, &str)]) -> Files {
    let mut all = files(&[("app/kustomization.yaml", "resources: [web.yaml]\n"), ("app/web.yaml", WEB)]);
    all.extend(files(others));
    all
}

/// A kustomization that builds on `app`, and sets a field of its pods by position.
fn patching(field: &str) -> String {
    let patch = json!([{"op": "replace", "path": format!("{POD}/{field}"), "value": "live"}]);
    let patches = json!([{"target": {"name": "web"}, "patch": patch.to_string()}]);
    format!("namespace: prod\nnamePrefix: prod-\nresources: [../app]\npatches: {patches}\n")
}

#[test]
fn f82_by_default_a_folder_is_refused_if_a_kustomization_on_the_way_to_it_patches() {
    struct Case {
        name: &'static str,
        others: &'static [(&'static str, &'static str)],
        refused_for: Option<&'static str>,
    }
    const PROD: &str = "prod/kustomization.yaml";
    const LISTS: (&str, &str) = ("all/kustomization.yaml", "namespace: prod\nresources: [../app]\n");
    for Case { name, others, refused_for } in [
        Case { name: "nobody uses it", others: &[], refused_for: None },
        Case { name: "a parent only lists it", others: &[LISTS], refused_for: None },
        Case {
            name: "an empty list of patches",
            others: &[(PROD, "resources: [../app]\npatches: []\n")],
            refused_for: None,
        },
        Case {
            name: "an unreadable parent",
            others: &[(PROD, "resources: [../app\npatches: [{path: a}]\n")],
            refused_for: None,
        },
        Case {
            name: "patches for a namesake",
            others: &[(PROD, "resources: [../app2]\npatches: [{path: a}]\n")],
            refused_for: None,
        },
        Case {
            name: "patches",
            others: &[(PROD, "resources: [../app]\npatches: [{path: a}]\n")],
            refused_for: Some(PROD),
        },
        Case {
            name: "old keys",
            others: &[(PROD, "bases: [../app]\npatchesStrategicMerge: [a]\n")],
            refused_for: Some(PROD),
        },
        Case {
            name: "components",
            others: &[(PROD, "resources: [../app]\ncomponents: [../c]\n")],
            refused_for: Some(PROD),
        },
        Case {
            name: "one file of it",
            others: &[(PROD, "resources: [../app/web.yaml]\npatches: [{path: a}]\n")],
            refused_for: Some(PROD),
        },
        Case {
            name: "replacements above a parent",
            others: &[LISTS, (PROD, "resources: [../all]\nreplacements: [{path: a}]\n")],
            refused_for: Some(PROD),
        },
    ] {
        let source = world::source(&repository(others));

        let refusal =
            PatchingKustomizations::scan(&source, &Limits::default()).refusal(&FolderPath::new("app").unwrap());

        assert_eq!(refusal.as_ref().map(|finding| finding.path.as_str()), refused_for, "{name}");
    }
}

/// Edits the Deployment of `app` with `overlays: Allowed`, beside this kustomization. Returns the refusal.
fn refusal(prod: &str, program: &str, edit: fn(&mut Value)) -> Option<String> {
    let folder = evaluated(&repository(&[("prod/kustomization.yaml", prod)]), "app", program);
    let mut web = live(&folder, "deployments", "web");
    edit(&mut web);

    match planned(&folder, false, &[Change::Put(web)]) {
        Ok(plan) => {
            assert_eq!(plan.files.len(), 1, "{plan:?}");
            None
        }
        Err(refusal) => Some(refusal.to_string()),
    }
}

fn remove(web: &mut Value, list: &str, index: usize) {
    web.pointer_mut(&format!("{POD}/{list}")).unwrap().as_array_mut().unwrap().remove(index);
}

#[test]
fn f82_with_overlays_an_edit_is_refused_if_it_moves_what_a_patch_finds_by_position() {
    struct Case {
        name: &'static str,
        patched: &'static str,
        edit: fn(&mut Value),
        other_change: Option<&'static str>,
    }
    const DATABASE: &str = "containers/0/env/1/value";
    for Case { name, patched, edit, other_change } in [
        Case {
            name: "a variable before the patched one goes",
            patched: DATABASE,
            edit: |web| remove(web, "containers/0/env", 0),
            other_change: Some("env[name=DATABASE].value of"),
        },
        Case {
            name: "a variable after it goes",
            patched: DATABASE,
            edit: |web| remove(web, "containers/0/env", 2),
            other_change: None,
        },
        Case {
            name: "another field changes",
            patched: DATABASE,
            edit: |web| web["spec"]["replicas"] = json!(2),
            other_change: None,
        },
        Case {
            name: "an argument before the patched one goes",
            patched: "containers/0/args/1",
            edit: |web| remove(web, "containers/0/args", 0),
            other_change: Some("containers[name=web].args of"),
        },
        Case {
            name: "an argument after it goes",
            patched: "containers/0/args/1",
            edit: |web| remove(web, "containers/0/args", 2),
            other_change: None,
        },
        Case {
            name: "the patched item has no name, and goes",
            patched: "tolerations/0/key",
            edit: |web| remove(web, "tolerations", 0),
            other_change: Some("tolerations of"),
        },
        Case {
            name: "an item of a list without patches goes",
            patched: DATABASE,
            edit: |web| remove(web, "tolerations", 0),
            other_change: None,
        },
    ] {
        let refusal = refusal(&patching(patched), kustomize::find().to_str().unwrap(), edit);

        match (&refusal, other_change) {
            (Some(refusal), Some(field)) => assert!(refusal.contains(field), "{name}: {refusal}"),
            _ => assert_eq!(refusal.as_deref(), other_change, "{name}"),
        }
    }
}

#[test]
fn f82_with_overlays_an_edit_is_refused_if_a_replacement_copies_it_to_another_field() {
    let prod = "resources: [../app]\nreplacements:\n- source: {kind: Deployment, fieldPath: spec.replicas}\n  targets:\n  \
                - {select: {kind: Deployment}, fieldPaths: [spec.template.spec.containers.0.env.2.value]}\n";

    let refusal = refusal(prod, kustomize::find().to_str().unwrap(), |web| web["spec"]["replicas"] = json!(2));

    assert!(refusal.unwrap().contains("env[name=REGION].value of"));
}

#[test]
fn f82_with_overlays_a_patched_folder_gets_no_edit_that_kustomize_cannot_check() {
    let prod = patching("containers/0/env/1/value");

    let refusal = refusal(&prod, "no-such-program", |web| remove(web, "containers/0/env", 0));

    assert!(refusal.unwrap().contains("may get other values through its patches"));
}
