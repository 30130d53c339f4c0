//! The law for a Secret or `ConfigMap` whose item is dropped, and returns (class.md C48). It keeps the keys of its team,
//! loses those that only the operator holds, and is taken back.

use anyhow::{Result, ensure};
use nsclass_shared::names::{FIELD_MANAGER, MANAGED_LABEL};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use super::{Drift, Fault, Fleet, Past, Snapshot};

/// These kinds come first in `kinds.yaml`.
const KINDS_WITH_KEYS: usize = 2;

impl Fleet<'_> {
    pub(super) async fn check_release(&mut self) -> Result<()> {
        let before = self.snapshot().await?;
        let released = self.store_without_first_items(KINDS_WITH_KEYS).await?;
        self.ensure_keys_of_teams_stay(&before, &released)?;

        let mut stripped = 0;
        for (tenant, index, _) in self.all_objects().filter(|(_, index, _)| *index < KINDS_WITH_KEYS) {
            let name = self.world.name(&tenant.short);
            // Without repair, a restored object that no edit has reached counts as the team's replacement (C34, C40).
            let is_restored = tenant.past == Past::Restored || tenant.fault == Fault::Restored;
            if is_restored && self.classes[tenant.class].drift != Drift::Repair {
                continue;
            }
            let object = released.object(&name, index);
            ensure!(
                object["metadata"]["labels"][MANAGED_LABEL].is_null(),
                "it is still managed: {object}\n{}",
                released.status(&name)
            );

            for key in keys_of_operator_alone(before.object(&name, index)) {
                ensure!(object["data"][key].is_null(), "{key} stays in {object}");
                stripped += usize::from(!object.is_null());
            }
        }
        ensure!(stripped > 0, "no object has stayed without a key of its class, which proves little");

        let returned = self.store_without_first_items(0).await?;
        for (tenant, index, kind) in self.all_objects().filter(|(_, index, _)| *index < KINDS_WITH_KEYS) {
            let name = self.world.name(&tenant.short);
            let object = returned.object(&name, index);
            let is_managed = object["metadata"]["labels"][MANAGED_LABEL] == "true";
            let has_conflict = returned.failure(&name, kind).is_some_and(|reason| reason == "ApplyConflict");
            ensure!(is_managed || has_conflict, "it is not taken back: {object}\n{}", returned.status(&name));
        }
        self.ensure_keys_of_teams_stay(&released, &returned)
    }

    /// Stores each class without so many of its items, and returns the state when all namespaces have that edit.
    async fn store_without_first_items(&mut self, count: usize) -> Result<Snapshot> {
        for index in 0..self.classes.len() {
            let class = &self.classes[index];
            let mut spec = self.spec(class);
            spec["resources"] = spec["resources"].as_array().into_iter().flatten().skip(count).cloned().collect();
            self.classes[index].generation = self.world.class(&class.short, spec).await?.metadata.generation;
        }

        eventually("all namespaces have the edit", async || {
            let snapshot = self.snapshot().await?;
            for tenant in &self.tenants {
                let status = snapshot.status(&self.world.name(&tenant.short));
                ensure!(status["observedClassGeneration"] == json!(self.classes[tenant.class].generation), "{status}");
            }
            Ok(snapshot)
        })
        .await
    }

    fn ensure_keys_of_teams_stay(&self, before: &Snapshot, after: &Snapshot) -> Result<()> {
        for (tenant, index, _) in self.all_objects().filter(|(_, index, _)| *index < KINDS_WITH_KEYS) {
            let name = self.world.name(&tenant.short);
            let story = self.story(tenant, index);
            let lost_before = story.lost(before.object(&name, index));

            let mut lost = story.lost(after.object(&name, index));
            lost.retain(|path| !path.starts_with("metadata/") && !lost_before.contains(path));
            ensure!(lost.is_empty(), "{}", self.describe(tenant, index, &lost));
        }
        Ok(())
    }
}

fn keys_of_operator_alone(object: &Value) -> Vec<&String> {
    let entries = object["metadata"]["managedFields"].as_array().map_or(&[][..], Vec::as_slice);
    let is_alone = |key: &&String| {
        let holds = |entry: &&Value| {
            ["f:data", "f:stringData"].iter().any(|map| entry["fieldsV1"][map][format!("f:{key}")].is_object())
        };
        entries.iter().filter(holds).map(|entry| &entry["manager"]).eq([&json!(FIELD_MANAGER)])
    };
    object["data"].as_object().into_iter().flat_map(|data| data.keys()).filter(is_alone).collect()
}
