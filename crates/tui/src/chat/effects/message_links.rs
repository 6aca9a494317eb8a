//! Asks the servers for the message that a permalink names.

use crate::chat::request::Request;
use futures::{Stream, StreamExt, stream};
use rustchat_chat::ids::{ConversationId, MessageId, Seq};
use rustchat_chat::limits;
use rustchat_chat::messages::BodyKind;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_client_core::{Client, ClientError};
use std::pin::pin;

type Lookup = Result<Option<LinkTarget>, ClientError>;

#[derive(Clone, Debug)]
pub(crate) enum LinkTarget {
    Message {
        conversation: ConversationId,
        seq: Seq,
        is_deleted: bool,
    },
    /// The link names a room of this name, which an old server shows only to its members.
    Room(String),
    /// The link names a room from which the user is banned.
    Banned,
    Missing,
}

/// Looks for a link's message where the link says, and then in the other conversations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FollowLink {
    pub link: MessageLink,
    pub others: Vec<ConversationId>,
}

impl Request for FollowLink {
    type Output = Result<LinkTarget, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        find(&client, self.link, self.others).await
    }
}

async fn find(
    client: &Client,
    link: MessageLink,
    others: Vec<ConversationId>,
) -> Result<LinkTarget, ClientError> {
    let look = |id| look_in(client, id, link.message);
    // The other half of the requests stays free for the screen.
    let others = stream::iter(others).map(look).buffer_unordered(limits::REQUESTS / 2);
    let answers = stream::iter(link.conversation).then(look).chain(others);
    if let Some(found) = first_found(answers).await? {
        return Ok(found);
    }
    let Some(room) = link.conversation else { return Ok(LinkTarget::Missing) };
    match client.preview_room(room).await {
        Err(ClientError::Refused(Refusal::Banned)) => Ok(LinkTarget::Banned),
        Err(ClientError::Refused(Refusal::OldServers)) => room_to_join(client, room).await,
        // Joining would show nothing more.
        Ok(_) | Err(ClientError::Refused(_)) => Ok(LinkTarget::Missing),
        Err(error) => Err(error),
    }
}

async fn room_to_join(client: &Client, room: ConversationId) -> Result<LinkTarget, ClientError> {
    let named = client.rooms("").await?.into_iter().find(|info| info.id == room);
    let unjoined = named.filter(|info| info.room.as_ref().is_some_and(|it| !it.is_readable()));
    Ok(unjoined.map_or(LinkTarget::Missing, |info| LinkTarget::Room(info.title)))
}

/// A conversation whose holders are down must not hide a message in another one.
async fn first_found(answers: impl Stream<Item = Lookup>) -> Lookup {
    let mut answers = pin!(answers);
    let mut otherwise = Ok(None);
    while let Some(answer) = answers.next().await {
        match answer {
            Ok(None) => {}
            Err(ClientError::Refused(_)) => otherwise = answer,
            Ok(Some(_)) | Err(_) => return answer,
        }
    }
    otherwise
}

async fn look_in(client: &Client, conversation: ConversationId, message: MessageId) -> Lookup {
    match client.message(conversation, message).await {
        Ok(run) => {
            let is_deleted = run.bodies.iter().any(|body| body.kind == BodyKind::Deleted);
            Ok(Some(LinkTarget::Message { conversation, seq: run.first_seq, is_deleted }))
        }
        Err(ClientError::Refused(
            Refusal::NoSuchMessage
            | Refusal::NoSuchConversation
            | Refusal::NotMember
            | Refusal::Banned,
        )) => Ok(None),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_refusal_counts_only_if_no_conversation_has_the_message() {
        let down = ClientError::Refused(Refusal::HistoryUnavailable);
        let after_refusal = |answer| first_found(stream::iter([Err(down.clone()), Ok(answer)]));
        let conversation = ConversationId(2);
        let found = LinkTarget::Message { conversation, seq: Seq(7), is_deleted: false };
        assert!(after_refusal(Some(found)).await.unwrap().is_some());
        assert_eq!(after_refusal(None).await.unwrap_err(), down);
    }
}
