//! Reads slash commands by their table. Every word becomes an argument, or the command is refused.

mod parameter;
mod table;

pub(crate) use parameter::{Kind, names, words};
pub(crate) use table::{COMMANDS, Call, Command, Guard};

use crate::cells;
use parameter::Parameter;

/// Cells of a misplaced word that an error repeats.
const QUOTED: usize = 20;

/// The command with this name or alias, in any case.
pub(crate) fn find(word: &str) -> Option<&'static Command> {
    let word = word.to_ascii_lowercase();
    COMMANDS.iter().find(|command| command.name == word || command.aliases.contains(&word.as_str()))
}

/// The command with which the text begins, and what follows it.
pub(crate) fn parse(text: &str) -> Option<(&'static Command, &str)> {
    let (word, rest) = words(text.strip_prefix('/')?);
    Some((find(word)?, rest))
}

/// The call in a text, if it is a valid command.
pub(crate) fn call(text: &str) -> Option<Call<'_>> {
    let (command, rest) = parse(text)?;
    command.call(&command.arguments(rest).ok()?).ok()
}

impl Command {
    /// Such as `/msg NAME [TEXT]`.
    pub(crate) fn usage(&self) -> String {
        let mut parts = vec![format!("/{}", self.name)];
        parts.extend(self.parameters.iter().map(Parameter::usage));
        parts.join(" ")
    }

    /// Splits the text after the name into one argument for each parameter.
    pub(crate) fn arguments<'a>(&self, mut text: &'a str) -> Result<Vec<&'a str>, String> {
        let mut arguments = Vec::new();
        for parameter in self.parameters {
            let (argument, rest) = parameter.kind.split(text);
            if parameter.is_required && text.is_empty() {
                return Err(format!("{}: the {} is missing", self.usage(), parameter.noun()));
            }
            if parameter.is_required && argument.is_empty() {
                break;
            }
            arguments.push(argument);
            text = rest;
        }
        if text.is_empty() {
            return Ok(arguments);
        }
        let word = cells::clip(words(text).0, QUOTED);
        let alone = if self.parameters.is_empty() { " alone" } else { "" };
        Err(format!("\"{word}\" does not fit here. Write {}{alone}", self.usage()))
    }

    pub(crate) fn call<'a>(&self, arguments: &[&'a str]) -> Result<Call<'a>, String> {
        (self.call)(arguments).ok_or_else(|| self.usage())
    }

    /// The kind of a word that is being typed after the arguments in `text`.
    pub(crate) fn kind_after(&self, mut text: &str, word: &str) -> Option<Kind> {
        for Parameter { kind, .. } in self.parameters {
            let (argument, rest) = kind.split(text);
            let is_reached = text.is_empty() || kind.is_open_ended() && argument == text;
            let fits = match kind {
                Kind::OtherRoom => word.starts_with('#'),
                Kind::Users => !word.starts_with('#'),
                Kind::Number => false,
                Kind::Choice(all) => all.iter().any(|one| one.starts_with(&word.to_lowercase())),
                _ => true,
            };
            if is_reached && fits {
                return Some(*kind);
            }
            text = rest;
        }
        None
    }
}
