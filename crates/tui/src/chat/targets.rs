//! The message that a command such as `/react` acts on. It is fixed when the command is begun, and
//! shown while the command is typed, so that a message that arrives meanwhile is never hit.

use super::model::{Chat, Model};
use super::selection::At;
use super::{commands, intent, text_commands};
use crate::editor::is_command;

/// Time to begin a line, and to type each of its characters, for a slow typist.
const LINE_MS: u64 = 2_000;
const CHARACTER_MS: u64 = 500;

/// The message that a command acts on if it has no number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Usual {
    Last,
    /// The last message of somebody else, or else of the user.
    OfOthers,
    Own,
    /// The last own message that is committed.
    OwnCommitted,
}

impl Chat {
    /// Whether the message was there when the command was begun, possibly as an unsent one.
    pub(super) fn may_be_target(&self, seq: u64) -> bool {
        self.targets_upto.is_none_or(|upto| seq <= upto) || self.written.contains_key(&seq)
    }

    /// The messages, or else the topics, that a command counts; the newest first.
    fn targets(&self, topics: bool) -> impl Iterator<Item = At> {
        self.selectable().filter(move |at| match at {
            At::Committed(seq) => {
                let is_topic = self.messages.get(seq).is_some_and(|message| message.is_note());
                is_topic == topics && self.may_be_target(*seq)
            }
            At::Unsent(id) => !topics && self.pending.get(id).is_some_and(|own| !own.is_change),
        })
    }
}

/// Fixes the targets when the input has become a command, and releases them afterwards.
pub(super) fn fix(model: &mut Model) {
    let Some(chat) = model.current_mut() else { return };
    if !chat.editor.is_command() {
        chat.targets_upto = None;
    } else if chat.targets_upto.is_none() {
        chat.targets_upto = Some(last_shown(chat));
        // An earlier error would cover the target.
        model.flash = model.flash.take().filter(|_| model.is_plain);
    }
}

fn last_shown(chat: &Chat) -> u64 {
    chat.messages.keys().next_back().copied().unwrap_or(chat.last_seq)
}

/// Splits `[N] [TEXT]` into the N-th last message and the text.
pub(super) fn find<'a>(
    model: &Model,
    rest: &'a str,
    usual: Usual,
) -> Result<(At, &'a str), String> {
    let chat = model.current().ok_or("No conversation is open")?;
    let (word, after) = commands::words(rest);
    if usual == Usual::OwnCommitted && word == "topic" {
        let at = chat.targets(true).nth(text_commands::number(after)? - 1);
        return Ok((at.ok_or("There is no such topic among the loaded messages")?, ""));
    }
    // `+1` is a reaction.
    let number: Option<usize> = word.parse().ok().filter(|_| !word.starts_with('+'));
    let mut all = chat.targets(false);
    let is_own = |at: &At| chat.is_by(model.me, *at);
    let at = match (number, usual) {
        (Some(number), _) => number.checked_sub(1).and_then(|before| all.nth(before)),
        (None, Usual::Last) => all.next(),
        (None, Usual::OfOthers) => {
            all.find(|at| !is_own(at)).or_else(|| chat.targets(false).next())
        }
        (None, Usual::Own) => all.find(is_own),
        (None, Usual::OwnCommitted) => all.find(|at| matches!(at, At::Committed(_)) && is_own(at)),
    };
    let text = if number.is_some() { after } else { rest };
    Ok((at.ok_or("There is no such message here")?, text))
}

/// What a typed command would do, such as `Reacts to bob: shall I restart?`. `None` if it has no
/// target.
#[must_use]
pub(super) fn describe(model: &Model, typed: &str) -> Option<String> {
    let (name, rest) = commands::words(typed.strip_prefix('/').filter(|_| is_command(typed))?);
    let (verb, usual) = match name.to_ascii_lowercase().as_str() {
        "reply" => ("Answers", Usual::OfOthers),
        "react" => ("Reacts to", Usual::OfOthers),
        "edit" => ("Edits", Usual::Own),
        "delete" => ("Deletes", Usual::OwnCommitted),
        "copy" => ("Copies", Usual::Last),
        "inspect" => ("Inspects", Usual::Last),
        "url" => return Some(format!("Copies {}", text_commands::link(model, rest).ok()?)),
        "open" => return Some(format!("Opens {}", text_commands::link(model, rest).ok()?)),
        _ => return None,
    };
    let chat = model.current()?;
    let quoted = match find(model, rest, usual).ok()?.0 {
        At::Committed(seq) => chat.quoted((model.me, &model.name), chat.messages.get(&seq)?.id),
        at @ At::Unsent(_) => format!("{}: {}", model.name, chat.text_at(at)?.lines().next()?),
    };
    Some(format!("{verb} {}", intent::fitted(model, &quoted, verb)))
}

/// Plain mode gets a line only when it is complete. So if a message arrived while a command that
/// others would notice may have been typed, this asks before the command runs. `previous_ms` is the
/// time of the line before.
pub(super) fn confirm_line(model: &mut Model, previous_ms: u64) -> Result<(), String> {
    let typed = model.editor().as_typed();
    let (name, rest) = commands::words(&typed);
    let acts_at_once = match name.to_ascii_lowercase().as_str() {
        "/open" => true,
        "/reply" | "/react" => {
            find(model, rest, Usual::OfOthers).is_ok_and(|(_, text)| !text.is_empty())
        }
        _ => false,
    };
    let typing_ms = LINE_MS + CHARACTER_MS * typed.chars().count() as u64;
    let begun_ms = previous_ms.max(model.now_ms.saturating_sub(typing_ms));
    let is_in_doubt =
        |chat: &Chat| chat.arrived_ms > begun_ms && chat.targets(false).nth(1).is_some();
    if !acts_at_once || !model.current().is_some_and(is_in_doubt) {
        return Ok(());
    }
    let Some(action) = describe(model, &typed) else { return Ok(()) };
    Err(format!("A message has just arrived. {action}"))
}
