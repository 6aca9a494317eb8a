//! `rustchat setup`: creates everything that a new cluster needs, as one archive for each server,
//! makes the archive of a further server, and installs an archive.

mod add;
pub(crate) mod args;
mod create;
mod files;
mod install;
pub(super) mod invitations;
mod plan;
mod server;
mod values;
mod web;

use crate::cli::outcome::Outcome;
use args::{SetupArgs, SetupCommand};
pub(super) use files::is_added_later;

pub(crate) fn run(args: &SetupArgs) -> Outcome {
    match &args.command {
        Some(SetupCommand::Install { archive, into }) => install::run(archive, into),
        Some(SetupCommand::Add(args)) => add::run(args),
        None => create::run(&plan::ClusterPlan::of(args)?, args.json),
    }
}
