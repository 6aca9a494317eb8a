//! A session's requests about rooms: lists, members and changes.

use super::describe::{describe, member, with_start};
use super::phase::Account;
use super::room_list::RoomListRequest;
use super::{Query, Session};
use rustchat_chat::command::{ChangeRoom, Command, RoomAction, RoomSetting};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ChangeId, ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::RoomName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::{RoomMember, RoomRole};
use rustchat_chat::state::Listed;
use rustchat_wire::message::{Reply, is_request_number};
use tokio::time::Instant;

impl Session {
    pub(super) fn on_change_room(
        &mut self,
        own: Account,
        request: u32,
        room: ConversationId,
        action: RoomAction,
        now: Instant,
    ) {
        let state = &self.context.state;
        if let Err(refusal) = state.require(Feature::Rooms).and(state.require(action.feature())) {
            return self.refuse(request, refusal, "");
        }
        let action = match folded(action, own.user) {
            Ok(action) => action,
            Err(text) => return self.refuse(request, Refusal::RoomNameInvalid, text),
        };
        if !self.admit(request) {
            return;
        }
        let change = ChangeId(self.unique());
        let command = Command::ChangeRoom(ChangeRoom { by: own.requester(), change, room, action });
        self.propose_change(request, change, command, now);
    }

    pub(super) fn on_rooms(&mut self, user: UserId, request: u32, search: &str, after: &str) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        if let Err(refusal) = self.context.state.require(Feature::Rooms) {
            return self.refuse(request, refusal, "");
        }
        let after = RoomName::fold(after).ok();
        let search = search.trim().trim_start_matches('#').to_ascii_lowercase();
        let list = RoomListRequest { request, access: self.read_access(user), search, after };
        let answer = self.context.state.read(|r| list.answer(&r.state));
        // Clients find a room by its name this way, and another server may have just created it.
        let can_ask = self.cluster.leader.is_some() && self.requests < limits::REQUESTS;
        if can_ask && list.misses_name(&answer) {
            self.request(request, Query::Rooms(list));
        } else {
            self.send(answer);
        }
    }

    pub(super) fn on_members(
        &mut self,
        user: UserId,
        request: u32,
        id: ConversationId,
        after: Option<UserId>,
    ) {
        if !is_request_number(request) {
            return self.reject("request numbers start at 1");
        }
        let members = self.context.state.read(|r| {
            let room = r.state.room(id).filter(|room| room.is_visible_to(user))?;
            let sees_bans = room.role(user) >= RoomRole::Moderator;
            let shown = |m: &&RoomMember| {
                let is_later = after.is_none_or(|after| m.user > after);
                let is_listed =
                    m.role > RoomRole::None || (sees_bans && m.role == RoomRole::Banned);
                is_later && is_listed
            };
            let mut listed = room.members().iter().filter(shown);
            let page: Vec<_> = listed.by_ref().take(limits::ROOM_PAGE).collect();
            let list = Reply::MemberList {
                request,
                room: id,
                members: page.iter().map(|m| member(&r.state, m)).collect(),
                more: listed.next().is_some(),
                open_topic: Some(room.row.is(Switch::OpenTopic)),
                voiced: page.iter().filter(|m| m.voiced).map(|m| m.user).collect(),
            };
            Some((list, room.role(user).is_present()))
        });
        let Some((list, is_member)) = members else {
            return self.refuse(request, Refusal::NoSuchConversation, "");
        };
        if is_member && let Reply::MemberList { members, .. } = &list {
            self.add_presence_of_users(members.iter().map(|member| member.user));
        }
        self.send(list);
    }

    /// Tells the client about a room whose settings changed, or about a role. `of` is the user
    /// whose role changed.
    pub(super) fn on_room_changed(&mut self, id: ConversationId, of: Option<UserId>) {
        let Some(own) = self.phase.account() else { return };
        let Some(delivery) = self.phase.delivery() else { return };
        let info = self.context.state.read(|r| {
            let Some(Listed::Room(listed)) = r.state.listed(own.user, id) else { return None };
            let viewer = delivery.viewer();
            delivery.on_room(listed, of == Some(own.user)).map(|pushed_from| {
                with_start(describe(&r.state, listed.room, viewer, true), pushed_from)
            })
        });
        if let Some(info) = info {
            self.send_conversations(vec![info]);
        }
    }
}

/// Folds the names in a request, so that apply need not, and fills in the user's own ID.
fn folded(action: RoomAction, own: UserId) -> Result<RoomAction, String> {
    let fold = |name: &str| RoomName::fold(name).map(|name| name.as_str().to_owned());
    Ok(match action {
        RoomAction::Create { name, topic, private } => {
            let name = fold(&name).map_err(|error| error.to_string())?;
            RoomAction::Create { name, topic: topic.trim().to_owned(), private }
        }
        RoomAction::Set { setting: RoomSetting::Name(name), version } => {
            let name = fold(&name).map_err(|error| error.to_string())?;
            RoomAction::Set { setting: RoomSetting::Name(name), version }
        }
        RoomAction::SetRole { user, role } if user == UserId::default() => {
            RoomAction::SetRole { user: own, role }
        }
        action => action,
    })
}
