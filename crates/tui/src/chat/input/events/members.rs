//! The member lists of rooms. The server sends small rooms with their members. Those of a larger
//! one are requested when it is opened; after that, the room's notes keep the list up to date.

use crate::chat::effect::Effect;
use crate::chat::effects::requests::Members;
use crate::chat::model::{Chat, Model};
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::Run;
use rustchat_chat::name::EVERYBODY;
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rows::RoomRole;
use rustchat_wire::message::Member;

/// Requests the members of the open room, unless they are known or too many for one page.
pub(crate) fn request(model: &mut Model) -> Option<Effect> {
    let is_ready = model.ready();
    // For a room of another cluster, the servers know only the local members.
    let chat = model.chats.current_mut().filter(|chat| is_ready && !chat.name().contains('@'))?;
    let id = chat.id?;
    let room = chat.room.as_mut()?;
    let fits = usize::try_from(room.info.members).is_ok_and(|n| n <= limits::ROOM_PAGE);
    if room.asked || !fits || room.shares_markers() || !room.info.is_readable() {
        return None;
    }
    room.asked = true;
    Some(Effect::request(Members(id), move |model, result, _| {
        if let Ok(members) = result {
            learn(model, id, &members);
        }
    }))
}

/// Handles the answer to [`Members`].
pub(crate) fn learn(model: &mut Model, id: ConversationId, members: &[Member]) {
    let Some(chat) = model.chats.by_id_mut(id).filter(|chat| !chat.name().contains('@')) else {
        return;
    };
    let Some(room) = &mut chat.room else { return };
    let present = members.iter().filter(|member| member.role.is_present());
    room.info.members = u32::try_from(present.count()).unwrap_or(u32::MAX);
    if members.len() <= limits::ROOM_PAGE {
        chat.roster.set_members(members.to_vec());
    }
}

/// Keeps names and members up to date with new messages.
pub(super) fn follow(chat: &mut Chat, run: &Run) {
    let Some(counted_to) = chat.room.as_ref().map(|room| room.counted_to) else { return };
    let new = run.messages().filter(|(seq, _)| *seq > counted_to);
    for note in new.filter_map(|(_, body)| Note::of(body)) {
        follow_note(chat, run, &note);
    }
}

fn follow_note(chat: &mut Chat, run: &Run, note: &Note) {
    let Some(room) = &mut chat.room else { return };
    let members = &mut chat.roster.members;
    let has_members = !members.is_empty();
    let count = &mut room.info.members;
    match note {
        Note::Joined => {
            *count = count.saturating_add(1);
            if has_members && !members.iter().any(|member| member.user == run.sender) {
                let user = run.sender;
                let name = run.sender_name.clone();
                let role = RoomRole::Member;
                let since = run.first_seq;
                members.push(Member {
                    user,
                    name,
                    delivered: Seq::ZERO,
                    read: Seq::ZERO,
                    role,
                    since,
                });
            }
        }
        Note::Left => {
            *count = count.saturating_sub(1);
            members.retain(|member| member.user != run.sender);
        }
        Note::Removed(name) if name.starts_with(EVERYBODY) => {
            let cluster = name.trim_start_matches(EVERYBODY);
            members.retain(|member| !member.name.ends_with(cluster));
        }
        Note::Removed(name) | Note::Banned(name) => {
            *count = count.saturating_sub(1);
            members.retain(|member| member.name != *name);
        }
        Note::Role(name, role) => {
            let named = members.iter_mut().filter(|member| member.name == *name);
            named.for_each(|member| member.role = *role);
        }
        Note::Created
        | Note::Invited(_)
        | Note::Unbanned(_)
        | Note::Voice(..)
        | Note::Topic(_)
        | Note::Renamed(_)
        | Note::Pinned(_)
        | Note::Unpinned
        | Note::Unanswered(_)
        | Note::Acknowledged(_)
        | Note::Taken(_)
        | Note::Cancelled
        | Note::Switch(..)
        | Note::UnknownSwitch(..)
        | Note::Deleted => {}
    }
    if has_members {
        // Recount, because a removed user may have been only invited, and thus never counted.
        *count = u32::try_from(members.len()).unwrap_or(u32::MAX);
    }
    chat.roster.arrange();
}

/// Finds the user among the members. Conversations arrive before the first `Ready`, which has the
/// user's ID.
pub(super) fn find_user(model: &mut Model, members: &[Member]) {
    let own = members.iter().find(|m| m.name == model.name).map(|m| m.user);
    if model.me.is_none()
        && let Some(me) = own
    {
        model.identify(me);
    }
}
