//! `rustchat events`: merges the events of all servers into one history. Administrators also get
//! the audit trail. Works without a leader.

use super::audit::AuditReader;
use clap::Args;
use futures::future::join_all;
use rustchat_chat::ids::NodeId;
use rustchat_chat::text::units::duration;
use rustchat_chat::text::{printable, printable_json};
use rustchat_cli_core::config::SINGLE_CLIENT_PORT;
use rustchat_cli_core::connection::targets::find_targets;
use rustchat_cli_core::console::output::{reader_closed, warn};
use rustchat_cli_core::console::signals::Signals;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::outcome::{End, Failure, Kind, Outcome};
use rustchat_cli_core::shared_args::{SeekArgs, TargetArgs};
use rustchat_net::security::Security;
use rustchat_net::survey::{ask, ask_all, read_back};
use rustchat_os::clock::now_ms;
use rustchat_report::audit::Record;
use rustchat_report::event_text::{self, Group};
use rustchat_report::timeline::{Timeline, TimelineEntry};
use rustchat_report::{NodeReport, document};
use rustchat_wire::code::EventKind;
use rustchat_wire::status::Event;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::pin::pin;
use std::time::Duration;

/// Poll interval of `--follow`.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How far back the audit trail is shown without `--since`.
const AUDIT_SINCE: Duration = Duration::from_secs(86_400);
/// Time limit for a page of the audit trail that was asked for.
const AUDIT_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Clone, Debug, Args)]
pub struct EventsArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    #[command(flatten)]
    pub seek: SeekArgs,
    /// Print one JSON object per line
    #[arg(long)]
    pub json: bool,
    /// Keep printing new events until interrupted
    #[arg(long)]
    pub follow: bool,
    /// Show only events newer than this, such as 1h, 15m or 90s
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub since: Option<Duration>,
    /// Show only events of these kinds [default: all]
    #[arg(long, value_name = "KIND", value_enum, value_delimiter = ',')]
    pub kind: Vec<KindName>,
    /// Timeout for each server's response
    #[arg(long, alias = "timeout", value_name = "TIME", default_value = "2s")]
    #[arg(value_parser = duration)]
    pub within: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum KindName {
    /// Elections, leadership changes and their causes
    Election,
    /// Servers that were added, removed, started, stopped or drained
    Member,
    /// Disk and database events
    Disk,
    /// Federation links to other clusters
    Link,
    /// The audit log (administrators only): the kinds admin, login and refused. Covers the last day
    /// unless you pass --since
    Audit,
    /// Admin commands
    Admin,
    /// Logins and registrations
    Login,
    /// Rejected logins and admin commands
    Refused,
}

/// Prints the events of all servers. Names servers that do not answer on standard error, since
/// events that only they know are missing.
pub(crate) async fn run(args: &EventsArgs) -> Outcome {
    let mut signals = Signals::new()?;
    let (targets, security) = find_targets(&args.target, &args.seek).await?;
    let rows = tokio::select! {
        rows = ask_all(targets, args.within, Some(0), security) => rows,
        () = signals.next() => return Ok(End::Done),
    };
    let mut timeline = Timeline::of_whole_past();
    for row in &rows {
        timeline.add_events(row);
    }
    if let Some(since) = args.since {
        tokio::select! {
            () = read_back(&rows, &mut timeline, ago(since), args.within, security) => {}
            () = signals.next() => return Ok(End::Done),
        }
    }
    let printer = Printer::new(args);
    let mut trail = AuditTrail::open(args, &rows).await?;
    let records = tokio::select! {
        records = trail.read(&rows, &printer) => records?,
        () = signals.next() => return Ok(End::Done),
    };
    if !printer.print(timeline.entries(), &records, &timeline)? {
        return Ok(End::Done);
    }
    if args.follow {
        return follow(args, security, rows, timeline, trail, printer, signals).await;
    }
    let silent: Vec<_> = rows.iter().filter(|row| row.fresh().is_none()).collect();
    for row in &silent {
        let why = row.error.as_ref().map_or("no answer", |failure| failure.cause.code());
        warn(&format!("{} does not answer ({why})", row.name()));
    }
    Ok(match silent.len() {
        0 if trail.missing.is_empty() => End::Done,
        all if all == rows.len() => End::NoAnswer,
        _ => End::Degraded,
    })
}

/// Polls for new events until a signal arrives or the reader of standard output has closed it.
async fn follow(
    args: &EventsArgs,
    security: Security,
    rows: Vec<NodeReport>,
    mut timeline: Timeline,
    mut trail: AuditTrail,
    printer: Printer,
    mut signals: Signals,
) -> Outcome {
    let mut node_ids: BTreeMap<String, Option<NodeId>> =
        rows.into_iter().map(|row| (row.addr, row.node_id)).collect();
    let mut output_closed = pin!(reader_closed());
    loop {
        tokio::select! {
            () = tokio::time::sleep(POLL_INTERVAL) => {}
            () = signals.next() => return Ok(End::Done),
            () = &mut output_closed => return Ok(End::Done),
        }
        let questions = node_ids.iter().map(|(addr, node_id)| {
            let after = node_id.and_then(|node_id| timeline.last_id(node_id)).unwrap_or(0);
            ask(addr.clone(), args.within, Some(after), security)
        });
        let rows = tokio::select! {
            rows = join_all(questions) => rows,
            () = signals.next() => return Ok(End::Done),
        };
        let records = tokio::select! {
            records = trail.read(&rows, &printer) => records?,
            () = signals.next() => return Ok(End::Done),
        };
        let mut new: BTreeSet<(NodeId, u64)> = BTreeSet::new();
        for row in rows {
            new.extend(timeline.add_events(&row).iter().map(|event| (event.node_id, event.id)));
            learn(&mut node_ids, &row);
        }
        let mut entries = timeline.entries();
        entries.retain(|entry| new.contains(&(entry.event.node_id, entry.event.id)));
        if !printer.print(entries, &records, &timeline)? {
            return Ok(End::Done);
        }
    }
}

/// Adds new members to the servers that are polled.
fn learn(node_ids: &mut BTreeMap<String, Option<NodeId>>, row: &NodeReport) {
    let Some(status) = row.fresh() else { return };
    node_ids.insert(row.addr.clone(), Some(status.node_id));
    for server in &status.servers {
        if !node_ids.values().any(|node_id| *node_id == Some(server.node_id)) {
            node_ids.insert(server.for_clients(), Some(server.node_id));
        }
    }
}

/// The audit trail, as far as the caller may read it.
struct AuditTrail {
    reader: Option<AuditReader>,
    /// Whether the options ask for the audit trail. If not, it is skipped silently when it cannot
    /// be read.
    is_required: bool,
    /// Node IDs of the servers whose trail was reported as missing.
    missing: BTreeSet<NodeId>,
}

impl AuditTrail {
    async fn open(args: &EventsArgs, rows: &[NodeReport]) -> Result<Self, Failure> {
        let kinds = [EventKind::Admin, EventKind::Login, EventKind::Refused];
        let is_selected = kinds.into_iter().any(|kind| selects(&args.kind, Some(kind)));
        let is_named = args.target.admin.operator.is_some() || !args.target.admin.admin.is_empty();
        let is_required = is_selected && (is_named || !args.kind.is_empty());
        let mut trail = Self { reader: None, is_required, missing: BTreeSet::new() };
        if is_required || (is_selected && may_run_here(args, rows)) {
            let mut admin = args.target.admin.clone();
            if admin.operator.is_none() {
                admin.server.clear();
            } else if admin.target()?.servers.is_empty() {
                let up = rows.iter().filter(|row| row.fresh().is_some());
                admin.server = up.map(|row| row.addr.clone()).collect();
            }
            let timeout = if is_required { args.within.max(AUDIT_TIMEOUT) } else { args.within };
            let reader =
                AuditReader::new(admin, ago(args.since.unwrap_or(AUDIT_SINCE)), timeout).await;
            trail.reader = if is_required { Some(reader?) } else { reader.ok() };
        }
        Ok(trail)
    }

    /// The new records of these servers that the options select, each also as an event.
    async fn read(
        &mut self,
        rows: &[NodeReport],
        printer: &Printer,
    ) -> Result<Vec<(Event, Record)>, Failure> {
        let mut all = Vec::new();
        for server in rows.iter().filter_map(NodeReport::fresh) {
            let Some(reader) = &mut self.reader else { break };
            let take = |record: Record| {
                if selects(&printer.kinds, Some(record.kind.event())) {
                    all.push((record.event(server.node_id), record));
                }
            };
            let Err(why) = reader.read(server, take).await else { continue };
            match (why.kind, self.is_required) {
                (Kind::Auth, true) => return Err(why),
                (Kind::Auth, false) => self.reader = None,
                (_, true) if self.missing.insert(server.node_id) => {
                    warn(&format!(
                        "the audit trail of server {} is missing: {why}",
                        server.node_id
                    ));
                }
                _ => {}
            }
        }
        Ok(all)
    }
}

/// Whether this machine may have a server of the cluster.
fn may_run_here(args: &EventsArgs, rows: &[NodeReport]) -> bool {
    let has_file =
        Machine::find(args.target.admin.nodes.as_deref()).is_ok_and(|own| own.file.is_some());
    let single = format!("127.0.0.1:{SINGLE_CLIENT_PORT}");
    !args.target.names_a_server() && (has_file || rows.iter().any(|row| row.addr == single))
}

/// The current time minus `time`, in milliseconds of UNIX time.
fn ago(time: Duration) -> u64 {
    now_ms().saturating_sub(u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
}

/// Whether `--kind` selects events of this kind.
fn selects(names: &[KindName], kind: Option<EventKind>) -> bool {
    let group = kind.map(Group::of);
    let matches = |name: &KindName| match name {
        KindName::Election => group == Some(Group::Election),
        KindName::Member => group == Some(Group::Member),
        KindName::Disk => group == Some(Group::Disk),
        KindName::Link => group == Some(Group::Link),
        KindName::Audit => group == Some(Group::Audit),
        KindName::Admin => kind == Some(EventKind::Admin),
        KindName::Login => kind == Some(EventKind::Login),
        KindName::Refused => kind == Some(EventKind::Refused),
    };
    names.is_empty() || names.iter().any(matches)
}

/// Prints the events that the options select.
struct Printer {
    json: bool,
    from_ms: u64,
    kinds: Vec<KindName>,
}

impl Printer {
    fn new(args: &EventsArgs) -> Self {
        Self { json: args.json, from_ms: args.since.map_or(0, ago), kinds: args.kind.clone() }
    }

    fn is_printed(&self, entry: &TimelineEntry<'_>) -> bool {
        selects(&self.kinds, entry.event.kind.known()) && entry.at_ms >= self.from_ms
    }

    /// Returns `false` if the reader of standard output has closed it.
    fn print<'a>(
        &self,
        entries: Vec<TimelineEntry<'a>>,
        records: &'a [(Event, Record)],
        timeline: &Timeline,
    ) -> Result<bool, Failure> {
        let mut all: Vec<_> = entries.into_iter().map(|entry| (entry, None)).collect();
        for (event, record) in records {
            all.push((timeline.entry(event), Some(record)));
        }
        all.sort_by_key(|(entry, _)| entry.at_ms);
        let mut out = io::stdout().lock();
        for (entry, record) in all.iter().filter(|(entry, _)| self.is_printed(entry)) {
            let text = if self.json { json(entry, *record) } else { line(entry) };
            match writeln!(out, "{text}") {
                Err(why) if why.kind() == io::ErrorKind::BrokenPipe => return Ok(false),
                result => result?,
            }
        }
        match out.flush() {
            Err(why) if why.kind() == io::ErrorKind::BrokenPipe => Ok(false),
            result => Ok(result.map(|()| true)?),
        }
    }
}

/// Formats an event as JSON, with its time corrected to this machine's clock.
fn json(entry: &TimelineEntry<'_>, record: Option<&Record>) -> String {
    let event = Event { at_ms: entry.at_ms, ..entry.event.clone() };
    let mut object = document::event(&event);
    if let Some(record) = record {
        object["user"] = json!(record.user);
        object["from"] = json!(record.from);
        object["via"] = json!(record.via);
        object["device"] = json!(record.device);
        object["count"] = json!(record.count);
    }
    printable_json(&object.to_string()).into_owned()
}

fn line(entry: &TimelineEntry<'_>) -> String {
    let event = entry.event;
    let term = if event.term > 0 { format!("t{}", event.term) } else { "-".to_owned() };
    let at = document::time(entry.at_ms).unwrap_or_default();
    let day = at.get(..10).unwrap_or_default();
    let clock = event_text::clock(entry.at_ms);
    let what = event_text::event_text(event);
    let text = format!("{day}T{clock}Z  {term:<5} n{:<3} {what}", event.node_id);
    printable(text.trim_end()).into_owned()
}
