//! Notifies the user of new messages in conversations that are not in view: by the bell, the
//! terminal's title, or a desktop notification. Messages that arrive together, such as the backlog
//! at login, share one notification.

use super::clipboard;
use super::display::Change;
use super::model::{Chat, Content, Model};
use super::update::Effect;
use crate::cells;
use rustchat_chat::ids::UserId;
use rustchat_chat::write::Notify;

/// Messages that arrive within this time share a notification, in milliseconds.
const GATHER_MS: u64 = 500;
/// Minimum time between two notifications, in milliseconds.
const PAUSE_MS: u64 = 3_000;
/// Longest title and text of a notification, in cells.
const LONGEST: (usize, usize) = (40, 160);
/// The terminal's title, after the counts.
const TITLE: &str = "rustchat";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotifyMethod {
    Bell,
    /// Counts in the terminal's title.
    Title,
    /// A notification through the terminal, which also works over SSH.
    Osc,
    /// A notification by `notify-send`, where the terminal is not known to show any.
    Desktop,
}

/// When to notify the user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum When {
    /// While the terminal is not focused, or another conversation is open.
    #[default]
    Elsewhere,
    /// While the terminal is not focused.
    Unfocused,
    Never,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notifications {
    pub via: Vec<NotifyMethod>,
    pub when: When,
    /// Notifications contain the text of a message.
    pub preview: bool,
}

impl Default for Notifications {
    fn default() -> Self {
        let via =
            vec![NotifyMethod::Bell, NotifyMethod::Title, NotifyMethod::Osc, NotifyMethod::Desktop];
        Self { via, when: When::default(), preview: true }
    }
}

impl NotifyMethod {
    /// Reads a list such as `bell,osc`.
    ///
    /// # Errors
    /// A method is unknown.
    pub fn list(text: &str) -> Result<Vec<Self>, String> {
        let words = text.split(',').map(str::trim).filter(|word| !word.is_empty());
        let way = |word: &str| match word {
            "bell" => Ok(Self::Bell),
            "title" => Ok(Self::Title),
            "osc" => Ok(Self::Osc),
            "desktop" => Ok(Self::Desktop),
            _ => Err(format!("unknown method {word:?}; choose from bell, title, osc and desktop")),
        };
        words.map(way).collect()
    }
}

impl When {
    /// Parses the value of `notify.when`.
    ///
    /// # Errors
    /// The value is unknown.
    pub fn parse(text: &str) -> Result<Self, String> {
        match text {
            "elsewhere" => Ok(Self::Elsewhere),
            "unfocused" => Ok(Self::Unfocused),
            "never" => Ok(Self::Never),
            _ => Err(format!("{text:?} is unknown; choose elsewhere, unfocused or never")),
        }
    }
}

/// A notification. Its texts are printable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notification {
    /// The conversation, or the program's name if there are several.
    pub title: String,
    pub text: String,
    /// The notification covers several conversations.
    pub is_summary: bool,
}

/// Returns the notifications and title changes that are due.
pub(super) fn watch(model: &mut Model) -> Vec<Effect> {
    if model.is_composing {
        // The editor has the terminal. Notifications wait until it exits.
        return Vec::new();
    }
    let title = terminal_title(model);
    let mut changes = Vec::new();
    if title != model.title {
        model.title.clone_from(&title);
        changes.push(Change::Title(title));
    }
    changes.extend(due_notification(model).map(Change::Notify));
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
            chat.notified = (chat.alerts(), chat.last_seq);
        }
    }
    if !is_due {
        model.notify_pending_ms = None;
        return None;
    }
    let since = *model.notify_pending_ms.get_or_insert(now_ms);
    let is_early = now_ms.saturating_sub(since) < GATHER_MS;
    if is_early || now_ms.saturating_sub(model.notified_ms) < PAUSE_MS {
        return None;
    }
    let notification = summary(model);
    model.chats.iter_mut().for_each(|chat| chat.notified = (chat.alerts(), chat.last_seq));
    (model.notify_pending_ms, model.notified_ms) = (None, now_ms);
    Some(notification)
}

impl Chat {
    /// Whether there are messages that the user was not notified of. A count may also rise without
    /// a new message, for example when a room is no longer muted.
    fn needs_notification(&self) -> bool {
        self.alerts() > self.notified.0 && self.last_seq > self.notified.1
    }

    /// The newest message that matches the notification settings, in one line.
    fn newest(&self, me: Option<UserId>) -> Option<String> {
        let only_mentions =
            self.room.as_ref().is_some_and(|room| room.info.notify == Notify::Mentions);
        let mut all = self.messages.values().rev().filter(|message| message.can_be_unread(me));
        let (from, text) = all.find_map(|message| match &message.content {
            Content::Text(_) if only_mentions => None,
            Content::Text(_) | Content::Mention(_) => {
                Some((message.sender, self.text_of(message)?))
            }
            Content::Note(_) | Content::Change(_) | Content::Deleted => None,
        })?;
        let text: Vec<&str> = text.split_whitespace().take(LONGEST.1).collect();
        let from = self.room.as_ref().map(|_| format!("{}: ", self.name_of(from)));
        Some(from.unwrap_or_default() + &text.join(" "))
    }
}

/// Summarizes all messages that the user was not notified of.
fn summary(model: &Model) -> Notification {
    let fresh = model.chats.iter().filter(|chat| chat.needs_notification());
    let fresh: Vec<_> = fresh.map(|chat| (chat, chat.alerts() - chat.notified.0)).collect();
    let count = fresh.iter().map(|(_, count)| count).sum::<u64>();
    let messages =
        if count == 1 { "new message".to_owned() } else { format!("{count} new messages") };
    let (title, text) = match fresh.as_slice() {
        [(chat, _)] => {
            let newest = chat.newest(model.me).filter(|_| model.settings.notifications.preview);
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
    let title = cells::clip(title, LONGEST.0);
    let text = cells::clip(&text, LONGEST.1);
    Notification { title, text, is_summary: fresh.len() > 1 }
}

/// The available notification methods, detected from the environment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NotifyMethods {
    /// The terminal understands titles and notifications, or at least ignores them.
    is_modern: bool,
    /// The chat runs in tmux, which forwards only sequences in its passthrough wrapper.
    has_tmux: bool,
    /// The terminal expects OSC 777, not OSC 9.
    has_777: bool,
    /// The terminal is known to show notifications.
    shows: bool,
    /// `notify-send` reaches a desktop on this machine.
    has_desktop: bool,
}

impl NotifyMethods {
    /// `has_program` is whether `notify-send` is installed.
    pub fn of(env: impl Fn(&str) -> Option<String>, has_program: bool) -> Self {
        let is_set = |key| env(key).is_some_and(|value| !value.is_empty());
        let term = env("TERM").unwrap_or_default();
        let program = env("TERM_PROGRAM").or_else(|| env("LC_TERMINAL")).unwrap_or_default();
        let is = |names: &[&str]| {
            let names = names.iter();
            names.copied().any(|name| term.contains(name) || program.to_lowercase().contains(name))
        };
        let has_screen = is_set("DISPLAY") || is_set("WAYLAND_DISPLAY");
        Self {
            is_modern: !["", "linux", "dumb"].contains(&term.as_str()),
            has_tmux: is_set("TMUX"),
            has_777: is(&["rxvt", "foot"]) || is_set("VTE_VERSION"),
            shows: is(&["rxvt", "foot", "kitty", "ghostty", "iterm", "wezterm"]),
            has_desktop: has_program && has_screen && !is_set("SSH_CONNECTION"),
        }
    }

    /// Whether escape sequences may be sent.
    #[must_use]
    pub(crate) const fn is_modern(self) -> bool {
        self.is_modern
    }

    /// The escape sequence that copies a text; empty if the terminal does not support it.
    #[must_use]
    pub(super) fn copy(self, text: &str) -> String {
        if self.is_modern { clipboard::command(text, self.has_tmux) } else { String::new() }
    }

    /// Whether `notify-send` shows the notification.
    #[must_use]
    pub(crate) fn uses_desktop(self, via: &[NotifyMethod]) -> bool {
        let by_terminal = via.contains(&NotifyMethod::Osc) && self.shows;
        via.contains(&NotifyMethod::Desktop) && self.has_desktop && !by_terminal
    }

    /// The terminal output for a notification.
    #[must_use]
    pub fn text(self, via: &[NotifyMethod], notification: &Notification) -> String {
        let mut out = String::new();
        if via.contains(&NotifyMethod::Bell) {
            out.push('\x07');
        }
        if !via.contains(&NotifyMethod::Osc) || !self.is_modern || self.uses_desktop(via) {
            return out;
        }
        let Notification { title, text, .. } = notification;
        let sequence = match self.has_777 {
            true => format!("\x1b]777;notify;{};{text}\x07", title.replace(';', ",")),
            // Some terminals read a text that begins with a digit as another OSC 9 command.
            false => format!("\x1b]9;{title}: {text}\x07"),
        };
        out.push_str(&match self.has_tmux {
            true => format!("\x1bPtmux;{}\x1b\\", sequence.replace('\x1b', "\x1b\x1b")),
            false => sequence,
        });
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn notify_methods(pairs: &[(&str, &str)]) -> NotifyMethods {
        let env = |key: &str| pairs.iter().find(|(k, _)| *k == key).map(|(_, v)| (*v).to_owned());
        NotifyMethods::of(env, true)
    }

    #[test]
    fn each_terminal_gets_the_bytes_that_it_understands() {
        let notification =
            Notification { title: "#a;b".into(), text: "bob: hi".into(), is_summary: false };
        let all = Notifications::default().via;
        let nine = "\x07\x1b]9;#a;b: bob: hi\x07";
        let seven = "\x07\x1b]777;notify;#a,b;bob: hi\x07";
        let wrapped = "\x07\x1bPtmux;\x1b\x1b]9;#a;b: bob: hi\x07\x1b\\";
        for (env, bytes, desktop) in [
            (&[("TERM", "xterm-kitty"), ("DISPLAY", ":0")][..], nine, false),
            (&[("TERM", "xterm-256color")], nine, false),
            (&[("TERM", "xterm-256color"), ("DISPLAY", ":0")], "\x07", true),
            (
                &[("TERM", "xterm-256color"), ("DISPLAY", ":0"), ("SSH_CONNECTION", "x")],
                nine,
                false,
            ),
            (&[("TERM", "foot")], seven, false),
            (&[("TERM", "xterm-256color"), ("VTE_VERSION", "7600")], seven, false),
            (&[("TERM", "tmux-256color"), ("TMUX", "/tmp/tmux")], wrapped, false),
            (&[("TERM", "linux")], "\x07", false),
            (&[("TERM", "dumb")], "\x07", false),
        ] {
            let notify_methods = notify_methods(env);
            assert_eq!(
                (
                    notify_methods.text(&all, &notification).as_str(),
                    notify_methods.uses_desktop(&all)
                ),
                (bytes, desktop),
                "{env:?}"
            );
        }
        let desktop = notify_methods(&[("TERM", "xterm-kitty"), ("DISPLAY", ":0")]);
        assert!(desktop.uses_desktop(&[NotifyMethod::Desktop]), "by choice");
        assert_eq!(desktop.text(&[NotifyMethod::Desktop], &notification), "");
        assert_eq!(
            notify_methods(&[("TERM", "foot")]).text(&[NotifyMethod::Osc], &notification),
            seven[1..]
        );
    }

    #[test]
    fn words_of_the_settings_are_read() {
        assert_eq!(
            NotifyMethod::list("bell, osc").unwrap(),
            [NotifyMethod::Bell, NotifyMethod::Osc]
        );
        assert!(NotifyMethod::list("").unwrap().is_empty());
        assert!(NotifyMethod::list("bel").unwrap_err().contains("choose from bell, title"));
        assert_eq!(When::parse("unfocused").unwrap(), When::Unfocused);
        assert!(When::parse("always").is_err());
    }
}
