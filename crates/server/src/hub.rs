//! Distributes the events of applied entries to this server's sessions. It never waits: a session
//! whose queue is full is marked as behind, and catches up from the state and the store.

#[cfg(test)]
mod tests;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::event::{Event, Rename};
use rustchat_chat::ids::{ConversationId, DeviceId, LogIndex, Seq, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::visibility::Subject;
use rustchat_wire::presence::PresenceNews;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use tokio::sync::Notify;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SessionId(u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Revoked,
    /// The device has a newer connection.
    Replaced,
    /// The session has subscribed to renames, and one cannot be delivered.
    MissedRename,
}

/// The sessions that an event is for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Audience {
    /// The session of this device.
    Device(DeviceId),
    /// The sessions that are logging in as this device.
    LoggingIn(DeviceId),
    /// The sessions that are logging in as this device, after a login got this epoch. The device's
    /// older sessions end.
    Attached(DeviceId, u64),
    /// No session. The device was revoked: its sessions end, as do later ones with a smaller epoch.
    Revoked(DeviceId, u64),
    /// The sessions of these users.
    Users(Arc<Vec<UserId>>),
    /// The sessions that have subscribed to the directory.
    Watchers,
}

/// New messages in a conversation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Posted {
    pub conversation: ConversationId,
    pub first_seq: Seq,
    pub last_seq: Seq,
    /// The device that wrote all of them, if it was a single one.
    pub only: Option<DeviceId>,
    /// The push, encoded once for all sessions; `None`: the session reads the messages from the
    /// store.
    pub push: Option<Bytes>,
    /// The oldest message that the push edits or reacts to. The push is only for those who see it.
    pub oldest_subject: Option<Subject>,
}

/// One event for a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SessionEvent {
    Posted(Posted),
    /// Any event but [`Event::Posted`].
    Event(Event),
}

/// The events of one log entry for one session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SessionEvents {
    pub index: LogIndex,
    /// In the order in which they happened; never empty.
    pub events: Vec<SessionEvent>,
}

/// The queue that the hub and a session share.
#[derive(Debug, Default)]
struct SessionQueue {
    behind: AtomicBool,
    /// The first reason counts, since a revocation also raises the epoch.
    ending: OnceLock<Ending>,
    /// Deliveries for the session, at most [`limits::SESSION_EVENTS`]. Not a channel, because a
    /// channel reserves memory even while it is empty.
    queue: Mutex<VecDeque<SessionEvents>>,
    /// Bytes of pushes in the queue.
    queued: AtomicUsize,
    /// Merged presence updates; `None` if the client has not subscribed.
    presence: Mutex<Option<Box<PresenceNews>>>,
    /// The renames of all users, at most [`limits::SESSION_RENAMES`]; `None` if the session has not
    /// subscribed. Unlike deliveries, they are kept while the session is behind.
    renames: Mutex<Option<VecDeque<Rename>>>,
    wake: Notify,
}

impl SessionQueue {
    /// Returns false if the queue is full.
    fn push(&self, delivery: SessionEvents) -> bool {
        let mut queue = self.queue.lock();
        let has_capacity = queue.len() < limits::SESSION_EVENTS;
        if has_capacity {
            queue.push_back(delivery);
        }
        has_capacity
    }

    /// An empty queue holds no memory.
    fn pop(&self) -> Option<SessionEvents> {
        let mut queue = self.queue.lock();
        let delivery = queue.pop_front();
        if queue.is_empty() {
            *queue = VecDeque::new();
        }
        delivery
    }
}

#[derive(Default)]
struct SessionEntry {
    session_queue: Arc<SessionQueue>,
    device: Option<DeviceId>,
    user: Option<UserId>,
    /// The session's own epoch, once it is logged in.
    epoch: Option<u64>,
    /// The highest epoch that the device got since the session began to log in.
    newest: u64,
}

#[derive(Default)]
struct Sessions {
    last: SessionId,
    sessions: BTreeMap<SessionId, SessionEntry>,
    users: BTreeMap<UserId, BTreeSet<SessionId>>,
    devices: BTreeMap<DeviceId, SessionId>,
    /// Sessions that are logging in.
    logging_in: BTreeMap<DeviceId, BTreeSet<SessionId>>,
    /// See [`Audience::Watchers`].
    watchers: BTreeSet<SessionId>,
}

/// The sessions of this server. Cheap to clone.
#[derive(Clone, Default)]
pub struct Hub {
    tables: Arc<Mutex<Sessions>>,
}

/// A session's end of the hub. Dropping it removes the session.
pub(crate) struct Mailbox {
    id: SessionId,
    session_queue: Arc<SessionQueue>,
    hub: Hub,
}

impl Hub {
    /// Adds a session, which gets no events yet.
    pub(crate) fn attach(&self) -> Mailbox {
        let session_queue = Arc::<SessionQueue>::default();
        let mut tables = self.lock();
        tables.last.0 += 1;
        let id = tables.last;
        let entry =
            SessionEntry { session_queue: Arc::clone(&session_queue), ..Default::default() };
        tables.sessions.insert(id, entry);
        drop(tables);
        Mailbox { id, session_queue, hub: self.clone() }
    }

    /// The number of sessions that are logged in.
    pub(crate) fn logged_in(&self) -> usize {
        self.lock().devices.len()
    }

    /// Sends an entry's events to the sessions they are for. Must be called in log order, after the
    /// entry is visible in the state and the store.
    pub(crate) fn publish(&self, index: LogIndex, events: Vec<(Audience, SessionEvent)>) {
        let mut tables = self.lock();
        let mut by_session: BTreeMap<SessionId, Vec<SessionEvent>> = BTreeMap::new();
        for (audience, event) in events {
            let deliver = |id: &SessionId| by_session.entry(*id).or_default().push(event.clone());
            if let Audience::Attached(device, epoch) = audience {
                tables.end_older_sessions(device, epoch);
            }
            if let SessionEvent::Event(Event::Renamed(rename)) = &event {
                tables.sessions.values().for_each(|entry| entry.queue_rename(rename));
            }
            match audience {
                Audience::Device(device) => {
                    tables.devices.get(&device).into_iter().for_each(deliver)
                }
                Audience::LoggingIn(device) | Audience::Attached(device, _) => {
                    tables.logging_in.get(&device).into_iter().flatten().for_each(deliver);
                }
                Audience::Revoked(device, epoch) => tables.revoke(device, epoch),
                Audience::Watchers => tables.watchers.iter().for_each(deliver),
                Audience::Users(users) => tables.sessions_of(&users).iter().for_each(deliver),
            }
        }
        for (id, events) in by_session {
            if let Some(entry) = tables.sessions.get(&id) {
                entry.push_events(index, events);
            }
        }
    }

    /// Adds presence updates for the subscribed sessions of these users. `users` must be sorted.
    pub(crate) fn queue_presence(&self, users: &[UserId], add: impl Fn(&mut PresenceNews)) {
        let tables = self.lock();
        let sessions = tables.sessions_of(users).into_iter();
        sessions.filter_map(|id| tables.sessions.get(&id)).for_each(|it| it.queue_presence(&add));
    }

    /// The same for the sessions of [`Audience::Watchers`] whose user is `is_told`.
    pub(crate) fn queue_for_watchers(
        &self,
        is_told: impl Fn(UserId) -> bool,
        add: impl Fn(&mut PresenceNews),
    ) {
        let tables = self.lock();
        let sessions = tables.watchers.iter().filter_map(|id| tables.sessions.get(id));
        sessions.filter(|it| it.user.is_some_and(&is_told)).for_each(|it| it.queue_presence(&add));
    }

    /// Makes every session catch up, because the state was replaced.
    pub(crate) fn mark_all_behind(&self) {
        for entry in self.lock().sessions.values() {
            entry.session_queue.behind.store(true, Ordering::Release);
            entry.session_queue.wake.notify_one();
        }
    }

    /// Ends the sessions that have subscribed to renames, because a snapshot has skipped one.
    pub(crate) fn end_rename_watchers(&self) {
        for entry in self.lock().sessions.values() {
            if entry.session_queue.renames.lock().is_some() {
                entry.end(Ending::MissedRename);
            }
        }
    }

    fn leave(&self, id: SessionId) {
        let mut tables = self.lock();
        let Some(entry) = tables.sessions.remove(&id) else { return };
        tables.forget(id, &entry);
    }

    fn lock(&self) -> MutexGuard<'_, Sessions> {
        self.tables.lock()
    }
}

impl Sessions {
    /// The sessions of `users`, which must be sorted. Iterates over the shorter of the two lists,
    /// since few of a room's members may be connected here.
    fn sessions_of(&self, users: &[UserId]) -> Vec<SessionId> {
        if users.len() <= self.users.len() {
            let sessions = users.iter().filter_map(|user| self.users.get(user));
            return sessions.flatten().copied().collect();
        }
        let here = self.users.iter().filter(|(user, _)| users.binary_search(user).is_ok());
        here.flat_map(|(_, sessions)| sessions).copied().collect()
    }

    fn forget(&mut self, id: SessionId, entry: &SessionEntry) {
        self.watchers.remove(&id);
        if let Some(user) = entry.user
            && let Some(sessions) = self.users.get_mut(&user)
        {
            sessions.remove(&id);
            if sessions.is_empty() {
                self.users.remove(&user);
            }
        }
        if let Some(device) = entry.device {
            self.end_login(device, id);
            if self.devices.get(&device) == Some(&id) {
                self.devices.remove(&device);
            }
        }
    }

    /// Notes that the session is no longer logging in.
    fn end_login(&mut self, device: DeviceId, id: SessionId) {
        if let Some(arriving) = self.logging_in.get_mut(&device) {
            arriving.remove(&id);
            if arriving.is_empty() {
                self.logging_in.remove(&device);
            }
        }
    }

    /// Ends the device's session.
    fn revoke(&mut self, device: DeviceId, epoch: u64) {
        if let Some(entry) = self.devices.get(&device).and_then(|id| self.sessions.get(id)) {
            entry.end(Ending::Revoked);
        }
        self.end_older_sessions(device, epoch);
    }

    /// Notes that the device got this epoch. Sessions with a smaller one end, including those that
    /// join later.
    fn end_older_sessions(&mut self, device: DeviceId, epoch: u64) {
        let arriving = self.logging_in.get(&device).into_iter().flatten();
        for id in arriving.chain(self.devices.get(&device)) {
            if let Some(entry) = self.sessions.get_mut(id) {
                entry.newest = entry.newest.max(epoch);
                entry.check_epoch();
            }
        }
    }
}

impl SessionEntry {
    /// Ends the session if its device has a newer one.
    fn check_epoch(&self) {
        if self.epoch.is_some_and(|own| own < self.newest) {
            self.end(Ending::Replaced);
        }
    }

    fn end(&self, why: Ending) {
        self.session_queue.ending.get_or_init(|| why);
        self.session_queue.wake.notify_one();
    }

    fn queue_presence(&self, add: impl Fn(&mut PresenceNews)) {
        if let Some(updates) = self.session_queue.presence.lock().as_mut() {
            add(updates);
            self.session_queue.wake.notify_one();
        }
    }

    fn queue_rename(&self, rename: &Rename) {
        match self.session_queue.renames.lock().as_mut() {
            Some(renames) if renames.len() < limits::SESSION_RENAMES => {
                renames.push_back(rename.clone());
                self.session_queue.wake.notify_one();
            }
            Some(_) => self.end(Ending::MissedRename),
            None => {}
        }
    }

    fn push_events(&self, index: LogIndex, mut events: Vec<SessionEvent>) {
        if self.session_queue.behind.load(Ordering::Acquire) {
            return;
        }
        let mut bytes = 0;
        let queued = self.session_queue.queued.load(Ordering::Acquire);
        for event in &mut events {
            let SessionEvent::Posted(posted) = event else { continue };
            let own = posted.only.is_some() && posted.only == self.device;
            let length = posted.push.as_ref().map_or(0, Bytes::len);
            // One push always fits, so that large entries do not all have to be read from the
            // store.
            let fits =
                queued + bytes == 0 || queued + bytes + length <= limits::SESSION_QUEUE_BYTES;
            if own || !fits {
                posted.push = None;
            } else {
                bytes += length;
            }
        }
        self.session_queue.queued.fetch_add(bytes, Ordering::AcqRel);
        if !self.session_queue.push(SessionEvents { index, events }) {
            self.session_queue.queued.fetch_sub(bytes, Ordering::AcqRel);
            self.session_queue.behind.store(true, Ordering::Release);
        }
        self.session_queue.wake.notify_one();
    }
}

impl Mailbox {
    /// The session is logging in as this device, and gets the events of the device's logins.
    pub(crate) fn begin_login(&self, device: DeviceId) {
        let mut tables = self.hub.lock();
        let Some(entry) = tables.sessions.get_mut(&self.id) else { return };
        if entry.epoch.is_some() {
            return;
        }
        entry.device = Some(device);
        tables.logging_in.entry(device).or_default().insert(self.id);
    }

    /// Logs the session in with this epoch, and ends an older session of the device. If the device
    /// has got a newer epoch meanwhile, this session ends instead.
    pub(crate) fn finish_login(&self, user: UserId, device: DeviceId, epoch: u64) {
        let mut guard = self.hub.lock();
        let tables = &mut *guard;
        let other_epoch = tables.devices.get(&device).filter(|id| **id != self.id);
        let other_epoch =
            other_epoch.and_then(|id| tables.sessions.get(id)).and_then(|other| other.epoch);
        let Some(entry) = tables.sessions.get_mut(&self.id) else { return };
        entry.user = Some(user);
        entry.device = Some(device);
        entry.epoch = Some(epoch);
        entry.newest = entry.newest.max(epoch).max(other_epoch.unwrap_or(0));
        entry.check_epoch();
        let newest = entry.newest;
        tables.end_login(device, self.id);
        tables.users.entry(user).or_default().insert(self.id);
        if newest > epoch {
            return;
        }
        if let Some(older) = tables.devices.insert(device, self.id)
            && older != self.id
            && let Some(older) = tables.sessions.get(&older)
        {
            // Also with the same epoch, which a read-only session has: only the device's one
            // session learns of a revocation.
            older.end(Ending::Replaced);
        }
    }

    /// Waits for the next delivery, if `take` is set. Returns `None` when a flag may have been set:
    /// check the flags then. Cancel-safe.
    pub(crate) async fn next(&mut self, take: bool) -> Option<SessionEvents> {
        let queued = take.then(|| self.try_next()).flatten();
        if queued.is_some() {
            return queued;
        }
        self.session_queue.wake.notified().await;
        take.then(|| self.try_next()).flatten()
    }

    /// Returns the next delivery without waiting.
    pub(crate) fn try_next(&mut self) -> Option<SessionEvents> {
        let delivery = self.session_queue.pop()?;
        self.release_bytes(&delivery);
        Some(delivery)
    }

    /// Waits until an entry that has reached another session has reached this one, too.
    pub(crate) fn wait_for_publish(&self) {
        drop(self.hub.lock());
    }

    /// Returns true, once, if deliveries were dropped and the queue is empty by now. Read the state
    /// after this call: later changes arrive as deliveries.
    pub(crate) fn take_behind(&self) -> bool {
        self.session_queue.queue.lock().is_empty()
            && self.session_queue.behind.swap(false, Ordering::AcqRel)
    }

    /// Subscribes the session to presence updates, or unsubscribes it.
    pub(crate) fn watch_presence(&self, is_subscribed: bool) {
        *self.session_queue.presence.lock() = is_subscribed.then(Box::default);
    }

    /// Adds the session to [`Audience::Watchers`].
    pub(crate) fn watch_people(&self) {
        self.hub.lock().watchers.insert(self.id);
    }

    /// Subscribes the session to the renames of all users.
    pub(crate) fn watch_renames(&self) {
        self.session_queue.renames.lock().get_or_insert_default();
    }

    pub(crate) fn take_rename(&self) -> Option<Rename> {
        self.session_queue.renames.lock().as_mut()?.pop_front()
    }

    /// Takes the presence updates since the last call.
    pub(crate) fn take_presence(&self) -> Option<PresenceNews> {
        let mut updates = self.session_queue.presence.lock();
        let updates = updates.as_mut().filter(|updates| !updates.is_empty())?;
        Some(std::mem::take(&mut **updates))
    }

    pub(crate) fn ending(&self) -> Option<Ending> {
        self.session_queue.ending.get().copied()
    }

    fn release_bytes(&self, delivery: &SessionEvents) {
        let bytes = delivery.events.iter().map(|event| match event {
            SessionEvent::Posted(Posted { push: Some(push), .. }) => push.len(),
            _ => 0,
        });
        self.session_queue.queued.fetch_sub(bytes.sum(), Ordering::AcqRel);
    }
}

impl Drop for Mailbox {
    fn drop(&mut self) {
        self.hub.leave(self.id);
    }
}
