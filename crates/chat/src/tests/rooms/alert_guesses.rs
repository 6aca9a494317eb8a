//! Alerts that their sender only counts, or identifies only by a title.

use super::World;
use super::alerts::{paging, report};
use super::push::subscribed;
use super::rules::{ALICE, BOB, CAROL, OPS};
use crate::command::Attribute;
use crate::limits;
use crate::messages::Body;
use crate::push::Alert::{self, Firing, Resolved};
use crate::push::UnlistedKind::{self, Counted, Truncated, TruncatedRecovery};
use crate::push::{
    AlertDetails, AlertReport, Caution, HookCalls, Occasion, Omitted, Severity, Status, Unlisted,
};
use crate::scripts::{device, seeds};
use rand::RngExt;
use std::collections::BTreeSet;

fn unlisted(kind: UnlistedKind, count: u64) -> AlertReport {
    let unlisted = Some(Unlisted { id: 1, count, kind });
    AlertReport { unlisted, ..report(1, &[Firing(1)], Omitted::Unchanged) }
}

/// Each character is a term: a digit is a name, and a letter is a word. `!` marks a specific ID.
fn details(terms: &str) -> AlertDetails {
    let of = |kind: fn(&u8) -> bool| terms.bytes().filter(kind).map(u32::from).collect();
    AlertDetails {
        digest: terms.bytes().map(u64::from).reduce(|all, next| all << 8 | next),
        names: of(u8::is_ascii_digit),
        words: of(u8::is_ascii_alphabetic),
        has_specific_id: terms.contains('!'),
        ..AlertDetails::default()
    }
}

fn described(state: fn(u64) -> Alert, terms: &str) -> AlertReport {
    AlertReport { details: vec![details(terms)], ..report(1, &[state(1)], Omitted::Unchanged) }
}

/// A counted group whose text lists these hosts.
fn listing(hosts: &str) -> AlertReport {
    AlertReport { details: vec![details(hosts)], ..unlisted(Counted, hosts.len() as u64) }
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
            world.after(described(Resolved, ""));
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
    assert_eq!(world.after(complete), (0, Some(Caution::GuessedRecovery)));
}

#[test]
fn counted_groups_with_one_title_grow_shrink_and_end_separately() {
    let mut world = subscribed().with_pager(&[BOB]);
    let pages = ["1", "123", "9", "23"].map(|hosts| world.after(listing(hosts)).0);
    assert_eq!(pages, [1, 2, 3, 3]);
    assert_eq!(["3", "9"].map(|it| world.after(described(Resolved, it))), [(1, None), (0, None)]);
}

#[test]
fn a_lower_count_pages_after_a_recovery_with_another_title() {
    let mut world = subscribed().with_pager(&[BOB]);
    world.after(unlisted(Counted, 4));
    world.say(BOB, OPS, "ack").unwrap();
    world.after(report(7, &[Resolved(7)], Omitted::Resolved));
    assert_eq!(world.after(unlisted(Counted, 2)), (1, None));
}

#[test]
fn alerts_with_one_title_fire_and_end_by_their_hosts() {
    seeds(20, |rng| {
        let mut world = subscribed().with_pager(&[BOB]);
        let is_counted: bool = rng.random();
        let mut firing = BTreeSet::new();
        for _ in 0..100 {
            let host = rng.random_range(0..6).to_string();
            let report = if rng.random() {
                firing.remove(&host);
                described(Resolved, &format!("{host}z"))
            } else {
                firing.insert(host.clone());
                if is_counted { listing(&host) } else { described(Firing, &host) }
            };
            let (pages, caution) = world.after(report);
            assert_eq!(pages, firing.len());
            assert!(caution <= Some(Caution::StillPaging));
        }
    });
}

#[test]
fn a_recovery_with_other_details_ends_the_pages_that_match_best() {
    let guessed = Some(Caution::GuessedRecovery);
    let continues = Some(Caution::StillPaging);
    for (firing, recovery, expected) in [
        ("a", "", (0, None)),
        ("a!", "az!", (0, None)),
        ("a!", "z!", (0, guessed)),
        ("a", "z", (0, guessed)),
        ("a b", "", (0, guessed)),
        ("a! b!", "z!", (0, guessed)),
        ("ac bc", "az", (1, guessed)),
        ("a ab", "a", (1, continues)),
        ("1a!", "2a!", (1, continues)),
    ] {
        let mut world = subscribed().with_pager(&[BOB]);
        for terms in firing.split(' ') {
            world.after(described(Firing, terms));
        }
        assert_eq!(world.after(described(Resolved, recovery)), expected, "{firing}, {recovery}");
    }
}

#[test]
fn the_recovery_of_a_whole_group_spares_alerts_with_other_details() {
    let mut world = subscribed().with_pager(&[BOB]);
    let mut send = |alert, host: u64, omitted| {
        let details = vec![details(&host.to_string())];
        world.after(AlertReport { details, ..report(1, &[alert], omitted) })
    };
    assert_eq!([1, 2].map(|id| send(Firing(id), id, Omitted::Unchanged).0), [1, 2]);
    assert_eq!(
        [1, 2].map(|host| send(Resolved(9), host, Omitted::Resolved)),
        [(1, None), (0, None)]
    );
}

#[test]
fn cautions_share_one_push_that_a_mute_does_not_stop() {
    let mut world = subscribed().with_pager(&[BOB]);
    world.ask(BOB, Attribute::Mute { conversation: OPS, until_ms: limits::FOREVER_MS }).unwrap();
    for _ in 0..3 {
        world.after(described(Firing, "a"));
        let seq = world.last();
        world.after(described(Resolved, "z"));
        assert_eq!(world.occasions(2), [Occasion::Caution { conversation: OPS, seq }]);
    }
    world.report(2, Status::Accepted);
    assert_eq!(world.occasions(2), []);
}

#[test]
fn the_room_is_told_when_only_forgotten_alerts_still_page() {
    let mut world = subscribed().with_pager(&[BOB]);
    let long = AlertDetails { words: (0..).take(limits::ALERT_TERMS).collect(), ..details("a") };
    let count = limits::FIRING_TERMS / limits::ALERT_TERMS + 1;
    let mut send = |state: fn(u64) -> Alert| {
        let alerts = Vec::from_iter((0..).take(count).map(state));
        world.after(AlertReport {
            details: vec![long.clone(); count],
            ..report(1, &alerts, Omitted::Unchanged)
        })
    };
    assert_eq!([send(Firing), send(Resolved)], [(1, None), (1, Some(Caution::StillPaging))]);
}

#[test]
fn a_late_ack_does_not_silence_another_alert_with_the_same_title() {
    let hosts = ["1", "2"].map(|host| described(Firing, host));
    for [first, second] in [hosts, [3, 3].map(|count| unlisted(Truncated, count))] {
        let mut world = subscribed().with_pager(&[BOB]);
        world.after(first);
        world.say(BOB, OPS, "ack").unwrap();
        world.after(second);
        world.say(BOB, OPS, "ack").unwrap();
        assert_eq!(world.rings(2), 1);
    }
}

#[test]
fn the_terms_of_an_alert_do_not_outlive_its_message() {
    let mut world = subscribed().with_pager(&[BOB]);
    let [expired, deleted, _] = ["1a", "2b", "3c"].map(|terms| {
        world.after(described(Firing, terms));
        world.newest_open()
    });
    world.tell(ALICE, Body::deletion(deleted.message));
    world.cut(expired.seq);
    let firing = &world.state.device(device(99)).unwrap().row.token.as_ref().unwrap().firing;
    let terms = firing.iter().flat_map(|it| it.details.names.iter().chain(&it.details.words));
    let readable = terms.filter_map(|it| char::from_u32(*it)).filter(char::is_ascii_alphanumeric);
    assert_eq!(readable.collect::<String>(), "3c");
}

#[test]
fn a_recovery_is_a_guess_if_its_alert_has_fired_with_different_numbers() {
    for (repeat, caution) in [(1, None), (2, Some(Caution::GuessedRecovery))] {
        let mut world = subscribed().with_pager(&[BOB]);
        let mut send = |state: fn(u64) -> Alert, number| {
            let mut report = described(state, "a");
            report.details[0].measurements = Some(number);
            world.after(report)
        };
        assert_eq!([send(Firing, 1), send(Firing, repeat)], [(1, None); 2]);
        assert_eq!(send(Resolved, 9), (0, caution));
    }
}

fn timed(state: fn(u64) -> Alert, at_ms: u64) -> AlertReport {
    let mut report = described(state, "");
    report.details[0].at_ms = Some(at_ms);
    report
}

#[test]
fn a_recovery_from_before_an_alert_started_does_not_end_it() {
    let mut world = subscribed().with_pager(&[BOB]);
    world.after(timed(Firing, 30));
    assert_eq!(world.after(timed(Resolved, 20)), (1, Some(Caution::StillPaging)));
    assert_eq!(world.after(timed(Resolved, 30)), (0, None));
}

#[test]
fn a_recovery_is_a_guess_if_its_alert_has_fired_with_two_starts() {
    for (second, caution) in [(10, None), (30, Some(Caution::GuessedRecovery))] {
        for response in ["looking", "ack"] {
            let mut world = subscribed().with_pager(&[BOB]);
            world.after(timed(Firing, 10));
            world.say(BOB, OPS, response).unwrap();
            assert_eq!(world.after(timed(Firing, second)), (1, None));
            assert_eq!(world.after(timed(Resolved, second - 1)).0, 1);
            assert_eq!(world.after(timed(Resolved, 40)), (0, caution), "{response}");
        }
    }
}

#[test]
fn an_alert_pages_again_when_its_severity_rises() {
    use Severity::{Critical, Normal, Warning};
    let firing = |severity| {
        let mut report = described(Firing, "");
        report.details[0].severity = severity;
        report
    };
    let mut world = subscribed().with_pager(&[BOB, CAROL]);
    world.after(firing(Warning));
    world.say(BOB, OPS, "ack").unwrap();
    let rings = [Warning, Critical, Warning, Normal, Critical].map(|it| world.after(firing(it)).0);
    assert_eq!(rings, [0, 1, 1, 1, 1]);
    assert_eq!(world.after(described(Resolved, "")), (0, None));
    assert_eq!(world.state.open_urgent().count(), 0);
}
