//! The commands that describe the server.

use super::{OnlineCounts, Translator, View};
use crate::numeric::*;
use rustchat_chat::state::State;
use std::ops::Bound;

pub(super) const VERSION: &str = concat!("rustchat-", env!("CARGO_PKG_VERSION"));
const MOTD: [&str; 3] = [
    "- Messages are stored, and new members of a public room can read its history.",
    "- You stay in your rooms when you disconnect, and get what you missed when you return.",
    "- HELP lists the commands.",
];

impl Translator {
    pub(super) fn motd(&mut self) {
        self.reply(RPL_MOTDSTART, &[], &format!("- {} message of the day", self.server));
        MOTD.into_iter().for_each(|line| self.reply(RPL_MOTD, &[], line));
        self.reply(RPL_ENDOFMOTD, &[], "End of MOTD");
    }

    pub(super) fn info(&mut self) {
        self.reply(RPL_INFO, &[], VERSION);
        self.reply(RPL_INFO, &[], "This is the IRC gateway of a chat that is replicated by Raft.");
        self.reply(RPL_ENDOFINFO, &[], "End of INFO");
    }

    pub(super) fn admin(&mut self, state: &State) {
        self.out.reply(self.numeric(RPL_ADMINME, &[&self.server], "Administrative info"));
        self.reply(RPL_ADMINLOC1, &[], &format!("The cluster {}", state.meta().name));
        self.reply(RPL_ADMINEMAIL, &[], "No address is published: ask who gave you your account");
    }

    pub(super) fn lusers(&mut self, view: View<'_>) {
        let OnlineCounts { here, everywhere } = (view.count_online)();
        let servers = self.sends.cluster.live.max(1);
        let rooms = view.state.rooms_from(Bound::Unbounded);
        let rooms = rooms.filter(|room| self.is_listed(room)).count();
        let all = format!("There are {everywhere} users and 0 invisible on {servers} servers");
        self.reply(RPL_LUSERCLIENT, &[], &all);
        self.reply(RPL_LUSERCHANNELS, &[&rooms.to_string()], "channels formed");
        self.reply(RPL_LUSERME, &[], &format!("I have {here} clients and {} servers", servers - 1));
        self.reply(RPL_LOCALUSERS, &[], &format!("Current local users: {here}"));
        self.reply(RPL_GLOBALUSERS, &[], &format!("Current global users: {everywhere}"));
    }
}
