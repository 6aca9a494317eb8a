//! Files, in commands and in rows.

use crate::convert::conversion;
use crate::convert::with::{known, required};
use crate::pb;
use rustchat_chat::command::Target;
use rustchat_chat::files::{FileCommand, FileLimits, Shelf, StoredFile, Upload};

conversion!(struct FileCommand = pb::ChangeFiles (change: known("change of files")));
conversion!(enum FileCommand = pb::change_files::Change {
    Begin(upload: _) = Begin,
    Chunk { by: required("speaker"), upload: _, offset, data } = Chunk(pb::FileChunk),
    Cancel { by: required("speaker"), upload: _ } = Cancel(pb::EndUpload),
    Expire(shelves: _) = Expire(pb::ExpireFiles),
});
conversion!(struct Upload = pb::BeginUpload {
    by: required("speaker"),
    id: _,
    to: required("target"),
    info: required("file"),
});
conversion!(enum Target = pb::begin_upload::To {
    Conversation(id: _) = Conversation,
    User(id: _) = User,
});

conversion!(struct FileLimits = pb::FileLimits { file_bytes, total_bytes, max_age_s });
conversion!(struct Shelf = pb::ShelfRow { id: _, last_seq: _, removed_upto: _, file: _ });
conversion!(struct StoredFile = pb::StoredFile {
    user: _,
    device: _,
    upload: _,
    info: required("file"),
    at_ms,
    message: _,
    conversation: _,
    seq: _,
});
