//! Finds the mistyped `count/` keys of quotas (class.md C132). The API server accepts any name there, and then limits
//! nothing.

use std::collections::BTreeSet;

use crate::{
    class::{
        finding::{Finding, Reason},
        parse::CompiledItem,
        path::FieldPath,
    },
    text::nearest,
};

/// The keys that nearly spell a served resource.
pub(in crate::class) fn check(item: &CompiledItem<'_>, served: &BTreeSet<String>) -> Vec<Finding> {
    let mut errors = Vec::new();
    for resource in counted_resources(item) {
        if let Some(meant) = meant_by(&resource, served) {
            let path = FieldPath::of(["spec", "hard", &format!("count/{resource}")]);
            let message = "limits nothing, because the cluster serves no such resource";
            let remedy = format!("did you mean count/{meant}?");
            errors.push(item.item_ref().error(Reason::InvalidManifest, &path, message, remedy));
        }
    }
    errors
}

/// The names after `count/` in a quota.
pub fn counted_resources(item: &CompiledItem<'_>) -> BTreeSet<String> {
    if !item.gvk().group_kind().is("", "ResourceQuota") {
        return BTreeSet::new();
    }
    let quota = item.manifest().to_value();
    let limits = quota["spec"]["hard"].as_object().into_iter().flatten();
    limits.filter_map(|(key, _)| key.strip_prefix("count/")).map(str::to_owned).collect()
}

/// The served resource that a name nearly spells. `None` if the name is right, or can be that of a CRD to come.
fn meant_by<'s>(written: &str, served: &'s BTreeSet<String>) -> Option<&'s str> {
    // Different CRDs have similar names, so only a slip of the finger counts there.
    const MOST_WRONG_LETTERS: usize = 2;

    if served.contains(written) {
        return None;
    }
    let mut names = served.iter().map(String::as_str);
    // The group of a CRD has a dot.
    let can_be_custom = written.matches('.').count() > 1;
    if can_be_custom {
        // The plural of "policy" differs from it in three letters.
        let stem = |name: &str| name.to_lowercase().replace("ies.", "y.");
        let distance = |name: &&str| strsim::osa_distance(&stem(written), &stem(name));
        names.filter(|name| distance(name) <= MOST_WRONG_LETTERS).min_by_key(distance)
    } else {
        let meant = nearest(plural(written), names.clone().map(plural))?;
        names.find(|name| plural(name) == meant)
    }
}

fn plural(resource: &str) -> &str {
    resource.split_once('.').map_or(resource, |(plural, _)| plural)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c132_a_counted_resource_is_mistyped_if_it_nearly_spells_a_served_one() {
        let served =
            ["secrets", "jobs.batch", "httproutes.example.com", "policies.example.com"].map(str::to_owned).into();
        for (written, meant) in [
            ("secrets", None),
            ("secret", Some("secrets")),
            ("secrets.v1", Some("secrets")),
            ("jobs", Some("jobs.batch")),
            ("job.batch", Some("jobs.batch")),
            ("HTTPRoute.example.com", Some("httproutes.example.com")),
            ("httproutes.exmaple.com", Some("httproutes.example.com")),
            ("policy.example.com", Some("policies.example.com")),
            ("grpcroutes.example.com", None),
            ("jobs.batch.example.com", None),
        ] {
            assert_eq!(meant_by(written, &served), meant, "{written}");
        }
    }
}
