//! Follows files from Enter until they are in the outbox.

use super::{Outcome, intent, rooms};
use crate::chat::effect::{Effect, FileEffect};
use crate::chat::model::conversation::tray::{AttachedFiles, Upload};
use crate::chat::model::{Answered, Chat, Model, Scroll};
use crate::chat::msg::UploadStep;
use crate::chat::text::long;
use rustchat_chat::limits;

/// Files that fail within this time after Enter return to an empty input, in milliseconds. Later
/// they would join a message that they were not meant for.
const RETURN_MS: u64 = 3_000;

/// Sends files to the open conversation.
pub(super) fn send(model: &mut Model, mut upload: Upload, effects: &mut Vec<Effect>) -> Outcome {
    upload.id = model.transfers.next_upload_id();
    upload.entered_ms = model.now_ms;
    let chat = model.chats.current_mut().ok_or("No conversation is open. /msg NAME starts one")?;
    if let Some(why) = rooms::why_closed(chat) {
        return Err(why);
    }
    if !long::fits(&upload.caption) {
        let most = long::size(limits::BODY_BYTES);
        return Err(format!("Too long: a caption must fit into one message of {most}"));
    }
    let to = chat.recipient().ok_or("This conversation is gone")?;
    chat.viewport.scroll = Scroll::Bottom;
    (upload.answers, upload.is_unquoted) = Answered::fields(intent::take_answered(chat));
    chat.draft.tray.uploads.push(upload.clone());
    effects.push(Effect::File(FileEffect::Upload { to, upload }));
    Ok(())
}

/// Reads the failed files of the open conversation again. Returns false if there are none.
pub(super) fn retry(model: &mut Model, effects: &mut Vec<Effect>) -> bool {
    let mut has_failed = false;
    let Some(chat) = model.chats.current_mut() else { return false };
    let Some(to) = chat.recipient() else { return false };
    for upload in chat.draft.tray.uploads.iter_mut().filter(|upload| upload.failure.is_some()) {
        has_failed = true;
        upload.id = model.transfers.next_upload_id();
        upload.failure = None;
        effects.push(Effect::File(FileEffect::Upload { to: to.clone(), upload: upload.clone() }));
    }
    has_failed
}

/// Removes the last entry of the open conversation's tray, or all. Returns false if it is empty.
pub(super) fn discard(model: &mut Model, all: bool, effects: &mut Vec<Effect>) -> bool {
    let Some(chat) = model.chats.current_mut() else { return false };
    let mut names = Vec::new();
    while all || names.is_empty() {
        if let Some(upload) = chat.draft.tray.uploads.pop() {
            effects.push(Effect::File(FileEffect::Discard(upload.id)));
            names.push(upload.names());
        } else if let Some(attachment) = chat.draft.tray.attached.pop() {
            names.extend(attachment.files.iter().map(|file| file.name().to_owned()));
        } else {
            break;
        }
    }
    if !names.is_empty() {
        model.show_info(format!("Discarded {}", names.join(", ")));
    }
    !names.is_empty()
}

pub(super) fn on_step(model: &mut Model, id: u64, step: UploadStep) {
    model.mark_unsaved();
    if let UploadStep::Stored(Some(warning)) = &step {
        model.show_info(warning.clone());
    }
    let open = model.chats.open_key();
    let found = model.chats.iter_mut().find_map(|chat| {
        let at = chat.draft.tray.uploads.iter().position(|upload| upload.id == id)?;
        Some((chat, at))
    });
    let Some((chat, at)) = found else { return };
    let is_free = Some(chat.key) == open
        && chat.draft.editor.is_empty()
        && chat.draft.intent.is_none()
        && chat.draft.tray.attached.is_empty();
    let mut upload = chat.draft.tray.uploads.remove(at);
    let is_recent = model.now_ms.saturating_sub(upload.entered_ms) < RETURN_MS;
    match step {
        UploadStep::Found { files, caption } => {
            upload.files = files;
            upload.caption = caption;
        }
        UploadStep::Stored(_) if upload.files.len() <= 1 => return,
        UploadStep::Stored(_) => {
            upload.files.remove(0);
            upload.caption.clear();
            upload.command = None;
        }
        UploadStep::Unclear(attachments) if is_free => {
            attach_again(chat, attachments, Answered::parse(&upload.answers, upload.is_unquoted));
            return model
                .show_error("Not sent yet: check the files and the caption. Enter sends them");
        }
        UploadStep::Unclear(_) => {
            upload.failure = Some("the files need your check, in an empty input".to_owned());
        }
        UploadStep::Failed(why) if is_free && is_recent => {
            give_back(chat, upload, model.terminal.is_plain);
            return model.show_error(format!("Not sent: {why}"));
        }
        UploadStep::Failed(why) => upload.failure = Some(why),
    }
    let error = upload.failure.as_ref().map(|why| format!("Not sent to {}: {why}", chat.title));
    chat.draft.tray.uploads.insert(at, upload);
    if let Some(error) = error {
        model.show_error(error);
    }
}

fn give_back(chat: &mut Chat, upload: Upload, is_plain: bool) {
    let answered = Answered::parse(&upload.answers, upload.is_unquoted);
    let Upload { files, caption, command, .. } = upload;
    let Some(text) = command else {
        let attachment = AttachedFiles { files, caption, replaced: String::new() };
        return attach_again(chat, vec![attachment], answered);
    };
    attach_again(chat, Vec::new(), answered);
    // In line mode an empty line would run it again.
    if !is_plain {
        chat.draft.editor.set(&format!("/upload {text}"));
    }
}

fn attach_again(chat: &mut Chat, mut attachments: Vec<AttachedFiles>, answered: Option<Answered>) {
    chat.draft.editor.set_pasted(attachments.last().map_or("", |last| &last.caption));
    attachments.retain(|attachment| !attachment.files.is_empty());
    chat.draft.tray.attached = attachments;
    chat.draft.restore_reply(answered);
}
