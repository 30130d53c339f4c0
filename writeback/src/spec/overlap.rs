//! Prevents two targets from using overlapping folders (folders.md F53).

use jiff::Timestamp;

use super::{
    fault::{Fault, Reason},
    path,
};

/// The folder that a target uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Claim {
    /// The target, as `namespace/name`.
    pub target: String,
    /// When the target was created.
    pub since: Timestamp,
    /// The repository, from [`RepositoryUrl::repository`](super::url::RepositoryUrl::repository).
    pub repository: String,
    /// The branch.
    pub branch: String,
    /// The path of the folder.
    pub path: String,
}

impl Claim {
    /// Whether the two folders overlap.
    fn overlaps(&self, other: &Self) -> bool {
        self.repository == other.repository && self.branch == other.branch && path::overlap(&self.path, &other.path)
    }

    /// Whether this target has priority: the older one, or the first by name if both were created in the same second.
    fn precedes(&self, other: &Self) -> bool {
        (self.since, &self.target) < (other.since, &other.target)
    }
}

/// Returns the fault of each claim, in the same order. A claim that overlaps with an accepted older one is refused. A
/// refused claim does not block others.
pub(crate) fn conflicts(claims: &[Claim]) -> Vec<Option<Fault>> {
    let mut order: Vec<usize> = (0..claims.len()).collect();
    order.sort_by(|a, b| {
        if claims[*a].precedes(&claims[*b]) { std::cmp::Ordering::Less } else { std::cmp::Ordering::Greater }
    });
    let mut faults = vec![None; claims.len()];
    let mut accepted: Vec<usize> = Vec::new();
    for index in order {
        match accepted.iter().find(|earlier| claims[**earlier].overlaps(&claims[index])) {
            Some(earlier) => faults[index] = Some(fault(&claims[*earlier])),
            None => accepted.push(index),
        }
    }
    faults
}

fn fault(earlier: &Claim) -> Fault {
    Fault::new(
        Reason::TargetConflict,
        "spec.path",
        format!("overlaps with folder {} of this branch, which GitTarget {} uses", earlier.path, earlier.target),
        "choose another folder, or delete one of the two targets",
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn claim(target: &str, since: i64, branch: &str, path: &str) -> Claim {
        Claim {
            target: target.to_owned(),
            since: Timestamp::from_second(since).unwrap(),
            repository: "example.com/apps".to_owned(),
            branch: branch.to_owned(),
            path: path.to_owned(),
        }
    }

    #[test]
    fn f53_the_newer_of_two_overlapping_targets_is_refused() {
        let claims = [
            claim("b/late", 5, "main", "apps/web"),
            claim("a/early", 1, "main", "apps"),
            claim("c/beside", 9, "main", "infra"),
            claim("d/other-branch", 9, "next", "apps"),
        ];
        let faults = conflicts(&claims);
        insta::assert_snapshot!(faults[0].clone().unwrap(), @"spec.path: overlaps with folder apps of this branch, which GitTarget a/early uses; choose another folder, or delete one of the two targets");
        assert_eq!(faults[1..], [None, None, None]);
    }

    proptest! {
        #[test]
        fn f53_accepted_targets_never_overlap_and_refused_ones_overlap_with_an_older_one(
            made in proptest::collection::vec((0_i64..5, "[ab](/[ab]){0,2}|\\."), 0..8)
        ) {
            let claims: Vec<Claim> =
                made.iter().enumerate().map(|(i, (since, path))| claim(&format!("n/{i}"), *since, "main", path)).collect();
            let faults = conflicts(&claims);
            for (index, claim) in claims.iter().enumerate() {
                let in_the_way = claims.iter().enumerate().any(|(other, earlier)| {
                    other != index && faults[other].is_none() && earlier.overlaps(claim) && earlier.precedes(claim)
                });
                prop_assert_eq!(in_the_way, faults[index].is_some());
            }
        }
    }
}
