//! Names the position at which `--tail --all` resumes. Each conversation and each output file has a
//! position of its own.

use super::args::ChatArgs;
use super::connect::{own_settings, state_dir, user, user_name};
use rustchat_cli_core::console::output::{file, warn};
use rustchat_client_core::device::Device;
use std::path::Path;

pub(super) struct Reader {
    command: String,
    /// Empty for a pipe.
    file: String,
}

impl Reader {
    pub(super) fn of(args: &ChatArgs) -> Self {
        let with = args.tail.as_ref().and_then(Option::as_deref).unwrap_or_default();
        let file = file().map(|file| file.display().to_string()).unwrap_or_default();
        Self { command: format!("tail {with} "), file }
    }

    /// The name that the device stores.
    pub(super) fn name(&self) -> String {
        format!("{}{}", self.command, self.file)
    }

    /// Warns if the command has a position on this machine, but only for other output files.
    pub(super) fn warn_if_output_is_new(&self, args: &ChatArgs) {
        // Each terminal has another name, and nobody expects it to continue a log.
        if !Path::new(&self.file).is_file() {
            return;
        }
        let known = known_readers(args).unwrap_or_default();
        if !known.contains(&self.name()) && known.iter().any(|it| it.starts_with(&self.command)) {
            warn(
                "warning: --all has a position for each output file, and this output is new: it \
                 does not continue where another one stopped. If the file name changes between \
                 runs, always write through a pipe, as in `| cat >> FILE`",
            );
        }
    }
}

/// `None` if the options are wrong, which the login reports.
fn known_readers(args: &ChatArgs) -> Option<Vec<String>> {
    let named = user_name(&args.connect, &own_settings(&args.connect).ok()?).ok()??;
    let (name, _home) = user(&named).ok()?;
    Some(Device::readers(&state_dir(&args.connect).ok()?, &name))
}
