//! Ties a file to its message, and ends it with that message.

use super::{Shelf, StoredFile};
use crate::changes::Changes;
use crate::command::Target;
use crate::feature::Feature;
use crate::ids::{ConversationId, DeviceId, MessageId, ONLY_GROUP, Seq, UserId};
use crate::limits;
use crate::links::LinkFeatures;
use crate::messages::{Body, BodyKind, Run};
use crate::rows::Meta;
use crate::state::State;
use std::borrow::Cow;

impl Meta {
    /// Whether the body sends an upload. In earlier formats its kind has no meaning.
    pub(crate) fn is_upload(&self, body: &Body) -> bool {
        body.kind == BodyKind::File && self.format.supports(Feature::Files)
    }
}

impl State {
    pub fn shelf(&self, id: ConversationId) -> Option<&Shelf> {
        self.shelves.rows.get(&id)
    }

    /// The file of a message, unless it has none or it has expired by the log's time. It says
    /// nothing about who may read the message.
    pub fn file_of(&self, message: MessageId) -> Option<&Shelf> {
        let shelf = self.shelf(*self.shelves.by_message.get(&message)?)?;
        (!self.has_expired(shelf, self.meta.last_at_ms)).then_some(shelf)
    }

    /// The shelves whose files are to be removed at this time.
    pub fn expired_files(&self, now_ms: u64) -> impl Iterator<Item = ConversationId> {
        let rows = self.shelves.rows.values();
        rows.filter(move |shelf| self.has_expired(shelf, now_ms)).map(|shelf| shelf.id)
    }

    fn has_expired(&self, shelf: &Shelf, now_ms: u64) -> bool {
        let Some(file) = &shelf.file else { return false };
        let age_s = now_ms.saturating_sub(file.at_ms) / 1000;
        let max_age_s = self.meta.space.files.max_age_s;
        match file.message {
            None => {
                let is_revoked = self.device(file.device).is_none_or(|device| device.row.revoked);
                is_revoked || age_s >= limits::UPLOAD_TIME.as_secs()
            }
            Some(_) if max_age_s > 0 && age_s >= max_age_s => true,
            // It was refused, unless another cluster has yet to place it.
            Some(message) if file.seq == Seq::ZERO => self.unplaced_in(message).is_none(),
            Some(_) => file.seq <= self.removed_upto(file.conversation),
        }
    }

    pub(super) fn expire_files(&mut self, changes: &mut Changes, shelves: &[ConversationId]) {
        for id in shelves {
            if self.shelf(*id).is_some_and(|shelf| self.has_expired(shelf, self.meta.last_at_ms)) {
                self.edit_shelf(changes, *id, Shelf::clear);
            }
        }
    }

    /// The shelf and the text for a body that sends a complete upload of this device.
    pub(crate) fn sent_file(
        &self,
        device: DeviceId,
        body: &Body,
    ) -> Option<(ConversationId, Body)> {
        let (upload, caption) = body.upload()?;
        let shelf = self.shelves.upload(device, upload)?;
        let file = shelf.file.as_ref().filter(|file| file.info.size == shelf.stored())?;
        let text = file.info.text_with(&String::from_utf8_lossy(caption.data()));
        Some((shelf.id, caption.with_data(text)))
    }

    /// Gives complete uploads the IDs of the new bodies that send them, and returns the bodies with
    /// texts in their place.
    pub(crate) fn attach_files<'a>(
        &mut self,
        changes: &mut Changes,
        device: DeviceId,
        first_number: u64,
        bodies: &'a [Body],
    ) -> Cow<'a, [Body]> {
        let mut texts = Cow::Borrowed(bodies);
        for ((at, body), number) in bodies.iter().enumerate().zip(first_number..) {
            let Some((id, text)) = self.sent_file(device, body) else { continue };
            let message =
                MessageId { origin: self.meta.cluster, device, group: ONLY_GROUP, number };
            // An earlier body with this number got no outcome.
            self.remove_file_of(changes, message, ConversationId::default());
            let at_ms = self.meta.last_at_ms;
            self.edit_file(changes, id, |file| {
                file.message = Some(message);
                file.at_ms = at_ms;
            });
            texts.to_mut()[at] = text;
        }
        texts
    }

    /// Follows new messages: files get the seqs of theirs, and go with those that are deleted.
    pub(crate) fn follow_files(&mut self, changes: &mut Changes, run: &Run) {
        let own = self.shelves.by_message.range(run.id(0)..=run.id(run.count().saturating_sub(1)));
        for (message, id) in own.map(|(message, id)| (*message, *id)).collect::<Vec<_>>() {
            self.edit_file(changes, id, |file| {
                file.conversation = run.conversation;
                file.seq = run.first_seq + (message.number - run.first_number);
            });
        }
        for (body, offset) in run.bodies.iter().zip(0..) {
            // The owner of a room may have deleted a message before it comes back.
            let deleted = match body.kind {
                BodyKind::Deletion => body.refers_to,
                _ => body.is_deleted().then(|| run.id(offset)),
            };
            if let Some(message) = deleted {
                self.remove_file_of(changes, message, run.conversation);
            }
        }
    }

    /// The shelf that a user's deletion of their own message clears at once. Another cluster may
    /// delay or prevent the deletion of the text, but the file is this cluster's. Conversation 0
    /// stands for the message's own, which its author may no longer find.
    pub fn withdrawn_file(
        &self,
        user: UserId,
        to: Target,
        message: MessageId,
    ) -> Option<ConversationId> {
        if !self.supports(Feature::FullDeletions) {
            return None;
        }
        let shelf = self.file_of(message)?;
        let file = shelf.file.as_ref().filter(|file| file.user == user)?;
        let id = self.unplaced_in(message).unwrap_or(file.conversation);
        let is_meant = match to {
            Target::Conversation(named) => named == id || named == ConversationId::default(),
            Target::User(other) => self.direct(user, other) == Some(id),
        };
        let depends_on_others = self.is_copy(id)
            || self.remote_member(id).is_some()
            || !self.all_know(id, LinkFeatures::EDITS);
        (is_meant && depends_on_others).then_some(shelf.id)
    }

    /// Clears the [`Self::withdrawn_file`] of each deletion. Returns whether there was any.
    pub(crate) fn withdraw_files(
        &mut self,
        changes: &mut Changes,
        user: UserId,
        to: Target,
        bodies: &[Body],
    ) -> bool {
        let mut has_any = false;
        for body in bodies.iter().filter(|body| body.kind == BodyKind::Deletion) {
            if let Some(shelf) = body.refers_to.and_then(|id| self.withdrawn_file(user, to, id)) {
                self.edit_shelf(changes, shelf, Shelf::clear);
                has_any = true;
            }
        }
        has_any
    }

    /// Removes the file of a message, if that is in this conversation.
    fn remove_file_of(&mut self, changes: &mut Changes, message: MessageId, id: ConversationId) {
        let shelf = self.shelves.by_message.get(&message).and_then(|shelf| self.shelf(*shelf));
        let is_there = |shelf: &&Shelf| shelf.file.iter().any(|file| file.conversation == id);
        if let Some(shelf) = shelf.filter(is_there).map(|shelf| shelf.id) {
            self.edit_shelf(changes, shelf, Shelf::clear);
        }
    }

    fn edit_file(
        &mut self,
        changes: &mut Changes,
        id: ConversationId,
        edit: impl Fn(&mut StoredFile),
    ) {
        self.edit_shelf(changes, id, |shelf| shelf.file.iter_mut().for_each(|file| edit(file)));
    }
}
