//! `rustchat setup`: creates a cluster as one archive for each server, or installs, changes and
//! repairs it over SSH.
//!
//! Start at [`run`]. The code in `remote` runs on the administrator's machine, and sends the requests
//! in `protocol` to the `agent` on each host.

mod add;
mod agent;
pub mod args;
pub mod configuration;
mod create;
mod directory;
mod files;
mod given_files;
mod install;
pub mod invitations;
mod nodes_text;
mod plan;
mod probe;
mod protocol;
mod remote;
mod server;
mod settings_text;
mod values;
mod web;

use args::{SetupArgs, SetupCommand};
pub use files::is_added_later;
use plan::ClusterPlan;
use remote::{connect, deploy, join, recover, restore, set, upgrade};
use rustchat_cli_core::connection::tunnel;
use rustchat_cli_core::outcome::Outcome;
use rustchat_cli_core::runtime::{interruptible, until_done, wait_for};

pub fn run(args: &SetupArgs) -> Outcome {
    match &args.command {
        Some(SetupCommand::Install { archive, into }) => install::run(archive, into),
        Some(SetupCommand::Add(args)) if args.join.remote.ssh.is_some() => {
            over_ssh(join::add(args))
        }
        Some(SetupCommand::Add(args)) => add::run(args),
        Some(SetupCommand::Replace(args)) => over_ssh(join::replace(args)),
        Some(SetupCommand::Upgrade(args)) => over_ssh(upgrade::run(args)),
        Some(SetupCommand::Set(args)) => over_ssh(set::run(args)),
        Some(SetupCommand::Recover(args)) => over_ssh(recover::run(args)),
        Some(SetupCommand::Restore(args)) => over_ssh(restore::run(args)),
        Some(SetupCommand::Connect(args)) => over_ssh(connect::run(args)),
        Some(SetupCommand::Agent { package }) => until_done(agent::run(package.as_deref())),
        Some(SetupCommand::Relay) => until_done(tunnel::relay()),
        None if args.remote.ssh.is_some() => over_ssh(deploy::run(&ClusterPlan::of(args)?, args)),
        None => create::run(&ClusterPlan::of(args)?, args.json),
    }
}

fn over_ssh(work: impl Future<Output = Outcome>) -> Outcome {
    wait_for(interruptible(Box::pin(work)))
}
