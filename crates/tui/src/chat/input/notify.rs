//! Notifies the user of new messages in conversations that are not in view: by the bell, the
//! terminal's title, or a desktop notification. Messages that arrive together, such as the backlog
//! at login, share one notification.

use crate::cells;
use crate::chat::effect::{DisplayChange, Effect, Notification, NotificationKind};
use crate::chat::model::activity::RungRound;
use crate::chat::model::urgent::UrgentMessage;
use crate::chat::model::{Chat, Model};
use crate::chat::settings::{NotifyMethod, When};
use crate::chat::text::long::one_line;
use crate::chat::view::urgent::word;
use rustchat_chat::ids::UserId;
use rustchat_chat::rows::Notify;

/// If the terminal reports no focus, a direct message is silent this long after a key, in
/// milliseconds.
const TALKING_MS: u64 = 10_000;
/// Longest title of a notification, in cells.
const LONGEST_TITLE: usize = 40;
/// Longest text of a notification, in cells.
const LONGEST_TEXT: usize = 160;
/// The terminal's title, after the counts.
const TITLE: &str = "rustchat";

/// Returns the notifications and title changes that are due.
pub(super) fn watch(model: &mut Model) -> Vec<Effect> {
    let rounds: Vec<_> = model.awaiting().iter().map(UrgentMessage::round).collect();
    let round = model.notifier.next_round(&rounds);
    if round.is_some() {
        // The round's notification stands for the mentions that come with it.
        let paging =
            model.awaiting().into_iter().filter(|it| !model.notifier.rung.contains(&it.round()));
        let paging: Vec<_> = paging.map(|it| it.chat.key).collect();
        model.chats.iter_mut().filter(|it| paging.contains(&it.key)).for_each(Chat::set_notified);
    }
    let round = round.filter(|_| model.notifier.may_ring(model.now_ms, model.activity.key_at_ms));
    if model.terminal.is_composing && round.is_none() {
        // The editor has the terminal. Other notifications wait until it exits.
        return Vec::new();
    }
    let title = terminal_title(model);
    let mut changes = Vec::new();
    if title != model.notifier.terminal_title {
        model.notifier.terminal_title.clone_from(&title);
        changes.push(DisplayChange::Title(title));
    }
    changes.extend(due_notification(model, round).map(DisplayChange::Notify));
    changes.into_iter().map(Effect::Display).collect()
}

/// The counts and the program's name; empty if the user does not want them.
fn terminal_title(model: &Model) -> String {
    if !model.settings.notifications.via.contains(&NotifyMethod::Title) {
        return String::new();
    }
    let alerting = model.chats.iter().filter(|chat| chat.alerts() > 0);
    let counts = match (model.chats.unread(), alerting.map(Chat::mentions).sum::<u64>()) {
        (0, _) => TITLE.to_owned(),
        (unread, 0) => format!("({unread}) {TITLE}"),
        (unread, mentions) => format!("({unread} @{mentions}) {TITLE}"),
    };
    match model.awaiting().first() {
        Some(urgent) => format!("{} {counts}", word(urgent.urgency())),
        None => counts,
    }
}

/// Whether a conversation has messages of which the user is still to be notified.
pub(super) fn is_due(model: &Model, chat: &Chat) -> bool {
    let is_open = model.chats.is_open(chat.key);
    let is_seen = || match model.settings.notifications.when {
        // Only the messages of the open conversation are printed.
        _ if model.terminal.is_plain => is_open,
        When::Never => true,
        _ if !model.watched() || may_be_missed(model, chat) => false,
        When::Unfocused => true,
        // While no conversation is open, the screen says what is unread.
        When::Elsewhere => model.chats.open_key().is_none() || is_open && !model.is_covered(),
    };
    chat.unnotified() > 0 && !is_seen()
}

/// Without reports of the focus, only a later key shows that the user has not turned away.
fn may_be_missed(model: &Model, chat: &Chat) -> bool {
    let since_key_ms = chat.attention.arrived_ms.saturating_sub(model.activity.key_at_ms);
    model.activity.focus.is_none()
        && match chat.room {
            Some(_) => {
                since_key_ms > 0 && chat.mentions_after(chat.attention.notified.last_seq) > 0
            }
            None => since_key_ms > TALKING_MS,
        }
}

fn due_notification(model: &mut Model, round: Option<RungRound>) -> Option<Notification> {
    let due: Vec<bool> = model.chats.iter().map(|chat| is_due(model, chat)).collect();
    for (chat, _) in model.chats.iter_mut().zip(&due).filter(|(_, is_due)| !**is_due) {
        chat.set_notified();
    }
    let is_urgent = round.is_some() || !model.notifier.unanswered.is_empty();
    if !model.notifier.poll(is_urgent || due.contains(&true), model.now_ms) {
        return None;
    }
    if let Some(round) = round {
        return ring(model, round);
    }
    if let Some((key, message)) = model.notifier.unanswered.pop_first() {
        let chat = model.chats.by_key(key)?;
        let quote = chat.urgent_quote(message.filter(|_| model.settings.notifications.preview));
        return Some(Notification {
            title: cells::clip(&chat.title, LONGEST_TITLE),
            text: format!("Nobody acknowledged {quote}. Reach them another way"),
            kind: NotificationKind::Unanswered,
        });
    }
    let notification = summary(model);
    model.chats.iter_mut().for_each(Chat::set_notified);
    Some(notification)
}

/// A round of an urgent message rings whatever is muted, read or in view. One notification covers all
/// messages that page the user.
fn ring(model: &mut Model, round: RungRound) -> Option<Notification> {
    let rounds: Vec<_> = model.awaiting().iter().map(UrgentMessage::round).collect();
    model.notifier.set_rung(&rounds, model.now_ms);
    let urgent = model.awaiting().into_iter().find(|it| it.info.message == round.message)?;
    let more = match rounds.len() - 1 {
        0 => String::new(),
        others => format!(" (+{others})"),
    };
    let title = format!("{}{more}: {}", word(urgent.urgency()), urgent.origin());
    let text = if model.settings.notifications.preview { urgent.text() } else { None };
    Some(Notification {
        title: cells::clip(&title, LONGEST_TITLE),
        text: cells::clip(text.as_deref().unwrap_or("waits for your answer"), LONGEST_TEXT),
        kind: NotificationKind::Urgent,
    })
}

impl Chat {
    /// The newest message that matches the notification settings, in one line.
    fn newest(&self, me: Option<UserId>) -> Option<String> {
        let message = if self.is_readable() { self.newest_message(me) } else { None };
        match (self.invitation_text(), message) {
            (Some(invitation), Some(message)) => Some(format!("{invitation}. {message}")),
            (invitation, message) => invitation.or(message),
        }
    }

    fn newest_message(&self, me: Option<UserId>) -> Option<String> {
        let only_mentions =
            self.room.as_ref().is_some_and(|room| room.info.notify == Notify::Mentions);
        let (_, message) = self.messages.shown(..).rev().find(|(seq, message)| {
            (!only_mentions || self.attention.mentioned().contains(seq))
                && self.is_news(me, message)
        })?;
        let from = self.room.as_ref().map(|_| format!("{}: ", self.roster.name_of(message.sender)));
        Some(from.unwrap_or_default() + &one_line(self.text_of(message)?))
    }
}

/// Summarizes all messages that the user was not notified of.
fn summary(model: &Model) -> Notification {
    let fresh = model.chats.iter().filter(|chat| chat.unnotified() > 0);
    let fresh: Vec<_> = fresh.map(|chat| (chat, chat.unnotified())).collect();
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
    let kind =
        if fresh.len() > 1 { NotificationKind::Summary } else { NotificationKind::Conversation };
    Notification { title, text, kind }
}
