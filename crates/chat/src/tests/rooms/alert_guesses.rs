//! Alerts that their sender only counts, or identifies only by a title.

use super::World;
use super::alerts::{paging, report};
use super::push::subscribed;
use super::rules::{BOB, CAROL, OPS};
use crate::limits;
use crate::push::Alert::{self, Firing, Resolved};
use crate::push::UnlistedKind::{self, Counted, Truncated, TruncatedRecovery};
use crate::push::{AlertDetails, AlertReport, Caution, HookCalls, Omitted, Status, Unlisted};
use crate::scripts::{device, seeds};
use rand::Rng;
use std::collections::BTreeSet;

fn unlisted(kind: UnlistedKind, count: u64) -> AlertReport {
    let unlisted = Some(Unlisted { id: 1, count, kind });
    AlertReport { unlisted, ..report(1, &[Firing(1)], Omitted::Unchanged) }
}

fn words(hash: u64) -> AlertDetails {
    AlertDetails { words: Some(hash), ..AlertDetails::default() }
}

fn described(state: fn(u64) -> Alert, details: AlertDetails) -> AlertReport {
    AlertReport { details: vec![details], ..report(1, &[state(1)], Omitted::Unchanged) }
}

impl World {
    /// Posts a report, and returns the number of messages that page Bob, and the caution.
    fn after(&mut self, report: AlertReport) -> (usize, Option<Caution>) {
        let all = [Caution::StillPaging, Caution::Unlisted, Caution::GuessedRecovery];
        let text = self.caution_after(report);
        let caution =
            text.map(|text| all.into_iter().find(|it| text.ends_with(it.text())).unwrap());
        (self.rings(2), caution)
    }

    fn reposts(&self, report: &AlertReport, posted_ms: u64, after_ms: u64) -> bool {
        self.state.may_hide_new_alert(device(99), report, posted_ms, posted_ms + after_ms)
    }
}

#[test]
fn a_copy_with_unlisted_alerts_pages_once_anybody_has_responded() {
    for kind in [Counted, Truncated] {
        for response in ["ack", "take"] {
            let mut world = subscribed().with_pager(&[BOB, CAROL]);
            let report = unlisted(kind, 3);
            world.after(report.clone());
            let posted_ms = world.state.meta().last_at_ms;
            assert!(!world.reposts(&report, posted_ms, 600_000));
            world.say(BOB, OPS, response).unwrap();
            assert!(world.reposts(&report, posted_ms, 1));
            assert_eq!(world.after(report.clone()), (1, None));
            assert!(!world.reposts(&report, posted_ms, 1));
            world.after(described(Resolved, AlertDetails::default()));
            assert_eq!(world.state.open_urgent().count(), 0);
            world.set_pager(HookCalls { urgent: false, ..paging(&[BOB]) });
            assert!(!world.reposts(&report, posted_ms, 600_000));
        }
    }
}

#[test]
fn a_falling_count_neither_starts_nor_ends_a_page() {
    let mut world = subscribed().with_pager(&[BOB, CAROL]);
    world.after(unlisted(Counted, 3));
    world.say(BOB, OPS, "ack").unwrap();
    assert_eq!([4, 4, 3].map(|count| world.after(unlisted(Counted, count))), [(1, None); 3]);
    world.report(2, Status::Accepted);
    world.say(BOB, OPS, "ack").unwrap();
    let caution = world.caution_after(unlisted(Counted, 2)).unwrap();
    assert!(caution.starts_with("@bob @carol\n") && caution.contains("not list"), "{caution}");
    assert_eq!(world.rings(2), 0);

    let now_ms = world.state.meta().last_at_ms;
    assert!(!world.reposts(&unlisted(Counted, 2), now_ms, 1));
    assert!(world.reposts(&unlisted(Counted, 2), now_ms, limits::RECOVERY_COPY_MS));
    let later_ms = now_ms + limits::COUNTED_RECOVERY_MS;
    assert_eq!(
        world.state.plan_alerts(device(99), &unlisted(Counted, 1), later_ms).paging.len(),
        1
    );
}

#[test]
fn a_truncated_group_pages_whenever_it_fires_or_grows() {
    let mut world = subscribed().with_pager(&[BOB]);
    assert_eq!([3, 3, 2].map(|count| world.after(unlisted(Truncated, count)).0), [1, 2, 3]);
    assert_eq!(world.after(unlisted(TruncatedRecovery, 2)), (3, Some(Caution::StillPaging)));
    assert_eq!(world.after(unlisted(TruncatedRecovery, 3)), (4, None));
    let complete = report(1, &[Resolved(2)], Omitted::Unknown);
    assert_eq!(world.after(complete), (4, Some(Caution::StillPaging)));
}

#[test]
fn the_recovery_of_a_counted_group_ends_the_pages_of_its_earlier_states() {
    let mut world = subscribed().with_pager(&[BOB]);
    for count in [1, 2] {
        world.after(AlertReport { details: vec![words(count)], ..unlisted(Counted, count) });
    }
    assert_eq!(world.after(described(Resolved, words(2))), (0, Some(Caution::GuessedRecovery)));
}

#[test]
fn alerts_with_one_title_fire_and_end_by_their_details() {
    seeds(20, |rng| {
        let mut world = subscribed().with_pager(&[BOB]);
        let count = unlisted(Counted, 1).unlisted.filter(|_| rng.random());
        let mut firing = BTreeSet::new();
        for _ in 0..100 {
            let numbers = Some(rng.random_range(0..2));
            let details = AlertDetails { numbers, ..words(rng.random_range(0..3)) };
            let report = if rng.random() && firing.remove(&details) {
                described(Resolved, details)
            } else {
                firing.insert(details);
                AlertReport { unlisted: count, ..described(Firing, details) }
            };
            assert_eq!(world.after(report), (firing.len(), None));
        }
    });
}

#[test]
fn a_recovery_with_other_details_ends_a_page_only_if_it_is_likely_to_match() {
    let on_host = |hash| AlertDetails { has_host: true, ..words(hash) };
    let measured = |number| AlertDetails { numbers: Some(number), ..words(1) };
    let none = AlertDetails::default();
    let guessed = Some(Caution::GuessedRecovery);
    for (firing, recovery, expected) in [
        (vec![words(1)], none, (0, None)),
        (vec![on_host(1)], on_host(9), (0, None)),
        (vec![words(1)], words(9), (0, guessed)),
        (vec![words(1), words(2)], none, (0, guessed)),
        (vec![on_host(1), on_host(2)], on_host(9), (0, guessed)),
        (vec![measured(1), measured(2), words(2)], measured(9), (1, guessed)),
        (vec![words(1), words(2)], words(9), (2, Some(Caution::StillPaging))),
    ] {
        let mut world = subscribed().with_pager(&[BOB]);
        for details in &firing {
            world.after(described(Firing, *details));
        }
        assert_eq!(world.after(described(Resolved, recovery)), expected, "{firing:?} {recovery:?}");
    }
}

#[test]
fn the_recovery_of_a_whole_group_spares_alerts_with_other_details() {
    let mut world = subscribed().with_pager(&[BOB]);
    let mut send = |alert, hash, omitted| {
        world.after(AlertReport { details: vec![words(hash)], ..report(1, &[alert], omitted) })
    };
    assert_eq!([1, 2].map(|id| send(Firing(id), id, Omitted::Unchanged).0), [1, 2]);
    assert_eq!(
        [1, 2].map(|hash| send(Resolved(9), hash, Omitted::Resolved)),
        [(1, None), (0, None)]
    );
}
