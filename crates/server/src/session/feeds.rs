//! Sends a client its conversations and the directory.

use super::subscriptions::{DirectoryFeed, Scan};
use super::{Output, Session};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::rows::User;
use rustchat_wire::message::{ConversationInfo, Person, PresenceNews, Reply};
use std::ops::Bound;

impl Session {
    /// Describes conversations, each after its details.
    pub(super) fn send_conversations(&mut self, infos: Vec<ConversationInfo>) {
        self.add_presence_of_members(&infos);
        infos.iter().for_each(|info| self.send_details(info.id));
        self.send(Reply::Conversations(infos));
    }

    pub(super) fn on_person_changed(&mut self, user: UserId) {
        // An IRC connection gets these events without the directory.
        if self.feeds.directory.is_none() {
            return;
        }
        let people = self.context.state.read(|r| r.state.user(user).map(Person::of));
        self.send(Reply::People { people: people.into_iter().collect(), complete_ms: None });
    }

    pub(super) fn on_watch_people(&mut self, since_ms: u64) {
        self.feeds.directory = Some(DirectoryFeed { since_ms, scan: None });
        self.out.push(Output::WatchPeople);
        self.scan_directory();
    }

    /// Begins a pass over the directory, if the client has subscribed to it.
    pub(super) fn scan_directory(&mut self) {
        let Some(feed) = &mut self.feeds.directory else { return };
        let began_ms = self.context.state.read(|r| {
            if r.state.supports(Feature::Attributes) { r.state.meta().last_at_ms } else { 0 }
        });
        feed.scan = Some(Scan { after: Bound::Unbounded, began_ms });
    }

    /// Sends the next part of the directory, and who in it is online. Returns false if none is due.
    pub(super) fn advance_directory(&mut self) -> bool {
        let Some(feed) = &mut self.feeds.directory else { return false };
        let Some(scan) = feed.scan else { return false };
        let (users, people, last) = self.context.state.read(|r| {
            let page: Vec<&User> =
                r.state.users_after(scan.after).take(limits::DIRECTORY_PAGE).collect();
            let local = || page.iter().filter(|user| r.state.is_local(user.id));
            let is_new =
                |user: &&&User| feed.since_ms == 0 || user.profile.changed_at_ms > feed.since_ms;
            let users: Vec<UserId> = local().map(|user| user.id).collect();
            let people: Vec<Person> = local().filter(is_new).map(|user| Person::of(user)).collect();
            (users, people, page.get(limits::DIRECTORY_PAGE - 1).map(|user| user.id))
        });
        feed.scan = last.map(|last| Scan { after: Bound::Excluded(last), ..scan });
        let complete_ms = last.is_none().then_some(scan.began_ms);
        feed.since_ms = complete_ms.unwrap_or(feed.since_ms);
        if complete_ms.is_some() || !people.is_empty() {
            self.send(Reply::People { people, complete_ms });
        }
        let own = self.phase.account().map(|own| own.user);
        let mut users = self.context.presence.look_up(users.into_iter());
        users.retain(|user, online| *online && Some(*user) != own);
        self.presence.add(PresenceNews { users, ..PresenceNews::default() });
        true
    }
}
