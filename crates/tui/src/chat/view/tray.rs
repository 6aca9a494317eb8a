//! The rows above the input with the files that are attached, being read, or have failed.

use super::files::short_name;
use crate::cells;
use crate::chat::model::Model;
use crate::chat::model::conversation::tray::{LocalFile, Upload};
use crate::chat::model::overlay::Layer;
use crate::theme::Role;
use rustchat_chat::text::units::size_in_words;

/// At most `height` rows of `width` cells.
pub(super) fn rows(model: &Model, width: usize, height: usize) -> Vec<(String, Role)> {
    let Some(chat) = model.chats.current() else { return Vec::new() };
    if model.overlays.has(Layer::Search) {
        return Vec::new();
    }
    let mut rows = Vec::new();
    for file in chat.draft.attached() {
        rows.push((attached(&file, width), Role::Link));
    }
    for it in &chat.draft.tray.uploads {
        let role = if it.failure.is_some() { Role::Error } else { Role::Queued };
        rows.push((upload(it, width), role));
    }
    if rows.len() > height && height > 1 {
        rows[height - 1] = (format!("and {} more", rows.len() + 1 - height), Role::Text);
    }
    rows.truncate(height);
    rows
}

pub(crate) fn attached(file: &LocalFile, width: usize) -> String {
    let name = short_name(file.name(), width * 2 / 5);
    let size = size_in_words(file.size());
    cells::clip(&format!("Attached {name} ({size}) from {}", file.origin()), width)
}

pub(crate) fn upload(upload: &Upload, width: usize) -> String {
    let names = upload.names();
    let (state, next) = match &upload.failure {
        None if upload.caption.is_empty() => (format!("Reading {names}"), ". /discard cancels"),
        None => (
            format!("Reading {names} for \"{}\"", upload.caption.replace('\n', " ")),
            ". /discard cancels",
        ),
        Some(why) => (format!("{names} not sent: {why}"), ". /retry or /discard"),
    };
    cells::clip(&state, width.saturating_sub(next.len())) + next
}
