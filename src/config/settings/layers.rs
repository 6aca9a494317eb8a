//! Collects the settings as text from the file, the environment and flags. Each source overrides
//! the one before.

use super::{Given, OTHER_VARIABLES, Origin, Sources, TEST_VARIABLES};
use crate::config::toml_table::{Source, Table, nearest};
use crate::config::{ConfigError, chat_settings};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use toml::de::DeValue;

/// The type of a key's value in the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::config) enum Kind {
    Number,
    Switch,
    Text,
    /// A string with a unit, or an integer.
    Amount,
    /// A list of strings. In the environment and flags, one text with commas.
    List,
}

/// All keys and their types. A dot separates the table from its key.
const TABLE: [(&str, Kind); 26] = [
    ("node", Kind::Number),
    ("nodes", Kind::Text),
    ("data", Kind::Text),
    ("store", Kind::Text),
    ("store_file", Kind::Text),
    ("keys", Kind::Text),
    ("insecure_plain", Kind::Switch),
    ("admin", Kind::Text),
    ("irc", Kind::Text),
    ("irc_name", Kind::Text),
    ("hooks", Kind::Text),
    ("tls_cert", Kind::Text),
    ("tls_key", Kind::Text),
    ("audit_days", Kind::Number),
    ("links", Kind::List),
    ("trust_new_links", Kind::Switch),
    ("shutdown_grace", Kind::Amount),
    ("snapshot_log_bytes", Kind::Amount),
    ("capacity", Kind::Number),
    ("copies", Kind::Number),
    ("repair_after", Kind::Amount),
    ("move_rate", Kind::Amount),
    ("log.level", Kind::Text),
    ("log.format", Kind::Text),
    ("log.dir", Kind::Text),
    ("log.keep", Kind::Number),
];
pub const KEYS: [&str; TABLE.len()] = {
    let mut keys = [""; TABLE.len()];
    let mut at = 0;
    while at < keys.len() {
        keys[at] = TABLE[at].0;
        at += 1;
    }
    keys
};
/// Another variable for `log.level`, which all commands read.
const LOG_VARIABLE: &str = "RUSTCHAT_LOG";

/// The environment variable for a key, such as `RUSTCHAT_LOG__LEVEL` for `log.level`.
#[must_use]
pub fn variable(key: &str) -> String {
    format!("RUSTCHAT_{}", key.replace('.', "__").to_uppercase())
}

struct Raw {
    text: String,
    origin: Origin,
    /// Precedence: 1 for the file, 2 for the environment, 3 for flags.
    rank: u8,
}

/// The values in effect, and the errors found so far.
#[derive(Default)]
pub(super) struct Layers {
    raw: BTreeMap<&'static str, Raw>,
    /// Directory of the configuration file. Relative paths in the file start here.
    base: PathBuf,
    /// Errors in the order in which they were found.
    pub wrong: Vec<ConfigError>,
}

impl Layers {
    /// Reads all sources. Errors are collected in `wrong`.
    pub(super) fn gather(sources: &Sources) -> Self {
        let mut layers = Self::default();
        if let Some(file) = sources.file() {
            layers.base = file.parent().map(Path::to_path_buf).unwrap_or_default();
            layers.file(&file);
        }
        for key in KEYS {
            let mut names = vec![variable(key)];
            if key == "log.level" {
                names.push(LOG_VARIABLE.to_owned());
            }
            let found = names.into_iter().find_map(|name| {
                let text = sources.variable(&name)?.to_owned();
                Some((name, text))
            });
            if let Some((name, text)) = found {
                layers.set(key, text, Origin::Variable(name), 2);
            }
        }
        for (key, text) in &sources.flags {
            let flag = format!("--{}", key.replace(['.', '_'], "-"));
            layers.set(key, text.clone(), Origin::Flag(flag), 3);
        }
        layers
    }

    fn set(&mut self, key: &'static str, text: String, origin: Origin, rank: u8) {
        self.raw.insert(key, Raw { text, origin, rank });
    }

    fn file(&mut self, file: &Path) {
        let name = file.display().to_string();
        let bytes = match std::fs::read(file) {
            Ok(bytes) => bytes,
            Err(why) => {
                let text = why.to_string();
                return self.wrong.push(ConfigError::File { file: name, text });
            }
        };
        match crate::config::nodes::decode(&name, &bytes) {
            Ok(text) => self.text(&name, &text),
            Err(why) => self.wrong.push(why),
        }
    }

    fn text(&mut self, file: &str, text: &str) {
        let source = Source { file, text };
        let root = match source.parse() {
            Ok(root) => root,
            Err(why) => return self.wrong.push(why),
        };
        let root = Table { source, title: "the configuration", entries: root.get_ref(), at: 0 };
        self.table(&root, "");
        match root.get("log") {
            None => {}
            Some((DeValue::Table(entries), span)) => {
                self.table(&Table { source, title: "[log]", entries, at: span.start }, "log.");
            }
            Some((_, span)) => self.wrong.push(source.wrong(
                span.start,
                "\"log\" is a table; write [log], with its keys in lines below",
            )),
        }
    }

    /// Reads the keys of a table. `prefix` is its name with a dot, or empty for the top level.
    fn table(&mut self, table: &Table<'_>, prefix: &str) {
        let mut known = names(&TABLE, prefix);
        if prefix.is_empty() {
            known.push("log");
        }
        self.wrong.extend(table.unknown(&known));
        for (key, given) in values(table, prefix, &TABLE, &mut self.wrong) {
            self.set(key, given.value, given.origin, 1);
        }
    }

    /// Precedence of the source that sets the key; see `Raw::rank`.
    pub(super) fn rank(&self, key: &str) -> Option<u8> {
        self.raw.get(key).map(|raw| raw.rank)
    }

    /// Records an error about a key, with the origin of its value.
    pub(super) fn complain(&mut self, key: &str, text: &str) {
        let origin = self.raw.get(key).map_or(&Origin::Default, |raw| &raw.origin);
        let complaint = origin.wrong(text);
        self.wrong.push(complaint);
    }

    /// The value of a key, parsed by `parse`; `None` if it is unset or invalid. Records errors.
    pub(super) fn take<T>(
        &mut self,
        key: &str,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<Given<T>> {
        let raw = self.raw.get(key)?;
        let read = match raw.text.contains(char::REPLACEMENT_CHARACTER) {
            true => Err("it is not UTF-8".to_owned()),
            false => parse(&raw.text),
        };
        match read {
            Ok(value) => Some(Given { value, origin: raw.origin.clone() }),
            Err(why) => {
                let complaint = raw.origin.wrong(format!("{key}: {why}"));
                self.wrong.push(complaint);
                None
            }
        }
    }

    /// The path that `key` is set to. A relative path in the file starts at the file's directory.
    pub(super) fn path(&mut self, key: &str) -> Option<Given<PathBuf>> {
        let base = match self.raw.get(key)?.origin {
            Origin::Line { .. } => self.base.clone(),
            _ => PathBuf::new(),
        };
        self.take(key, |text| match text {
            "" => Err("a path is missing".to_owned()),
            url if url.contains("://") && url.contains(['@', '?']) => {
                Err("this must be a path; set a database's URL as \"store\"".to_owned())
            }
            path => Ok(base.join(path)),
        })
    }

    /// Warnings about unknown variables with our prefix. They are not errors, because container
    /// platforms set `RUSTCHAT_PORT` and similar variables for a service of this name.
    pub(super) fn misspelled_variables(&self, sources: &Sources) -> Vec<String> {
        let mut known: Vec<String> = KEYS.iter().map(|key| variable(key)).collect();
        known.extend(OTHER_VARIABLES.map(str::to_owned));
        known.extend(chat_settings::KEYS.map(|(key, _)| variable(key)));
        known.push(LOG_VARIABLE.to_owned());
        let all: Vec<&str> = known.iter().map(String::as_str).collect();
        let ours = sources.environment.iter().map(|(name, _)| name.as_str());
        let ours = ours.filter(|name| {
            name.starts_with("RUSTCHAT_")
                && !name.starts_with(TEST_VARIABLES)
                && !all.contains(name)
        });
        let words = ours.map(|name| match near(name, &all) {
            Some(known) => format!("unknown variable {name}; did you mean {known}?"),
            None => format!("unknown variable {name}"),
        });
        words.collect()
    }
}

fn near<'k>(name: &str, known: &[&'k str]) -> Option<&'k str> {
    // `nearest` compares in lower case.
    let lower: Vec<String> = known.iter().map(|name| name.to_lowercase()).collect();
    let all: Vec<&str> = lower.iter().map(String::as_str).collect();
    let found = nearest(name, &all)?;
    known.iter().find(|name| name.to_lowercase() == found).copied()
}

/// The keys that a table may have. `prefix` is its name with a dot, or empty for the top level.
pub(in crate::config) fn names(keys: &[(&'static str, Kind)], prefix: &str) -> Vec<&'static str> {
    let below = keys.iter().filter_map(|(key, _)| key.strip_prefix(prefix));
    below.filter(|name| !name.contains('.')).collect()
}

/// The values of a table as strings, by their full keys. Values of the wrong type are errors.
pub(in crate::config) fn values(
    table: &Table<'_>,
    prefix: &str,
    keys: &[(&'static str, Kind)],
    wrong: &mut Vec<ConfigError>,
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
                wrong.push(table.source.wrong(span.start, text));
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
