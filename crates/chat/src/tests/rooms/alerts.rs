//! The alerts of webhooks: tracking, merging, and the room's owners as a fallback.

use super::World;
use super::push::{subscribed, topic};
use super::rules::{ALICE, BOB, CAROL, OPS};
use super::urgent::{bodies, called, in_format_7};
use crate::command::{AccountCommand, Attribute, Command, HookPost, UserAction};
use crate::ids::{Format, Seq};
use crate::limits;
use crate::messages::Body;
use crate::push::Alert::{self, Firing, Resolved};
use crate::push::{AlertReport, HookCalls, Occasion, Omitted, Status, Urgency, Urgent};
use crate::rows::RoomRole;
use crate::scripts::{device, seeds, user};
use rand::RngExt;
use std::collections::BTreeMap;

const BOT: u64 = 6;

pub(super) fn paging(people: &[u64]) -> HookCalls {
    HookCalls {
        people: people.iter().map(|it| user(*it)).collect(),
        urgent: true,
        ..HookCalls::default()
    }
}

pub(super) fn report(group: u64, alerts: &[Alert], omitted: Omitted) -> AlertReport {
    AlertReport { alerts: alerts.to_vec(), group: Some(group), omitted, ..AlertReport::default() }
}

impl World {
    pub(super) fn with_pager(mut self, people: &[u64]) -> Self {
        self.has_no_model = true;
        let bot = self.add_bot();
        self.add_token(bot, 99, Some(OPS), paging(people));
        self
    }

    pub(super) fn set_pager(&mut self, calls: HookCalls) {
        self.administer(BOT, UserAction::SetHookCalls { hook: device(99), calls: Box::new(calls) });
    }

    pub(super) fn post_report(&mut self, report: AlertReport) -> Body {
        self.messages_of(report).remove(0)
    }

    /// Posts a report, and returns the text that follows its message.
    pub(super) fn caution_after(&mut self, report: AlertReport) -> Option<String> {
        Some(String::from_utf8_lossy(self.messages_of(report).get(1)?.data()).into_owned())
    }

    fn messages_of(&mut self, report: AlertReport) -> Vec<Body> {
        let id = self.state.meta().last_at_ms;
        let mut body = Body::text("[FIRING] disk");
        body.interpret(true);
        let post = HookPost {
            device: device(99),
            token_hash: [1; 32],
            id,
            subject: id,
            key: id,
            window_ms: 0,
            only_if_first: false,
            alert: report.alerts.first().copied(),
            report: Some(report),
            bodies: vec![body],
        };
        bodies(self.state.apply(0, &[Command::Account(AccountCommand::HookPost(post))]).events)
    }

    /// Posts an alert without a group, and returns its message.
    pub(super) fn single(&mut self, alert: Alert) -> Body {
        self.post_report(AlertReport { alerts: vec![alert], ..AlertReport::default() })
    }

    /// Posts a whole group, and returns whether that pages.
    fn group(&mut self, alerts: &[Alert]) -> bool {
        self.post_report(report(1, alerts, Omitted::Unknown)).metadata().urgency.is_some()
    }

    pub(super) fn newest_open(&self) -> Urgent {
        self.state.open_urgent().last().unwrap().clone()
    }
}

#[test]
fn the_message_has_the_urgency_the_alerts_and_labels_that_follow_the_mentions() {
    let body = subscribed().with_pager(&[BOB]).single(Firing(7));
    let metadata = body.metadata();
    assert_eq!(body.data(), "[!urgent] @bob\n[FIRING] disk");
    assert_eq!((metadata.urgency, &metadata.alerts[..]), (Some(Urgency::Urgent), &[Firing(7)][..]));
    assert_eq!(&body.data()[metadata.labels[0].range.clone()], b"[FIRING]");
    assert!(!body.deleted().has_metadata());
    assert!(!in_format_7().with_pager(&[BOB]).single(Firing(7)).has_metadata());
}

#[test]
fn a_new_alert_in_a_group_pages_and_a_partial_recovery_does_not() {
    let mut world = subscribed().with_pager(&[BOB, CAROL]);
    assert!(world.group(&[Firing(1), Firing(2)]));
    world.say(BOB, OPS, "ack").unwrap();
    assert!(!world.group(&[Firing(1), Firing(2)]));
    assert!(world.group(&[Firing(1), Firing(2), Firing(3)]));
    assert_eq!(world.rings(2), 1);
    assert!(!world.group(&[Firing(1), Firing(2), Resolved(3)]));
    world.say(CAROL, OPS, "ack").unwrap();
    assert_eq!(world.state.open_urgent().count(), 0);
    assert!(!world.group(&[Firing(1), Firing(2), Resolved(3)]), "a copy of the recovery");
    assert!(!world.group(&[Firing(1)]), "a recovery that is not listed");
    assert!(world.group(&[Firing(1)]), "a reminder");
}

#[test]
fn a_group_with_the_same_key_from_another_sender_ends_no_page() {
    let mut world = subscribed().with_pager(&[BOB]);
    assert!(world.group(&[Firing(1)]));
    assert!(world.group(&[Firing(2)]));
    world.group(&[Resolved(2)]);
    assert_eq!(world.rings(2), 1);
    world.group(&[Resolved(1)]);
    assert_eq!(world.rings(2), 0);
}

#[test]
fn a_recovery_with_an_unknown_id_ends_its_group_until_an_id_has_matched() {
    let mut world = subscribed().with_pager(&[BOB]);
    let mut rings_after = |group, alert| {
        world.post_report(report(group, &[alert], Omitted::ResolvedIfUnmatched));
        world.rings(2)
    };
    assert_eq!([1, 2, 3].map(|id| rings_after(1, Firing(id))), [1, 2, 3]);
    assert_eq!(rings_after(2, Resolved(9)), 3);
    assert_eq!(rings_after(1, Resolved(9)), 0);
    assert_eq!([4, 5].map(|id| rings_after(1, Firing(id))), [1, 2]);
    assert_eq!([4, 4, 9, 5].map(|id| rings_after(1, Resolved(id))), [1, 1, 1, 0]);
}

#[test]
fn the_recipients_are_told_when_a_guess_ends_their_page() {
    let mut world = subscribed().with_pager(&[BOB]);
    let mut send = |alert| world.caution_after(report(1, &[alert], Omitted::ResolvedIfUnmatched));
    assert_eq!([Resolved(9), Firing(1)].map(&mut send), [None, None]);
    let caution = send(Resolved(9)).unwrap();
    assert!(caution.starts_with("@bob\n") && caution.contains("another one"), "{caution}");
    assert_eq!([Firing(2), Resolved(2)].map(send), [None, None]);
}

#[test]
fn flapping_uses_up_nobodys_limits() {
    let mut world = subscribed().with_pager(&[BOB]);
    for _ in 0..5 * limits::DAILY_URGENT {
        world.single(Firing(1));
        assert_eq!(world.rings(2), 1);
        world.single(Resolved(1));
        assert_eq!(world.rings(2), 0);
    }
    assert!(world.calls(ALICE, "@bob").is_ok());
}

#[test]
fn a_storm_has_bounded_state_and_pages_until_its_last_alert_is_resolved() {
    let mut world = subscribed().with_pager(&[BOB]);
    let first = world.last().next();
    (0..1000).for_each(|id| drop(world.single(Firing(id))));
    assert_eq!(world.rings(2), limits::OPEN_ALERTS);
    assert_eq!(world.state.open_urgent().map(|it| it.merged + 1).sum::<u64>(), 1000);
    assert!(
        world.state.user(user(BOT)).unwrap().urgent.len()
            <= limits::OPEN_ALERTS + limits::DAILY_URGENT
    );
    (0..1000).filter(|id| *id != 500).for_each(|id| drop(world.single(Resolved(id))));
    assert_eq!((world.rings(2), world.newest_open().seq), (1, first + 500));
    world.single(Resolved(500));
    assert_eq!((world.rings(2), world.state.check()), (0, Ok(())));
}

#[test]
fn the_open_messages_cover_exactly_the_firing_alerts() {
    seeds(30, |rng| {
        let mut world = subscribed().with_pager(&[BOB]);
        let mut firing = BTreeMap::<u64, Seq>::new();
        for _ in 0..300 {
            let id = rng.random_range(0..24);
            if rng.random_bool(0.03) && !firing.is_empty() {
                let urgent = world.newest_open();
                world.tell(ALICE, Body::deletion(urgent.message));
                firing.retain(|_, seq| *seq != urgent.seq);
            } else if rng.random_bool(0.6) {
                world.single(Firing(id));
                firing.entry(id).or_insert(world.last());
            } else {
                world.single(Resolved(id));
                firing.remove(&id);
            }
            let open: Vec<_> = world.state.open_urgent().collect();
            assert_eq!(open.iter().map(|it| it.merged + 1).sum::<u64>(), firing.len() as u64);
            assert!(open.iter().all(|it| firing.values().any(|seq| *seq == it.seq)));
            assert_eq!(world.rings(2), open.len());
        }
        assert_eq!(world.state.check(), Ok(()));
    });
}

#[test]
fn an_alert_that_is_no_longer_tracked_keeps_paging() {
    let mut world = subscribed().with_pager(&[BOB]);
    world.single(Firing(0));
    let many: Vec<_> = (1..=limits::FIRING_ALERTS as u64).map(Firing).collect();
    assert!(world.group(&many));
    let token = world.state.device(device(99)).unwrap().row.token.as_ref().unwrap();
    assert_eq!(token.firing.len(), limits::FIRING_ALERTS);
    world.group(&Vec::from_iter((1..=limits::FIRING_ALERTS as u64).map(Resolved)));
    assert_eq!(world.rings(2), 1);
}

#[test]
fn a_merge_keeps_the_recipients_from_before_a_change() {
    let mut world = subscribed().with_pager(&[BOB]);
    (0..limits::OPEN_ALERTS as u64).for_each(|id| drop(world.single(Firing(id))));
    world.set_pager(paging(&[CAROL]));
    world.single(Firing(99));
    assert_eq!(called(&world.newest_open()), [BOB, CAROL]);
}

#[test]
fn the_owners_are_paged_if_no_recipient_can_be_before_or_after_the_alert() {
    let losses: [fn(&mut World); 4] = [
        |world| world.administer(BOB, UserAction::Disable),
        |world| world.role(BOB, OPS, BOB, RoomRole::None).unwrap(),
        |world| world.ask(BOB, Attribute::AwayUntil { until_ms: 1 << 40 }).unwrap(),
        |world| world.ask(BOB, Attribute::Unsubscribe { device: device(2) }).unwrap(),
    ];
    for lose in losses {
        let mut world = subscribed().with_pager(&[BOB]);
        world.ask(ALICE, topic("alice")).unwrap();
        world.single(Firing(1));
        assert_eq!(world.rings(1), 0);
        lose(&mut world);
        world.single(Firing(2));
        assert_eq!(world.rings(1), 1);
        world.next_rounds();
        assert_eq!(world.rings(1), 2);
    }
}

#[test]
fn the_next_shift_inherits_an_unanswered_alert_when_the_last_one_goes_off_duty() {
    let mut world = subscribed().with_pager(&[BOB]);
    world.ask(ALICE, topic("alice")).unwrap();
    world.ask(CAROL, topic("carol")).unwrap();
    world.single(Firing(1));
    world.set_pager(paging(&[CAROL]));
    world.next_rounds();
    assert_eq!([1, 3].map(|device| world.rings(device)), [0, 0]);
    world.ask(BOB, Attribute::AwayUntil { until_ms: 1 << 40 }).unwrap();
    world.next_rounds();
    assert_eq!([1, 3].map(|device| world.rings(device)), [0, 1], "the owner can sleep");
}

#[test]
fn an_alert_that_can_page_nobody_waits_for_somebody() {
    let away = |until_ms| Attribute::AwayUntil { until_ms };
    for is_disabled in [false, true] {
        let mut world = subscribed().with_pager(&[BOB]);
        [ALICE, BOB].into_iter().for_each(|who| world.ask(who, away(1 << 40)).unwrap());
        if is_disabled {
            world.administer(BOB, UserAction::Disable);
        }
        world.single(Firing(1));
        (0..3).for_each(|_| drop(world.next_rounds()));
        assert!(!world.state.is_moot(&world.newest_open()));
        world.ask(CAROL, topic("carol")).unwrap();
        world.set_pager(paging(&[CAROL]));
        world.next_rounds();
        assert_eq!(world.rings(3), 1);
    }
}

#[test]
fn a_rejected_push_pages_the_owners_at_once_who_also_learn_that_nobody_answered() {
    let mut world = subscribed().with_pager(&[BOB]);
    world.ask(ALICE, topic("alice")).unwrap();
    world.single(Firing(1));
    let seq = world.last();
    world.report(2, Status::Rejected(401));
    assert_eq!(world.rings(1), 1);
    (0..limits::URGENT_ROUNDS).for_each(|_| drop(world.next_rounds()));
    assert_eq!(world.occasions(1), [Occasion::Unanswered { conversation: OPS, seq }]);
}

#[test]
fn an_alert_from_before_the_upgrade_can_be_resolved() {
    let mut world = in_format_7().with_pager(&[BOB]);
    world.single(Firing(1));
    world.unchecked(Command::SetFormat(Format::CURRENT));
    world.single(Resolved(2));
    assert_eq!(world.rings(2), 1);
    world.single(Resolved(1));
    assert_eq!(world.rings(2), 0);
}

#[test]
fn the_limits_of_format_7_are_reported_until_the_upgrade() {
    let mut world = in_format_7().with_pager(&[BOB]);
    let hook = device(99);
    // Three alerts are open at once, and then they flap until the daily limit.
    for (count, flaps) in [(limits::OPEN_URGENT, false), (limits::DAILY_URGENT - 3, true)] {
        for id in 1..=count as u64 {
            assert!(!world.state.is_at_format_7_limit(hook), "alert {id}");
            world.single(Firing(id));
            assert!(!world.state.is_unpaged_in_format_7(hook, Some(Firing(id))), "alert {id}");
            if flaps {
                world.single(Resolved(id));
            }
        }
        assert!(!world.single(Firing(99)).data().starts_with(b"[!urgent]"));
        assert!(world.state.is_at_format_7_limit(hook));
        assert!(world.state.is_unpaged_in_format_7(hook, Some(Firing(99))));
        assert!(!world.state.is_unpaged_in_format_7(hook, Some(Resolved(99))));
        (1..=3).for_each(|id| drop(world.single(Resolved(id))));
    }
    world.unchecked(Command::SetFormat(Format::CURRENT));
    assert!(!world.state.is_at_format_7_limit(hook));
}

#[test]
fn an_alert_that_still_fires_after_a_recovery_of_the_cluster_pages_again() {
    let mut world = subscribed().with_pager(&[BOB]);
    assert!(world.group(&[Firing(1), Firing(2)]));
    world.unchecked(Command::Recover { generation: 2, skip: 0 });
    assert!(world.group(&[Firing(1), Resolved(2)]));
    assert!(!world.group(&[Firing(1)]));
}

#[test]
fn paging_that_returns_to_a_merged_message_continues_where_it_was() {
    let mut world = subscribed().with_pager(&[BOB, CAROL]);
    (0..limits::OPEN_ALERTS as u64).for_each(|id| drop(world.single(Firing(id))));
    let seq = world.last();
    world.ask(CAROL, Attribute::Acknowledge { conversation: OPS, seq }).unwrap();
    (0..5).for_each(|_| drop(world.next_rounds()));
    world.report(2, Status::Accepted);
    world.single(Firing(99));
    world.single(Resolved(99));
    world.next_rounds();
    assert_eq!(world.rings(2), limits::OPEN_ALERTS);
    assert!(!world.state.is_paging(&world.newest_open(), user(CAROL)));

    world.single(Firing(99));
    world.ask(CAROL, Attribute::Take { conversation: OPS, seq }).unwrap();
    world.single(Resolved(99));
    assert_eq!(world.rings(2), limits::OPEN_ALERTS - 1);
}

/// The seqs of the messages that page a user, each with the number merged into it.
fn pages_of(world: &World, who: u64) -> Vec<(Seq, u64)> {
    let paging = world.state.open_urgent().filter(|it| world.state.is_paging(it, user(who)));
    paging.map(|it| (it.seq, it.merged)).collect()
}

#[test]
fn a_response_to_a_merged_message_leaves_the_others_paging() {
    let mut world = subscribed().with_pager(&[BOB, CAROL]);
    let seqs = Vec::from_iter((0..12).map(|id| (world.single(Firing(id)), world.last()).1));
    assert_eq!(pages_of(&world, BOB).pop(), Some((seqs[11], 4)));
    world.ask(BOB, Attribute::Acknowledge { conversation: OPS, seq: seqs[11] }).unwrap();
    assert_eq!(pages_of(&world, BOB).pop(), Some((seqs[10], 3)));
    assert_eq!(pages_of(&world, CAROL)[7..], [(seqs[10], 3), (seqs[11], 0)]);
    world.ask(BOB, Attribute::Take { conversation: OPS, seq: seqs[10] }).unwrap();
    assert_eq!(pages_of(&world, CAROL)[7..], [(seqs[9], 2), (seqs[11], 0)]);
    world.single(Resolved(9));
    assert_eq!(pages_of(&world, BOB).pop(), Some((seqs[8], 1)));
}

#[test]
fn responses_during_a_storm_keep_the_open_messages_bounded() {
    let mut world = subscribed().with_pager(&[BOB, CAROL]);
    (0..100).for_each(|id| drop(world.single(Firing(id))));
    while let Some((seq, _)) = pages_of(&world, BOB).pop() {
        world.ask(BOB, Attribute::Acknowledge { conversation: OPS, seq }).unwrap();
    }
    let pages = pages_of(&world, CAROL);
    assert_eq!(pages.len(), limits::SEPARATED_ALERTS);
    assert_eq!(pages.iter().map(|(_, merged)| 1 + merged).sum::<u64>(), 100);
}

#[test]
fn the_owners_learn_of_an_unanswered_alert_that_retention_has_removed() {
    let mut world = subscribed().with_pager(&[BOB]);
    world.ask(ALICE, topic("alice")).unwrap();
    world.single(Firing(1));
    let seq = world.last();
    world.cut(seq);
    world.next_rounds();
    assert_eq!(world.occasions(1), [Occasion::Unanswered { conversation: OPS, seq }]);
}
