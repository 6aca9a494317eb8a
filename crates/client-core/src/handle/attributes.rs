//! The directory, the details of conversations, and the requests that change them.

use super::Client;
use crate::ClientError;
use crate::feeds::AllDetails;
use crate::requests::{Answer, Question};
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::message::PushInfo;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

impl Client {
    /// The present mentions, pins and unread marks. They may be ahead of the events.
    pub fn details(&self) -> AllDetails {
        self.shared.details.lock().clone()
    }

    /// Whether the last server had teams, mutes and "away until", and said who cannot be paged.
    pub fn has_paging(&self) -> bool {
        self.shared.has_paging.load(Ordering::Relaxed)
    }

    /// Subscribes to the directory of all users and bots, which arrives as
    /// [`ClientEvent::People`](crate::ClientEvent::People). Presence then covers all of them.
    pub fn watch_people(&self) {
        self.shared.wants_people.store(true, Ordering::Relaxed);
        self.shared.wake.notify_one();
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

    /// Whether push is on, and the subscriptions of the user's devices.
    ///
    /// # Errors
    /// Not all servers are upgraded, no answer in time, or the client has ended.
    pub async fn push_info(&self) -> Result<PushInfo, ClientError> {
        match self.ask(Question::PushInfo).await? {
            Answer::PushInfo(info) => Ok(info),
            _ => Err(ClientError::Refused(Refusal::Protocol)),
        }
    }

    pub async fn set_attribute(&self, attribute: Attribute) -> Result<(), ClientError> {
        attribute.check().map_err(ClientError::Refused)?;
        self.ask(Question::SetAttribute(attribute)).await.map(drop)
    }
}
