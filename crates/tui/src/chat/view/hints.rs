//! Describes messages and what a key or command would do to them, for the line below the timeline.

use super::files::short_name;
use super::layout::RULE_MARGIN;
use crate::cells;
use crate::chat::model::commands::{self, Call};
use crate::chat::model::conversation::tray;
use crate::chat::model::targets::{self, Openable, Usual};
use crate::chat::model::transfers::NamedFile;
use crate::chat::model::urgent::UrgentMessage;
use crate::chat::model::{At, Chat, IntentKind, MessageState, Model, ThreadState};
use rustchat_chat::ids::UserId;

/// Maximum width of the quoted message in the line above the input, in cells.
const QUOTE: usize = 40;

/// Reactions whose people are named, and the people that are named for each.
const NAMED: (usize, usize) = (20, 50);

/// Clips a quoted message, so that it fits into the line above the input beside the text `rest`.
pub(crate) fn fitted(model: &Model, quoted: &str, rest: &str) -> String {
    let left = usize::from(model.terminal.size.0).saturating_sub(cells::width(rest) + RULE_MARGIN);
    cells::clip(quoted, if model.terminal.is_plain { QUOTE } else { left.clamp(QUOTE / 2, QUOTE) })
}

/// Describes the reply, edit or reaction in progress.
pub(crate) fn intent_summary(model: &Model) -> Option<String> {
    let chat = model.chats.current()?;
    let intent = chat.draft.intent.as_ref()?;
    let what = match intent.kind {
        IntentKind::Reply => "Answering",
        IntentKind::Thread => "In the thread of",
        IntentKind::Edit => "Editing",
        IntentKind::React => "Reacting to",
    };
    let quoted = cells::clip(&model.quoted(chat, intent.message), QUOTE);
    let back = if model.terminal.is_plain { ", an empty line" } else { " · Esc" };
    Some(format!("{what} {quoted}{back} cancels"))
}

/// Says what Enter does with the attachment.
pub(super) fn attachment_summary(model: &Model) -> Option<String> {
    let files = Some(model.chats.current()?.draft.attached()).filter(|files| !files.is_empty())?;
    let label = &tray::label(&files);
    let rest = " with your text · Esc cancels";
    Some(format!("Enter sends {}{rest}", fitted(model, label, &format!("Enter sends {rest}"))))
}

/// The selected message in words, for the line below the messages.
pub(super) fn selection_summary(model: &Model) -> Option<String> {
    let chat = model.chats.current()?;
    let selection = chat.selected()?;
    let at = selection.at;
    let (who, at_ms) = match at {
        At::Committed(seq) => {
            let message = chat.messages.get(&seq)?;
            (model.author(chat, message), message.at_ms)
        }
        At::Unsent(id) => (model.name.clone(), chat.own.pending.get(&id)?.at_ms),
    };
    let time = model.settings.clock.text(&model.local(at_ms));
    let state = message_state(model, chat, at);
    let shortcuts: &[_] = match at {
        At::Unsent(_) => &[('e', "edits"), ('x', "discards")],
        At::Committed(_) if model.has_file(at) => &[('o', "shows"), ('s', "saves")],
        At::Committed(_) => &[('t', "thread"), ('r', "quotes")],
    };
    let keys = if selection.has_focus { action_keys(model, shortcuts) } else { Vec::new() };
    let keys: String = keys.iter().flat_map(|key| [" · ", key]).collect();
    Some(format!("{who} {}: {state}{keys}", time.trim_start()))
}

/// Names the key of the action menu, and then those of these shortcuts that the user has not
/// rebound.
pub(super) fn action_keys(model: &Model, shortcuts: &[(char, &str)]) -> Vec<String> {
    let keymap = &model.settings.keymap;
    let menu = keymap.menu_key().map(|key| format!("{key} menu"));
    let name = |(c, verb): &(char, &str)| Some(format!("{} {verb}", keymap.shortcut_name(*c)?));
    menu.into_iter().chain(shortcuts.iter().filter_map(name)).collect()
}

/// Who has reacted to the selected message, such as `[👍] bob, you · [👀] carol`.
pub(crate) fn reactions(chat: &Chat, me: Option<UserId>) -> Option<String> {
    let At::Committed(seq) = chat.selected()?.at else { return None };
    let all = chat.reactions(chat.messages.get(&seq)?);
    let name = |user: &UserId| {
        if Some(*user) == me { "you".to_owned() } else { chat.roster.name_of(*user) }
    };
    let each = all.iter().take(NAMED.0).map(|reaction| {
        let mut names: Vec<_> = reaction.by.keys().take(NAMED.1).map(name).collect();
        let more = reaction.by.len() - names.len();
        names.extend((more > 0).then(|| format!("{more} more")));
        format!("[{}] {}", reaction.label(), names.join(", "))
    });
    Some(each.collect::<Vec<_>>().join(" · ")).filter(|text| !text.is_empty())
}

/// Asks what to do with the messages that were queued for too long; `None` if there are none.
pub(crate) fn overdue_question(model: &Model) -> Option<String> {
    let overdue = |chat: &Chat| chat.own.pending.values().filter(|it| it.is_overdue).count();
    let chats = model.chats.iter().filter(|chat| overdue(chat) > 0);
    let titles = chats.map(|chat| chat.title.as_str()).collect::<Vec<_>>().join(", ");
    let (messages, were, them) = match model.chats.iter().map(overdue).sum() {
        0 => return None,
        1 => ("A message".to_owned(), "was", "it"),
        count => (format!("{count} messages"), "were", "them"),
    };
    let mut pending = model.chats.iter().flat_map(|chat| chat.own.pending.values());
    let were =
        if pending.any(|it| it.is_overdue && it.is_undated) { "may have been" } else { were };
    Some(format!(
        "{messages} to {titles} {were} queued over a day ago. Still send {them}? \
         /queue lets you send, edit or discard {them}"
    ))
}

/// Announces an invitation to a room that is not open.
pub(crate) fn invitation_offer(chat: &Chat) -> Option<String> {
    Some(format!("{} to {}: /join {} accepts", chat.invitation_text()?, chat.title, chat.name()))
}

/// Says how to answer the invitation to the open room.
pub(super) fn invitation_summary(model: &Model) -> Option<String> {
    let chat = model.chats.current().filter(|chat| chat.is_readable())?;
    Some(format!("{} · Enter joins · /leave declines", chat.invitation_text()?))
}

/// Says that the user reads the open room without having joined it, and how to join.
pub(crate) fn preview_summary(model: &Model) -> Option<String> {
    let chat = model.chats.current()?;
    let is_stale = chat.preview?.is_stale || !model.ready();
    let stale = if is_stale { "May be out of date · " } else { "" };
    Some(match chat.is_archived() {
        true => format!("{stale}Read-only: this room is archived"),
        false => format!("{stale}Read-only: you have not joined · /join joins"),
    })
}

/// Says what Enter and Esc do in a thread.
pub(super) fn thread_summary(model: &Model) -> Option<String> {
    let chat = model.chats.current()?;
    let follow = match chat.viewport.thread.as_ref()?.is_following {
        Some(true) => " · /unfollow",
        Some(false) => " · /follow",
        None => "",
    };
    let state = missing_replies(chat).map(str::to_owned).or_else(|| preview_summary(model));
    let state = state.as_deref().unwrap_or("What you write goes into this thread");
    Some(format!("{state}{follow} · Esc goes back"))
}

/// A warning if the open thread may lack replies.
pub(crate) fn missing_replies(chat: &Chat) -> Option<&'static str> {
    match chat.viewport.thread.as_ref()?.state {
        ThreadState::Unasked => Some("No server answers: replies may be missing"),
        ThreadState::Incomplete => Some("Not all servers answered: replies may be missing"),
        ThreadState::Loading | ThreadState::Complete => None,
    }
}

/// Says when a delayed message was written, such as `written 14:02` or `written 30 days ago`.
pub(crate) fn written_text(model: &Model, written_ms: u64) -> String {
    const DAY_MS: u64 = 24 * 60 * 60 * 1000;
    let at = model.local(written_ms);
    let time = model.settings.clock.text(&at);
    let time = time.trim_start();
    match model.now_ms.saturating_sub(written_ms) / DAY_MS {
        days @ 2.. => format!("written {days} days ago"),
        _ if at.date() == model.local(model.now_ms).date() => format!("written {time}"),
        _ => format!("written {} {time}", at.strftime("%a")),
    }
}

/// The state of a message in words.
pub(crate) fn message_state(model: &Model, chat: &Chat, at: At) -> String {
    let seq = match at {
        At::Committed(seq) => seq,
        At::Unsent(id) => {
            let pending = chat.own.pending.get(&id);
            return match pending.map(|p| (&p.refused, p.accepted, p.sent)) {
                Some((Some(why), ..)) => format!("not sent: {why}"),
                Some((None, true, _)) => {
                    "saved by most servers, waits for the room's cluster".to_owned()
                }
                Some((None, false, true)) => "sent, not saved by most servers yet".to_owned(),
                _ => "waits on this machine".to_owned(),
            };
        }
    };
    let is_own = chat.messages.get(&seq).is_some_and(|message| Some(message.sender) == model.me);
    if !is_own {
        return if seq > chat.read.upto { "unread".to_owned() } else { "read".to_owned() };
    }
    let in_room = chat.room.as_ref().and_then(|_| chat.reach(model.me, seq)?.words());
    in_room.unwrap_or_else(|| {
        let words = match chat.state(model.me, seq) {
            MessageState::Read => "read",
            MessageState::Delivered => "delivered",
            _ => "saved by most servers",
        };
        words.to_owned()
    })
}

/// The effect of a typed command, such as `Reacts to bob: shall I restart?`. `None` if it has no
/// target.
pub(crate) fn command_summary(model: &Model, typed: &str) -> Option<String> {
    let with_file =
        |verb, file: NamedFile| Some(format!("{verb} {}", short_name(&file.name, QUOTE)));
    let with_urgent = |verb, urgent: UrgentMessage<'_>| {
        Some(format!("{verb} {}", fitted(model, &urgent.summary(), verb)))
    };
    let find = |number, usual| targets::find(model, number, usual);
    let (verb, at) = match commands::call(typed)? {
        Call::Reply { number, .. } => ("Answers", find(number, Usual::OfOthers)),
        Call::React { number, .. } => ("Reacts to", find(number, Usual::OfOthers)),
        Call::Edit { number } => ("Edits", find(number, Usual::Own)),
        Call::Delete { topic, number } => ("Deletes", targets::to_delete(model, topic, number)),
        Call::Copy { number } => ("Copies", find(number, Usual::Last)),
        Call::Link { number } => ("Copies a link to", find(number, Usual::Last)),
        Call::Inspect { number } => ("Inspects", find(number, Usual::Last)),
        Call::Pin { number } if model.chats.current()?.may_pin() => {
            ("Pins", find(number, Usual::Last))
        }
        Call::Thread { number, text: "" } => ("Shows the thread of", find(number, Usual::Last)),
        Call::Thread { number, .. } => ("Replies in the thread of", find(number, Usual::Last)),
        Call::Follow { number } => ("Follows the thread of", find(number, Usual::Last)),
        Call::Unfollow { number } => ("Unfollows the thread of", find(number, Usual::Last)),
        Call::Take => return with_urgent("Takes", model.to_take()?),
        Call::Ack { code: "" } => return with_urgent("Answers", model.to_acknowledge()?),
        Call::EndUrgent => return with_urgent("Calls off", model.cancellable().pop()?),
        Call::Url { number } => {
            return Some(format!("Copies {}", targets::link(model, number).ok()?));
        }
        Call::Save { number, .. } => return with_file("Saves", targets::file(model, number).ok()?),
        Call::View { number } => return with_file("Shows", targets::file(model, number).ok()?),
        Call::Open { file, number } => {
            return match targets::openable(model, file, number).ok()? {
                Openable::Link(link) => Some(format!("Opens {link}")),
                Openable::File(file) => with_file("Opens", file),
            };
        }
        _ => return None,
    };
    let chat = model.chats.current()?;
    let quoted = match at.ok()? {
        At::Committed(seq) => model.quoted(chat, chat.messages.get(&seq)?.id),
        at @ At::Unsent(_) => format!("{}: {}", model.name, chat.text_at(at)?.lines().next()?),
    };
    Some(format!("{verb} {}", fitted(model, &quoted, verb)))
}

/// The usage of a typed command, and what it does.
pub(super) fn command_usage(typed: &str) -> Option<String> {
    let (command, _) = commands::parse(typed)?;
    Some(format!("{} · {}", command.usage(), command.help))
}
