//! Checks that all instances have the same `policy`, because the webhook of each judges every class (scope.md S35).

use std::collections::BTreeSet;

use anyhow::Result;
use nsclass_shared::config::{Config, PolicyConfig};

use crate::{
    checks::{
        Subject,
        failure::{Failure, message_of},
        report::Outcome,
    },
    escape::one_line,
    installation::Installation,
};

impl Subject<'_> {
    /// `None` if there is no other instance.
    pub(super) async fn instances_agree(&self, own: &Config) -> Option<Result<Outcome>> {
        let others = match self.other_configurations().await {
            Ok(others) if others.is_empty() => return None,
            Ok(others) => others,
            Err(error) => {
                return Some(Ok(Outcome::Skipped(format!("other instances are not checked: {}", message_of(&error)))));
            }
        };
        let differences: Vec<String> = others.iter().flat_map(|other| differences(own, other)).collect();
        Some(if differences.is_empty() {
            Ok(Outcome::Passed("all instances have the same policy".to_owned()))
        } else {
            Err(Failure::error(
                format!(
                    "instances differ, so one can refuse the classes of another: {}",
                    one_line(&differences.join("; "))
                ),
                "set the same values under policy in each release, and run helm upgrade",
            ))
        })
    }

    async fn other_configurations(&self) -> Result<Vec<Config>> {
        let mut others = Vec::new();
        for installation in Installation::all(&self.client).await? {
            if installation != *self.installation {
                others.extend(installation.configuration(&self.client).await?.map(|(config, _)| config));
            }
        }
        Ok(others)
    }
}

fn differences(one: &Config, other: &Config) -> Vec<String> {
    let mut found = Vec::new();
    for (has, lacks) in [(one, other), (other, one)] {
        for (key, entry) in entries(&has.policy).difference(&entries(&lacks.policy)) {
            found.push(format!("policy.{key} has {entry} in {}, and not in {}", has.instance, lacks.instance));
        }
    }
    found
}

fn entries(PolicyConfig { allow, deny, permit, guarded_keys }: &PolicyConfig) -> BTreeSet<(&'static str, &String)> {
    let lists = [("allow", allow), ("deny", deny), ("permit", permit), ("guardedKeys", guarded_keys)];
    lists.into_iter().flat_map(|(key, list)| list.iter().map(move |entry| (key, entry))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn s35_each_entry_that_only_one_instance_has_is_named_whatever_the_order() {
        let one = Config::parse("policy: { guardedKeys: [a, b, c] }").unwrap();
        let other = Config::parse("{ instance: blue, policy: { guardedKeys: [b, a], deny: [v1/Secret] } }").unwrap();
        assert_eq!(
            differences(&one, &other),
            [
                "policy.guardedKeys has c in default, and not in blue",
                "policy.deny has v1/Secret in blue, and not in default"
            ]
        );
    }
}
