//! An open `draft/multiline` batch of a client.

use crate::line::Line;
use rustchat_chat::ids::MessageId;

#[derive(Default)]
pub(crate) struct Multiline {
    pub reference: String,
    pub label: Option<String>,
    pub target: String,
    pub refers_to: Option<MessageId>,
    pub is_notice: bool,
    pub text: String,
    pub lines: usize,
    /// The first error. It is returned at the end of the batch, and the message is not sent.
    pub refusal: Option<Line>,
}
