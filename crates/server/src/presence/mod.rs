//! Presence: which users are online, and which are writing. None of it is stored or in the log.
//!
//! ```text
//! session ── enter, write ──→ Roster ⇄ the Rosters of the other servers, linked clusters
//!                               └→ audience → hub → the sessions of the users concerned
//! ```

mod audience;
mod links;
mod rooms;
mod roster;
mod task;
#[cfg(test)]
mod tests;

pub(crate) use audience::readers;
pub(crate) use links::{for_link, on_link};
pub(crate) use task::run;

use parking_lot::{Mutex, MutexGuard};
use rooms::RoomCounts;
use roster::Roster;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::links::LinkNumber;
use rustchat_wire::presence::{LinkPresence, Writer};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::sync::Notify;
use tokio::time::Instant;

/// This server's view of presence. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Presence {
    shared: Arc<PresenceState>,
}

#[derive(Debug, Default)]
struct PresenceState {
    roster: Mutex<Roster>,
    rooms: Mutex<RoomCounts>,
    /// The last answer to each linked cluster, and when it was made.
    answers: Mutex<BTreeMap<LinkNumber, (Instant, LinkPresence)>>,
    /// Wakes the task.
    wake: Notify,
    /// Bytes sent to clients, and to other servers.
    to_clients: AtomicU64,
    to_servers: AtomicU64,
}

/// The recipients of presence messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recipients {
    Clients,
    Servers,
}

impl Presence {
    fn roster(&self) -> MutexGuard<'_, Roster> {
        self.shared.roster.lock()
    }

    fn rooms(&self) -> MutexGuard<'_, RoomCounts> {
        self.shared.rooms.lock()
    }

    fn sent(&self, to: Recipients) -> &AtomicU64 {
        match to {
            Recipients::Clients => &self.shared.to_clients,
            Recipients::Servers => &self.shared.to_servers,
        }
    }

    /// Shows a user as online until the returned value is dropped, and for a little longer.
    pub(crate) fn enter(&self, user: UserId) -> VisibleSession {
        self.roster().enter(user);
        self.shared.wake.notify_one();
        VisibleSession { presence: self.clone(), user, lingers: true }
    }

    /// Tells the others in the conversation that somebody is writing there.
    pub(crate) fn write(&self, writer: Writer) {
        self.roster().write(writer, Instant::now());
        self.shared.wake.notify_one();
    }

    /// Whether these users are online.
    pub(crate) fn look_up(&self, users: impl Iterator<Item = UserId>) -> BTreeMap<UserId, bool> {
        let roster = self.roster();
        users.map(|user| (user, roster.is_online(user))).collect()
    }

    /// The users who are online at this server, and those who are at any.
    pub(crate) fn online_users(&self) -> (BTreeSet<UserId>, BTreeSet<UserId>) {
        self.roster().online_users()
    }

    /// How many members of a larger room are online; `None` if they are yet to be counted. The
    /// count is then sent to all members soon.
    pub(crate) fn count(&self, room: ConversationId) -> Option<u32> {
        self.rooms().get(room)
    }

    /// Adds to the bytes sent.
    pub(crate) fn add_sent(&self, to: Recipients, bytes: usize) {
        self.sent(to).fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Bytes sent since the node started.
    pub(crate) fn bytes_sent(&self, to: Recipients) -> u64 {
        self.sent(to).load(Ordering::Relaxed)
    }
}

/// A session whose user others may see.
#[derive(Debug)]
pub(crate) struct VisibleSession {
    presence: Presence,
    user: UserId,
    /// The user stays online for a little longer, because the client may only have lost its
    /// connection.
    lingers: bool,
}

impl VisibleSession {
    /// Shows the user as offline without the usual delay, because they chose to be invisible.
    pub(crate) fn hide(mut self) {
        self.lingers = false;
    }
}

impl Drop for VisibleSession {
    fn drop(&mut self) {
        let now = Instant::now();
        let until = if self.lingers { now + limits::PRESENCE_LINGER } else { now };
        self.presence.roster().leave(self.user, until, now);
        self.presence.shared.wake.notify_one();
    }
}
