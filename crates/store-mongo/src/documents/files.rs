//! The documents of shelves, each with the file that it holds.

use super::forms::{Date, is_document, is_text};
use super::layout::document;
use super::values::value;
use rustchat_chat::files::{FileInfo, Shelf, StoredFile, UploadId};

document!(Shelf { id as "_id", last_seq, removed_upto, file [if is_document("file")] });

document!(StoredFile {
    ..info,
    user,
    device,
    upload,
    at_ms as "at": Date,
    message [if is_text("message")],
    conversation,
    seq,
});

document!(FileInfo { name, size, sha256, width, height });

value!(UploadId wraps [u8; 16]);
