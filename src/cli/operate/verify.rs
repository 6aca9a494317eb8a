//! `rustchat verify`: lets one server compare the data of all, and prints the result.

use super::api::{fetch_within, read, report};
use super::args::VerifyArgs;
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use crate::cli::output::print_lines;
use rustchat_chat::limits;
use rustchat_chat::text::printable_json;
use rustchat_report::verification::{Verdict, Verification};
use serde::Deserialize;
use serde_json::json;

pub(in crate::cli) async fn verify(args: &VerifyArgs) -> Outcome {
    // Verification reads as much as a backup, so it gets the same time limit.
    let asked =
        fetch_within("/v1/verify", &args.admin, Some(&json!({})), limits::BACKUP_TIME).await;
    let document = match asked {
        Ok(document) => document,
        Err(answer) => return report(answer),
    };
    if document["result"] != "done" {
        return report(read(&document));
    }
    let document = &document["verification"];
    let verification =
        Verification::deserialize(document).map_err(|why| Failure::new(Kind::Data, why))?;
    if args.json {
        print_lines(&printable_json(&format!("{document:#}")))?;
    } else {
        print_lines(&verification.to_string())?;
    }
    Ok(if verification.verdict == Verdict::Equal { End::Done } else { End::Degraded })
}
