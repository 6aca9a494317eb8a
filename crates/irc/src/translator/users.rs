//! The commands that describe other users.

use super::channels::LIST_STEP;
use super::{Translator, View};
use crate::input::Message;
use crate::line::Line;
use crate::model::update::{Update, WhoListing};
use crate::names;
use crate::numeric::*;
use rustchat_chat::ids::UserId;
use rustchat_chat::limits;
use rustchat_chat::state::{Listed, State};
use std::collections::BTreeSet;
use std::ops::Bound;

/// Maximum number of memberships that are scanned for contacts: the state is locked meanwhile.
const CONTACT_MEMBERSHIPS: usize = 2 * limits::ROOM_MEMBERS;

impl Translator {
    /// The user, and those who share a conversation with them.
    pub(super) fn contacts(&self, state: &State) -> BTreeSet<UserId> {
        let members = state.listed_after(self.user, Bound::Unbounded).flat_map(|it| match it {
            Listed::Direct(direct) => direct.row.members.as_slice(),
            Listed::Room(own) if own.member.role.is_present() => own.room.present(),
            Listed::Room(_) => &[],
        });
        members.take(CONTACT_MEMBERSHIPS).copied().chain([self.user]).collect()
    }

    pub(super) fn on_who(&mut self, state: &State, message: &Message) {
        let mask = message.param(0).to_owned();
        let room = self.visible_room(state, &mask).ok();
        let users = match room {
            Some(room) => room.present().iter().copied().collect(),
            None if mask.contains(['*', '?']) => self.contacts(state),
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
                self.out.reply(self.who_line(view, listing, user));
            }
        }
        false
    }

    fn who_line(&self, view: View<'_>, listing: &WhoListing, user: UserId) -> Line {
        let who = self.identity(view.state, user);
        let room = listing.room.and_then(|id| view.state.room(id));
        let channel = room.map(names::channel).unwrap_or_default();
        let flags = [
            if self.absence(view, user).is_some() { "G" } else { "H" },
            room.and_then(|room| room.member(user)).map_or("", |member| self.prefix(member)),
            if who.is_bot() { "B" } else { "" },
        ]
        .concat();
        let username = who.username();
        let host = who.host();
        let real_name = who.real_name();
        let Some(fields) = &listing.fields else {
            let params = [channel.as_str(), &username, &host, &self.server, &who.nick, &flags];
            return self.numeric(RPL_WHOREPLY, &params, &format!("0 {real_name}"));
        };
        let (fields, token) = fields.split_once(',').unwrap_or((fields, "0"));
        let no_address = "255.255.255.255";
        let values = [
            token,
            &channel,
            &username,
            no_address,
            &host,
            &self.server,
            &who.nick,
            &flags,
            "0",
            "0",
            &who.account(),
            "n/a",
        ];
        let requested =
            "tcuihsnfdlao".chars().zip(values).filter(|(field, _)| fields.contains(*field));
        let line =
            requested.fold(self.addressed(RPL_WHOSPCRPL), |line, (_, value)| line.param(value));
        if fields.contains('r') { line.text(&real_name) } else { line }
    }

    pub(super) fn on_whois(&mut self, view: View<'_>, nick: &str) {
        match names::find_user(view.state, nick) {
            Some(user) => self.describe(view, user),
            None => self.reply(ERR_NOSUCHNICK, &[nick], "There is no such user"),
        }
        self.reply(RPL_ENDOFWHOIS, &[nick], "End of WHOIS");
    }

    pub(super) fn on_whowas(&mut self, view: View<'_>, nick: &str) {
        let user = names::find_user(view.state, nick);
        match user.filter(|user| self.presence(view, *user) != Some(true)) {
            Some(user) => self.introduce(RPL_WHOWASUSER, view.state, user),
            None => self.reply(ERR_WASNOSUCHNICK, &[nick], "There is no such user offline"),
        }
        self.reply(RPL_ENDOFWHOWAS, &[nick], "End of WHOWAS");
    }

    fn introduce(&mut self, code: &str, state: &State, user: UserId) {
        let who = self.identity(state, user);
        self.reply(code, &[&who.nick, &who.username(), &who.host(), "*"], &who.real_name());
    }

    fn describe(&mut self, view: View<'_>, user: UserId) {
        let state = view.state;
        let nick = self.nick_of(state, user);
        self.introduce(RPL_WHOISUSER, state, user);
        let rooms = state.listed_after(user, Bound::Unbounded).filter_map(|listed| {
            let Listed::Room(theirs) = listed else { return None };
            let is_shown = theirs.member.role.is_present() && theirs.room.is_visible_to(self.user);
            is_shown.then(|| [self.prefix(theirs.member), &names::channel(theirs.room)].concat())
        });
        let head = self.addressed(RPL_WHOISCHANNELS).param(&nick);
        let lines = head.listing(" ", rooms.take(limits::ROOM_PAGE));
        self.reply_all(lines);
        self.out.reply(self.numeric(RPL_WHOISSERVER, &[&nick, &self.server], &state.meta().name));
        self.reply(RPL_WHOISACCOUNT, &[&nick, &nick.to_ascii_lowercase()], "is logged in as");
        if self.identity(state, user).is_bot() {
            self.reply(RPL_WHOISBOT, &[&nick], "is a bot");
        }
        if let Some(why) = self.absence(view, user) {
            self.reply(RPL_AWAY, &[&nick], why);
        }
    }

    pub(super) fn on_ison(&mut self, view: View<'_>, message: &Message) {
        let is_online = |nick: &&str| {
            names::find_user(view.state, nick).and_then(|id| self.presence(view, id)) == Some(true)
        };
        let nicks = message.params.iter().flat_map(|param| param.split(' '));
        let online = nicks.filter(is_online).collect::<Vec<_>>().join(" ");
        self.reply(RPL_ISON, &[], &online);
    }

    pub(super) fn on_userhost(&mut self, view: View<'_>, message: &Message) {
        let users = message.params.iter().filter_map(|nick| names::find_user(view.state, nick));
        let words = users.map(|user| {
            let who = self.identity(view.state, user);
            let sign = if self.absence(view, user).is_some() { '-' } else { '+' };
            format!("{}={sign}{}@{}", who.nick, who.username(), who.host())
        });
        self.reply(RPL_USERHOST, &[], &words.collect::<Vec<_>>().join(" "));
    }
}
