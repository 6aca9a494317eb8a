//! `rustchat registration` and `rustchat invite`. Invitation codes are made here and shown once;
//! the servers get only a hash.

use super::api::{AdminReply, ask, post_order, report};
use super::args::RegistrationArgs;
use super::codes::new_code;
use super::user_args::InviteArgs;
use crate::cli::outcome::{End, Failure, Outcome};
use crate::cli::output::{print_lines, warn};
use rustchat_chat::limits;
use rustchat_chat::units::in_words;
use rustchat_wire::invitation;
use serde_json::json;
use std::time::Duration;

pub(in crate::cli) async fn registration(args: &RegistrationArgs) -> Outcome {
    let request = args.policy.map(|policy| json!({ "registration": policy.word() }));
    report(ask("/v1/registration", &args.admin, request.as_ref()).await?)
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
    let hash = blake3::Hash::from_bytes(invitation::hash(&code)).to_hex().to_string();
    let request = json!({ "code_hash": hash, "valid_s": valid_s });
    match post_order("/v1/invitations", &args.admin, &request).await? {
        AdminReply::Done(text) => {
            print_lines(&code)?;
            warn(&text);
            let valid = in_words(Duration::from_secs(valid_s));
            warn(&format!(
                "with this code one new user may register within {valid}; it is not shown again"
            ));
            let id = invitation::id(invitation::hash(&code));
            warn(&format!("`rustchat invite revoke {id}` makes it invalid"));
            Ok(End::Done)
        }
        answer => report(answer),
    }
}
