//! Measures one edit in a repository of 4,500 documents, from reading the files to the checked plan.

use std::{
    collections::HashSet,
    fmt::Write,
    sync::Arc,
    time::{Duration, Instant},
};

use nsclass_manifests::{
    folder::Options,
    judge,
    kinds::KindTable,
    limits::Limits,
    or_overlay,
    overlay::Kustomize,
    path::FolderPath,
    plan::{Change, Policy, plan},
    scan::scan,
    source::MapSource,
};

use crate::support::kustomize;

/// Applications with 50 documents each.
const APPLICATIONS: usize = 90;

/// Bases, each with an overlay.
fn repository() -> MapSource {
    let mut source = MapSource::default();
    let mut insert = |path: String, text: String| source.insert(FolderPath::new(&path).unwrap(), text.into_bytes());
    for application in 0..APPLICATIONS {
        let mut base = "resources:\n".to_owned();
        for file in 0..10 {
            writeln!(base, "- f{file}.yaml").unwrap();
            let documents: Vec<String> = (0..5).map(|kind| crate::document(kind, file)).collect();
            insert(format!("base/{application}/f{file}.yaml"), documents.join("---\n"));
        }
        insert(format!("base/{application}/kustomization.yaml"), base);
        let overlay = format!("namespace: prod\nresources: [../../base/{application}]\n");
        insert(format!("prod/{application}/kustomization.yaml"), overlay);
    }
    source
}

/// How long one edit takes.
pub(crate) fn edit() -> Duration {
    let program = kustomize::find();
    let (source, limits, options) = (repository(), Limits::default(), Options::default());
    let directory = FolderPath::new("prod/7").unwrap();
    let start = Instant::now();
    let mut kinds = KindTable::builtin();
    let overlay = "namespace: prod\nresources: [../../base/7]\n";
    let own = MapSource::new([(FolderPath::new("kustomization.yaml").unwrap(), overlay.as_bytes().into())]);
    let folder = judge(scan(&own, &limits), &kinds, &options);
    let runner = Arc::new(Kustomize::new(program, std::env::temp_dir()));
    let folder = or_overlay(folder, &source, &limits, &directory, runner, &mut kinds, &options);
    assert!(folder.verdict().is_valid(), "{}", folder.verdict().message());
    let (_, mut live) = folder.values(&FolderPath::new("base/7/f3.yaml").unwrap()).unwrap().swap_remove(0);
    live["spec"]["paused"] = true.into();
    let policy = Policy { new_patches: true, ..Policy::default() };
    let plan = plan(&folder, &kinds, &options, policy, &[Change::Put(live)], &HashSet::new()).unwrap();
    assert_eq!(plan.files.len(), 2, "{:?}", plan.refused);
    start.elapsed()
}
