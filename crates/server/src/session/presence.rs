//! A session's presence updates: sends its client which users are online or writing, at most once a
//! second. Also handles what the client shares about its own user.

use super::phase::{Account, Phase};
use super::{Output, Session};
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_wire::message::{ConversationInfo, PresenceNews, Reply};
use rustchat_wire::presence::Writer;
use tokio::time::Instant;

impl Session {
    /// Sets whether the user is visible, and whether the client gets presence updates.
    pub(super) fn on_set_presence(&mut self, own: Account, visible: bool, others: bool) {
        if std::mem::replace(&mut self.presence.visible, visible) != visible {
            self.out.push(Output::Show(own.user, visible));
        }
        if self.presence.is_subscribed == others {
            return;
        }
        self.presence.is_subscribed = others;
        self.presence.updates = others.then(Box::default);
        self.out.push(Output::WatchPresence(others));
        if others && let Some(delivery) = self.phase.delivery() {
            // Lists the conversations again, and so their members.
            delivery.catch_up();
            self.scan_directory();
        }
    }

    /// Passes on that the user is writing, if others may know it. A client reports it every few
    /// seconds.
    pub(super) fn on_writing(&mut self, writer: Writer, now: Instant) {
        if !self.presence.visible || now < self.presence.quiet_until {
            return;
        }
        self.presence.quiet_until = now + limits::PRESENCE_INTERVAL;
        if self.context.state.read(|r| r.state.markers(writer.1, writer.0).is_some()) {
            self.out.push(Output::Writing(writer));
        }
    }

    /// Handles presence updates about other users.
    pub(crate) fn on_presence(&mut self, updates: PresenceNews, now: Instant) {
        self.presence.add(updates);
        self.send_presence(now);
    }

    /// Adds the presence of these conversations' members to the next update.
    pub(super) fn add_presence_of_members(&mut self, infos: &[ConversationInfo]) {
        if !self.presence.is_subscribed {
            return;
        }
        let is_member =
            |info: &&ConversationInfo| info.room.as_ref().is_none_or(|room| room.role.is_present());
        let members = infos.iter().filter(is_member).flat_map(|info| &info.members);
        self.add_presence_of_users(members.map(|member| member.user));
        let is_large = |info: &&ConversationInfo| {
            info.room.as_ref().is_some_and(|room| {
                let members = usize::try_from(room.members).unwrap_or(usize::MAX);
                room.role.is_present() && members > limits::ROOM_SHARED_MARKERS
            })
        };
        let large = infos.iter().filter(is_large);
        let counts =
            large.filter_map(|info| Some((info.id, self.context.presence.count(info.id)?)));
        let rooms = counts.collect();
        self.presence.add(PresenceNews { rooms, ..PresenceNews::default() });
    }

    /// Adds the presence of these users to the next update.
    pub(super) fn add_presence_of_users(&mut self, users: impl Iterator<Item = UserId>) {
        if !self.presence.is_subscribed {
            return;
        }
        let own = self.phase.account().map(|account| account.user);
        let mut users = self.context.presence.look_up(users.filter(|user| Some(*user) != own));
        if !matches!(self.phase, Phase::Live(_)) {
            // A client initially assumes that all users are offline.
            users.retain(|_, online| *online);
        }
        self.presence.add(PresenceNews { users, ..PresenceNews::default() });
    }

    /// Sends the first update, even if nobody is online.
    pub(super) fn begin_presence(&mut self, now: Instant) {
        if self.presence.is_subscribed {
            self.presence.updates.get_or_insert_default();
            self.send_presence(now);
        }
    }

    pub(super) fn send_presence(&mut self, now: Instant) {
        if self.presence_tick().is_none_or(|at| now < at) {
            return;
        }
        let Some(mut updates) = self.presence.updates.take() else { return };
        let part = updates.take(limits::PRESENCE_USERS);
        self.presence.updates = Some(updates).filter(|updates| !updates.is_empty());
        self.presence.ready = now + limits::PRESENCE_INTERVAL;
        self.send(Reply::Presence(part));
    }

    /// When [`Session::send_presence`] has something to send.
    pub(super) fn presence_tick(&self) -> Option<Instant> {
        let waits = self.presence.updates.is_some() && matches!(self.phase, Phase::Live(_));
        waits.then_some(self.presence.ready)
    }
}
