//! `rustchat backup`: creates, checks and restores backups of a cluster.

pub(crate) mod args;

mod copy;
mod create;
mod fetch;
mod merge;
mod notify;
mod plan;
mod recipients;
mod report;
mod restore;
mod rotation;
mod target;

use args::BackupCommand;
use report::{document, print, print_verdict};
use rustchat_backup::inspect;
use rustchat_cli_core::backup_file::{Identities, about, open, verify};
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::outcome::Outcome;

pub(crate) fn run(command: &BackupCommand) -> Outcome {
    match command {
        BackupCommand::Create(args) => create::run(args),
        BackupCommand::Inspect { file, read } => {
            let opened = open(file, &read.identity)?;
            let checked = inspect(opened, |_, _| Ok(())).map_err(|why| about(file, why))?;
            if read.json { print_json_line(document(file, &checked)) } else { print(&checked) }
        }
        BackupCommand::Verify { file, read } => {
            let checked = verify(file, &Identities::read(&read.identity)?)?.checked;
            match read.json {
                true => print_json_line(document(file, &checked)),
                false => print_verdict(file, "whole", &checked),
            }
        }
        BackupCommand::Merge { files, read, location } => merge::run(files, read, location),
        BackupCommand::Restore(args) => restore::run(args),
    }
}
