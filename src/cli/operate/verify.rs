//! `rustchat verify`: lets one server compare the data of all, and prints the result.

use super::api::{done, fetch};
use super::args::CallArgs;
use super::print::print;
use crate::cli::outcome::{End, Outcome};
use rustchat_chat::limits;
use rustchat_report::verification::Verdict;
use rustchat_server::admin::api::cluster::Verified;
use rustchat_server::admin::api::{Empty, Request, VERIFY};

pub(in crate::cli) async fn verify(args: &CallArgs) -> Outcome {
    // Verification reads as much as a backup, so it gets the same time limit.
    let document =
        fetch(&args.admin, &Request::post(VERIFY, &Empty {}), limits::BACKUP_TIME).await?;
    let Verified { verification } = done(&document)?.fields;
    print(args.json, &verification, &verification.to_string())?;
    Ok(if verification.verdict == Verdict::Equal { End::Done } else { End::Degraded })
}
