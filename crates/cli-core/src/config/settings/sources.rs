//! The sources of a server's settings: flags, the environment and the configuration file.

use std::path::PathBuf;

/// The configuration file that is read by default, if it exists.
pub const DEFAULT_FILE: &str = "/etc/rustchat/rustchat.toml";

/// The variable with the path of the configuration file.
pub(super) const FILE_VARIABLE: &str = "RUSTCHAT_CONFIG";

/// The flags, variables and files that hold settings.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// The configuration file named by a flag.
    pub file: Option<PathBuf>,
    /// Key and value of every flag in use, such as `log.level` and `debug`.
    pub flags: Vec<(&'static str, String)>,
    /// All environment variables; those without our prefix are ignored.
    pub environment: Vec<(String, String)>,
    /// The file that the service's unit passes as the credential with the store's URL.
    pub unit_credential: Option<PathBuf>,
}

impl Sources {
    /// A variable of the environment. Empty counts as unset.
    pub(super) fn variable(&self, name: &str) -> Option<&str> {
        let found = self.environment.iter().find(|(n, value)| n == name && !value.is_empty());
        found.map(|(_, value)| value.as_str())
    }

    /// The configuration file: from the flag, else the variable, else the default file if it
    /// exists.
    pub fn file(&self) -> Option<PathBuf> {
        let named = self.file.clone().or_else(|| self.variable(FILE_VARIABLE).map(PathBuf::from));
        let usual = || Some(PathBuf::from(DEFAULT_FILE)).filter(|file| file.is_file());
        named.or_else(usual)
    }
}
