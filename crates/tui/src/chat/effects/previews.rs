//! The requests for a room that the user reads without joining it.

use crate::chat::request::Request;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::messages::Run;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::Pin;
use rustchat_client_core::{Client, ClientError};
use rustchat_wire::message::RoomPreview;

/// Gets the description and the pins of a room.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PreviewRoom {
    Id(ConversationId),
    /// In lower case, without the `#`.
    Named(String),
}

impl Request for PreviewRoom {
    type Output = Result<RoomPreview, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        let id = match self {
            Self::Id(id) => id,
            Self::Named(name) => {
                let room = client.rooms(&name).await?.into_iter().find(|room| room.title == name);
                room.ok_or(ClientError::Refused(Refusal::NoSuchConversation))?.id
            }
        };
        client.preview_room(id).await
    }
}

/// Loads the messages of these pins, the newest first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PinnedTexts {
    pub room: ConversationId,
    pub pins: Vec<Pin>,
}

impl Request for PinnedTexts {
    type Output = Result<Vec<Run>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.pinned_texts(self.room, self.pins).await
    }
}
