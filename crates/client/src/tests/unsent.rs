//! Tests written messages against crashes and power failures at every point of both files: each
//! message is delivered exactly once and in order, or was withdrawn.

use super::for_seeds;
use crate::outbox::Outbox;
use crate::outbox_file::{self, Record};
use crate::send_queue::SendQueue;
use crate::unsent::RoomOutcome;
use crate::waiting::{LocalId, Recipient, WaitingState, Withdrawal};
use crate::{Outgoing, journal};
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, MessageId, UserId};
use rustchat_chat::message::Body;
use rustchat_chat::refusal::Refusal;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

fn user(number: u64) -> Target {
    Target::User(UserId { cluster: ClusterId([3; 16]), number })
}

/// The two files of a device.
#[derive(Clone, PartialEq, Eq)]
struct Files {
    unsent: Vec<u8>,
    outbox: Vec<u8>,
}

/// A device, and a cluster that accepts its messages.
struct Case {
    rng: StdRng,
    dir: tempfile::TempDir,
    queue: SendQueue,
    /// Length of each file that is certainly on disk.
    synced: (usize, usize),
    /// Messages that the cluster has, in order of their numbers.
    committed: Vec<Outgoing>,
    /// Messages on their way to the cluster.
    in_flight: Vec<Outgoing>,
    /// ID, text and recipient of the messages, as they were written.
    written: Vec<(LocalId, String, u64)>,
    withdrawn: BTreeSet<String>,
    count: u64,
}

impl Case {
    fn new(seed: u64) -> Self {
        // In memory if possible, because this syncs about 100,000 times.
        let dir = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
        let queue = SendQueue::new(Outbox::memory(true), None).unwrap();
        let rng = StdRng::seed_from_u64(seed);
        let synced = (0, 0);
        let committed = Vec::new();
        let in_flight = Vec::new();
        let written = Vec::new();
        let withdrawn = BTreeSet::new();
        let mut case =
            Self { rng, dir, queue, synced, committed, in_flight, written, withdrawn, count: 0 };
        case.open();
        case
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn open(&mut self) {
        let outbox = Outbox::open(&self.path("outbox")).unwrap();
        self.queue = SendQueue::new(outbox, Some(&self.path("unsent"))).unwrap();
        self.in_flight.clear();
        let files = self.files();
        self.synced = (files.unsent.len(), files.outbox.len());
    }

    fn files(&self) -> Files {
        let read = |name| std::fs::read(self.path(name)).unwrap_or_default();
        Files { unsent: read("unsent"), outbox: read("outbox") }
    }

    /// Returns a random state of the files between two moments. The file of unsent messages is
    /// written first.
    fn between(&mut self, before: &Files, after: &Files) -> Files {
        let grown = |old: &[u8], new: &[u8]| new.starts_with(old);
        if !grown(&before.unsent, &after.unsent) || !grown(&before.outbox, &after.outbox) {
            return after.clone();
        }
        let steps = after.unsent.len() - before.unsent.len();
        let all = steps + after.outbox.len() - before.outbox.len();
        let at = self.rng.random_range(0..=all);
        let unsent = after.unsent[..before.unsent.len() + at.min(steps)].to_vec();
        let outbox = after.outbox[..before.outbox.len() + at.saturating_sub(steps)].to_vec();
        Files { unsent, outbox }
    }

    /// Kills the process while the files are in this state, sometimes together with the machine.
    fn crash(&mut self, mut files: Files) {
        if self.rng.random_bool(0.3) {
            let keep = |rng: &mut StdRng, file: &mut Vec<u8>, synced: usize| {
                let from = synced.min(file.len());
                file.truncate(rng.random_range(from..=file.len()));
            };
            keep(&mut self.rng, &mut files.unsent, self.synced.0);
            keep(&mut self.rng, &mut files.outbox, self.synced.1);
            files.outbox = after_boot(&files.outbox);
        }
        std::fs::write(self.path("unsent"), &files.unsent).unwrap();
        std::fs::write(self.path("outbox"), &files.outbox).unwrap();
        self.open();
    }

    fn say(&mut self) -> (LocalId, String, u64) {
        self.count += 1;
        let text = format!("message {}", self.count);
        let to = self.rng.random_range(1..4);
        let recipient = match self.rng.random_range(0..3) {
            0 => Recipient::Named(format!("user{to}")),
            _ => Recipient::Known(user(to)),
        };
        let ids = self.queue.write(&recipient, vec![Body::text(text.clone())], 1).unwrap();
        (ids[0], text, to)
    }

    fn look_up(&mut self) {
        for lookup in self.queue.lookups() {
            let number = lookup.name.trim_start_matches("user").parse().unwrap();
            self.queue.named(&lookup, Ok(user(number)));
        }
    }

    /// Answers the lookup of this name.
    fn answer(&mut self, name: &str, result: Result<Target, Refusal>) {
        let lookup = self.queue.lookups().into_iter().find(|lookup| lookup.name == name);
        self.queue.named(&lookup.unwrap(), result);
    }

    /// The targets of the messages that get their numbers now.
    fn targets(&mut self) -> Vec<Target> {
        self.queue.take(true).iter().map(|message| message.to).collect()
    }

    fn connect(&mut self) {
        self.queue.settle(self.committed.len() as u64).unwrap();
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
        let heard = self.rng.random_range(self.queue.done().min(known)..=known);
        self.queue.confirm(heard.min(self.queue.last()));
    }

    fn step(&mut self) {
        let before = self.files();
        let mut interrupted = None;
        let what = self.rng.random_range(0..10);
        match what {
            0..4 => interrupted = Some(self.say()),
            4 => self.connect(),
            5 => self.look_up(),
            6 => {
                let all: Vec<_> = self.written.iter().map(|m| (m.0, m.1.clone())).collect();
                if let Some((id, text)) = all.get(self.rng.random_range(0..=all.len()))
                    && let Withdrawal::Withdrawn(message) = self.queue.withdraw(*id).unwrap()
                {
                    assert_eq!(message.body, Body::text(text.clone()));
                    self.withdrawn.insert(text.clone());
                }
            }
            _ => self.commit(),
        }
        let after = self.files();
        if self.rng.random_bool(0.2) {
            let files = self.between(&before, &after);
            let whole = files == after;
            let withdrawn = self.withdrawn.clone();
            if whole {
                self.note_synced(&before, &after, what < 7);
            } else if files.outbox.len() > before.outbox.len() {
                // The outbox is written only after the other file is synced.
                self.synced.0 = files.unsent.len();
            }
            self.crash(files);
            if !whole {
                // An interrupted step may have taken effect or not.
                let waits = self.queue.waiting();
                let texts: BTreeSet<_> = waits.iter().map(|m| text_of(&m.body)).collect();
                self.withdrawn = withdrawn.difference(&texts).cloned().collect();
                interrupted = interrupted.filter(|(_, text, _)| texts.contains(text));
            }
        } else {
            self.note_synced(&before, &after, what < 7);
        }
        self.written.extend(interrupted);
    }

    /// Updates the synced lengths: new files are synced, and so is what must survive a power
    /// failure. Outcomes need not be.
    fn note_synced(&mut self, before: &Files, after: &Files, all: bool) {
        if all || !after.unsent.starts_with(&before.unsent) {
            self.synced.0 = after.unsent.len();
        }
        if !after.outbox.starts_with(&before.outbox) {
            self.synced.1 = after.outbox.len();
        }
    }

    fn finish(&mut self) {
        for _ in 0..10_000 {
            self.connect();
            self.look_up();
            self.send();
            self.commit();
            if self.queue.pending() == 0 {
                return;
            }
        }
        panic!("{} messages still wait", self.queue.pending());
    }
}

fn text_of(body: &Body) -> String {
    String::from_utf8(body.data.to_vec()).unwrap()
}

/// Returns the outbox file as the next boot of the machine finds it.
fn after_boot(file: &[u8]) -> Vec<u8> {
    let mut rest = Bytes::copy_from_slice(file);
    let Some(start) = journal::take(&mut rest) else { return file.to_vec() };
    let done = u64::from_be_bytes(start[1..9].try_into().unwrap());
    let mut out = Vec::new();
    outbox_file::put(&mut out, &Record::Start { done, boot: 0, device: DeviceId::default() });
    out.extend_from_slice(&rest);
    out
}

#[test]
fn each_is_delivered_once_and_in_order_over_crashes_at_any_point() {
    for_seeds(400, |seed| {
        let mut case = Case::new(seed);
        for _ in 0..case.rng.random_range(1..120) {
            case.step();
        }
        case.finish();
        let mut delivered: BTreeMap<u64, Vec<String>> = BTreeMap::new();
        for message in &case.committed {
            let Target::User(to) = message.to else { panic!("{message:?}") };
            delivered.entry(to.number).or_default().push(text_of(&message.body));
        }
        let mut expected: BTreeMap<u64, Vec<String>> = BTreeMap::new();
        for (_, text, to) in &case.written {
            if !case.withdrawn.contains(text) {
                expected.entry(*to).or_default().push(text.clone());
            }
        }
        assert_eq!(delivered, expected);
    });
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
    assert_eq!(case.queue.by_number(sent[0].number), later);
    let files = case.files();
    case.crash(files);
    let waiting = case.queue.waiting();
    let failed = waiting.iter().find(|m| m.id == lost).unwrap();
    assert_eq!(failed.state, WaitingState::Failed(Refusal::NoSuchUser));
    assert_eq!((text_of(&failed.body), failed.written_ms), ("do not lose me".into(), 7));
    assert!(case.queue.retry(lost).unwrap());
    assert_eq!(case.queue.pending(), 2);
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
    assert_eq!((sent.len(), case.queue.by_number(sent[0].number)), (1, first));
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
    case.queue.named(&early, Ok(user(1)));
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
    let waiting = case.queue.waiting();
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
    case.queue.refuse(number, Refusal::NoSuchUser);
    case.queue.confirm(number);
    let files = case.files();
    case.crash(files);
    assert_eq!(case.queue.waiting()[0].state, WaitingState::Failed(Refusal::NoSuchUser));
    assert!(matches!(case.queue.withdraw(id).unwrap(), Withdrawal::Withdrawn(_)));
    assert_eq!(case.queue.waiting(), []);
}

#[test]
fn a_message_for_a_room_elsewhere_is_kept_until_it_has_its_place_or_is_refused() {
    let mut case = Case::new(1);
    case.connect();
    let bodies = ["appended", "refused", "not told yet"].map(Body::text).to_vec();
    let ids = case.queue.write(&user(2).into(), bodies, 1).unwrap();
    let first = case.queue.take(true)[0].number;
    case.queue.accept(first, 3);
    case.queue.confirm(first + 2);
    assert_eq!(case.queue.pending(), 0, "this cluster has them");
    let states = |case: &Case| case.queue.waiting().iter().map(|m| m.state).collect::<Vec<_>>();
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
