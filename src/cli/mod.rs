//! The command line: arguments ([`args`]), results and exit codes ([`outcome`]), and one module per
//! command.

mod account;
pub mod args;
mod config;
mod connect;
mod keys;
mod lines;
mod manual;
mod operate;
pub mod outcome;
mod output;
mod setting_args;
pub(crate) mod signals;
pub mod usage;

mod archive;
mod backup;
mod bench;
mod chat;
mod chat_options;
mod chat_session;
mod dash;
mod effective;
mod events;
mod export;
mod first_login;
mod installed;
mod owner;
mod pipe;
mod place;
mod progress;
pub(crate) mod proto;
mod recover;
mod reload;
mod search;
mod selftest;
mod send;
mod serve;
mod service;
mod setup;
mod shell;
mod start;
mod status;
mod store;
mod support_bundle;
mod systemd;
mod tail;

use crate::demo;
use args::Command;
use outcome::{Failure, Kind, Outcome};
use rustchat_chat::limits;
use std::io::Write;
use std::time::Duration;

/// How long a finished command waits for its blocking tasks.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(500);

/// Runs a command and flushes its output. `main` turns the result into an exit code.
pub fn run(command: Command) -> Outcome {
    let end = execute(command)?;
    output::output().flush()?;
    Ok(end)
}

fn execute(command: Command) -> Outcome {
    match command {
        Command::Serve(args) => wait_for(serve::run(&args)),
        Command::Chat(args) if args.send.is_some() => until_done(send::run(&args), Duration::ZERO),
        Command::Chat(args) if args.tail.is_some() => until_done(tail::run(&args), Duration::ZERO),
        Command::Chat(args) => wait_for(chat::run(&args)),
        Command::Search(args) => until_done(search::run(&args), Duration::ZERO),
        Command::Export(args) => until_done(export::run(&args), Duration::ZERO),
        Command::Irc(command) => wait_for(interruptible(account::irc(&command))),
        Command::Devices(args) => wait_for(interruptible(account::devices(&args))),
        Command::Logout(args) => wait_for(interruptible(account::logout(&args))),
        Command::Passwd(args) => wait_for(interruptible(account::passwd(&args))),
        Command::Status(args) => wait_for(status::run(&args)),
        Command::Events(args) => wait_for(events::run(&args)),
        Command::Dash(args) => wait_for(dash::run(&args)),
        Command::Demo(args) => wait_for(demo::run(&args)),
        Command::Bench(args) => wait_for(bench::run(&args)),
        Command::Verify(args) => wait_for(operate::verify(&args)),
        Command::Health(args) => wait_for(operate::health(&args)),
        Command::Member(args) => wait_for(operate::member(&args.command)),
        Command::Leader(args) => wait_for(operate::leader(&args.command)),
        Command::Drain { args, force } => wait_for(operate::drain(&args, force)),
        Command::Undrain(args) => wait_for(operate::undrain(&args)),
        Command::Keys(args) => keys::run(&args.command),
        Command::Registration(args) => wait_for(operate::registration(&args)),
        Command::Rooms(args) => wait_for(operate::rooms(&args.command)),
        Command::Hook(command) => wait_for(operate::hooks::hook(&command)),
        Command::Bot(command) => wait_for(operate::hooks::bot(&command)),
        Command::Retention(args) => wait_for(operate::space::retention(&args)),
        Command::Quota(args) => wait_for(operate::space::quota(&args)),
        Command::Link(args) => wait_for(operate::link(&args.command)),
        Command::User(args) => wait_for(operate::user(&args.command)),
        Command::Invite(args) => wait_for(operate::invite(&args)),
        Command::Setup(args) => setup::run(&args),
        Command::Selftest(args) => selftest::run(&args),
        Command::SupportBundle(args) => wait_for(support_bundle::run(&args)),
        Command::Proto => proto::run(),
        Command::Store(args) => store::run(&args.command),
        Command::Config(args) => config::run(&args.command),
        Command::Completions(args) => manual::completions(&args),
        Command::Man(args) => manual::pages(&args),
        Command::Backup(args) => backup::run(&args.command),
        Command::Recover(args) => recover::run(&args.command),
    }
}

/// Fails when a signal arrives, instead of ending the process at once, so that a password prompt
/// can turn the terminal's echo back on.
async fn interruptible(work: impl Future<Output = Outcome>) -> Outcome {
    let mut signals = signals::Signals::new()?;
    tokio::select! {
        end = work => end,
        () = signals.next() => {
            Err(Failure::text(Kind::Again, "stopped by a signal; the outcome may be unknown"))
        }
    }
}

/// Runs a command on a multi-threaded runtime.
fn wait_for(work: impl Future<Output = Outcome>) -> Outcome {
    until_done(work, SHUTDOWN_TIMEOUT)
}

/// Like [`wait_for`], with a limit for the blocking tasks that are left at the end. With zero, a
/// pending read of standard input or a name lookup does not delay the exit.
fn until_done(work: impl Future<Output = Outcome>, leftovers: Duration) -> Outcome {
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(cores.min(limits::WORKERS))
        .max_blocking_threads(limits::BLOCKING_THREADS)
        .enable_all()
        .build()?;
    let end = runtime.block_on(work);
    runtime.shutdown_timeout(leftovers);
    end
}
