//! An overlay that is edited step by step. `kustomize build` checks each step.

use std::collections::HashSet;

use nsclass_manifests::plan::NewFiles;

use super::{Change, Files, Options, Policy, Value, files, kustomize, overlay, plan, world};

pub const WEB: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      containers:
      - name: web
        image: example.com/web:1.0
        args: [--first, --second]
        env:
        - {name: A, value: base-a}
        - {name: B, value: base-b}
        - {name: C, value: base-c}
      - {name: proxy, image: 'example.com/proxy:1.0'}
";
pub const HEAD: &str = "namespace: prod\nresources:\n- ../base\n";

pub struct Prod(pub Files);

impl Prod {
    /// With more lines in its kustomization, and other files.
    pub fn new(more: &str, others: &[(&str, &str)]) -> Self {
        let mut all = files(&[
            ("base/kustomization.yaml", super::BASE),
            ("base/web.yaml", WEB),
            ("base/settings.yaml", super::SETTINGS),
            ("prod/kustomization.yaml", &format!("{HEAD}{more}")),
        ]);
        all.extend(files(others));
        Self(all)
    }

    pub fn build(&self) -> Result<Vec<Value>, String> {
        let directory = tempfile::tempdir().unwrap();
        world::store(&self.0, directory.path());
        kustomize::build_directory(kustomize::find(), &directory.path().join("prod"))
    }

    pub fn get(&self, name: &str) -> Option<Value> {
        self.build().unwrap().into_iter().find(|object| object["metadata"]["name"] == name)
    }

    pub fn file(&self, name: &str) -> &str {
        str::from_utf8(&self.0[&format!("prod/{name}")]).unwrap()
    }

    /// All files of the overlay.
    pub fn text(&self) -> String {
        world::show(&self.0.clone().into_iter().filter(|(path, _)| path.starts_with("prod/")).collect())
    }

    /// Writes what can be written. Returns the first refusal.
    pub fn write(&mut self, changes: &[Change]) -> Result<(), String> {
        let policy = Policy { new_patches: true, new_files: NewFiles::Contextual, ..Policy::default() };
        let plan =
            plan(&overlay(&self.0, "prod"), &super::kinds(), &Options::default(), policy, changes, &HashSet::new());
        let plan = plan.map_err(|refusal| refusal.to_string())?;
        for (path, change) in &plan.files {
            let path = format!("prod/{path}");
            assert_eq!(self.0.remove(&path).as_deref(), change.before.as_deref(), "{path}");
            self.0.extend(change.after.as_ref().map(|bytes| (path, bytes.to_vec())));
        }
        plan.refused.first().map_or(Ok(()), |(_, refusal)| Err(refusal.to_string()))
    }

    /// Writes an object, and asserts that kustomize then renders the same object.
    pub fn put(&mut self, live: &Value) {
        self.write(&[Change::Put(live.clone())]).unwrap_or_else(|refusal| panic!("{refusal}\n{live}\n{}", self.text()));
        let rendered = self.get(live["metadata"]["name"].as_str().unwrap());
        assert_eq!(rendered.map(with_sorted_env), Some(with_sorted_env(live.clone())), "{}", self.text());
    }

    /// Writes an edit and checks it, as `edit` does. Returns the fields of a base that the plan reports as overridden.
    pub fn edit_and_list_overrides(&mut self, name: &str, change: impl FnOnce(&mut Value)) -> Vec<String> {
        let mut live = self.get(name).unwrap();
        change(&mut live);
        let policy = Policy { new_patches: true, ..Policy::default() };
        let changes = [Change::Put(live.clone())];
        let folder = overlay(&self.0, "prod");
        // Plan first: after the write, there is no change left to report.
        let planned = plan(&folder, &super::kinds(), &Options::default(), policy, &changes, &HashSet::new());
        self.put(&live);
        let overrides = planned.unwrap().overrides;
        overrides.iter().map(|field| field.to_string().split_once(": ").unwrap().1.to_owned()).collect()
    }

    pub fn edit(&mut self, name: &str, change: impl FnOnce(&mut Value)) {
        let mut live = self.get(name).unwrap();
        change(&mut live);
        self.put(&live);
    }
}

pub fn container(web: &mut Value) -> &mut Value {
    &mut web["spec"]["template"]["spec"]["containers"][0]
}

pub fn list<'v>(web: &'v mut Value, key: &str) -> &'v mut Vec<Value> {
    container(web)[key].as_array_mut().unwrap()
}

/// Expands the variables of each container as the kubelet does, and sorts them. No variables are the same as no `env`.
pub fn with_sorted_env(mut object: Value) -> Value {
    let containers = object.pointer_mut("/spec/template/spec/containers").and_then(Value::as_array_mut);
    for container in containers.into_iter().flatten() {
        let mut variables = container["env"].as_array().cloned().unwrap_or_default();
        for position in 0..variables.len() {
            let mut expanded = variables[position]["value"].to_string();
            for earlier in &variables[..position] {
                let reference = format!("$({})", earlier["name"].as_str().unwrap());
                expanded = expanded.replace(&reference, earlier["expanded"].as_str().unwrap());
            }
            variables[position]["expanded"] = expanded.into();
        }
        for variable in &mut variables {
            if !variable["value"].to_string().contains("$(") {
                variable.as_object_mut().unwrap().remove("expanded");
            }
        }
        variables.sort_by_key(|variable| variable["name"].to_string());
        container["env"] = variables.into();
    }
    object
}
