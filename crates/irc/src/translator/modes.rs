//! `MODE`: the settings of rooms and the roles of their members as letters.

use super::changes::NO_KEYS;
use super::{Refusable, Translator};
use crate::capabilities::Cap;
use crate::input::Message;
use crate::model::command::{Change, MemberChange, ProfileChange, Step};
use crate::names;
use crate::numeric::*;
use rustchat_chat::command::RoomSetting;
use rustchat_chat::limits;
use rustchat_chat::rooms::{RoomState, Switch};
use rustchat_chat::rows::{RoomMember, RoomRole, User};
use rustchat_chat::state::State;

/// Maximum number of mode letters processed per command: each can cause a log entry.
const LETTERS: usize = 16;

/// One letter of a `MODE` command.
struct Mode {
    on: bool,
    letter: char,
    /// A nick or a mask.
    argument: Option<String>,
}

/// Reads the words after the channel, such as `+o-v ann bob +i`.
fn modes(words: &[String]) -> Vec<Mode> {
    let mut all = Vec::new();
    let mut words = words.iter();
    let mut next = words.next();
    let mut on = true;
    while let Some(letters) = next {
        for letter in letters.chars() {
            match letter {
                '+' | '-' => on = letter == '+',
                _ => {
                    let argument = if "bovkleIhq".contains(letter) { words.next() } else { None };
                    all.push(Mode { on, letter, argument: argument.cloned() });
                }
            }
        }
        next = words.find(|word| word.starts_with(['+', '-']));
    }
    all
}

/// Whether the room is to be private after all these modes; `None` if they do not say. `+i`, `+p`
/// and `+s` close a room, and only `-i` opens it.
fn privacy(modes: &[Mode]) -> Option<bool> {
    let last = |letter| modes.iter().rfind(|mode| mode.letter == letter).map(|mode| mode.on);
    if last('s') == Some(true) || last('p') == Some(true) {
        return Some(true);
    }
    // `-i+k` asks for another lock, not for none.
    let sets_unknown = modes.iter().any(|mode| mode.on && !"bimnopstv".contains(mode.letter));
    last('i').filter(|on| *on || !sets_unknown)
}

pub(super) fn ban_mask(name: &str) -> String {
    format!("{}!*@*", names::nick(name))
}

/// The name in a ban mask: the nick of `bob!*@*`, the account of `*!*@bob.rustchat`, or else the
/// username of `*!*bob@*`.
fn banned_name(mask: &str) -> &str {
    let (rest, host) = mask.split_once('@').unwrap_or((mask, ""));
    let (nick, username) = rest.split_once('!').unwrap_or((rest, ""));
    let parts = [nick, names::account_of_host(host).unwrap_or_default(), username];
    let mut parts = parts.into_iter().map(|part| part.trim_start_matches('*'));
    parts.find(|part| !part.is_empty()).unwrap_or(mask)
}

/// A username that is no account stands for the member who has it, if there is only one.
fn banned_nick(state: &State, room: &RoomState, mask: &str) -> String {
    let name = banned_name(mask);
    let has_it = |user: &&User| user.profile.irc.username == name.trim_start_matches('~');
    let mut members = room.present().iter().filter_map(|id| state.user(*id)).filter(has_it);
    match (names::find_user(state, name), members.next(), members.next()) {
        (None, Some(only), None) => only.name.to_string(),
        _ => name.to_owned(),
    }
}

impl Translator {
    pub(super) fn on_mode(&mut self, state: &State, message: &Message) -> Refusable {
        let target = message.param(0);
        let letters = message.param(1);
        let modes = modes(message.params.get(1..).unwrap_or_default());
        if !target.starts_with('#') {
            return self.user_mode(state, target, &modes);
        }
        let room = self.visible_room(state, target)?;
        if letters.is_empty() {
            self.list_modes(room, target);
        }
        // One change for all letters, so that the room is not open between two of them.
        let private = privacy(&modes);
        if let Some(on) = private {
            self.request(target, Change::Set(RoomSetting::Switch(Switch::Private, on)));
        }
        for Mode { on, letter, argument } in modes.into_iter().take(LETTERS) {
            let mut request = |change| self.request(target, change);
            match (letter, argument) {
                ('s' | 'p', _) if !on && private.unwrap_or(room.row.is(Switch::Private)) => {
                    let text = "cannot be removed: a private room is never listed, and -i opens it";
                    self.reply(ERR_UNKNOWNMODE, &[&letter.to_string()], text);
                }
                ('i' | 's' | 'p', _) => {}
                ('k', _) if on => {
                    let text = format!("is not set: {NO_KEYS}, and +i makes one private");
                    self.reply(ERR_UNKNOWNMODE, &["k"], &text);
                }
                ('m', _) => request(Change::Set(RoomSetting::Switch(Switch::Moderated, on))),
                ('t', _) => request(Change::Set(RoomSetting::Switch(Switch::OpenTopic, !on))),
                ('o', Some(nick)) => request(Change::Member(nick, MemberChange::Moderator(on))),
                ('v', Some(nick)) => request(Change::Member(nick, MemberChange::Voice(on))),
                ('b', Some(mask)) => {
                    request(Change::Member(banned_nick(state, room, &mask), MemberChange::Ban(on)));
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

    /// Only `B` can be changed. Many clients try others at each login, so that is not an error.
    fn user_mode(&mut self, state: &State, nick: &str, modes: &[Mode]) -> Refusable {
        if !nick.eq_ignore_ascii_case(&self.nick) {
            return Err(self.numeric(ERR_USERSDONTMATCH, &[], "These are not your modes"));
        }
        if let Some(bot) = modes.iter().rfind(|mode| mode.letter == 'B') {
            self.then(Step::Profile(ProfileChange::Bot(bot.on)));
            return Ok(());
        }
        let modes = if self.identity(state, self.user).is_bot() { "+Bi" } else { "+i" };
        self.out.reply(self.addressed(RPL_UMODEIS).param(modes));
        Ok(())
    }

    fn list_modes(&mut self, room: &RoomState, channel: &str) {
        let row = &room.row;
        let all = [
            ('+', true),
            ('i', row.is(Switch::Private)),
            ('m', row.is(Switch::Moderated)),
            ('n', true),
            ('t', !row.is(Switch::OpenTopic)),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ban_mask_names_a_user_by_nick_host_or_username() {
        for mask in ["bob", "bob!*@*", "*!*@bob.rustchat", "*!~u@bob.rustchat", "*!*bob@*.rustchat"]
        {
            assert_eq!(banned_name(mask), "bob", "{mask}");
        }
    }

    #[test]
    fn only_a_final_minus_i_opens_a_room() {
        let private =
            |line: &str| privacy(&modes(&line.split(' ').map(str::to_owned).collect::<Vec<_>>()));
        let long = format!("+{}i", "m".repeat(2 * LETTERS));
        for line in [
            "+i",
            "+p",
            "-i+p",
            "+ik key",
            "i",
            "+s",
            "+i-s",
            "-s+i",
            "-i+s",
            "+s-i",
            "-i+i",
            "+o ann +i",
            &long,
        ] {
            assert_eq!(private(line), Some(true), "{line}");
        }
        for line in ["-i", "-is", "+i-i", "+m -i"] {
            assert_eq!(private(line), Some(false), "{line}");
        }
        for line in ["", "-p", "-i+k key", "+l-i 2", "-i+R", "-s", "+s-s", "+b -i", "+m ian"] {
            assert_eq!(private(line), None, "{line}");
        }
    }
}
