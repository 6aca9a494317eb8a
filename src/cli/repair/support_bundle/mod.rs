//! A support bundle: status, events, settings, metrics and logs in one archive, without secrets or
//! message text. It can be made without a leader, and with all servers down.

pub(crate) mod collect;
mod logs;

use rustchat_chat::text::printable;
use rustchat_cli_core::config::secrets::hidden_in;
use rustchat_cli_core::machine::archive::Files;
use std::fmt::Display;

/// The directory in the archive.
const TOP: &str = "rustchat-support";

#[derive(Default)]
struct Bundle {
    files: Files,
    /// Items that could not be collected, with the reasons.
    missing: Vec<String>,
}

impl Bundle {
    fn add(&mut self, name: &str, text: impl Display) {
        let text = format!("{}\n", text.to_string().trim_end());
        self.files.insert(format!("{TOP}/{name}"), text.into_bytes());
    }

    fn lacks(&mut self, what: impl Display, why: impl Display) {
        self.missing.push(printable(&hidden_in(&format!("{what}: {why}"))).into_owned());
    }
}
