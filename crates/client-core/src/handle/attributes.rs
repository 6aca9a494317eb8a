//! The directory, the details of conversations, and the requests that change them.

use super::Client;
use crate::requests::{Answer, Question};
use crate::{ClientError, Details, Person};
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{ConversationId, DeviceId, UserId};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rows::{Pin, UnreadMark};
use std::collections::BTreeMap;
use tokio::sync::watch;

impl Client {
    /// The mentions, pins and unread marks of the conversations that have any. They change before
    /// the event with the message that causes it. `None` until the first login, and with a server
    /// before version 0.3.0. What is known already counts as the first change.
    pub fn details(&self) -> watch::Receiver<Option<BTreeMap<ConversationId, Details>>> {
        let mut receiver = self.shared.feeds.details.subscribe();
        receiver.mark_changed();
        receiver
    }

    /// The directory: all users and bots of the cluster. The first call subscribes to it, and from
    /// then on [`Client::presence`] covers all of them. Empty until a server of version 0.3.0 or
    /// later has answered.
    pub fn people(&self) -> watch::Receiver<BTreeMap<UserId, Person>> {
        let mut receiver = self.shared.feeds.people.subscribe();
        receiver.mark_changed();
        self.shared.wake.notify_one();
        receiver
    }

    /// Sets the user's full name in the directory; an empty one removes it.
    ///
    /// # Errors
    /// It is not one line of at most 64 bytes, some servers are not upgraded yet, no answer in
    /// time, or the client has ended. The last three also hold for the other methods that set
    /// something.
    pub async fn set_full_name(&self, name: &str) -> Result<(), ClientError> {
        self.set_attribute(Attribute::FullName(name.to_owned())).await
    }

    /// Says in the directory why the user is away; an empty text ends that.
    ///
    /// # Errors
    /// It is not one line of at most 400 bytes.
    pub async fn set_away(&self, text: &str) -> Result<(), ClientError> {
        self.set_attribute(Attribute::Away(text.to_owned())).await
    }

    /// Marks messages as unread on all devices of the user, or removes the mark.
    ///
    /// # Errors
    /// The user has no such messages.
    pub async fn mark_unread(&self, mark: UnreadMark) -> Result<(), ClientError> {
        self.set_attribute(Attribute::UnreadMark(mark)).await
    }

    /// Pins a message of a room, or unpins it. The 21st pin replaces the oldest.
    ///
    /// # Errors
    /// The user may not set the room's topic, or cannot read the message.
    pub async fn set_pinned(
        &self,
        room: ConversationId,
        pin: Pin,
        on: bool,
    ) -> Result<(), ClientError> {
        self.set_attribute(Attribute::Pin { room, pin, on }).await
    }

    /// Sets whether all members of a room may use `@all`, however many they are. `version` is that
    /// of the room's [`RoomInfo`](crate::RoomInfo).
    ///
    /// # Errors
    /// The user does not own the room, or its settings have changed since.
    pub async fn set_open_mentions(
        &self,
        room: ConversationId,
        on: bool,
        version: u64,
    ) -> Result<(), ClientError> {
        self.set_attribute(Attribute::OpenMentions { room, on, version }).await
    }

    /// Names one of the user's devices.
    ///
    /// # Errors
    /// The user has no such device, or the name is not one line of at most 64 bytes.
    pub async fn name_device(&self, device: DeviceId, name: &str) -> Result<(), ClientError> {
        self.set_attribute(Attribute::DeviceName { device, name: name.to_owned() }).await
    }

    /// The names of those of [`Client::devices`] that have one. That of a token is its label.
    ///
    /// # Errors
    /// The server is older than version 0.3.0, no answer in time, or the client has ended.
    pub async fn device_names(&self) -> Result<BTreeMap<DeviceId, String>, ClientError> {
        match self.ask(Question::DeviceNames).await? {
            Answer::DeviceNames(names) => Ok(names.into_iter().collect()),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    #[doc(hidden)]
    pub async fn set_attribute(&self, attribute: Attribute) -> Result<(), ClientError> {
        attribute.check().map_err(ClientError::Refused)?;
        self.ask(Question::SetAttribute(attribute)).await.map(drop)
    }
}
