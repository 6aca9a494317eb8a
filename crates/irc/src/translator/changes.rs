//! The commands that change a room. Apply decides who may do what, and the client learns of a
//! success as every member does: from the room's history.

use super::{Refusable, Translator, View};
use crate::input::Message;
use crate::line::Line;
use crate::model::command::{Change, MemberChange, REQUEST, RoomRequest, Step, Waiting};
use crate::numeric::*;
use crate::{names, text};
use rustchat_chat::command::{RoomAction, RoomSetting};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::limits;
use rustchat_chat::name::RoomName;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::{RoomState, Switch};
use rustchat_chat::rows::RoomRole;
use rustchat_chat::state::State;
use rustchat_wire::message::Request;

pub(super) const NO_KEYS: &str = "rooms have invitations instead of keys";
const NO_INVITATION: &str = "you need an invitation to this room";

fn one_line(text: &str) -> String {
    text::one_line(text, limits::TOPIC_BYTES)
}

fn removal(state: &State, user: UserId, reason: &str) -> RoomAction {
    if reason.is_empty() || !state.supports(Feature::Moderation) {
        return RoomAction::SetRole { user, role: RoomRole::None };
    }
    RoomAction::Remove { user, reason: reason.to_owned() }
}

impl Translator {
    pub(super) fn request(&mut self, channel: &str, change: Change) {
        self.then(Step::Change(RoomRequest { channel: channel.to_owned(), change }));
    }

    /// Whether the current command has changed a room, so that the room's update is its reply.
    pub(super) fn is_changing(&self) -> bool {
        let next = self.steps.as_ref().map(|steps| steps.front());
        next.is_some_and(|step| matches!(step, None | Some(Step::Settle | Step::Change(_))))
    }

    pub(super) fn on_join(&mut self, channels: &str, keys: &str) {
        if channels != "0" {
            let mut keys = keys.split(',');
            for channel in channels.split(',') {
                let has_key = keys.next().is_some_and(|key| !key.is_empty());
                self.request(channel, Change::Join { has_key });
            }
            return;
        }
        let shown = self.rooms.keys().filter_map(|id| Some(self.shown(*id)?.0.to_owned()));
        for channel in shown.collect::<Vec<_>>() {
            self.request(&channel, Change::Part(String::new()));
        }
    }

    pub(super) fn on_part(&mut self, message: &Message) {
        for channel in message.param(0).split(',') {
            self.request(channel, Change::Part(one_line(message.param(1))));
        }
    }

    pub(super) fn on_kick(&mut self, message: &Message) {
        let channels = message.param(0).split(',').cycle();
        for (channel, nick) in channels.zip(message.param(1).split(',')) {
            let kick = MemberChange::Kick(one_line(message.param(2)));
            self.request(channel, Change::Member(nick.to_owned(), kick));
        }
    }

    pub(super) fn on_invite(&mut self, state: &State, message: &Message) {
        match &message.params[..] {
            [] => self.list_invitations(state),
            [_] => self.reply(ERR_NEEDMOREPARAMS, &["INVITE"], "Usage: INVITE <nick> <channel>"),
            [nick, channel, ..] => {
                self.then(Step::Lookup(nick.clone()));
                self.request(channel, Change::Member(nick.clone(), MemberChange::Invite));
            }
        }
    }

    pub(super) fn on_topic(&mut self, state: &State, message: &Message) -> Refusable {
        let channel = message.param(0);
        let room = self.visible_room(state, channel)?;
        match message.params.get(1) {
            Some(topic) => self.request(channel, Change::Set(RoomSetting::Topic(one_line(topic)))),
            None if room.row.topic.is_empty() => self.reply(RPL_NOTOPIC, &[channel], "No topic"),
            None => self.reply_all(self.topic(state, room)),
        }
        Ok(())
    }

    pub(super) fn change_room(&mut self, view: View<'_>, request: RoomRequest) -> Refusable {
        let state = view.state;
        let channel = request.channel.as_str();
        let action = match &request.change {
            Change::Join { has_key } => self.join(state, channel, *has_key)?,
            Change::Part(reason) => self.part(state, self.own_room(state, channel)?, reason),
            Change::Set(setting) => {
                let version = self.own_room(state, channel)?.row.version;
                Some(RoomAction::Set { setting: setting.clone(), version })
            }
            Change::Member(nick, change) => self.change_member(state, channel, nick, change)?,
        };
        if let Some(action) = action {
            if let Some(why) = self.refusal_in_outage() {
                return Err(self.not_changed(channel, &why));
            }
            let room = names::find_room(state, channel);
            let room = room.map_or_else(ConversationId::default, |room| room.row.id);
            self.send(Request::ChangeRoom { request: REQUEST, room, action });
            self.waiting = Some(Waiting::Change(request));
        }
        Ok(())
    }

    fn own_room<'a>(&self, state: &'a State, channel: &str) -> Refusable<&'a RoomState> {
        let room = self.visible_room(state, channel)?;
        let outside = || self.numeric(ERR_NOTONCHANNEL, &[channel], "You are not in this room");
        self.shown(room.row.id).map(|_| room).ok_or_else(outside)
    }

    fn join(
        &mut self,
        state: &State,
        channel: &str,
        has_key: bool,
    ) -> Refusable<Option<RoomAction>> {
        let Some(room) = names::find_room(state, channel) else {
            let why = match RoomName::fold(channel) {
                _ if !channel.starts_with('#') => "the name must start with #".to_owned(),
                Err(error) => error.to_string(),
                Ok(name) if !name.is_local() => "no such room is shared with you".to_owned(),
                Ok(name) => {
                    if let Some(room) = state.private_room_once_named(&name) {
                        return Err(self.renamed(channel, room));
                    }
                    if has_key {
                        let why = format!(
                            "Not created: {NO_KEYS}. JOIN without one, then MODE +i and INVITE"
                        );
                        // Many clients show their own words for the numeric.
                        self.notice(&format!("{channel}: {why}"));
                        return Err(self.numeric(ERR_BADCHANNELKEY, &[channel], &why));
                    }
                    let name = name.as_str().to_owned();
                    let topic = String::new();
                    return Ok(Some(RoomAction::Create { name, topic, private: false }));
                }
            };
            return Err(self.numeric(ERR_NOSUCHCHANNEL, &[channel], &why));
        };
        if has_key && !room.row.is(Switch::Private) {
            self.notice(&format!("{channel} is open to everybody: {NO_KEYS}"));
        }
        if !room.role(self.user).is_present() {
            return Ok(Some(RoomAction::SetRole { user: self.user, role: RoomRole::Member }));
        }
        if self.shown(room.row.id).is_none() {
            self.show(room.row.id);
        }
        Ok(None)
    }

    /// The answer to a `JOIN` of a private room's former name. Only members learn the new one.
    fn renamed(&self, channel: &str, room: &RoomState) -> Line {
        if !room.role(self.user).is_present() {
            return self.numeric(ERR_INVITEONLYCHAN, &[channel], NO_INVITATION);
        }
        let name = names::channel(room);
        self.numeric(ERR_LINKCHANNEL, &[channel, &name], &format!("this room is now {name}"))
    }

    fn part(&mut self, state: &State, room: &RoomState, reason: &str) -> Option<RoomAction> {
        if !room.row.is(Switch::Private) {
            return Some(removal(state, self.user, reason));
        }
        self.hide(state, room);
        None
    }

    fn change_member(
        &self,
        state: &State,
        channel: &str,
        nick: &str,
        change: &MemberChange,
    ) -> Refusable<Option<RoomAction>> {
        let room = self.own_room(state, channel)?;
        let unknown = || self.numeric(ERR_NOSUCHNICK, &[nick], "There is no such user");
        let user = names::find_user(state, nick).ok_or_else(unknown)?;
        let before = room.role(user);
        let role = match change {
            MemberChange::Invite if before.is_present() => {
                return Err(self.numeric(ERR_USERONCHANNEL, &[nick, channel], "is in this room"));
            }
            MemberChange::Invite => RoomRole::Invited,
            MemberChange::Ban(true) => RoomRole::Banned,
            // Before the next arm: only moderators may learn who is banned.
            MemberChange::Ban(false) if room.role(self.user) < RoomRole::Moderator => {
                let why = Refusal::NotAllowed.to_string();
                return Err(self.numeric(ERR_CHANOPRIVSNEEDED, &[channel], &why));
            }
            MemberChange::Ban(false) if before != RoomRole::Banned => return Ok(None),
            MemberChange::Ban(false) => RoomRole::None,
            // An invitee can read, so a kick withdraws the invitation.
            MemberChange::Kick(reason) if before == RoomRole::Invited => {
                return Ok(Some(removal(state, user, reason)));
            }
            _ if !before.is_present() => {
                let text = "is not in this room";
                return Err(self.numeric(ERR_USERNOTINCHANNEL, &[nick, channel], text));
            }
            MemberChange::Kick(reason) => return Ok(Some(removal(state, user, reason))),
            MemberChange::Voice(on) => return Ok(Some(RoomAction::SetVoice { user, on: *on })),
            MemberChange::Moderator(true) if before >= RoomRole::Moderator => return Ok(None),
            MemberChange::Moderator(true) => RoomRole::Moderator,
            MemberChange::Moderator(false) => RoomRole::Member,
        };
        Ok(Some(RoomAction::SetRole { user, role }))
    }

    pub(super) fn on_changed(
        &mut self,
        request: RoomRequest,
        result: Result<(), (Refusal, String)>,
    ) {
        let channel = request.channel.as_str();
        let Err((refusal, why)) = result else {
            if let Change::Member(nick, MemberChange::Invite) = &request.change {
                self.out.reply(self.addressed(RPL_INVITING).params(&[nick, channel]));
            }
            return self.first(Step::Settle);
        };
        let (code, why) = match (refusal, &request.change) {
            // A concurrent change won. The state has it by now, so the request is evaluated again.
            (Refusal::RoomNameTaken | Refusal::RoomChanged, _) => {
                return self.first(Step::Change(request));
            }
            (Refusal::NoSuchConversation, Change::Join { .. }) => {
                (ERR_INVITEONLYCHAN, NO_INVITATION)
            }
            (Refusal::NoSuchConversation, _) => (ERR_NOSUCHCHANNEL, why.as_str()),
            (Refusal::Banned, _) => (ERR_BANNEDFROMCHAN, why.as_str()),
            (Refusal::RoomFull, _) => (ERR_CHANNELISFULL, why.as_str()),
            (Refusal::NotMember, _) => (ERR_NOTONCHANNEL, why.as_str()),
            (Refusal::NotAllowed, _) => {
                (ERR_CHANOPRIVSNEEDED, "this needs a higher role: moderator (@), or owner")
            }
            (Refusal::LocalOnly, _) => (ERR_CHANOPRIVSNEEDED, why.as_str()),
            _ => return self.out.reply(self.not_changed(channel, &why)),
        };
        self.reply(code, &[channel], why);
    }

    fn not_changed(&self, channel: &str, why: &str) -> Line {
        self.fail_or_notice(&["*", "REFUSED", channel], &format!("{channel}: {why}"))
    }
}
