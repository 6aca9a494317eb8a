//! The edits and reactions that members see on each path, and which of them a session lets pass.

use super::fixture::{Server, block_on};
use super::login::{hello, let_in, register, welcomed_after};
use crate::hub::Mailbox;
use crate::irc;
use crate::session::futile::futile;
use crate::session::outcomes::outcomes;
use crate::session::{Failure, Output, Query, QueryResult, Session, queries};
use rustchat_chat::command::{
    ChangeRoom, Command, Requester, RoomAction, RoomSetting, Send, Target,
};
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{
    ChangeId, ClusterId, ConversationId, DeviceId, Format, MessageId, Seq, UserId,
};
use rustchat_chat::messages::visibility::ReadAccess;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::space::{
    Adjustment, DeviceAdjustment, HistoryAdjustment, LastRemoved, SpaceCommand,
};
use rustchat_irc::query::{self, Anchor, Selection};
use rustchat_store::{Removals, Sweeper};
use rustchat_wire::client::decode_reply;
use rustchat_wire::message::{
    ClientFeatures, ConversationInfo, Cursor, Fetch, Hello, Reply, Request, SendRun,
};
use std::time::Duration;
use tokio::time::Instant;

const CLUSTER: ClusterId = ClusterId([7; 16]);
const ALICE: u8 = 1;
const BOB: u8 = 2;
/// A private room and a public one. Alice owns both.
const BOARD: ConversationId = ConversationId(1);
const OPS: ConversationId = ConversationId(2);

fn user(who: u8) -> UserId {
    UserId { cluster: CLUSTER, number: who.into() }
}

fn message(who: u8, number: u64) -> MessageId {
    MessageId { origin: CLUSTER, device: DeviceId([who; 16]), group: 0, number }
}

/// The texts of messages, edits and reactions.
fn texts(runs: &[Run]) -> Vec<String> {
    let bodies = runs.iter().flat_map(|run| &run.bodies);
    let bodies = bodies.filter(|body| body.has_content() && body.kind != BodyKind::Note);
    bodies.map(|body| String::from_utf8_lossy(body.data()).into_owned()).collect()
}

struct Chat {
    server: Server,
    log: Vec<Vec<Command>>,
}

impl Chat {
    fn new() -> Self {
        let mut chat = Self { server: Server::new(1), log: Vec::new() };
        let found = Command::InitCluster { cluster: CLUSTER, name: "west".to_owned() };
        chat.commit(vec![found, Command::SetFormat(Format::CURRENT)]);
        chat.commit(vec![register("alice", ALICE), register("bob", BOB)]);
        for (room, name, private) in [(BOARD, "board", true), (OPS, "ops", false)] {
            let name = name.to_owned();
            let topic = String::new();
            chat.change(room, RoomAction::Create { name, topic, private });
            chat.change(room, RoomAction::SetRole { user: user(ALICE), role: RoomRole::Owner });
        }
        chat
    }

    fn commit(&mut self, commands: Vec<Command>) {
        self.log.push(commands);
        assert!(self.server.apply(&self.log));
    }

    fn change(&mut self, room: ConversationId, action: RoomAction) {
        let change = ChangeId((self.log.len() as u128).to_be_bytes());
        let by = Requester::Operator;
        self.commit(vec![Command::ChangeRoom(ChangeRoom { by, change, room, action })]);
    }

    fn add_bob(&mut self, room: ConversationId) {
        self.change(room, RoomAction::SetRole { user: user(BOB), role: RoomRole::Member });
    }

    fn last_number(&self, who: u8) -> u64 {
        let device = DeviceId([who; 16]);
        self.server.state.read(|r| r.state.sent(device, 0).map_or(0, |sent| sent.last_number))
    }

    /// Commits Alice's bodies unchecked, as a server of version 0.2.0 does. Returns the first ID.
    fn post(&mut self, room: ConversationId, bodies: &[Body]) -> MessageId {
        self.post_to(Target::Conversation(room), bodies)
    }

    fn post_to(&mut self, to: Target, bodies: &[Body]) -> MessageId {
        let device = DeviceId([ALICE; 16]);
        let confirmed = self.last_number(ALICE);
        let first_number = confirmed + 1;
        let bodies = bodies.into();
        let send = Send { device, epoch: 0, group: 0, first_number, confirmed, to, bodies };
        self.commit(vec![Command::Send(send)]);
        message(ALICE, first_number)
    }

    /// Lets retention remove all present messages of a conversation. The last is Alice's latest.
    fn expire(&mut self, conversation: ConversationId) {
        let seq = Seq(self.last_seq(conversation));
        let version = self.server.state.read(|r| r.state.meta().space.version);
        let histories =
            vec![HistoryAdjustment { conversation, remove_upto: seq, bytes: 0, notes: 0 }];
        let last_removed =
            LastRemoved { number: self.last_number(ALICE), conversation, seq, at_ms: 1 };
        let devices =
            vec![DeviceAdjustment { device: DeviceId([ALICE; 16]), bytes: 0, last_removed }];
        let cut = Adjustment { version, histories, devices, recounted: None };
        self.commit(vec![Command::Space(SpaceCommand::Adjust(cut))]);
    }

    /// Deletes the expired messages from the store.
    fn sweep(&self) {
        let removals = self.server.state.read(|r| Removals::of(&r.state));
        assert!(block_on(Sweeper::default().sweep(&*self.server.store, &removals)).unwrap());
    }

    /// Alice writes to Bob. Returns their conversation.
    fn post_direct(&mut self, text: &str) -> ConversationId {
        self.post_to(Target::User(user(BOB)), &[Body::text(text)]);
        self.server.state.read(|r| r.state.direct(user(ALICE), user(BOB))).unwrap()
    }

    fn fetch(&self, who: u8, conversation: ConversationId) -> Vec<Run> {
        let from = self.server.state.read(|r| r.state.removed_upto(conversation)).next().0;
        let fetch = Fetch {
            request: 1,
            conversation,
            from: Seq(from),
            to: Seq::MAX,
            current: false,
            with_changes: false,
        };
        let page = queries::history(
            &self.server.history,
            &self.server.state,
            ReadAccess::joined(user(who)),
            fetch,
        );
        match decode_reply(block_on(page).unwrap()).unwrap() {
            Reply::History { runs, .. } => runs,
            other => panic!("{other:?}"),
        }
    }

    /// A page with its later changes, and the seq at which it ends.
    fn page(&self, who: u8, conversation: ConversationId, to: u64) -> (Vec<Run>, Seq) {
        let fetch = Fetch {
            request: 1,
            conversation,
            from: Seq(1),
            to: Seq(to),
            current: false,
            with_changes: false,
        };
        let Server { history, state, .. } = &self.server;
        let page = block_on(queries::history_with_changes(
            history,
            state,
            ReadAccess::joined(user(who)),
            fetch,
        ));
        match decode_reply(page.unwrap()).unwrap() {
            Reply::History { runs, to, .. } => (runs, to),
            other => panic!("{other:?}"),
        }
    }

    fn last_seq(&self, conversation: ConversationId) -> u64 {
        self.server.state.read(|r| r.state.last_seq(conversation)).unwrap().0
    }

    fn irc_history(&self, who: u8, conversation: ConversationId) -> Vec<Run> {
        let from = Anchor::End;
        let towards = Some(Anchor::Start);
        let request =
            Selection { conversation, from, towards, limit: 100, events: true, deletions: true };
        let Server { history, state, .. } = &self.server;
        let answer =
            irc::history::answer(history, state, user(who), query::Query::History(request));
        block_on(answer).unwrap().runs
    }
}

/// A session, and what its client has received.
struct Online {
    session: Session,
    mailbox: Mailbox,
    now: Instant,
    pushed: Vec<Run>,
    outcomes: Vec<Result<(), Refusal>>,
    /// The conversation and seq of each acknowledged run.
    positions: Vec<(ConversationId, Seq)>,
    described: Vec<ConversationInfo>,
    pages_read: usize,
    /// This many checks of changes fail first.
    failing_checks: usize,
}

impl Online {
    fn new(chat: &mut Chat, who: u8) -> Self {
        let hello = Hello { features: ClientFeatures::ROOMS | ClientFeatures::EDITS, ..hello(who) };
        let mut session = welcomed_after(&chat.server, hello);
        let_in(&chat.server, &mut session, who);
        let mailbox = chat.server.hub.attach();
        let now = Instant::now();
        mailbox.finish_login(user(who), DeviceId([who; 16]), u64::MAX);
        let received = vec![(BOARD, Seq::ZERO), (OPS, Seq::ZERO)];
        session.on_frame(Request::Resume { cursor: Cursor::default(), have: received }, now);
        let pushed = Vec::new();
        let outcomes = Vec::new();
        let mut online = Self {
            session,
            mailbox,
            now,
            pushed,
            outcomes,
            positions: Vec::new(),
            described: Vec::new(),
            pages_read: 0,
            failing_checks: 0,
        };
        online.run(chat);
        online
    }

    /// Drives the session until it has nothing to do.
    fn run(&mut self, chat: &mut Chat) {
        loop {
            while let Some(events) = self.mailbox.try_next() {
                self.session.on_events(events, self.now);
            }
            while self.session.advance(self.now) {}
            let outputs = self.session.outputs();
            if outputs.is_empty() {
                return;
            }
            outputs.into_iter().for_each(|output| self.execute(chat, output));
        }
    }

    fn execute(&mut self, chat: &mut Chat, output: Output) {
        let Server { history, state, .. } = &chat.server;
        match output {
            Output::Ask(Query::Page(request)) => {
                self.pages_read += 1;
                let page = block_on(queries::retained_page(history, state, request)).unwrap();
                self.session.on_answer(QueryResult::Page(request.conversation, Ok(page)), self.now);
            }
            Output::Ask(Query::Futile(..)) if self.failing_checks > 0 => {
                self.failing_checks -= 1;
                self.session.on_answer(QueryResult::Futile(Err(Failure::NoQuorum)), self.now);
                self.now += Duration::from_millis(600);
                self.session.on_tick(self.now);
            }
            Output::Ask(Query::Futile(user, changes)) => {
                let found = block_on(futile(history, state, user, &changes)).unwrap();
                self.session.on_answer(QueryResult::Futile(Ok(found)), self.now);
            }
            Output::Ask(Query::Outcomes { device, from, to, target }) => {
                let found = block_on(outcomes(history, state, device, from, to, target)).unwrap();
                self.session.on_answer(QueryResult::Outcomes(Ok(found)), self.now);
            }
            Output::Send(Reply::Conversations(infos)) => self.described.extend(infos),
            Output::Submit(command) => chat.commit(vec![command]),
            Output::Encoded(frame) => match decode_reply(frame).unwrap() {
                Reply::Push { runs, .. } => self.pushed.extend(runs),
                other => panic!("{other:?}"),
            },
            Output::Send(Reply::Ack(ack)) => {
                for run in ack.outcomes {
                    if let Outcome::Committed { conversation, first_seq, .. } = run.outcome {
                        self.positions.push((conversation, first_seq));
                    }
                    let result = match run.outcome {
                        Outcome::Refused(refusal) => Err(refusal),
                        _ => Ok(()),
                    };
                    self.outcomes.extend((0..run.count).map(|_| result));
                }
            }
            _ => {}
        }
    }

    /// Sends bodies in one run, and returns their outcomes.
    fn send(
        &mut self,
        chat: &mut Chat,
        (who, to): (u8, Target),
        bodies: &[Body],
    ) -> Vec<Result<(), Refusal>> {
        let confirmed = chat.last_number(who);
        let run = SendRun { group: 0, first_number: confirmed + 1, to, bodies: bodies.into() };
        self.session.on_frame(Request::Send { runs: vec![run], confirmed }, self.now);
        self.run(chat);
        std::mem::take(&mut self.outcomes)
    }
}

/// Checks what Bob gets by catching up, as history, and over IRC.
#[track_caller]
fn assert_bob_reads(chat: &mut Chat, room: ConversationId, expected: &[&str]) {
    let mut caught_up = Online::new(chat, BOB).pushed;
    caught_up.retain(|run| run.conversation == room);
    assert!(caught_up.windows(2).all(|pair| pair[0].last_seq() + 1 == pair[1].first_seq));
    assert_eq!(texts(&caught_up), expected);
    assert_eq!(texts(&chat.fetch(BOB, room)), expected);
    assert_eq!(texts(&chat.irc_history(BOB, room)), expected);
}

#[test]
fn changes_of_a_hidden_message_are_hidden() {
    let mut chat = Chat::new();
    let hidden = chat.post(BOARD, &[Body::text("secret")]);
    let elsewhere = chat.post(OPS, &[Body::text("in another room")]);
    chat.add_bob(BOARD);
    let mut bob = Online::new(&mut chat, BOB);
    let shown = chat.post(BOARD, &[Body::text("helo")]);
    let edit = chat.post(BOARD, &[Body::edit("secret 2", hidden), Body::edit("hello", shown)]);
    let changes = [
        Body::reaction("secret 3", hidden),
        Body::edit("secret 4", edit),
        Body::edit("secret 5", elsewhere),
        Body::reply("an answer", hidden),
        Body::reaction("👍", shown),
    ];
    bob.run(&mut chat);
    for change in changes {
        chat.post(BOARD, &[change]);
        bob.run(&mut chat);
    }
    let expected = ["helo", "hello", "an answer", "👍"];
    assert_eq!(texts(&bob.pushed), expected);
    assert_bob_reads(&mut chat, BOARD, &expected);
    assert!(texts(&chat.fetch(ALICE, BOARD)).contains(&"secret 2".to_owned()));
}

#[test]
fn changes_of_a_deleted_message_are_hidden() {
    // More subjects than apply looks up take another path.
    for count in [1, 20] {
        let mut chat = Chat::new();
        chat.add_bob(OPS);
        let first = chat.post(OPS, &vec![Body::text("secret"); count]).number;
        let each = |change: fn(MessageId) -> Body| -> Vec<Body> {
            (first..).take(count).map(|number| change(message(ALICE, number))).collect()
        };
        chat.post(OPS, &each(|id| Body::reaction("secret 2", id)));
        chat.post(OPS, &each(Body::deletion));
        let mut bob = Online::new(&mut chat, BOB);
        chat.post(OPS, &each(|id| Body::edit("secret 3", id)));
        bob.run(&mut chat);
        chat.post(OPS, &each(|id| Body::reaction("secret 4", id)));
        chat.post(OPS, &[Body::text("the end")]);
        bob.run(&mut chat);
        assert_eq!(texts(&bob.pushed), ["the end"]);
        assert_bob_reads(&mut chat, OPS, &["the end"]);
    }
}

#[test]
fn a_change_that_a_member_may_see_costs_their_session_no_read() {
    let mut chat = Chat::new();
    chat.add_bob(BOARD);
    let id = chat.post(BOARD, &[Body::text("helo")]);
    let mut bob = Online::new(&mut chat, BOB);
    let before = bob.pages_read;
    chat.post(BOARD, &[Body::edit("hello", id), Body::reaction("👍", id)]);
    bob.run(&mut chat);
    assert_eq!(texts(&bob.pushed), ["helo", "hello", "👍"]);
    assert_eq!(bob.pages_read, before);
}

#[test]
fn changes_without_an_effect_are_refused() {
    let mut chat = Chat::new();
    let elsewhere = chat.post(BOARD, &[Body::text("in another room")]);
    let here = chat.post(OPS, &[Body::text("helo")]);
    let edit = chat.post(OPS, &[Body::edit("hello", here)]);
    let reaction = chat.post(OPS, &[Body::reaction("👍", here)]);
    let deleted = chat.post(OPS, &[Body::text("oops")]);
    let deletion = chat.post(OPS, &[Body::deletion(deleted)]);
    let refused = chat.post(OPS, &[Body::text("")]);
    let foreign = MessageId { origin: ClusterId([8; 16]), ..here };
    let mut alice = Online::new(&mut chat, ALICE);
    let mut send = |to, bodies: &[Body]| alice.send(&mut chat, (ALICE, to), bodies);
    let ops = Target::Conversation(OPS);
    let missing = Err(Refusal::NoSuchMessage);
    let changes = |id| [Body::edit("x", id), Body::reaction("x", id), Body::deletion(id)];
    for id in [elsewhere, refused, foreign, deletion] {
        assert_eq!(send(ops, &changes(id)), [missing; 3], "{id}");
    }
    assert_eq!(send(Target::User(user(BOB)), &changes(here)), [missing; 3]);
    assert_eq!(send(ops, &changes(deleted)), [missing, missing, Ok(())]);
    assert_eq!(send(ops, &changes(edit)), [missing, Ok(()), Ok(())]);
    assert_eq!(send(ops, &changes(reaction)), [missing, missing, Ok(())]);
    assert_eq!(send(ops, &changes(here)), [Ok(()); 3]);
}

#[test]
fn a_change_waits_for_its_message_and_for_a_majority() {
    let mut chat = Chat::new();
    let mut alice = Online::new(&mut chat, ALICE);
    alice.failing_checks = 2;
    let bodies = [
        Body::text("helo"),
        Body::text(""),
        Body::edit("hello", message(ALICE, 1)),
        Body::edit("of a refused message", message(ALICE, 2)),
        Body::text("bye"),
    ];
    let outcomes = alice.send(&mut chat, (ALICE, Target::Conversation(OPS)), &bodies);
    let size = Err(Refusal::BodySize);
    let missing = Err(Refusal::NoSuchMessage);
    assert_eq!(outcomes, [Ok(()), size, Ok(()), missing, Ok(())]);
    assert_eq!(texts(&chat.fetch(ALICE, OPS)), ["helo", "hello", "bye"]);
}

#[test]
fn moderators_delete_the_notes_with_free_text_even_in_an_archived_room() {
    let mut chat = Chat::new();
    chat.add_bob(OPS);
    let settings = [
        RoomSetting::Topic("secret".to_owned()),
        RoomSetting::Topic("secret 3".to_owned()),
        RoomSetting::Switch(Switch::Archived, true),
    ];
    chat.post(OPS, &[Body::text("secret 2")]);
    for (setting, version) in settings.into_iter().zip(0..) {
        chat.change(OPS, RoomAction::Set { setting, version });
    }
    let with = |chat: &Chat, text: &str| {
        let runs = chat.fetch(BOB, OPS);
        runs.iter().find(|run| run.bodies[0].data() == text).map(|run| run.id(0))
    };
    let deletions =
        ["topic secret", "secret 2", "created"].map(|it| Body::deletion(with(&chat, it).unwrap()));
    let ops = Target::Conversation(OPS);
    let outcomes = Online::new(&mut chat, BOB).send(&mut chat, (BOB, ops), &deletions[..2]);
    assert_eq!(outcomes, [Err(Refusal::NotAllowed), Err(Refusal::NotAuthor)]);
    let outcomes = Online::new(&mut chat, ALICE).send(&mut chat, (ALICE, ops), &deletions);
    assert_eq!(outcomes, [Ok(()), Ok(()), Err(Refusal::NoSuchMessage)]);
    assert_eq!((with(&chat, "topic secret"), with(&chat, "secret 2")), (None, None));
    let topic =
        |chat: &Chat| chat.server.state.read(|r| r.state.room(OPS).unwrap().row.topic.clone());
    assert_eq!(topic(&chat), "secret 3");
    let present = Body::deletion(with(&chat, "topic secret 3").unwrap());
    chat.post(OPS, &[present]);
    assert_eq!((topic(&chat), with(&chat, "topic secret 3")), (String::new(), None));
}

#[test]
fn a_page_brings_the_later_changes_of_the_messages_that_its_reader_sees() {
    let mut chat = Chat::new();
    let hidden = chat.post(BOARD, &[Body::text("hidden")]);
    chat.add_bob(BOARD);
    let [intact, deleted] = ["kept", "deleted"].map(|text| chat.post(BOARD, &[Body::text(text)]));
    let to = chat.last_seq(BOARD);
    let later = chat.post(BOARD, &[Body::text("later")]);
    for (id, name) in [(hidden, "hidden"), (intact, "kept"), (deleted, "deleted"), (later, "later")]
    {
        let edit = |version| Body::edit(format!("{name} {version}"), id);
        chat.post(BOARD, &[edit(2), edit(3), Body::reaction(format!("{name}!"), id)]);
    }
    chat.post(OPS, &[Body::edit("elsewhere", intact), Body::reaction("elsewhere", intact)]);
    let undone = [Body::edit("undone", intact), Body::reaction("undone", intact)];
    let [edit, reaction] = undone.map(|body| chat.post(BOARD, &[body]));
    chat.post(BOARD, &[deleted, edit, reaction].map(Body::deletion));
    let (runs, end) = chat.page(BOB, BOARD, to);
    assert_eq!(texts(&runs), ["kept", "kept 3", "kept!"]);
    assert_eq!(end, Seq(to));
    let all = ["hidden", "kept", "hidden 3", "hidden!", "kept 3", "kept!"];
    assert_eq!(texts(&chat.page(ALICE, BOARD, to).0), all);
}

#[test]
fn a_page_ends_early_to_make_room_for_its_edits() {
    let mut chat = Chat::new();
    let ids: Vec<_> = (0..100).map(|_| chat.post(OPS, &[Body::text("short")])).collect();
    let to = chat.last_seq(OPS);
    for id in &ids {
        chat.post(OPS, &[Body::edit("x".repeat(rustchat_chat::limits::BODY_BYTES), *id)]);
    }
    let (runs, end) = chat.page(ALICE, OPS, to);
    let (page, changes): (Vec<_>, Vec<_>) = runs.into_iter().partition(|run| run.first_seq <= end);
    assert_eq!((texts(&page).len(), page.last().unwrap().last_seq()), (8, end));
    let edited = changes.iter().map(|run| run.bodies[0].refers_to.unwrap());
    assert_eq!(edited.collect::<Vec<_>>(), ids[..8]);
}

/// Another server may have dropped the message already, and then cannot tell who may see the edit.
#[test]
fn a_message_counts_as_removed_although_this_server_still_has_it() {
    let mut chat = Chat::new();
    chat.add_bob(BOARD);
    let old = chat.post(BOARD, &[Body::text("old")]);
    let remove_upto = Seq(chat.last_seq(BOARD));
    chat.post(BOARD, &[Body::edit("better", old), Body::text("new")]);
    assert_eq!(texts(&chat.fetch(BOB, BOARD)), ["old", "better", "new"]);
    let version = chat.server.state.read(|r| r.state.meta().space.version);
    let histories =
        vec![HistoryAdjustment { conversation: BOARD, remove_upto, bytes: 0, notes: 0 }];
    let cut = Adjustment { version, histories, ..Adjustment::default() };
    chat.commit(vec![Command::Space(SpaceCommand::Adjust(cut))]);
    assert_eq!(texts(&chat.fetch(BOB, BOARD)), ["new"]);
    assert_eq!(block_on(chat.server.history.seq_of(BOARD, Seq::FIRST, old)).unwrap(), None);
}

#[test]
fn changes_expire_with_their_message() {
    for is_swept in [false, true] {
        let mut chat = Chat::new();
        chat.add_bob(OPS);
        let old = chat.post(OPS, &[Body::text("secret")]);
        chat.expire(OPS);
        if is_swept {
            chat.sweep();
        }
        let mut bob = Online::new(&mut chat, BOB);
        let kept = chat.post(OPS, &[Body::text("helo")]);
        let edit = chat.post(OPS, &[Body::edit("secret 2", old), Body::edit("hello", kept)]);
        bob.run(&mut chat);
        chat.post(OPS, &[Body::reaction("secret 3", old), Body::reaction("secret 4", edit)]);
        bob.run(&mut chat);
        assert_eq!(texts(&bob.pushed), ["helo", "hello"]);
        assert_bob_reads(&mut chat, OPS, &["helo", "hello"]);
    }
}

#[test]
fn an_expired_message_can_only_be_deleted() {
    let mut chat = Chat::new();
    let old = chat.post(OPS, &[Body::text("old")]);
    chat.expire(OPS);
    let mut alice = Online::new(&mut chat, ALICE);
    let changes = [Body::edit("x", old), Body::reaction("x", old), Body::deletion(old)];
    let missing = Err(Refusal::NoSuchMessage);
    let outcomes = alice.send(&mut chat, (ALICE, Target::Conversation(OPS)), &changes);
    assert_eq!(outcomes, [missing, missing, Ok(())]);
}

#[test]
fn an_expired_message_is_acknowledged_in_its_own_conversation() {
    let mut chat = Chat::new();
    let direct = chat.post_direct("old");
    chat.expire(direct);
    chat.post(OPS, &[Body::text("old")]);
    chat.expire(OPS);
    chat.sweep();
    let mut alice = Online::new(&mut chat, ALICE);
    let targets = [Target::User(user(BOB)), Target::Conversation(OPS)];
    let again = |(to, first_number)| SendRun {
        group: 0,
        first_number,
        to,
        bodies: vec![Body::text("old")],
    };
    let runs = targets.into_iter().zip(1..).map(again).collect();
    alice.session.on_frame(Request::Send { runs, confirmed: 0 }, alice.now);
    alice.run(&mut chat);
    assert_eq!(alice.positions, [(direct, Seq(1)), (OPS, Seq(chat.last_seq(OPS)))]);
}

#[test]
fn a_client_is_told_when_direct_messages_expire() {
    let mut chat = Chat::new();
    let direct = chat.post_direct("old");
    let mut bob = Online::new(&mut chat, BOB);
    bob.described.clear();
    chat.expire(direct);
    bob.run(&mut chat);
    let removed: Vec<_> = bob.described.iter().map(|info| (info.id, info.removed_upto)).collect();
    assert_eq!(removed, [(direct, Seq(1))]);
}
