//! Writes changed statuses. If the reason of `Ready` has changed, an event is published too.
//!
//! Several instances of the operator can see the same object. The instance `blue` marks the namespaced objects that it
//! manages with the condition `InScope.blue=True` (folders.md F54).

use std::collections::HashMap;

use jiff::Timestamp;
use k8s_openapi::{api::core::v1::ObjectReference, apimachinery::pkg::apis::meta::v1::Condition};
use kube::{
    Api, Client, Resource, ResourceExt,
    api::{ApiResource, DynamicObject, Patch, PatchParams},
};
use nsclass_runtime::Unscoped;
use nsclass_shared::{
    api::{Assessment, conditions, get_condition, set_condition},
    names,
    reason::Remark,
};
use serde_json::{Value, json};

use crate::spec::status::{Conditions, out_of_scope};

/// The status that an object should have.
pub(super) struct Draft {
    resource: ApiResource,
    about: ObjectReference,
    resource_version: String,
    generation: Option<i64>,
    stored_status: Value,
    conditions: Conditions,
    fields: Value,
    is_in_scope: bool,
}

/// A status that has to be written.
pub(super) struct Due {
    /// The object.
    pub about: ObjectReference,
    /// The event to publish if the reason of `Ready` has changed.
    pub event: Option<ReadyEvent>,
    resource: ApiResource,
    status: Value,
    resource_version: String,
}

/// The event about a new reason of `Ready`.
pub(super) struct ReadyEvent {
    pub reason: String,
    pub is_warning: bool,
    pub message: String,
}

impl Draft {
    /// Creates the status of an object. `stored_status` comes from the watch cache. `fields` are the other
    /// fields of the new status; a field that is null is removed.
    pub(super) fn of<K: Resource<DynamicType = ()>>(
        object: &K,
        stored_status: Value,
        conditions: Conditions,
        fields: Value,
    ) -> Self {
        Self {
            resource: ApiResource::erase::<K>(&()),
            about: object.object_ref(&()),
            resource_version: object.resource_version().unwrap_or_default(),
            generation: object.meta().generation,
            stored_status,
            conditions,
            fields,
            is_in_scope: true,
        }
    }

    /// The final status of an object whose namespace has left the scope. `None` if the stored status does not say that
    /// this instance manages the object, so that there is nothing to write.
    pub(super) fn for_out_of_scope<K: Resource<DynamicType = ()>>(
        object: &K,
        stored_status: Value,
        instance: &str,
    ) -> Option<Self> {
        let stored_conditions: Vec<Condition> = serde_json::from_value(stored_status["conditions"].clone()).ok()?;
        let managing_instances: Vec<&Condition> = stored_conditions
            .iter()
            .filter(|condition| condition.status == "True" && condition.type_.starts_with(conditions::IN_SCOPE))
            .collect();
        if !managing_instances.iter().any(|condition| condition.type_ == in_scope_type(instance)) {
            return None;
        }

        // If another instance has taken the object over, only our own `InScope` condition changes.
        let is_taken_over = managing_instances.len() > 1;
        let mut final_conditions = if is_taken_over { Conditions::new() } else { out_of_scope() };
        final_conditions.retain(|(kind, _)| get_condition(&stored_conditions, kind).is_some());
        Some(Self { is_in_scope: false, ..Self::of(object, stored_status, final_conditions, json!({})) })
    }
}

/// The type of the condition that says whether this instance manages an object.
fn in_scope_type(instance: &str) -> String {
    format!("{}.{instance}", conditions::IN_SCOPE)
}

/// The last written statuses, which the watch may not have returned yet.
#[derive(Default)]
pub(super) struct Statuses {
    by_uid: HashMap<String, WrittenStatus>,
}

struct WrittenStatus {
    /// The `resourceVersion` that the watch cache had before the write.
    replaced_version: String,
    status: Value,
}

impl Statuses {
    /// Returns the statuses that have changed.
    pub(super) fn due(&mut self, drafts: Vec<Draft>, instance: &str, now: Timestamp) -> Vec<Due> {
        let uid = |draft: &Draft| draft.about.uid.clone().unwrap_or_default();
        let all: HashMap<String, &Draft> = drafts.iter().map(|draft| (uid(draft), draft)).collect();
        self.by_uid.retain(|uid, _| all.contains_key(uid));
        drafts.into_iter().filter_map(|draft| self.due_of(draft, instance, now)).collect()
    }

    fn due_of(&self, draft: Draft, instance: &str, now: Timestamp) -> Option<Due> {
        let Draft {
            resource,
            about,
            resource_version,
            generation,
            stored_status,
            conditions: wanted,
            fields,
            is_in_scope,
        } = draft;

        let uid = about.uid.clone().unwrap_or_default();
        // If the watch has not returned our last write yet, compare with that.
        let stored_status = match self.by_uid.get(&uid) {
            Some(written) if written.replaced_version == resource_version => written.status.clone(),
            _ => stored_status,
        };

        let mut conditions: Vec<Condition> =
            serde_json::from_value(stored_status["conditions"].clone()).unwrap_or_default();
        let reason_before = get_condition(&conditions, conditions::READY).map(|ready| ready.reason.clone());
        for (kind, assessment) in &wanted {
            set_condition(&mut conditions, kind, assessment, generation, now);
        }
        if about.namespace.is_some() {
            let reason = if is_in_scope { Remark::InScope } else { Remark::OutOfScope };
            let scope = Assessment { status: Some(is_in_scope), reason: reason.to_string(), message: String::new() };
            set_condition(&mut conditions, &in_scope_type(instance), &scope, generation, now);
        }

        let event = if is_in_scope
            && let Some(ready) = get_condition(&conditions, conditions::READY)
            && Some(&ready.reason) != reason_before.as_ref()
        {
            let is_stalled =
                get_condition(&conditions, conditions::STALLED).is_some_and(|stalled| stalled.status == "True");
            Some(ReadyEvent { reason: ready.reason.clone(), is_warning: is_stalled, message: ready.message.clone() })
        } else {
            None
        };

        let mut status = fields;
        status["observedGeneration"] = json!(generation);
        status["conditions"] = json!(conditions);
        let is_stored = |key: &String, value: &Value| stored_status.get(key).unwrap_or(&Value::Null) == value;
        let is_same = status.as_object().is_some_and(|status| status.iter().all(|(key, value)| is_stored(key, value)));
        (!is_same).then_some(Due { about, event, resource, status, resource_version })
    }

    /// Records that a status was written.
    pub(super) fn written(&mut self, due: &Due) {
        let uid = due.about.uid.clone().unwrap_or_default();
        self.by_uid
            .insert(uid, WrittenStatus { replaced_version: due.resource_version.clone(), status: due.status.clone() });
    }
}

impl Due {
    /// Merges the status into the object. Does nothing if the object was deleted or recreated meanwhile, because the
    /// watch reports that.
    pub(super) async fn write(&self, client: &Client) -> Result<(), kube::Error> {
        let name = self.about.name.clone().unwrap_or_default();
        let namespace = self.about.namespace.as_deref();
        let api: Api<DynamicObject> = match namespace {
            Some(namespace) => Unscoped::Write.api_with(client.clone(), namespace, &self.resource),
            None => Api::all_with(client.clone(), &self.resource),
        };
        let params = PatchParams { field_manager: Some(names::STATUS_MANAGER.into()), ..PatchParams::default() };
        let body = json!({ "metadata": { "uid": self.about.uid }, "status": self.status });
        match api.patch_status(&name, &params, &Patch::Merge(body)).await {
            Ok(_) => Ok(()),
            Err(kube::Error::Api(status)) if status.code == 404 || status.code == 409 => Ok(()),
            Err(error) => Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::spec::{
        fault::{Fault, Reason},
        status,
    };
    use nsclass_shared::api::{GitTarget, GitTargetSpec};

    use super::*;

    fn target(version: &str, status: &Value) -> GitTarget {
        let spec: GitTargetSpec =
            serde_json::from_value(json!({ "providerRef": { "name": "origin" }, "branch": "main", "path": "a" }))
                .unwrap();
        let mut target = GitTarget::new("prod", spec);
        target.metadata.namespace = Some("pay".to_owned());
        target.metadata.uid = Some("u".to_owned());
        target.metadata.generation = Some(1);
        target.metadata.resource_version = Some(version.to_owned());
        target.status = serde_json::from_value(status.clone()).unwrap();
        target
    }

    fn draft(target: &GitTarget, fault: Option<Reason>) -> Draft {
        let faults: Vec<Fault> = fault.into_iter().map(|reason| Fault::new(reason, "spec", "is", "do")).collect();
        Draft::of(target, json!(target.status), status::provider(&faults, 0, None), json!({ "rules": 0 }))
    }

    #[test]
    fn f54_only_the_instance_that_managed_an_object_gives_it_a_last_status_and_only_once() {
        let written = |draft, instance| {
            target("1", &Statuses::default().due(vec![draft], instance, Timestamp::UNIX_EPOCH)[0].status)
        };
        let last = |target: &GitTarget, instance| Draft::for_out_of_scope(target, json!(target.status), instance);
        let reason = |target: &GitTarget| {
            get_condition(&target.status.as_ref().unwrap().conditions, "Ready").unwrap().reason.clone()
        };
        let managed = written(draft(&target("1", &Value::Null), None), "blue");
        assert!(last(&managed, "green").is_none());
        let left = written(last(&managed, "blue").unwrap(), "blue");
        assert!(reason(&left) == "OutOfScope" && last(&left, "blue").is_none());
        let taken_over = written(draft(&managed, None), "green");
        assert_eq!(reason(&written(last(&taken_over, "blue").unwrap(), "blue")), "Unused");
    }

    #[test]
    fn f20_an_unchanged_status_is_not_written_and_a_new_reason_of_ready_causes_one_event() {
        let mut statuses = Statuses::default();
        let now = Timestamp::UNIX_EPOCH;
        let first = target("1", &Value::Null);
        let due = statuses.due(vec![draft(&first, Some(Reason::UrlInvalid))], "blue", now);
        assert_eq!(
            due[0].event.as_ref().map(|event| (event.reason.as_str(), event.is_warning)),
            Some(("UrlInvalid", true))
        );
        statuses.written(&due[0]);
        // The watch has not returned the write yet.
        assert!(statuses.due(vec![draft(&first, Some(Reason::UrlInvalid))], "blue", now).is_empty());
        let shown = target("2", &due[0].status);
        assert!(statuses.due(vec![draft(&shown, Some(Reason::UrlInvalid))], "blue", now).is_empty());
        let fixed = statuses.due(vec![draft(&shown, None)], "blue", now);
        assert_eq!(
            fixed[0].event.as_ref().map(|event| (event.reason.as_str(), event.is_warning)),
            Some(("Unused", false))
        );
        // Somebody else has overwritten the status.
        statuses.written(&fixed[0]);
        let overwritten = target("4", &json!({}));
        assert_eq!(statuses.due(vec![draft(&overwritten, None)], "blue", now).len(), 1);
    }
}
