//! `rustchat verify`: lets one server compare the data of all, and prints the result.

use super::args::VerifyArgs;
use super::{fetch_within, print_line, read, report};
use crate::cli::outcome::{End, Failure, Kind, Outcome};
use rustchat_chat::limits;
use rustchat_chat::text::printable_json;
use rustchat_report::verification::{Verdict, Verification};
use serde::Deserialize;
use serde_json::json;

pub(crate) async fn verify(args: &VerifyArgs) -> Outcome {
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
    let found = Verification::deserialize(document).map_err(|why| Failure::new(Kind::Data, why))?;
    if args.json {
        print_line(&printable_json(&format!("{document:#}")))?;
    } else {
        print_line(&found.to_string())?;
    }
    Ok(if found.verdict == Verdict::Equal { End::Done } else { End::Degraded })
}
