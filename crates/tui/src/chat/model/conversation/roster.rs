//! The members of a conversation, and the others who have written there.

use rustchat_chat::ids::UserId;
use rustchat_chat::messages::Run;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::Member;
use std::cmp::Reverse;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(crate) struct Roster {
    /// The members, with their markers. Those of a large room are loaded when it is opened.
    pub members: Vec<Member>,
    /// The invited users, who can read the room but are not members.
    pub invitees: Vec<Member>,
    /// Names of senders in a room, who may have left it.
    senders: BTreeMap<UserId, String>,
}

impl Roster {
    /// Sets the members and the invitees.
    pub(crate) fn set_members(&mut self, mut all: Vec<Member>) {
        self.invitees = all.extract_if(.., |member| member.role == RoomRole::Invited).collect();
        self.members = all;
        self.arrange();
    }

    /// Sorts the members: owners first, then by name.
    pub(crate) fn arrange(&mut self) {
        self.members.retain(|member| member.role.is_present());
        self.members.sort_by(|a, b| (Reverse(a.role), &a.name).cmp(&(Reverse(b.role), &b.name)));
        self.invitees.retain(|it| self.members.iter().all(|member| member.user != it.user));
    }

    /// The members and the invitees.
    pub(crate) fn readers(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().chain(&self.invitees)
    }

    /// Name of a member, or `user N` if unknown.
    pub(crate) fn name_of(&self, user: UserId) -> String {
        let member = self.member(user).map(|m| &m.name);
        let name = member.or_else(|| self.senders.get(&user));
        name.map_or_else(|| format!("user {}", user.number), String::clone)
    }

    pub(crate) fn member(&self, user: UserId) -> Option<&Member> {
        self.members.iter().find(|member| member.user == user)
    }

    /// Members come first. A name may occur twice.
    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.members.iter().map(|member| &member.name).chain(self.senders.values())
    }

    pub(crate) fn add_sender(&mut self, run: &Run) {
        if run.is_in_room() {
            self.senders.entry(run.sender).or_insert_with(|| run.sender_name.clone());
        }
    }
}
