//! `rustchat support-bundle`: collects the parts of a bundle, and writes its archive.

use super::{Bundle, TOP, logs};
use clap::Args;
use rustchat_admin_api::METRICS;
use rustchat_chat::text::printable_json;
use rustchat_chat::text::units::duration;
use rustchat_cli_core::config::ConfigError;
use rustchat_cli_core::connection::http::{self, Endpoint};
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::machine::archive;
use rustchat_cli_core::machine::effective_config::{self, Effective};
use rustchat_cli_core::machine::installed::{self, Machine};
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_cli_core::shared_args::TargetArgs;
use rustchat_net::survey::{ask_and_confirm, read_back};
use rustchat_os::clock::now_ms;
use rustchat_report::timeline::Timeline;
use rustchat_report::{document, judge, table};
use serde_json::json;
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::timeout;

/// Files about the machine's load, none of which names a process or a user.
const SYSTEM: [&str; 7] = [
    "/etc/os-release",
    "/proc/version",
    "/proc/loadavg",
    "/proc/meminfo",
    "/proc/pressure/cpu",
    "/proc/pressure/io",
    "/proc/pressure/memory",
];

#[derive(Clone, Debug, Args)]
pub struct SupportBundleArgs {
    #[command(flatten)]
    pub target: TargetArgs,
    /// Output file, which must not already exist [default: ./rustchat-support-TIME.tar.gz]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Include events and log lines newer than this
    #[arg(long, value_name = "TIME", default_value = "24h", value_parser = duration)]
    pub since: Duration,
    /// Server log file to include (may be repeated) [default: the files in log.dir, and the systemd
    /// journal]
    #[arg(long, value_name = "FILE")]
    pub log: Vec<PathBuf>,
    /// Timeout for each server's response
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = duration)]
    #[arg(alias = "timeout")]
    pub within: Duration,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

pub(crate) async fn run(args: &SupportBundleArgs) -> Outcome {
    let now = jiff::Timestamp::now();
    let usual = || format!("{TOP}-{}.tar.gz", now.strftime("%Y%m%dT%H%M%SZ")).into();
    let file: PathBuf = args.out.clone().unwrap_or_else(usual);
    let from_ms =
        now_ms().saturating_sub(u64::try_from(args.since.as_millis()).unwrap_or(u64::MAX));
    let machine = Machine::find(args.target.admin.nodes.as_deref())?;
    let mut bundle = Bundle::default();
    cluster(&mut bundle, args, from_ms).await?;
    settings(&mut bundle, &machine)?;
    metrics(&mut bundle, &machine, args.within).await;
    logs::collect(&mut bundle, &machine, &args.log, from_ms).await;
    bundle.add("system.txt", system(now));
    if !bundle.missing.is_empty() {
        bundle.add("missing.txt", bundle.missing.join("\n"));
    }
    archive::write(&file, &bundle.files)?;
    let end = if bundle.missing.is_empty() { End::Done } else { End::Degraded };
    if args.json {
        let files: Vec<_> = bundle.files.keys().collect();
        let file = file.display().to_string();
        print_json_line(json!({ "file": file, "files": files, "missing": bundle.missing }))?;
        return Ok(end);
    }
    let mut out = output();
    writeln!(out, "{}: {} files", file.display(), bundle.files.len())?;
    for line in &bundle.missing {
        writeln!(out, "missing: {line}")?;
    }
    writeln!(
        out,
        "It has names and addresses, but no messages, passwords, tokens or private keys."
    )?;
    Ok(end)
}

/// Status and events of all servers.
async fn cluster(
    bundle: &mut Bundle,
    args: &SupportBundleArgs,
    from_ms: u64,
) -> Result<(), Failure> {
    let target = args.target.target()?;
    let security = target.security()?;
    let rows = ask_and_confirm(target.addresses()?, args.within, Some(0), security).await;
    let judgement = judge::judge(&rows);
    bundle.add("status.txt", table::table(&rows, &judgement));
    let status = document::document(&rows, &judgement, now_ms(), None);
    bundle.add("status.json", printable_json(&format!("{status:#}")));
    let mut timeline = Timeline::of_whole_past();
    for row in &rows {
        timeline.add_events(row);
        if let Some(failure) = &row.error {
            bundle.lacks(format!("status and events of {}", row.addr), &failure.text);
        }
    }
    read_back(&rows, &mut timeline, from_ms, args.within, security).await;
    let recent = timeline.entries().into_iter().filter(|entry| entry.at_ms >= from_ms);
    let lines: Vec<_> = recent.map(|entry| document::event(entry.event).to_string()).collect();
    bundle.add("events.jsonl", printable_json(&lines.join("\n")));
    Ok(())
}

/// The settings as `config show` prints them. The files stay out: comments may hold secrets.
fn settings(bundle: &mut Bundle, machine: &Machine) -> Result<(), Failure> {
    let mut sources = installed::sources(None);
    if machine.settings.is_none() {
        sources.file = Some("/dev/null".into());
        sources.unit_credential = None;
        sources.flags.extend(machine.file.iter().map(|file| ("nodes", file.display().to_string())));
    }
    match Effective::load(&sources) {
        Ok(mut effective) => {
            effective.data.value = machine.data(&effective.nodes, effective.own.node_id)?;
            bundle.add("settings.json", format!("{:#}", effective_config::document(&effective)));
        }
        Err(errors) => bundle.lacks(
            "settings",
            match errors.first() {
                Some(ConfigError::NodeId(_) | ConfigError::Elsewhere(_)) => {
                    "cannot tell which server this machine is; set RUSTCHAT_NODE"
                }
                // The errors themselves quote values.
                _ => "they cannot be read; `rustchat config check` says why",
            },
        ),
    }
    Ok(())
}

/// Metrics of the servers on this machine.
async fn metrics(bundle: &mut Bundle, machine: &Machine, time_limit: Duration) {
    let addresses = match machine.admin_addresses() {
        Ok(addresses) => addresses,
        Err(why) => return bundle.lacks("metrics", why),
    };
    for address in addresses {
        match timeout(time_limit, http::page(&Endpoint::Local(address.clone()), METRICS)).await {
            Ok(Ok(page)) => bundle.add(&format!("metrics-{}.txt", address.replace(':', "-")), page),
            Ok(Err(why)) => bundle.lacks(format!("metrics of {address}"), why),
            Err(_) => bundle.lacks(format!("metrics of {address}"), "no answer in time"),
        }
    }
}

fn system(now: jiff::Timestamp) -> String {
    use std::env::consts::{ARCH, OS};
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let version = env!("CARGO_PKG_VERSION");
    let mut text = format!("rustchat {version} on {OS} {ARCH}, {cores} cores, at {now:.0}\n");
    for file in SYSTEM {
        if let Ok(contents) = std::fs::read_to_string(file) {
            text += &format!("\n# {file}\n{contents}");
        }
    }
    text
}
