//! Asks the servers for the page with which a link begins, and for the message that it names.

use crate::chat::msg::{LinkTarget, Msg};
use futures::{StreamExt, stream};
use rustchat_chat::ids::{ConversationId, MessageId};
use rustchat_chat::limits;
use rustchat_chat::messages::BodyKind;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::text::message_link::MessageLink;
use rustchat_client_core::{Client, ClientError};

pub(super) async fn make(client: Client, link: MessageLink) -> Msg {
    let page = client.web_urls().await.unwrap_or_default().into_iter().next();
    Msg::LinkMade { link, page }
}

pub(super) async fn follow(client: Client, link: MessageLink, others: Vec<ConversationId>) -> Msg {
    Msg::LinkFollowed { message: link.message, result: find(&client, link, others).await }
}

async fn find(
    client: &Client,
    link: MessageLink,
    others: Vec<ConversationId>,
) -> Result<LinkTarget, ClientError> {
    if let Some(hint) = link.conversation
        && let Some(found) = look_in(client, hint, link.message).await?
    {
        return Ok(found);
    }
    let lookups = stream::iter(others).map(|id| look_in(client, id, link.message));
    // The other half of the requests stays free for the screen.
    let mut answers = lookups.buffer_unordered(limits::REQUESTS / 2);
    while let Some(answer) = answers.next().await {
        if let Some(found) = answer? {
            return Ok(found);
        }
    }
    let mut rooms = client.rooms("").await?.into_iter();
    let named = rooms.find(|info| Some(info.id) == link.conversation);
    let unjoined = named.filter(|info| info.room.as_ref().is_some_and(|it| !it.role.is_present()));
    Ok(unjoined.map_or(LinkTarget::Missing, |info| LinkTarget::Room(info.title)))
}

async fn look_in(
    client: &Client,
    conversation: ConversationId,
    message: MessageId,
) -> Result<Option<LinkTarget>, ClientError> {
    match client.message(conversation, message).await {
        Ok(run) => {
            let is_deleted = run.bodies.iter().any(|body| body.kind == BodyKind::Deleted);
            Ok(Some(LinkTarget::Message { conversation, seq: run.first_seq, is_deleted }))
        }
        Err(ClientError::Refused(
            Refusal::NoSuchMessage | Refusal::NoSuchConversation | Refusal::NotMember,
        )) => Ok(None),
        Err(error) => Err(error),
    }
}
