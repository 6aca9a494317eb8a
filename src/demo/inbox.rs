//! The messages that wait while the bot is busy with an earlier one.

use super::tour::Input;
use rustchat_chat::ids::{ConversationId, UserId};
use rustchat_chat::messages::Run;
use rustchat_client_core::paging::is_outcome;
use std::collections::VecDeque;

/// A user's message to which the bot has yet to respond.
pub(super) struct Request {
    pub input: Input,
    pub conversation: ConversationId,
    pub sender: UserId,
    /// Empty in a direct conversation.
    pub sender_name: String,
}

/// The pending requests. Repeats are merged, so it holds at most one of each kind per user.
#[derive(Default)]
pub(super) struct Inbox(VecDeque<Request>);

impl Inbox {
    pub(super) fn add(&mut self, run: &Run) {
        let messages =
            run.bodies.iter().filter(|body| !run.is_note(body) && !is_outcome(run, body));
        for input in messages.filter_map(Input::parse) {
            if !self.0.iter().any(|other| other.input == input && other.sender == run.sender) {
                self.0.push_back(Request {
                    input,
                    conversation: run.conversation,
                    sender: run.sender,
                    sender_name: run.sender_name.clone(),
                });
            }
        }
    }

    pub(super) fn pop(&mut self) -> Option<Request> {
        self.0.pop_front()
    }

    /// Removes the requests of this kind. Returns whether there were any.
    pub(super) fn discard(&mut self, input: Input) -> bool {
        let before = self.0.len();
        self.0.retain(|request| request.input != input);
        self.0.len() < before
    }
}
