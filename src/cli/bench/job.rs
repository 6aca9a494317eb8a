//! The first and the last step of every benchmark: its plan from the options, and its report.

use super::load_args::LoadArgs;
use rustchat_bench::{Bounds, Job, Plan, Report};
use rustchat_chat::text::{printable_json, printable_lines};
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::outcome::End;
use rustchat_client_core::Finding;
use serde::Serialize;
use std::io::{IsTerminal, Write};

/// Converts the options into a plan that has no cluster yet. `messages` is the default number.
pub(super) fn plan(job: Job, messages: u64, load: &LoadArgs, window: u64) -> anyhow::Result<Plan> {
    Ok(Plan {
        job,
        messages: load.messages.unwrap_or(messages),
        size: usize::try_from(load.size)?,
        window,
        bad_logins: 0,
        own_servers: true,
        finding: Finding::default(),
        progress: progress(load.bounds.json),
        bounds: Bounds { min_rate: load.bounds.min_rate, max_p99_ms: load.bounds.max_p99 },
    })
}

pub(super) fn progress(json: bool) -> bool {
    !json && std::io::stderr().is_terminal()
}

pub(super) fn show(
    json: bool,
    report: &Report<impl Serialize, impl Serialize>,
) -> anyhow::Result<End> {
    let mut out = output();
    if json {
        writeln!(out, "{}", printable_json(&serde_json::to_string(report)?))?;
    } else {
        for line in printable_lines(&report.text) {
            writeln!(out, "{line}")?;
        }
    }
    let has_passed = report.verdict.as_ref().is_none_or(|verdict| verdict.passed);
    Ok(if has_passed { End::Done } else { End::Degraded })
}
