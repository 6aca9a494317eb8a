//! `rustchat health`: the checks of one server. Works without a leader.

use clap::Args;
use rustchat_chat::text::units::duration;
use rustchat_cli_core::console::json::print_json;
use rustchat_cli_core::console::output::print_text;
use rustchat_cli_core::machine::installed::Machine;
use rustchat_cli_core::outcome::{End, Outcome};
use rustchat_cli_core::shared_args::TargetArgs;
use rustchat_net::survey::ask;
use rustchat_report::health as probes;
use rustchat_report::health::{Check, lines, ready};
use serde_json::json;
use std::time::Duration;

#[derive(Clone, Debug, Args)]
pub struct HealthArgs {
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Timeout for the server's response
    #[arg(long, alias = "timeout", value_name = "TIME", default_value = "2s")]
    #[arg(value_parser = duration)]
    pub within: Duration,
    #[command(flatten)]
    pub target: TargetArgs,
}

/// Prints one line for each health check of one server.
pub(crate) async fn health(args: &HealthArgs) -> Outcome {
    let mut target = args.target.target()?;
    let machine = || Machine::find(args.target.admin.nodes.as_deref());
    // The operator's variables do not hide this machine's own server.
    if !args.target.names_a_server() && machine()?.file.is_some() {
        target.servers.clear();
    }
    let address = match target.servers.is_empty() {
        true => machine()?.own_address()?,
        false => target.addresses()?.swap_remove(0),
    };
    let row = ask(address, args.within, None, target.security()?).await;
    let Some(status) = row.fresh() else {
        let why = row.error.as_ref().map_or("no answer", |failure| failure.text.as_str());
        let check = Check::new("answer", false, format!("{}: {why}", row.addr));
        print_checks(&[check], args.json)?;
        return Ok(End::NoAnswer);
    };
    let mut checks = vec![Check::new("answer", true, row.addr.clone())];
    checks.extend(probes::live(Duration::ZERO));
    checks.extend(ready(status));
    print_checks(&checks, args.json)?;
    Ok(if status.leader.is_none() {
        End::NotServing
    } else if checks.iter().any(|check| !check.ok) {
        End::Degraded
    } else {
        End::Done
    })
}

fn print_checks(checks: &[Check], as_json: bool) -> Outcome {
    if !as_json {
        return print_text(lines(checks).trim_end());
    }
    let object = |check: &Check| json!({ "name": check.name, "ok": check.ok, "text": check.text });
    let all: Vec<_> = checks.iter().map(object).collect();
    print_json(json!({ "checks": all, "ok": checks.iter().all(|check| check.ok) }))
}
