//! Validates a `GitProvider` by itself.

use super::{
    branch::is_branch,
    fault::{Fault, Reason},
    message::MessageTemplate,
    url::RepositoryUrl,
};
use nsclass_shared::api::GitProviderSpec;

/// Returns all faults. `allow_local` is the setting `writeback.allowLocal`.
pub fn check(spec: &GitProviderSpec, allow_local: bool) -> Vec<Fault> {
    let url = RepositoryUrl::parse(&spec.url, allow_local).err();
    let branches = spec.branches.iter().enumerate().filter(|(_, branch)| !is_branch(branch)).map(|(index, branch)| {
        let what = format!("{:?} is not a valid branch name", branch.0);
        Fault::new(
            Reason::BranchNotAllowed,
            format!("spec.branches[{index}]"),
            what,
            "use a name like main or team/prod",
        )
    });
    let message = spec.commit.message.as_deref().and_then(|text| MessageTemplate::parse(text).err());
    url.into_iter().chain(branches).chain(message).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::testing::provider;

    #[test]
    fn a05_all_faults_of_a_provider_are_reported_together() {
        let mut provider = provider("pay", "origin");
        assert_eq!(check(&provider.spec, false), []);
        provider.spec.url = "https://me:secret@example.com/a".to_owned();
        provider.spec.branches.push(nsclass_shared::api::BranchName("a..b".to_owned()));
        provider.spec.commit.message = Some("{what}".to_owned());
        let fields: Vec<_> = check(&provider.spec, false).into_iter().map(|fault| fault.field).collect();
        assert_eq!(fields, ["spec.url", "spec.branches[1]", "spec.commit.message"]);
    }
}
