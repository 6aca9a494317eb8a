//! Tracks the online users of the whole cluster, sans-IO. Each server sends the others its
//! connected users: first the whole list, then what has changed, in at most one message a second.
//!
//! Messages may be lost or repeated. Each one that completes a change has the checksum of the whole
//! list, and without changes the checksum is sent periodically. A server whose copy has a different
//! checksum requests the whole list again. When a server disconnects, its list stays valid for a
//! short time: most of its clients connect to others meanwhile.

use rustchat_chat::ids::{NodeId, UserId};
use rustchat_chat::limits;
use rustchat_wire::presence::{PeerPresence, Writer, checksum};
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use tokio::time::Instant;

/// Used in place of a node ID for this server.
const OWN: NodeId = NodeId::ZERO;

/// Users, with the checksum of all of them.
#[derive(Clone, Debug, Default)]
struct UserList {
    users: BTreeSet<UserId>,
    check: u64,
}

impl UserList {
    /// Adds or removes a user. Returns whether that changes anything.
    fn set(&mut self, user: UserId, online: bool) -> bool {
        let changed = if online { self.users.insert(user) } else { self.users.remove(&user) };
        if changed {
            self.check ^= checksum(user);
        }
        changed
    }
}

/// Why a user is online at this server.
#[derive(Clone, Copy, Debug, Default)]
struct OnlineReason {
    /// Connections here.
    sessions: usize,
    /// Without a connection, the user is online until then.
    until: Option<Instant>,
}

impl OnlineReason {
    fn is_over(&self, now: Instant) -> bool {
        self.sessions == 0 && self.until.is_none_or(|until| until <= now)
    }
}

/// Another server of the cluster.
#[derive(Debug)]
struct Server {
    /// The users who are online there.
    list: UserList,
    /// Users in `list` that the full list being received has not named yet.
    unconfirmed: BTreeSet<UserId>,
    /// Users whose local changes have not been sent to it yet.
    unsent: BTreeSet<UserId>,
    /// Local writers that have not been sent to it yet.
    writers: BTreeSet<Writer>,
    /// The next message to it begins the whole list.
    all: bool,
    /// Its list is incomplete here: the next message requests it.
    resend: bool,
    /// No message before this time.
    ready: Instant,
    /// Without changes, the next message is sent at this time.
    check: Instant,
    /// Set while disconnected: its list stays valid until then.
    gone: Option<Instant>,
}

impl Server {
    fn new(own: &UserList, now: Instant) -> Self {
        Self {
            list: UserList::default(),
            unconfirmed: BTreeSet::new(),
            unsent: own.users.clone(),
            writers: BTreeSet::new(),
            all: true,
            resend: false,
            ready: now,
            check: now,
            gone: None,
        }
    }

    fn has_changes(&self) -> bool {
        self.all || self.resend || !self.unsent.is_empty() || !self.writers.is_empty()
    }

    fn is_due(&self, now: Instant) -> bool {
        self.gone.is_none() && now >= self.ready && (self.has_changes() || now >= self.check)
    }

    fn message(&mut self, own: &UserList, now: Instant) -> PeerPresence {
        let all = take(&mut self.all);
        let resend = take(&mut self.resend);
        let writing = take(&mut self.writers);
        let mut message = PeerPresence { all, resend, writing, ..PeerPresence::default() };
        for _ in 0..limits::PRESENCE_USERS {
            let Some(user) = self.unsent.pop_first() else { break };
            let is_online = own.users.contains(&user);
            let part = if is_online { &mut message.online } else { &mut message.offline };
            part.insert(user);
        }
        message.check = self.unsent.is_empty().then_some(own.check);
        self.ready = now + limits::PRESENCE_INTERVAL;
        self.check = now + limits::PRESENCE_CHECK;
        message
    }

    /// Updates its list. Returns the users for whom that changes anything.
    fn on_message(&mut self, message: &PeerPresence) -> Vec<UserId> {
        let mut changed = Vec::new();
        if message.all {
            self.unconfirmed.clone_from(&self.list.users);
        }
        for (users, online) in [(&message.online, true), (&message.offline, false)] {
            for user in users {
                self.unconfirmed.remove(user);
                if self.list.set(*user, online) {
                    changed.push(*user);
                }
            }
        }
        let Some(check) = message.check else { return changed };
        let unconfirmed = take(&mut self.unconfirmed);
        if self.list.check != check {
            for user in unconfirmed {
                if self.list.set(user, false) {
                    changed.push(user);
                }
            }
        }
        self.resend = self.list.check != check;
        changed
    }
}

/// The online users, and the changes not yet sent to the other servers and the sessions.
#[derive(Debug, Default)]
pub(super) struct Roster {
    /// The users who are online here. The leader has those of linked clusters, too.
    own: BTreeMap<UserId, OnlineReason>,
    /// The same users, as the list that is sent to the other servers.
    list: UserList,
    servers: BTreeMap<NodeId, Server>,
    /// Users whose state differs from what the sessions were last told.
    changed: BTreeSet<UserId>,
    /// Until when somebody counts as writing.
    writing: BTreeMap<Writer, Instant>,
    /// Writers not yet reported to the sessions.
    writers: BTreeSet<Writer>,
    /// When to check for expired entries next.
    sweep: Option<Instant>,
}

impl Roster {
    pub(super) fn is_online(&self, user: UserId) -> bool {
        let mut lists = self.servers.values().map(|server| &server.list);
        self.list.users.contains(&user) || lists.any(|list| list.users.contains(&user))
    }

    /// See [`super::Presence::online_users`].
    pub(super) fn online_users(&self) -> (BTreeSet<UserId>, BTreeSet<UserId>) {
        let elsewhere = self.servers.values().flat_map(|server| &server.list.users);
        (self.list.users.clone(), elsewhere.chain(&self.list.users).copied().collect())
    }

    /// Whether the user is online at any server other than `than`.
    fn is_elsewhere(&self, user: UserId, than: NodeId) -> bool {
        let mut others = self.servers.iter().filter(|(node_id, _)| **node_id != than);
        (than != OWN && self.list.users.contains(&user))
            || others.any(|(_, server)| server.list.users.contains(&user))
    }

    /// A visible session of the user begins.
    pub(super) fn enter(&mut self, user: UserId) {
        self.own.entry(user).or_default().sessions += 1;
        self.set_own(user, true);
    }

    /// A visible session of the user ends. Without others, the user is online until `until`.
    pub(super) fn leave(&mut self, user: UserId, until: Instant, now: Instant) {
        let Some(reason) = self.own.get_mut(&user) else { return };
        reason.sessions = reason.sessions.saturating_sub(1);
        reason.until = Some(until);
        if reason.is_over(now) {
            self.own.remove(&user);
            self.set_own(user, false);
        }
    }

    /// Notes which users of a linked cluster are online. `is_theirs` recognizes its users.
    pub(super) fn on_link(
        &mut self,
        is_theirs: impl Fn(UserId) -> bool,
        online: &BTreeSet<UserId>,
        now: Instant,
    ) {
        let listed = self.own.keys().copied().filter(|user| is_theirs(*user));
        let gone: Vec<UserId> = listed.filter(|user| !online.contains(user)).collect();
        gone.into_iter().for_each(|user| self.leave(user, now, now));
        for user in online.iter().copied().filter(|user| is_theirs(*user)) {
            let until = Some(now + limits::LINK_PRESENCE_TIME);
            self.own.insert(user, OnlineReason { sessions: 0, until });
            self.set_own(user, true);
        }
    }

    fn set_own(&mut self, user: UserId, online: bool) {
        if !self.list.set(user, online) {
            return;
        }
        for server in self.servers.values_mut() {
            server.unsent.insert(user);
        }
        self.on_changed(user, OWN);
    }

    /// Notes that a user came online or went offline at a server.
    fn on_changed(&mut self, user: UserId, node_id: NodeId) {
        // Two changes cancel out.
        if !self.is_elsewhere(user, node_id) && !self.changed.remove(&user) {
            self.changed.insert(user);
        }
    }

    /// Notes that a user who is connected here, or a user of a linked cluster, is writing.
    pub(super) fn write(&mut self, writer: Writer, now: Instant) {
        for server in self.servers.values_mut() {
            if server.writers.len() < limits::PRESENCE_WRITERS {
                server.writers.insert(writer);
            }
        }
        self.record_writer(writer, now);
    }

    fn record_writer(&mut self, writer: Writer, now: Instant) {
        if self.writing.len() < limits::PRESENCE_USERS {
            self.writing.insert(writer, now + limits::WRITING_TIME);
            self.writers.insert(writer);
        }
    }

    pub(super) fn writing(&self) -> impl Iterator<Item = Writer> {
        self.writing.keys().copied()
    }

    /// Handles a message of the server with this node ID.
    pub(super) fn on_message(&mut self, from: NodeId, message: PeerPresence, now: Instant) {
        let own = &self.list;
        let server = self.servers.entry(from).or_insert_with(|| Server::new(own, now));
        if message.resend {
            server.all = true;
            server.unsent.clone_from(&own.users);
        }
        if message.all {
            // It may have restarted and lost our list, which the checksum reveals.
            server.check = now;
        }
        let changed = server.on_message(&message);
        changed.into_iter().for_each(|user| self.on_changed(user, from));
        message.writing.into_iter().for_each(|writer| self.record_writer(writer, now));
    }

    /// Notes which servers are connected and support presence, and drops expired entries.
    pub(super) fn on_tick(&mut self, connected: &BTreeSet<NodeId>, now: Instant) {
        let own = &self.list;
        for node_id in connected {
            let server = self.servers.entry(*node_id).or_insert_with(|| Server::new(own, now));
            if server.gone.take().is_some() {
                // It may have missed messages.
                server.check = now;
            }
        }
        for (_, server) in self.servers.iter_mut().filter(|(id, _)| !connected.contains(*id)) {
            server.gone.get_or_insert(now + limits::PRESENCE_LINGER);
        }
        if self.sweep.is_none_or(|at| at <= now) {
            self.sweep = Some(now + limits::PRESENCE_INTERVAL);
            self.sweep(now);
        }
    }

    fn sweep(&mut self, now: Instant) {
        self.writing.retain(|_, until| *until > now);
        let over = self.own.iter().filter(|(_, reason)| reason.is_over(now));
        for user in over.map(|(user, _)| *user).collect::<Vec<_>>() {
            self.own.remove(&user);
            self.set_own(user, false);
        }
        let gone = |server: &Server| server.gone.is_some_and(|at| at <= now);
        let gone = self.servers.iter().filter(|(_, server)| gone(server));
        for node_id in gone.map(|(node_id, _)| *node_id).collect::<Vec<_>>() {
            let users = self.servers.remove(&node_id).map(|server| server.list.users);
            users.into_iter().flatten().for_each(|user| self.on_changed(user, node_id));
        }
    }

    /// The messages that are due, by node ID.
    pub(super) fn messages(&mut self, now: Instant) -> Vec<(NodeId, PeerPresence)> {
        let own = &self.list;
        let due = self.servers.iter_mut().filter(|(_, server)| server.is_due(now));
        due.map(|(node_id, server)| (*node_id, server.message(own, now))).collect()
    }

    /// Handles a failed send: the changes go out with the next message.
    pub(super) fn on_not_sent(&mut self, node_id: NodeId, message: PeerPresence) {
        let Some(server) = self.servers.get_mut(&node_id) else { return };
        server.all |= message.all;
        server.resend |= message.resend;
        server.unsent.extend(message.online);
        server.unsent.extend(message.offline);
    }

    /// Users who came online or went offline, and writers, for the sessions here.
    pub(super) fn take_changes(&mut self) -> (Vec<(UserId, bool)>, BTreeSet<Writer>) {
        let mut users = Vec::new();
        while users.len() < limits::PRESENCE_USERS
            && let Some(user) = self.changed.pop_first()
        {
            users.push((user, self.is_online(user)));
        }
        (users, take(&mut self.writers))
    }

    /// When there is something to do next, unless something happens before.
    pub(super) fn next(&self, now: Instant) -> Instant {
        let due =
            self.servers.values().filter(|server| server.gone.is_none() && server.has_changes());
        let due = due.map(|server| server.ready).min();
        let tick = now + limits::PRESENCE_INTERVAL;
        due.map_or(tick, |due| due.min(tick))
    }

    /// How many of these users are online.
    pub(super) fn count(&self, users: &[UserId]) -> u32 {
        let online = users.iter().filter(|user| self.is_online(**user)).count();
        u32::try_from(online).unwrap_or(u32::MAX)
    }
}
