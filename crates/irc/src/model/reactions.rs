//! The last reactions that a client was sent. The deletion of a reaction has only its ID, but
//! `unreact` needs its text and its message.

use rustchat_chat::ids::{MessageId, UserId};
use std::collections::VecDeque;

/// Most reactions that are undone are undone at once.
const REMEMBERED: usize = 64;

pub(crate) struct Reaction {
    pub id: MessageId,
    pub sender: UserId,
    pub subject: MessageId,
    pub text: String,
}

#[derive(Default)]
pub(crate) struct RecentReactions(VecDeque<Reaction>);

impl RecentReactions {
    pub(crate) fn add(&mut self, reaction: Reaction) {
        if self.0.len() >= REMEMBERED {
            self.0.pop_front();
        }
        self.0.push_back(reaction);
    }

    pub(crate) fn get(&self, id: MessageId) -> Option<&Reaction> {
        self.0.iter().find(|reaction| reaction.id == id)
    }
}
