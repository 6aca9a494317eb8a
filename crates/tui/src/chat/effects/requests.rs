//! All requests. Those that take one call to the client are defined here.

pub(crate) use super::downloads::{Draw, SaveUnsent};
pub(crate) use super::message_links::{FollowLink, LinkTarget};
pub(crate) use super::named_files::Named;
pub(crate) use super::previews::{PinnedTexts, PreviewRoom};
pub(crate) use super::push::Push;
pub(crate) use super::rooms::{
    ChangeRoom, CreateGroup, FindMembers, Invite, RoleChange, RoomOrder,
};
pub(crate) use super::search::{Export, ExportLoaded};
pub(crate) use super::teams::{ReplaceTeam, Teams};
pub(crate) use super::unsent::{Retry, Withdraw, Withdrawn};
pub(crate) use super::uploads::{Attach, CompletePath, Examine};

use super::programs;
use crate::chat::model::list::Collection;
use crate::chat::request::Request;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat::messages::Run;
use rustchat_client_core::{Client, ClientError, FoundUser, Saved};
use rustchat_wire::message::{self, ConversationInfo, Member, ReplyCounts};

/// Mentions that are listed.
const MENTIONS: usize = 100;

/// Finds the user with this name, which is in lower case.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lookup(pub String);

impl Request for Lookup {
    type Output = Result<FoundUser, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.lookup(&self.0).await
    }
}

/// Joins the room with this name, which begins with `#`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Join(pub String);

impl Request for Join {
    type Output = Result<ConversationId, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.join_room(&self.0).await
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Create {
    /// With the `#`.
    pub name: String,
    pub topic: String,
    pub private: bool,
}

impl Request for Create {
    type Output = Result<(), ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.create_room(&self.name, &self.topic, self.private).await
    }
}

/// Lists the rooms whose names contain this text, including archived ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rooms(pub String);

impl Request for Rooms {
    type Output = Result<Vec<ConversationInfo>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.rooms(&self.0).await
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Members(pub ConversationId);

impl Request for Members {
    type Output = Result<Vec<Member>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.room_members(self.0).await
    }
}

/// Loads a page of history, from `from` to `to` inclusive, and its later changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct History {
    pub conversation: ConversationId,
    pub from: Seq,
    pub to: Seq,
    /// Whether to read through a quorum.
    pub current: bool,
}

impl Request for History {
    type Output = Result<Vec<Run>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        let seqs = SeqRange { from: self.from, to: self.to };
        client.history_with_changes(self.conversation, seqs, self.current).await
    }
}

/// Loads a message that another one refers to, and its changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Quote {
    pub conversation: ConversationId,
    pub message: MessageId,
}

impl Request for Quote {
    type Output = Result<Vec<Run>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.message_with_changes(self.conversation, self.message).await
    }
}

/// Loads a message with all its replies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Thread {
    pub conversation: ConversationId,
    pub message: MessageId,
}

impl Request for Thread {
    type Output = Result<message::Thread, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.thread(self.conversation, self.message).await
    }
}

/// Counts the replies of the threads that begin at these sequence numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CountReplies {
    pub conversation: ConversationId,
    pub seqs: SeqRange,
}

impl Request for CountReplies {
    type Output = Result<ReplyCounts, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.reply_counts(self.conversation, self.seqs).await
    }
}

/// Loads the messages for a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Collect(pub Collection);

impl Request for Collect {
    type Output = Result<Vec<Run>, ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        match self.0 {
            Collection::Mentions => client.mentions(MENTIONS).await,
            Collection::Pins(room) => client.pins(room).await,
        }
    }
}

/// Asks the servers where a message is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Inspect {
    pub conversation: ConversationId,
    pub seq: Seq,
}

impl Request for Inspect {
    type Output = Saved;

    async fn run(self, client: Client) -> Self::Output {
        client.saved(self.conversation, self.seq).await
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SetAttribute(pub Attribute);

impl Request for SetAttribute {
    type Output = Result<(), ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.set_attribute(self.0).await
    }
}

/// Acknowledges or takes an urgent message. That is not stored in the outbox, so the user must
/// learn if no server confirms it, even when they quit meanwhile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Acknowledge(pub Attribute);

impl Request for Acknowledge {
    type Output = Result<(), ClientError>;

    async fn run(self, client: Client) -> Self::Output {
        client.set_attribute(self.0).await
    }

    fn output_if_abandoned(&self) -> Option<Self::Output> {
        Some(Err(ClientError::Timeout))
    }
}

/// Gets a URL of the web UI, with which a permalink begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct WebUrl;

impl Request for WebUrl {
    type Output = Option<String>;

    async fn run(self, client: Client) -> Self::Output {
        client.web_urls().await.unwrap_or_default().into_iter().next()
    }
}

/// Opens this link in the browser.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OpenLink(pub String);

impl Request for OpenLink {
    type Output = Result<String, String>;

    async fn run(self, _: Client) -> Self::Output {
        programs::open_link(self.0).await
    }
}
