//! `rustchat setup`: creates everything that a new cluster needs, as one archive for each server,
//! and installs such an archive.

pub(super) mod args;
mod create;
mod files;
mod install;
pub(super) mod invitations;
mod plan;

use super::outcome::Outcome;
use args::{SetupArgs, SetupCommand};

pub(super) fn run(args: &SetupArgs) -> Outcome {
    match &args.command {
        Some(SetupCommand::Install { archive, into }) => install::run(archive, into),
        None => create::run(&plan::Plan::of(args)?),
    }
}
