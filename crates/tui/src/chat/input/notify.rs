//! Notifies the user of new messages in conversations that are not in view: by the bell, the
//! terminal's title, or a desktop notification. Messages that arrive together, such as the backlog
//! at login, share one notification.

use crate::cells;
use crate::chat::effect::{DisplayChange, Effect, Notification};
use crate::chat::model::{Chat, Content, Model, Notified};
use crate::chat::settings::{NotifyMethod, When};
use rustchat_chat::ids::UserId;
use rustchat_chat::write::Notify;

/// Messages that arrive within this time share a notification, in milliseconds.
const GATHER_MS: u64 = 500;
/// Minimum time between two notifications, in milliseconds.
const PAUSE_MS: u64 = 3_000;
/// Longest title of a notification, in cells.
const LONGEST_TITLE: usize = 40;
/// Longest text of a notification, in cells.
const LONGEST_TEXT: usize = 160;
/// The terminal's title, after the counts.
const TITLE: &str = "rustchat";

/// Returns the notifications and title changes that are due.
pub(super) fn watch(model: &mut Model) -> Vec<Effect> {
    if model.is_composing {
        // The editor has the terminal. Notifications wait until it exits.
        return Vec::new();
    }
    let title = terminal_title(model);
    let mut changes = Vec::new();
    if title != model.notifier.terminal_title {
        model.notifier.terminal_title.clone_from(&title);
        changes.push(DisplayChange::Title(title));
    }
    changes.extend(due_notification(model).map(DisplayChange::Notify));
    changes.into_iter().map(Effect::Display).collect()
}

/// The counts and the program's name; empty if the user does not want them.
fn terminal_title(model: &Model) -> String {
    if !model.settings.notifications.via.contains(&NotifyMethod::Title) {
        return String::new();
    }
    let alerting = model.chats.iter().filter(|chat| chat.alerts() > 0);
    match (model.unread(), alerting.map(|chat| chat.mentions).sum::<u64>()) {
        (0, _) => TITLE.to_owned(),
        (unread, 0) => format!("({unread}) {TITLE}"),
        (unread, mentions) => format!("({unread} @{mentions}) {TITLE}"),
    }
}

fn due_notification(model: &mut Model) -> Option<Notification> {
    let now_ms = model.now_ms;
    let open = model.open;
    let is_plain = model.is_plain;
    let is_present = model.watched();
    let when = model.settings.notifications.when;
    let is_seen = |chat: &Chat| match when {
        // Only the messages of the open conversation are printed.
        _ if is_plain => open == Some(chat.key),
        When::Never => true,
        When::Unfocused => is_present,
        // While no conversation is open, the screen says what is unread.
        When::Elsewhere => is_present && open.is_none_or(|open| open == chat.key),
    };
    let mut is_due = false;
    for chat in &mut model.chats {
        if chat.needs_notification() && !is_seen(chat) {
            is_due = true;
        } else {
            chat.notified = Notified { alerts: chat.alerts(), last_seq: chat.last_seq };
        }
    }
    if !is_due {
        model.notifier.pending_since_ms = None;
        return None;
    }
    let since = *model.notifier.pending_since_ms.get_or_insert(now_ms);
    let is_early = now_ms.saturating_sub(since) < GATHER_MS;
    if is_early || now_ms.saturating_sub(model.notifier.last_ms) < PAUSE_MS {
        return None;
    }
    let notification = summary(model);
    model.chats.iter_mut().for_each(|chat| {
        chat.notified = Notified { alerts: chat.alerts(), last_seq: chat.last_seq }
    });
    model.notifier.pending_since_ms = None;
    model.notifier.last_ms = now_ms;
    Some(notification)
}

impl Chat {
    /// Whether there are messages that the user was not notified of. A count may also rise without
    /// a new message, for example when a room is no longer muted.
    fn needs_notification(&self) -> bool {
        self.alerts() > self.notified.alerts && self.last_seq > self.notified.last_seq
    }

    /// The newest message that matches the notification settings, in one line.
    fn newest(&self, me: Option<UserId>) -> Option<String> {
        let only_mentions =
            self.room.as_ref().is_some_and(|room| room.info.notify == Notify::Mentions);
        let mut all = self
            .messages
            .shown(..)
            .rev()
            .map(|(_, it)| it)
            .filter(|message| message.can_be_unread(me));
        let (from, text) = all.find_map(|message| match &message.content {
            Content::Text(_) if only_mentions => None,
            Content::Text(_) | Content::Mention(_) => {
                Some((message.sender, self.text_of(message)?))
            }
            Content::Note(_) | Content::Change(_) | Content::Deleted => None,
        })?;
        let text: Vec<&str> = text.split_whitespace().take(LONGEST_TEXT).collect();
        let from = self.room.as_ref().map(|_| format!("{}: ", self.name_of(from)));
        Some(from.unwrap_or_default() + &text.join(" "))
    }
}

/// Summarizes all messages that the user was not notified of.
fn summary(model: &Model) -> Notification {
    let fresh = model.chats.iter().filter(|chat| chat.needs_notification());
    let fresh: Vec<_> = fresh.map(|chat| (chat, chat.alerts() - chat.notified.alerts)).collect();
    let count = fresh.iter().map(|(_, count)| count).sum::<u64>();
    let messages =
        if count == 1 { "new message".to_owned() } else { format!("{count} new messages") };
    let (title, text) = match fresh.as_slice() {
        [(chat, _)] => {
            let newest =
                if model.settings.notifications.preview { chat.newest(model.me) } else { None };
            let text = match newest {
                Some(text) if count == 1 => text,
                Some(text) => format!("{messages}, the last: {text}"),
                None => messages,
            };
            (chat.title.as_str(), text)
        }
        all => {
            let each = all.iter().map(|(chat, count)| format!("{} {count}", chat.title));
            (TITLE, format!("{messages}: {}", each.collect::<Vec<_>>().join(", ")))
        }
    };
    let title = cells::clip(title, LONGEST_TITLE);
    let text = cells::clip(&text, LONGEST_TEXT);
    Notification { title, text, is_summary: fresh.len() > 1 }
}
