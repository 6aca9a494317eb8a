//! Urgent messages of users and hooks, and drills.

use super::attention::large;
use super::push::{subscribed, topic};
use super::rules::{ALICE, BOB, CAROL, DAVE, OPS};
use super::{World, send};
use crate::command::{
    AccountCommand, Attribute, Command, HookPost, RoomAction, RoomSetting, Send, Target, UserAction,
};
use crate::event::Event;
use crate::ids::Format;
use crate::limits;
use crate::messages::Body;
use crate::push::{
    Alert, Drill, HookCalls, Occasion, PagingWarning, PushCommand, Reach, Status, Unpaged, Urgency,
    Urgent,
};
use crate::refusal::Refusal;
use crate::rooms::Switch;
use crate::rows::{Notify, RoomRole};
use crate::scripts::{device, user};

pub(super) fn bodies(events: Vec<Event>) -> Vec<Body> {
    let runs = events.into_iter().flat_map(|event| match event {
        Event::Posted { runs, .. } => runs,
        _ => Vec::new(),
    });
    runs.flat_map(|run| run.bodies).collect()
}

pub(super) fn texts(events: Vec<Event>) -> Vec<String> {
    bodies(events).iter().map(|body| String::from_utf8_lossy(body.data()).into_owned()).collect()
}

pub(super) fn warnings(events: &[Event]) -> Vec<PagingWarning> {
    let of = |event: &Event| match event {
        Event::PagingWarning { warning, .. } => Some(warning.clone()),
        _ => None,
    };
    events.iter().filter_map(of).collect()
}

pub(super) fn in_format_7() -> World {
    let mut world = subscribed();
    world.state.meta.format = Format(7);
    world
}

pub(super) fn called(urgent: &Urgent) -> Vec<u64> {
    urgent.recipients.iter().map(|recipient| recipient.user.number).collect()
}

impl World {
    pub(super) fn tell(&mut self, by: u64, body: Body) -> Vec<Event> {
        self.unchecked(send(&self.state, by as u8, OPS, vec![body]))
    }

    pub(super) fn wait(&mut self, ms: u64) {
        self.state.apply(self.state.meta().last_at_ms + ms, &[]);
    }

    pub(super) fn calls(&mut self, by: u64, text: &str) -> Result<Urgent, Refusal> {
        self.send(by, OPS, vec![Body::text(Urgency::Urgent.mark(text)).with_must_page(true)])?;
        Ok(self.state.urgent(OPS, self.last()).unwrap().clone())
    }

    /// Begins the next round of each open message, with a repeated command. Returns the notes.
    pub(super) fn next_rounds(&mut self) -> Vec<String> {
        let commands =
            self.state.open_urgent().flat_map(|&Urgent { conversation, seq, round, .. }| {
                vec![Command::Push(PushCommand::NextRound { conversation, seq, round }); 2]
            });
        let commands: Vec<_> = commands.collect();
        texts(commands.iter().flat_map(|command| self.apply(command)).collect())
    }

    pub(super) fn rings(&self, number: u8) -> usize {
        self.occasions(number).iter().filter(|it| matches!(it, Occasion::Urgent { .. })).count()
    }

    pub(super) fn add_bot(&mut self) -> u64 {
        let after = self.state.meta().last_user;
        self.apply(&Command::Account(AccountCommand::AddBot { name: "bot".to_owned(), after }));
        after + 1
    }

    fn alert(&mut self, alert: Option<Alert>, text: &str) -> Vec<String> {
        let id = self.state.meta().last_at_ms;
        texts(self.unchecked(Command::Account(AccountCommand::HookPost(HookPost {
            device: device(99),
            token_hash: [1; 32],
            id,
            subject: id,
            key: id,
            window_ms: 0,
            only_if_first: false,
            alert,
            report: None,
            bodies: vec![Body::text(text)],
        }))))
    }
}

#[test]
fn it_calls_the_members_whom_it_mentions() {
    let mut world = subscribed();
    for text in ["help", "@alice", "@dave is outside", "`@bob`"] {
        assert_eq!(world.calls(ALICE, text), Err(Refusal::UrgentRecipients), "{text}");
    }
    assert_eq!(called(&world.calls(ALICE, "bob: help").unwrap()), [BOB]);
    assert_eq!(called(&world.calls(ALICE, "@all help").unwrap()), [BOB, CAROL]);
    let shown = [CAROL, DAVE].map(|number| world.state.urgent_in(user(number), OPS).len());
    assert_eq!(shown, [2, 0]);
    assert_eq!(large().calls(6, "@all help"), Err(Refusal::UrgentRecipients));
}

#[test]
fn a_bare_marker_that_pages_nobody_is_posted_unchanged_with_a_warning() {
    let mut world = subscribed();
    let warning = Event::UrgentIgnored { device: device(1), why: Unpaged::NoRecipient };
    for (text, pages) in [("help", false), ("@alice", false), ("@dave", false), ("@bob", true)] {
        let text = Urgency::Urgent.mark(text);
        let events = world.apply(&send(&world.state, 1, OPS, vec![Body::text(&text)]));
        assert_eq!(events.contains(&warning), !pages, "{text}");
        assert_eq!(world.state.open_urgent().count(), usize::from(pages), "{text}");
        assert_eq!(texts(events), [text]);
    }
}

#[test]
fn format_6_warns_that_a_bare_marker_pages_nobody() {
    let mut world = World::of_format(Format(6));
    world.create(ALICE, "ops", false).unwrap();
    let events = world.apply(&send(&world.state, 1, OPS, vec![Body::text("[!urgent] @all")]));
    assert!(events.contains(&Event::UrgentIgnored { device: device(1), why: Unpaged::OldServers }));
    assert_eq!(texts(events), ["[!urgent] @all"]);
}

#[test]
fn format_7_rejects_a_bare_marker_that_pages_nobody() {
    let mut world = World::of_format(Format(7));
    world.create(ALICE, "ops", false).unwrap();
    assert_eq!(world.say(ALICE, OPS, "[!urgent] help"), Err(Refusal::UrgentRecipients));
}

#[test]
fn it_rings_in_each_round_although_read_and_muted_and_then_names_the_silent() {
    let mut world = subscribed();
    world.change(BOB, OPS, RoomAction::SetNotify(Notify::Nothing)).unwrap();
    let seq = world.calls(ALICE, "@all help").unwrap().seq;
    world.say(CAROL, OPS, "ack").unwrap();
    world.say(BOB, OPS, "lunch?").unwrap();
    world.reads(BOB, OPS, seq);
    let mut notes = Vec::new();
    for round in 1..=limits::URGENT_ROUNDS {
        assert_eq!(world.occasions(2), [Occasion::Urgent { conversation: OPS, seq, round }]);
        world.report(2, Status::Accepted);
        assert_eq!(world.rings(2), 0);
        notes.extend(world.next_rounds());
    }
    assert_eq!(notes, ["unanswered bob"]);
    assert_eq!(world.state.open_urgent().count(), 0);
}

#[test]
fn each_of_these_stops_it_at_once() {
    let ends: [fn(&mut World, &Urgent); 12] = [
        |world, it| world.send(BOB, OPS, vec![Body::reaction("👍", it.message)]).unwrap(),
        |world, it| world.send(BOB, OPS, vec![Body::reply("on it", it.message)]).unwrap(),
        |world, _| world.say(BOB, OPS, "Ack ").unwrap(),
        |world, it| {
            world.ask(BOB, Attribute::Acknowledge { conversation: OPS, seq: it.seq }).unwrap()
        },
        |world, it| {
            world.ask(CAROL, Attribute::EndUrgent { conversation: OPS, seq: it.seq }).unwrap()
        },
        |world, it| {
            world.ask(ALICE, Attribute::EndUrgent { conversation: OPS, seq: it.seq }).unwrap()
        },
        |world, it| world.send(ALICE, OPS, vec![Body::deletion(it.message)]).unwrap(),
        |world, _| world.set(ALICE, OPS, RoomSetting::Switch(Switch::Archived, true)).unwrap(),
        |world, _| world.role(BOB, OPS, BOB, RoomRole::None).unwrap(),
        |world, _| world.role(ALICE, OPS, CAROL, RoomRole::Banned).unwrap(),
        |world, _| world.administer(CAROL, UserAction::Disable),
        |world, _| world.administer(CAROL, UserAction::Delete),
    ];
    for (index, end) in ends.iter().enumerate() {
        let mut world = subscribed();
        let urgent = world.calls(CAROL, "@bob help").unwrap();
        world.send(ALICE, OPS, vec![Body::reaction("👀", urgent.message)]).unwrap();
        let by_member = world.ask(BOB, Attribute::EndUrgent { conversation: OPS, seq: urgent.seq });
        assert_eq!((by_member, world.rings(2)), (Err(Refusal::NotAllowed), 1));
        end(&mut world, &urgent);
        assert_eq!(world.rings(2), 0, "end {index}");
        // These ends are no response to the message, so nobody may know that it has stopped paging.
        let is_side_effect = world.state.open_urgent().count() > 0;
        assert_eq!(is_side_effect, (ends.len() - 5..ends.len() - 1).contains(&index), "{index}");
        assert_eq!(world.next_rounds(), Vec::from_iter(is_side_effect.then_some("unanswered bob")));
        assert_eq!((world.state.open_urgent().count(), world.state.check()), (0, Ok(())));
    }
}

#[test]
fn ack_counts_after_a_name_and_before_a_full_stop_but_not_within_a_sentence() {
    for answer in ["ACK!", "Ack. ", "carol: ack", "carol, ack", "@carol  ack"] {
        let mut world = subscribed();
        world.calls(CAROL, "@bob help").unwrap();
        for other in ["ack?", "no ack", "back", "ack is missing", "carol: please ack"] {
            world.say(BOB, OPS, other).unwrap();
            assert_eq!(world.rings(2), 1, "{other}");
        }
        world.say(BOB, OPS, answer).unwrap();
        assert_eq!(world.rings(2), 0, "{answer}");
    }
}

#[test]
fn only_its_sender_can_call_it_off_from_outside_the_room() {
    let mut world = subscribed();
    let seq = world.calls(CAROL, "@bob help").unwrap().seq;
    world.role(CAROL, OPS, CAROL, RoomRole::None).unwrap();
    let end = Attribute::EndUrgent { conversation: OPS, seq };
    assert_eq!(world.ask(DAVE, end.clone()), Err(Refusal::NoSuchMessage));
    assert_eq!(world.rings(2), 1);
    assert_eq!(world.ask(CAROL, end), Ok(()));
    assert_eq!(world.rings(2), 0);
}

#[test]
fn any_direct_text_answers_once_the_message_is_read() {
    let mut world = subscribed();
    let tell = |world: &mut World, from, to, text: &str| {
        let Command::Send(send) = send(&world.state, from, OPS, vec![Body::text(text)]) else {
            unreachable!()
        };
        world.unchecked(Command::Send(Send { to: Target::User(user(to)), ..send }));
        world.rings(2)
    };
    assert_eq!(tell(&mut world, 1, BOB, "[!urgent] help"), 1);
    assert_eq!(tell(&mut world, 2, ALICE, "written yesterday"), 1);
    let urgent = world.state.open_urgent().next().unwrap().clone();
    world.reads(BOB, urgent.conversation, urgent.seq);
    assert_eq!(tell(&mut world, 1, BOB, "now"), 1);
    assert_eq!(tell(&mut world, 2, ALICE, "yes"), 0);
}

#[test]
fn it_is_pushed_as_a_mention_only_if_it_ends_without_a_push() {
    for is_accepted in [false, true] {
        let mut world = subscribed();
        let events = world.apply(&send(&world.state, 1, OPS, vec![Body::text("[!urgent] @bob")]));
        let Some(Event::Posted { runs, .. }) = events.last() else { panic!("{events:?}") };
        let due = world.state.due(device(2)).pop().unwrap();
        let seq = world.last();
        let is_worth = |world: &World| {
            world.state.is_worth_a_push(user(BOB), &due, &runs[0], seq, &runs[0].bodies[0])
        };
        assert!(!is_worth(&world));
        if is_accepted {
            world.report(2, Status::Accepted);
        }
        world.push(PushCommand::End { conversation: OPS, seq });
        assert_eq!(is_worth(&world), !is_accepted);
    }
}

#[test]
fn a_sender_cannot_page_without_end() {
    pages_in_a_day(subscribed(), limits::DAILY_URGENT * limits::URGENT_ROUNDS as usize);
    pages_in_a_day(in_format_7(), 80);
}

fn pages_in_a_day(mut world: World, expected: usize) {
    let mut rings = 0;
    for _ in 0..200 {
        let batch = vec![Body::text("[!urgent] @bob"); 5];
        world.apply(&send(&world.state, 1, OPS, batch));
        assert!(world.rings(2) <= limits::OPEN_URGENT);
        rings += world.rings(2);
        world.report(2, Status::Accepted);
        world.next_rounds();
    }
    assert_eq!(rings, expected);
    let deletions = world
        .state
        .urgent_in(user(BOB), OPS)
        .into_iter()
        .map(|it| Body::deletion(it.message))
        .collect();
    world.send(ALICE, OPS, deletions).unwrap();
    assert_eq!(world.calls(ALICE, "@bob"), Err(Refusal::TooManyUrgent));
    assert!(world.calls(CAROL, "@bob").is_ok());
    world.state.apply(2 * limits::RINGING_WINDOW_MS, &[]);
    assert!(world.calls(ALICE, "@bob").is_ok());
    assert_eq!(world.state.user(user(ALICE)).unwrap().urgent.len(), limits::DAILY_URGENT);
}

#[test]
fn in_format_7_a_hook_only_mentions_beyond_the_limits() {
    let mut world = in_format_7();
    let bot = world.add_bot();
    world.add_token(
        bot,
        99,
        Some(OPS),
        HookCalls { people: vec![user(BOB)], urgent: true, ..HookCalls::default() },
    );
    world.alert(None, "[!urgent] @bob forged");
    assert_eq!(world.rings(2), 0);
    assert_eq!(world.alert(Some(Alert::Firing(1)), "@carol"), ["[!urgent] @bob\n@carol"]);
    assert_eq!(called(world.state.urgent(OPS, world.last()).unwrap()), [BOB]);
    assert_eq!(world.alert(Some(Alert::Firing(1)), "again"), ["@bob\nagain"]);
    let long = "x".repeat(limits::BODY_BYTES);
    assert_eq!(world.alert(Some(Alert::Firing(2)), &long), ["[!urgent] @bob", &long]);
    assert_eq!(world.state.urgent(OPS, world.last().previous()).unwrap().message.number, 4);
    world.alert(Some(Alert::Firing(3)), "third");
    assert_eq!(world.alert(Some(Alert::Firing(4)), "fourth"), ["@bob\nfourth"]);
    assert_eq!(world.alert(Some(Alert::Resolved(1)), "fine"), ["fine"]);
    assert_eq!(world.rings(2), 2);
    world.administer(bot, UserAction::Revoke(vec![device(99)]));
    assert_eq!(world.rings(2), 0);
}

#[test]
fn a_drill_replaces_a_result_from_before_a_restore_that_set_the_time_back() {
    let mut world = subscribed();
    let bot = user(world.add_bot());
    world.state.users.get_mut(&user(BOB)).unwrap().account.drill.at_ms = u64::MAX;
    let drill = Drill { id: 5, bot, device: device(99), room: OPS, people: Vec::new(), rounds: 1 };
    world.push(PushCommand::Drill(drill));
    world.push(PushCommand::End { conversation: OPS, seq: world.last() });
    assert_eq!(world.state.user(user(BOB)).unwrap().account.drill.reach, Reach::NotAccepted);
}

#[test]
fn a_drill_records_how_far_it_got_with_each_person() {
    let mut world = large();
    (7..=10).for_each(|number| world.ask(number, topic(number)).unwrap());
    let bot = user(world.add_bot());
    let drill = Drill { id: 5, bot, device: device(99), room: OPS, people: Vec::new(), rounds: 2 };
    let command = Command::Push(PushCommand::Drill(drill.clone()));
    assert!(texts(world.unchecked(command.clone()))[0].starts_with("[!drill] This is a drill"));
    assert_eq!(world.unread(OPS, 6), (1, 1));
    let seq = world.state.drill_outcome(&drill).unwrap().unwrap().seq;
    world.report(7, Status::Rejected(403));
    world.report(8, Status::Accepted);
    world.report(9, Status::Shown);
    world.ask(10, Attribute::Acknowledge { conversation: OPS, seq }).unwrap();
    assert_eq!(world.rings(10), 1);
    world.push(PushCommand::End { conversation: OPS, seq });
    assert!(texts(world.unchecked(command)).is_empty());
    let results =
        [6, 7, 8, 9, 10].map(|number| world.state.user(user(number)).unwrap().account.drill);
    use Reach::*;
    assert_eq!(
        results.map(|it| it.reach),
        [NoSubscription, NotAccepted, Accepted, Shown, Acknowledged]
    );
    assert_eq!(results.map(|it| it.was_pushed), [false, false, false, true, false]);
}
