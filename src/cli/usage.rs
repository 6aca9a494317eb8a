//! Errors in the command line, without the secrets that its arguments may hold.

use super::args::Cli;
use super::help;
use clap::Parser;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use rustchat_cli_core::config::secrets::{self, HIDDEN};
use std::ffi::OsString;

/// Commands after which people type a password.
const PASSWORD_COMMANDS: [&str; 2] = ["passwd", "reset-password"];

/// Parses the command line.
///
/// # Errors
/// The text to print instead of running a command: a mistake, the help or the version.
pub fn parse(words: &[OsString]) -> Result<Cli, clap::Error> {
    let words = &with_exclusions_as_values(words);
    let error = match Cli::try_parse_from(words) {
        Ok(cli) => return Ok(cli),
        // Only now is the help put together, which a command that runs does not need.
        Err(error) => help::command().try_get_matches_from(words).err().unwrap_or(error),
    };
    if !error.use_stderr() {
        return Err(error);
    }
    let typed: Vec<String> = words.iter().map(|word| word.display().to_string()).collect();
    let masked = masked(&typed, stray_password(&typed, &error));
    if masked == typed || quotes_only_unmasked(&error, &masked) {
        return Err(error);
    }
    // clap and the parsers of values quote arguments, so they get the masked ones to complain of.
    Err(Cli::try_parse_from(masked).err().unwrap_or_else(|| clap::Error::new(error.kind())))
}

/// Whether the mistake is a value that masking has not changed. Parsing again could then blame a
/// masked argument instead.
fn quotes_only_unmasked(error: &clap::Error, masked: &[String]) -> bool {
    let Some(ContextValue::String(value)) = error.get(ContextKind::InvalidValue) else {
        return false;
    };
    let is_it =
        |word: &String| word == value || word.split_once('=').is_some_and(|it| it.1 == value);
    error.kind() == ErrorKind::ValueValidation && masked.iter().any(is_it)
}

/// clap would read `-from:bob` in a search as short options. A leading space prevents that, and
/// does not change the query.
fn with_exclusions_as_values(words: &[OsString]) -> Vec<OsString> {
    let is_search = words.get(1).is_some_and(|command| command == "search");
    let escaped = |word: &OsString| {
        let text = word.to_str().filter(|_| is_search)?;
        let (key, _) = text.split_once([':', '：'])?;
        let is_exclusion = ["-from", "-in"].iter().any(|known| known.eq_ignore_ascii_case(key));
        is_exclusion.then(|| format!(" {text}").into())
    };
    words.iter().map(|word| escaped(word).unwrap_or_else(|| word.clone())).collect()
}

/// The unexpected argument of a command that sets a password.
fn stray_password<'a>(typed: &[String], error: &'a clap::Error) -> Option<&'a str> {
    let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidArg) else { return None };
    let is_password = error.kind() == ErrorKind::UnknownArgument
        && !word.starts_with('-')
        && typed.iter().any(|word| PASSWORD_COMMANDS.contains(&word.as_str()));
    is_password.then_some(word.as_str())
}

fn masked(typed: &[String], password: Option<&str>) -> Vec<String> {
    let mut masked = Vec::new();
    let mut words = typed.iter();
    while let Some(word) = words.next() {
        let option = word.split_once('=').filter(|(option, _)| option.starts_with("--"));
        let (option, value) = word.split_at(option.map_or(0, |(option, _)| option.len() + 1));
        if !value.contains("://") {
            let is_password = password == Some(word.as_str());
            masked.push(if is_password { HIDDEN.to_owned() } else { word.clone() });
            continue;
        }
        // The shell splits a URL at the spaces in its password.
        let following = words.clone().take_while(|word| !word.starts_with("--"));
        let ends = following.zip(1..).filter(|(word, _)| word.contains('@'));
        let pieces = ends.last().map_or(0, |(_, count)| count);
        masked.push(format!("{option}{}", masked_url(value, pieces > 0)));
        masked.extend(words.by_ref().take(pieces).map(|_| HIDDEN.to_owned()));
    }
    masked
}

fn masked_url(url: &str, is_cut_off: bool) -> String {
    let shown = secrets::shown(url);
    let parts = match (is_cut_off, url.starts_with("http")) {
        (true, _) => 2,
        // A webhook's secret is its path.
        (false, true) => 3,
        (false, false) => return shown,
    };
    let visible = shown.split('/').take(parts).collect::<Vec<_>>().join("/");
    if visible == shown { visible } else { format!("{visible}/{HIDDEN}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistakes_are_named_without_secrets() {
        for (line, named) in [
            ("rustchat serve mongodb://chat:Xq@db/chat", "'mongodb://…@db/chat'"),
            ("rustchat mongodb://chat:Xq?Xq@db", "'mongodb://…'"),
            ("rustchat serve --node=mongodb://chat:Xq\"Xq@db", "--node"),
            ("rustchat serve --store mongodb://chat:Xq Xq@db", "unexpected argument"),
            ("rustchat serve mongodb://chat:4711 Xq@db", "unexpected argument"),
            ("rustchat hook list https://chat.example/hooks/Xq", "'https://chat.example/…'"),
            ("rustchat user reset-password bob Xq", "unexpected argument"),
            ("rustchat serve --store mongodb://chat:Xq@db --colour", "'--colour'"),
            ("rustchat serve --web-urls https://a,https://b --web-hsts=999d", "--web-hsts"),
            ("rustchat user show bob carol", "'carol'"),
        ] {
            let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let message = parse(&words).map(drop).unwrap_err().to_string();
            let is_revealed = message.contains("Xq") || message.contains("4711");
            assert!(message.contains(named) && !is_revealed, "{line}: {message}");
        }
    }
}
