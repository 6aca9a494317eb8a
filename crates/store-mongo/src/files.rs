//! The documents of shelves, each with the file that it holds.

use super::fields::{FieldReader, date, int};
use mongodb::bson::{Document, doc};
use rustchat_chat::files::{FileInfo, Shelf, StoredFile, UploadId};
use rustchat_chat::ids::{ConversationId, DeviceId, MessageId, UserId};
use rustchat_store::StoreError;

pub(super) fn document(shelf: &Shelf) -> Document {
    doc! {
        "_id": shelf.id.to_string(),
        "last_seq": int(shelf.last_seq.0),
        "removed_upto": int(shelf.removed_upto.0),
        "file": shelf.file.as_deref().map(file),
    }
}

fn file(file: &StoredFile) -> Document {
    doc! {
        "name": &file.info.name,
        "size": int(file.info.size),
        "sha256": hex::encode(file.info.sha256),
        "width": int(file.info.width.into()),
        "height": int(file.info.height.into()),
        "user": file.user.to_string(),
        "device": file.device.to_string(),
        "upload": hex::encode(file.upload.0),
        "at": date(file.at_ms),
        "message": file.message.map(|id| id.to_string()),
        "conversation": file.conversation.to_string(),
        "seq": int(file.seq.0),
    }
}

pub(super) fn read(read: &FieldReader<'_>) -> Result<Shelf, StoreError> {
    let file = |document| read_file(&FieldReader { collection: read.collection, document });
    let file = read.document.get_document("file").ok().map(file).transpose();
    Ok(Shelf {
        id: read.id("_id", ConversationId::parse)?,
        last_seq: read.seq("last_seq")?,
        removed_upto: read.seq("removed_upto")?,
        file: file.map_err(|_| read.bad("file"))?.map(Box::new),
    })
}

fn read_file(read: &FieldReader<'_>) -> Result<StoredFile, StoreError> {
    let mut info = FileInfo::default();
    read.text("name")?.clone_into(&mut info.name);
    info.size = read.number("size")?;
    info.sha256 = read.hex("sha256")?;
    info.width = read.small("width")?;
    info.height = read.small("height")?;
    let has_message = read.document.get_str("message").is_ok();
    Ok(StoredFile {
        user: read.id("user", UserId::parse)?,
        device: read.id("device", DeviceId::parse)?,
        upload: UploadId(read.id("upload", |text| hex::FromHex::from_hex(text).ok())?),
        info,
        at_ms: read.date("at")?,
        message: has_message.then(|| read.id("message", MessageId::parse)).transpose()?,
        conversation: read.id("conversation", ConversationId::parse)?,
        seq: read.seq("seq")?,
    })
}
