//! Finds the files that the user wants to send, and hands them to the client.

use super::{disk, programs};
use crate::chat::model::files::Upload;
use crate::chat::model::{Attachment, ChatKey, Source};
use crate::chat::msg::{FileMsg, Msg};
use rustchat_client::{Client, NewFile, Recipient};
use tokio::task::spawn_blocking;

/// Stores files in the outbox, in order. After a failure, returns what is left of the upload.
pub(super) async fn write(
    client: &Client,
    chat: ChatKey,
    to: Recipient,
    mut upload: Upload,
) -> Option<Msg> {
    while let Some(source) = upload.attachment.files.first() {
        let file = match source {
            Source::Path(path) => NewFile::from_path(disk::expand(path)),
            Source::Memory { name, data } => NewFile::from_bytes(name, data.clone()),
        };
        let file = upload.reply_to.into_iter().fold(file, NewFile::reply_to);
        if let Err(why) = client.write_file(to.clone(), file.caption(&upload.caption)).await {
            return Some(Msg::File(FileMsg::NotStored { chat, upload, why: why.to_string() }));
        }
        upload.caption.clear();
        upload.attachment.files.remove(0);
        "the other files".clone_into(&mut upload.attachment.label);
    }
    None
}

pub(super) async fn complete(input: String, path: String) -> Msg {
    let paths = spawn_blocking(move || disk::completions(&path)).await.unwrap_or_default();
    Msg::File(FileMsg::Completions { input, paths })
}

pub(super) async fn examine(text: String) -> Option<Attachment> {
    spawn_blocking(move || disk::named_in(text)).await.ok()?
}

/// The files that a text names, or else the image in the clipboard.
pub(super) async fn attach(chat: ChatKey, text: String, image_name: String) -> Msg {
    let result = match examine(text).await {
        Some(attachment) => Ok(attachment),
        None => programs::copied_image().await.map(|png| Attachment::of(image_name, png.into())),
    };
    Msg::File(FileMsg::Attachment { chat, result })
}
