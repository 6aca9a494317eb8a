//! The command line: arguments ([`args`]), results and exit codes ([`outcome`]), and one module per
//! command.

pub mod args;
pub mod help;
pub mod outcome;
pub(crate) mod proto;
pub mod usage;

mod account;
mod archive;
mod backup;
mod bench;
mod chat;
mod chat_args;
mod chat_options;
mod chat_session;
mod config;
mod connect;
mod connect_args;
mod dash;
mod data_location;
mod data_owner;
mod demo;
mod download;
mod effective_config;
mod events;
mod export;
mod first_login;
mod installed;
mod json;
mod keys;
mod last_store;
mod lines;
mod manual;
mod operate;
mod output;
mod pipe;
mod qr_code;
mod recover;
mod reload;
mod reserve;
mod runtime;
mod search;
mod selftest;
mod send;
mod send_file;
mod send_progress;
mod serve;
mod service;
mod service_user;
mod setting_args;
mod setup;
mod shell;
mod signals;
mod start;
mod status;
mod store;
mod support_bundle;
mod systemd;
mod tail;
mod targets;
mod unit;
mod web_keys;

use args::Command;
use outcome::Outcome;
use runtime::{interruptible, serve_until_done, until_done, wait_for};
use std::io::Write;
use std::time::Duration;

/// Runs a command and flushes its output. `main` turns the result into an exit code.
pub fn run(command: Command) -> Outcome {
    let end = execute(command)?;
    output::output().flush()?;
    Ok(end)
}

fn execute(command: Command) -> Outcome {
    match command {
        Command::Serve(args) => serve_until_done(serve::run(&args)),
        Command::Chat(args) if args.send.is_some() => match &args.file {
            Some(path) => until_done(send_file::run(&args, path), Duration::ZERO),
            None => until_done(send::run(&args), Duration::ZERO),
        },
        Command::Chat(args) if args.tail.is_some() => until_done(tail::run(&args), Duration::ZERO),
        Command::Chat(args) => wait_for(chat::run(&args)),
        Command::Search(args) => until_done(search::run(&args), Duration::ZERO),
        Command::Export(args) => until_done(export::run(&args), Duration::ZERO),
        Command::Download(args) => wait_for(download::run(&args)),
        Command::Irc(command) => wait_for(interruptible(account::irc::run(&command))),
        Command::Devices(args) => wait_for(interruptible(account::devices::run(&args))),
        Command::Logout(args) => wait_for(interruptible(account::logout::run(&args))),
        Command::Passwd(args) => wait_for(interruptible(account::passwd::run(&args))),
        Command::Status(args) => wait_for(status::run(&args)),
        Command::Events(args) => wait_for(events::run(&args)),
        Command::Dash(args) => wait_for(dash::run(&args)),
        Command::Demo(args) => wait_for(demo::run(&args)),
        Command::Bench(args) => wait_for(bench::run(&args)),
        Command::Verify(args) => wait_for(operate::verify::verify(&args)),
        Command::Health(args) => wait_for(operate::show::health(&args)),
        Command::Member(args) => wait_for(operate::members::member(&args.command)),
        Command::Leader(args) => wait_for(operate::members::leader(&args.command)),
        Command::Drain { args, yes } => wait_for(operate::members::drain(&args, yes)),
        Command::Undrain(args) => wait_for(operate::members::undrain(&args)),
        Command::Keys(args) => keys::run(&args.command),
        Command::Registration(args) => wait_for(operate::registration::registration(&args)),
        Command::Rooms(args) => wait_for(operate::rooms::rooms(&args.command)),
        Command::Hook(command) => wait_for(operate::hooks::hook(&command)),
        Command::Bot(command) => wait_for(operate::hooks::bot(&command)),
        Command::Retention(args) => wait_for(operate::space::retention(&args)),
        Command::Quota(args) => wait_for(operate::space::quota(&args)),
        Command::Link(args) => wait_for(operate::links::link(&args.command)),
        Command::User(args) => wait_for(operate::users::user(&args.command)),
        Command::Invite(args) => wait_for(operate::invitations::invite(&args)),
        Command::Setup(args) => setup::run(&args),
        Command::Selftest(args) => selftest::run(&args),
        Command::SupportBundle(args) => wait_for(support_bundle::collect::run(&args)),
        Command::Proto { javascript } => proto::run(javascript),
        Command::Store(args) => store::run(&args.command),
        Command::Config(args) => config::run(&args.command),
        Command::Completions(args) => manual::completions(&args),
        Command::Man(args) => manual::pages(&args),
        Command::Backup(args) => backup::run(&args.command),
        Command::Recover(args) => recover::run(&args.command),
    }
}
