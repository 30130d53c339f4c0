//! An overlay that is edited step by step. `kustomize build` checks each step.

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
        let plan = plan(&overlay(&self.0, "prod"), &super::kinds(), &Options::default(), policy, changes);
        let plan = plan.map_err(|refusal| refusal.to_string())?;
        for (path, change) in &plan.files {
            let path = format!("prod/{path}");
            assert_eq!(self.0.remove(&path).as_deref(), change.before.as_deref(), "{path}");
            self.0.extend(change.after.as_ref().map(|bytes| (path, bytes.to_vec())));
        }
        plan.refused.first().map_or(Ok(()), |(_, refusal)| Err(refusal.to_string()))
    }

    /// Writes an object, which must then render exactly so.
    pub fn put(&mut self, live: &Value) {
        self.write(&[Change::Put(live.clone())]).unwrap_or_else(|refusal| panic!("{refusal}\n{live}\n{}", self.text()));
        assert_eq!(self.get(live["metadata"]["name"].as_str().unwrap()).as_ref(), Some(live), "{}", self.text());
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
