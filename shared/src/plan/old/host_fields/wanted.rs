//! The fields that a class defines, and whether their objects must be read.

use super::locks;
use crate::api::{Adoption, Drift, FieldEntry, Host};
use crate::class::ItemSettings;
use crate::plan::old::{Intent, Observed, host};

/// A field of a class.
pub(super) struct WantedField {
    pub(super) entry: FieldEntry,
    pub(super) adopts: bool,
    pub(super) drift: Drift,
}

/// The fields that the class defines on a host. There are none unless the class is applied.
pub(super) fn wanted(host: Host, observed: &Observed, intent: &Intent) -> Vec<WantedField> {
    let Intent::Converge(goal) = intent else { return Vec::new() };
    let rendering = &goal.rendering;
    let (fields, from, settings) = match (host, &rendering.account) {
        (Host::Namespace, _) if !rendering.namespace_metadata.is_empty() => {
            let settings = ItemSettings { adoption: goal.facts.adoption, ..ItemSettings::default() };
            (host::fields(host, &rendering.namespace_metadata.manifest(&observed.name)), None, settings)
        }
        (Host::ServiceAccount, Some(account)) => {
            let mut settings = account.settings;
            // An earlier release adopted the whole account, so its fields are ours.
            if observed
                .status()
                .is_some_and(|it| it.inventory.iter().any(|e| e.is_default_account() && !e.uid.is_empty()))
            {
                settings.adoption = Adoption::Adopt;
            }
            (host::fields(host, &account.manifest), rendering.included.get(&account.identity), settings)
        }
        _ => return Vec::new(),
    };
    let field = |(id, value)| {
        let (from, settings) =
            rendering.included_keys.get(&id).map_or((from, settings), |(from, it)| (Some(from), *it));
        let (from, on_delete) = (from.cloned().unwrap_or_default(), settings.on_delete);
        let entry = FieldEntry { on_delete, from, ..FieldEntry::new(id, value) };
        WantedField { entry, adopts: settings.adoption == Adoption::Adopt, drift: settings.drift }
    };
    // An item with a wrong field is reported when it is rendered, and is not in the rendering.
    fields.unwrap_or_default().into_iter().map(field).collect()
}

/// Whether a host must be read. The watch of namespaces has their labels, so labels that are right need no request.
pub(crate) fn must_read(host: Host, observed: &Observed, intent: &Intent) -> bool {
    let Some(namespace) = intent.namespace() else { return false };
    if observed.rests() && !matches!(intent, Intent::Leave(..)) {
        return false;
    }
    let wanted = wanted(host, observed, intent);
    let entries = observed.status().map_or(&[][..], |status| &status.fields);
    let recorded: Vec<&FieldEntry> = entries.iter().filter(|entry| entry.id.kind == host).collect();
    let Some(applied) = namespace.metadata.as_ref().filter(|_| host == Host::Namespace) else {
        return !(wanted.is_empty() && recorded.is_empty());
    };
    let is_right = |(field, entry): (&WantedField, &&FieldEntry)| {
        field.entry == FieldEntry { found: false, ..FieldEntry::clone(entry) }
            && entry.id.field == "labels"
            && applied.labels.get(&entry.id.key) == Some(&entry.value)
    };
    wanted.len() != recorded.len()
        || !wanted.iter().zip(&recorded).all(is_right)
        || applied.hash != locks::hash(recorded)
}
