//! `rustchat selftest`: measures whether this machine's disk or network is good enough for a
//! server.

mod disk;
mod network;

use super::args::TrustArgs;
use super::outcome::{End, Outcome};
use super::output::output;
use super::wait_for;
use clap::{Args, Subcommand};
use rustchat_chat::text::{printable, printable_json};
use rustchat_chat::units::duration;
use serde::Serialize;
use serde_json::{Value, json};
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

/// The limit for a sync and for a round trip: a tenth of the shortest election timeout.
const MAX_P99: &str = "75ms";

#[derive(Clone, Debug, Args)]
pub struct SelftestArgs {
    #[command(subcommand)]
    pub command: SelftestCommand,
}

#[derive(Clone, Debug, Subcommand)]
pub enum SelftestCommand {
    /// Write and sync a temporary file as a server writes its log; exit code 1 if a check fails
    Disk {
        /// A directory on the disk [default: where this machine's server keeps its data]
        dir: Option<PathBuf>,
        /// Minimum rate of large writes, per second
        #[arg(long, value_name = "SIZE", default_value = "10MiB", value_parser = rustchat_chat::units::size)]
        min_rate: u64,
        #[command(flatten)]
        options: TestOptions,
    },
    /// Check names, ports, round trips, keys and clocks of all servers, as seen from this machine;
    /// exit code 1 if a check fails
    Network {
        #[command(flatten)]
        options: TestOptions,
        #[command(flatten)]
        trust: TrustArgs,
    },
}

#[derive(Clone, Debug, Args)]
pub struct TestOptions {
    /// How long to measure
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = duration)]
    pub duration: Duration,
    /// Time within which 99 of 100 syncs or round trips must end
    #[arg(long, value_name = "TIME", default_value = MAX_P99, value_parser = duration)]
    pub max_p99: Duration,
    /// File that lists the servers of the cluster [env: RUSTCHAT_NODES] [default: ./nodes.conf,
    /// else that of the installed server]
    #[arg(long, value_name = "FILE")]
    pub nodes: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// The result of one check.
#[derive(Serialize)]
struct Finding {
    name: &'static str,
    ok: bool,
    text: String,
    /// The figures from `text`, for `--json`.
    measured: Value,
}

impl Finding {
    fn new(name: &'static str, ok: bool, text: String) -> Self {
        Self { name, ok, text, measured: Value::Null }
    }

    /// Judges times by their 99th percentile.
    fn of_times(name: &'static str, mut times: Vec<Duration>, limit: Duration) -> Self {
        times.sort_unstable();
        let count = times.len();
        let [p50, p99, max] = [50, 99, 100].map(|percent| {
            let rank = (count * percent).div_ceil(100);
            times.get(rank.saturating_sub(1)).copied().unwrap_or_default()
        });
        Self {
            name,
            ok: count > 0 && p99 <= limit,
            text: format!(
                "p50 {p50:.1?}, p99 {p99:.1?} (limit {limit:?}), longest of {count} {max:.1?}"
            ),
            measured: json!({
                "count": count, "max_seconds": max.as_secs_f64(),
                "p50_seconds": p50.as_secs_f64(), "p99_seconds": p99.as_secs_f64(),
            }),
        }
    }
}

/// The checks of one directory or server.
#[derive(Serialize)]
struct Subject {
    name: String,
    checks: Vec<Finding>,
}

pub(super) fn run(args: &SelftestArgs) -> Outcome {
    match &args.command {
        SelftestCommand::Disk { dir, min_rate, options } => {
            print(&[disk::test(dir.as_deref(), *min_rate, options)?], options.json)
        }
        SelftestCommand::Network { options, trust } => {
            wait_for(async { print(&network::test(options, trust).await?, options.json) })
        }
    }
}

fn print(subjects: &[Subject], as_json: bool) -> Outcome {
    let ok = subjects.iter().flat_map(|subject| &subject.checks).all(|check| check.ok);
    let mut out = output();
    if as_json {
        let document = json!({ "ok": ok, "schema": 1, "tested": subjects });
        writeln!(out, "{}", printable_json(&document.to_string()))?;
    } else {
        for subject in subjects {
            writeln!(out, "{}", printable(&subject.name))?;
            for Finding { name, ok, text, .. } in &subject.checks {
                writeln!(out, "  [{}]{name} {}", if *ok { '+' } else { '-' }, printable(text))?;
            }
        }
        writeln!(out, "{}", if ok { "good enough" } else { "not good enough: see [-] above" })?;
    }
    Ok(if ok { End::Done } else { End::Degraded })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_time_in_a_hundred_may_exceed_the_limit() {
        let passes = |slow: usize, fast: usize| {
            let times = [vec![Duration::from_secs(2); slow], vec![Duration::ZERO; fast]];
            Finding::of_times("sync", times.concat(), Duration::from_secs(1)).ok
        };
        assert!(passes(0, 1) && passes(1, 99));
        assert!(!passes(2, 98) && !passes(1, 9) && !passes(0, 0));
    }
}
