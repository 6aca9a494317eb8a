//! Drives the chat screen with keys and client events.

mod attention;
mod catch_up;
mod commands;
mod completion;
mod costs;
mod edits;
mod favourites;
mod files;
mod groups;
mod hostile;
mod intents;
mod invitations;
mod logs;
mod look;
mod mentions;
mod menu;
mod message_links;
mod names;
mod overdue;
mod overlays;
mod pages;
mod paging;
mod people;
mod plain;
mod presence;
mod previews;
mod reading;
mod resolved_names;
mod rooms;
mod screens;
mod scripts;
mod search;
mod security;
mod seeds;
mod seen_mentions;
mod settings;
mod start;
mod threads;
mod timelines;
mod tray;
mod typing;
mod unread;
mod urgent;

use super::effect::Effect;
use super::effects::requests;
use super::input::update::{settle, update};
use super::model::{Model, UnsentCounts};
use super::msg::Msg;
use super::request::{AnyRequest, Request};
use super::view;
use crate::keymap;
use crate::theme::Theme;
use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use jiff::tz::TimeZone;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use rustchat_chat::command::Target;
use rustchat_chat::ids::{ClusterId, ConversationId, DeviceId, LogIndex, NodeId, Seq, UserId};
use rustchat_chat::messages::{Body, Run};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{Kind, RoomRole};
use rustchat_client_core::{
    ClientEvent, Connection, DetailsUpdate, LocalId, PeopleUpdate, Recipient, WaitingFile,
    WaitingMessage, WaitingState,
};
use rustchat_wire::message::{ClusterState, ConversationInfo, MarkEntry, Member, RoomInfo};

/// Monday, 23 November 2026, 14:02:00 UTC.
const START_MS: u64 = 1_795_442_520_000;
const ALICE: u64 = 1;
const BOB: u64 = 2;
const NAMES: [&str; 5] = ["", "alice", "bob", "carol", "dave"];

fn user(number: u64) -> UserId {
    UserId { cluster: ClusterId([1; 16]), number }
}

fn conversation(n: u64) -> ConversationId {
    ConversationId::new(0, n)
}

/// Alice's chat screen, fed with client events written by hand.
struct Bench {
    model: Model,
    effects: Vec<Effect>,
    /// All requests so far, the oldest first. Unlike `effects`, tests never clear them.
    requests: Vec<AnyRequest<Effect>>,
    /// The contents of the client's outbox.
    waiting: Vec<WaitingMessage>,
    files: Vec<WaitingFile>,
    overdue: Vec<LocalId>,
    theme: Theme,
}

impl Bench {
    /// A screen that has received no event yet.
    fn cold(columns: u16, rows: u16) -> Self {
        let model = Model::new("alice".into(), TimeZone::UTC, (columns, rows), START_MS);
        let theme = Theme::choose(Some("dark"), |_| None).unwrap();
        Self {
            model,
            effects: Vec::new(),
            requests: Vec::new(),
            waiting: Vec::new(),
            files: Vec::new(),
            overdue: Vec::new(),
            theme,
        }
    }

    /// Logged in at n2, n1 leads, and there is a conversation with bob of `last` messages.
    fn new(columns: u16, rows: u16, last: u64) -> Self {
        let mut bench = Self::cold(columns, rows);
        bench.ready(2);
        bench.cluster(Some(1), 8, 3);
        bench.talk(1, &[ALICE, BOB], last, last);
        bench
    }

    fn msg(&mut self, msg: Msg) {
        let mut effects = update(&mut self.model, msg);
        effects.extend(settle(&mut self.model));
        for effect in &effects {
            if let Effect::Request(request) = effect {
                self.requests.push(request.clone());
            }
        }
        self.effects.extend(effects);
    }

    /// The requests of this type among the effects.
    fn requested<R: Request>(&self) -> Vec<R> {
        self.effects.iter().filter_map(as_request).cloned().collect()
    }

    /// As `requested`, and clears the effects.
    fn take_requested<R: Request>(&mut self) -> Vec<R> {
        let requests = self.requested();
        self.effects.clear();
        requests
    }

    #[track_caller]
    fn assert_requested<R: Request>(&self, request: &R) {
        assert!(self.requested().contains(request), "{request:?} is not in {:?}", self.effects);
    }

    /// Answers the last request of this type.
    #[track_caller]
    fn answer<R: Request>(&mut self, output: R::Output) {
        let last = self.requests.iter().rev().find_map(AnyRequest::get::<R>);
        self.answer_to(&last.expect("no such request").clone(), output);
    }

    /// Answers the last request that equals this one.
    #[track_caller]
    fn answer_to<R: Request>(&mut self, request: &R, output: R::Output) {
        let last = self.requests.iter().rfind(|it| it.get() == Some(request));
        let answer = last.expect("no such request").answer::<R>(output);
        self.msg(Msg::Answer(answer.unwrap()));
    }

    /// Reports that the messages of the last `Withdraw` were withdrawn.
    fn withdrawn(&mut self, taken: &[u64], late: usize, last: Option<Body>) {
        let taken = taken.iter().copied().map(LocalId).collect();
        let withdrawn = requests::Withdrawn { taken, had_failed: false, late, last };
        self.answer::<requests::Withdraw>(Ok(withdrawn));
    }

    /// Connected to servers that have threads, with #ops open. Bob owns it, and nothing is unread.
    fn with_threads(last: u64) -> Self {
        let mut bench = Self::new(80, 24, 0);
        bench.msg(Msg::HasThreads(true));
        bench.tell(ClientEvent::Conversation(room(2, "ops", &[BOB, ALICE], last, last)));
        bench.tell(ClientEvent::Details(DetailsUpdate::All(Some(Default::default()))));
        bench.keys("/switch_#ops enter");
        bench.after(2_000);
        bench.effects.clear();
        bench
    }

    fn tell(&mut self, event: ClientEvent) {
        self.msg(Msg::Client(event));
    }

    fn ready(&mut self, node_id: u32) {
        let server = format!("127.0.0.1:710{node_id}");
        let cluster = "west".into();
        let user = user(ALICE);
        let ready =
            Connection::Ready { server, node_id: NodeId(node_id), cluster, user, via: None };
        self.tell(ClientEvent::Connection(ready));
    }

    fn cluster(&mut self, leader: Option<u32>, term: u64, live: u32) {
        self.tell(ClientEvent::Cluster(ClusterState {
            leader: leader.map(NodeId),
            term,
            live,
            voters: 3,
        }));
    }

    /// Reports a conversation as the client does at login. `read` is alice's read marker.
    fn talk(&mut self, n: u64, who: &[u64], last_seq: u64, read: u64) {
        let member = |&u: &u64| {
            let mark = if u == ALICE { read } else { 0 };
            Member { delivered: Seq(mark), read: Seq(mark), ..member(u, RoomRole::None) }
        };
        self.tell(ClientEvent::Conversation(ConversationInfo {
            id: conversation(n),
            kind: Kind::Direct,
            members: who.iter().map(member).collect(),
            last_seq: Seq(last_seq),
            title: String::new(),
            last_at_ms: 0,
            removed_upto: Seq::ZERO,
            room: None,
        }));
    }

    /// Consecutive messages from one sender.
    fn say(&mut self, n: u64, from: u64, first_seq: u64, texts: &[&str]) {
        self.tell(ClientEvent::Messages(run(n, from, first_seq, texts)));
    }

    /// Consecutive messages or notes from one sender in a room.
    fn post(&mut self, n: u64, from: u64, first_seq: u64, bodies: Vec<Body>) {
        let sender_name = name(from).to_owned();
        let run = Run { sender_name, bodies, ..run(n, from, first_seq, &[]) };
        self.tell(ClientEvent::Messages(run));
    }

    /// Puts an own message into the outbox.
    fn queue(&mut self, n: u64, number: u64, text: &str) {
        self.write(Recipient::Known(Target::Conversation(conversation(n))), number, text);
    }

    fn write(&mut self, to: Recipient, number: u64, text: &str) {
        let id = LocalId(number);
        let body = Body::text(text);
        let written_ms = self.model.now_ms;
        self.waiting.retain(|message| message.id != id);
        self.waiting.push(WaitingMessage { id, to, body, written_ms, state: WaitingState::Held });
        self.report_waiting();
    }

    /// Fails an own message, as the cluster or the client would.
    fn refuse(&mut self, number: u64, refusal: Refusal) {
        let message = self.waiting.iter_mut().find(|message| message.id == LocalId(number));
        message.unwrap().state = WaitingState::Failed(refusal);
        self.report_waiting();
    }

    fn report_waiting(&mut self) {
        self.tell(ClientEvent::Waiting {
            messages: self.waiting.clone(),
            files: self.files.clone(),
            overdue: self.overdue.clone(),
        });
    }

    /// Commits an own message, which then leaves the outbox.
    fn commit(&mut self, n: u64, number: u64, seq: u64) {
        self.waiting.retain(|message| message.id != LocalId(number));
        let ids = vec![LocalId(number)];
        let conversation = conversation(n);
        let first = run(n, ALICE, seq, &[]).id(0);
        self.msg(Msg::Committed { ids, first, conversation, first_seq: Seq(seq), at_ms: START_MS });
        self.report_waiting();
    }

    fn mark(&mut self, n: u64, who: u64, delivered: u64, read: u64) {
        let user = Some(user(who));
        self.tell(ClientEvent::Marked(MarkEntry {
            conversation: conversation(n),
            user,
            delivered: Seq(delivered),
            read: Seq(read),
        }));
    }

    fn after(&mut self, ms: u64) {
        self.msg(Msg::Now(self.model.now_ms + ms));
    }

    /// Presses keys. Spaces separate the words of the script: each is the name of a key in the
    /// keymap, or text to type. `_` types a space, and a leading `'` marks a word as text.
    fn keys(&mut self, script: &str) {
        for word in script.split(' ').filter(|word| !word.is_empty()) {
            let named = word.len() > 1 && !word.starts_with('\'');
            let chord = if named { keymap::chord(word) } else { None };
            match chord {
                Some((code, modifiers)) => self.msg(Msg::Key(KeyEvent::new(code, modifiers))),
                None => word.trim_start_matches('\'').replace('_', " ").chars().for_each(|c| {
                    self.msg(Msg::Key(KeyEvent::new(KeyCode::Char(c), KeyModifiers::NONE)));
                }),
            }
        }
    }

    fn draw(&self) -> Buffer {
        let (w, h) = self.model.terminal.size;
        let mut terminal = Terminal::new(TestBackend::new(w, h)).unwrap();
        terminal.draw(|frame| view::draw(&self.model, &self.theme, frame)).unwrap();
        terminal.backend().buffer().clone()
    }

    /// The screen as text, without trailing spaces.
    fn screen(&self) -> String {
        rows(&self.draw()).join("\n")
    }

    fn text(&self) -> &str {
        self.model.editor().text()
    }

    fn flash(&self) -> &str {
        self.model.flash.as_ref().map_or("", |flash| &flash.text)
    }

    fn sent(&mut self) -> Vec<String> {
        let sent = self.effects.iter().flat_map(|effect| match effect {
            Effect::Write { bodies, .. } => bodies.iter().map(body_text).collect(),
            _ => Vec::new(),
        });
        let sent = sent.collect();
        self.effects.clear();
        sent
    }
}

fn as_request<R: Request>(effect: &Effect) -> Option<&R> {
    let Effect::Request(request) = effect else { return None };
    request.get()
}

/// The text of a message that is sent.
fn body_text(body: &Body) -> String {
    String::from_utf8(body.data().to_vec()).unwrap()
}

/// The words that the user may choose from.
fn words(b: &Bench) -> Vec<&str> {
    let words = b.model.overlays.choice().into_iter().flat_map(|choice| &choice.words);
    words.map(|word| word.text.as_str()).collect()
}

fn name(user: u64) -> &'static str {
    NAMES.get(usize::try_from(user).unwrap()).copied().unwrap_or("somebody")
}

fn member(number: u64, role: RoomRole) -> Member {
    Member {
        user: user(number),
        name: name(number).into(),
        delivered: Seq::ZERO,
        read: Seq::ZERO,
        role,
        since: Seq::ZERO,
    }
}

/// A room as a server describes it to alice, who has read everything up to `read`. The first member
/// owns it.
fn room(n: u64, title: &str, who: &[u64], last_seq: u64, read: u64) -> ConversationInfo {
    let role = |at| if at == 0 { RoomRole::Owner } else { RoomRole::Member };
    ConversationInfo {
        id: conversation(n),
        kind: Kind::Room,
        members: who.iter().enumerate().map(|(at, &u)| member(u, role(at))).collect(),
        last_seq: Seq(last_seq),
        title: title.into(),
        last_at_ms: 0,
        removed_upto: Seq::ZERO,
        room: Some(RoomInfo {
            members: u32::try_from(who.len()).unwrap(),
            role: RoomRole::Member,
            visible_from: Seq(1),
            pushed_from: Seq(read + 1),
            read: Seq(read),
            unread: last_seq - read,
            ..RoomInfo::default()
        }),
    }
}

fn run(n: u64, from: u64, first_seq: u64, texts: &[&str]) -> Run {
    Run {
        conversation: conversation(n),
        first_seq: Seq(first_seq),
        at_ms: START_MS + first_seq * 1000,
        sender: user(from),
        sender_name: String::new(),
        origin: ClusterId([1; 16]),
        device: DeviceId([9; 16]),
        group: 0,
        first_number: first_seq,
        bodies: texts.iter().map(|text| Body::text(*text)).collect(),
    }
}

/// The rows of a screen. A wide character appears once.
fn rows(buf: &Buffer) -> Vec<String> {
    let row = |y: u16| {
        let mut x = 0;
        let mut out = String::new();
        while x < buf.area.width {
            let symbol = buf[(x, y)].symbol();
            out.push_str(symbol);
            x += u16::try_from(crate::cells::width(symbol)).unwrap().max(1);
        }
        out.trim_end().to_owned()
    };
    (0..buf.area.height).map(row).collect()
}
