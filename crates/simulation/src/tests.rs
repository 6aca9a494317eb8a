//! Tests of the random streams, the plans and the model. They start no cluster.

use crate::chance::{self, random, scoped};
use crate::fixed_seeds::FIXED_SEEDS;
use crate::model::Person;
use crate::model::password_links::{LinkFacts, PasswordLinks};
use crate::model::second_factor::facts::{Answer, Code, Enrolment, Fact, GivenCode, Login};
use crate::model::second_factor::{SecondFactor, totp};
use crate::plan::areas::AREAS;
use crate::plan::features::Feature;
use crate::plan::{AdminOp, Fault, FileOp, IrcOp, Nuisance, Plan, PushOp, UserOp};
use crate::selection::Selection;
use crate::stream::{Mix, Stream};
use crate::trace::injected;
use futures::FutureExt;
use libtest_mimic::Trial;
use std::collections::BTreeSet;
use std::fmt::Debug;

pub(crate) fn all() -> Vec<Trial> {
    macro_rules! trials {
        ($($test:ident,)*) => {
            vec![$(Trial::test(concat!("core_unit_", stringify!($test)), || {
                $test();
                Ok(())
            }),)*]
        };
    }
    trials![
        a_new_operation_changes_only_the_picks_that_it_wins,
        picks_follow_their_weights,
        an_operation_does_not_shift_other_streams,
        a_feature_leaves_the_rest_of_the_plan_unchanged,
        every_operation_and_feature_meets_every_fault,
        fixed_seeds_require_every_area_feature_and_fault,
        the_printed_command_repeats_the_plan,
        the_model_rejects_invalid_password_links,
        the_model_computes_the_codes_of_rfc_6238,
        the_model_rejects_wrong_answers_to_codes,
    ]
}

fn select(arguments: &str) -> Option<Vec<Selection>> {
    Selection::parse(&Vec::from_iter(arguments.split(' ')))
}

fn a_new_operation_changes_only_the_picks_that_it_wins() {
    for (seed, &new) in (0..200).map(Stream::of_seed).zip(UserOp::ALL.iter().cycle()) {
        let others = Vec::from_iter(UserOp::ALL.iter().copied().filter(|op| *op != new));
        let before = seed.mix("ops", &others, 0.5, UserOp::weight);
        let after = seed.mix("ops", UserOp::ALL, 0.5, UserOp::weight);
        assert!(after.weights().iter().filter(|(op, _)| *op != new).eq(before.weights()));
        for turn in (0..10).map(|turn| seed.named(turn)) {
            assert!([before.pick(turn), Some(new)].contains(&after.pick(turn)));
        }
        assert!([seed.one_of("op", &others), new].contains(&seed.one_of("op", UserOp::ALL)));
    }
}

fn picks_follow_their_weights() {
    let mix = Mix::none().plus('a', 1).plus('b', 3).plus('c', 2).plus('c', 4);
    let picks = Vec::from_iter((0..10_000).filter_map(|seed| mix.pick(Stream::of_seed(seed))));
    for (choice, expected) in [('a', 1000), ('b', 3000), ('c', 6000)] {
        let count = picks.iter().filter(|it| **it == choice).count();
        assert!(count.abs_diff(expected) < 200, "{choice} is picked {count} times");
    }
}

fn an_operation_does_not_shift_other_streams() {
    let values = |seed, has_new_operation| {
        chance::begin(seed);
        let operation = |name| scoped(name, async { random::<u64>() });
        let task = scoped("task", async {
            let first = operation("old").await;
            if has_new_operation {
                operation("new").await;
            }
            [first, operation("old").await, random()]
        });
        task.now_or_never().unwrap()
    };
    assert_eq!(values(1, false), values(1, true));
    assert_eq!(BTreeSet::from_iter([values(1, false), values(2, false)].concat()).len(), 6);
}

fn a_feature_leaves_the_rest_of_the_plan_unchanged() {
    let before = select("1 100 --features push").unwrap();
    let after = select("1 100 --features irc,push").unwrap();
    let rest = |it: &Selection| format!("{:?}", Plan { irc_ops: Mix::none(), ..it.plan() });
    before.iter().zip(&after).for_each(|(before, after)| assert_eq!(rest(before), rest(after)));
}

/// Each seed chooses its area and features. The rarest pairs are expected in about 15 of these seeds.
fn every_operation_and_feature_meets_every_fault() {
    let plans = Vec::from_iter(select("1 10000").unwrap().iter().map(Selection::plan));
    for fault in Fault::ALL {
        assert_meets_everything(fault, plans.iter().filter(|it| it.faults.has(*fault)).collect());
    }
    for fault in Nuisance::ALL {
        assert_meets_everything(
            fault,
            plans.iter().filter(|it| it.nuisances.contains(fault)).collect(),
        );
    }
}

fn assert_meets_everything(fault: impl Debug, plans: Vec<&Plan>) {
    let meets = |what: &dyn Debug, has: &dyn Fn(&Plan) -> bool| {
        assert!(plans.iter().any(|plan| has(plan)), "{fault:?} never meets {what:?}");
    };
    UserOp::ALL.iter().for_each(|op| meets(op, &|plan| plan.user_ops.has(*op)));
    AdminOp::ALL.iter().for_each(|op| meets(op, &|plan| plan.admin_ops.has(*op)));
    FileOp::ALL.iter().for_each(|op| meets(op, &|plan| plan.file_ops.has(*op)));
    IrcOp::ALL.iter().for_each(|op| meets(op, &|plan| plan.irc_ops.has(*op)));
    PushOp::ALL.iter().for_each(|op| meets(op, &|plan| plan.push_ops.has(*op)));
    meets(&"federation with push", &|plan| plan.clusters.get(1).is_some_and(|it| it.has_push));
    meets(&"sharding", &|it| it.clusters[0].capacities.len() > it.clusters[0].copies as usize);
}

fn fixed_seeds_require_every_area_feature_and_fault() {
    for area in AREAS {
        assert!(FIXED_SEEDS.iter().any(|it| it.area == area.name), "{} has no seed", area.name);
    }
    for feature in Feature::ALL {
        let mut core = FIXED_SEEDS.iter().filter(|it| it.name.starts_with("core"));
        assert!(core.any(|it| it.features.contains(feature)), "{feature:?} has no core seed");
    }
    let plans = FIXED_SEEDS.iter().map(|fixed| Selection::fixed(fixed).plan());
    let required = BTreeSet::from_iter(plans.flat_map(|plan| plan.required_events));
    for event in Fault::ALL.iter().map(injected).chain(Nuisance::ALL.iter().map(injected)) {
        assert!(required.contains(&event), "no fixed seed requires {event}");
    }
}

fn the_printed_command_repeats_the_plan() {
    let fixed = FIXED_SEEDS.iter().map(Selection::fixed);
    for original in select("1 100").unwrap().into_iter().chain(fixed) {
        let repeated = &select(&original.to_string()).unwrap()[0];
        assert_eq!(format!("{:?}", original.plan()), format!("{:?}", repeated.plan()));
    }
    for invalid in ["1", "2 1", "1 1 --area", "1 1 --area moon", "1 1 --features push,moon"] {
        assert!(select(invalid).is_none(), "{invalid} is accepted");
    }
}

fn the_model_rejects_invalid_password_links() {
    let owner = Person(1);
    let issue = |code| LinkFacts { issued: vec![(owner, [code; 32], 100)], ..LinkFacts::default() };
    let login = |person, device| LinkFacts {
        used: vec![(person, [1; 32], [device; 16])],
        ..LinkFacts::default()
    };
    let accepts = |entries: &[LinkFacts]| {
        let mut links = PasswordLinks::default();
        [issue(1)].iter().chain(entries).all(|facts| links.append(facts).is_ok())
    };
    assert!(accepts(&[issue(1), login(owner, 1), login(owner, 1)]), "repeated requests");
    assert!(!accepts(&[login(owner, 1), issue(1), login(owner, 2)]), "used twice");
    assert!(!accepts(&[login(Person(2), 1)]), "another user");
    assert!(!accepts(&[issue(2), login(owner, 1)]), "replaced");
    assert!(!accepts(&[LinkFacts { at_ms: 100, ..login(owner, 1) }]), "expired");
    assert!(!accepts(&[LinkFacts { lineage: ([0; 16], 2), ..login(owner, 1) }]), "recovered");
    let reset = LinkFacts { reset: vec![owner], ..LinkFacts::default() };
    assert!(!accepts(&[reset, login(owner, 1)]), "password reset");
}

fn the_model_computes_the_codes_of_rfc_6238() {
    let key = totp::key_from_base32("GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ");
    assert_eq!(&key, b"12345678901234567890");
    let codes = [59, 1_111_111_109, 2_000_000_000].map(|s| totp::code_at_step(&key, s / 30));
    assert_eq!(codes, [287_082, 81_804, 279_037]);
}

fn the_model_rejects_wrong_answers_to_codes() {
    use Answer::{Accepted, CodeDelayed, CodeUsed, WrongCode};
    let key = [7; 20];
    let given = |code| GivenCode { code, at_ms: 10 * totp::STEP_MS };
    let of_step = |step| Code::Totp(totp::code_at_step(&key, step));
    let [used, fresh, late] = [9, 10, 12].map(of_step);
    let recovery = Code::Recovery([1; 32]);
    let login = |id, device, code: Option<Code>, answer| {
        let code = code.map(given);
        let device_key = vec![device];
        Login {
            id: [id; 16],
            device: [device; 16],
            device_key,
            is_signed: false,
            code,
            enrolment: None,
            answer,
        }
    };
    // Each login is a device, its code and the answer.
    let accepts = |logins: &[(u8, Option<Code>, Answer)]| {
        let enrolment = Some(Enrolment { key, recovery_hashes: vec![[1; 32]], code: given(used) });
        let mut facts = vec![Fact::Login(Login { enrolment, ..login(0, 0, Some(used), Accepted) })];
        for (id, &(device, code, answer)) in (1..).zip(logins) {
            facts.push(Fact::Login(login(id, device, code, answer)));
        }
        SecondFactor::default().append(&facts).is_ok()
    };
    assert!(!accepts(&[(1, None, Accepted)]), "the password alone");
    assert!(!accepts(&[(1, Some(late), Accepted)]), "a wrong code");
    assert!(!accepts(&[(1, Some(used), Accepted)]), "the code of the enrolment");
    for (code, refusal) in [(Some(fresh), CodeUsed), (Some(recovery), WrongCode)] {
        assert!(accepts(&[(1, code, Accepted), (2, code, refusal), (1, code, Accepted)]));
        assert!(!accepts(&[(1, code, refusal)]), "a right code is rejected");
        assert!(!accepts(&[(1, code, Accepted), (2, code, Accepted)]), "a replay");
        assert!(!accepts(&[(1, code, Accepted), (1, code, refusal)]), "a retry is rejected");
    }
    let after_guesses = |count, code, answer| {
        let guesses = vec![(1, Some(late), WrongCode); count];
        accepts(&[guesses, vec![(2, Some(code), answer)]].concat())
    };
    assert!(after_guesses(5, fresh, CodeDelayed) && after_guesses(5, recovery, Accepted));
    assert!(!after_guesses(5, fresh, Accepted), "guesses are not limited");
    assert!(!after_guesses(4, fresh, CodeDelayed), "a delay comes too early");
}
