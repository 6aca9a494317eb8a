//! Finds out how this terminal and desktop show notifications.

use crate::chat::effect::Notification;
use crate::chat::settings::NotifyMethod;
use crate::chat::text::clipboard;
use crate::terminal::through_tmux;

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
    pub(crate) fn of(env: impl Fn(&str) -> Option<String>, has_program: bool) -> Self {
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
            // urxvt shows them only with an extension that distributions do not include.
            shows: is(&["foot", "kitty", "ghostty", "iterm", "wezterm"]),
            has_desktop: has_program && has_screen && !is_set("SSH_CONNECTION"),
        }
    }

    /// Whether escape sequences may be sent.
    pub(super) const fn is_modern(self) -> bool {
        self.is_modern
    }

    /// The escape sequence that copies a text; empty if the terminal does not support it.
    pub(super) fn copy(self, text: &str) -> String {
        if self.is_modern { clipboard::command(text, self.has_tmux) } else { String::new() }
    }

    /// Whether `notify-send` shows the notification.
    pub(crate) fn uses_desktop(self, via: &[NotifyMethod]) -> bool {
        let by_terminal = via.contains(&NotifyMethod::Osc) && self.shows;
        via.contains(&NotifyMethod::Desktop) && self.has_desktop && !by_terminal
    }

    /// The terminal output for a notification.
    pub(crate) fn text(self, via: &[NotifyMethod], notification: &Notification) -> String {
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
        out.push_str(&if self.has_tmux { through_tmux(&sequence) } else { sequence });
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::effect::NotificationKind;
    use crate::chat::settings::Notifications;

    fn notify_methods(pairs: &[(&str, &str)]) -> NotifyMethods {
        let env = |key: &str| pairs.iter().find(|(k, _)| *k == key).map(|(_, v)| (*v).to_owned());
        NotifyMethods::of(env, true)
    }

    #[test]
    fn each_terminal_gets_the_bytes_that_it_understands() {
        let notification = Notification {
            title: "#a;b".into(),
            text: "bob: hi".into(),
            kind: NotificationKind::Conversation,
        };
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
            (&[("TERM", "rxvt-unicode-256color")], seven, false),
            (&[("TERM", "rxvt-unicode-256color"), ("DISPLAY", ":0")], "\x07", true),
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
}
