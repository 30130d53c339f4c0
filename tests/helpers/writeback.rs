//! The fixture: a control plane for all tests, and for each a writer, a repository behind smart HTTP, and a namespace in the writer's
//! scope with provider, target and rule.

use std::ops::Deref;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{core::v1::ConfigMap, rbac::v1::PolicyRule};
use kube::{
    Api, Resource, ResourceExt,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams},
    core::NamespaceResourceScope,
};
use nsclass_shared::{
    api::{GitProvider, GitTarget, WatchRule},
    class::rights::own::Grant,
    config::Config,
    names::{PRUNE_ANNOTATION, writeback_lease},
};
pub(crate) use nsclass_testkit::git_server::SETTINGS;
use nsclass_testkit::{
    ControlPlane, OPERATOR_NAMESPACE, Operator, OperatorOptions, PATIENT_LEADER, World, eventually,
    git_server::{Https, Origin, Right},
    install::{TEST_ADMIN, ensure_namespace},
    replica::leases,
    rights::manifests,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tempfile::TempDir;

/// The label that scopes select by.
pub(crate) const LABEL: &str = "writeback-test";

pub(crate) const KUSTOMIZATION: &str = "# Team A\nnamespace: NAMESPACE\nresources:\n- settings.yaml\n";

/// A test's world.
pub(crate) struct Stage {
    pub(crate) cp: &'static ControlPlane,
    pub(crate) origin: Origin,
    pub(crate) server: Https,
    world: World,
    /// Where the operator clones repositories.
    directory: TempDir,
}

impl Deref for Stage {
    type Target = World;

    fn deref(&self) -> &World {
        &self.world
    }
}

impl Stage {
    /// A repository whose folder `apps` has the two objects of namespace `pay`, and that namespace with both objects, in scope. The
    /// writer is not started.
    pub(crate) async fn open(prefix: &str) -> Result<Self> {
        Self::open_in_suite("writeback", prefix).await
    }

    /// The same on the control plane of another suite, for a test that installs admission policies.
    pub(crate) async fn open_in_suite(suite: &'static str, prefix: &str) -> Result<Self> {
        let cp = ControlPlane::shared(suite).await?;
        cp.install_crds(&nsclass_shared::api::crds()).await?;
        let world = World::new(cp, prefix);
        let namespace = world.name("pay");
        let kustomization = KUSTOMIZATION.replace("NAMESPACE", &namespace);
        let files = [
            ("apps/kustomization.yaml", kustomization.as_str()),
            ("apps/settings.yaml", SETTINGS),
            ("README.md", "Hands off.\n"),
        ];
        let origin = Origin::with(&files)?;
        let server = Https::start(&origin).await?;
        server.admit("robot", "opens-sesame", Right::Write);
        let stage = Self { cp, origin, server, world, directory: tempfile::tempdir()? };
        stage.managed_namespace("pay").await?;
        for name in ["one", "two"] {
            stage.put("pay", name, "info").await?;
        }
        Ok(stage)
    }

    /// Starts the writer of this world, with the permissions of the chart and those to read the objects in these tests' rules.
    pub(crate) async fn writer(&self) -> Result<Operator> {
        self.writer_with_programs(&[]).await
    }

    /// The same with more directories on its `PATH`.
    pub(crate) async fn writer_with_programs(&self, programs: &[std::path::PathBuf]) -> Result<Operator> {
        let grants = [Grant::WritebackCluster, Grant::WritebackNamespace];
        let options = self.process("writeback", &grants, &self.reads()).await?;
        // A controller would do this, and most tests need none.
        nsclass_writeback::ensure_key(self.cp.admin(), &Config::parse(&options.config)?).await?;
        Operator::start_with_programs(self.cp, options, programs).await
    }

    /// Starts the controller of this world, with the permissions of the chart.
    pub(crate) async fn controller(&self) -> Result<Operator> {
        let grants = [&Grant::CONTROLLER[..], &[Grant::WritebackKey]].concat();
        Operator::start(self.cp, self.process("controller", &grants, &[]).await?).await
    }

    /// Creates the account of a process, which is named after its role.
    async fn process(&self, role: &str, grants: &[Grant], more: &[PolicyRule]) -> Result<OperatorOptions> {
        let args = ["--role", role, "--periodic-pass-seconds", "86400"].map(str::to_owned).to_vec();
        let mut config: Value = serde_saphyr::from_str(PATIENT_LEADER)?;
        config["instance"] = json!(self.name("one"));
        config["scope"] = json!({ "namespaceSelector": { "matchLabels": { LABEL: self.name("in") } } });
        config["writeback"] =
            json!({ "enabled": true, "allowLocal": true, "directory": self.directory.path(), "pollSeconds": 5 });
        let config = config.to_string();

        let own = Config::parse(&config)?.own_objects(&self.name("webhooks"));
        ensure_namespace(&self.cp.admin(), OPERATOR_NAMESPACE).await?;
        let account = self.name(role);
        self.cp.apply_yaml(&manifests(grants, &own, [OPERATOR_NAMESPACE, &account], more)).await?;
        let identity = Some(self.cp.service_account(OPERATOR_NAMESPACE, &account).await?);
        Ok(OperatorOptions { config, args, identity })
    }

    /// Kills the writer, and deletes its Lease, so that the next one need not wait until that expires.
    pub(crate) async fn kill(&self, writer: &Operator) -> Result<()> {
        writer.program().kill()?;
        leases(self.cp).delete(&writeback_lease(&self.name("one")), &DeleteParams::default()).await?;
        Ok(())
    }

    /// The API group of a kind that only this test uses.
    pub(crate) fn group(&self) -> String {
        format!("{}.example.com", self.name("writeback"))
    }

    /// Permissions to read the kinds in these tests' rules.
    fn reads(&self) -> Vec<PolicyRule> {
        let own = self.group();
        let kinds = [
            ("", "configmaps"),
            ("", "secrets"),
            ("apps", "deployments"),
            ("autoscaling", "horizontalpodautoscalers"),
            ("rbac.authorization.k8s.io", "roles"),
            ("scheduling.k8s.io", "priorityclasses"),
            (&*own, "widgets"),
        ];
        let rule = |(group, resource): (&str, &str)| PolicyRule {
            api_groups: Some(vec![group.to_owned()]),
            resources: Some(vec![resource.to_owned()]),
            verbs: ["get", "list", "watch"].map(str::to_owned).to_vec(),
            ..PolicyRule::default()
        };
        kinds.map(rule).to_vec()
    }

    /// A namespace in the operator's scope.
    pub(crate) async fn managed_namespace(&self, short: &str) -> Result<String> {
        Ok(self.namespace(short).label(LABEL, self.name("in")).create().await?.name_any())
    }

    /// Adds a namespace to the scope, or removes it.
    pub(crate) async fn manage(&self, short: &str, managed: bool) -> Result<()> {
        let value = self.name("in");
        self.label(short, LABEL, managed.then_some(value.as_str())).await?;
        Ok(())
    }

    /// Creates provider, Secret, target and rule in namespace `pay`, for its `ConfigMap`s and the folder `apps`.
    pub(crate) async fn wire(&self) -> Result<()> {
        self.provider("pay", json!({})).await?;
        self.target("pay", "apps", json!({})).await?;
        self.rule("pay", "maps", &["configmaps"], json!({ "name": "apps" })).await
    }

    pub(crate) async fn provider(&self, short: &str, more: Value) -> Result<()> {
        let namespace = self.name(short);
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "git", "namespace": namespace },
            "stringData": { "username": "robot", "password": "opens-sesame", "ca.crt": self.server.ca() },
        });
        self.cp.apply_yaml(&secret.to_string()).await?;
        let mut spec = json!({
            "url": self.server.url(), "secretRef": { "name": "git" }, "commit": { "window": "1s", "name": "Operator", "email": "operator@example.com" },
        });
        merge(&mut spec, &more);
        self.make::<GitProvider>(short, "origin", spec).await
    }

    /// A Secret that belongs to no provider.
    pub(crate) async fn put_secret(&self) -> Result<()> {
        let metadata = json!({ "name": "db", "namespace": self.name("pay") });
        let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": { "a": "opens-sesame" } });
        self.cp.apply_yaml(&secret.to_string()).await.map(drop)
    }

    /// Waits for an event in the namespace `pay`.
    pub(crate) async fn has_event(&self, reason: &str, words: &str) -> Result<()> {
        eventually(words, async || {
            let events = self
                .of::<k8s_openapi::api::core::v1::Event>("pay")
                .list(&kube::api::ListParams::default())
                .await?
                .items;
            let mut messages =
                events.iter().filter(|it| it.reason.as_deref() == Some(reason)).flat_map(|it| &it.message);
            ensure!(messages.any(|message| message.contains(words)), "{events:?}");
            Ok(())
        })
        .await
    }

    /// A target with the name of its folder. The clients of the tests count as people, and their objects need no request.
    pub(crate) async fn target(&self, short: &str, path: &str, more: Value) -> Result<()> {
        let mut spec = json!({ "providerRef": { "name": "origin" }, "branch": "main", "path": path, "add": "Always" });
        spec["personManagers"] = json!(["nsclass-tests", TEST_ADMIN]);
        merge(&mut spec, &more);
        self.make::<GitTarget>(short, &path.replace('/', "-"), spec).await
    }

    /// A rule of the admin for resources of the core group.
    pub(crate) async fn rule(&self, short: &str, name: &str, resources: &[&str], target: Value) -> Result<()> {
        let author = json!({ "user": "test-admin", "groups": ["system:masters"] });
        let spec = json!({
            "targetRef": target, "author": author, "rules": [{ "apiGroups": [""], "resources": resources }],
        });
        self.make::<WatchRule>(short, name, spec).await
    }

    pub(crate) async fn make<K>(&self, short: &str, name: &str, spec: Value) -> Result<()>
    where
        K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
            + DeserializeOwned
            + serde::Serialize
            + Clone
            + std::fmt::Debug,
    {
        let object = json!({
            "apiVersion": K::api_version(&()), "kind": K::kind(&()), "metadata": { "name": name }, "spec": spec,
        });
        let api: Api<K> = self.of(short);
        api.create(&PostParams::default(), &serde_json::from_value(object)?).await?;
        Ok(())
    }

    /// Creates an object whose response kube cannot decode.
    pub(crate) async fn post(&self, path: &str, object: &Value) -> Result<()> {
        let request = http::Request::post(path).header("content-type", "application/json");
        self.cp.admin().request_text(request.body(object.to_string().into_bytes())?).await?;
        Ok(())
    }

    /// Objects of one of our kinds in a namespace.
    pub(crate) fn of<K: Resource<DynamicType = (), Scope = NamespaceResourceScope>>(&self, short: &str) -> Api<K> {
        Api::namespaced(self.cp.admin(), &self.name(short))
    }

    pub(crate) fn maps(&self, short: &str) -> Api<ConfigMap> {
        Api::namespaced(self.cp.admin(), &self.name(short))
    }

    /// Creates or changes a live `ConfigMap`.
    pub(crate) async fn put(&self, short: &str, name: &str, level: &str) -> Result<()> {
        let map = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name }, "data": { "level": level } });
        let params = PatchParams::apply("kubectl-edit").force();
        self.maps(short).patch(name, &params, &Patch::Apply(map)).await?;
        Ok(())
    }

    /// Asks that the document of a `ConfigMap` in `pay` be removed when the object is deleted.
    pub(crate) async fn ask_to_prune(&self, name: &str) -> Result<()> {
        let annotation = json!({ "metadata": { "annotations": { PRUNE_ANNOTATION: "true" } } });
        self.maps("pay").patch(name, &PatchParams::default(), &Patch::Merge(annotation)).await?;
        Ok(())
    }

    /// Deletes a `ConfigMap` in `pay`, and asks that its document be removed.
    pub(crate) async fn prune(&self, name: &str) -> Result<()> {
        self.ask_to_prune(name).await?;
        self.maps("pay").delete(name, &DeleteParams::default()).await?;
        Ok(())
    }

    /// Waits until a condition of an object has this status and reason.
    pub(crate) async fn until(
        &self,
        kind: &str,
        short: &str,
        name: &str,
        condition: &str,
        status: &str,
        reason: &str,
    ) -> Result<Value> {
        eventually(format!("{kind} {name} says {condition}={status} {reason}"), async || {
            let whole = self.status(kind, short, name).await?;
            let conditions = whole["conditions"].as_array().cloned().unwrap_or_default();
            let is = conditions.iter().find(|is| is["type"] == condition).context("no such condition")?;
            ensure!(is["status"] == status && (reason.is_empty() || is["reason"] == reason), "{is}");
            Ok(whole)
        })
        .await
    }

    /// The status of one of our objects; null if it has none.
    pub(crate) async fn status(&self, kind: &str, short: &str, name: &str) -> Result<Value> {
        let gvk = GroupVersionKind::gvk("nsclass.io", "v1alpha1", kind);
        let api: Api<DynamicObject> =
            Api::namespaced_with(self.cp.admin(), &self.name(short), &ApiResource::from_gvk(&gvk));
        Ok(api.get(name).await?.data["status"].clone())
    }

    /// Waits until the target `apps` is ready and everything is pushed.
    pub(crate) async fn ready(&self) -> Result<Value> {
        self.until("GitTarget", "pay", "apps", "Ready", "True", "Pushed").await
    }

    /// Waits until everything is pushed, including the files of new objects, which no kustomization lists.
    pub(crate) async fn pushed_but_not_built(&self) -> Result<Value> {
        self.until("GitTarget", "pay", "apps", "Ready", "False", "NotBuilt").await
    }

    /// Waits until a file of the branch contains these words; returns it.
    pub(crate) async fn file_says(&self, path: &str, words: &str) -> Result<String> {
        eventually(format!("{path} says {words:?}"), async || {
            let files = self.origin.files()?;
            let text = files.get(path).context("no such file")?;
            ensure!(text.contains(words), "{text}");
            Ok(text.clone())
        })
        .await
    }

    /// The number of commits on `main`.
    pub(crate) fn commits(&self) -> Result<usize> {
        Ok(self.origin.log()?.len())
    }
}

fn merge(into: &mut Value, more: &Value) {
    for (key, value) in more.as_object().into_iter().flatten() {
        into[key] = value.clone();
    }
}

/// The CRD of a kind that only one test uses.
pub(crate) fn definition(group: &str) -> Value {
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": { "name": format!("widgets.{group}") },
        "spec": {
            "group": group, "scope": "Namespaced", "names": { "plural": "widgets", "singular": "widget", "kind": "Widget" },
            "versions": [{
                "name": "v1", "served": true, "storage": true,
                "schema": { "openAPIV3Schema": { "type": "object", "x-kubernetes-preserve-unknown-fields": true } },
            }],
        },
    })
}
