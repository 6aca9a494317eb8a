//! `MODE`: the settings of rooms and the roles of their members as letters.

use super::changes::{Change, MemberChange};
use super::{Refusable, Translator};
use crate::chat::command::RoomSetting;
use crate::chat::rooms::RoomState;
use crate::chat::state::State;
use crate::chat::write::{RoomMember, RoomRole};
use crate::irc::capabilities::Cap;
use crate::irc::input::Message;
use crate::irc::names;
use crate::irc::numeric::*;
use crate::limits;

/// Maximum number of mode letters processed per command: each can cause a log entry.
const LETTERS: usize = 16;

pub(super) fn ban_mask(name: &str) -> String {
    format!("{}!*@*", names::nick(name))
}

/// The user that a ban mask names: the nick of `bob!*@*`, or the ident of `*!*bob@host`.
fn banned_nick(mask: &str) -> &str {
    let parts = mask.split(['!', '@']).take(2);
    parts.map(|part| part.trim_start_matches('*')).find(|part| !part.is_empty()).unwrap_or(mask)
}

impl Translator {
    pub(super) fn on_mode(&mut self, state: &State, message: &Message) -> Refusable {
        let (target, letters) = (message.param(0), message.param(1));
        if !target.starts_with('#') {
            return self.user_mode(state, target);
        }
        let room = self.visible_room(state, target)?;
        if letters.is_empty() {
            self.list_modes(room, target);
        }
        let (mut on, mut nicks) = (true, message.params.iter().skip(2));
        for letter in letters.chars().take(LETTERS) {
            let nick = if "bovkleIhq".contains(letter) { nicks.next().cloned() } else { None };
            let mut request = |change| self.request(target, change);
            match (letter, nick) {
                ('+' | '-', _) => on = letter == '+',
                ('i' | 's', _) => request(Change::Set(RoomSetting::Private(on))),
                ('m', _) => request(Change::Set(RoomSetting::Moderated(on))),
                ('t', _) => request(Change::Set(RoomSetting::OpenTopic(!on))),
                ('o', Some(nick)) => request(Change::Member(nick, MemberChange::Moderator(on))),
                ('v', Some(nick)) => request(Change::Member(nick, MemberChange::Voice(on))),
                ('b', Some(mask)) => {
                    request(Change::Member(banned_nick(&mask).to_owned(), MemberChange::Ban(on)));
                }
                ('b', None) => self.list_bans(state, room, target),
                ('o' | 'v', None) => self.reply(ERR_NEEDMOREPARAMS, &["MODE"], "Name a member"),
                ('n', _) if on => {}
                ('n', _) => {
                    self.reply(ERR_UNKNOWNMODE, &["n"], "is always set: only members write")
                }
                _ => self.reply(
                    ERR_UNKNOWNMODE,
                    &[&letter.to_string()],
                    "is not a mode: see HELP MODE",
                ),
            }
        }
        Ok(())
    }

    /// A user's modes cannot be changed. Many clients try it at each login, so it is not an error.
    fn user_mode(&mut self, state: &State, nick: &str) -> Refusable {
        if !nick.eq_ignore_ascii_case(&self.nick) {
            return Err(self.numeric(ERR_USERSDONTMATCH, &[], "These are not your modes"));
        }
        let modes = if state.is_bot(self.user) { "+Bi" } else { "+i" };
        self.out.reply(self.addressed(RPL_UMODEIS).param(modes));
        Ok(())
    }

    fn list_modes(&mut self, room: &RoomState, channel: &str) {
        let row = &room.row;
        let all = [
            ('+', true),
            ('i', row.private),
            ('m', row.moderated),
            ('n', true),
            ('t', !row.open_topic),
        ];
        let set: String = all.into_iter().filter_map(|(letter, on)| on.then_some(letter)).collect();
        self.out.reply(self.addressed(RPL_CHANNELMODEIS).params(&[channel, &set]));
        if row.created_at_ms > 0 {
            let seconds = (row.created_at_ms / 1000).to_string();
            self.out.reply(self.addressed(RPL_CREATIONTIME).params(&[channel, &seconds]));
        }
    }

    fn list_bans(&mut self, state: &State, room: &RoomState, channel: &str) {
        if room.role(self.user) >= RoomRole::Moderator {
            let banned = room.members().iter().filter(|member| member.role == RoomRole::Banned);
            for member in banned.take(limits::ROOM_PAGE) {
                let mask = ban_mask(&state.name_of(member.user));
                self.out.reply(self.addressed(RPL_BANLIST).params(&[channel, &mask]));
            }
        }
        self.reply(RPL_ENDOFBANLIST, &[channel], "End of the ban list");
    }

    /// The membership prefix of a nick: `@` for moderators, `+` for voice.
    pub(super) fn prefix(&self, member: &RoomMember) -> &'static str {
        match (member.role >= RoomRole::Moderator, member.voiced) {
            (true, true) if self.caps.has(Cap::MultiPrefix) => "@+",
            (true, _) => "@",
            (false, true) => "+",
            (false, false) => "",
        }
    }
}
