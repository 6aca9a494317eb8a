//! A server's own settings. Flags override the environment, which overrides the configuration file,
//! which overrides the defaults. Every value remembers its origin.

mod declaration;
mod declare;
#[cfg(test)]
mod example;
mod layers;
mod level;
mod sources;
mod store;
mod syntax;
mod table;

use super::error::ConfigError;
pub use super::error::{Given, Origin};
pub use super::values::{flag, variable};
pub use declaration::{Applies, Declaration, SettingRow};
use layers::Layers;
pub use sources::{DEFAULT_FILE, Sources};
use std::net::SocketAddr;
use std::path::PathBuf;
pub use store::STORE_CREDENTIAL;
pub use syntax::LogFormat;
pub use table::{BackupSettings, DECLARATIONS, LogSettings, PushSettings, Settings};

/// The keys of all settings. A dot separates the table from its key.
pub const KEYS: [&str; DECLARATIONS.len()] = {
    let mut keys = [""; DECLARATIONS.len()];
    let mut at = 0;
    while at < keys.len() {
        keys[at] = DECLARATIONS[at].key;
        at += 1;
    }
    keys
};

pub fn declaration(key: &str) -> Option<&'static Declaration> {
    DECLARATIONS.iter().find(|setting| setting.key == key)
}

/// Checks whether `text` is a valid value for `key`, for flags. Paths and URLs that may contain a
/// password are checked only when the settings are read.
pub fn check(key: &str, text: &str) -> Result<(), String> {
    declaration(key).map_or(Ok(()), |setting| (setting.check)(text))
}

/// The text of a flag as a value for the file.
pub fn typed(key: &str, text: &str) -> Result<toml::Value, String> {
    let unknown = || format!("unknown key {key:?}; `rustchat config show` lists them");
    declaration(key).ok_or_else(unknown)?.typed(text)
}

impl Settings {
    /// The settings that `config show` lists, in its order.
    pub(crate) fn rows(&self) -> Vec<SettingRow> {
        let all = DECLARATIONS.iter().zip(Self::ROWS);
        let mut listed: Vec<_> = all.filter(|(setting, _)| setting.is_listed).collect();
        listed.sort_by_key(|(setting, _)| setting.since);
        listed.into_iter().map(|(setting, row)| row(self, setting)).collect()
    }

    /// Takes the values from `new` that need no restart.
    pub fn reload(&mut self, new: &Self) {
        for (setting, copy) in DECLARATIONS.iter().zip(Self::COPIES) {
            if setting.applies != Applies::Restart {
                copy(self, new);
            }
        }
    }
}

impl Sources {
    /// The path of `nodes.conf`, even if other settings are invalid.
    pub fn nodes(&self) -> Option<Given<PathBuf>> {
        Layers::gather(self, DECLARATIONS).path("nodes")
    }

    /// Reads and checks all settings. Returns all errors, each with its file and line, variable or
    /// flag.
    pub fn load(&self) -> Result<Settings, Vec<ConfigError>> {
        let (settings, errors) = self.load_valid();
        if errors.is_empty() { Ok(settings) } else { Err(errors) }
    }

    /// The settings with defaults in place of the invalid ones, and the errors.
    pub(crate) fn load_valid(&self) -> (Settings, Vec<ConfigError>) {
        let mut layers = Layers::gather(self, DECLARATIONS);
        // An invalid log level is reported before the other invalid values.
        syntax::LOG_LEVEL.read(&mut layers, "log.level");
        let mut settings = Settings::read(&mut layers);
        settings.warnings.append(&mut layers.exposed);
        check_gateways(&mut layers, &settings);
        let mut errors = layers.errors;
        errors.dedup();
        (settings, errors)
    }
}

/// Checks the settings of the gateways against each other.
fn check_gateways(layers: &mut Layers<'_>, settings: &Settings) {
    for (key, other) in [("tls_cert", "tls_key"), ("tls_key", "tls_cert")] {
        if layers.rank(key).is_some() && layers.rank(other).is_none() {
            layers.complain(key, &format!("{key:?} is set without {other:?}; set both"));
        }
    }
    let has_acme = settings.acme.value.is_some();
    if has_acme && settings.tls_cert.is_some() {
        layers.complain("acme", "\"acme\" and \"tls_cert\" are both set; leave one out");
    }
    if has_acme && settings.web.value.is_none() {
        let text = "\"acme\" is validated on the page's port; set \"web\", or turn \"acme\" off";
        layers.complain("acme", text);
    }
    let no_certificate = settings.insecure_plain.value && settings.tls_cert.is_none() && !has_acme;
    let hook_port = settings.hooks.value.filter(|address| Some(*address) != settings.web.value);
    for (key, address) in [("irc", settings.irc.value), ("hooks", hook_port)] {
        if no_certificate && address.is_some_and(|address| !address.ip().is_loopback()) {
            let text = "works without TLS only on loopback; set tls_cert and tls_key";
            layers.complain(key, &format!("{key:?} {text}"));
        }
    }
    let all = [("irc", settings.irc.value), ("hooks", hook_port), ("web", settings.web.value)];
    for (at, (key, address)) in all.iter().enumerate() {
        let Some(address) = *address else { continue };
        let same = all[..at].iter().find(|(_, other)| other.is_some_and(|it| overlap(it, address)));
        if let Some((other, _)) = same {
            let text = format!("{other:?} and {key:?} have the same address; change one port");
            layers.complain(key, &text);
        }
    }
}

/// Whether no two sockets can listen on these addresses.
fn overlap(a: SocketAddr, b: SocketAddr) -> bool {
    let has_wildcard = a.ip().is_unspecified() || b.ip().is_unspecified();
    a == b || (has_wildcard && a.port() == b.port() && a.is_ipv4() == b.is_ipv4())
}

#[cfg(test)]
mod tests;
