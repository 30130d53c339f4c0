//! The policy: which kinds a class can contain (class.md C20–C23).
//!
//! The rules apply in this order: `deny`, then `permit`, which overrides built-in rules, then the built-in rules, then
//! `allow`, which allows every kind if it is empty. `deny` and `permit` ignore the version, because all versions of a
//! kind are the same objects.
//!
//! ```yaml
//! deny: [apps/*/DaemonSet]
//! permit:
//!   - scheduling.k8s.io/v1/PriorityClass # Lifts a built-in rule.
//!   - v1/ConfigMap in monitoring         # Lets items name this namespace, their target.
//! ```

mod builtin;
mod entry;

use std::fmt;

pub(crate) use builtin::BuiltinDeny;
pub use entry::Entry;
pub(crate) use entry::PolicyError;

use crate::{
    class::{
        finding::{Finding, ItemRef, Reason},
        path::FieldPath,
    },
    identity::Gvk,
    manifest::Manifest,
    text::excerpt,
    validity::is_dns_label,
};

/// The policy of an instance. The default has only the built-in rules.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Policy {
    allow: Vec<Entry>,
    deny: Vec<Entry>,
    permit: Vec<Entry>,
    /// The entries `KIND in NAMESPACE` of `permit`. They override no rule.
    targets: Vec<(Entry, String)>,
}

/// Why a manifest is denied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Denial {
    /// An entry of `policy.deny` matches.
    Deny(Entry),
    /// A built-in rule matches.
    Builtin(&'static BuiltinDeny),
    /// `policy.allow` has entries, but none of them matches.
    NotAllowed,
}

impl Policy {
    /// Parses the three lists of the configuration.
    ///
    /// # Errors
    /// The first invalid entry, with its list and index.
    pub fn new<S: AsRef<str>>(allow: &[S], deny: &[S], permit: &[S]) -> Result<Self, PolicyError> {
        let mut policy =
            Self { allow: entry::list("allow", allow)?, deny: entry::list("deny", deny)?, ..Self::default() };
        let (kinds, targets): (Vec<_>, Vec<_>) = permit.iter().map(|text| split_permit(text.as_ref())).unzip();
        for (kind, target) in entry::list("permit", &kinds)?.into_iter().zip(targets) {
            match target {
                Some(target) => policy.targets.push((kind, target.to_owned())),
                None => policy.permit.push(kind),
            }
        }
        refuse_target(permit, |target| !is_dns_label(target), "needs the name of one namespace after \"in\"")?;
        Ok(policy)
    }

    /// The namespaces in which the classes of other namespaces may have objects of this kind (C26).
    pub fn targets(&self, gvk: &Gvk) -> impl Iterator<Item = &str> {
        self.targets.iter().filter(|(kind, _)| kind.covers_kind(gvk)).map(|(_, target)| target.as_str())
    }

    /// Whether `target` is among the [targets](Self::targets) of this kind.
    pub fn permits(&self, gvk: &Gvk, target: &str) -> bool {
        self.targets(gvk).any(|permitted| permitted == target)
    }

    /// Checks one manifest, as written or as rendered.
    ///
    /// Some rules depend on values, so a manifest can pass before its templates are replaced and be denied afterwards.
    /// Both are therefore checked (C23).
    ///
    /// # Errors
    /// The rule that denies it.
    pub fn judge(&self, gvk: &Gvk, manifest: &dyn Manifest) -> Result<(), Denial> {
        if let Some(entry) = self.deny.iter().find(|entry| entry.covers_kind(gvk)) {
            return Err(Denial::Deny(entry.clone()));
        }
        if !self.permit.iter().any(|entry| entry.covers_kind(gvk))
            && let Some(rule) = builtin::find(gvk, manifest)
        {
            return Err(Denial::Builtin(rule));
        }
        if self.allow.is_empty() || self.allow.iter().any(|entry| entry.covers(gvk)) {
            Ok(())
        } else {
            Err(Denial::NotAllowed)
        }
    }

    /// The finding about an item that is denied, with the rule and a remedy (C23).
    pub fn finding(&self, item: &ItemRef, gvk: &Gvk, manifest: &dyn Manifest) -> Option<Finding> {
        let denial = self.judge(gvk, manifest).err()?;
        let message = format!("{gvk} is denied by {denial}");
        Some(item.error(Reason::GVKDenied, &FieldPath::of(["kind"]), message, denial.remedy(gvk)))
    }
}

/// The kind and the target in an entry of `permit`.
fn split_permit(text: &str) -> (&str, Option<&str>) {
    text.split_once(" in ").map_or((text, None), |(kind, target)| (kind, Some(target)))
}

/// Fails for the first entry of `permit` whose target is wrong.
pub(crate) fn refuse_target(
    permit: &[impl AsRef<str>],
    is_wrong: impl Fn(&str) -> bool,
    problem: &'static str,
) -> Result<(), PolicyError> {
    let wrong =
        permit.iter().map(AsRef::as_ref).enumerate().find(|(_, text)| split_permit(text).1.is_some_and(&is_wrong));
    wrong.map_or(Ok(()), |(index, text)| Err(PolicyError { list: "permit", index, entry: excerpt(text), problem }))
}

impl Denial {
    /// What to do about it.
    pub fn remedy(&self, gvk: &Gvk) -> String {
        match self {
            Self::Deny(_) => "remove the item".to_owned(),
            Self::Builtin(BuiltinDeny { instead: Some(instead), .. }) => (*instead).to_owned(),
            Self::Builtin(_) => {
                format!(
                    "remove the item, or ask the operator's administrator to add {:?} to policy.permit",
                    Entry::of(gvk).to_string()
                )
            }
            Self::NotAllowed => {
                format!(
                    "remove the item, or ask the operator's administrator to add {:?} to policy.allow",
                    Entry::of(gvk).to_string()
                )
            }
        }
    }
}

/// Continues the text "is denied by ".
impl fmt::Display for Denial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Deny(entry) => write!(f, "the entry {:?} of policy.deny", entry.to_string()),
            Self::Builtin(rule) => write!(f, "a built-in rule: {}", rule.reason),
            Self::NotAllowed => f.write_str("policy.allow, which does not contain it"),
        }
    }
}

#[cfg(test)]
mod tests;
