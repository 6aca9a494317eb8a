//! Shared by the commands for chat users: logging in, and receiving events.

use super::account::login_failure;
use super::args::ChatArgs;
use super::connect::{ask_password, ask_which, client_config};
use super::first_login;
use super::login_notice::LoginNotice;
use super::queued_before::QueuedBefore;
use super::reader::Reader;
use super::second_factor::SecondFactor;
use rustchat_chat::ids::{ConversationId, MessageId, UserId};
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Kind as ConversationKind;
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::outcome::{Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::ConnectArgs;
use rustchat_client_core::export::message_object::{FileObject, naming_files};
use rustchat_client_core::{
    Client, ClientConfig, ClientError, ClientEvent, Connection, FileError, StartOptions,
};
use rustchat_wire::message::{ConversationInfo, FoundRoom};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::pin::pin;
use std::time::Duration;
use tokio::sync::mpsc::Receiver;
use tokio::sync::watch;

/// Attempts to connect after which no server counts as answering. A single one may fail because a
/// server has just died.
const OFFLINE_ATTEMPTS: u32 = 2;

/// Bytes of messages that may be received ahead while a command waits for something else.
const DEFERRED_BYTES: usize = 64 << 20;

/// The behaviour of a command if no server lets it in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Offline {
    Wait,
    /// Continues without a login if there are [`ScriptClient::saved`] messages.
    UseSaved,
}

/// A logged-in client, and the conversations it has seen.
pub(super) struct ScriptClient {
    pub client: Client,
    pub me: UserId,
    pub name: String,
    /// Own messages up to this number were sent by earlier processes.
    pub earlier: u64,
    /// Set in place of a login: the texts on this machine, the newest first.
    pub saved: Option<Vec<Run>>,
    /// Whether the client is connected to a server with a leader, so that new messages can arrive.
    pub has_leader: watch::Sender<bool>,
    events: Receiver<ClientEvent>,
    /// Whether all events from before the login were returned.
    live: bool,
    /// Events received before the login was complete, or while waiting for something else.
    deferred: VecDeque<ClientEvent>,
    deferred_bytes: usize,
    conversations: BTreeMap<ConversationId, ConversationInfo>,
    unjoined: BTreeMap<ConversationId, String>,
    is_outage_reported: bool,
    /// The server's warnings that were printed. Each is printed once.
    warned: BTreeSet<String>,
    queued_before: QueuedBefore,
}

impl Drop for ScriptClient {
    /// A command may end on the outcome of its last message before it has read its warning.
    fn drop(&mut self) {
        self.queued_before.warn_of_failed(&self.client);
        self.events.close();
        while let Some(event) = self.next_deferred().or_else(|| self.events.try_recv().ok()) {
            if let ClientEvent::Warning(text) = event {
                self.warn_once(&text);
            }
        }
    }
}

impl ScriptClient {
    /// Connects and logs in, without a time limit. Asks for a password if one is needed. Stores the
    /// client in `started` before it is logged in, since it accepts messages already.
    pub(super) async fn start(
        args: &ChatArgs,
        started: &mut Option<Client>,
    ) -> Result<Self, Failure> {
        Self::start_or(Offline::Wait, &args.connect, &options(args), started).await
    }

    /// Like [`ScriptClient::start`], for a command that only reads, and so works without a majority.
    pub(super) async fn start_reader(
        offline: Offline,
        connect: &ConnectArgs,
        started: &mut Option<Client>,
    ) -> Result<Self, Failure> {
        let options = StartOptions::new().read_in_outage(true).read_public_rooms(true);
        Self::start_or(offline, connect, &options, started).await
    }

    async fn start_or(
        offline: Offline,
        connect: &ConnectArgs,
        options: &StartOptions,
        started: &mut Option<Client>,
    ) -> Result<Self, Failure> {
        let own = connect.clone();
        // Resolving a server's name may block for long and cannot be cancelled.
        let config = tokio::task::spawn_blocking(move || client_config(&own));
        let mut config = config.await.map_err(io::Error::other)??;
        ask_which(&mut config).await?;
        let mut factor = SecondFactor::new(connect, &config.account.name);
        loop {
            let attempt = async |input| {
                Self::log_in(offline, &config, &options.clone().factor(input), started).await
            };
            match factor.log_in(attempt).await? {
                Err(ClientError::PasswordNeeded) if config.account.password.is_none() => {
                    warn(&first_login::why_a_password(&config));
                    ask_password(connect, &mut config.account).await?;
                }
                Err(ClientError::Refused(Refusal::NameTaken)) => {
                    let name = &config.account.name;
                    first_login::check_reserved(name)?;
                    let text = format!(
                        "the name {name} is taken: it is registered already, with another password"
                    );
                    return Err(Failure::text(Kind::Auth, text));
                }
                other => return other.map_err(|why| login_failure(why, &config)),
            }
        }
    }

    async fn log_in(
        offline: Offline,
        config: &ClientConfig,
        options: &StartOptions,
        started: &mut Option<Client>,
    ) -> Result<Self, ClientError> {
        let options = options.clone().device_name(rustchat_net::dns::host_name());
        let (client, events) = Client::start_with(config.clone(), &options)?;
        *started = Some(client.clone());
        // Call this before the first message arrives: messages that are not printed must not count
        // as delivered.
        client.mark_by_hand();
        let mut session = Self {
            queued_before: QueuedBefore::of(&client),
            client,
            me: UserId::default(),
            name: config.account.name.clone(),
            earlier: 0,
            saved: None,
            has_leader: watch::Sender::new(false),
            events,
            live: false,
            deferred: VecDeque::new(),
            deferred_bytes: 0,
            conversations: BTreeMap::new(),
            unjoined: BTreeMap::new(),
            is_outage_reported: false,
            warned: BTreeSet::new(),
        };
        let mut failures = 0;
        let mut has_majority = false;
        let mut notice = LoginNotice::default();
        while let Some(event) = session.events.recv().await {
            notice.on_event(&session.client, &event);
            match &event {
                ClientEvent::Connection(Connection::Failed(why)) => return Err(why.clone()),
                ClientEvent::Connection(connection) => session.on_connection(connection),
                ClientEvent::Restored { backup, .. } => warn_restored(*backup),
                ClientEvent::Warning(text) => session.warn_once(text),
                ClientEvent::Cluster(state) => has_majority = state.live > state.voters / 2,
                _ => {}
            }
            match event {
                ClientEvent::Connection(Connection::Ready { user, .. }) => {
                    session.me = user;
                    // Read this after the login only: messages get new numbers if the cluster was
                    // restored.
                    session.earlier = session.client.last_number();
                    return Ok(session);
                }
                ClientEvent::Connection(Connection::Waiting { .. }) if !has_majority => {
                    failures += 1;
                    let gives_up = offline == Offline::UseSaved && failures == OFFLINE_ATTEMPTS;
                    if gives_up && session.use_saved(config) {
                        return Ok(session);
                    }
                }
                ClientEvent::Connection(_) => {}
                event => session.defer(event),
            }
        }
        Err(ClientError::Closed)
    }

    /// Returns false if this machine has no saved messages.
    fn use_saved(&mut self, config: &ClientConfig) -> bool {
        let Some((conversations, texts)) = config.saved_texts() else { return false };
        let mut members = conversations.iter().flat_map(|info| &info.members);
        self.me = members.find(|member| member.name == self.name).map_or(self.me, |own| own.user);
        self.conversations = conversations.into_iter().map(|info| (info.id, info)).collect();
        self.saved = Some(texts);
        true
    }

    /// Returns the next event. Remembers conversations, and reports connection problems on standard
    /// error.
    pub(super) async fn next(&mut self) -> Result<ClientEvent, Failure> {
        let event = match self.next_deferred() {
            Some(event) => event,
            None => {
                self.live = true;
                self.events.recv().await.ok_or(ClientError::Closed)?
            }
        };
        self.on_event(&event)?;
        Ok(event)
    }

    /// Returns the next event if one is available.
    pub(super) fn try_next(&mut self) -> Result<Option<ClientEvent>, Failure> {
        let event = self.next_deferred();
        self.live |= event.is_none();
        let event = event.or_else(|| self.events.try_recv().ok());
        if let Some(event) = &event {
            self.on_event(event)?;
        }
        Ok(event)
    }

    /// Closes the client. The warning about the last message may still be on its way.
    pub(super) async fn close(mut self) {
        let closed = self.client.clone().close();
        let warned = async {
            while let Some(event) = self.events.recv().await {
                if let ClientEvent::Warning(text) = event {
                    self.warn_once(&text);
                }
            }
        };
        tokio::join!(closed, warned);
    }

    fn defer(&mut self, event: ClientEvent) {
        self.deferred_bytes += bytes_of(&event);
        self.deferred.push_back(event);
    }

    fn next_deferred(&mut self) -> Option<ClientEvent> {
        self.deferred.pop_front().inspect(|event| self.deferred_bytes -= bytes_of(event))
    }

    /// Waits for `work`. The client stops reading from its server unless its events are taken.
    pub(super) async fn ignoring_events<T>(
        &mut self,
        work: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let mut work = pin!(work);
        loop {
            tokio::select! {
                done = &mut work => return Ok(done),
                event = self.next() => drop(event?),
            }
        }
    }

    /// The files of a run's messages, as far as the cluster confirms them.
    pub(super) async fn files_of(&mut self, run: &Run) -> BTreeMap<MessageId, FileObject> {
        let mut files = BTreeMap::new();
        for message in naming_files(run) {
            match self.file_of(message).await {
                Ok(file) => files.extend(file.map(|file| (message, file))),
                Err(why) => warn(&format!("cannot describe the file of {message}: {why}")),
            }
        }
        files
    }

    async fn file_of(&mut self, message: MessageId) -> Result<Option<FileObject>, Failure> {
        let client = self.client.clone();
        let asking = async {
            loop {
                match client.file_info(message).await {
                    // A message is printed only once, so it waits for a server.
                    Err(FileError::Client(ClientError::Timeout)) => {}
                    Err(FileError::NoMessage) => return Ok(None),
                    answer => return answer,
                }
            }
        };
        Ok(self.deferring_events(asking).await??.as_ref().map(FileObject::of))
    }

    /// Waits for an answer. It may come after many messages, which are kept for
    /// [`ScriptClient::next`].
    pub(super) async fn deferring_events<T>(
        &mut self,
        asking: impl Future<Output = T>,
    ) -> Result<T, Failure> {
        let mut asking = pin!(asking);
        while self.deferred_bytes < DEFERRED_BYTES {
            tokio::select! {
                answer = &mut asking => return Ok(answer),
                Some(event) = self.events.recv() => self.defer(event),
            }
        }
        Err(Failure::text(Kind::Again, "too many messages wait to be printed"))
    }

    fn on_event(&mut self, event: &ClientEvent) -> Result<(), Failure> {
        match event {
            ClientEvent::Conversation(info) => {
                self.conversations.insert(info.id, info.clone());
            }
            ClientEvent::Connection(Connection::Failed(why)) if why.wants_code() => {
                let hint = ". This device was logged out: run the command again, with --code or at \
                            a terminal. Its unsent messages are sent then";
                return Err(Failure::from(why.clone()).with_hint(hint));
            }
            ClientEvent::Connection(Connection::Failed(why)) => return Err(why.clone().into()),
            ClientEvent::Connection(connection) => self.on_connection(connection),
            ClientEvent::Cluster(state) if self.live && state.voters > 0 => {
                self.has_leader.send_replace(state.leader.is_some());
            }
            ClientEvent::Restored { backup, .. } if self.live => warn_restored(*backup),
            ClientEvent::Warning(text) => self.warn_once(text),
            _ => {}
        }
        Ok(())
    }

    fn on_connection(&mut self, connection: &Connection) {
        let is_ready = matches!(connection, Connection::Ready { .. });
        self.has_leader.send_replace(is_ready && !self.client.is_read_only());
        self.warn_connection(connection);
    }

    /// Reports a connection problem on standard error, once until the client is connected again.
    fn warn_connection(&mut self, connection: &Connection) {
        match connection {
            Connection::Ready { node_id, cluster, via, .. } => {
                self.is_outage_reported = false;
                if self.client.is_read_only() {
                    warn(&format!(
                        "no majority: reading from server {node_id}, which may be behind"
                    ));
                } else if let Some(via) = via {
                    warn(&format!("{cluster} via {} n{}", via.cluster, via.node_id));
                }
            }
            Connection::Away { home, via, .. } if !self.is_outage_reported => {
                self.is_outage_reported = true;
                warn(&format!(
                    "{home} cannot be reached through {via}; unsent messages wait here until it \
                     answers"
                ));
            }
            Connection::Waiting { why, .. } if !self.is_outage_reported => {
                self.is_outage_reported = true;
                warn(&format!("{why}; trying again"));
                // The same reason may follow as a warning.
                self.warned.insert(why.clone());
            }
            _ => {}
        }
    }

    /// Whether a warning that was printed contains this text.
    pub(super) fn has_warned_of(&self, text: &str) -> bool {
        self.warned.iter().any(|warning| warning.contains(text))
    }

    fn warn_once(&mut self, text: &str) {
        if self.warned.insert(text.to_owned()) {
            warn(&format!("warning: {text}"));
        }
    }

    /// Remembers the names of rooms that the user has not joined.
    pub(super) fn add_rooms(&mut self, rooms: Vec<FoundRoom>) {
        self.unjoined.extend(rooms.into_iter().map(|room| (room.id, format!("#{}", room.name))));
    }

    /// The name of a run's sender; empty if an administrator changed the room.
    pub(super) fn sender(&self, run: &Run) -> String {
        let info = self.conversations.get(&run.conversation);
        let member = info.and_then(|info| info.members.iter().find(|m| m.user == run.sender));
        match member {
            _ if run.is_in_room() => run.sender_name.clone(),
            Some(member) => member.name.clone(),
            None if run.sender == self.me => self.name.clone(),
            None if self.room(run.conversation).is_some() => String::new(),
            None => run.sender.to_string(),
        }
    }

    /// The users of other clusters in the conversations that the server has reported so far.
    pub(super) fn federated_users(&self) -> BTreeSet<UserId> {
        let deferred = self.deferred.iter().filter_map(|event| match event {
            ClientEvent::Conversation(info) => Some(info),
            _ => None,
        });
        let members = self.conversations.values().chain(deferred).flat_map(|info| &info.members);
        members.filter(|member| member.name.contains('@')).map(|member| member.user).collect()
    }

    /// The recipient of messages from `sender`: the other user, or the room.
    pub(super) fn addressee(&self, id: ConversationId, sender: UserId) -> String {
        if let Some(room) = self.room(id) {
            return room;
        }
        let Some(info) = self.conversations.get(&id) else { return id.to_string() };
        let other = info.members.iter().find(|m| m.user != sender).or(info.members.first());
        other.map_or_else(|| id.to_string(), |m| m.name.clone())
    }

    /// The name of a room, as `#ops`; `None` for a direct conversation.
    pub(super) fn room(&self, id: ConversationId) -> Option<String> {
        self.conversations.get(&id).and_then(room_name).or_else(|| self.unjoined.get(&id).cloned())
    }

    /// Whether this is the room of this name, or the direct conversation with the user.
    pub(super) fn is_named(&self, info: &ConversationInfo, name: &str) -> bool {
        self.addressee(info.id, self.me) == name
    }
}

fn bytes_of(event: &ClientEvent) -> usize {
    let bodies = match event {
        ClientEvent::Messages(run) => &run.bodies[..],
        _ => &[],
    };
    size_of_val(event)
        + bodies.iter().map(|body| size_of_val(body) + body.data().len()).sum::<usize>()
}

fn room_name(info: &ConversationInfo) -> Option<String> {
    (info.kind == ConversationKind::Room).then(|| format!("#{}", info.title))
}

/// Start with unread messages, or with `--all` where the same command last stopped.
fn options(args: &ChatArgs) -> StartOptions {
    let only_reads = args.tail.is_some() && !args.pipe;
    let follows_outbox = args.file.is_some() || args.delete.is_some();
    let options = StartOptions::new()
        .read_in_outage(only_reads)
        .report_waiting(follows_outbox)
        .report_details(args.urgent);
    if args.all { options.own_position(Reader::of(args).name()) } else { options }
}

/// Reports that the cluster was restored to an earlier state.
fn warn_restored(backup: bool) {
    let how =
        if backup { "restored from a backup" } else { "recovered from the data of one server" };
    warn(&format!(
        "the cluster was {how}: messages that were sent since then may be lost; unread ones are \
         printed again"
    ));
}

/// Resolves after `within`; never if it is `None`.
pub(super) async fn time_is_up(within: Option<Duration>) -> Duration {
    match within {
        None => std::future::pending().await,
        Some(time) => {
            tokio::time::sleep(time).await;
            time
        }
    }
}

/// Runs a command until it ends or a signal arrives. Then closes the client that it has stored in
/// its argument.
pub(super) async fn with_client(work: impl AsyncFnOnce(&mut Option<Client>) -> Outcome) -> Outcome {
    let mut signals = Signals::new()?;
    let mut started = None;
    let result = tokio::select! {
        result = Box::pin(work(&mut started)) => result,
        () = signals.next() => Err(Failure::text(Kind::Again, "stopped by a signal")),
    };
    if let Some(client) = started {
        client.close().await;
    }
    result
}
