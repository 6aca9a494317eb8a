//! Tests the outbox of a running client against crashes and power failures at any point: each
//! message is delivered exactly once and in order, or was withdrawn.

use super::for_seeds;
use crate::outbox::{Outbox, RoomOutcome};
use crate::send_queue::SendQueue;
use crate::waiting::{LocalId, Recipient, WaitingState, Withdrawal};
use crate::{Outgoing, journal};
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, MessageId, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

/// The recipient of streamed messages, which overtake held ones.
const STREAM: u64 = 9;

fn user(number: u64) -> Target {
    Target::User(UserId { cluster: ClusterId([3; 16]), number })
}

/// A message that the program has handed over.
struct Said {
    /// `None` if it was streamed.
    id: Option<LocalId>,
    text: String,
    to: u64,
    /// It may be lost: its call has not returned, or it was streamed and is not synced.
    at_risk: bool,
}

/// A device, and a cluster that accepts its messages.
struct Case {
    rng: StdRng,
    dir: tempfile::TempDir,
    device: DeviceId,
    queue: SendQueue,
    /// Length of the journal that is certainly on disk.
    synced: usize,
    /// Messages that the cluster got from earlier identities of the device.
    earlier: Vec<Outgoing>,
    /// Messages that the cluster has, in order of their numbers.
    committed: Vec<Outgoing>,
    /// Messages on their way to the cluster.
    in_flight: Vec<Outgoing>,
    /// The texts that must be delivered.
    said: Vec<Said>,
    count: u64,
}

impl Case {
    fn new(seed: u64) -> Self {
        let mut case = Self {
            rng: StdRng::seed_from_u64(seed),
            // In memory if possible, because this syncs about 100,000 times.
            dir: tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap(),
            device: DeviceId([1; 16]),
            queue: SendQueue::new(Outbox::memory(true)),
            synced: 0,
            earlier: Vec::new(),
            committed: Vec::new(),
            in_flight: Vec::new(),
            said: Vec::new(),
            count: 0,
        };
        case.open();
        case
    }

    fn open(&mut self) {
        let outbox = Outbox::read(&self.dir.path().join("outbox"), None).unwrap();
        self.queue = SendQueue::new(outbox.resume(self.device));
        self.in_flight.clear();
        self.synced = self.journal().len();
    }

    fn path(&self) -> PathBuf {
        let plain = self.dir.path().join("outbox");
        if plain.is_file() { plain } else { plain.with_extension("journal") }
    }

    fn journal(&self) -> Vec<u8> {
        fs::read(self.path()).unwrap()
    }

    /// Ends the process when the journal has this length, perhaps together with the machine.
    fn crash(&mut self, length: usize, power_fails: bool) {
        let mut journal = self.journal();
        journal.truncate(length);
        if power_fails {
            journal.truncate(self.rng.random_range(self.synced..=length));
            journal = with_boot(&journal, &[0; 16]);
        }
        fs::write(self.path(), journal).unwrap();
        self.open();
    }

    fn say(&mut self, streamed: bool) {
        self.count += 1;
        let text = format!("message {}", self.count);
        let bodies = vec![Body::text(text.clone())];
        let to = if streamed { STREAM } else { self.rng.random_range(1..4) };
        let id = if streamed {
            self.queue.change().append(user(to), bodies).unwrap();
            None
        } else {
            let recipient = match self.rng.random_range(0..3) {
                0 => Recipient::Named(format!("user{to}")),
                _ => Recipient::Known(user(to)),
            };
            Some(self.queue.write(&recipient, bodies, 1).unwrap()[0])
        };
        self.said.push(Said { id, text, to, at_risk: true });
    }

    /// Tries to withdraw a message. Returns it with its position, if that succeeds.
    fn withdraw(&mut self) -> Option<(usize, Said)> {
        let index = self.rng.random_range(0..=self.said.len());
        let id = self.said.get(index)?.id?;
        let Withdrawal::Withdrawn(message) = self.queue.withdraw(id).unwrap() else { return None };
        assert_eq!(text_of(&message.body), self.said[index].text);
        Some((index, self.said.remove(index)))
    }

    /// The cluster is restored without the messages that have no outcome, and the device gets a new
    /// identity. Its process may end before it has renumbered them.
    fn restore(&mut self) {
        self.committed.truncate(self.queue.outbox().done() as usize);
        self.earlier.append(&mut self.committed);
        self.device.0[0] += 1;
        if self.rng.random() {
            self.queue.change_device(self.device).renumber(0).unwrap();
        }
        self.open();
    }

    fn look_up(&mut self) {
        for lookup in self.queue.lookups() {
            let number = lookup.name.trim_start_matches("user").parse().unwrap();
            self.queue.on_lookup(&lookup, Ok(user(number)));
        }
    }

    /// Answers the lookup of this name.
    fn answer(&mut self, name: &str, result: Result<Target, Refusal>) {
        let lookup = self.queue.lookups().into_iter().find(|lookup| lookup.name == name);
        self.queue.on_lookup(&lookup.unwrap(), result);
    }

    /// The targets of the messages that get their numbers now.
    fn targets(&mut self) -> Vec<Target> {
        self.queue.take(true).iter().map(|message| message.to).collect()
    }

    fn connect(&mut self) {
        self.queue.change().settle(self.committed.len() as u64).unwrap();
        self.send();
    }

    fn send(&mut self) {
        // The first messages that a process sends are those left by earlier ones.
        self.in_flight.extend(self.queue.take(true));
    }

    /// The cluster accepts some of the messages on their way. The client may learn of it.
    fn commit(&mut self) {
        let upto = self.rng.random_range(0..=self.in_flight.len());
        for message in self.in_flight.drain(..upto) {
            let next = self.committed.len() as u64 + 1;
            assert!(message.number <= next, "a gap before {}", message.number);
            if message.number == next {
                self.committed.push(message);
            } else {
                let first = &self.committed[usize::try_from(message.number - 1).unwrap()];
                assert_eq!(*first, message, "another message under the same number");
            }
        }
        let known = self.committed.len() as u64;
        let heard = self.rng.random_range(self.queue.outbox().done().min(known)..=known);
        self.queue.change().confirm(heard).unwrap();
    }

    fn step(&mut self) {
        let path = self.path();
        let before = self.journal();
        let mut withdrawn = None;
        match self.rng.random_range(0..25) {
            0..7 => self.say(false),
            7..10 if self.queue.outbox().can_number() => self.say(true),
            7..13 => self.connect(),
            13..15 => self.look_up(),
            15..17 => withdrawn = self.withdraw(),
            17 if self.queue.outbox().is_settled() => self.restore(),
            _ => self.commit(),
        }
        let after = self.journal();
        let is_replaced = path != self.path() || !after.starts_with(&before);
        let is_interrupted = !is_replaced && after != before && self.rng.random_bool(0.15);
        if is_interrupted {
            let length = self.rng.random_range(before.len()..=after.len());
            if let Some((index, said)) = withdrawn {
                self.said.insert(index, Said { at_risk: true, ..said });
            }
            return self.crash_and_check(length);
        }
        // The background sync never runs here.
        if self.queue.unsynced().is_none() && after != before || is_replaced {
            self.synced = after.len();
        }
        let is_synced = self.synced == after.len();
        self.said.iter_mut().for_each(|said| said.at_risk &= said.id.is_none() && !is_synced);
        if self.rng.random_bool(0.1) {
            self.crash_and_check(after.len());
        }
    }

    /// Crashes. What was at risk and is lost need not be delivered.
    fn crash_and_check(&mut self, length: usize) {
        let power_fails = self.rng.random_bool(0.4);
        self.crash(length, power_fails);
        let waiting = self.queue.outbox().waiting().into_iter().map(|m| m.body);
        let arrived = self.earlier.iter().chain(&self.committed).map(|m| m.body.clone());
        let kept: Vec<_> = waiting.chain(arrived).map(|body| text_of(&body)).collect();
        self.said.retain(|said| !said.at_risk || kept.contains(&said.text));
        self.said.iter_mut().for_each(|said| said.at_risk = false);
    }

    fn finish(&mut self) {
        for _ in 0..10_000 {
            self.connect();
            self.look_up();
            self.send();
            self.commit();
            if self.queue.outbox().unfinished() == 0 {
                return;
            }
        }
        panic!("{} messages still wait", self.queue.outbox().unfinished());
    }
}

pub(super) fn text_of(body: &Body) -> String {
    String::from_utf8(body.data().to_vec()).unwrap()
}

/// Returns a journal with another boot ID.
pub(super) fn with_boot(file: &[u8], boot: &[u8]) -> Vec<u8> {
    let mut rest = Bytes::copy_from_slice(file);
    let start = journal::take(&mut rest).unwrap();
    let mut out = Vec::new();
    journal::put(&mut out, |out| out.extend([&start[..9], boot, &start[25..]].concat()));
    out.extend_from_slice(&rest);
    out
}

#[test]
#[ignore = "slow: tests/all"]
fn each_is_delivered_once_and_in_order_over_crashes_at_any_point() {
    for_seeds(400, |seed| {
        let mut case = Case::new(seed);
        for _ in 0..case.rng.random_range(1..120) {
            case.step();
        }
        case.finish();
        let mut delivered: BTreeMap<u64, Vec<String>> = BTreeMap::new();
        for message in case.earlier.iter().chain(&case.committed) {
            let Target::User(to) = message.to else { panic!("{message:?}") };
            delivered.entry(to.number).or_default().push(text_of(&message.body));
        }
        let mut expected: BTreeMap<u64, Vec<String>> = BTreeMap::new();
        for said in &case.said {
            expected.entry(said.to).or_default().push(said.text.clone());
        }
        assert_eq!(delivered, expected);
        assert_eq!(case.queue.outbox().waiting(), []);
    });
}

#[test]
fn a_body_is_stored_once_and_its_id_is_never_used_again() {
    let mut case = Case::new(1);
    let write = |case: &mut Case, text: &str| {
        case.queue.write(&user(2).into(), vec![Body::text(text)], 1).unwrap()[0]
    };
    write(&mut case, "early");
    case.connect();
    let last = write(&mut case, "later");
    for _ in 0..2 {
        assert_eq!(case.queue.outbox().pending(), 2);
        for text in [b"early", b"later"] {
            assert_eq!(case.journal().windows(5).filter(|part| part == text).count(), 1);
        }
        case.open();
    }
    case.finish();
    case.queue.close();
    case.open();
    assert!(write(&mut case, "next") > last);
}

#[test]
fn the_file_is_bounded_while_failed_messages_stay() {
    let mut case = Case::new(1);
    case.connect();
    let large = Body::text("x".repeat(limits::BODY_BYTES));
    let failed = case.queue.write(&"nobody".into(), vec![large.clone()], 1).unwrap()[0];
    case.answer("nobody", Err(Refusal::NoSuchUser));
    for _ in 0..2 * limits::OUTBOX_FILE / limits::BODY_BYTES as u64 {
        let id = case.queue.write(&"somebody".into(), vec![large.clone()], 1).unwrap()[0];
        case.queue.withdraw(id).unwrap();
    }
    assert!((case.journal().len() as u64) < limits::OUTBOX_FILE * 3 / 2);
    case.open();
    assert!(case.queue.outbox().waiting().iter().map(|m| m.id).eq([failed]));
}

#[test]
fn messages_after_a_damaged_one_are_sent_unless_the_cluster_has_them() {
    for (known, expected) in [(1, vec!["third", "fourth"]), (3, vec!["fourth"]), (4, vec![])] {
        let mut case = Case::new(1);
        case.connect();
        case.queue.write(&user(2).into(), ["first", "wreck"].map(Body::text).into(), 1).unwrap();
        case.queue.write(&user(2).into(), vec![Body::text("third")], 1).unwrap();
        case.queue.change().append(user(2), vec![Body::text("fourth")]).unwrap();
        let mut journal = case.journal();
        let at = journal.windows(5).position(|part| part == b"wreck").unwrap();
        journal[at] ^= 1;
        fs::write(case.path(), journal).unwrap();
        case.open();
        case.queue.change().settle(known).unwrap();
        let sent = case.queue.take(true);
        let new = sent.iter().filter(|m| m.number > known).map(|m| text_of(&m.body));
        assert_eq!(new.collect::<Vec<_>>(), expected, "the cluster has {known}");
    }
}

#[test]
fn nothing_gets_a_number_while_the_file_cannot_be_written() {
    let mut case = Case::new(1);
    case.queue.write(&user(2).into(), vec![Body::text("hello")], 1).unwrap();
    let obstacle = case.dir.path().join("outbox.new");
    fs::create_dir(&obstacle).unwrap();
    case.open();
    case.connect();
    assert_eq!(case.in_flight, []);
    assert!(case.queue.write(&user(2).into(), vec![Body::text("refused")], 1).is_err());
    fs::remove_dir(&obstacle).unwrap();
    case.finish();
    assert!(case.committed.iter().map(|m| text_of(&m.body)).eq(["hello"]));
}

#[test]
fn a_name_that_does_not_exist_fails_its_message_and_keeps_the_text() {
    let mut case = Case::new(1);
    case.connect();
    let write = |case: &mut Case, name: &str, text: &str| {
        let body = vec![Body::text(text)];
        case.queue.write(&Recipient::from(name), body, 7).unwrap()[0]
    };
    let lost = write(&mut case, "nobody", "do not lose me");
    let later = write(&mut case, "user2", "I follow");
    assert_eq!(case.queue.lookups().len(), 2);
    case.answer("user2", Ok(user(2)));
    assert_eq!(case.queue.take(true), [], "not before the first one's name was looked up");
    case.answer("nobody", Err(Refusal::NoSuchUser));
    let sent = case.queue.take(true);
    assert_eq!(sent.len(), 1);
    assert_eq!(case.queue.outbox().by_number(sent[0].number), later);
    case.open();
    let waiting = case.queue.outbox().waiting();
    let failed = waiting.iter().find(|m| m.id == lost).unwrap();
    assert_eq!(failed.state, WaitingState::Failed(Refusal::NoSuchUser));
    assert_eq!((text_of(&failed.body), failed.written_ms), ("do not lose me".into(), 7));
    assert!(case.queue.retry(lost).unwrap());
    assert_eq!(case.queue.outbox().unfinished(), 2);
}

#[test]
fn a_cluster_that_does_not_answer_for_its_names_holds_up_nobody_else() {
    let mut case = Case::new(1);
    case.connect();
    let first = case.queue.write(&"eve@east".into(), vec![Body::text("far")], 1).unwrap()[0];
    case.queue.write(&user(2).into(), vec![Body::text("near")], 2).unwrap();
    assert_eq!(case.queue.take(true), []);
    case.answer("eve@east", Err(Refusal::Unreachable));
    assert_eq!(case.queue.take(true).len(), 1);
    case.answer("eve@east", Ok(user(9)));
    let sent = case.queue.take(true);
    assert_eq!((sent.len(), case.queue.outbox().by_number(sent[0].number)), (1, first));
}

#[test]
fn a_lookup_counts_only_for_the_messages_written_before_it() {
    let mut case = Case::new(1);
    case.connect();
    let write = |case: &mut Case| {
        case.queue.write(&"oncall".into(), vec![Body::text("wake up")], 1).unwrap()[0]
    };
    write(&mut case);
    let early = case.queue.lookups().remove(0);
    write(&mut case);
    case.queue.on_lookup(&early, Ok(user(1)));
    assert_eq!(case.targets(), [user(1)]);
    case.answer("oncall", Ok(user(2)));
    assert_eq!(case.targets(), [user(2)]);
    let third = write(&mut case);
    case.answer("oncall", Err(Refusal::NoSuchUser));
    assert_eq!(case.targets(), [], "the former owner gets nothing");
    write(&mut case);
    case.answer("oncall", Ok(user(3)));
    assert_eq!(case.targets(), [user(3)]);
    assert!(case.queue.retry(third).unwrap());
    assert_eq!(case.targets(), [], "a retry looks the name up again");
    case.answer("oncall", Ok(user(4)));
    assert_eq!(case.targets(), [user(4)]);
}

#[test]
fn a_followed_room_keeps_its_name_until_another_room_has_it() {
    let mut case = Case::new(1);
    case.connect();
    let room = |number| Target::Conversation(ConversationId(number));
    case.queue.follow("#inc", room(1));
    let gone = Err(Refusal::NoSuchConversation);
    for (answer, expected) in [(gone, 1), (Ok(room(2)), 2), (gone, 2)] {
        case.queue.write(&"#inc".into(), vec![Body::text("disk full")], 1).unwrap();
        case.answer("#inc", answer);
        assert_eq!(case.targets(), [room(expected)]);
    }
}

#[test]
fn an_edit_fails_where_some_servers_do_not_know_edits() {
    let mut case = Case::new(1);
    let edit = Body::edit("hello", MessageId::default());
    let write = |case: &mut Case, body: &Body| {
        case.queue.write(&user(2).into(), vec![body.clone()], 1).unwrap()[0]
    };
    let early = write(&mut case, &edit);
    case.connect();
    let late = write(&mut case, &edit);
    write(&mut case, &Body::text("hello"));
    case.send();
    assert_eq!(case.in_flight.len(), 1, "only the text");
    let failed = WaitingState::Failed(Refusal::NoEditsYet);
    let waiting = case.queue.outbox().waiting();
    let failed = waiting.iter().filter(|message| message.state == failed);
    assert!(failed.map(|message| message.id).eq([early, late]));
    case.queue.set_edits(true);
    assert!(case.queue.retry(early).unwrap());
    case.send();
    assert_eq!(case.in_flight.last().map(|message| &message.body), Some(&edit));
}

#[test]
fn a_refused_message_keeps_its_text_until_it_is_withdrawn() {
    let mut case = Case::new(1);
    case.connect();
    let id = case.queue.write(&user(2).into(), vec![Body::text("hello")], 1).unwrap()[0];
    let number = case.queue.take(true)[0].number;
    assert_eq!(case.queue.withdraw(id).unwrap(), Withdrawal::TooLate);
    case.queue.change().refuse(number, Refusal::NoSuchUser);
    case.queue.change().confirm(number).unwrap();
    case.open();
    assert_eq!(case.queue.outbox().waiting()[0].state, WaitingState::Failed(Refusal::NoSuchUser));
    assert!(matches!(case.queue.withdraw(id).unwrap(), Withdrawal::Withdrawn(_)));
    assert_eq!(case.queue.outbox().waiting(), []);
}

#[test]
fn a_message_for_a_room_elsewhere_is_kept_until_it_has_its_place_or_is_refused() {
    let mut case = Case::new(1);
    case.connect();
    let bodies = ["appended", "refused", "not told yet"].map(Body::text).to_vec();
    let ids = case.queue.write(&user(2).into(), bodies, 1).unwrap();
    let first = case.queue.take(true)[0].number;
    case.queue.change().accept(first, 3);
    case.queue.change().confirm(first + 2).unwrap();
    assert_eq!(case.queue.outbox().unfinished(), 0, "this cluster has them");
    let states =
        |case: &Case| case.queue.outbox().waiting().iter().map(|m| m.state).collect::<Vec<_>>();
    let accepted = |number| WaitingState::Accepted { number };
    assert_eq!(states(&case), [first, first + 1, first + 2].map(accepted));
    assert_eq!(case.queue.withdraw(ids[0]).unwrap(), Withdrawal::TooLate);
    case.open();
    assert_eq!(states(&case), [first, first + 1, first + 2].map(accepted));
    case.queue.record_room_outcomes(|number| match number - first {
        0 => RoomOutcome::Appended,
        1 => RoomOutcome::Refused(Refusal::Banned),
        _ => RoomOutcome::Unknown,
    });
    let after = [WaitingState::Failed(Refusal::Banned), accepted(first + 2)];
    assert_eq!(states(&case), after);
    case.open();
    assert_eq!(states(&case), after);
}

#[test]
fn an_overdue_message_waits_for_confirmation_and_delays_no_other() {
    const DAY_MS: u64 = 24 * 60 * 60 * 1000;
    let texts = |sent: Vec<Outgoing>| sent.into_iter().map(|m| m.body).collect::<Vec<_>>();
    let day = std::time::Duration::from_millis(DAY_MS);
    for confirm_after in [Some(day), None] {
        let mut queue = SendQueue::new(Outbox::memory(true)).confirm_after(confirm_after);
        let write = |queue: &mut SendQueue, text: &str, at_ms| {
            queue.write(&user(2).into(), vec![Body::text(text)], at_ms).unwrap()[0]
        };
        // The connection ends after the first message has got its number.
        queue.set_accepting(true);
        write(&mut queue, "numbered", 1);
        queue.set_accepting(false);
        let old = write(&mut queue, "old", 1);
        write(&mut queue, "new", DAY_MS);
        queue.mark_overdue(DAY_MS + 2);
        if confirm_after.is_none() {
            assert_eq!(texts(queue.take(true)), ["numbered", "old", "new"].map(Body::text));
            continue;
        }
        assert_eq!(queue.overdue(), [old]);
        assert_eq!(texts(queue.take(true)), ["numbered", "new"].map(Body::text));
        assert!(queue.confirm(old, DAY_MS + 3));
        queue.mark_overdue(DAY_MS + 4);
        assert_eq!(texts(queue.take(true)), [Body::text("old")]);
    }
}
