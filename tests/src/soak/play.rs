//! Applies events to the control plane.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context, Result};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api,
    api::{DeleteParams, DynamicObject, ListParams, Patch, PatchParams},
};
use nsclass_shared::{
    api::NamespaceClassRevision,
    names::{ALLOW_REMOVALS_ANNOTATION, CLASS_LABEL, REVISION_LABEL, SELECTED_ANNOTATION, SUSPEND_ANNOTATION},
};
use serde_json::{Value, json};

use super::{
    backup::Backup,
    check::{self, there},
    event::Event,
    model::{Model, namespace_name},
    pool::{Item, LIST_ELEMENT, LIST_KEY, SOURCE, WIDGETS},
    spec::{GROUP_LABEL, LARGE_LABEL, Spec, class_name},
};
use nsclass_testkit::{ControlPlane, OPERATOR_NAMESPACE, Operator, OperatorOptions, Revisions, Snapshot, World};

/// The label that takes a namespace out of the scope.
const UNMANAGED_LABEL: &str = "soak.example/unmanaged";

/// The cluster with its controller.
pub(super) struct Stage<'a> {
    cp: &'a mut ControlPlane,
    snapshot: Option<Snapshot>,
    world: World,
    operator: Operator,
    backups: BTreeMap<usize, Backup>,
}

impl<'a> Stage<'a> {
    pub(super) async fn set(cp: &'a mut ControlPlane, world: World) -> Result<Self> {
        Ok(Self { operator: start(cp).await?, cp, snapshot: None, world, backups: BTreeMap::new() })
    }

    pub(super) fn world(&self) -> &World {
        &self.world
    }

    pub(super) fn ensure_running(&self) -> Result<()> {
        self.operator.program().ensure_running()
    }

    /// Applies an event. Returns `false` if it is impossible now because its object does not exist or is being deleted.
    pub(super) async fn perform(&mut self, event: &Event, model: &Model) -> Result<bool> {
        self.ensure_running()?;
        let world = &self.world;
        match event {
            Event::Make(number, asks) => {
                let short = namespace_name(*number);
                if world.namespaces().get_opt(&world.name(&short)).await?.is_some() {
                    return Ok(false);
                }
                let namespace = world.namespace(&short).annotation(LIST_KEY, LIST_ELEMENT);
                let namespace = match asks {
                    Some(class) => namespace.of_class(&class_name(*class)),
                    None => namespace,
                };
                namespace.create().await?;
            }
            Event::Label(number, class) => {
                // Without the annotation, the label is the user's even if a selector had set the same value.
                let class = class.map(|class| world.name(&class_name(class)));
                self.patch(
                    *number,
                    json!({ "labels": { CLASS_LABEL: class }, "annotations": { SELECTED_ANNOTATION: null } }),
                )
                .await?;
            }
            Event::Large(number, on) => self.patch(*number, flag("labels", LARGE_LABEL, *on)).await?,
            Event::Group(number, class) => {
                self.patch(*number, json!({ "labels": { GROUP_LABEL: class.map(class_name) } })).await?;
            }
            Event::Unmanaged(number, on) => self.patch(*number, flag("labels", UNMANAGED_LABEL, *on)).await?,
            Event::SuspendNamespace(number, on) => {
                self.patch(*number, flag("annotations", SUSPEND_ANNOTATION, *on)).await?;
            }
            Event::Remove(number) => {
                let short = namespace_name(*number);
                self.backups.insert(*number, Backup::take(world, &world.name(&short)).await?);
                world.delete_namespace(&short).await?;
            }
            Event::Restore(number) => return self.backups.get(number).context("no backup")?.restore(world).await,
            Event::Edit(number, spec) => return self.edit(*number, spec).await,
            Event::SuspendClass(number, on) => {
                let patch = Patch::Merge(json!({ "metadata": flag("annotations", SUSPEND_ANNOTATION, *on) }));
                return there(
                    world.classes().patch(&world.name(&class_name(*number)), &PatchParams::default(), &patch).await,
                );
            }
            Event::Source(revision) => {
                let mut source = Item::Settings.manifest(&revision.to_string());
                source["metadata"] = json!({ "name": SOURCE, "namespace": "default" });
                self.cp.apply_yaml(&source.to_string()).await?;
            }
            Event::Delete(number) => {
                let name = world.name(&class_name(*number));
                return there(world.classes().delete(&name, &DeleteParams::default()).await);
            }
            Event::Tamper(namespace, item) if model.has(*namespace, *item) => {
                let (api, name) = self.object(*namespace, *item);
                let params = PatchParams { field_manager: Some("tenant".into()), ..PatchParams::default() };
                return there(api.patch(&name, &params, &Patch::Merge(item.tampering())).await);
            }
            Event::Destroy(namespace, item) if model.has(*namespace, *item) => {
                let (api, name) = self.object(*namespace, *item);
                return there(api.delete(&name, &DeleteParams::default()).await);
            }
            Event::Tamper(..) | Event::Destroy(..) => return Ok(false),
            Event::Widgets(true) => {
                if self.definitions().get_opt("widgets.soak.example").await?.is_some() {
                    return Ok(false);
                }
                self.cp.apply_yaml(WIDGETS).await?;
            }
            Event::Widgets(false) => {
                let gone = self.definitions().delete("widgets.soak.example", &DeleteParams::default()).await;
                return there(gone);
            }
            Event::BadElement(number, is_bad) => {
                let list = format!("{LIST_ELEMENT}{}", if *is_bad { ",no/name" } else { "" });
                self.patch(*number, json!({ "annotations": { LIST_KEY: list } })).await?;
            }
            Event::LoseRevisions(number) => self.lose_revisions(*number).await?,
            Event::LoseStatus(number) => return self.patch_status(*number, Value::Null).await,
            Event::Snapshot => self.snapshot = Some(self.cp.snapshot()?),
            Event::Rewind => self.rewind().await?,
            Event::Kill => self.kill().await?,
            Event::Handover => {
                let standby = start(self.cp).await?;
                std::mem::replace(&mut self.operator, standby).program().terminate().await?;
            }
        }
        Ok(true)
    }

    /// Merges this into the metadata of a namespace.
    async fn patch(&self, number: usize, metadata: Value) -> Result<()> {
        let (name, patch) = (self.world.name(&namespace_name(number)), Patch::Merge(json!({ "metadata": metadata })));
        self.world.namespaces().patch(&name, &PatchParams::default(), &patch).await?;
        Ok(())
    }

    async fn edit(&self, number: usize, spec: &Spec) -> Result<bool> {
        let short = class_name(number);
        let live = self.world.classes().get_opt(&self.world.name(&short)).await?;
        if live.is_some_and(|class| class.metadata.deletion_timestamp.is_some()) {
            return Ok(false);
        }
        self.world.class(&short, spec.to_json(number, &self.world)).await?;
        // All removals are intended, so they need no limit.
        let always = json!({ "metadata": { "annotations": { ALLOW_REMOVALS_ANNOTATION: "2100-01-01T00:00:00Z" } } });
        let classes = self.world.classes();
        classes.patch(&self.world.name(&short), &PatchParams::default(), &Patch::Merge(always)).await?;
        Ok(true)
    }

    fn object(&self, namespace: usize, item: Item) -> (Api<DynamicObject>, String) {
        let namespace = self.world.name(&namespace_name(namespace));
        let api = if item.is_cluster_scoped() {
            Api::all_with(self.world.client(), &item.resource())
        } else {
            Api::namespaced_with(self.world.client(), &namespace, &item.resource())
        };
        (api, item.name(&namespace))
    }

    fn definitions(&self) -> Api<CustomResourceDefinition> {
        Api::all(self.world.client())
    }

    /// Merges this into the status of a class.
    pub(super) async fn patch_status(&self, number: usize, status: Value) -> Result<bool> {
        let (name, patch) = (self.world.name(&class_name(number)), Patch::Merge(json!({ "status": status })));
        there(self.world.classes().patch_status(&name, &PatchParams::default(), &patch).await)
    }

    async fn lose_revisions(&self, number: usize) -> Result<()> {
        let revisions: Api<NamespaceClassRevision> = Api::namespaced(self.world.client(), OPERATOR_NAMESPACE);
        let of_class =
            ListParams::default().labels(&format!("{REVISION_LABEL}={}", self.world.name(&class_name(number))));
        revisions.delete_collection(&DeleteParams::default(), &of_class).await?;
        Ok(())
    }

    /// The controller notices the restore and exits. It is then started again, as the kubelet would. Until it notices, it can
    /// create an object or set a label whose record the restore has undone (scope.md S12, class.md C52).
    async fn rewind(&mut self) -> Result<()> {
        let mark = self.cp.audit().mark().await?;
        self.cp.restore(&self.snapshot.take().context("no snapshot")?, Revisions::GoBack).await?;
        self.operator.program().wait(Duration::from_mins(1)).await.context("after a restore of etcd")?;
        let writes = self.cp.audit().since(mark).await?.writes();
        check::delete_unrecorded(&self.world, &writes).await?;
        check::remove_unrecorded_labels(&self.world, &writes).await?;
        self.kill().await
    }

    async fn kill(&mut self) -> Result<()> {
        self.operator.kill_for_good(self.cp).await?;
        check::ensure_nothing_untracked(&self.world).await.context("after a kill")?;
        self.operator = start(self.cp).await?;
        Ok(())
    }
}

async fn start(cp: &ControlPlane) -> Result<Operator> {
    let selector = json!({ "matchExpressions": [{ "key": UNMANAGED_LABEL, "operator": "DoesNotExist" }] });
    let config = json!({ "scope": { "namespaceSelector": selector } }).to_string();
    Operator::start(cp, OperatorOptions { config, ..OperatorOptions::default() }).await
}

/// The metadata of a merge patch that sets a label or an annotation to `true`, or removes it.
fn flag(map: &str, key: &str, on: bool) -> Value {
    json!({ map: { key: on.then_some("true") } })
}
