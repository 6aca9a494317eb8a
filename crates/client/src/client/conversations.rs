//! Reads conversations, and changes rooms and markers.

use super::Client;
use crate::conversations::{ConversationInfo, Details, Member, Pin, UnreadMark};
use crate::convert::Convert;
use crate::error::ClientError;
use crate::files::{Download, FileError, FileInfo};
use crate::messages::Run;
use crate::rooms::RoomAction;
use crate::search::{Search, SearchQuery};
use crate::shared::{ConversationId, MessageId, Seq, SeqRange};
use rustchat_chat as chat;
use rustchat_chat::command::Attribute;
use rustchat_chat::rooms::Switch;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use tokio::sync::watch;

impl Client {
    /// Marks a conversation as delivered up to `delivered` and read up to `read` (sequence
    /// numbers). Markers never move back.
    pub fn mark(&self, conversation: ConversationId, delivered: u64, read: u64) {
        self.inner.mark(conversation, Seq(delivered), Seq(read));
    }

    /// From now on only [`Client::mark`] marks messages as delivered. For programs that do not
    /// store what they receive.
    pub fn mark_by_hand(&self) {
        self.inner.mark_by_hand();
    }

    /// Saves, per conversation, the sequence number up to which the program has handled messages.
    /// The next process continues after it.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save_positions(
        &self,
        positions: &BTreeMap<ConversationId, u64>,
    ) -> Result<(), ClientError> {
        self.inner.save_positions(&positions.clone().convert()).convert()
    }

    /// Resets the positions saved by [`Client::save_positions`], because they belong to an earlier
    /// generation of the cluster. Call it after [`crate::ClientEvent::Restored`].
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn reset_positions(&self) -> Result<(), ClientError> {
        self.inner.reset_positions().convert()
    }

    /// Returns the messages `from..=to` of a conversation. `current` makes it a quorum read.
    ///
    /// # Errors
    /// The user is not in that conversation, no answer in time, or the client has ended.
    pub async fn history(
        &self,
        conversation: ConversationId,
        from: u64,
        to: u64,
        current: bool,
    ) -> Result<Vec<Run>, ClientError> {
        let seqs = SeqRange::new(Seq(from), Seq(to));
        self.inner.history(conversation, seqs, current).await.convert()
    }

    /// Like [`Client::history`], followed by what is needed to show these messages as they are now:
    /// the last edit and the reactions of each, if their seqs are above `to`. Deleted messages are
    /// tombstones in any page. Servers before version 0.3.0 send no later changes.
    ///
    /// # Errors
    /// As for [`Client::history`].
    pub async fn history_with_changes(
        &self,
        conversation: ConversationId,
        from: u64,
        to: u64,
        current: bool,
    ) -> Result<Vec<Run>, ClientError> {
        let seqs = SeqRange::new(Seq(from), Seq(to));
        self.inner.history_with_changes(conversation, seqs, current).await.convert()
    }

    /// Returns one message of a conversation, such as the one that another message replies to.
    ///
    /// # Errors
    /// There is no such message for this user, some servers are not upgraded yet, no answer in
    /// time, or the client has ended.
    pub async fn message(
        &self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<Run, ClientError> {
        self.inner.message(conversation, message).await.convert()
    }

    /// Like [`Client::message`], followed by its changes as in [`Client::history_with_changes`].
    ///
    /// # Errors
    /// As for [`Client::message`].
    pub async fn message_with_changes(
        &self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<Vec<Run>, ClientError> {
        self.inner.message_with_changes(conversation, message).await.convert()
    }

    /// Searches the messages of all conversations that the user may read. A client runs one search
    /// at a time; further ones wait.
    ///
    /// # Errors
    /// No connection in time, or the client has ended. Refusals come with the results.
    pub async fn search(&self, query: SearchQuery) -> Result<Search, ClientError> {
        self.inner.search(query.convert()).await.convert()
    }

    /// The newest messages in rooms that mention the user or answer them, at most `limit`, the
    /// newest first. Each is a run of its own, and has its last text.
    ///
    /// # Errors
    /// The server is older than version 0.3.0, no answer in time, or the client has ended.
    pub async fn mentions(&self, limit: usize) -> Result<Vec<Run>, ClientError> {
        self.inner.mentions(limit).await.convert()
    }

    /// The pinned messages of a room, the last pinned first. Each is a run of its own, and has its
    /// last text. There are none before the first login, and with a server before version 0.3.0.
    ///
    /// # Errors
    /// No answer in time, or the client has ended.
    pub async fn pins(&self, room: ConversationId) -> Result<Vec<Run>, ClientError> {
        self.inner.pins(room).await.convert()
    }

    /// The thread of a message: the message that began it, all replies to that and to each other,
    /// and the changes that are in effect, in order. Each is a run of its own.
    ///
    /// # Errors
    /// As for [`Client::message`].
    pub async fn thread(
        &self,
        conversation: ConversationId,
        message: MessageId,
    ) -> Result<Vec<Run>, ClientError> {
        let runs = self.inner.thread(conversation, message).await.map(|mut thread| {
            let is_deleted = |body: &rustchat_chat::messages::Body| body.is_deleted();
            thread
                .runs
                .retain(|run| run.id(0) == thread.root || !run.bodies.iter().all(is_deleted));
            thread.runs
        });
        runs.convert()
    }

    /// Describes the file of a message; `None` if it has none, or no longer. The name is safe to
    /// show. A text with a [`FileLine`](crate::FileLine) proves nothing: anybody can type one.
    ///
    /// # Errors
    /// The user cannot read the message, the file's cluster does not answer, no answer in time, or
    /// the client has ended.
    pub async fn file_info(&self, message: MessageId) -> Result<Option<FileInfo>, FileError> {
        self.inner.file_info(message).await.convert()
    }

    /// Begins to fetch the file of a message.
    ///
    /// # Errors
    /// [`FileError::NoFile`], or as for [`Client::file_info`].
    pub async fn download(&self, message: MessageId) -> Result<Download, FileError> {
        self.inner.download(message).await.convert()
    }

    /// Fetches the file of a message, and returns where it is saved. `path` is that of a new file,
    /// or a directory. There the file gets its own name, or `name (1)` if that is taken. Nothing is
    /// overwritten, and the name appears only once the file is complete and verified.
    ///
    /// # Errors
    /// The file cannot be written, or as for [`Client::download`] and [`Download::next`].
    pub async fn save_file(&self, message: MessageId, path: &Path) -> Result<PathBuf, FileError> {
        self.inner.save_file(message, path).await.convert()
    }

    /// Lists the rooms whose name contains `search` and that the user may join or is in, sorted by
    /// name.
    ///
    /// # Errors
    /// No answer in time, the servers have no rooms yet, or the client has ended.
    pub async fn rooms(&self, search: &str) -> Result<Vec<ConversationInfo>, ClientError> {
        self.inner.rooms(search).await.convert()
    }

    /// Lists the members of a room, and who is invited.
    ///
    /// # Errors
    /// There is no such room for this user, no answer in time, or the client has ended.
    pub async fn room_members(&self, room: ConversationId) -> Result<Vec<Member>, ClientError> {
        self.inner.room_members(room).await.convert()
    }

    /// Creates a room with this user as its owner. The room then appears as an event.
    ///
    /// # Errors
    /// The name or the topic is invalid, the name is taken, no answer in time, or the client has
    /// ended.
    pub async fn create_room(
        &self,
        name: &str,
        topic: &str,
        private: bool,
    ) -> Result<(), ClientError> {
        self.inner.create_room(name, topic, private).await.convert()
    }

    /// Joins a room by name, unless the user is in it already.
    ///
    /// # Errors
    /// There is no such room, it is private and the user was not invited, no answer in time, or the
    /// client has ended.
    pub async fn join_room(&self, name: &str) -> Result<ConversationId, ClientError> {
        self.inner.join_room(name).await.convert()
    }

    /// Changes a room's settings or somebody's role. In [`RoomAction::SetRole`], the default
    /// [`crate::UserId`] stands for this user.
    ///
    /// # Errors
    /// The user may not do that, no answer in time, or the client has ended.
    pub async fn change_room(
        &self,
        room: ConversationId,
        action: RoomAction,
    ) -> Result<(), ClientError> {
        self.inner.change_room(room, action.convert()).await.convert()
    }

    /// The mentions, pins and unread marks of the conversations that have any. They change before
    /// the event with the message that causes it. `None` until the first login, and with a server
    /// before version 0.3.0. What is known already counts as the first change.
    #[must_use]
    pub fn details(&self) -> watch::Receiver<Option<BTreeMap<ConversationId, Details>>> {
        let mut receiver = self.watched.details.subscribe();
        receiver.mark_changed();
        receiver
    }

    /// Marks messages as unread on all devices of the user, or removes the mark.
    ///
    /// # Errors
    /// The user has no such messages.
    pub async fn mark_unread(&self, mark: UnreadMark) -> Result<(), ClientError> {
        self.inner.set_attribute(Attribute::UnreadMark(mark.convert())).await.convert()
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
        self.inner.set_attribute(Attribute::Pin { room, pin: pin.convert(), on }).await.convert()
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
        let setting = chat::command::RoomSetting::Switch(Switch::MentionAll, on);
        let action = chat::command::RoomAction::Set { setting, version };
        self.inner.change_room(room, action).await.convert()
    }
}
