//! `rustchat store check`: inspects the data directory or database of a stopped server. Decodes the
//! log entries here, since the store does not know their format.

use super::connect_args::node_id_parser;
use super::data_location;
use super::data_owner::KeepOwner;
use super::outcome::{End, Failure, Kind, Outcome};
use super::output::output;
use clap::{Args, Subcommand};
use rustchat_chat::command::Command;
use rustchat_chat::ids::{LogIndex, NodeId};
use rustchat_store::check::{self, Replay, Report};
use rustchat_store::record::LogEntry;
use rustchat_store::{StoreError, format};
use rustchat_wire::raft::{Batch, Payload};
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;

#[derive(Clone, Debug, Args)]
pub struct StoreArgs {
    #[command(subcommand)]
    pub command: StoreCommand,
}

#[derive(Clone, Debug, Subcommand)]
pub enum StoreCommand {
    /// Check the data for damage; changes nothing
    Check {
        /// Also print the contents, one line per user, conversation and message
        #[arg(long)]
        dump: bool,
        /// Data directory of a stopped server [default: where `serve` keeps it]
        #[arg(conflicts_with_all = ["store", "node", "nodes"])]
        dir: Option<PathBuf>,
        /// `embedded`, or the URL of a database, as given to `serve` [default: from nodes.conf]
        #[arg(long, value_name = "STORE")]
        store: Option<String>,
        /// Node ID of the server in nodes.conf [default: found by this machine's addresses]
        #[arg(long, value_name = "ID", value_parser = node_id_parser())]
        node: Option<NodeId>,
        /// File that lists the servers of the cluster [env: RUSTCHAT_NODES] [default: ./nodes.conf,
        /// else that of the installed server]
        #[arg(long, value_name = "FILE")]
        nodes: Option<PathBuf>,
    },
}

/// Checks the data, and prints it with `--dump`.
pub(super) fn run(command: &StoreCommand) -> Outcome {
    let StoreCommand::Check { dump, dir, store, node, nodes } = command;
    let location = data_location::find(dir.as_deref(), store.as_deref(), *node, nodes.as_deref())?;
    let _owner = KeepOwner::of_data(&location);
    let mut out = BufWriter::new(output());
    let report = if *dump {
        check::check(&*rustchat_server::stopped_store::open(&location)?, &mut out, &commands, true)?
    } else {
        let report = check::check(
            &*rustchat_server::stopped_store::open(&location)?,
            &mut io::sink(),
            &commands,
            true,
        )?;
        summary(&mut out, &report)?;
        report
    };
    out.flush()?;
    match report.broken {
        None => Ok(End::Done),
        Some(what) => Err(Failure::text(Kind::Data, what)),
    }
}

/// The time and the commands of a log entry; no commands if it is one of Raft's own entries.
pub(super) fn commands(entry: &LogEntry) -> Result<(u64, Vec<Command>), StoreError> {
    let index = entry.id.index;
    let wrong = |why| format::undecodable_entry(index, &why);
    let Payload::Batch(batch) = Payload::decode(entry.payload.clone()).map_err(wrong)? else {
        return Ok((0, Vec::new()));
    };
    let batch = Batch::decode(batch).map_err(wrong)?;
    let commands = batch.items.into_iter().map(|item| format::decode_command(index, item));
    let commands = commands.collect::<Result<Vec<_>, _>>()?;
    format::check_entry(index, &commands)?;
    Ok((batch.at_ms, commands))
}

fn summary(out: &mut impl Write, report: &Report) -> io::Result<()> {
    let Report { identity, bounds, checkpoint, .. } = report;
    match identity.cluster {
        Some(cluster) => writeln!(out, "cluster        {cluster}")?,
        None => writeln!(out, "cluster        none yet")?,
    }
    writeln!(out, "server         {}", identity.node_id)?;
    let first = bounds.purged.map_or(LogIndex(1), |id| id.index + 1);
    let last = bounds.last.map_or(LogIndex::ZERO, |id| id.index);
    writeln!(out, "log            entries {first} to {last}")?;
    writeln!(out, "applied        {}", checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index))?;
    writeln!(out, "pending        {}", report.pending)?;
    writeln!(out, "users          {}", report.users)?;
    writeln!(out, "conversations  {}", report.conversations)?;
    writeln!(out, "rooms          {}", report.rooms)?;
    writeln!(out, "messages       {}", report.messages)?;
    if let Some(part) = report.part() {
        writeln!(out, "history        {part}")?;
    }
    let hash = match report.replay {
        Some(Replay::Whole) => "matches the log, entry by entry",
        _ => "matches the last entry; older entries of the log are purged",
    };
    writeln!(out, "rolling hash   {}", if report.broken.is_none() { hash } else { "-" })
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Self {
        let kind = match &error {
            StoreError::Io(_) => Kind::Io,
            StoreError::Corrupt(_) | StoreError::NewerFormat(_) => Kind::Data,
            StoreError::NotOurs(_) => Kind::Config,
            StoreError::Unavailable(_) => Kind::Unavailable,
        };
        Self::new(kind, error)
    }
}
