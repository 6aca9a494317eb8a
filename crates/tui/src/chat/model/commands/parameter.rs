//! The kinds of arguments that a command can declare, and how each is read.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A user or a conversation.
    Name,
    User,
    /// Names with spaces or commas, up to a room.
    Users,
    Team,
    /// A member of the room.
    Member,
    /// A room, with or without its `#`.
    Room,
    /// A room in place of the open one. It needs its `#`, since other arguments could stand there.
    OtherRoom,
    Command,
    /// Digits alone: `+1` is a reaction.
    Number,
    /// One of these words, in any case.
    Choice(&'static [&'static str]),
    /// A word that the handler checks.
    Word,
    /// This and the following kinds take the rest of the line.
    Text,
    /// A text that is sent, and may mention people.
    Message,
    /// A text that does not begin like a name, which would be a misplaced argument.
    Reason,
    /// A file of this machine. One that begins like a room needs `./`.
    Path,
}

impl Kind {
    /// Whether further words belong to the same argument.
    pub(super) const fn is_open_ended(self) -> bool {
        matches!(self, Self::Users | Self::Text | Self::Message | Self::Reason | Self::Path)
    }

    /// Splits a text into this argument and the rest. The argument is empty if the text does not
    /// begin with one.
    pub(super) fn split(self, text: &str) -> (&str, &str) {
        let (word, rest) = words(text);
        let absent = ("", text);
        match self {
            Self::OtherRoom if !word.starts_with('#') => absent,
            Self::Number if !word.bytes().all(|byte| byte.is_ascii_digit()) => absent,
            Self::Reason if word.starts_with(['#', '@']) => absent,
            Self::Path if word.starts_with('#') => absent,
            Self::Choice(choices) => {
                let chosen = choices.iter().find(|choice| choice.eq_ignore_ascii_case(word));
                chosen.map_or(absent, |choice| (choice, rest))
            }
            Self::Users => {
                let (names, rest) = text.split_at(text.find(" #").unwrap_or(text.len()));
                (names.trim_end(), rest.trim_start())
            }
            _ if self.is_open_ended() => (text, ""),
            _ => (word, rest),
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Parameter {
    label: &'static str,
    pub kind: Kind,
    pub is_required: bool,
}

pub(super) const fn required(label: &'static str, kind: Kind) -> Parameter {
    Parameter { label, kind, is_required: true }
}

pub(super) const fn optional(label: &'static str, kind: Kind) -> Parameter {
    Parameter { label, kind, is_required: false }
}

pub(super) const fn one_of(choices: &'static [&'static str]) -> Parameter {
    required("", Kind::Choice(choices))
}

pub(super) const fn maybe(choices: &'static [&'static str]) -> Parameter {
    optional("", Kind::Choice(choices))
}

impl Parameter {
    /// As the help shows it, such as `NAME` or `[on|off]`.
    pub(super) fn usage(&self) -> String {
        let label = match self.kind {
            Kind::Choice(choices) => choices.join("|"),
            _ => self.label.to_owned(),
        };
        if self.is_required { label } else { format!("[{label}]") }
    }

    pub(super) const fn noun(&self) -> &'static str {
        match self.kind {
            Kind::Number | Kind::Word => "number",
            Kind::Choice(_) => "choice",
            Kind::Text | Kind::Message | Kind::Reason => "text",
            Kind::Path => "path",
            _ => "name",
        }
    }
}

/// The first word, and what follows it.
pub(crate) fn words(text: &str) -> (&str, &str) {
    let (first, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (first, rest.trim())
}

/// The names in a list with spaces or commas.
pub(crate) fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c == ',' || c.is_whitespace()).filter(|name| !name.is_empty())
}
