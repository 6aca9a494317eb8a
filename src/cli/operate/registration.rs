//! `rustchat registration` and `rustchat invite`. Invitation codes are made here and shown once;
//! the servers get only a hash.

use super::api::{ask, execute};
use super::args::{PolicyName, RegistrationArgs};
use super::codes::new_code;
use super::print::print_text;
use super::user_args::InviteArgs;
use crate::cli::outcome::{End, Failure, Outcome};
use crate::cli::output::{print_lines, warn};
use rustchat_chat::limits;
use rustchat_chat::units::in_words;
use rustchat_server::admin::api::users::{self, InviteRequest, PolicyRequest};
use rustchat_server::admin::api::{Empty, INVITATIONS, REGISTRATION, Request};
use rustchat_wire::invitation;
use std::time::Duration;

pub(in crate::cli) async fn registration(args: &RegistrationArgs) -> Outcome {
    let registration = match args.policy {
        Some(PolicyName::Open) => users::PolicyName::Open,
        Some(PolicyName::Invite) => users::PolicyName::Invite,
        Some(PolicyName::Closed) => users::PolicyName::Closed,
        None => {
            let request = Request::get(REGISTRATION, &Empty {});
            return print_text(&ask::<Empty>(&args.admin, &request).await?.text);
        }
    };
    execute(&args.admin, REGISTRATION, &PolicyRequest { registration }).await
}

/// `rustchat invite`. Exits with 64 if the invitation would be valid for too long.
pub(in crate::cli) async fn invite(args: &InviteArgs) -> Outcome {
    if let Some(command) = &args.command {
        return super::users::invitations(command).await;
    }
    let valid_s = args.valid.as_secs();
    if valid_s == 0 || args.valid > limits::INVITATION_TIME {
        return Err(Failure::usage("--valid must be from 1 second to 1 year"));
    }
    let code = new_code();
    let code_hash = blake3::Hash::from_bytes(invitation::hash(&code)).to_hex().to_string();
    let request = Request::post(INVITATIONS, &InviteRequest { code_hash, valid_s });
    let answer = ask::<Empty>(&args.admin, &request).await?;
    print_lines(&code)?;
    warn(&answer.text);
    let valid = in_words(Duration::from_secs(valid_s));
    warn(&format!(
        "with this code one new user may register within {valid}; it is not shown again"
    ));
    let id = invitation::id(invitation::hash(&code));
    warn(&format!("`rustchat invite revoke {id}` makes it invalid"));
    Ok(End::Done)
}
