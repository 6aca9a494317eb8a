//! `rustchat backup`: creates, checks and restores backups of a cluster.

pub(super) mod args;
pub(super) mod rollback;

mod create;
mod fetch;
mod merge;
mod read;
mod report;
mod restore;
mod rotation;
mod target;

use super::outcome::Outcome;
use args::BackupCommand;
use read::{about, open, verify};
use report::{print, print_verdict};
use rustchat_server::backup::inspect;

pub(super) fn run(command: &BackupCommand) -> Outcome {
    match command {
        BackupCommand::Create(args) => create::run(args),
        BackupCommand::Inspect { file, json } => {
            let checked = inspect(open(file)?, |_, _| Ok(())).map_err(|why| about(file, why))?;
            print(&checked, *json)
        }
        BackupCommand::Verify { file } => print_verdict(file, "whole", &verify(file)?),
        BackupCommand::Merge { files, location } => merge::run(files, location),
        BackupCommand::Restore { file, location, successor, move_aside, partial_ok, bump } => {
            let options = restore::RestoreOptions {
                successor: *successor,
                move_aside: *move_aside,
                partial_ok: *partial_ok,
                bump: *bump,
            };
            restore::run(file, location, &options)
        }
    }
}
