//! The commands about other users. A user who is offline is shown as away, and only to those who
//! share a conversation with them.

use super::channels::LIST_STEP;
use super::{Translator, View};
use crate::irc::capabilities::Cap;
use crate::irc::input::Message;
use crate::irc::line::Line;
use crate::irc::model::update::{Update, WhoListing};
use crate::irc::names::{self, HOST};
use crate::irc::numeric::*;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::state::{Listed, State};
use rustchat_wire::message::ClientMsg;

use std::ops::Bound;

/// Maximum number of memberships that `WHO` with a mask scans, since the state is locked meanwhile.
const MASK_MEMBERSHIPS: usize = 2 * limits::ROOM_MEMBERS;

impl Translator {
    pub(super) fn set_visible(&mut self, visible: bool) {
        // Of the presence updates, IRC shows only who is writing, and that needs tags.
        self.send(ClientMsg::SetPresence { visible, others: self.caps.has(Cap::Tags) });
    }

    pub(super) fn on_away(&mut self, is_away: bool) {
        self.set_visible(!is_away);
        if is_away {
            self.reply(RPL_NOWAWAY, &[], "You are marked as away");
        } else {
            self.reply(RPL_UNAWAY, &[], "You are no longer marked as away");
        }
    }

    /// The sorted members of each conversation that the user is in.
    fn contacts<'a>(&self, state: &'a State) -> impl Iterator<Item = &'a [UserId]> + use<'a> {
        state.listed_after(self.user, Bound::Unbounded).filter_map(|listed| match listed {
            Listed::Direct(direct) => Some(direct.row.members.as_slice()),
            Listed::Room(own) => {
                own.member.role.is_present().then(|| own.room.present().as_slice())
            }
        })
    }

    /// Whether a user is online; `None` if the client may not know.
    fn presence(&self, view: View<'_>, user: UserId) -> Option<bool> {
        let shares = self.contacts(view.state).any(|members| members.binary_search(&user).is_ok());
        (shares || user == self.user).then(|| (view.is_online)(user))
    }

    pub(super) fn on_who(&mut self, state: &State, message: &Message) {
        let mask = message.param(0).to_owned();
        let room = self.visible_room(state, &mask).ok();
        let users = match room {
            Some(room) => room.present().iter().copied().collect(),
            None if mask.contains(['*', '?']) => {
                let contacts = self.contacts(state).flatten().take(MASK_MEMBERSHIPS);
                contacts.copied().chain([self.user]).collect()
            }
            None => names::find_user(state, &mask).into_iter().collect(),
        };
        let fields = message.param(1).split_once('%').map(|(_, fields)| fields.to_owned());
        let room = room.map(|room| room.row.id);
        self.updates.push_back(Update::Who(WhoListing { mask, fields, room, users }));
    }

    /// Lists the next users. Returns whether they were the last.
    pub(super) fn list_users(&mut self, view: View<'_>, listing: &mut WhoListing) -> bool {
        for _ in 0..LIST_STEP {
            let Some(user) = listing.users.pop_first() else {
                self.reply(RPL_ENDOFWHO, &[&listing.mask], "End of WHO");
                return true;
            };
            let nick = self.nick_of(view.state, user);
            if listing.room.is_some() || names::matches(&listing.mask, &nick) {
                self.out.reply(self.who_line(view, listing, user, &nick));
            }
        }
        false
    }

    fn who_line(&self, view: View<'_>, listing: &WhoListing, user: UserId, nick: &str) -> Line {
        let room = listing.room.and_then(|id| view.state.room(id));
        let channel = room.map(names::channel).unwrap_or_default();
        let flags = [
            if self.absence(view, user).is_some() { "G" } else { "H" },
            room.and_then(|room| room.member(user)).map_or("", |member| self.prefix(member)),
            if view.state.is_bot(user) { "B" } else { "" },
        ]
        .concat();
        let account = names::ident(nick);
        let real_name = full_name(view.state, user).unwrap_or(&account);
        let Some(fields) = &listing.fields else {
            let params = [channel.as_str(), &account, HOST, &self.server, nick, &flags];
            return self.numeric(RPL_WHOREPLY, &params, &format!("0 {real_name}"));
        };
        let (fields, token) = fields.split_once(',').unwrap_or((fields, "0"));
        let no_address = "255.255.255.255";
        let values = [
            token,
            &channel,
            &account,
            no_address,
            HOST,
            &self.server,
            nick,
            &flags,
            "0",
            "0",
            &account,
            "n/a",
        ];
        let requested =
            "tcuihsnfdlao".chars().zip(values).filter(|(field, _)| fields.contains(*field));
        let line =
            requested.fold(self.addressed(RPL_WHOSPCRPL), |line, (_, value)| line.param(value));
        if fields.contains('r') { line.text(real_name) } else { line }
    }

    pub(super) fn on_whois(&mut self, view: View<'_>, nick: &str) {
        match names::find_user(view.state, nick) {
            Some(user) => self.describe(view, user),
            None => self.reply(ERR_NOSUCHNICK, &[nick], "There is no such user"),
        }
        self.reply(RPL_ENDOFWHOIS, &[nick], "End of WHOIS");
    }

    fn describe(&mut self, view: View<'_>, user: UserId) {
        let state = view.state;
        let nick = self.nick_of(state, user);
        let real_name = full_name(state, user).map_or_else(|| state.name_of(user), str::to_owned);
        self.reply(RPL_WHOISUSER, &[&nick, &names::ident(&nick), HOST, "*"], &real_name);
        let rooms = state.listed_after(user, Bound::Unbounded).filter_map(|listed| {
            let Listed::Room(theirs) = listed else { return None };
            let is_shown = theirs.member.role.is_present() && theirs.room.is_visible_to(self.user);
            is_shown.then(|| [self.prefix(theirs.member), &names::channel(theirs.room)].concat())
        });
        let head = self.addressed(RPL_WHOISCHANNELS).param(&nick);
        let lines = head.listing(rooms.take(limits::ROOM_PAGE));
        self.reply_all(lines);
        self.out.reply(self.numeric(RPL_WHOISSERVER, &[&nick, &self.server], &state.meta().name));
        self.reply(RPL_WHOISACCOUNT, &[&nick, &nick.to_ascii_lowercase()], "is logged in as");
        if state.is_bot(user) {
            self.reply(RPL_WHOISBOT, &[&nick], "is a bot");
        }
        if let Some(why) = self.absence(view, user) {
            self.reply(RPL_AWAY, &[&nick], why);
        }
    }

    /// Why a user is shown as away, if they are.
    fn absence<'a>(&self, view: View<'a>, user: UserId) -> Option<&'a str> {
        let away = view.state.user(user).map(|user| user.profile.away.as_str());
        let is_offline = self.presence(view, user) == Some(false);
        let offline = is_offline.then_some("offline; gets your messages later");
        away.filter(|text| !text.is_empty()).or(offline)
    }

    pub(super) fn on_ison(&mut self, view: View<'_>, message: &Message) {
        let is_online = |nick: &&str| {
            names::find_user(view.state, nick).and_then(|id| self.presence(view, id)) == Some(true)
        };
        let nicks = message.params.iter().flat_map(|param| param.split(' '));
        let online = nicks.filter(is_online).collect::<Vec<_>>().join(" ");
        self.reply(RPL_ISON, &[], &online);
    }

    pub(super) fn on_userhost(&mut self, state: &State, message: &Message) {
        let known = message.params.iter().filter(|nick| names::find_user(state, nick).is_some());
        let words = known.map(|nick| format!("{nick}=+{}@{HOST}", names::ident(nick)));
        self.reply(RPL_USERHOST, &[], &words.collect::<Vec<_>>().join(" "));
    }
}

fn full_name(state: &State, user: UserId) -> Option<&str> {
    Some(state.user(user)?.profile.full_name.as_str()).filter(|name| !name.is_empty())
}
