//! The command line: arguments ([`args`]), results and exit codes ([`outcome`]), and one folder for
//! each group of commands in `--help`. No group imports another.

pub mod args;
pub mod help;
pub mod usage;
pub use rustchat_cli_core::outcome;

// The four groups.
mod administer;
mod chat;
mod repair;
mod start;

// The commands outside the groups.
mod bench;
mod manual;
pub(crate) mod proto;

use administer::{
    backup, dash, drill, events, hooks, invitations, links, login_policy, members, push,
    registration, rooms, space, status, teams, users,
};
use args::Command;
use chat::{account, download, export, screen, search, send, tail, team};
use outcome::Outcome;
use repair::{health, recover, store, support_bundle, verify};
use rustchat_cli_core::console::output;
use rustchat_cli_core::runtime::{interruptible, serve_until_done, until_done, wait_for};
use start::server::serve;
use start::{config, demo, keys, selftest};
use std::io::Write;

/// Runs a command and flushes its output. `main` turns the result into an exit code.
pub fn run(command: Command) -> Outcome {
    let end = execute(command)?;
    output::output().flush()?;
    Ok(end)
}

fn execute(command: Command) -> Outcome {
    match command {
        Command::Demo(args) => wait_for(demo::run(&args)),
        Command::Setup(args) => rustchat_setup::run(&args),
        Command::Serve(args) => serve_until_done(serve::run(&args)),
        Command::Config(command) => config::run(&command),
        Command::Selftest(command) => selftest::run(&command),
        Command::Keys(command) => keys::run(&command),

        Command::Chat(args) if args.send.is_some() => match &args.file {
            Some(path) => until_done(send::file::run(&args, path)),
            None => until_done(send::run(&args)),
        },
        Command::Chat(args) if args.tail.is_some() => until_done(tail::run(&args)),
        Command::Chat(args) => wait_for(screen::run(&args)),
        Command::Download(args) => wait_for(download::run(&args)),
        Command::Search(args) => until_done(search::run(&args)),
        Command::Export(args) => until_done(export::run(&args)),
        Command::Irc(command) => wait_for(interruptible(account::irc::run(&command))),
        Command::Ntfy(args) => wait_for(interruptible(account::ntfy::run(&args))),
        Command::Devices(args) => wait_for(interruptible(account::devices::run(&args))),
        Command::Offduty(args) => wait_for(interruptible(account::off_duty::run(&args))),
        Command::Passwd(args) => wait_for(interruptible(account::passwd::run(&args))),
        Command::Factor(args) => wait_for(interruptible(account::factor::run(&args))),
        Command::Logout(args) => wait_for(interruptible(account::logout::run(&args))),

        Command::Status(args) => wait_for(status::run(&args)),
        Command::Dash(args) => wait_for(dash::run(&args)),
        Command::Events(args) => wait_for(events::run(&args)),
        Command::User(command) => wait_for(users::user(&command)),
        Command::Invite(args) => wait_for(invitations::invite(&args)),
        Command::Registration(args) => wait_for(registration::registration(&args)),
        Command::LoginPolicy(args) => wait_for(login_policy::run(&args)),
        Command::Rooms(command) => wait_for(rooms::rooms(&command)),
        Command::Hook(command) => wait_for(hooks::hook(&command)),
        Command::Bot(command) => wait_for(hooks::bot(&command)),
        Command::Team(teams::TeamCommand::Set(args)) if args.user.is_some() => {
            until_done(team::set(&args.login(), &args.team, &args.members, args.call.json))
        }
        Command::Team(command) => wait_for(teams::run(&command)),
        Command::Push(command) => wait_for(push::run(&command)),
        Command::Drill(args) => wait_for(drill::run(&args)),
        Command::Retention(args) => wait_for(space::retention(&args)),
        Command::Quota(args) => wait_for(space::quota(&args)),
        Command::Link(command) => wait_for(links::link(&command)),
        Command::Member(command) => wait_for(members::member(&command)),
        Command::Leader(command) => wait_for(members::leader(&command)),
        Command::Drain { args, yes } => wait_for(members::drain(&args, yes)),
        Command::Undrain(args) => wait_for(members::undrain(&args)),
        Command::Backup(command) => backup::run(&command),

        Command::Health(args) => wait_for(health::health(&args)),
        Command::Verify(args) => wait_for(verify::verify(&args)),
        Command::Store(args) => store::run(&args.command),
        Command::Recover(command) => recover::run(&command),
        Command::SupportBundle(args) => wait_for(support_bundle::collect::run(&args)),

        Command::Bench(command) => wait_for(bench::run(&command)),
        Command::Completions(args) => manual::completions(&args),
        Command::Man(args) => manual::pages(&args),
        Command::Proto { javascript, emoji } => proto::run(javascript, emoji),
    }
}
