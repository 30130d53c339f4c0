//! Decides whether a claim gets a new namespace (class.md C110, C111, C113).

use kube::{ResourceExt, core::ObjectMeta};
use nsclass_shared::{
    api::{Assessment, NamespaceClaim},
    names::{CLAIMS_PREFIX, HOME_LABEL},
    validity::is_dns_label,
};

use super::{
    ClaimReason::{Creating, NameTaken, NotAllowed, Terminating, WriteFailed},
    Home, Rules, Usage, class, home_of, member,
};

/// The new namespace, which `usage` then counts, or why the claim waits. It does not rely on the admission policies.
pub(super) fn admit(
    home: &Home,
    claim: &NamespaceClaim,
    usage: &mut Usage,
    rules: Rules<'_>,
) -> Result<ObjectMeta, Assessment> {
    let name = claim.name_any();
    let class = &claim.spec.class_name;

    let home_namespace = home.namespace.as_ref().filter(|namespace| namespace.metadata.deletion_timestamp.is_none());
    let home_namespace = home_namespace.ok_or_else(|| NotAllowed.because("the home is being deleted"))?;
    if home_of(&name) != Some(&home.name) || !is_dns_label(&name) {
        return Err(NotAllowed
            .because("the name must be HOME--ANYTHING, with at most 63 characters and no dot, and a home has no --"));
    }
    if !usage.limits.contains_key(class) {
        return Err(NotAllowed.because(format!("the home has no label {CLAIMS_PREFIX}{class}; ask an admin to set it")));
    }

    if home.members.contains_key(&name) {
        let stuck = member::finalizers_note(home, &name);
        return Err(Terminating.because(format!(
            "the earlier namespace is still being deleted{stuck}; a new one is created when it is gone"
        )));
    }
    if home.taken.contains(&name) {
        return Err(NameTaken.because(format!(
            "namespace {name} exists without the label {HOME_LABEL}={}; choose another name, or if Argo CD has created it, \
             remove CreateNamespace=true, put the claim into an earlier sync wave, and have the namespace deleted",
            home.name
        )));
    }
    class::check(claim, rules)?;

    let namespace = member::new(home_namespace, claim, rules);
    if let Some(why) = member::why_blocked(home, &namespace, rules) {
        return Err(why);
    }
    if let Some(error) = home.failed.get(&name) {
        return Err(WriteFailed.because(error));
    }
    if home.is_in_doubt {
        return Err(Creating
            .because("a request for another namespace of the home got no answer; waiting until it has timed out"));
    }

    usage.add(home, &namespace, rules)?;
    Ok(namespace.metadata)
}
