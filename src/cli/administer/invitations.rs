//! `rustchat invite`. Codes are made here and shown once; the servers get only their hashes.

use super::print::{minute, or_dash, print_list, print_secrets};
use clap::{Args, Subcommand, value_parser};
use rustchat_admin_api::users::{InvitationEntry, InviteRequest, Invited, RevokeRequest};
use rustchat_admin_api::{Answer, Empty, INVITATIONS, REVOKE_INVITATION, Request, TYPED_ADD};
use rustchat_chat::limits;
use rustchat_chat::text::units::{duration, in_words};
use rustchat_cli_core::codes::new_code;
use rustchat_cli_core::connection::api::{ask, execute};
use rustchat_cli_core::console::output::warn;
use rustchat_cli_core::console::qr_code::qr_code;
use rustchat_cli_core::outcome::{End, Failure, Outcome};
use rustchat_cli_core::shared_args::CallArgs;
use rustchat_report::columns::{Column, lay_out};
use rustchat_wire::invitation;
use serde_json::json;
use std::io::Write;
use std::time::Duration;

const MAX_COUNT: i64 = limits::INVITATIONS as i64;

#[derive(Clone, Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct InviteArgs {
    #[command(subcommand)]
    command: Option<InviteCommand>,
    #[command(flatten)]
    add: AddInvitationArgs,
}

#[derive(Clone, Debug, Subcommand)]
enum InviteCommand {
    /// Create invitation codes and print them, one per line, with their web UI links
    #[command(alias = "create")]
    Add(AddInvitationArgs),
    /// List the invitations that can still be used
    List(CallArgs),
    /// Revoke an invitation
    Revoke {
        /// Invitation code, or its ID as shown by `invite list`
        #[arg(value_name = "CODE|ID")]
        which: String,
        #[command(flatten)]
        call: CallArgs,
    },
}

#[derive(Clone, Debug, Args)]
struct AddInvitationArgs {
    /// Label that says who the invitation is for. Shown by `invite list`, and by `user show` after
    /// the invitation is used
    #[arg(long, value_name = "TEXT")]
    label: Option<String>,
    /// Number of codes to create. Each code registers one user
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = value_parser!(u32).range(1..=MAX_COUNT))]
    count: u32,
    /// How long the invitation is valid: 90m (minutes), 12h, 7d, 2w
    #[arg(long, value_name = "TIME", default_value = "7d", value_parser = duration)]
    valid: Duration,
    #[command(flatten)]
    call: CallArgs,
}

/// Exits with 64 if the invitation would be valid for too long.
pub(crate) async fn invite(args: &InviteArgs) -> Outcome {
    match &args.command {
        None => add(&args.add, INVITATIONS).await,
        Some(InviteCommand::Add(args)) => add(args, &format!("{INVITATIONS}?{TYPED_ADD}")).await,
        Some(InviteCommand::List(call)) => {
            let list = ask(&call.admin, &Request::get(INVITATIONS, &Empty {})).await?.fields;
            let if_empty = "there are no open invitations; `rustchat invite add` makes one";
            print_list(call.json, &list, table, if_empty)
        }
        Some(InviteCommand::Revoke { which, call }) => {
            // Only the ID is sent to the server, never the code.
            let is_code = which.len() > invitation::ID_DIGITS;
            let id = if is_code { id_of(which) } else { which.clone() };
            execute(call, REVOKE_INVITATION, &RevokeRequest { id }).await
        }
    }
}

fn id_of(code: &str) -> String {
    invitation::id(invitation::hash(code))
}

async fn add(args: &AddInvitationArgs, path: &str) -> Outcome {
    let valid_s = args.valid.as_secs();
    if valid_s == 0 || args.valid > limits::INVITATION_TIME {
        return Err(Failure::usage("--valid must be from 1 second to 1 year"));
    }
    let codes: Vec<String> = (0..args.count).map(|_| new_code()).collect();
    let mut hashes = codes.iter().map(|code| hex::encode(invitation::hash(code)));
    let code_hash = hashes.next().unwrap_or_default();
    let label = args.label.as_deref().unwrap_or_default().trim().to_owned();
    let request = InviteRequest { code_hash, valid_s, more: hashes.collect(), label };
    let answer = ask::<Invited>(&args.call.admin, &Request::post(path, &request)).await?;
    let text = answer.text;
    let link = |code: &str| Some(format!("{}/#invite={code}", answer.fields.web_url.as_ref()?));
    let entry = |code: &String| {
        let mut entry = json!({ "code": code, "id": id_of(code), "label": request.label });
        if let Some(link) = link(code) {
            entry["link"] = link.into();
        }
        entry
    };
    let entries: Vec<_> = codes.iter().map(entry).collect();
    let document = Answer::done(&text).with(json!({ "invitations": entries }));
    let remedy = "revoke these invitations, and add new ones";
    print_secrets(args.call.json, &document, &codes.join("\n"), remedy)?;
    warn(&text);
    let valid = in_words(Duration::from_secs(valid_s));
    if let [code] = codes.as_slice() {
        warn(&format!(
            "with this code one new user may register within {valid}; it is not shown again"
        ));
        warn(&format!("`rustchat invite revoke {}` makes it invalid", id_of(code)));
    } else {
        warn(&format!(
            "with each code one new user may register within {valid}; they are not shown again"
        ));
    }
    let links: Vec<_> = codes.iter().filter_map(|code| link(code)).collect();
    links.iter().for_each(|link| warn(&format!("in a browser: {link}")));
    if let ([link], false) = (links.as_slice(), args.call.json) {
        // Ignored like the other lines on standard error.
        drop(writeln!(std::io::stderr().lock(), "{}", qr_code(link)));
    }
    Ok(End::Done)
}

fn table(invitations: &[InvitationEntry]) -> Vec<String> {
    let row = |one: &InvitationEntry| {
        [one.id.clone(), minute(Some(&one.expires_at)), or_dash(&one.label)]
    };
    lay_out(["INVITATION", "EXPIRES (UTC)", "LABEL"].map(Column::fit), invitations.iter().map(row))
}
