//! Tracks which users are online or away, and notifies the client of changes. Users stay in their
//! rooms when they disconnect, so an offline user is shown as away.

use super::channels::LIST_STEP;
use super::{Translator, View};
use crate::capabilities::Cap;
use crate::line::Line;
use crate::model::update::Update;
use crate::names;
use rustchat_chat::event::ProfileText;
use rustchat_chat::ids::UserId;
use rustchat_chat::state::State;
use rustchat_wire::message::Request;
use std::collections::BTreeSet;

const OFFLINE: &str = "offline; gets your messages later";

impl Translator {
    /// Whether a user is online; `None` if the client may not know. As in the chat, it sees all
    /// users of its cluster, and those of others with whom its user talks.
    pub(super) fn presence(&self, view: View<'_>, user: UserId) -> Option<bool> {
        let may_know = view.state.is_local(user) || view.state.direct(self.user, user).is_some();
        may_know.then(|| (view.is_online)(user))
    }

    /// Why a user is shown as away, if they are.
    pub(super) fn absence<'a>(&self, view: View<'a>, user: UserId) -> Option<&'a str> {
        let is_offline = self.presence(view, user) == Some(false);
        self.identity(view.state, user).away().or(is_offline.then_some(OFFLINE))
    }

    /// Whether the client needs the changes of all users' presence and profiles.
    pub fn watches_people(&self) -> bool {
        let has_caps = self.caps.has(Cap::AwayNotify) || self.caps.has(Cap::SetName);
        self.login.is_none() && (has_caps || !self.people.monitored.is_empty())
    }

    /// Tells the session what the client shows and needs. With tags it is shown who is writing.
    pub(super) fn subscribe(&mut self) {
        let others = self.watches_people() || self.caps.has(Cap::Tags);
        self.send(Request::SetPresence { visible: !self.people.is_hidden, others });
    }

    /// Notes that these users came online or went offline.
    pub fn on_presence(&mut self, users: BTreeSet<UserId>) {
        if users.is_empty() {
            return;
        }
        self.check_monitored();
        if self.caps.has(Cap::AwayNotify) {
            self.updates.push_back(Update::Presence(users));
        }
    }

    pub fn on_profile(&mut self, user: UserId, text: ProfileText) {
        self.updates.push_back(Update::Profile(user, text));
    }

    /// Notes that events were dropped.
    pub fn on_behind(&mut self) {
        self.check_monitored();
        if self.login.is_none() && self.caps.has(Cap::AwayNotify) {
            self.updates.push_back(Update::MissedProfiles);
        }
    }

    /// Writes the changes of the next users. Returns whether they were the last.
    pub(super) fn write_presence(&mut self, view: View<'_>, users: &mut BTreeSet<UserId>) -> bool {
        for user in std::iter::from_fn(|| users.pop_first()).take(LIST_STEP) {
            // A text of their own stands whether they are online or not.
            if self.shares_channel(view.state, user)
                && self.presence(view, user).is_some()
                && self.identity(view.state, user).away().is_none()
            {
                self.write_away(view, user);
            }
        }
        users.is_empty()
    }

    pub(super) fn write_profile(&mut self, view: View<'_>, user: UserId, text: ProfileText) {
        if user == self.user {
            return self.write_own_profile(view.state, text);
        }
        let account = self.identity(view.state, user).account();
        let is_monitored =
            self.caps.has(Cap::ExtendedMonitor) && self.people.monitored.contains_key(&account);
        if !is_monitored && !self.shares_channel(view.state, user) {
            return;
        }
        match text {
            ProfileText::Away => self.write_away(view, user),
            ProfileText::FullName => {
                self.name_line(view.state, user).into_iter().for_each(|line| self.out.push(line));
            }
        }
    }

    pub(super) fn find_missed_profiles(&mut self, state: &State) {
        let since_ms = std::mem::replace(&mut self.people.known_ms, state.meta().last_at_ms);
        let monitored = self.people.monitored.keys();
        let monitored = monitored.filter_map(|account| names::find_user(state, account));
        let mut users = self.contacts(state);
        users.extend(monitored);
        users.retain(|id| state.user(*id).is_some_and(|it| it.profile.changed_at_ms > since_ms));
        users.remove(&self.user);
        self.updates.extend(users.into_iter().map(|user| Update::Profile(user, ProfileText::Away)));
    }

    /// Follows the `JOIN` of a user who is away.
    pub(super) fn write_absence(&mut self, view: View<'_>, user: UserId) {
        if self.absence(view, user).is_some() {
            self.write_away(view, user);
        }
    }

    fn write_away(&mut self, view: View<'_>, user: UserId) {
        if self.caps.has(Cap::AwayNotify) && user != self.user {
            let line = self.line_of(view.state, user, "AWAY");
            self.out.push(self.absence(view, user).into_iter().fold(line, Line::text));
        }
    }

    pub(super) fn shares_channel(&self, state: &State, user: UserId) -> bool {
        let shown = self.rooms.keys().filter(|id| self.shown(**id).is_some());
        shown.filter_map(|id| state.room(*id)).any(|room| room.role(user).is_present())
    }
}
