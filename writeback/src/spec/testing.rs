//! Builds objects for tests.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::core::ObjectMeta;

use nsclass_shared::api::{
    Author, BranchName, ClusterWatchRule, ClusterWatchRuleSpec, CommitSpec, GitProvider, GitProviderSpec, GitTarget,
    GitTargetSpec, KindRule, LocalRef, TargetRef, WatchRule, WatchRuleSpec,
};

pub(crate) fn meta(namespace: &str, name: &str) -> ObjectMeta {
    ObjectMeta {
        namespace: Some(namespace.to_owned()).filter(|namespace| !namespace.is_empty()),
        name: Some(name.to_owned()),
        uid: Some(format!("uid of {namespace}/{name}")),
        generation: Some(1),
        creation_timestamp: Some(Time(Timestamp::UNIX_EPOCH)),
        ..ObjectMeta::default()
    }
}

pub(crate) fn provider(namespace: &str, name: &str) -> GitProvider {
    let spec = GitProviderSpec {
        url: "https://git.example.com/team/apps.git".to_owned(),
        secret_ref: None,
        branches: vec![BranchName("main".to_owned())],
        create_branches: false,
        base_branches: vec![],
        push_options: vec![],
        commit: CommitSpec::default(),
    };
    GitProvider { metadata: meta(namespace, name), spec, status: None }
}

pub(crate) fn target(namespace: &str, name: &str, branch: &str, path: &str) -> GitTarget {
    let spec = GitTargetSpec {
        provider_ref: LocalRef { name: "origin".to_owned() },
        branch: BranchName(branch.to_owned()),
        base_branch: None,
        path: path.to_owned(),
        add: nsclass_shared::api::Add::default(),
        prune: nsclass_shared::api::Prune::default(),
        substituted: false,
        conflicts: nsclass_shared::api::Conflicts::default(),
        person_managers: vec![],
        ignore_managers: vec![],
        ignore_fields: vec![],
        new_files: nsclass_shared::api::FileStyle::default(),
        existing: nsclass_shared::api::ExistingFiles::default(),
        overlays: nsclass_shared::api::Permission::default(),
        new_patches: nsclass_shared::api::Permission::default(),
        namespace_context: None,
        allowed_namespaces: vec![],
    };
    GitTarget { metadata: meta(namespace, name), spec, status: None }
}

pub(crate) fn kinds(group: &str, resources: &[&str]) -> KindRule {
    KindRule {
        api_groups: vec![group.to_owned()],
        resources: resources.iter().map(|resource| (*resource).to_owned()).collect(),
        label_selector: None,
    }
}

pub(crate) fn rule(namespace: &str, name: &str, target: (&str, &str), rules: Vec<KindRule>) -> WatchRule {
    let target_ref = TargetRef { name: target.1.to_owned(), namespace: Some(target.0.to_owned()) };
    let author = Author { user: "jane".to_owned(), groups: vec![] };
    WatchRule { metadata: meta(namespace, name), spec: WatchRuleSpec { target_ref, author, rules }, status: None }
}

pub(crate) fn cluster_rule(name: &str, target: (&str, &str), rules: Vec<KindRule>) -> ClusterWatchRule {
    let target_ref = TargetRef { name: target.1.to_owned(), namespace: Some(target.0.to_owned()) };
    let author = Author { user: "jane".to_owned(), groups: vec![] };
    ClusterWatchRule {
        metadata: meta("", name),
        spec: ClusterWatchRuleSpec { target_ref, author, rules },
        status: None,
    }
}
