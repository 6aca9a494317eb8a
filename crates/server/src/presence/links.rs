//! Presence of users in linked clusters. The leader requests it between pulls, and forwards it to
//! the other servers of this cluster.

use super::{Presence, readers};
use crate::state_reader::StateReader;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::links::Link;
use rustchat_chat::state::State;
use rustchat_wire::presence::{LinkPresence, Writer};
use std::collections::BTreeSet;
use tokio::time::Instant;

/// The local users who have a conversation with a user of the other cluster.
fn contacts(state: &State, link: &Link) -> BTreeSet<UserId> {
    let clusters = std::iter::once(&link.cluster).chain(&link.former);
    let theirs = clusters.flat_map(|cluster| state.users_of(*cluster)).take(limits::LINK_CONTACTS);
    let conversations = theirs.flat_map(|user| state.conversations_of(user));
    let members = conversations.flat_map(|conversation| &conversation.row.members).copied();
    members.filter(|user| state.is_local(*user)).collect()
}

/// Pairs of a local writer and a reader in the other cluster. Covers only direct conversations,
/// because that cluster interprets each pair as one.
fn writing_to(state: &State, link: &Link, writers: Vec<Writer>) -> BTreeSet<(UserId, UserId)> {
    let is_direct =
        |(id, user): &Writer| state.is_local(*user) && state.conversation(*id).is_some();
    let pairs = writers.into_iter().filter(is_direct).flat_map(|writer| {
        let readers = readers(state, writer).into_iter();
        readers.map(move |reader| (writer.1, reader))
    });
    pairs.filter(|(_, reader)| link.owns(*reader)).take(limits::LINK_PRESENCE).collect()
}

/// The presence to report to another cluster, limited to local users who have conversations with
/// its users.
pub(crate) fn for_link(state: &StateReader, presence: &Presence, link: &Link) -> LinkPresence {
    let now = Instant::now();

    let is_new = |at: Instant| now.duration_since(at) < limits::PRESENCE_INTERVAL;
    let last = presence.shared.answers.lock().get(&link.number).cloned();
    if let Some((_, answer)) = last.filter(|(at, _)| is_new(*at)) {
        return answer;
    }
    let contacts = state.read(|r| contacts(&r.state, link));
    let states = presence.look_up(contacts.into_iter());
    let online = states.into_iter().filter(|(_, online)| *online).map(|(user, _)| user);
    let writers: Vec<Writer> = presence.roster().writing().collect();
    let writing = state.read(|r| writing_to(&r.state, link, writers));
    let answer = LinkPresence { online: online.take(limits::LINK_PRESENCE).collect(), writing };
    presence.shared.answers.lock().insert(link.number, (now, answer.clone()));
    answer
}

/// Handles the answer of another cluster, which may report only its own users.
pub(crate) fn on_link(
    state: &StateReader,
    presence: &Presence,
    link: &Link,
    reported: &LinkPresence,
) {
    let writers: Vec<Writer> = state.read(|r| {
        let valid =
            |(writer, reader): &&(UserId, UserId)| link.owns(*writer) && r.state.is_local(*reader);
        let valid = reported.writing.iter().filter(valid);
        let writer = |(writer, reader): &(UserId, UserId)| {
            Some((r.state.direct(*writer, *reader)?, *writer))
        };
        valid.filter_map(writer).collect()
    });
    let now = Instant::now();
    let mut roster = presence.roster();
    roster.on_link(|user| link.owns(user), &reported.online, now);
    writers.into_iter().for_each(|writer| roster.write(writer, now));
    drop(roster);
    presence.shared.wake.notify_one();
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::Seq;
    use rustchat_chat::ids::{ClusterId, ConversationId};
    use rustchat_chat::rows::{Conversation, Meta, Room, RoomMember, RoomRole, Write};

    #[test]
    fn typing_in_a_shared_room_is_not_sent_as_direct_typing() {
        let [here, there] = [1, 2].map(|id| ClusterId([id; 16]));
        let [bob, carol] = [here, there].map(|cluster| UserId { cluster, number: 1 });
        let direct = ConversationId(1);
        let room = ConversationId(2);
        let members = vec![bob, carol];
        let role = RoomRole::Member;
        let member = |user| RoomMember { room, user, role, ..RoomMember::default() };
        let mut state = State::default();
        state.load(Write::Meta(Meta { cluster: here, ..Meta::default() }));
        state.load(Write::Conversation(Conversation {
            id: direct,
            members,
            last_seq: Seq::ZERO,
            last_at_ms: 0,
            space: Default::default(),
            trail: Vec::new(),
        }));
        state.load(Write::Room(Room { id: room, ..Room::default() }));
        [bob, carol].into_iter().for_each(|user| state.load(Write::RoomMember(member(user))));
        let link = Link { cluster: there, ..Link::default() };
        assert_eq!(readers(&state, (room, bob)), [carol]);
        assert!(writing_to(&state, &link, vec![(room, bob)]).is_empty());
        assert_eq!(writing_to(&state, &link, vec![(direct, bob)]), [(bob, carol)].into());
    }
}
