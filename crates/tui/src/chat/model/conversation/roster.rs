//! The members of a conversation, and the others who have written there.

use rustchat_chat::ids::UserId;
use rustchat_chat::messages::Run;
use rustchat_wire::message::Member;
use std::cmp::Reverse;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(crate) struct Roster {
    /// The members, with their markers. Those of a large room are loaded when it is opened.
    pub members: Vec<Member>,
    /// Names of senders in a room, who may have left it.
    senders: BTreeMap<UserId, String>,
}

impl Roster {
    /// Sets the members: owners first, then by name.
    pub(crate) fn set_members(&mut self, mut members: Vec<Member>) {
        members.retain(|member| member.role.is_present());
        members.sort_by(|a, b| (Reverse(a.role), &a.name).cmp(&(Reverse(b.role), &b.name)));
        self.members = members;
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
