//! `rustchat verify`: lets one server compare the data of all, and prints the result.

use rustchat_admin_api::cluster::Verified;
use rustchat_admin_api::{Empty, Request, VERIFY};
use rustchat_cli_core::connection::api::{done, fetch};
use rustchat_cli_core::console::json::print;
use rustchat_cli_core::outcome::{End, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use rustchat_report::verification::Agreement;

pub(crate) async fn verify(args: &CallArgs) -> Outcome {
    let document = fetch(&args.admin, &Request::post(VERIFY, &Empty {})).await?;
    let Verified { verification } = done(&document)?.fields;
    print(args.json, &verification, &verification.to_string())?;
    Ok(if verification.verdict == Agreement::Equal { End::Done } else { End::Degraded })
}
