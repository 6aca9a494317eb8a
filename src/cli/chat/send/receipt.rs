//! The confirmation of a sent message, and its line for `--json`.

use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::text::time::rfc3339;
use rustchat_client_core::ClientEvent;
use rustchat_client_core::export::message_object::MessageObject;

pub(super) struct Receipt {
    /// The send number.
    pub number: u64,
    pub id: MessageId,
    conversation: ConversationId,
    /// `None` in a room of another cluster, which assigns it later.
    seq: Option<Seq>,
    at_ms: u64,
}

impl Receipt {
    /// One for each message that the event confirms.
    pub(super) fn all_in(event: &ClientEvent) -> Vec<Self> {
        let (ClientEvent::Committed { first_number, count, id, conversation, at_ms, .. }
        | ClientEvent::Accepted { first_number, count, id, conversation, at_ms }) = *event
        else {
            return Vec::new();
        };
        let receipt = |offset: u64| Self {
            number: first_number + offset,
            id: MessageId { number: id.number + offset, ..id },
            conversation,
            seq: match *event {
                ClientEvent::Committed { first_seq, .. } => Some(first_seq + offset),
                _ => None,
            },
            at_ms,
        };
        (0..count).map(receipt).collect()
    }

    /// The object without the message's contents.
    pub(super) fn object<'a>(&self, from: &'a str, to: &'a str) -> MessageObject<'a> {
        MessageObject {
            at: rfc3339(self.at_ms),
            conversation: self.conversation.to_string(),
            from,
            id: self.id.to_string(),
            room: to.starts_with('#').then_some(to),
            seq: self.seq.unwrap_or_default(),
            to,
            ..MessageObject::default()
        }
    }
}
