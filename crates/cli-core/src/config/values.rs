//! The values of settings as text, which is the form that a file, a variable and a flag share.

use super::error::{ConfigError, Given, Origin};
use super::toml_table::Table;
use toml::de::DeValue;

/// The type of a key's value in the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Number,
    Switch,
    Text,
    /// A string with a unit, or an integer.
    Amount,
    /// A list of strings. In the environment and flags, one text with commas.
    List,
}

/// The environment variable for a key, such as `RUSTCHAT_LOG__LEVEL` for `log.level`.
pub fn variable(key: &str) -> String {
    format!("RUSTCHAT_{}", key.replace('.', "__").to_uppercase())
}

/// The flag for a key, such as `--log-level` for `log.level`.
pub fn flag(key: &str) -> String {
    format!("--{}", key.replace(['.', '_'], "-"))
}

/// The keys that a table may have. `prefix` is its name with a dot, or empty for the top level.
pub(super) fn names(keys: &[(&'static str, Kind)], prefix: &str) -> Vec<&'static str> {
    let below = keys.iter().filter_map(|(key, _)| key.strip_prefix(prefix));
    below.filter(|name| !name.contains('.')).collect()
}

/// The values of a table as strings, by their full keys. Values of the wrong type are errors.
pub(super) fn values(
    table: &Table<'_>,
    prefix: &str,
    keys: &[(&'static str, Kind)],
    errors: &mut Vec<ConfigError>,
) -> Vec<(&'static str, Given<String>)> {
    let mut found = Vec::new();
    for (key, kind) in keys {
        let name = key.strip_prefix(prefix).filter(|name| !name.contains('.'));
        let Some((name, (value, span))) = name.and_then(|name| Some((name, table.get(name)?)))
        else {
            continue;
        };
        match scalar(value, *kind) {
            Some(value) => {
                let file = table.source.file.to_owned();
                let line = table.source.line(span.start);
                found.push((*key, Given { value, origin: Origin::Line { file, line } }));
            }
            None => {
                let text = format!("{name:?} must be {}", example(*kind));
                errors.push(table.source.error(span.start, text));
            }
        }
    }
    found
}

/// Converts a value to the text that it would have in the environment.
fn scalar(value: &DeValue<'_>, kind: Kind) -> Option<String> {
    match (value, kind) {
        (DeValue::String(text), Kind::Text | Kind::Amount) => Some(text.to_string()),
        (DeValue::Boolean(on), Kind::Switch) => Some(on.to_string()),
        (DeValue::Integer(number), Kind::Number | Kind::Amount) => {
            u64::from_str_radix(number.as_str(), number.radix()).ok().map(|n| n.to_string())
        }
        (DeValue::Array(list), Kind::List) => {
            let texts = list.iter().map(|item| item.get_ref().as_str().map(str::to_owned));
            texts.collect::<Option<Vec<_>>>().map(|texts| texts.join(","))
        }
        _ => None,
    }
}

fn example(kind: Kind) -> &'static str {
    match kind {
        Kind::Number => "a whole number without quotes",
        Kind::Switch => "true or false",
        Kind::Text => "a text in quotes",
        Kind::List => "a list of texts in quotes, such as [\"a\", \"b\"]",
        Kind::Amount => "a text with a unit in quotes, or a whole number",
    }
}

pub(super) fn list(text: &str) -> impl Iterator<Item = &str> {
    text.split(',').map(str::trim).filter(|item| !item.is_empty())
}

pub(super) fn switch(text: &str) -> Result<bool, String> {
    match text {
        "true" | "1" => Ok(true),
        "false" | "0" => Ok(false),
        _ => Err(format!("{text:?} is neither true nor false")),
    }
}
