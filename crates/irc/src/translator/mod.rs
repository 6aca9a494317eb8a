//! One IRC connection, sans-IO. The client's commands run one after the other, each as a list of
//! steps. Updates for the client wait in one queue, which is written in order and only while the
//! output buffer has capacity.

mod changes;
mod channels;
mod commands;
mod hidden;
mod history;
mod info;
mod keepalive;
mod login;
mod markers;
mod messages;
mod modes;
mod monitor;
mod multiline;
mod presence;
mod profile;
mod renames;
mod render;
mod replay;
mod sends;
mod steps;
mod updates;
mod urgent;
mod users;
mod webpush;
mod welcome;

use super::capabilities::{Cap, Capabilities};
use super::identity::Identity;
use super::input::Input;
use super::line::Line;
use super::model::calls::Calls;
use super::model::command::{Step, Waiting};
use super::model::keepalive::Keepalive;
use super::model::login::Login;
use super::model::multiline::Multiline;
use super::model::page::PageEnds;
use super::model::people::People;
use super::model::push_key::AnnouncedKey;
use super::model::reactions::RecentReactions;
use super::model::replay::Replay;
use super::model::send_window::SendWindow;
use super::model::update::{Channel, Update};
use super::names;
use super::output::Output;
use super::query::{Query, QueryResult};
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, UserId};
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_chat::users::irc::ReplayGap;
use rustchat_wire::message::{Reply, Request};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Instant;

/// The server state that the translator may read.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub state: &'a State,
    /// The log index of the state.
    pub applied: LogIndex,
    pub is_online: &'a dyn Fn(UserId) -> bool,
    pub count_online: &'a dyn Fn() -> OnlineCounts,
    /// The public VAPID key; `None` while push is off.
    pub push_key: &'a dyn Fn() -> Option<Vec<u8>>,
    pub now: Instant,
    /// Milliseconds of UNIX time.
    pub now_ms: u64,
}

/// How many of the cluster's own users are online.
#[derive(Clone, Copy, Debug)]
pub struct OnlineCounts {
    pub here: usize,
    pub everywhere: usize,
}

/// An action for the driver. Actions must be executed in order.
#[derive(Debug)]
pub enum Action {
    /// Replace the session with a new one: a session belongs to one device, and each attempt to
    /// log in may name another.
    NewSession,
    /// Pass this request to the session.
    Send(Request),
    /// Answer this query with [`Translator::on_answer`].
    Read(UserId, Query),
    /// Replicate that the device has all messages up to this log index, apart from the gaps.
    Replayed(DeviceId, LogIndex, Vec<ReplayGap>),
    /// Replicate that the user has read up to this time.
    ReadTime(UserId, ConversationId, u64),
}

/// A result whose error is the reply line for the client.
type Refusable<T = ()> = Result<T, Line>;

/// The state of the history query. At most one is open at a time.
enum QueryState {
    Idle,
    Asked,
    Answered(QueryResult),
}

pub struct Translator {
    server: Arc<str>,
    input: Input,
    out: Output,
    actions: Vec<Action>,
    caps: Capabilities,
    /// `*` at first. After the login it is the user's name, in the case that the client chose.
    nick: String,
    /// `None` once the client is welcomed.
    login: Option<Box<Login>>,
    user: UserId,
    device: DeviceId,
    /// The remaining steps of the current command; `None` between commands.
    steps: Option<VecDeque<Step>>,
    waiting: Option<Waiting>,
    updates: VecDeque<Update>,
    reading: QueryState,
    rooms: BTreeMap<ConversationId, Channel>,
    /// The read times that the client knows.
    read_times: BTreeMap<ConversationId, u64>,
    /// The last page of each conversation, if it was full.
    pages: BTreeMap<ConversationId, PageEnds>,
    people: People,
    /// The recipients whose reused nick this connection has warned of.
    warned_of_nicks: BTreeSet<UserId>,
    calls: Calls,
    reactions: RecentReactions,
    replay: Replay,
    sends: SendWindow,
    multiline: Option<Box<Multiline>>,
    keepalive: Keepalive,
    push_key: Option<Box<AnnouncedKey>>,
    /// The client has closed its side of the connection.
    input_ended: bool,
    /// The final `ERROR` line is in the output.
    closed: bool,
}

impl Translator {
    /// `random` becomes the device ID if the client registers.
    pub fn new(server: Arc<str>, random: [u8; 16], now: Instant) -> Self {
        Self {
            out: Output::new(Arc::clone(&server)),
            server,
            input: Input::default(),
            actions: Vec::new(),
            caps: Capabilities::default(),
            nick: "*".to_owned(),
            login: Some(Box::new(Login::new(DeviceId(random)))),
            user: UserId::default(),
            device: DeviceId::default(),
            steps: None,
            waiting: None,
            updates: VecDeque::new(),
            reading: QueryState::Idle,
            rooms: BTreeMap::new(),
            read_times: BTreeMap::new(),
            pages: BTreeMap::new(),
            people: People::default(),
            warned_of_nicks: BTreeSet::new(),
            calls: Calls::default(),
            reactions: RecentReactions::default(),
            replay: Replay::default(),
            sends: SendWindow::default(),
            multiline: None,
            keepalive: Keepalive::new(now),
            push_key: None,
            input_ended: false,
            closed: false,
        }
    }

    /// Whether to read from the client. One that sends too fast is slowed down, not disconnected.
    pub fn wants_input(&self) -> bool {
        !self.input.has_line() && !self.input_ended && !self.closed
    }

    /// Handles bytes from the client. Empty input means that it has closed the connection.
    pub fn on_bytes(&mut self, bytes: &[u8]) {
        self.input_ended |= bytes.is_empty();
        self.input.feed(bytes);
        if self.input.is_endless() {
            self.close("the line is too long");
        }
    }

    /// The bytes to write to the client.
    pub fn output(&self) -> &[u8] {
        self.out.bytes()
    }

    pub fn on_written(&mut self, count: usize) {
        self.out.consume(count);
    }

    pub fn actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Whether the session may produce more.
    pub fn has_capacity(&self) -> bool {
        self.updates.is_empty() && self.output().len() < limits::SESSION_OUT_BYTES
    }

    /// Whether to close the connection once the output is written.
    pub const fn is_closed(&self) -> bool {
        self.closed
    }

    /// Handles a message from the session.
    pub fn on_message(&mut self, message: Reply) {
        match message {
            Reply::GoAway { text, .. } => match self.sends.outage() {
                Some(outage) if self.login.is_some() => self.close(&format!(
                    "{text}. {outage} You cannot log in, and no message was sent: reconnect later."
                )),
                _ => self.close(&text),
            },
            Reply::Redirect(_) => self.close("this server is drained: use another one"),
            Reply::SessionRefused { refusal, text } if self.login.is_none() => {
                self.close(&explained(refusal, text));
            }
            Reply::Cluster(cluster) => self.sends.cluster = cluster,
            other => self.queue_update(other),
        }
    }

    pub fn on_answer(&mut self, answer: QueryResult) {
        self.reading = QueryState::Answered(answer);
    }

    /// Does one piece of work. Returns false if there is none.
    pub fn advance(&mut self, view: View<'_>) -> bool {
        let is_full = self.output().len() >= limits::SESSION_OUT_BYTES;
        if self.closed || is_full || matches!(self.reading, QueryState::Asked) {
            return false;
        }
        if let Some(update) = self.updates.pop_front() {
            self.write_update(view, update);
            return true;
        }
        self.updates.shrink_to_fit();
        self.run_command(view) || self.check_sends(view.now) || self.check_keepalive(view.now)
    }

    /// Notes that the session has sent everything up to this log index, and has nothing pending.
    /// Returns whether the translator has work again.
    pub fn on_caught_up(&mut self, index: LogIndex, now: Instant) -> bool {
        // The client's own messages are not pushed, so their echoes may still be missing.
        if self.sends.is_empty() {
            self.keepalive.on_caught_up(index, now);
        }
        self.on_idle(now)
    }

    /// Notes that the session has sent all that it can for now. Returns whether the translator has
    /// work again.
    pub fn on_idle(&mut self, now: Instant) -> bool {
        if !std::mem::replace(&mut self.calls.is_current, true) {
            self.updates.push_back(Update::Calls);
            return true;
        }
        let continues = self.is_settling() && self.sends.is_settled(now);
        if continues {
            self.waiting = None;
        }
        continues
    }

    /// Whether a command waits until the session has sent all that it can.
    pub const fn is_settling(&self) -> bool {
        matches!(self.waiting, Some(Waiting::Outcomes(_)))
    }

    /// When [`Translator::advance`] has work again if nothing else happens.
    pub fn next_tick(&self) -> Option<Instant> {
        if !self.has_capacity() {
            return None;
        }
        let waiting = self.waiting.as_ref().and_then(Waiting::deadline);
        let ticks = [waiting, self.sends.next_tick(), Some(self.keepalive.next_tick())];
        ticks.into_iter().flatten().min()
    }

    /// Ends the connection, and tells the client why.
    pub fn close(&mut self, why: &str) {
        if !std::mem::replace(&mut self.closed, true) {
            self.warn_of_unconfirmed();
            self.out.reply(Line::bare("ERROR").text(why));
            self.out.end_response();
        }
    }

    /// The answer to a query. `None` starts the query, and the caller runs again once it is
    /// answered.
    fn read(&mut self, query: Query) -> Option<QueryResult> {
        if let QueryState::Answered(answer) = std::mem::replace(&mut self.reading, QueryState::Idle)
        {
            return Some(answer);
        }
        self.reading = QueryState::Asked;
        self.actions.push(Action::Read(self.user, query));
        None
    }

    fn send(&mut self, message: Request) {
        self.actions.push(Action::Send(message));
    }

    /// The beginning of a line from the server to the client's nick.
    fn addressed(&self, command: &str) -> Line {
        Line::new(&self.server, command).param(&self.nick)
    }

    fn numeric(&self, code: &str, params: &[&str], text: &str) -> Line {
        self.addressed(code).params(params).text(text)
    }

    fn reply(&mut self, code: &str, params: &[&str], text: &str) {
        self.out.reply(self.numeric(code, params, text));
    }

    fn reply_all(&mut self, lines: Vec<Line>) {
        lines.into_iter().for_each(|line| self.out.reply(line));
    }

    fn notice(&mut self, text: &str) {
        self.out.push(self.addressed("NOTICE").text(text));
    }

    /// A standard reply: `params` are the command, a code, and what it is about.
    fn fail(&self, params: &[&str], text: &str) -> Line {
        Line::new(&self.server, "FAIL").params(params).text(text)
    }

    /// A refusal of a classic command that has no numeric. Old clients do not show `FAIL`.
    fn fail_or_notice(&self, params: &[&str], text: &str) -> Line {
        if self.caps.has(Cap::StandardReplies) {
            self.fail(params, text)
        } else {
            self.addressed("NOTICE").text(text)
        }
    }

    /// The client's own user has the nick that the client knows.
    fn identity<'a>(&self, state: &'a State, user: UserId) -> Identity<'a> {
        let mut identity = Identity::of(state, user);
        if user == self.user {
            identity.nick.clone_from(&self.nick);
        }
        identity
    }

    fn identity_named<'a>(&self, state: &'a State, name: &str) -> Identity<'a> {
        let user = names::find_user(state, name);
        user.map_or_else(|| Identity::unknown(name), |user| self.identity(state, user))
    }

    fn nick_of(&self, state: &State, user: UserId) -> String {
        self.identity(state, user).nick
    }

    /// The beginning of a line from a user.
    fn line_of(&self, state: &State, user: UserId, command: &str) -> Line {
        let who = self.identity(state, user);
        let line = Line::new(&who.source(), command);
        if self.caps.has(Cap::Tags) && who.is_bot() { line.tag("bot", "") } else { line }
    }
}

fn explained(refusal: Refusal, text: String) -> String {
    if text.is_empty() { refusal.to_string() } else { text }
}
