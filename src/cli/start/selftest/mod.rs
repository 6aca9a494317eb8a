//! `rustchat selftest`: measures whether this machine's disk or network is good enough for a
//! server.

pub(crate) mod args;

mod disk;
mod network;
mod results;

use args::SelftestCommand;
use results::{CheckResult, Subject};
use rustchat_chat::text::printable;
use rustchat_cli_core::console::json::print_json_line;
use rustchat_cli_core::console::output::output;
use rustchat_cli_core::outcome::{End, Outcome};
use rustchat_cli_core::runtime::wait_for;
use serde_json::json;
use std::io::Write;

pub(crate) fn run(command: &SelftestCommand) -> Outcome {
    match command {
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
        print_json_line(json!({ "ok": ok, "tested": subjects }))?;
    } else {
        for subject in subjects {
            writeln!(out, "{}", printable(&subject.name))?;
            for CheckResult { name, ok, text, .. } in &subject.checks {
                writeln!(out, "  [{}]{name} {}", if *ok { '+' } else { '-' }, printable(text))?;
            }
        }
        writeln!(out, "{}", if ok { "good enough" } else { "not good enough: see [-] above" })?;
    }
    Ok(if ok { End::Done } else { End::Degraded })
}
