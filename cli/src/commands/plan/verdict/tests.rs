use std::mem::{Discriminant, discriminant};

use proptest::{prelude::*, sample::select, sample::subsequence};

use super::*;

fn any_values() -> impl Strategy<Value = Vec<FailOn>> {
    subsequence(FailOn::value_variants(), 0..=3)
}

fn any_accepted() -> impl Strategy<Value = Vec<Accept>> {
    subsequence(Accept::value_variants(), 0..=3)
}

fn any_entry() -> impl Strategy<Value = Entry> {
    let found =
        [Found::BlockedItem, Found::Cut, Found::CutInFiles, Found::DeletedNamespace, Found::Other, Found::PossibleLoss]
            .map(Kind::Found);
    let gaps = [Gap::Plain, Gap::Quiet, Gap::LeftOut, Gap::Tolerated].map(Kind::NotChecked);
    let kinds = [&found[..], &gaps, &[Kind::Assumed("it is new".to_owned()), Kind::Note]].concat();
    (select(kinds), any_values(), "[a-c]").prop_map(|(kind, checks, words)| Entry { kind, checks, words })
}

/// A list of entries, and the same in another order.
fn any_two_orders() -> impl Strategy<Value = (Vec<Entry>, Vec<Entry>)> {
    prop::collection::vec(any_entry(), 0..8)
        .prop_flat_map(|entries| (Just(entries.clone()), Just(entries).prop_shuffle()))
}

fn outcomes_and_exit_code(verdict: &Verdict) -> (Vec<Discriminant<Outcome>>, Option<u8>) {
    let outcomes = verdict.results.iter().map(|result| discriminant(&result.outcome));
    (outcomes.collect(), verdict.failure.as_ref().map(|failure| failure.exit_code))
}

proptest! {
    #[test]
    fn c142_the_order_of_entries_changes_no_result_and_no_exit_code(
        (entries, shuffled) in any_two_orders(),
        wanted in any_values(),
        accepted in any_accepted(),
    ) {
        let verdict = decide(&entries, &wanted, &accepted);

        prop_assert_eq!(outcomes_and_exit_code(&verdict), outcomes_and_exit_code(&decide(&shuffled, &wanted, &accepted)));
    }

    #[test]
    fn c142_the_command_succeeds_exactly_if_each_value_passes((entries, _) in any_two_orders(), wanted in any_values(), accepted in any_accepted()) {
        let verdict = decide(&entries, &wanted, &accepted);

        let have_all_passed = verdict.results.iter().all(|result| matches!(result.outcome, Outcome::Passed | Outcome::Accepted(_)));
        prop_assert_eq!(verdict.failure.is_none(), have_all_passed);
    }
}

#[test]
fn c134_a_cut_outranks_a_gap_only_from_files() {
    for (cut, exit_code) in [(Found::Cut, 2), (Found::CutInFiles, 3)] {
        let network = [FailOn::Network];
        let entries =
            [Entry::not_checked(&network, "a gap".to_owned()), Entry::found(cut, &network, "a cut".to_owned())];

        let verdict = decide(&entries, &network, &[]);

        assert_eq!(verdict.failure.unwrap().exit_code, exit_code);
    }
}

#[test]
fn c142_only_what_is_named_is_accepted_and_never_a_mistake() {
    struct Case {
        name: &'static str,
        kind: Kind,
        value: FailOn,
        accepted: &'static [Accept],
        passes: bool,
    }
    let all = Accept::value_variants();
    let [other, namespace, cut] = [Found::Other, Found::DeletedNamespace, Found::Cut].map(Kind::Found);
    let cases = [
        Case { name: "a loss", kind: other.clone(), value: FailOn::Losses, accepted: &[Accept::Losses], passes: true },
        Case {
            name: "another value",
            kind: other.clone(),
            value: FailOn::Losses,
            accepted: &[Accept::Removals],
            passes: false,
        },
        Case { name: "a gap", kind: Kind::NotChecked(Gap::Plain), value: FailOn::Network, accepted: all, passes: true },
        Case { name: "blocked", kind: other, value: FailOn::Blocked, accepted: all, passes: false },
        Case { name: "a cut as a loss", kind: cut, value: FailOn::Losses, accepted: all, passes: false },
        Case {
            name: "a namespace",
            kind: namespace.clone(),
            value: FailOn::Removals,
            accepted: &[Accept::Removals],
            passes: false,
        },
        Case { name: "a named namespace", kind: namespace, value: FailOn::Removals, accepted: all, passes: true },
    ];
    for Case { name, kind, value, accepted, passes } in cases {
        let entry = Entry { kind, checks: vec![value], words: name.to_owned() };

        let verdict = decide(&[entry], &[value], accepted);

        assert_eq!(verdict.failure.is_none(), passes, "{name}");
        assert_eq!(matches!(&verdict.results[0].outcome, Outcome::Accepted(cause) if cause == name), passes, "{name}");
    }
}
