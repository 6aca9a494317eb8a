//! Tracks the presence of other users as the server reports it, and sends the user's own.

use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_wire::message::{ClientFeatures, PresenceNews, Request, ServerFeatures};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// Who is online and who is writing, of the users with whom this one has a direct conversation or a
/// small room.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Presence {
    /// False without a connection, if the server has no presence information, or if the client did
    /// not ask. Then everything else is empty.
    pub is_known: bool,
    /// The users who are online. The others are offline or do not show it.
    pub online: BTreeSet<UserId>,
    /// The number of online members of each larger room.
    pub rooms: BTreeMap<ConversationId, u32>,
    /// The users who are writing a message, and where.
    pub writing: BTreeSet<(ConversationId, UserId)>,
}

/// Whether a user shares their presence, and receives that of others. By default neither.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PresenceSettings {
    /// Others may see that the user is online, and where they are writing.
    pub visible: bool,
    /// The server reports who else is online and who is writing.
    pub others: bool,
}

/// Changes by the program that the driver has not taken yet.
#[derive(Debug, Default)]
pub(super) struct PresenceRequests {
    pub settings: Option<PresenceSettings>,
    /// The user is writing in this conversation.
    pub writing: Option<ConversationId>,
}

/// The presence state of a session. Times are in milliseconds.
#[derive(Debug, Default)]
pub(super) struct PresenceTracker {
    settings: PresenceSettings,
    /// The settings that the server knows.
    sent_settings: PresenceSettings,
    current: Presence,
    /// `current` has changed since the program got it.
    changed: bool,
    /// When the users in `current.writing` are no longer shown there.
    until: BTreeMap<(ConversationId, UserId), u64>,
    /// Users whose message has just arrived, and until when reports that they are writing are
    /// ignored as stale.
    wrote: VecDeque<(u64, (ConversationId, UserId))>,
    /// To be reported: the user is writing here.
    writing: Option<ConversationId>,
    /// The last such report, and when it may be repeated.
    reported: Option<(ConversationId, u64)>,
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

impl PresenceTracker {
    /// Begins a connection.
    pub(super) fn on_hello(&mut self) {
        self.sent_settings = PresenceSettings { visible: false, others: self.settings.others };
    }

    /// The feature bits for a hello.
    pub(super) const fn features(&self) -> ClientFeatures {
        if self.settings.others { ClientFeatures::PRESENCE } else { ClientFeatures::empty() }
    }

    pub(super) fn set(&mut self, settings: PresenceSettings) {
        self.settings = settings;
        if !settings.others {
            self.forget();
        }
    }

    /// Queues a report that the user is writing. Returns false if none is due.
    pub(super) fn on_writing(&mut self, now: u64, conversation: ConversationId) -> bool {
        let is_repeated =
            self.reported.is_some_and(|(reported, until)| reported == conversation && now < until);
        if !self.settings.visible || is_repeated {
            return false;
        }
        self.reported = Some((conversation, now + ms(limits::WRITING_INTERVAL)));
        self.writing = Some(conversation);
        true
    }

    pub(super) fn take_change(&mut self) -> Option<Presence> {
        std::mem::take(&mut self.changed).then(|| self.current.clone())
    }

    pub(super) fn lost(&mut self) {
        self.writing = None;
        self.forget();
    }

    fn forget(&mut self) {
        self.until.clear();
        self.changed |= self.current != Presence::default();
        self.current = Presence::default();
    }

    /// The messages that are due for a server with these feature bits.
    pub(super) fn pump(&mut self, features: ServerFeatures) -> Vec<Request> {
        let mut frames = Vec::new();
        if !features.contains(ServerFeatures::PRESENCE) {
            return frames;
        }
        if self.sent_settings != self.settings {
            self.sent_settings = self.settings;
            let PresenceSettings { visible, others } = self.settings;
            frames.push(Request::SetPresence { visible, others });
        }
        frames.extend(self.writing.take().map(Request::Writing));
        frames
    }

    pub(super) fn on_update(&mut self, now: u64, update: PresenceNews) {
        // An update may still arrive after the client has unsubscribed.
        if !self.settings.others {
            return;
        }
        self.changed = true;
        self.current.is_known = true;
        for (user, online) in update.users {
            if online {
                self.current.online.insert(user);
            } else {
                self.current.online.remove(&user);
            }
        }
        self.current.rooms.extend(update.rooms);
        for writer in update.writing {
            if !self.wrote.iter().any(|(until, wrote)| now < *until && *wrote == writer) {
                self.until.insert(writer, now + ms(limits::WRITING_TIME));
                self.current.writing.insert(writer);
            }
        }
    }

    /// Handles received messages: their sender no longer counts as writing.
    pub(super) fn on_run(&mut self, now: u64, run: &Run) {
        if !self.settings.others {
            return;
        }
        let writer = (run.conversation, run.sender);
        self.until.remove(&writer);
        self.changed |= self.current.writing.remove(&writer);
        while self.wrote.front().is_some_and(|(until, _)| *until <= now) {
            self.wrote.pop_front();
        }
        // A stale report can be delayed by one interval on each of two servers.
        self.wrote.push_back((now + 2 * ms(limits::PRESENCE_INTERVAL), writer));
    }

    pub(super) fn tick(&mut self, now: u64) {
        let writing = &mut self.current.writing;
        let before = writing.len();
        self.until.retain(|writer, until| {
            let stays = now < *until;
            if !stays {
                writing.remove(writer);
            }
            stays
        });
        self.changed |= writing.len() != before;
    }

    /// When [`PresenceTracker::tick`] has something to do.
    pub(super) fn wake(&self) -> Option<u64> {
        self.until.values().min().copied()
    }
}
