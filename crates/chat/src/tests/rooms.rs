//! Rooms: after every command of many random logs, roles and counts are compared with what the
//! history says.

mod alert_guesses;
mod alerts;
mod attention;
mod audiences;
mod groups;
mod hook_layouts;
mod invitees;
mod limits_of_users;
mod names;
mod private;
mod push;
mod responses;
mod rules;
mod threads;
mod unread;
mod urgent;

use crate::command::{
    Advance, ChangeRoom, Command, Register, Requester, RoomAction, RoomSetting, Send, SessionRef,
    Target,
};
use crate::event::{Event, Outcome};
use crate::feature::Feature;
use crate::ids::{ChangeId, ConversationId, DeviceId, Format, LoginId, MessageId, Seq, UserId};
use crate::limits;
use crate::messages::{Body, BodyKind, Run};
use crate::refusal::Refusal;
use crate::rooms::{RoomState, Switch};
use crate::rows::{RoomMember, RoomRole, Write};
use crate::scripts::{self, CLUSTER, device, seeds, user};
use crate::state::State;
use crate::text::mentions::Mentions;
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;
use std::collections::{BTreeMap, BTreeSet};
use std::slice;

/// Users 1 to 5, each with the device of the same number.
const NAMES: [&str; 5] = ["alice", "bob", "carol", "dave", "erin"];
/// The user number that means an administrator.
const ADMIN: u64 = 0;

/// A message in the history of a room.
struct HistoryEntry {
    /// It never counts as unread: a note, or a change of another message.
    is_quiet: bool,
    /// Later members may see it.
    is_shared: bool,
    is_for_all: bool,
}

/// A state, and a reference model of its rooms' histories.
#[derive(Default)]
struct World {
    state: State,
    /// From seq 1 on.
    lines: BTreeMap<ConversationId, Vec<HistoryEntry>>,
    /// The seqs that mentioned a user while they could read, or that prompted their invitation.
    mentions: BTreeMap<(ConversationId, UserId), BTreeSet<u64>>,
    /// The mentions of users who could not read, with their writers.
    missed: BTreeMap<(ConversationId, UserId), BTreeMap<u64, UserId>>,
    /// The threads that a user follows, by the devices and numbers of their roots.
    followed: BTreeMap<(ConversationId, UserId), BTreeSet<(DeviceId, u64)>>,
    authors: BTreeMap<MessageId, UserId>,
    changes: u128,
    /// The state has messages that the model has not read, so only its own invariants are checked.
    has_no_model: bool,
}

fn register(name: &str, number: u8) -> Command {
    Command::Register(Register {
        name: name.to_owned(),
        password_hash: String::new(),
        device: device(number),
        token_hash: [number; 32],
        device_key: Bytes::new(),
        session: LoginId([number; 16]),
        invite: None,
        proof: Default::default(),
    })
}

impl World {
    fn new() -> Self {
        Self::of_format(Format::CURRENT)
    }

    fn of_format(format: Format) -> Self {
        let mut world = Self::default();
        let found = Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() };
        world.state.apply(1, &[found, Command::SetFormat(format)]);
        for (name, number) in NAMES.iter().zip(1..) {
            world.apply(&register(name, number));
        }
        world
    }

    /// Applies a command as an entry of its own, and checks everything.
    fn apply(&mut self, command: &Command) -> Vec<Event> {
        if self.has_no_model {
            return self.unchecked(command.clone());
        }
        let before = self.state.clone();
        let applied = self.state.apply(0, slice::from_ref(command));
        for write in &applied.writes {
            if let Write::History { conversation, runs } = write
                && self.state.room(*conversation).is_some()
            {
                runs.iter().for_each(|run| self.read(&before, run));
            }
        }
        self.follow_readers(&before, command);
        for room in self.state.rooms.values() {
            self.check(room, &before, command);
        }
        applied.events
    }

    /// Adds new messages to the model, and checks that their sender was allowed to write.
    fn read(&mut self, before: &State, run: &Run) {
        let id = run.conversation;
        let room = self.state.room(id).unwrap();
        let lines = self.lines.entry(id).or_default();
        for (seq, body) in (run.first_seq.0..).zip(&run.bodies) {
            assert_eq!(seq, lines.len() as u64 + 1, "the seqs have a gap");
            let is_shared = room.row.shared_from.is_some_and(|from| from <= Seq(seq));
            let mentions = Mentions::in_body(body, self.state.meta().format);
            lines.push(HistoryEntry {
                is_for_all: mentions.all,
                is_quiet: body.kind == BodyKind::Note || body.is_change(),
                is_shared,
            });
            if body.kind == BodyKind::Note {
                continue;
            }
            let then = before.room(id).unwrap();
            let role = then.role(run.sender);
            let is_open = !then.row.is(Switch::Archived) || body.kind == BodyKind::Deletion;
            assert!(role.is_present() && is_open, "{role:?} wrote");
            let is_moderator = role >= RoomRole::Moderator;
            let may_write =
                is_moderator || !then.row.is(Switch::Moderated) || body.kind == BodyKind::Deletion;
            assert!(may_write, "{role:?} wrote");
            let author = body.refers_to.and_then(|id| self.authors.get(&id));
            let is_own = author.is_none_or(|author| *author == run.sender);
            let may_change = match body.kind {
                BodyKind::Edit => is_own,
                BodyKind::Deletion => is_own || is_moderator,
                _ => true,
            };
            assert!(may_change, "{role:?} changed a message of {author:?}");
            self.authors.insert(run.id(seq - run.first_seq.0), run.sender);
            let is_reply =
                body.kind == BodyKind::Text && self.state.supports(Feature::StrictMentions);
            let answered = if is_reply { body.refers_to } else { None };
            let answered = answered.and_then(|id| self.state.owner(id.device));
            let has_threads = self.state.supports(Feature::Threads);
            let root = if is_reply && has_threads { body.refers_to } else { None };
            let root = root.map(|id| (id.device, id.number));
            for user in self.state.users.values() {
                let key = (id, user.id);
                let is_other = user.id != run.sender;
                let is_meant = mentions.names.contains(&user.name) || answered == Some(user.id);
                if room.reader(user.id).is_none() {
                    let missed = (is_meant && is_other).then_some((seq, run.sender));
                    self.missed.entry(key).or_default().extend(missed);
                    continue;
                }
                let followed = self.followed.entry(key).or_default();
                if !is_other || answered == Some(user.id) {
                    followed.extend(root);
                }
                let is_told = is_meant || root.is_some_and(|root| followed.contains(&root));
                if mentions.all || (is_told && is_other) {
                    self.mentions.entry(key).or_default().insert(seq);
                }
            }
        }
    }

    /// Follows those who begin or cease to read, and checks what an invitation reveals.
    fn follow_readers(&mut self, before: &State, command: &Command) {
        for (id, room) in &self.state.rooms {
            for member in room.members() {
                let key = (*id, member.user);
                let was_reader = before.room(*id).and_then(|it| it.reader(member.user)).is_some();
                if !member.is_reader() {
                    self.followed.remove(&key);
                    self.mentions.remove(&key);
                }
                let Some(invitation) = member.open_invitation() else { continue };
                if was_reader {
                    continue;
                }
                let missed = self.missed.entry(key).or_default();
                let prompts = missed.range(invitation.from.0..).map(|(seq, _)| *seq);
                let for_all = (1..).zip(&self.lines[id]).filter(|(_, line)| line.is_for_all);
                let for_all = for_all.map(|(seq, _)| seq).filter(|seq| *seq >= invitation.from.0);
                self.mentions.insert(key, prompts.chain(for_all).collect());
                let Command::ChangeRoom(ChangeRoom { by, .. }) = command else { panic!() };
                let is_by_inviter =
                    |writer| matches!(by, Requester::User { user, .. } if user == writer);
                assert!(
                    invitation.from == invitation.seq
                        || missed.get(&invitation.from.0).is_some_and(is_by_inviter)
                        || self.lines[id][invitation.from.0 as usize - 1].is_shared,
                    "{member:?} sees too much"
                );
            }
        }
    }

    fn check(&self, room: &RoomState, before: &State, command: &Command) {
        let present = || room.members().iter().filter(|member| member.role.is_present());
        assert!(present().map(|member| &member.user).eq(room.present().iter()));
        let readers = || room.members().iter().filter(|member| member.is_reader());
        assert!(readers().map(|member| &member.user).eq(room.readers().iter()));
        readers().for_each(|member| self.check_counts(room, member));
        let has_owner = present().any(|member| member.role == RoomRole::Owner);
        assert_eq!(has_owner, present().next().is_some(), "nobody owns {:?}", room.row);
        let is_strict = self.state.supports(Feature::StrictRooms);
        assert!(
            !(is_strict && room.row.is(Switch::Private) && room.row.is(Switch::Default)),
            "{:?}",
            room.row
        );
        for member in present() {
            let known = before.room(room.row.id);
            if known.is_none_or(|known| !known.role(member.user).is_present()) {
                self.check_joining(room, member, known, command);
            }
        }
    }

    fn check_counts(&self, room: &RoomState, member: &RoomMember) {
        let later = &self.lines[&room.row.id][usize::try_from(member.read.0).unwrap()..];
        let unread = later.iter().filter(|line| !line.is_quiet).count() as u64;
        let counted = room.unread(member);
        // If notes and messages alternate very often, apply may count notes, too.
        let changes = later.chunk_by(|a, b| a.is_quiet == b.is_quiet).count();
        let is_exact = changes < limits::ROOM_NOTES || unread == 0;
        assert!(counted == unread || (!is_exact && counted > unread), "{counted}, not {unread}");
        let mentions = self.mentions.get(&(room.row.id, member.user));
        let mentions = mentions.map_or(0, |seqs| seqs.range(member.read.next().0..).count());
        let mentions = mentions.max(usize::from(member.role == RoomRole::Invited));
        assert_eq!(room.mentions(member), mentions.min(limits::ROOM_MENTIONS) as u64);
    }

    /// Checks that a user was allowed to join, and sees no earlier messages unless they are shared.
    fn check_joining(
        &self,
        room: &RoomState,
        member: &RoomMember,
        before: Option<&RoomState>,
        command: &Command,
    ) {
        let lines = &self.lines[&room.row.id];
        let is_shared = |seq: u64| lines[usize::try_from(seq - 1).unwrap()].is_shared;
        assert!(
            (member.visible_from.0..member.start().0).all(is_shared),
            "{member:?} sees too much"
        );
        let Some(before) = before.filter(|before| before.row.name.is_some()) else { return };
        assert!(!before.row.is(Switch::Archived), "{member:?} joined an archived room");
        if let Command::ChangeRoom(ChangeRoom { by: Requester::User { user, .. }, .. }) = command {
            assert_eq!(*user, member.user, "only administrators add others");
            let role = before.role(member.user);
            assert!(
                role == RoomRole::Invited
                    || (role == RoomRole::None && !before.row.is(Switch::Private))
            );
        }
    }

    /// A change by a user, or by [`ADMIN`].
    fn order(&mut self, by: u64, room: ConversationId, action: RoomAction) -> Command {
        self.changes += 1;
        let change = ChangeId(self.changes.to_be_bytes());
        let by = match u8::try_from(by).unwrap() {
            0 => Requester::Operator,
            number => {
                let session = SessionRef { device: device(number), epoch: 1 };
                Requester::User { user: user(by), by: session }
            }
        };
        Command::ChangeRoom(ChangeRoom { by, change, room, action })
    }

    fn change(&mut self, by: u64, room: ConversationId, action: RoomAction) -> Result<(), Refusal> {
        let order = self.order(by, room, action);
        result_of(&self.apply(&order))
    }

    fn create(&mut self, by: u64, name: &str, private: bool) -> Result<(), Refusal> {
        let name = name.to_owned();
        let topic = String::new();
        self.change(by, ConversationId::default(), RoomAction::Create { name, topic, private })
    }

    fn role(
        &mut self,
        by: u64,
        room: ConversationId,
        of: u64,
        role: RoomRole,
    ) -> Result<(), Refusal> {
        self.change(by, room, RoomAction::SetRole { user: user(of), role })
    }

    fn set(&mut self, by: u64, room: ConversationId, setting: RoomSetting) -> Result<(), Refusal> {
        let version = self.state.room(room).unwrap().row.version;
        self.change(by, room, RoomAction::Set { setting, version })
    }

    fn send(&mut self, by: u64, room: ConversationId, bodies: Vec<Body>) -> Result<(), Refusal> {
        let send = send(&self.state, u8::try_from(by).unwrap(), room, bodies);
        let outcome = |event: &Event| match event {
            Event::Outcome { outcome: Outcome::Committed { .. }, .. } => Some(Ok(())),
            Event::Outcome { outcome: Outcome::Refused(refusal), .. } => Some(Err(*refusal)),
            _ => None,
        };
        self.apply(&send).iter().find_map(outcome).unwrap()
    }

    fn say(&mut self, by: u64, room: ConversationId, text: &str) -> Result<(), Refusal> {
        self.send(by, room, vec![Body::text(text)])
    }

    /// Moves a user's read marker.
    fn reads(&mut self, number: u64, room: ConversationId, read: Seq) {
        let advance =
            Advance { user: user(number), conversation: room, delivered: read, read, notes: None };
        self.apply(&Command::Marks(vec![advance]));
    }

    fn member(&self, room: ConversationId, number: u64) -> &RoomMember {
        self.state.room(room).unwrap().member(user(number)).unwrap()
    }

    /// Unread messages of a user, and how many of them mention them.
    fn unread(&self, room: ConversationId, number: u64) -> (u64, u64) {
        let member = self.member(room, number);
        let room = self.state.room(room).unwrap();
        (room.unread(member), room.mentions(member))
    }
}

/// The answer to a request. Administrators get none: they look at the state.
fn result_of(events: &[Event]) -> Result<(), Refusal> {
    let result = |event: &Event| match event {
        Event::Changed { result, .. } => Some(*result),
        _ => None,
    };
    events.iter().find_map(result).unwrap_or(Ok(()))
}

/// The next messages of a device to a room.
fn send(state: &State, number: u8, room: ConversationId, mut bodies: Vec<Body>) -> Command {
    bodies.iter_mut().for_each(|body| body.interpret(false));
    let confirmed = state.sent(device(number), 0).map_or(0, |sent| sent.last_number);
    let first_number = confirmed + 1;
    let to = Target::Conversation(room);
    let device = device(number);
    Command::Send(Send { device, epoch: 1, group: 0, first_number, confirmed, to, bodies })
}

/// A random room change, send, read marker or registration.
fn command(rng: &mut StdRng, state: &State) -> Command {
    let room = state.rooms.keys().copied().choose(rng).unwrap_or_default();
    let number = rng.random_range(1..=NAMES.len() as u8);
    match rng.random_range(0..20) {
        0..11 => scripts::rooms::change(rng, state),
        11..16 => {
            let texts = ["hello", "@alice look", "bob: look", "@carol, @dave.", "@all", "@erin"];
            let body = |rng: &mut StdRng| {
                let text = texts[rng.random_range(0..texts.len())];
                if rng.random_bool(0.4) { scripts::referring(rng, text) } else { Body::text(text) }
            };
            let bodies = (0..rng.random_range(1..4)).map(|_| body(rng)).collect();
            send(state, number, room, bodies)
        }
        16..19 => {
            let read = Seq(rng.random_range(0..=state.last_seq(room).unwrap_or_default().0));
            let user = user(number.into());
            Command::Marks(vec![Advance {
                user,
                conversation: room,
                delivered: Seq::ZERO,
                read,
                notes: None,
            }])
        }
        _ => {
            let number = rng.random_range(10..20);
            register(&format!("user{number}"), number)
        }
    }
}

#[test]
#[ignore = "slow: tests/all"]
fn roles_and_counts_are_what_the_history_says() {
    seeds(2_000, |rng| {
        let mut world = World::new();
        for _ in 0..50 {
            let command = command(rng, &world.state);
            world.apply(&command);
        }
    });
}

#[test]
#[ignore = "slow: tests/all"]
fn a_repeated_change_has_the_effect_of_one() {
    seeds(2_000, |rng| {
        let mut state = World::new().state;
        for _ in 0..60 {
            let command = command(rng, &state);
            state.apply(0, slice::from_ref(&command));
            if matches!(command, Command::ChangeRoom(_)) {
                let once = state.clone();
                state.apply(0, slice::from_ref(&command));
                state.meta.last_at_ms = once.meta.last_at_ms;
                assert_eq!(state, once, "{command:?}");
            }
        }
    });
}
