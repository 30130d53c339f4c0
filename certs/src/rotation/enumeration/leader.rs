//! A leader in the model: what it has read so far, and the write that it sent.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};

use super::world::{Age, Ca, World};
use crate::{
    authority::AuthorityInfo,
    fingerprint::Fingerprint,
    rotation::{LeafInfo, Material, Policy, Published, Served, Step, plan},
};

const NOW: Timestamp = Timestamp::constant(1_800_000_000, 0);
const POLICY: Policy = Policy {
    authority: SignedDuration::from_secs(900),
    serving: SignedDuration::from_secs(300),
    settle: SignedDuration::from_secs(10),
};

/// The requirements on the caller of the plan. Each can be switched off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Rules {
    /// Read the configuration before the pair, and the pair before the CAs. If false, read them in reverse order.
    pub(super) order: bool,
    /// A write fails if its object has changed since it was read.
    pub(super) guards: bool,
    /// A change counts as settled only when it is in use everywhere.
    pub(super) settle: bool,
}

/// The configuration as it was read: the CAs that it trusts, and whether the bundle had settled.
type SeenBundle = (Option<u8>, bool);

/// A leader, or the delayed write of a former leader.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Leader {
    bundle: Option<SeenBundle>,
    pair: Option<u8>,
    ca: Option<Ca>,
    write: Option<Write>,
}

/// A write that was sent and has not arrived yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Write {
    Ca(Ca),
    Bundle(u8),
    Issue(u8),
}

/// An object that the leader reads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Object {
    Bundle,
    Pair,
    Ca,
}

impl Object {
    const ORDER: [Self; 3] = [Self::Bundle, Self::Pair, Self::Ca];

    fn is_read_by(self, leader: &Leader) -> bool {
        match self {
            Self::Bundle => leader.bundle.is_some(),
            Self::Pair => leader.pair.is_some(),
            Self::Ca => leader.ca.is_some(),
        }
    }
}

impl Leader {
    pub(super) const IDLE: Self = Self { bundle: None, pair: None, ca: None, write: None };

    /// Runs one step of this leader: it reads an object, decides, or its write arrives. Returns `None` if it only
    /// waits.
    pub(super) fn step(mut self, world: &World, rules: Rules) -> Option<(Self, World)> {
        if let Some(write) = self.write {
            return Some((Self::IDLE, self.arrive(write, *world, rules)));
        }
        let mut order = Object::ORDER;
        if !rules.order {
            order.reverse();
        }
        match order.into_iter().find(|object| !object.is_read_by(&self)) {
            Some(Object::Bundle) => {
                let is_settled = !rules.settle || world.in_force == world.published;
                self.bundle = Some((world.published, is_settled));
            }
            Some(Object::Pair) => self.pair = Some(world.serial),
            Some(Object::Ca) => self.ca = Some(world.ca),
            None => self.write = Some(self.decide(world, rules)?),
        }
        Some((self, *world))
    }

    /// The write for the next step of the plan, or `None` if the plan waits.
    fn decide(&self, world: &World, rules: Rules) -> Option<Write> {
        let (bundle, is_settled) = self.bundle?;
        let serial = self.pair?;
        let ca = self.ca?;
        let material = Material {
            current: authority(ca.current, world),
            next: authority(ca.next, world),
            leaf: leaf(serial, ca, world, rules),
        };
        let since = if is_settled { NOW - POLICY.settle } else { NOW };
        // A configuration that does not exist yet trusts no CA. It is created with its first bundle.
        let bundles = [Published { authorities: members(bundle.unwrap_or_default()), since }];
        let served = world.replicas.iter().filter(|serial| **serial != 0).map(|serial| Some(id(*serial))).collect();
        match plan(NOW, &POLICY, &material, &bundles, &Served::Replicas(served)) {
            Step::MakeAuthority => Some(Write::Ca(Ca { current: 1, next: 0 })),
            Step::MakeNext => Some(Write::Ca(Ca { next: ca.current + 1, ..ca })),
            Step::Promote => Some(Write::Ca(Ca { current: ca.next, next: 0 })),
            Step::Publish(authorities) => Some(Write::Bundle(mask(&authorities))),
            Step::Issue(by) => Some(Write::Issue(by.0[0])),
            Step::Wait { .. } => None,
        }
    }

    fn arrive(&self, write: Write, mut world: World, rules: Rules) -> World {
        let is_fresh = match write {
            // The first CA is only created, never replaced.
            Write::Ca(_) if self.ca == Some(Ca::default()) => world.ca == Ca::default(),
            Write::Ca(_) => !rules.guards || self.ca == Some(world.ca),
            Write::Bundle(_) => !rules.guards || self.bundle.is_some_and(|(seen, _)| seen == world.published),
            Write::Issue(_) => !rules.guards || self.pair == Some(world.serial),
        };
        if is_fresh {
            match write {
                Write::Ca(ca) => world.ca = ca,
                Write::Bundle(bundle) => world.published = Some(bundle),
                Write::Issue(by) => world.issue(by),
            }
        }
        world
    }
}

fn id(number: u8) -> Fingerprint {
    Fingerprint([number; 32])
}

fn members(mask: u8) -> BTreeSet<Fingerprint> {
    (1..8).filter(|number| mask & (1 << number) != 0).map(id).collect()
}

fn mask(members: &BTreeSet<Fingerprint>) -> u8 {
    members.iter().fold(0, |mask, id| mask | (1 << id.0[0]))
}

fn ago(seconds: i64) -> Timestamp {
    NOW - SignedDuration::from_secs(seconds)
}

fn authority(number: u8, world: &World) -> Option<AuthorityInfo> {
    let issued = match world.ages.get(usize::from(number.checked_sub(1)?))? {
        Age::Fresh => ago(100),
        Age::Aging => ago(700),
        Age::Expired => ago(1000),
    };
    Some(AuthorityInfo { id: id(number), issued, not_after: issued + POLICY.authority })
}

fn leaf(serial: u8, ca: Ca, world: &World, rules: Rules) -> Option<LeafInfo> {
    let by = world.issuer(serial)?;
    // For older pairs, assume the age that allows the most steps.
    let is_last = serial == world.serial;
    let issued = match () {
        () if is_last && world.is_leaf_aging => ago(250),
        () if !is_last || world.old_pairs == 0 || !rules.settle => ago(20),
        () => ago(1),
    };
    let until = authority(by, world).map_or(NOW, |authority| authority.not_after);
    Some(LeafInfo {
        id: id(serial),
        authority: [ca.current, ca.next].contains(&by).then(|| id(by)),
        issued,
        not_after: (issued + POLICY.serving).min(until),
        fits: true,
    })
}
