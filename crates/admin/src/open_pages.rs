//! Tells an administrator which urgent messages have stopped paging as a side effect of a command.

use crate::users::lists::title;
use rustchat_admin_api::Answer;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::state::State as Chat;
use rustchat_server::ServerHandle;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of senders and conversations that a warning names.
const LISTED: usize = 10;

/// The urgent messages that page before a command, each with its sender and conversation in words.
/// The command may delete those names.
pub(crate) struct OpenPages(BTreeMap<(ConversationId, Seq), String>);

impl OpenPages {
    pub(crate) fn of(server: &ServerHandle) -> Self {
        server.state.read(|r| Self::in_state(&r.state))
    }

    fn in_state(chat: &Chat) -> Self {
        let paging = chat.open_urgent().filter(|it| !it.is_drill && !chat.is_moot(it));
        let described = paging.filter_map(|urgent| {
            let sender = chat.owner(urgent.message.device)?;
            let to = title(chat, sender, urgent.conversation);
            Some(((urgent.conversation, urgent.seq), format!("{} to {to}", chat.name_of(sender))))
        });
        Self(described.collect())
    }

    /// Adds the messages that have stopped paging in the meantime to the answer's warning.
    pub(crate) fn warn_in<T>(&self, server: &ServerHandle, mut answer: Answer<T>) -> Answer<T> {
        let Self(remaining) = Self::of(server);
        let ended = self.0.iter().filter(|(id, _)| !remaining.contains_key(id));
        let ended: BTreeSet<&str> = ended.map(|(_, text)| text.as_str()).collect();
        if ended.is_empty() {
            return answer;
        }
        let listed = Vec::from_iter(ended.iter().copied().take(LISTED)).join(", from ");
        let others = if ended.len() > LISTED { ", and others," } else { "" };
        answer.warn(format!(
            "urgent messages from {listed}{others} have stopped paging: check whether they still \
             need a response"
        ));
        answer
    }
}
