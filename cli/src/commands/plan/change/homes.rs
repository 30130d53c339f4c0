//! What a change does to homes: the keys that they pass on, and their limits (class.md C113).

use std::collections::{BTreeMap, HashMap};

use kube::ResourceExt;
use nsclass_reconcile::claims::{Home, Usage, is_home};
use nsclass_shared::{names::HOME_LABEL, scope::WatchedNamespace, suspension::is_suspended};

use crate::preview::classes::Classes;

/// Adds the claimed namespaces that get other keys from the `changed` homes.
pub(crate) fn pass_keys_on(
    namespaces: &[WatchedNamespace],
    changed: &mut HashMap<String, WatchedNamespace>,
    classes: &Classes<'_>,
) {
    let after = |namespace: &WatchedNamespace| changed.get(&namespace.name_any()).unwrap_or(namespace).clone();
    let after: Vec<WatchedNamespace> = namespaces.iter().map(after).collect();
    // A former home passes on withdrawals.
    for mut home in
        homes(&after, |namespace| changed.contains_key(&namespace.name_any()) && !is_suspended(namespace.annotations()))
    {
        home.pass_keys_on(classes.rules());
        changed.extend(home.members);
    }
}

/// A sentence for each limit that is exceeded after the change in another way than before.
pub(crate) fn notes(
    before: (&[WatchedNamespace], &Classes<'_>),
    after: (&[WatchedNamespace], &Classes<'_>),
) -> Vec<String> {
    let before = exceeded(before.0, before.1);
    exceeded(after.0, after.1).into_iter().filter(|note| !before.contains(note)).collect()
}

fn homes(namespaces: &[WatchedNamespace], is_wanted: impl Fn(&WatchedNamespace) -> bool) -> Vec<Home> {
    let home = |namespace: &WatchedNamespace| Home {
        name: namespace.name_any(),
        namespace: Some(namespace.clone()),
        ..Home::default()
    };
    let mut homes: BTreeMap<_, _> = namespaces
        .iter()
        .filter(|namespace| is_wanted(namespace))
        .map(|namespace| (namespace.name_any(), home(namespace)))
        .collect();
    for namespace in namespaces {
        let home = namespace.labels().get(HOME_LABEL).and_then(|name| homes.get_mut(name));
        if let Some(home) = home.filter(|home| home.name != namespace.name_any()) {
            home.members.insert(namespace.name_any(), namespace.clone());
        }
    }
    homes.into_values().collect()
}

fn exceeded(namespaces: &[WatchedNamespace], classes: &Classes<'_>) -> Vec<String> {
    let notes = |mut home: Home| {
        home.pass_keys_on(classes.rules());
        let usage = Usage::of(&home, classes.rules());
        let all = usage.over_budget().into_iter().chain(usage.over_count()).chain(usage.unknown());
        // A plan does not read the claims.
        all.map(|what| what.replace(" (no claim)", ""))
            .map(|what| format!("the home {} would be over its limit: {what}", home.name))
            .collect::<Vec<_>>()
    };
    homes(namespaces, is_home).into_iter().flat_map(notes).collect()
}
