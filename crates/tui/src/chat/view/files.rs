//! Files in words: their line in the timeline, and the progress of transfers.

use super::row::Label;
use crate::cells;
use crate::chat::model::transfers::Progress;
use crate::chat::model::{Chat, Model};
use crate::keymap::{Action, Keymap};
use crate::theme::Role;
use rustchat_chat::files::Attachment;
use rustchat_chat::ids::Seq;
use rustchat_chat::text::printable;

/// Cells of a progress bar.
const BAR: u64 = 20;
/// Cells of a name in the status line.
const STATUS_NAME: usize = 24;
/// The end of a long name stays in view up to this many bytes.
const EXTENSION: usize = 8;
/// Later messages whose files are counted for a hint. A frame must not read all of them.
const COUNTED: usize = 64;

/// The key or command that shows the file of this message.
pub(super) fn shown_by(chat: &Chat, seq: Seq, keymap: &Keymap) -> Option<String> {
    let mut later = chat.in_view(seq.next()..);
    let counted = later.by_ref().take(COUNTED);
    let files = counted.filter(|(_, message)| chat.file_of(message).is_some()).count();
    Some(match files {
        _ if later.next().is_some() => {
            format!("select it ({}), v", keymap.first_key(Action::Select)?)
        }
        0 => keymap.first_key(Action::View).unwrap_or("/view").to_owned(),
        _ => format!("/view {}", files + 1),
    })
}

/// The line of a file in `width` cells. It says how to see the file, as far as the name leaves room.
pub(super) fn line(file: &Attachment, shown_by: Option<&str>, width: usize) -> Vec<Label> {
    let size = format!("  {}", file.size);
    let free = width.saturating_sub(cells::width(&size) + 2);
    let name = short_name(&file.name, free);
    let hints = shown_by.map(|key| [format!(" · {key} shows it"), format!(" · {key}")]);
    let fits = |hint: &String| cells::width(&name) + cells::width(hint) <= free;
    let hint = hints.into_iter().flatten().find(fits);
    vec![
        Label::new("▸ ", Role::Dim),
        Label::new(name, Role::Link),
        Label::new(size + &hint.unwrap_or_default(), Role::Dim),
    ]
}

/// A printable name of at most `width` cells, which keeps its extension.
pub(super) fn short_name(name: &str, width: usize) -> String {
    let name = printable(name);
    let dot = name.rfind('.').filter(|dot| name.len() - dot <= EXTENSION.min(width / 2));
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    cells::clip(stem, width.saturating_sub(cells::width(extension))) + extension
}

pub(super) fn bar(progress: Progress) -> String {
    let cells = (0..BAR).map(|cell| if cell < progress.of(BAR) { '█' } else { '░' });
    format!("{} {}%", cells.collect::<String>(), progress.of(100))
}

/// Says what is being saved, and how far.
pub(super) fn downloads(model: &Model) -> Option<String> {
    let first = model.transfers.downloads().next()?;
    let name = short_name(&first.name, STATUS_NAME);
    let others = match model.transfers.downloads().count() - 1 {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    Some(format!("saving {name} {}%{others}", first.progress.of(100)))
}
