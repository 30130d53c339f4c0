//! All laws, and how often the premise of each has held. A law whose premise never holds checks nothing.

use std::{cell::RefCell, fmt::Display};

use crate::World;

macro_rules! laws {
    ($($suite:ident { $($name:ident: $text:literal,)* })*) => {
        /// The histories that try a group of laws.
        #[derive(Clone, Copy, PartialEq, Eq)]
        pub enum Suite { $($suite,)* }
        #[derive(Clone, Copy)]
        pub enum Law { $($($name,)*)* }
        const LAWS: &[(Suite, &str)] = &[$($((Suite::$suite, $text),)*)*];
    };
}

laws! {
    AllFeatures {
        Stopped: "nothing changes while suspended or out of scope (C08, C39)",
        SuspendedObjects: "the objects of a suspended class stay as they are (C39)",
        AnnouncedTime: "no namespace goes before the time that was announced, under any leader (C47)",
        OnlyNamedSubjects: "a role is only for those named, or the binding says why not (C50)",
        NamedSubjectsStay: "a subject that stays named keeps a role binding (C50)",
        ExceptionUntouched: "an exception is not created, changed or deleted (C77)",
        ExceptionUnlocked: "an exception is unlocked (C77)",
        ExceptionTakenBack: "when an exception ends, the object is taken back, and a dropped grant goes if it had an end (C77)",
        DroppedGrantEnds: "a grant that its class has dropped goes with its timed exception, also without a class (C77)",
        ExceptionConfirmed: "only the API server can end an exception (C53, C77)",
        BrokenClassGivesGuardrails: "a broken class gives only guardrails (C61)",
        NoTakeover: "what others made is not taken over (C33, C56)",
        SubjectsFollowList: "subjects follow their list at once (C76)",
        GrantGoesWithKey: "a grant goes with its key or element (C50, C69)",
        GrantFollowsKey: "a grant follows its guarded key at once (C50)",
        ReadyIsWhole: "a ready namespace has one whole revision (C70)",
        NothingLeftElsewhere: "an object elsewhere goes with its namespace (C42)",
        ClassTakesEffect: "a class takes effect as soon as it can (C02)",
        ReadyClass: "a ready class is in all its namespaces (C75)",
        NewNamespaceIsGuarded: "a new namespace gets guardrails, also if its class is broken or lacks a revision (C61, C71)",
        SelectedGetsClass: "a selected namespace gets a class (C66)",
        NoClassNoObjects: "a namespace without a class has nothing (C01)",
        EditArrives: "only a halted rollout keeps an edit back (C05, C72)",
        FailureIsReported: "what cannot be applied is reported (C37)",
        HasItsClass: "it has what its class says (C05)",
        DeletesOnlyItsOwn: "it deletes only what it manages (C40)",
        WaitingLosesNothing: "a namespace that waits has lost nothing (C47)",
        LeavingIsDelayed: "leaving a class is delayed (C01, C03)",
        BrokenClassTakesNothing: "a missing or broken class takes nothing away (C02, C61)",
        OrphansStay: "orphans and sources stay (C51)",
        DeselectionEndsAccess: "a namespace that a selector lets go keeps no grants and copies (C51)",
        TypoReplacesNothing: "what is not understood replaces nothing (C36)",
        UnknownKind: "an unknown kind lets only grants and the copies of another source go (C36, C64)",
        RenameTakesNothing: "a renamed class with a selector takes nothing away (C66)",
        RemovalConfirmed: "only the API server can justify a removal (C53)",
        Pace: "large removals are paced (C47)",
        WholeRevision: "a namespace gets a whole revision (C70)",
        EditAtOnce: "without a rollout, an edit reaches all namespaces at once (C73)",
        NoRevisionInBetween: "a namespace keeps its revision until it gets the last one (C70)",
        HaltReachesNoMore: "a halted rollout reaches no further namespace (C72)",
        Accepted: "a class is accepted if what it includes exists (C61)",
        StoppedClassTakesNoStep: "a suspended or broken class takes no step (C39)",
        LastRevision: "the status names the latest revision (C71)",
        HaltStays: "a rollout stays halted when its namespaces disappear (C72)",
        FailureHalts: "there is no further step while namespaces fail (C72)",
        HistoryDoesNotMatter: "a namespace at rest equals a new one with the same keys (C05)",
        ClaimCount: "no more namespaces are admitted than the count allows (C113)",
        ClaimBudget: "no more namespaces are admitted than the budget allows (C113)",
        OverBudgetIsReported: "a home that is over its budget is reported (C113)",
        ExpiryAfterTtl: "a namespace is deleted only when its ttl is over (C114)",
        ExpiryAsAnnounced: "no namespace is deleted earlier than was announced (C117)",
    }
    Access {
        GivenOrReported: "access is given or reported",
        RemovedSubjectIsGone: "a removed subject is gone",
        TenantsKeepNoAccess: "the keys of tenants keep no access",
        OptionalPartsFollowKeys: "a ready namespace has the optional parts that its keys ask for, and no others (C128)",
        NoFalseAlert: "without a failure there is no alert",
        MistakeKeepsGuardrails: "a mistake removes no guardrail",
        LeftClassGivesNothing: "while a switch waits, the old class gives no new access",
        MistakeGivesNoRole: "a mistake gives no role",
        MistakeTakesOnlyItsRole: "a mistake takes a role only by rule 1",
        RoleChangeLocksNobodyOut: "a valid change of the role locks nobody out",
        BadValueGainsNoSubject: "a role binding that reads a bad value gains no subject",
        GuardrailsComeFirst: "the first grant comes after the guardrails",
    }
    Inputs {
        ValidKeysGiveAll: "valid keys give what the class says",
        BadKeysAreNamed: "the binding names the first bad keys (C37)",
        ValidItemIsApplied: "an item with valid inputs is applied",
        BadValueKeepsGuardrails: "a bad value changes no guardrail",
        FirstGrantsWait: "the first grants wait",
        ListIsFollowed: "a list is followed beside a bad value",
        BadValueGivesNoRole: "a bad value gives no role",
        GrantGoesWithBadKey: "a grant goes when its key becomes bad",
        GrantOutlastsDeclaration: "a grant outlasts its declaration",
        KeptGrantFollowsList: "a kept grant follows its list, or that is reported",
    }
    Teams {
        TeamGivesItsValues: "an input is the own key, or else the value of the team, or else the default (C153)",
        MissingTeamIsNamed: "the binding names a missing team, and records nothing in its place (C154)",
        MissingTeamKeepsGuardrails: "a missing team changes no guardrail",
        MissingTeamKeepsList: "a missing team changes no list of subjects",
        MissingTeamTakesNoRole: "a missing team takes no role away",
        MissingTeamAddsNobody: "nobody joins a role binding that reads a missing team",
        OwnKeyCountsWithoutTeam: "an own key counts while the team is missing",
    }
    Overrides {
        OverrideCounts: "an amount is that of the entry that ends first, or else that of the class (C157, C158)",
        OverrideIsRecorded: "the binding has the overrides that count",
        EndIsReportedOnce: "the end of an override is reported once, and nothing else is",
        BadOverrideIsNamed: "the binding names a bad entry (C159)",
        BadOverrideKeepsObject: "an object with a bad override stays as it is",
        BadOverrideLeavesNoGap: "a missing object with a bad override gets the amounts of the class",
    }
    Rollouts {
        ScopeEndsNoStop: "a paused or halted rollout reaches no further namespace, whatever the scope does",
        StrandedStepWaits: "while all namespaces have left, or the last canary before it has tried an edit, only a promotion ends the step",
        LeaversAreCounted: "the class counts the namespaces that have left the scope",
        FailingCanariesHold: "while too many canaries fail during their step, no other namespace gets the revision without a promotion",
        OldFailureHidesNoNewOne: "a namespace in which a further item begins to fail halts the rollout",
        UntriedEditWaits: "until a canary has applied an edit, no other namespace gets it without a promotion, and the class says so",
        PromotionKeepsPause: "a promotion overrides no pause and no suspension",
        PromotionEndsStep: "a promotion ends one step, or all",
        PromotionEndsWithRollout: "a promotion ends with its rollout",
        RolloutEnds: "with healthy canaries and no new failure, a rollout ends whatever failed before",
    }
    Search {
        EditNeedsProof: "if a class names canaries, others get the edit only after a canary's pause with it, or after an override",
        HealedRolloutFinishes: "when all is healed, the rollout finishes, or its status names a command after which it does",
    }
    SecondEdit {
        SecondEditShipsNoUntriedOne: "whatever becomes of its canaries, no later edit carries a halted one further, and the class says so",
        InheritedWaitEnds: "a promotion, a return to the finished revision and removing canary from the class each end that wait",
    }
    UndoAccount {
        ChangedObjectsAreNamed: "with default inputs, an undo names each item whose object it changes",
        StatedAccessIsTrue: "with default inputs, no subject is said to get or lose a role that does not",
        GainedAccessIsNamed: "with default inputs, an undo names each subject that gets a role",
    }
    Undo {
        UndoneObjectsDoNotWait: "once an undo has finished, no object of the undone edit waits for its turn",
        UndoSkipsUnfinished: "an undo without --to-revision gives no namespace an unfinished revision",
        PauseChangesNoUndo: "a pause or a resume does not change what an undo restores",
        AdoptedKeepsPace: "what an undone revision has adopted keeps the pace",
        TakenBackStaysAway: "an undo without --to-revision restores nothing that was taken back",
        SecondUndoChangesNothing: "a second undo without --to-revision changes nothing",
        UndoSkipsNoEdit: "after an edit of only rollout, namespaceSelector or claims, an undo without --to-revision changes nothing",
        OnlyLastEditStopsUndo: "an undo refuses for these fields only if they are the last edit, and no rollout is going",
        UndoShipsNoOtherEdit: "the undo of an included class offers no promotion of an unfinished edit of the including class",
    }
}

thread_local! {
    /// Each test has its own thread.
    static COUNTS: RefCell<[u64; LAWS.len()]> = const { RefCell::new([0; LAWS.len()]) };
}

impl Law {
    pub(crate) fn text(self) -> &'static str {
        LAWS[self as usize].1
    }

    /// Also counts the premise. A caller passes `true` if it gets here only when the premise holds.
    pub(crate) fn is_broken(self, premise: bool, conclusion: bool) -> bool {
        COUNTS.with_borrow_mut(|counts| counts[self as usize] += u64::from(premise));
        premise && !conclusion
    }

    /// For a namespace or a class.
    #[track_caller]
    pub(crate) fn check(self, world: &World, subject: &str, premise: bool, conclusion: bool) {
        if self.is_broken(premise, conclusion) {
            world.fail(subject, self.text());
        }
    }

    /// For what is not in the journal.
    #[track_caller]
    pub fn assert(self, subject: impl Display, premise: bool, conclusion: bool) {
        assert!(!self.is_broken(premise, conclusion), "{subject} breaks a law: {}", self.text());
    }
}

/// A law with its premise and its conclusion.
pub type Verdict = (Law, bool, bool);

/// How often the premise of each law has held in this test, the rarest first.
pub(crate) fn counts(suite: Suite) -> Vec<(u64, &'static str)> {
    let all = COUNTS.with_borrow(|counts| *counts).into_iter().zip(LAWS);
    let mut counts: Vec<_> = all.filter(|(_, law)| law.0 == suite).map(|(count, law)| (count, law.1)).collect();
    counts.sort_unstable();
    counts
}
