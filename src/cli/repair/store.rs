//! `rustchat store check`: inspects the data directory or database of a stopped server.

use clap::{Args, Subcommand};
use rustchat_admin_api::progress::Progress;
use rustchat_backup::recovery::entries::commands;
use rustchat_chat::ids::LogIndex;
use rustchat_chat::rows;
use rustchat_chat::text::units::size_in_words;
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::console::progress::Meter;
use rustchat_cli_core::machine::data_location::DataLocationArgs;
use rustchat_cli_core::machine::data_owner::KeepOwner;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::stores;
use rustchat_store::check::{self, Replay, Report, StoppedStore, StoreSummary};
use rustchat_store::record::LogEntry;
use rustchat_store::{SnapshotPage, StoreError};
use rustchat_wire::peer::export::ExportKey;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{self, BufWriter, Write};
use std::path::PathBuf;

#[derive(Clone, Debug, Args)]
pub struct StoreArgs {
    #[command(subcommand)]
    pub command: StoreCommand,
}

#[derive(Clone, Debug, Subcommand)]
pub enum StoreCommand {
    /// Check a stopped server's data for corruption, without modifying it
    Check {
        /// Also print the contents, one line per user, conversation, file and message
        #[arg(long)]
        dump: bool,
        /// Print one JSON document
        #[arg(long, conflicts_with = "dump")]
        json: bool,
        /// The same as --data
        #[arg(conflicts_with = "data")]
        dir: Option<PathBuf>,
        #[command(flatten)]
        location: DataLocationArgs,
    },
}

/// Checks the data, and prints it with `--dump`.
pub(crate) fn run(command: &StoreCommand) -> Outcome {
    let StoreCommand::Check { dump, json, dir, location } = command;
    let mut args = location.clone();
    args.store.data = dir.clone().or(args.store.data);
    let location = args.find_to_read()?.location;
    let _owner = KeepOwner::of_data(&location);
    let meter = Meter::step("reading the log");
    let store = Metered { store: stores::open_stopped(&location)?, meter };
    let report = if *dump {
        let mut out = BufWriter::new(output());
        let report = check::check(&store, &mut out, &commands, true)?;
        out.flush()?;
        report
    } else {
        check::check(&store, &mut io::sink(), &commands, true)?
    };
    if *json {
        print_json_line(document(&report))?;
    } else if !dump {
        summary(&mut output(), &report)?;
    }
    match report.broken {
        None => Ok(End::Done),
        Some(what) => Err(Failure::text(Kind::Data, what)),
    }
}

/// A store that shows how much of its history has been read.
struct Metered {
    store: Box<dyn StoppedStore>,
    meter: Meter,
}

impl StoppedStore for Metered {
    fn head(&self) -> StoreSummary {
        self.store.head()
    }

    fn entries(&self) -> &BTreeMap<LogIndex, LogEntry> {
        self.store.entries()
    }

    fn load(&self) -> Result<Vec<rows::Write>, StoreError> {
        self.store.load()
    }

    fn export(
        &self,
        after: Option<ExportKey>,
        upto: LogIndex,
    ) -> Result<Option<SnapshotPage>, StoreError> {
        let done = after.map_or(0, |key| key.index.0);
        self.meter.set(Progress::part("checking messages", done, upto.0));
        self.store.export(after, upto)
    }

    fn hash_at(&self, index: LogIndex) -> Result<Option<[u8; 32]>, StoreError> {
        self.store.hash_at(index)
    }
}

/// The indexes of the first and the last entry.
fn log_range(Report { bounds, .. }: &Report) -> (LogIndex, LogIndex) {
    let first = bounds.purged.map_or(LogIndex(1), |id| id.index + 1);
    (first, bounds.last.map_or(LogIndex::ZERO, |id| id.index))
}

fn document(report: &Report) -> Value {
    let (first, last) = log_range(report);
    json!({
        "applied": report.checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index),
        "cluster": report.identity.cluster.map(|cluster| cluster.to_string()),
        "conversations": report.conversations,
        "damage": report.broken,
        "file_bytes": report.file_bytes,
        "files": report.files,
        "held_slots": report.shards.held_by(report.identity.raft_id).len(),
        "log": { "first": first, "last": last },
        "messages": report.messages,
        "node": report.identity.node_id.to_string(),
        "pending": report.pending,
        "rooms": report.rooms,
        "users": report.users,
    })
}

fn summary(out: &mut impl Write, report: &Report) -> io::Result<()> {
    let Report { identity, checkpoint, .. } = report;
    match identity.cluster {
        Some(cluster) => writeln!(out, "cluster        {cluster}")?,
        None => writeln!(out, "cluster        none yet")?,
    }
    writeln!(out, "server         {}", identity.node_id)?;
    let (first, last) = log_range(report);
    writeln!(out, "log            entries {first} to {last}")?;
    writeln!(out, "applied        {}", checkpoint.applied.map_or(LogIndex::ZERO, |id| id.index))?;
    writeln!(out, "pending        {}", report.pending)?;
    writeln!(out, "users          {}", report.users)?;
    writeln!(out, "conversations  {}", report.conversations)?;
    writeln!(out, "rooms          {}", report.rooms)?;
    writeln!(out, "messages       {}", report.messages)?;
    if report.files > 0 {
        let bytes = size_in_words(report.file_bytes);
        writeln!(out, "files          {} ({bytes} on this server)", report.files)?;
    }
    if let Some(part) = report.part() {
        writeln!(out, "history        {part}")?;
    }
    let hash = match report.replay {
        Some(Replay::Whole) => "matches the log, entry by entry",
        _ => "matches the last entry; older entries of the log are purged",
    };
    writeln!(out, "rolling hash   {}", if report.broken.is_none() { hash } else { "-" })
}
