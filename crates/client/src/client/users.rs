//! Other users, and the user's own account, devices and presence.

use super::Client;
use crate::convert::Convert;
use crate::error::ClientError;
use crate::shared::{ConversationId, DeviceId, UserId};
use crate::users::{DeviceInfo, FoundUser, NewPassword, Person, Presence, PresenceSettings};
use rustchat_chat::command::Attribute;
use std::collections::BTreeMap;
use tokio::sync::watch;

impl Client {
    /// Finds a user by name. Waits for a connection.
    ///
    /// # Errors
    /// There is no such user, no answer in time, or the client has ended.
    pub async fn lookup(&self, name: &str) -> Result<FoundUser, ClientError> {
        self.inner.lookup(name).await.convert()
    }

    /// Lists the user's devices, those in use first.
    ///
    /// # Errors
    /// No answer in time, or the client has ended.
    pub async fn devices(&self) -> Result<Vec<DeviceInfo>, ClientError> {
        self.inner.devices().await.convert()
    }

    /// Revokes a device of the user, which invalidates its token. If it is this device, the client
    /// ends soon afterwards.
    ///
    /// # Errors
    /// The user has no such device, no answer in time, or the client has ended.
    pub async fn revoke(&self, device: DeviceId) -> Result<(), ClientError> {
        self.inner.revoke(device).await.convert()
    }

    /// Changes the user's password.
    ///
    /// # Errors
    /// The old password is wrong, no answer in time, or the client has ended.
    pub async fn change_password(&self, change: NewPassword) -> Result<(), ClientError> {
        self.inner.change_password(change.convert()).await.convert()
    }

    /// The directory: all users and bots of the cluster. The first call subscribes to it, and from
    /// then on [`Client::presence`] covers all of them. Empty until a server of version 0.3.0 or
    /// later has answered.
    #[must_use]
    pub fn people(&self) -> watch::Receiver<BTreeMap<UserId, Person>> {
        let mut receiver = self.watched.people.subscribe();
        receiver.mark_changed();
        self.inner.watch_people();
        receiver
    }

    /// Sets the user's full name in the directory; an empty one removes it.
    ///
    /// # Errors
    /// It is not one line of at most 64 bytes, some servers are not upgraded yet, no answer in
    /// time, or the client has ended. The last three also hold for the other methods that set
    /// something.
    pub async fn set_full_name(&self, name: &str) -> Result<(), ClientError> {
        self.inner.set_attribute(Attribute::FullName(name.to_owned())).await.convert()
    }

    /// Says in the directory why the user is away; an empty text ends that.
    ///
    /// # Errors
    /// It is not one line of at most 400 bytes.
    pub async fn set_away(&self, text: &str) -> Result<(), ClientError> {
        self.inner.set_attribute(Attribute::Away(text.to_owned())).await.convert()
    }

    /// Names one of the user's devices.
    ///
    /// # Errors
    /// The user has no such device, or the name is not one line of at most 64 bytes.
    pub async fn name_device(&self, device: DeviceId, name: &str) -> Result<(), ClientError> {
        self.inner
            .set_attribute(Attribute::DeviceName { device, name: name.to_owned() })
            .await
            .convert()
    }

    /// The names of those of [`Client::devices`] that have one. That of a token is its label.
    ///
    /// # Errors
    /// The server is older than version 0.3.0, no answer in time, or the client has ended.
    pub async fn device_names(&self) -> Result<BTreeMap<DeviceId, String>, ClientError> {
        self.inner.device_names().await.convert()
    }

    /// The users who are online or writing. Changes at most about once a second. Needs
    /// [`PresenceSettings::others`]. What is known already counts as the first change.
    #[must_use]
    pub fn presence(&self) -> watch::Receiver<Presence> {
        self.watched.subscribe_to_presence()
    }

    /// Changes the presence settings, on this and later connections.
    pub fn set_presence(&self, settings: PresenceSettings) {
        self.inner.set_presence(settings.convert());
    }

    /// Reports that the user is writing a message, if others may know it
    /// ([`PresenceSettings::visible`]). Call it on every keystroke: reports to the server are
    /// throttled to one every few seconds. The members of the conversation see it until the message
    /// arrives, or for some seconds.
    pub fn writing(&self, conversation: ConversationId) {
        self.inner.writing(conversation);
    }
}
