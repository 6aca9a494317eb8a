//! Converts between rows and documents, which people can read and query. Start at `layout`; the
//! files that are named after a collection list its fields.

mod cluster;
mod conversations;
mod devices;
pub(crate) mod exports;
mod factors;
mod files;
mod forms;
mod layout;
mod links;
pub(crate) mod messages;
mod metadata;
mod node;
mod push;
mod reader;
pub(crate) mod rooms;
pub(crate) mod shards;
mod space;
#[cfg(test)]
mod tests;
mod users;
mod values;

pub(crate) use layout::to_document;
pub(crate) use reader::FieldReader;

use crate::directory::Directory;
use crate::fields::{self, int};
use layout::Layout;
use mongodb::bson::Document;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows::Write;
use rustchat_store::StoreError;

/// The collection and the document of a small-state row; `None` for history. `entry` is the log
/// index that changed it last.
pub(super) fn document(
    write: &Write,
    entry: LogIndex,
    names: &Directory,
) -> Option<(&'static str, Document)> {
    let (collection, mut document) = match write {
        Write::Meta(meta) => (fields::CLUSTER, to_document(meta)),
        Write::User(user) => (fields::USERS, to_document(user)),
        Write::Device(device) => (fields::DEVICES, device.write(names)),
        Write::Conversation(direct) => (fields::CONVERSATIONS, direct.write(names)),
        Write::Mark(mark) => (fields::CURSORS, mark.write(names)),
        Write::Sent(sent) => (fields::SENDS, to_document(sent)),
        Write::Link(link) => (fields::LINKS, links::document_of(link)),
        Write::Room(room) => (fields::ROOMS, to_document(room)),
        Write::RoomMember(member) => (fields::MEMBERS, member.write(names)),
        Write::Shards(map) => (fields::SHARDS, to_document(map)),
        Write::Shelf(shelf) => (fields::FILES, to_document(shelf)),
        Write::Teams(teams) => (fields::TEAMS, to_document(teams)),
        Write::History { .. } | Write::SentIndex(_) | Write::Exports { .. } => return None,
    };
    document.insert("entry", int(entry.0));
    Some((collection, document))
}

/// Converts a document of the small state to its row.
///
/// # Errors
/// `Corrupt` if a field is missing or invalid.
pub(super) fn write_of(collection: &str, document: &Document) -> Result<Write, StoreError> {
    let read = FieldReader { collection, document };
    if collection == fields::CONVERSATIONS && read.get::<String>("kind")? != conversations::DIRECT {
        return Err(read.bad("kind"));
    }
    read.check(match collection {
        fields::CLUSTER => Layout::read(document).map(Write::Meta),
        fields::USERS => Layout::read(document).map(Write::User),
        fields::DEVICES => Layout::read(document).map(Write::Device),
        fields::CONVERSATIONS => Layout::read(document).map(Write::Conversation),
        fields::CURSORS => Layout::read(document).map(Write::Mark),
        fields::LINKS => Layout::read(document).map(Write::Link),
        fields::ROOMS => Layout::read(document).map(Write::Room),
        fields::MEMBERS => Layout::read(document).map(Write::RoomMember),
        fields::SHARDS => Layout::read(document).map(Write::Shards),
        fields::FILES => Layout::read(document).map(Write::Shelf),
        fields::TEAMS => Layout::read(document).map(Write::Teams),
        _ => Layout::read(document).map(Write::Sent),
    })
}
