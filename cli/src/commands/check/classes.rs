//! Checks that no stored class lets tenants change its guardrails (class.md C19). The controller still applies such a class.

use std::collections::BTreeSet;

use anyhow::Result;
use nsclass_shared::text::first_few;

use crate::{
    checks::{
        Subject,
        failure::{Failure, message_of},
        report::Outcome,
    },
    preview::{items::items_of, reader::Reader},
};

impl Subject<'_> {
    pub(super) async fn guardrails_read_guarded_keys(&self) -> Result<Outcome> {
        // Another check reports an invalid configuration.
        let reader = Reader::new(self.client.clone());
        let (settings, classes) = match tokio::try_join!(self.valid_settings(), reader.classes()) {
            Ok(read) => read,
            Err(error) => {
                return Ok(Outcome::Skipped(format!("the guardrails are not checked: {}", message_of(&error))));
            }
        };

        let mut open_classes = BTreeSet::new();
        let mut keys = BTreeSet::new();
        for (name, class) in &classes {
            for item in items_of(name, class) {
                for key in item.keys_of_tenants(&settings.guarded).filter_map(|(_, variable)| variable.key()) {
                    open_classes.insert(name);
                    keys.insert(key.to_owned());
                }
            }
        }
        if keys.is_empty() {
            return Ok(Outcome::Passed("no guardrail reads a key that tenants can set".to_owned()));
        }
        Err(Failure::error(
            format!("tenants can change the guardrails of NamespaceClass {}", first_few(open_classes, ", ")),
            format!("add these keys to the chart value policy.guardedKeys: {}", Vec::from_iter(keys).join(", ")),
        ))
    }
}
