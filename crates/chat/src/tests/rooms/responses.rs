//! Tests of acknowledgements and their records in the history.

use super::World;
use super::attention::large;
use super::push::{subscribed, topic};
use super::rules::{ALICE, BOB, CAROL, OPS};
use super::urgent::{bodies, in_format_7, texts, warnings};
use crate::command::{Attribute, Command, RoomSetting, Send, Target, UserAction};
use crate::event::Event;
use crate::ids::{ConversationId, Seq};
use crate::limits;
use crate::messages::{Body, Metadata};
use crate::push::Alert::{Firing, Resolved};
use crate::push::{Drill, Occasion, PagingWarning, PushCommand, Status, Urgency};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rooms::note::Note;
use crate::scripts::{device, user};

impl World {
    /// The messages that Bob acknowledges with this text.
    fn acknowledged_by(&mut self, text: &str) -> Vec<Seq> {
        let body = bodies(self.tell(BOB, Body::text(text))).remove(0);
        assert_eq!(body.metadata().response, None);
        body.metadata().acknowledgements.iter().map(|it| it.seq).collect()
    }
}

#[test]
fn ack_covers_the_oldest_message_of_the_sender_that_it_names() {
    let mut world = subscribed();
    let [first, second, third] =
        [ALICE, CAROL, ALICE].map(|by| world.calls(by, "@bob").unwrap().seq);
    assert_eq!(world.acknowledged_by("Carol: ack"), [second]);
    let repeated = world.tell(BOB, Body::text("carol: ack"));
    assert_eq!(warnings(&repeated), [PagingWarning::StillPaged(2)]);
    assert_eq!(world.acknowledged_by("carl: ack"), []);
    assert_eq!(world.acknowledged_by("ack"), [first]);
    assert_eq!(world.acknowledged_by("ack"), [], "the next one has not arrived yet");
    world.report(2, Status::Accepted);
    assert_eq!(world.acknowledged_by("ack"), [third]);
}

#[test]
fn format_7_lets_ack_cover_everything_and_stores_no_metadata() {
    let mut world = in_format_7();
    [ALICE, CAROL].into_iter().for_each(|by| drop(world.calls(by, "@bob")));
    assert!(!bodies(world.tell(BOB, Body::text("carol: ack")))[0].has_metadata());
    assert_eq!(world.rings(2), 0);
}

#[test]
fn a_late_ack_does_not_silence_the_next_alert() {
    for was_offline in [false, true] {
        let mut world = subscribed().with_pager(&[BOB]);
        world.single(Firing(1));
        let seen = world.last();
        world.single(Resolved(1));
        world.single(Firing(2));
        if was_offline {
            world.reads(BOB, OPS, seen);
            world.wait(10 * limits::LATE_RESPONSE_MS);
        }
        assert_eq!((world.acknowledged_by("ack"), world.rings(2)), (vec![seen], 1));
        world.report(2, Status::Accepted);
        world.acknowledged_by("ok, ack");
        assert_eq!(world.rings(2), 0);
    }
}

#[test]
fn a_response_that_crosses_the_end_of_its_alert_does_not_silence_the_next_one() {
    let ends: [fn(&mut World); 2] =
        [|world| world.say(CAROL, OPS, "take").unwrap(), |world| drop(world.single(Resolved(1)))];
    for (end, text) in ends.into_iter().flat_map(|end| [(end, "ack"), (end, "take")]) {
        for delay_ms in [0, limits::CROSSED_RESPONSE_MS] {
            let mut world = subscribed().with_pager(&[BOB, CAROL]);
            let [first, second] = [1, 2].map(|id| {
                world.single(Firing(id));
                world.last()
            });
            world.report(2, Status::Accepted);
            world.wait(limits::LATE_RESPONSE_MS);
            end(&mut world);
            world.wait(delay_ms);
            if delay_ms == 0 {
                assert_eq!(world.acknowledged_by(text), [first], "{text}");
            }
            assert_eq!(world.acknowledged_by(text), [second], "{text} after {delay_ms} ms");
        }
    }
}

#[test]
fn acknowledging_a_merged_message_does_not_silence_the_earlier_ones_when_paging_returns() {
    let mut world = subscribed().with_pager(&[BOB]);
    let last = limits::OPEN_ALERTS as u64 + 2;
    let seqs = Vec::from_iter((1..=last).map(|id| {
        world.single(Firing(id));
        world.last()
    }));
    let [.., unseen, seen, _] = seqs[..] else { unreachable!() };
    let acknowledge = |world: &mut World, seq| {
        let request = world.request(BOB, Attribute::Acknowledge { conversation: OPS, seq });
        world.unchecked(request);
    };
    let pages = |world: &World, seq| {
        world.state.urgent(OPS, seq).is_some_and(|it| world.state.is_paging(it, user(BOB)))
    };
    acknowledge(&mut world, seen);
    world.single(Resolved(last));
    assert_eq!([unseen, seen].map(|seq| pages(&world, seq)), [true, false]);
    acknowledge(&mut world, unseen);
    assert_eq!([unseen, seen].map(|seq| pages(&world, seq)), [false, false]);
}

#[test]
fn a_page_that_ends_as_a_side_effect_is_reported_as_unanswered() {
    let ends: [fn(&mut World); 3] = [
        |world| {
            let bot = world.state.owner(device(99)).unwrap().number;
            world.administer(bot, UserAction::Revoke(vec![device(99)]));
        },
        |world| world.set(ALICE, OPS, RoomSetting::Switch(Switch::Archived, true)).unwrap(),
        |world| world.state.meta.began_ms = world.state.meta.last_at_ms + 1,
    ];
    for (index, end) in ends.iter().enumerate() {
        let mut world = subscribed().with_pager(&[BOB]);
        world.ask(ALICE, topic("alice")).unwrap();
        world.single(Firing(1));
        let seq = world.last();
        end(&mut world);
        assert_eq!(world.next_rounds(), ["unanswered bob"], "end {index}");
        let occasion = Occasion::Unanswered { conversation: OPS, seq };
        assert!(world.occasions(1).contains(&occasion), "end {index}");
    }
}

#[test]
fn an_owner_who_is_away_hears_of_an_unanswered_alert_after_returning() {
    let mut world = subscribed().with_pager(&[BOB]);
    world.ask(ALICE, topic("alice")).unwrap();
    world.ask(ALICE, Attribute::AwayUntil { until_ms: limits::FOREVER_MS }).unwrap();
    world.single(Firing(1));
    let occasion = Occasion::Unanswered { conversation: OPS, seq: world.last() };
    (0..limits::URGENT_ROUNDS).for_each(|_| drop(world.next_rounds()));
    assert_eq!(world.occasions(1), []);
    world.ask(ALICE, Attribute::AwayUntil { until_ms: 0 }).unwrap();
    assert_eq!(world.occasions(1), [occasion]);
}

#[test]
fn ack_warns_if_it_covers_a_message_that_has_only_just_arrived() {
    for (age_ms, is_read) in [(0, false), (0, true), (limits::REACTION_TIME_MS, false)] {
        let mut world = subscribed();
        let seq = world.calls(ALICE, "@bob").unwrap().seq;
        world.wait(age_ms);
        if is_read {
            world.reads(BOB, OPS, seq);
        }
        let expected = PagingWarning::AcknowledgedUnread("alice".into());
        let expected = Vec::from_iter((age_ms == 0 && !is_read).then_some(expected));
        assert_eq!(warnings(&world.tell(BOB, Body::text("ack"))), expected);
        assert_eq!(world.rings(2), 0);
    }
}

#[test]
fn ack_all_leaves_out_what_has_just_arrived() {
    let mut world = subscribed();
    let seen = [ALICE, CAROL].map(|by| world.calls(by, "@bob").unwrap().seq);
    world.wait(limits::REACTION_TIME_MS);
    assert_eq!(world.acknowledged_by("ack all"), []);
    world.calls(ALICE, "@bob").unwrap();
    world.report(2, Status::Accepted);
    assert_eq!(world.acknowledged_by("ack all"), seen);
}

#[test]
fn only_a_recipient_can_take_a_message_which_stops_paging_the_others() {
    let mut world = subscribed();
    let seq = world.calls(ALICE, "@all").unwrap().seq;
    let take = Attribute::Take { conversation: OPS, seq };
    assert_eq!(world.ask(ALICE, take.clone()), Err(Refusal::NoSuchMessage));
    let request = world.request(CAROL, take);
    assert_eq!(texts(world.unchecked(request)), ["taken carol"]);
    assert_eq!(world.rings(2), 0);

    world.calls(ALICE, "@all").unwrap();
    world.wait(limits::REACTION_TIME_MS);
    for (text, rings) in [("ack", 1), ("take it easy", 1), ("take", 0)] {
        world.tell(CAROL, Body::text(text));
        assert_eq!(world.rings(2), rings, "{text}");
    }
}

impl World {
    /// The system messages that a cancellation posts, each with its sender.
    fn cancel(&mut self, by: u64, conversation: ConversationId, seq: Seq) -> Vec<(u64, Body)> {
        let request = self.request(by, Attribute::EndUrgent { conversation, seq });
        let runs = self.unchecked(request).into_iter().flat_map(|event| match event {
            Event::Posted { runs, .. } => runs,
            _ => Vec::new(),
        });
        runs.map(|run| (run.sender.number, run.bodies[0].clone())).collect()
    }
}

#[test]
fn the_history_records_once_who_cancelled_a_page() {
    let mut world = subscribed();
    for by in [CAROL, ALICE] {
        let page = world.calls(CAROL, "@bob").unwrap();
        let [(sender, note)] = &world.cancel(by, OPS, page.seq)[..] else { panic!("one note") };
        let found = (*sender, Note::of(note), note.refers_to);
        assert_eq!(found, (by, Some(Note::Cancelled), Some(page.message)));
        assert_eq!(world.cancel(ALICE, OPS, page.seq), []);
    }

    let Command::Send(send) = super::send(&world.state, 1, OPS, vec![Body::text("[!urgent] help")])
    else {
        unreachable!()
    };
    world.unchecked(Command::Send(Send { to: Target::User(user(BOB)), ..send }));
    let page = world.newest_open();
    let [(ALICE, notice)] = &world.cancel(ALICE, page.conversation, page.seq)[..] else {
        panic!("one notice")
    };
    assert_eq!((notice.metadata().is_cancelled, notice.refers_to), (true, Some(page.message)));

    let mut world = in_format_7();
    let seq = world.calls(CAROL, "@bob").unwrap().seq;
    assert_eq!((world.cancel(ALICE, OPS, seq), world.rings(2)), (vec![], 0));
}

#[test]
fn cancelling_an_alert_that_was_merged_into_a_later_one_is_recorded() {
    let mut world = subscribed().with_pager(&[BOB]);
    let seqs = Vec::from_iter((0..=limits::OPEN_ALERTS as u64).map(|id| {
        world.single(Firing(id + 1));
        world.last()
    }));
    let is_merged = |seq: &Seq| !world.state.urgent(OPS, *seq).unwrap().is_open();
    let merged = seqs.into_iter().find(is_merged).unwrap();
    assert_eq!([(); 2].map(|()| world.cancel(ALICE, OPS, merged).len()), [1, 0]);
}

#[test]
fn the_history_records_each_acknowledgement_once_and_collects_those_of_a_crowd() {
    let mut world = World { has_no_model: true, ..large() };
    world.role(BOB, OPS, BOB, crate::rows::RoomRole::Member).unwrap();
    let acknowledge = |world: &mut World, by, seq| {
        let request = world.request(by, Attribute::Acknowledge { conversation: OPS, seq });
        bodies(world.unchecked(request))
    };
    let few = world.calls(ALICE, "@user6 @user7").unwrap();
    let note = acknowledge(&mut world, 6, few.seq).remove(0);
    assert_eq!((&note.data()[..], note.refers_to), (&b"acknowledged user6"[..], Some(few.message)));
    assert_eq!(note.metadata().acknowledgements[0].at_ms, world.state.meta().last_at_ms);
    assert_eq!(acknowledge(&mut world, 6, few.seq), []);

    let many = world.calls(ALICE, "@all").unwrap().seq;
    assert_eq!([8, 7].map(|by| acknowledge(&mut world, by, many).len()), [0, 0]);
    assert_eq!(world.next_rounds(), ["acknowledged user8 user7"]);
}

#[test]
fn the_sender_gets_a_push_only_if_nobody_has_answered() {
    for is_answered in [false, true] {
        let mut world = subscribed();
        let seq = world.calls(BOB, "@all").unwrap().seq;
        if is_answered {
            world.tell(CAROL, Body::text("ack"));
        }
        (0..limits::URGENT_ROUNDS).for_each(|_| drop(world.next_rounds()));
        let is_due = |world: &World| {
            world.occasions(2).contains(&Occasion::Unanswered { conversation: OPS, seq })
        };
        assert_eq!(is_due(&world), !is_answered);
        world.report(2, Status::Accepted);
        assert!(!is_due(&world));
    }
}

#[test]
fn a_drill_counts_only_the_code_from_the_users_own_push() {
    let mut world = subscribed();
    world.ask(CAROL, topic("carol")).unwrap();
    let bot = user(world.add_bot());
    world.push(PushCommand::Drill(Drill {
        id: 5,
        bot,
        device: device(99),
        room: OPS,
        people: vec![user(BOB), user(CAROL)],
        rounds: 5,
    }));
    let drill = world.newest_open();
    world.report(2, Status::Accepted);
    world.report(3, Status::Confirmed);
    assert_eq!(warnings(&world.tell(BOB, Body::text("take"))), [PagingWarning::DrillNeedsCode]);
    let [own, other] =
        [2, 3].map(|it| Body::text(format!("ack {}", world.state.drill_code(&drill, device(it)))));
    assert_eq!(warnings(&world.tell(BOB, other)), [PagingWarning::WrongDrillCode]);
    world.next_rounds();
    assert_eq!(world.newest_open().recipients[0].proof, None);
    assert_eq!(warnings(&world.tell(BOB, own)), []);
    let ended = world.state.urgent(OPS, drill.seq).unwrap();
    assert!(
        !ended.is_open()
            && ended.recipients.iter().map(|it| it.proof).eq([2, 3].map(|it| Some(device(it))))
    );
    assert!(world.state.user(user(BOB)).unwrap().account.drill.was_pushed);
}

#[test]
fn a_client_can_neither_forge_metadata_nor_claim_urgency_without_paging() {
    let forged =
        Metadata { urgency: Some(Urgency::Drill), is_unanswered: true, ..Metadata::default() };
    for text in ["@bob", "[!drill] @bob", "[!urgent] nobody"] {
        let posted =
            bodies(subscribed().tell(ALICE, Body::text(text).with_metadata(forged.clone())));
        assert!(!posted[0].has_metadata(), "{text}");
    }
}
