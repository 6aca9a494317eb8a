//! Turns requests back into the commands that send them, for the audit trail. The server does that,
//! because a caller could claim any command. No line has a password, a token or a hash.

pub(crate) mod cluster;
pub(crate) mod hooks;
pub(crate) mod paging;
pub(crate) mod rooms;
pub(crate) mod space;
pub(crate) mod users;

#[cfg(test)]
mod tests;

use axum::http::Uri;
use rustchat_admin_api::TYPED_ADD;
use rustchat_chat::text::units::show_duration;
use rustchat_report::shell;
use std::time::Duration;

/// Length of a device's ID. A longer text in place of an ID or a name may be a secret.
const ID_DIGITS: usize = 32;

/// A command with its arguments, quoted for a shell.
pub(crate) struct Line {
    command: &'static str,
    /// The command's other spelling, for a request with the query [`TYPED_ADD`].
    with_add: Option<&'static str>,
    arguments: String,
}

impl Line {
    /// The text of the line, in the spelling that the request's `uri` asks for.
    pub(crate) fn spell(self, uri: &Uri) -> String {
        let command = match self.with_add {
            Some(with_add) if uri.query() == Some(TYPED_ADD) => with_add,
            _ => self.command,
        };
        format!("{command}{}", self.arguments)
    }

    const fn new(command: &'static str) -> Self {
        Self { command, with_add: None, arguments: String::new() }
    }

    fn or_typed(self, with_add: &'static str) -> Self {
        Self { with_add: Some(with_add), ..self }
    }

    fn word(self, word: impl ToString) -> Self {
        let arguments = format!("{} {}", self.arguments, shell::word(&word.to_string()));
        Self { arguments, ..self }
    }

    fn comment(self, comment: &str) -> Self {
        Self { arguments: format!("{} # {comment}", self.arguments), ..self }
    }

    fn words(self, words: impl IntoIterator<Item = impl ToString>) -> Self {
        words.into_iter().fold(self, Self::word)
    }

    /// A name or an ID, unless it is too long to be one.
    fn id(self, id: &str) -> Self {
        self.words((id.len() <= ID_DIGITS).then_some(id))
    }

    fn flag(self, flag: &str, is_set: bool) -> Self {
        self.words(is_set.then_some(flag))
    }

    fn option(self, flag: &str, value: Option<impl ToString>) -> Self {
        self.flag(flag, value.is_some()).words(value)
    }

    fn text(self, flag: &str, text: &str) -> Self {
        self.option(flag, (!text.is_empty()).then_some(text))
    }
}

const fn on_or_off(on: bool) -> &'static str {
    if on { "on" } else { "off" }
}

fn time(seconds: u64) -> String {
    const DAY_S: u64 = 86_400;
    if seconds.is_multiple_of(DAY_S) {
        return format!("{}d", seconds / DAY_S);
    }
    show_duration(Duration::from_secs(seconds))
}
