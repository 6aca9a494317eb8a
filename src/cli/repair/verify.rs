//! `rustchat verify`: lets one server compare the data of all, and prints the result.

use crate::cli::connection::api::{done, fetch};
use crate::cli::console::json::print;
use crate::cli::outcome::{End, Outcome};
use crate::cli::shared_args::CallArgs;
use rustchat_admin_api::cluster::Verified;
use rustchat_admin_api::{Empty, Request, VERIFY};
use rustchat_report::verification::Agreement;

pub(crate) async fn verify(args: &CallArgs) -> Outcome {
    let document = fetch(&args.admin, &Request::post(VERIFY, &Empty {})).await?;
    let Verified { verification } = done(&document)?.fields;
    print(args.json, &verification, &verification.to_string())?;
    Ok(if verification.verdict == Agreement::Equal { End::Done } else { End::Degraded })
}
