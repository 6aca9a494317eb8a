//! Replies, edits, deletions and reactions. They are queued like all messages, see
//! [`Client::write`].

use super::Client;
use crate::ClientError;
use crate::waiting::{LocalId, Recipient};
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;

impl Client {
    /// Replies to a message. `to` is its conversation, or the other user of a direct one. The reply
    /// counts as a message.
    ///
    /// # Errors
    /// As for [`Client::write`].
    pub async fn reply(
        &self,
        to: impl Into<Recipient>,
        message: MessageId,
        text: &str,
    ) -> Result<LocalId, ClientError> {
        self.write(to, Body::reply(text, message)).await
    }

    /// Replaces the text of a message of this user, sent from any device.
    ///
    /// If the cluster does not accept it, it ends as
    /// [`WaitingState::Failed`](crate::WaitingState::Failed): if the message is somebody
    /// else's, or if some servers are not upgraded yet. The same holds for [`Client::delete`] and
    /// [`Client::react`].
    ///
    /// # Errors
    /// As for [`Client::write`].
    pub async fn edit(
        &self,
        to: impl Into<Recipient>,
        message: MessageId,
        text: &str,
    ) -> Result<LocalId, ClientError> {
        self.write(to, Body::edit(text, message)).await
    }

    /// Deletes a message of this user. Moderators of a room may delete all messages there. If
    /// `message` is an edit or a reaction, undoes it.
    ///
    /// # Errors
    /// As for [`Client::write`].
    pub async fn delete(
        &self,
        to: impl Into<Recipient>,
        message: MessageId,
    ) -> Result<LocalId, ClientError> {
        self.write(to, Body::deletion(message)).await
    }

    /// Reacts to a message with a short text, such as 👍.
    ///
    /// # Errors
    /// As for [`Client::write`]. The text has more than 64 bytes.
    pub async fn react(
        &self,
        to: impl Into<Recipient>,
        message: MessageId,
        reaction: &str,
    ) -> Result<LocalId, ClientError> {
        if reaction.len() > limits::REACTION_BYTES {
            return Err(ClientError::Refused(Refusal::BodySize));
        }
        self.write(to, Body::reaction(reaction, message)).await
    }
}
