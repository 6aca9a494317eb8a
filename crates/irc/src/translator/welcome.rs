//! Greets a client that has logged in, and chooses where its messages begin.

use super::history::HISTORY_LIMIT;
use super::info::VERSION;
use super::monitor::MONITOR_LIMIT;
use super::{Translator, View};
use crate::capabilities::Cap;
use crate::names::NICK_BYTES;
use crate::numeric::*;
use crate::query::Query;
use rustchat_chat::ids::{ConversationId, LogIndex, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::send_numbers::password_devices;
use rustchat_chat::text::time::rfc3339;
use rustchat_chat::users::tokens::LABEL_BYTES;
use rustchat_wire::message::{Cursor, Request};
use std::ops::Bound;

/// Maximum number of tokens in one `RPL_ISUPPORT`.
const TOKENS_PER_LINE: usize = 13;
const SUPPORTED: &str = "are supported by this server";

impl Translator {
    pub(super) fn welcome(&mut self, view: View<'_>) {
        let Some(received) = self.received(view) else { return };
        let meta = view.state.meta();
        self.reply(RPL_WELCOME, &[], &format!("Welcome to {}, {}", meta.name, self.nick));
        self.reply(RPL_YOURHOST, &[], &format!("Your host is {}, running {VERSION}", self.server));
        self.reply(RPL_CREATED, &[], &format!("This server belongs to the cluster {}", meta.name));
        let info = [&*self.server, VERSION, "Bi", "bimnostv", "bov"];
        self.out.reply(self.addressed(RPL_MYINFO).params(&info));
        self.withdraw_push(view.state);
        self.isupport(view);
        self.motd();
        self.warn_of_restore(view);
        // Clients assume that a new connection is not away.
        if self.identity(view.state, self.user).away().is_some() {
            self.out.reply(self.away_reply(true));
        }
        self.people.known_ms = meta.last_at_ms;
        let cluster = meta.cluster;
        let generation = meta.generation;
        let cursor = Cursor { cluster, generation, positions: Vec::new() };
        let mut have = received.into_iter().collect();
        self.limit_replay(view.state, &mut have);
        self.record_first_position(view);
        self.send(Request::Resume { cursor, have: have.into_iter().collect() });
        self.subscribe();
    }

    /// An IRC client keeps showing lost messages as sent, and cannot notice the restore itself.
    fn warn_of_restore(&mut self, view: View<'_>) {
        if let Some(began_ms) = view.state.recent_restore_ms(view.now_ms) {
            self.notice(&format!(
                "the cluster was restored to an earlier state at {}: messages that were sent \
                 before then may be lost",
                rfc3339(began_ms)
            ));
        }
    }

    /// The seqs after which the client's messages begin.
    fn received(&mut self, view: View<'_>) -> Option<Vec<(ConversationId, Seq)>> {
        let state = view.state;
        let token = state.device(self.device).and_then(|device| device.row.token.as_ref());
        // A bot would answer old messages again, and a relay would repeat them.
        let declines = state.is_bot(self.user) || token.is_some_and(|token| token.no_replay);
        if declines || self.caps.has(Cap::History) {
            let all = state.listed_after(self.user, Bound::Unbounded).map(|listed| listed.id());
            return Some(all.filter_map(|id| Some((id, state.last_seq(id)?))).collect());
        }
        self.keepalive.confirms = true;
        // Password logins rotate through several devices, which share one replay position.
        let shared = if token.is_none() { state.user(self.user) } else { None };
        let devices = shared.into_iter().flat_map(password_devices).chain([self.device]);
        let rows = devices.filter_map(|id| Some(&state.device(id)?.row));
        let rows = rows.filter(|row| (LogIndex(1)..=view.applied).contains(&row.replayed));
        match rows.max_by_key(|row| row.replayed) {
            Some(row) => {
                let mut answer = self.read(Query::SeqsAt(row.replayed))?;
                for (id, seq) in &mut answer.seqs {
                    if let Some(gap) = row.irc.gaps.iter().find(|gap| gap.conversation == *id) {
                        *seq = gap.first.saturating_sub(1).min(*seq);
                    }
                }
                // The position stays, so that the next login replays what this one cannot.
                self.keepalive.confirms = answer.unavailable.is_empty();
                self.replay.unavailable = answer.unavailable;
                Some(answer.seqs)
            }
            None => {
                // A new device gets what its user has not read.
                self.replay.is_first_login = true;
                Some(Vec::new())
            }
        }
    }

    fn isupport(&mut self, view: View<'_>) {
        let channel = NICK_BYTES + 1;
        let topic = limits::TOPIC_BYTES;
        let network: String =
            view.state.meta().name.chars().filter(char::is_ascii_graphic).collect();
        let tokens = format!(
            "AWAYLEN={topic} BOT=B \
             CASEMAPPING=ascii CHANMODES=b,,,imnpst CHANNELLEN={channel} CHANTYPES=# \
             CHATHISTORY={HISTORY_LIMIT} \
             CLIENTTAGDENY=*,-draft/react,-draft/reply,-draft/unreact,-reply,-typing \
             ELIST=MNU KICKLEN={topic} MODES=4 MONITOR={MONITOR_LIMIT} MSGREFTYPES=msgid,timestamp \
             NAMELEN={LABEL_BYTES} NETWORK={network} NICKLEN={NICK_BYTES} PREFIX=(ov)@+ SAFELIST \
             TARGMAX=JOIN:,KICK:,MONITOR:,NAMES:,NOTICE:1,PART:,PRIVMSG:1,TAGMSG:1,WHOIS:1 \
             TOPICLEN={topic} USERLEN={NICK_BYTES} UTF8ONLY WHOX"
        );
        for part in tokens.split(' ').collect::<Vec<_>>().chunks(TOKENS_PER_LINE) {
            self.reply(RPL_ISUPPORT, part, SUPPORTED);
        }
        self.announce_push_key(view);
    }

    pub(super) fn announce_push_key(&mut self, view: View<'_>) {
        if let Some(token) = self.vapid(view) {
            self.reply(RPL_ISUPPORT, &[&token], SUPPORTED);
        }
    }

    pub(super) fn version(&mut self, view: View<'_>) {
        self.out.reply(self.numeric(RPL_VERSION, &[VERSION, &self.server], "IRC gateway"));
        self.isupport(view);
    }
}
