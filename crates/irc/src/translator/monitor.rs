//! `MONITOR`: tells the client when the users on its list come online or go offline.

use super::{Refusable, Translator, View};
use crate::input::Message;
use crate::model::people::Monitored;
use crate::model::update::Update;
use crate::names::{self, NICK_BYTES};
use crate::numeric::*;

/// Maximum length of the list. All of it is looked up after each change of presence.
pub(super) const MONITOR_LIMIT: usize = 100;

impl Translator {
    pub(super) fn on_monitor(&mut self, message: &Message) -> Refusable {
        let nicks = message.param(1).split(',').filter(|nick| !nick.is_empty());
        let monitored = &mut self.people.monitored;
        match message.param(0) {
            "+" => self.monitor(&nicks.collect::<Vec<_>>()),
            "-" => nicks.for_each(|nick| drop(monitored.remove(&nick.to_ascii_lowercase()))),
            "C" | "c" => monitored.clear(),
            "S" | "s" => monitored.values_mut().for_each(|entry| entry.is_online = None),
            "L" | "l" => {
                let nicks = self.people.monitored.values().map(|entry| entry.nick.clone());
                self.reply_all(self.addressed(RPL_MONLIST).listing(",", nicks));
                self.reply(RPL_ENDOFMONLIST, &[], "End of MONITOR list");
            }
            _ => return Err(self.numeric(ERR_NEEDMOREPARAMS, &["MONITOR"], "Use +, -, C, L or S")),
        }
        // The answer is looked up after the subscription, so that no change is missed.
        self.subscribe();
        self.updates.push_back(Update::Monitored { is_reply: true });
        Ok(())
    }

    fn monitor(&mut self, nicks: &[&str]) {
        for nick in nicks {
            let account = nick.to_ascii_lowercase();
            let monitored = &mut self.people.monitored;
            if nick.len() > NICK_BYTES || nick.contains(['!', '@', '*', '?']) {
                self.reply(ERR_ERRONEUSNICKNAME, &[nick], "Only nicks can be monitored");
            } else if monitored.len() >= MONITOR_LIMIT && !monitored.contains_key(&account) {
                let limit = MONITOR_LIMIT.to_string();
                self.reply(ERR_MONLISTFULL, &[&limit, nick], "Monitor list is full");
            } else {
                monitored.insert(account, Monitored { nick: (*nick).to_owned(), is_online: None });
            }
        }
    }

    /// Notes that names may belong to other users now, or that users came or went.
    pub fn check_monitored(&mut self) {
        if !self.people.monitored.is_empty() {
            self.updates.push_back(Update::Monitored { is_reply: false });
        }
    }

    /// Writes the entries that differ from what the client was told.
    pub(super) fn write_monitored(&mut self, view: View<'_>, is_reply: bool) {
        let mut monitored = std::mem::take(&mut self.people.monitored);
        let mut online = Vec::new();
        let mut offline = Vec::new();
        for entry in monitored.values_mut() {
            let user = names::find_user(view.state, &entry.nick);
            let user = user.filter(|user| self.presence(view, *user) == Some(true));
            if entry.is_online.replace(user.is_some()) == Some(user.is_some()) {
                continue;
            }
            match user {
                Some(user) => online.push(self.identity(view.state, user).source()),
                None => offline.push(entry.nick.clone()),
            }
        }
        self.people.monitored = monitored;
        for (code, words) in [(RPL_MONONLINE, online), (RPL_MONOFFLINE, offline)] {
            let lines = self.addressed(code).listing(",", words.into_iter());
            lines.into_iter().for_each(|line| self.write(line, is_reply));
        }
    }
}
