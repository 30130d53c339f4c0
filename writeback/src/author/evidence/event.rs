use std::sync::Arc;

use jiff::Timestamp;
use serde::Deserialize;
use serde_json::value::RawValue;

/// The request body of an audit webhook: an `EventList` of `audit.k8s.io/v1`. Only the metadata of objects is parsed.
#[derive(Deserialize, Debug, Default)]
pub(crate) struct AuditEvents {
    /// The events.
    #[serde(default)]
    pub items: Vec<AuditEvent>,
}

/// The fields of an audit event that identify the author and the change.
#[derive(Deserialize, Debug, Default)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct AuditEvent {
    stage: String,
    verb: String,
    #[serde(rename = "requestURI")]
    request_uri: String,
    user: User,
    impersonated_user: Option<User>,
    object_ref: Option<ObjectRef>,
    response_status: Option<Status>,
    /// The request body: an object, or the operations of a patch.
    request_object: Option<Box<RawValue>>,
    response_object: Option<Box<RawValue>>,
    request_received_timestamp: Option<Timestamp>,
}

#[derive(Deserialize, Debug, Default)]
#[serde(default)]
struct User {
    username: String,
}

#[derive(Deserialize, Debug, Default)]
#[serde(default)]
struct ObjectRef {
    uid: String,
    subresource: String,
}

#[derive(Deserialize, Debug, Default)]
#[serde(default)]
struct Status {
    code: u16,
}

/// The object in a request or response: its metadata or, for a `Status`, the UID in its details.
#[derive(Deserialize, Debug, Default)]
#[serde(default)]
struct Body {
    kind: String,
    metadata: Metadata,
    details: Option<Details>,
}

#[derive(Deserialize, Debug, Default)]
#[serde(rename_all = "camelCase", default)]
struct Metadata {
    uid: String,
    resource_version: String,
    managed_fields: Vec<Managed>,
}

#[derive(Deserialize, Debug, Default)]
#[serde(default)]
struct Managed {
    time: Option<Timestamp>,
}

#[derive(Deserialize, Debug, Default)]
#[serde(default)]
struct Details {
    uid: String,
}

/// How strong a claim is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Strength {
    /// The response had this version, but the request may not have changed anything.
    Possible,
    /// A field was set in the second of the request or later, by this or another request.
    Likely,
    /// The request created this version.
    Proved,
}

/// An indication that a user changed an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Claim {
    /// The UID of the object.
    pub uid: Arc<str>,
    /// The resourceVersion after the change, or `None` for a deletion.
    pub version: Option<Arc<str>>,
    /// The user name in the API server. For an impersonated request, this is the impersonated user.
    pub user: Arc<str>,
    /// How strong the claim is.
    pub strength: Strength,
}

impl AuditEvent {
    /// The claim from this event. Returns `None` if the request failed, was a dry run or a read, or if the response has
    /// no version.
    pub fn claim(&self) -> Option<Claim> {
        let is_done = self.stage == "ResponseComplete";
        let code = self.response_status.as_ref().map_or(0, |status| status.code);
        if !is_done || !(200..300).contains(&code) || self.request_uri.contains("dryRun=") {
            return None;
        }

        let user = self.impersonated_user.as_ref().unwrap_or(&self.user);
        if user.username.is_empty() {
            return None;
        }
        let user: Arc<str> = user.username.as_str().into();

        let response = self.response_object.as_deref().and_then(body);
        let response = response.as_ref();
        match self.verb.as_str() {
            "delete" => {
                let status_uid = response.and_then(|body| body.details.as_ref()).map(|details| &details.uid);
                let object_uid = response.filter(|body| body.kind != "Status").map(|body| &body.metadata.uid);
                let requested_uid = self.object_ref.as_ref().map(|object| &object.uid);
                let uid = [status_uid, object_uid, requested_uid].into_iter().flatten().find(|uid| !uid.is_empty())?;
                Some(Claim { uid: uid.as_str().into(), version: None, user, strength: Strength::Possible })
            }
            "create" | "update" | "patch" => {
                let body = response?;
                let Metadata { uid, resource_version, .. } = &body.metadata;
                if uid.is_empty() || resource_version.is_empty() {
                    return None;
                }
                let strength = self.strength(body, code);
                Some(Claim {
                    uid: uid.as_str().into(),
                    version: Some(resource_version.as_str().into()),
                    user,
                    strength,
                })
            }
            _ => None,
        }
    }

    fn strength(&self, response: &Body, code: u16) -> Strength {
        let is_whole = self.object_ref.as_ref().is_none_or(|object| object.subresource.is_empty());
        let is_created = code == 201 && is_whole;

        let request = if self.verb == "update" { self.request_object.as_deref().and_then(body) } else { None };
        let old_version = request.map(|request| request.metadata.resource_version).unwrap_or_default();
        let is_replaced = !old_version.is_empty() && old_version != response.metadata.resource_version;

        // `time` is in whole seconds, by the clock of the API server that received the request.
        let received = self.request_received_timestamp.map(Timestamp::as_second);
        let times = response.metadata.managed_fields.iter().filter_map(|managed| managed.time);
        let last_write = times.map(Timestamp::as_second).max();
        let has_set_field = last_write.zip(received).is_some_and(|(last, received)| last >= received);

        if is_created || is_replaced {
            Strength::Proved
        } else if has_set_field {
            Strength::Likely
        } else {
            Strength::Possible
        }
    }
}

/// Parses the needed fields of an object. Returns `None` if it is not an object.
fn body(raw: &RawValue) -> Option<Body> {
    serde_json::from_str(raw.get()).ok()
}
