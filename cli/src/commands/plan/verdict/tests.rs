use std::mem::{Discriminant, discriminant};

use proptest::{prelude::*, sample::select, sample::subsequence};

use super::*;

fn any_values() -> impl Strategy<Value = Vec<FailOn>> {
    subsequence(FailOn::value_variants(), 0..=3)
}

fn any_entry() -> impl Strategy<Value = Entry> {
    let found = [Found::BlockedItem, Found::Cut, Found::CutInFiles, Found::Other, Found::PossibleLoss].map(Kind::Found);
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
    ) {
        let verdict = decide(&entries, &wanted);

        prop_assert_eq!(outcomes_and_exit_code(&verdict), outcomes_and_exit_code(&decide(&shuffled, &wanted)));
    }

    #[test]
    fn c142_the_command_succeeds_exactly_if_each_value_has_passed((entries, _) in any_two_orders(), wanted in any_values()) {
        let verdict = decide(&entries, &wanted);

        let have_all_passed = verdict.results.iter().all(|result| matches!(result.outcome, Outcome::Passed));
        prop_assert_eq!(verdict.failure.is_none(), have_all_passed);
    }
}

#[test]
fn c134_a_cut_outranks_a_gap_only_from_files() {
    for (cut, exit_code) in [(Found::Cut, 2), (Found::CutInFiles, 3)] {
        let network = [FailOn::Network];
        let entries =
            [Entry::not_checked(&network, "a gap".to_owned()), Entry::found(cut, &network, "a cut".to_owned())];

        let verdict = decide(&entries, &network);

        assert_eq!(verdict.failure.unwrap().exit_code, exit_code);
    }
}
