//! Options for starting a client.

use super::{LoginFactor, PresenceSettings};
use std::time::Duration;

/// Options of [`Client::start_with`](super::Client::start_with). The default behaves like
/// [`Client::start`](super::Client::start).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartOptions {
    pub(super) reader: Option<String>,
    pub(super) recent: Option<bool>,
    pub(super) presence: PresenceSettings,
    pub(super) device_name: Option<String>,
    pub(super) factor: LoginFactor,
    pub(super) watches_security: bool,
    pub(super) is_newest_first: bool,
    pub(super) reads_in_outage: bool,
    pub(super) reads_invitations: bool,
    pub(super) reads_public_rooms: bool,
    pub(super) reports_delays: bool,
    pub(super) reports_details: bool,
    pub(super) reports_waiting: bool,
    pub(super) confirm_after: Option<Duration>,
}

impl StartOptions {
    /// Same as [`Client::start`](super::Client::start): messages begin with those that the user has
    /// not read on any device.
    pub fn new() -> Self {
        Self::default()
    }

    /// Messages continue where this device stopped, regardless of what the user has read on other
    /// devices. Each message appears once over all runs of the same `reader`. The position is the
    /// one saved by [`crate::Client::save_positions`], or marked as read by
    /// [`crate::Client::mark`]. A new device begins with the unread messages.
    ///
    /// `reader` identifies the purpose of this process and must be the same in every run: the next
    /// run then gets the same device, even if several processes of the user share a state
    /// directory. Processes that run at the same time need different names, for example their
    /// arguments and the file that they write to.
    pub fn own_position(mut self, reader: impl Into<String>) -> Self {
        self.reader = Some(reader.into());
        self
    }

    /// With `true`, the client first reports what this machine last knew, before there is a
    /// connection: each conversation as
    /// [`ClientEvent::Conversation`](super::ClientEvent::Conversation) and its latest messages as
    /// [`ClientEvent::Messages`](super::ClientEvent::Messages). Later events continue from there.
    /// If the cluster was restored in the meantime,
    /// [`ClientEvent::Restored`](super::ClientEvent::Restored) invalidates them.
    ///
    /// This cache is stored beside the device, readable only by this user. `false` deletes it;
    /// without this option it stays unchanged. The option has no effect together with
    /// [`StartOptions::own_position`].
    pub const fn recent(mut self, shown: bool) -> Self {
        self.recent = Some(shown);
        self
    }

    /// With `true`, the server skips the older part of a long backlog, and
    /// [`ClientEvent::Skipped`](super::ClientEvent::Skipped) reports the gap. A skipped report that
    /// nobody acknowledged the user's urgent message still arrives, out of order. For interactive
    /// programs, which load older messages on demand. Servers before version 0.5.0 skip nothing.
    pub const fn newest_first(mut self, is_on: bool) -> Self {
        self.is_newest_first = is_on;
        self
    }

    /// Gives the device this name at the login, unless it has one; see
    /// [`Client::device_names`](super::Client::device_names).
    pub fn device_name(mut self, name: impl Into<String>) -> Self {
        self.device_name = Some(name.into());
        self
    }

    /// The second factor for a login with the password. The client repeats it until a server
    /// answers, and never after that.
    pub fn factor(mut self, factor: LoginFactor) -> Self {
        self.factor = factor;
        self
    }

    /// Asks for [`ClientEvent::Security`](super::ClientEvent::Security), for a program that shows
    /// it to a person. Its new devices leave out those that this state directory has logged in.
    pub const fn watch_security(mut self, watches: bool) -> Self {
        self.watches_security = watches;
        self
    }

    /// The presence settings, until [`Client::set_presence`](super::Client::set_presence) changes
    /// them. By default the client neither shares nor receives presence.
    pub const fn presence(mut self, settings: PresenceSettings) -> Self {
        self.presence = settings;
        self
    }

    /// With `true`, a device that has logged in before also connects while it finds no leader, to
    /// read what one server has. [`Connection::Ready`](super::Connection::Ready) then does not mean
    /// that messages can be sent: see [`Client::is_read_only`](super::Client::is_read_only).
    pub const fn read_in_outage(mut self, reads: bool) -> Self {
        self.reads_in_outage = reads;
        self
    }

    /// With `true`, the client also gets the messages of the rooms to which the user is invited, a
    /// room's members include its invitees, and
    /// [`ClientEvent::Unnotified`](super::ClientEvent::Unnotified) replaces the warning about
    /// mentions.
    pub const fn read_invitations(mut self, reads: bool) -> Self {
        self.reads_invitations = reads;
        self
    }

    /// With `true`, requests for history, threads and files also work in public rooms that the user
    /// has not joined, and the list of rooms includes archived ones. Nothing is pushed from them.
    pub const fn read_public_rooms(mut self, reads: bool) -> Self {
        self.reads_public_rooms = reads;
        self
    }

    /// A message that is older than `age`, or whose age is unknown, becomes overdue unless the
    /// cluster has it. It is sent only after [`Client::retry`](super::Client::retry), and later
    /// messages overtake it. A message in flight is checked at each login.
    /// [`ClientEvent::Waiting`](super::ClientEvent::Waiting) lists the overdue messages.
    pub const fn confirm_after(mut self, age: Duration) -> Self {
        self.confirm_after = Some(age);
        self
    }

    /// With `true`, the servers learn how long each message has waited in the outbox, so that
    /// readers see when a delayed one was written.
    pub const fn report_delays(mut self, reports: bool) -> Self {
        self.reports_delays = reports;
        self
    }

    /// Asks for [`ClientEvent::Details`](super::ClientEvent::Details).
    pub const fn report_details(mut self, reports: bool) -> Self {
        self.reports_details = reports;
        self
    }

    /// Asks for [`ClientEvent::Waiting`](super::ClientEvent::Waiting), which copies the whole list.
    pub const fn report_waiting(mut self, reports: bool) -> Self {
        self.reports_waiting = reports;
        self
    }
}
