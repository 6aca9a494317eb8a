//! Collects the settings as text from the file, the environment and flags. Each source overrides
//! the one before.

use super::declaration::Declaration;
use super::sources::{FILE_VARIABLE, Sources};
use crate::config::chat_settings;
use crate::config::error::{ConfigError, Given, Origin};
use crate::config::secrets;
use crate::config::toml_table::{Source, Table, nearest};
use crate::config::values::{Kind, flag, names, values, variable};
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use toml::de::DeValue;

/// Variables that other commands read, and that must not cause a warning.
const OTHER_VARIABLES: [&str; 11] = [
    FILE_VARIABLE,
    "RUSTCHAT_BACKUP_COPY_WITHIN",
    "RUSTCHAT_BACKUP_DIR",
    "RUSTCHAT_BACKUP_FILE",
    "RUSTCHAT_CHAT_CONFIG",
    "RUSTCHAT_DISCOVERY",
    "RUSTCHAT_STATE",
    "RUSTCHAT_OPERATOR",
    "RUSTCHAT_OPERATOR_PASSWORD_FILE",
    "RUSTCHAT_OPERATOR_SERVER",
    "RUSTCHAT_OPERATOR_FINGERPRINT",
];
/// Prefix of the variables for tests, which servers started by a test inherit.
const TEST_VARIABLES: &str = "RUSTCHAT_TEST_";

struct Raw {
    text: String,
    origin: Origin,
    /// Precedence: 1 for the file, 2 for the environment, 3 for flags.
    rank: u8,
}

/// The values in effect, and the errors found so far.
pub(super) struct Layers<'a> {
    pub sources: &'a Sources,
    settings: &'static [Declaration],
    raw: BTreeMap<&'static str, Raw>,
    /// Directory of the configuration file. Relative paths in the file start here.
    base: PathBuf,
    /// Errors in the order in which they were found.
    pub errors: Vec<ConfigError>,
    /// Warnings about passwords in files that every local user can read.
    pub exposed: Vec<String>,
}

impl<'a> Layers<'a> {
    /// Reads all sources. Errors are collected in `errors`.
    pub(super) fn gather(sources: &'a Sources, settings: &'static [Declaration]) -> Self {
        let mut layers = Self {
            sources,
            settings,
            raw: BTreeMap::new(),
            base: PathBuf::new(),
            errors: Vec::new(),
            exposed: Vec::new(),
        };
        if let Some(file) = sources.file() {
            layers.base = file.parent().map(Path::to_path_buf).unwrap_or_default();
            layers.file(&file);
            // Before other sources override them: an unused password is exposed too.
            for setting in settings.iter().filter(|setting| setting.is_secret) {
                if let Some(text) = layers.raw.get(setting.key).map(|raw| raw.text.clone()) {
                    layers.check_exposure(setting.key, &text, &file);
                }
            }
        }
        for setting in settings {
            let found = variables(setting).find_map(|name| {
                let text = sources.variable(&name)?.to_owned();
                Some((name, text))
            });
            if let Some((name, text)) = found {
                layers.set(setting.key, text, Origin::Variable(name), 2);
            }
        }
        for (key, text) in &sources.flags {
            layers.set(key, text.clone(), Origin::Flag(flag(key)), 3);
        }
        layers
    }

    /// Warns if `text`, the value of `key`, has a URL with a login and `file` is world-readable.
    pub(super) fn check_exposure(&mut self, key: &str, text: &str, file: &Path) {
        let is_public = file.metadata().is_ok_and(|metadata| metadata.mode() & 0o004 != 0);
        if is_public && secrets::hidden_in(text) != text {
            self.exposed.push(format!(
                "every user of this machine can read the password of {key:?} in {}: let only the \
                 server's user read that file",
                file.display()
            ));
        }
    }

    fn kinds(&self) -> Vec<(&'static str, Kind)> {
        self.settings.iter().map(|setting| (setting.key, setting.kind)).collect()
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
                return self.errors.push(ConfigError::File { file: name, text });
            }
        };
        match crate::config::nodes::decode(&name, &bytes) {
            Ok(text) => self.text(&name, &text),
            Err(why) => self.errors.push(why),
        }
    }

    fn text(&mut self, file: &str, text: &str) {
        let source = Source { file, text };
        let mut root = match source.parse() {
            Ok(root) => root,
            Err(why) => return self.errors.push(why),
        };
        // The files that earlier releases have generated end with this table.
        self.errors.extend(source.lift(root.get_mut(), "log", &names(&self.kinds(), "")));
        let root = Table { source, title: "the configuration", entries: root.get_ref(), at: 0 };
        self.table(&root, "");
        match root.get("log") {
            None => {}
            Some((DeValue::Table(entries), span)) => {
                self.table(&Table { source, title: "[log]", entries, at: span.start }, "log.");
            }
            Some((_, span)) => self.errors.push(source.error(
                span.start,
                "\"log\" is a table; write [log], with its keys in lines below",
            )),
        }
    }

    /// Reads the keys of a table. `prefix` is its name with a dot, or empty for the top level.
    fn table(&mut self, table: &Table<'_>, prefix: &str) {
        let kinds = self.kinds();
        let mut allowed = names(&kinds, prefix);
        if prefix.is_empty() {
            allowed.push("log");
        }
        self.errors.extend(table.unknown(&allowed, &["log"]));
        for (key, given) in values(table, prefix, &kinds, &mut self.errors) {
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
        let complaint = origin.error(text);
        self.errors.push(complaint);
    }

    /// The value of a key, parsed by `parse`; `None` if it is unset or invalid. Records an
    /// error once, even if the key is read again.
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
                let complaint = raw.origin.error(format!("{key}: {why}"));
                if !self.errors.contains(&complaint) {
                    self.errors.push(complaint);
                }
                None
            }
        }
    }

    /// The value of a key, if a variable sets it. `read` accepts every text.
    pub(super) fn of_variable<T>(&self, key: &str, read: fn(&str) -> T) -> Option<Given<T>> {
        let raw = self.raw.get(key).filter(|raw| matches!(raw.origin, Origin::Variable(_)))?;
        Some(Given { value: read(&raw.text), origin: raw.origin.clone() })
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
    pub(super) fn misspelled_variables(&self) -> Vec<String> {
        let mut allowed: Vec<String> = self.settings.iter().flat_map(variables).collect();
        allowed.extend(OTHER_VARIABLES.map(str::to_owned));
        allowed.extend(chat_settings::KEYS.map(|(key, _)| variable(key)));
        let all: Vec<&str> = allowed.iter().map(String::as_str).collect();
        let ours = self.sources.environment.iter().map(|(name, _)| name.as_str());
        let ours = ours.filter(|name| {
            name.starts_with("RUSTCHAT_")
                && !name.starts_with(TEST_VARIABLES)
                && !all.contains(name)
        });
        let words = ours.map(|name| match near(name, &all) {
            Some(nearest) => format!("unknown variable {name}; did you mean {nearest}?"),
            None => format!("unknown variable {name}"),
        });
        words.collect()
    }
}

/// The variables of a setting, in the order of precedence.
fn variables(setting: &Declaration) -> impl Iterator<Item = String> {
    std::iter::once(variable(setting.key)).chain(setting.shared_variable.map(str::to_owned))
}

fn near<'k>(name: &str, allowed: &[&'k str]) -> Option<&'k str> {
    // `nearest` compares in lower case.
    let lower: Vec<String> = allowed.iter().map(|name| name.to_lowercase()).collect();
    let all: Vec<&str> = lower.iter().map(String::as_str).collect();
    let found = nearest(name, &all)?;
    allowed.iter().find(|name| name.to_lowercase() == found).copied()
}
