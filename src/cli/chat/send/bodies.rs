//! Turns the input into texts, replies, edits, deletions or reactions.

use crate::cli::chat::args::ChatArgs;
use crate::cli::chat::lines::Piece;
use rustchat_chat::files::FileInfo;
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;
use rustchat_cli_core::outcome::Failure;
use rustchat_client_core::{Client, ClientError};
use rustchat_tui::chat::emoji;
use std::time::Duration;
use tokio::time::timeout;

/// After this time, an edit is sent without knowing whether its message has a file.
const FILE_INFO_TIMEOUT: Duration = Duration::from_secs(2);

/// Whether the command edits, deletes or reacts to a message instead of sending new ones.
pub(super) const fn is_change(args: &ChatArgs) -> bool {
    args.edit.is_some() || args.delete.is_some() || args.react.is_some()
}

/// Converts the input into message bodies. Fails if an edit or a reaction needs more than one
/// message, or if a reaction names an unknown emoji.
pub(super) fn bodies(args: &ChatArgs, pieces: &[Piece]) -> Result<Vec<Body>, Failure> {
    if is_change(args) && pieces.iter().any(|piece| piece.continues) {
        return Err(ClientError::Refused(Refusal::BodySize).into());
    }
    let body = |piece: &Piece| -> Result<Body, Failure> {
        let text = piece.text.clone();
        Ok(match (args.reply_to, args.edit, args.delete, args.react) {
            (Some(id), ..) => Body::reply(text, id).with_must_page(args.urgent),
            (_, Some(id), ..) => Body::edit(text, id),
            (_, _, Some(id), _) => Body::deletion(id),
            (.., Some(id)) => {
                let unknown = |_| Failure::usage(format!("no emoji is called {:?}", text.trim()));
                Body::reaction(emoji::reaction(text.trim()).map_err(unknown)?, id)
            }
            _ => Body::text(text).with_must_page(args.urgent),
        })
    };
    pieces.iter().map(body).collect()
}

pub(super) async fn file_of(client: &Client, message: MessageId) -> Option<FileInfo> {
    timeout(FILE_INFO_TIMEOUT, client.file_info(message)).await.ok()?.ok()?
}

/// Repeats the file's line in an edit, for readers that show the edit as it is, such as IRC clients.
pub(super) fn name_file(edit: &mut Body, file: &FileInfo) {
    let text = file.text_with(&String::from_utf8_lossy(edit.data()));
    if text.len() <= limits::BODY_BYTES {
        *edit = edit.with_data(text);
    }
}
