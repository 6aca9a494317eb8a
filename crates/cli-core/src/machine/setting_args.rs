//! Command line options that are also server settings, and their conversion to [`Sources`].

use super::unit::Unit;
use crate::config::founded::absolute;
use crate::config::secrets::hidden_in;
use crate::config::settings::{
    DECLARATIONS, DEFAULT_FILE, Declaration, Sources, check, declaration, flag,
};
use crate::console::shell;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// Printed after the help of every command that takes settings.
pub const AFTER_HELP: &str = "\
Every setting is also available as a configuration file key and as an environment variable, such \
as RUSTCHAT_DATA or RUSTCHAT_LOG__LEVEL. The order of precedence, highest first, is: flags, \
environment variables, the configuration file, nodes.conf, defaults. Run \
`rustchat config show --origin` to see the effective settings and where each comes from.";

const CONFIG: &str = "config";

/// The settings that have a flag, each with the flag's name, which clap needs to be static.
static FLAGS: LazyLock<Vec<(&Declaration, String)>> = LazyLock::new(|| {
    let settings = DECLARATIONS.iter().filter(|setting| setting.has_flag());
    settings.map(|setting| (setting, flag(setting.key).replacen("--", "", 1))).collect()
});

#[derive(Clone, Debug, Default)]
pub struct SettingArgs {
    /// The configuration file.
    pub config: Option<PathBuf>,
    /// Key and value of every flag in use.
    pub flags: Vec<(&'static str, String)>,
}

impl Args for SettingArgs {
    fn augment_args(command: Command) -> Command {
        let help = format!(
            "Configuration file [env: RUSTCHAT_CONFIG] [default: {DEFAULT_FILE} if it exists]"
        );
        let config = Arg::new(CONFIG).long(CONFIG).value_name("FILE").help(help);
        let command = command.next_help_heading("Settings");
        let command = command.arg(config.value_parser(value_parser!(PathBuf)));
        command.args(FLAGS.iter().map(|(setting, name)| arg(setting, name)))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

fn arg(setting: &Declaration, name: &'static str) -> Arg {
    let arg = Arg::new(setting.key).long(name).help(setting.help());
    let arg = arg.conflicts_with_all(setting.conflicts_with);
    match setting.value_name() {
        Some(value_name) => arg.value_name(value_name).value_parser(checked(setting.key)),
        None => arg.action(ArgAction::SetTrue),
    }
}

impl FromArgMatches for SettingArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let value = |setting: &Declaration| match setting.value_name() {
            Some(_) => matches.get_one::<String>(setting.key).cloned(),
            None => matches.get_flag(setting.key).then(|| "true".to_owned()),
        };
        let flags = FLAGS.iter().filter_map(|(setting, _)| Some((setting.key, value(setting)?)));
        Ok(Self { config: matches.get_one(CONFIG).cloned(), flags: flags.collect() })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        let new = Self::from_arg_matches(matches)?;
        self.flags.retain(|(key, _)| new.value(key).is_none());
        self.flags.extend(new.flags);
        self.config = new.config.or(self.config.take());
        Ok(())
    }
}

/// A clap value parser that accepts valid values of the setting `key`.
pub fn checked(
    key: &'static str,
) -> impl Fn(&str) -> Result<String, String> + Clone + Send + Sync + 'static {
    move |text| check(key, text).map(|()| text.to_owned())
}

impl SettingArgs {
    /// The value of the flag for the setting `key`.
    pub(super) fn value(&self, key: &str) -> Option<&str> {
        self.flags.iter().find(|(other, _)| *other == key).map(|(_, value)| value.as_str())
    }

    /// These flags, the environment of this process, and the credential of the installed server.
    pub fn sources(&self) -> Sources {
        // Lossy: text that is not UTF-8 is reported where the setting is parsed.
        let text = |name: std::ffi::OsString| name.to_string_lossy().into_owned();
        let environment = std::env::vars_os().map(|(name, value)| (text(name), text(value)));
        let mut sources = Sources {
            file: self.config.clone(),
            flags: self.flags.clone(),
            environment: environment.collect(),
            unit_credential: None,
        };
        if sources.file().is_some_and(|file| absolute(&file) == absolute(DEFAULT_FILE.as_ref())) {
            sources.unit_credential = Unit::installed().and_then(|unit| unit.store_credential());
        }
        sources
    }

    /// These flags for a command line, without secrets and without the default file.
    pub fn shell_options(&self) -> String {
        let config = self.config.as_deref().filter(|file| *file != Path::new(DEFAULT_FILE));
        let config = config.map(|file| format!("--config {}", shell::path(file)));
        let flags = self.flags.iter().map(|(key, value)| {
            match declaration(key).and_then(Declaration::value_name) {
                Some(_) => format!("{} {}", flag(key), shell::word(&hidden_in(value))),
                None => flag(key),
            }
        });
        config.into_iter().chain(flags).collect::<Vec<_>>().join(" ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::error::ErrorKind;

    fn parse(words: &str) -> Result<SettingArgs, ErrorKind> {
        let command = SettingArgs::augment_args(Command::new("x").no_binary_name(true));
        let matches = command.try_get_matches_from(words.split(' ')).map_err(|why| why.kind())?;
        Ok(SettingArgs::from_arg_matches(&matches).unwrap())
    }

    #[test]
    fn flags_become_settings_and_options_again() {
        let args = parse("--log-keep 3 --insecure-plain --config /f").unwrap();
        let sources = args.sources();
        assert_eq!(sources.file, Some("/f".into()));
        let flags = [("insecure_plain", "true".to_owned()), ("log.keep", "3".to_owned())];
        assert_eq!(sources.flags, flags);
        assert_eq!(args.shell_options(), "--config /f --insecure-plain --log-keep 3");
    }

    #[test]
    fn flags_are_checked_unless_the_error_would_quote_a_password() {
        assert_eq!(parse("--copies 0").unwrap_err(), ErrorKind::ValueValidation);
        assert_eq!(parse("--store a --store-file b").unwrap_err(), ErrorKind::ArgumentConflict);
        assert_eq!(parse("--backup-copy cp").unwrap_err(), ErrorKind::UnknownArgument);
        parse("--store mongo://u:secret@h --https-proxy ftp://u:secret@h").unwrap();
    }
}
