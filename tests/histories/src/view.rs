//! A namespace and a class as a user sees them.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use nsclass_shared::{
    api::{ExceptionState, Host, OnDelete, Revision, get_condition},
    names::SELECTED_ANNOTATION,
};
use serde_json::Value;

use crate::{
    journal::Facts,
    model::{CLASS, ENFORCE, EXCEPT, EXCEPT_UNTIL, FUTURE, GRANTS, Item, OUTSIDE, THINGS, Things},
    server::Server,
};

#[derive(Clone, Debug, Default)]
pub struct View {
    /// Null if the namespace does not exist, or is being deleted.
    pub labels: Value,
    pub things: Things,
    /// Those that the operator manages.
    pub managed: Things,
    /// The objects that have our marks, whatever the binding says.
    pub(crate) marked: Vec<Item>,
    /// What is still recorded for an earlier namespace with this name. It is not among the things.
    pub(crate) left_over: Things,
    /// Those for which the binding says `Orphan`.
    pub(crate) orphans: Vec<Item>,
    pub(crate) uid: String,
    /// The class in the binding, and its revision.
    pub bound: String,
    pub revision: Option<Revision>,
    /// The class whose objects it loses next.
    pub losing: String,
    /// The things that wait to be removed, with their class.
    pub(crate) waiting: Things,
    /// The exceptions that the binding shows as active or ending.
    pub(crate) released: Vec<String>,
    /// The grants of its class for which the binding has recorded an exception with an end.
    pub(crate) granted_until: Vec<Item>,
    /// Whether the controller has set its class label.
    pub(crate) is_selected: bool,
    pub(crate) on_delete: OnDelete,
    pub(crate) is_removing: bool,
    conditions: Vec<Condition>,
}

impl View {
    pub fn of(server: &Server) -> Self {
        let labels = server
            .host(Host::Namespace)
            .filter(|_| server.is_active())
            .map(|it| it.json["metadata"]["labels"].clone())
            .unwrap_or_default();
        let uid = server.host(Host::Namespace).map(|it| it.uid().to_owned()).unwrap_or_default();
        let mut view = Self { labels, uid, ..Self::default() };
        let entries = |key: &str| {
            let namespace = server.host(Host::Namespace).filter(|_| server.is_active());
            namespace
                .and_then(|it| it.json["metadata"]["annotations"][key].as_str())
                .into_iter()
                .flat_map(|text| text.split(','))
        };
        let exceptions: Vec<&str> =
            entries(EXCEPT).chain(entries(EXCEPT_UNTIL).filter_map(|it| it.strip_suffix(FUTURE))).collect();
        if !exceptions.is_empty() {
            view.labels[EXCEPT] = exceptions.join(",").into();
        }
        let selected = server.host(Host::Namespace).map(|it| &it.json["metadata"]["annotations"][SELECTED_ANNOTATION]);
        view.is_selected = selected.is_some_and(|it| !it.is_null() && *it == view.labels[CLASS]);
        if let Some((binding, status)) = server.binding.as_ref().zip(server.status()) {
            (view.bound, view.losing) = (binding.spec.class_name.clone(), binding.losing_class().to_owned());
            (view.revision, view.conditions) = (status.revision, status.conditions.clone());
            (view.on_delete, view.is_removing) = (status.on_delete, status.is_removing());
            let released = status
                .exceptions
                .iter()
                .filter(|it| matches!(it.state, ExceptionState::Active | ExceptionState::Ending));
            view.released = released.map(|exception| exception.object.clone()).collect();
            let has_end =
                |grant: &Item| status.exceptions.iter().any(|it| it.ends_grant && it.object == grant.exception());
            view.granted_until = GRANTS.into_iter().filter(has_end).collect();
        }
        let is_recorded = |key: &str| server.status().is_some_and(|it| it.fields.iter().any(|it| it.id.key == key));
        for thing in THINGS.into_iter().filter(|_| server.is_active()) {
            let identity = thing.identity(server.name);
            let Some(object) = server.objects.get(&identity) else { continue };
            let (json, metadata) = (&object.json, &object.json["metadata"]);
            let (content, is_managed) = match thing {
                Item::Level => {
                    (&metadata["labels"][ENFORCE], metadata["annotations"]["nsclass.io/locked-keys"] == ENFORCE)
                }
                Item::Account => (&metadata["labels"]["content"], is_recorded("content")),
                Item::PullSecret => (&json["imagePullSecrets"][1]["name"], is_recorded("login")),
                _ => (&metadata["labels"]["content"], object.is_marked() && server.entry(&identity).is_some()),
            };
            let Some(content) = content.as_str() else { continue };
            let content = match (thing, json["roleRef"]["name"].as_str()) {
                (Item::Grant | Item::Crew, Some(role)) => format!("{content}-{role}"),
                _ => content.to_owned(),
            };
            let subjects = json["subjects"].as_array().map(|all| all.iter().filter_map(|it| it["name"].as_str()));
            let content =
                subjects.map_or(content.clone(), |names| format!("{content}:{}", names.collect::<Vec<_>>().join(",")));
            view.marked.extend((!thing.is_field() && object.is_marked()).then_some(thing));
            if thing == Item::Project && server.is_left_over(&identity) {
                view.left_over.insert(thing, content);
                continue;
            }
            view.managed.extend(is_managed.then(|| (thing, content.clone())));
            let on_delete = server.entry(&identity).map(|entry| entry.on_delete.unwrap_or(view.on_delete));
            view.orphans.extend((on_delete == Some(OnDelete::Orphan)).then_some(thing));
            view.things.insert(thing, content);
            let field = |key: &str| server.status()?.fields.iter().find(|it| it.id.key == key).map(|it| &it.class);
            let class = match thing {
                Item::Level => field(ENFORCE),
                Item::Account => field("content"),
                Item::PullSecret => field("login"),
                _ => server.entry(&identity).map(|it| &it.class),
            };
            view.waiting.extend(class.filter(|class| !class.is_empty()).map(|class| (thing, class.clone())));
        }
        view
    }

    pub(crate) fn facts(&self) -> Facts {
        let labels = self.labels.as_object().into_iter().flatten().filter(|(key, _)| *key != ENFORCE);
        let mut facts: Facts = labels.map(|(key, value)| (key.clone(), value.to_string())).collect();
        for (thing, content) in &self.things {
            let unmanaged = if self.has_unmanaged(*thing) { " (not managed)" } else { "" };
            let waits = if self.waiting.contains_key(thing) { " (waits)" } else { "" };
            facts.insert(format!("{thing:?}"), format!("{content}{unmanaged}{waits}"));
        }
        facts.extend(self.conditions.iter().map(|condition| (condition.type_.clone(), condition.reason.clone())));
        facts.extend(self.waits_until().map(|time| ("waitsUntil".into(), time.to_string())));
        facts.extend(self.revision.map(|revision| ("revision".into(), revision.to_string())));
        facts.extend([("className".into(), self.bound.clone()), ("uid".into(), self.uid.clone())]);
        facts.retain(|_, value| !value.is_empty());
        facts
    }

    /// The class in its label.
    pub fn class(&self) -> &str {
        self.labels[CLASS].as_str().unwrap_or_default()
    }

    pub fn is_in_scope(&self) -> bool {
        !self.labels.is_null() && self.labels[OUTSIDE].is_null()
    }

    pub fn says(&self, kind: &str, status: &str) -> bool {
        get_condition(&self.conditions, kind).is_some_and(|condition| condition.status == status)
    }

    pub fn has_reason(&self, reason: &str) -> bool {
        get_condition(&self.conditions, "Ready").is_some_and(|condition| condition.reason == reason)
    }

    /// Whether the message of a condition has this text.
    pub fn mentions(&self, kind: &str, text: &str) -> bool {
        get_condition(&self.conditions, kind).is_some_and(|condition| condition.message.contains(text))
    }

    /// The time in the condition `RemovalsWaiting`.
    pub fn waits_until(&self) -> Option<Timestamp> {
        let mut words = get_condition(&self.conditions, "RemovalsWaiting")?.message.split(' ');
        Some(words.find_map(|word| word.trim_end_matches('.').parse().ok()).unwrap())
    }

    /// Whether it has the thing, and the operator does not manage it.
    pub fn has_unmanaged(&self, thing: Item) -> bool {
        self.things.contains_key(&thing) && !self.managed.contains_key(&thing)
    }

    /// The role that its grant gives.
    pub fn role(&self) -> Option<&str> {
        self.things.get(&Item::Grant)?.rsplit('-').next()
    }
}
