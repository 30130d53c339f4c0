//! Notices that the API server keeps refusing a watch without which the leader can do nothing (scope.md S45).

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use kube::Client;
use nsclass_runtime::noting_answers;
use nsclass_shared::{lease::RefusedWatch, mutex::lock};

/// So many refusals in a row take a few seconds. A single one can come from an API server that is starting.
const LASTING: u32 = 4;

/// For each resource, the last refusal and how many have come since the last accepted watch. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Refusals(Arc<Mutex<BTreeMap<&'static str, (u16, u32)>>>);

impl Refusals {
    /// A client for the watch of this resource.
    pub(crate) fn client_for(&self, resource: &'static str, client: &Client) -> Client {
        let refusals = self.clone();
        noting_answers(client.clone(), move |is_watch, code| refusals.note(resource, is_watch, code))
    }

    fn note(&self, resource: &'static str, is_watch: bool, code: u16) {
        let mut refusals = lock(&self.0);
        match code {
            401 | 403 => {
                let earlier = refusals.get(resource).map_or(0, |(_, count)| *count);
                refusals.insert(resource, (code, earlier.saturating_add(1)));
            }
            200 if is_watch => {
                refusals.remove(resource);
            }
            _ => {}
        }
    }

    /// What `holder` says on its Lease.
    pub(super) fn lasting(&self, holder: &str) -> Option<RefusedWatch> {
        let refusals = lock(&self.0);
        let (resource, (code, _)) = refusals.iter().find(|(_, (_, count))| *count >= LASTING)?;
        Some(RefusedWatch::new(holder, resource, *code))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn s45_refusals_count_until_a_watch_of_that_resource_is_accepted() {
        let refusals = Refusals::default();
        for code in [403, 403, 500, 403] {
            refusals.note("namespaces", true, code);
        }
        assert_eq!(refusals.lasting("a"), None);

        refusals.note("namespaces", false, 401);
        refusals.note("namespaces", false, 200);
        refusals.note("namespaceclasses", true, 200);
        assert_eq!(refusals.lasting("a"), Some(RefusedWatch::new("a", "namespaces", 401)));

        refusals.note("namespaces", true, 200);
        assert_eq!(refusals.lasting("a"), None);
    }
}
