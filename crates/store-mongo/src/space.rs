//! The field `space` of documents: limits and counts of retention and quotas.

use super::fields::{FieldReader, date, int};
use mongodb::bson::{Document, doc};
use rustchat_chat::files::FileLimits;
use rustchat_chat::ids::ConversationId;
use rustchat_chat::rows::Write;
use rustchat_chat::space::{
    ClusterSpace, DeviceSpace, HistorySpace, LastRemoved, Retention, UserSpace,
};
use rustchat_store::StoreError;

const FIELD: &str = "space";

/// Adds the field to the document of a row, unless all its values are zero.
pub(super) fn put(document: &mut Document, write: &Write) {
    let space = match write {
        Write::Meta(meta) => unless_default(meta.space, cluster),
        Write::User(user) => unless_default(user.space, |s| doc! { "quota": int(s.quota) }),
        Write::Conversation(direct) => unless_default(direct.space, history),
        Write::Room(room) => unless_default(room.space, history),
        Write::Sent(sent) => unless_default(sent.space, device),
        _ => None,
    };
    if let Some(space) = space {
        document.insert(FIELD, space);
    }
}

fn unless_default<T: Default + PartialEq>(space: T, to: fn(T) -> Document) -> Option<Document> {
    (space != T::default()).then(|| to(space))
}

fn cluster(space: ClusterSpace) -> Document {
    doc! {
        "max_age_s": int(space.retention.max_age_s),
        "max_bytes": int(space.retention.max_bytes),
        "quota": int(space.quota),
        "file_bytes": int(space.files.file_bytes),
        "files_total_bytes": int(space.files.total_bytes),
        "files_max_age_s": int(space.files.max_age_s),
        "bytes": int(space.bytes),
        "removed": int(space.removed),
        "settings": int(space.settings),
        "version": int(space.version),
        "deletions": int(space.deletions),
        "partial": space.is_partial,
    }
}

fn history(space: HistorySpace) -> Document {
    doc! {
        "max_age_s": int(space.retention.max_age_s),
        "max_bytes": int(space.retention.max_bytes),
        "bytes": int(space.bytes),
        "removed_upto": int(space.removed_upto.0),
        "removed_notes": int(space.removed_notes),
    }
}

fn device(space: DeviceSpace) -> Document {
    let last = space.last_removed;
    doc! {
        "bytes": int(space.bytes),
        "removed_number": int(last.number),
        "removed_conversation": last.conversation.to_string(),
        "removed_seq": int(last.seq.0),
        "removed_at": date(last.at_ms),
    }
}

fn or_default<T: Default>(
    read: &FieldReader<'_>,
    from: impl FnOnce(&FieldReader<'_>) -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    if !read.has(FIELD) {
        return Ok(T::default());
    }
    let document = read.document.get_document(FIELD).map_err(|_| read.bad(FIELD))?;
    from(&FieldReader { collection: read.collection, document }).map_err(|_| read.bad(FIELD))
}

fn read_retention(read: &FieldReader<'_>) -> Result<Retention, StoreError> {
    Ok(Retention { max_age_s: read.number("max_age_s")?, max_bytes: read.number("max_bytes")? })
}

fn read_file_limits(read: &FieldReader<'_>) -> Result<FileLimits, StoreError> {
    // Version 0.2.0 did not write them.
    if !read.has("file_bytes") {
        return Ok(FileLimits::default());
    }
    Ok(FileLimits {
        file_bytes: read.number("file_bytes")?,
        total_bytes: read.number("files_total_bytes")?,
        max_age_s: read.number("files_max_age_s")?,
    })
}

pub(super) fn read_cluster(read: &FieldReader<'_>) -> Result<ClusterSpace, StoreError> {
    or_default(read, |read| {
        Ok(ClusterSpace {
            retention: read_retention(read)?,
            quota: read.number("quota")?,
            files: read_file_limits(read)?,
            bytes: read.number("bytes")?,
            removed: read.number("removed")?,
            settings: read.number("settings")?,
            version: read.number("version")?,
            deletions: read.number("deletions")?,
            is_partial: read.flag("partial")?,
        })
    })
}

pub(super) fn read_history(read: &FieldReader<'_>) -> Result<HistorySpace, StoreError> {
    or_default(read, |read| {
        Ok(HistorySpace {
            retention: read_retention(read)?,
            bytes: read.number("bytes")?,
            removed_upto: read.seq("removed_upto")?,
            removed_notes: read.number("removed_notes")?,
        })
    })
}

pub(super) fn read_user(read: &FieldReader<'_>) -> Result<UserSpace, StoreError> {
    or_default(read, |read| Ok(UserSpace { quota: read.number("quota")? }))
}

pub(super) fn read_device(read: &FieldReader<'_>) -> Result<DeviceSpace, StoreError> {
    or_default(read, |read| {
        let last_removed = LastRemoved {
            number: read.number("removed_number")?,
            conversation: read.id("removed_conversation", ConversationId::parse)?,
            seq: read.seq("removed_seq")?,
            at_ms: read.date("removed_at")?,
        };
        Ok(DeviceSpace { bytes: read.number("bytes")?, last_removed })
    })
}
