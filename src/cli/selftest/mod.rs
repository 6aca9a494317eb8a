//! `rustchat selftest`: measures whether this machine's disk or network is good enough for a
//! server.

pub(super) mod args;

mod disk;
mod finding;
mod network;

use super::outcome::{End, Outcome};
use super::output::output;
use super::runtime::wait_for;
use args::{SelftestArgs, SelftestCommand};
use finding::{Finding, Subject};
use rustchat_chat::text::{printable, printable_json};
use serde_json::json;
use std::io::Write;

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
