//! Greets a client that has logged in, and chooses where its messages begin.

use super::history::HISTORY_LIMIT;
use super::{Action, Translator, View};
use crate::irc::capabilities::Cap;
use crate::irc::numeric::*;
use crate::irc::query::Query;
use rustchat_chat::ids::{ConversationId, LogIndex, Seq};
use rustchat_chat::limits;
use rustchat_chat::name::UserName;
use rustchat_chat::send_numbers::password_devices;
use rustchat_chat::state::State;
use rustchat_wire::message::{ClientMsg, Cursor};
use std::ops::Bound;

const VERSION: &str = concat!("rustchat-", env!("CARGO_PKG_VERSION"));
/// Maximum number of tokens in one `RPL_ISUPPORT`.
const TOKENS_PER_LINE: usize = 13;
const MOTD: [&str; 3] = [
    "- Messages are stored, and new members of a public room can read its history.",
    "- You stay in your rooms when you disconnect, and get what you missed when you return.",
    "- HELP lists the commands.",
];

impl Translator {
    pub(super) fn welcome(&mut self, view: View<'_>) {
        let Some(received) = self.received(view) else { return };
        let meta = view.state.meta();
        self.reply(RPL_WELCOME, &[], &format!("Welcome to {}, {}", meta.name, self.nick));
        self.reply(RPL_YOURHOST, &[], &format!("Your host is {}, running {VERSION}", self.server));
        self.reply(RPL_CREATED, &[], &format!("This server belongs to the cluster {}", meta.name));
        let info = [&*self.server, VERSION, "Bi", "bimnostv", "bov"];
        self.out.reply(self.addressed(RPL_MYINFO).params(&info));
        self.isupport(view.state);
        self.motd();
        let cluster = meta.cluster;
        let generation = meta.generation;
        let cursor = Cursor { cluster, generation, positions: Vec::new() };
        let have = received.into_iter().map(|(id, seq)| (id, seq.0)).collect();
        self.send(ClientMsg::Resume { cursor, have });
        self.set_visible(true);
    }

    /// The seqs after which the client's messages begin.
    fn received(&mut self, view: View<'_>) -> Option<Vec<(ConversationId, Seq)>> {
        let state = view.state;
        let token = state.device(self.device).and_then(|known| known.row.token.as_ref());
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
        let positions = devices.filter_map(|id| Some(state.device(id)?.row.replayed));
        match positions.filter(|index| (LogIndex(1)..=view.applied).contains(index)).max() {
            Some(index) => {
                let answer = self.read(Query::SeqsAt(index))?;
                // The position stays, so that the next login replays what this one cannot.
                self.keepalive.confirms = !answer.is_unavailable;
                Some(answer.seqs)
            }
            None => {
                // A new device gets what its user has not read, and everything from now on.
                self.actions.push(Action::Replayed(self.device, view.applied));
                Some(Vec::new())
            }
        }
    }

    fn isupport(&mut self, state: &State) {
        // A nick may include the name of another cluster.
        let nick = 2 * UserName::MAX + 1;
        let channel = nick + 1;
        let topic = limits::TOPIC_BYTES;
        let network: String = state.meta().name.chars().filter(char::is_ascii_graphic).collect();
        let tokens = format!(
            "BOT=B CASEMAPPING=ascii CHANMODES=b,,,imnst CHANNELLEN={channel} CHANTYPES=# \
             CHATHISTORY={HISTORY_LIMIT} CLIENTTAGDENY=*,-draft/react,-draft/reply,-reply,-typing \
             ELIST=MNU KICKLEN={topic} MODES=4 MSGREFTYPES=msgid,timestamp NETWORK={network} \
             NICKLEN={nick} PREFIX=(ov)@+ SAFELIST \
             TARGMAX=JOIN:,KICK:,NAMES:1,NOTICE:1,PART:,PRIVMSG:1,TAGMSG:1,WHOIS:1 \
             TOPICLEN={topic} USERLEN={nick} UTF8ONLY WHOX"
        );
        for part in tokens.split(' ').collect::<Vec<_>>().chunks(TOKENS_PER_LINE) {
            self.reply(RPL_ISUPPORT, part, "are supported by this server");
        }
    }

    pub(super) fn motd(&mut self) {
        self.reply(RPL_MOTDSTART, &[], &format!("- {} message of the day", self.server));
        MOTD.into_iter().for_each(|line| self.reply(RPL_MOTD, &[], line));
        self.reply(RPL_ENDOFMOTD, &[], "End of MOTD");
    }

    pub(super) fn version(&mut self, state: &State) {
        self.out.reply(self.numeric(RPL_VERSION, &[VERSION, &self.server], "IRC gateway"));
        self.isupport(state);
    }
}
