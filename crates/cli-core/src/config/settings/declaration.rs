//! The properties of a setting that do not depend on the type of its value.

use crate::config::error::Origin;
use crate::config::values::{Kind, switch};

/// When a change to a setting takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Applies {
    Restart,
    Reload,
    /// The nightly backup job reads the setting. The server does not use it.
    NextBackup,
}

/// One entry of the table of settings.
#[derive(Clone, Copy, Debug)]
pub struct Declaration {
    /// The key in the configuration file. A dot separates the table from its key.
    pub key: &'static str,
    pub applies: Applies,
    /// The value names a file that the server reads, other than `nodes.conf`.
    pub is_file: bool,
    /// The value may contain a secret, so it must not be printed as it was written.
    pub is_secret: bool,
    /// A value for the example file, written as in a flag. Without one, the file has the default.
    pub example: Option<&'static str>,
    /// The doc comment of the entry.
    pub(super) doc: &'static str,
    /// The default as `config show` prints it, if it is a fixed value.
    pub(super) default: Option<fn() -> String>,
    /// Describes a default that depends on the machine, the cluster or other settings.
    pub(super) default_in_words: Option<&'static str>,
    /// A variable that other commands read too. The help names it, and the setting's own variable
    /// overrides it.
    pub(super) shared_variable: Option<&'static str>,
    /// The key of a setting whose flag cannot be combined with this one's.
    pub(crate) conflicts_with: Option<&'static str>,
    /// Whether `config show` lists the setting.
    pub(super) is_listed: bool,
    /// The minor version that added the setting, from 0.5 on. `config show` lists newer settings
    /// last, so that the others keep their lines.
    pub since: u8,
    pub(super) kind: Kind,
    pub(super) value_name: &'static str,
    pub(super) check: fn(&str) -> Result<(), String>,
}

impl Declaration {
    /// The values of the properties that an entry leaves out.
    pub(super) const USUAL: Self = Self {
        key: "",
        applies: Applies::Restart,
        is_file: false,
        is_secret: false,
        example: None,
        doc: "",
        default: None,
        default_in_words: None,
        shared_variable: None,
        conflicts_with: None,
        is_listed: true,
        since: 0,
        kind: Kind::Text,
        value_name: "",
        check: |_| Ok(()),
    };

    /// Whether `serve` and `config` have a flag for the setting.
    pub fn has_flag(&self) -> bool {
        self.applies != Applies::NextBackup
    }

    /// The name of the flag's value in the help. The flag of a switch has no value.
    pub(crate) fn value_name(&self) -> Option<&'static str> {
        (self.kind != Kind::Switch).then_some(self.value_name)
    }

    /// A one-line description of the setting.
    pub fn description(&self) -> &'static str {
        self.doc.trim()
    }

    /// The default, unless that is an empty list or a switch that is off.
    pub(super) fn notable_default(&self) -> Option<String> {
        let fixed = || Some(self.default?()).filter(|text| text != "none" && text != "false");
        self.default_in_words.map(str::to_owned).or_else(fixed)
    }

    /// The help of the flag.
    pub(crate) fn help(&self) -> String {
        let mut help = self.description().to_owned();
        if self.kind == Kind::List {
            help += ". Separate them with commas";
        }
        help.extend(self.shared_variable.map(|name| format!(" [env: {name}]")));
        help.extend(self.notable_default().map(|text| format!(" [default: {text}]")));
        help
    }

    /// The text of a flag as a value for the file.
    pub(super) fn typed(&self, text: &str) -> Result<toml::Value, String> {
        match self.kind {
            Kind::Number => text.parse::<u32>().map(Into::into).map_err(|why| why.to_string()),
            Kind::Switch => switch(text).map(Into::into),
            Kind::Amount => Ok(text.parse::<u32>().map_or_else(|_| text.into(), Into::into)),
            Kind::Text => Ok(text.into()),
            Kind::List => Ok(text.split_terminator(',').collect::<Vec<_>>().into()),
        }
    }
}

/// The value of one setting, as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingRow {
    /// Key as in the configuration file.
    pub key: String,
    /// Value without secrets.
    pub shown: String,
    /// Full value, secrets included: to compare, never to show.
    pub whole: String,
    /// A duration in words.
    pub words: Option<String>,
    pub origin: Origin,
    pub applies: Applies,
}
