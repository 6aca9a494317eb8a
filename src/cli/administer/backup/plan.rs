//! Decides how a backup is encrypted, compressed and copied. Flags override variables. With `--dir`,
//! the settings of this machine's server come last.

use super::args::CreateArgs;
use super::copy::CopyCommand;
use super::rotation;
use rustchat_admin_api::backup_job::{CopySetting, Encryption};
use rustchat_backup::Header;
use rustchat_cli_core::config::settings::{BackupSettings, DEFAULT_FILE, Origin};
use rustchat_cli_core::machine::installed::{Machine, backup_variables};
use rustchat_cli_core::outcome::{Failure, Kind};
use std::path::Path;

pub(super) const KEYS_ADVICE: &str = "Set backup_recipients = [\"age1…\"] in rustchat.toml on each \
    server, or backup_recipients = [] to turn encryption off";

/// The keys of a backup, by their source.
enum Keys {
    /// `--recipient`, or `--no-encryption` if the list is empty.
    Flag(Vec<String>),
    /// The variable or the setting. An empty list turns encryption off.
    Setting(Vec<String>),
    Unset,
}

pub(super) struct Plan {
    keys: Keys,
    /// The backup goes into a directory on a server's machine.
    pub is_job: bool,
    /// It also rotates the directory, so it runs on a schedule.
    is_scheduled: bool,
    /// The backup is of the installed server's cluster, so it may carry that server's configuration.
    pub is_of_installed: bool,
    pub compress: bool,
    pub copy: Option<CopyCommand>,
    /// For the report to the server. `None` if this run says nothing about the nightly copies.
    pub copy_setting: Option<CopySetting>,
}

impl Plan {
    pub(super) fn new(args: &CreateArgs) -> Result<Self, Failure> {
        let is_job = args.dir.is_some() && (args.is_of_stopped() || !args.admin.is_remote());
        let machine = is_job.then(|| machine(args)).flatten();
        let of_server = machine.as_ref().map(Machine::backup).transpose()?.flatten();
        let file = machine.and_then(|machine| machine.settings?.file);
        let is_of_installed = file.is_some_and(|file| file == Path::new(DEFAULT_FILE));
        let BackupSettings { recipients, compress, copy } =
            of_server.unwrap_or_else(backup_variables);
        // A blank variable counts as not set.
        let is_opt_out = matches!(recipients.origin, Origin::Line { .. });
        let keys = if args.no_encryption || !args.recipient.is_empty() {
            Keys::Flag(args.recipient.clone())
        } else if is_opt_out || !recipients.value.is_empty() {
            Keys::Setting(recipients.value)
        } else {
            Keys::Unset
        };
        let command = match &args.copy {
            Some(text) => Some(text.clone()).filter(|text| text != "off"),
            None if args.dir.is_some() => copy.value,
            None => None,
        };
        let is_scheduled = is_job && args.keep.is_some();
        let copy_setting = if command.is_some() {
            is_scheduled.then_some(CopySetting::On)
        } else if args.copy.is_some() {
            // `--copy off` is for one run.
            None
        } else if copy.origin == Origin::Default {
            is_scheduled.then_some(CopySetting::Unset)
        } else {
            Some(CopySetting::Off)
        };
        Ok(Self {
            keys,
            is_job,
            is_scheduled,
            is_of_installed,
            compress: args.compress || compress.value,
            copy_setting,
            copy: command.map(|text| CopyCommand { text, limit: args.copy_within }),
        })
    }

    pub(super) const fn has_chosen_keys(&self) -> bool {
        !matches!(self.keys, Keys::Unset)
    }

    /// The recipients; `None` if they depend on the backup's header.
    pub(super) fn recipients(&self) -> Option<&[String]> {
        match &self.keys {
            Keys::Flag(keys) | Keys::Setting(keys) => Some(keys),
            Keys::Unset if self.is_job => None,
            Keys::Unset => Some(&[]),
        }
    }

    /// The recipients of a job that was given none: those that the cluster remembers. Fails if the
    /// cluster remembers none, although the previous backup was encrypted.
    pub(super) fn inherited<'h>(
        &self,
        head: &'h Header,
        dir: &Path,
    ) -> Result<&'h [String], Failure> {
        if head.backup_recipients.is_empty()
            && self.is_scheduled
            && let Some(previous) = rotation::newest_if_encrypted(dir, &head.cluster_name)?
        {
            let text = format!(
                "no backup was made, since it would not be encrypted, unlike {}. {KEYS_ADVICE}",
                previous.display()
            );
            return Err(Failure::text(Kind::Refused, text));
        }
        Ok(&head.backup_recipients)
    }

    /// The keys for the report to the server. A one-off backup with keys of its own, or without
    /// the variables of the systemd unit, says nothing about the nightly ones.
    pub(super) fn encryption(&self, expects_keys: bool) -> Option<Encryption> {
        match &self.keys {
            Keys::Setting(keys) => Some(Encryption::Recipients(keys.clone())),
            _ if !self.is_scheduled => None,
            Keys::Flag(keys) if !keys.is_empty() => Some(Encryption::Recipients(keys.clone())),
            Keys::Unset if expects_keys => Some(Encryption::Missing),
            Keys::Flag(_) | Keys::Unset => Some(Encryption::Unused),
        }
    }
}

/// `None` for data that is named directly, and may be any server's. With `--admin`, the command also
/// works without a readable configuration.
fn machine(args: &CreateArgs) -> Option<Machine> {
    let nodes = args.admin.nodes.as_deref();
    match args.location.config.as_deref() {
        Some(config) => Machine::of_server(Some(config), nodes).ok(),
        None if args.location.data.is_some() || args.location.names_store() => None,
        None => Machine::find(nodes).ok(),
    }
}
