//! `rustchat registration` and `rustchat invite`. Invitation codes are made here and shown once;
//! the servers get only a hash.

use super::args::{InviteArgs, RegistrationArgs};
use super::{AdminReply, ask, post_order, print_line, report};
use crate::cli::outcome::{End, Failure, Outcome};
use rand::Rng;
use rustchat_chat::limits;
use rustchat_chat::units::in_words;
use rustchat_wire::invitation;
use serde_json::json;
use std::time::Duration;

/// Characters of a code, without those that look alike.
const LETTERS: &[u8] = b"abcdefghjkmnpqrstuvwxyz23456789";
/// Groups of five characters: more than 100 bits in all.
const GROUPS: usize = 5;

pub(crate) async fn registration(args: &RegistrationArgs) -> Outcome {
    let wanted = args.policy.map(|policy| json!({ "registration": policy.word() }));
    report(ask("/v1/registration", &args.admin, wanted.as_ref()).await?)
}

/// `rustchat invite`. Exits with 64 if the invitation would be valid for too long.
pub(crate) async fn invite(args: &InviteArgs) -> Outcome {
    if let Some(command) = &args.command {
        return super::users::invitations(command).await;
    }
    let valid_s = args.valid.as_secs();
    if valid_s == 0 || args.valid > limits::INVITATION_TIME {
        return Err(Failure::usage("--valid must be from 1 second to 1 year"));
    }
    let code = new_code();
    let hash = blake3::Hash::from_bytes(invitation::hash(&code)).to_hex().to_string();
    let wanted = json!({ "code_hash": hash, "valid_s": valid_s });
    match post_order("/v1/invitations", &args.admin, &wanted).await? {
        AdminReply::Done(text) => {
            print_line(&code)?;
            super::warn(&text);
            let valid = in_words(Duration::from_secs(valid_s));
            super::warn(&format!(
                "with this code one new user may register within {valid}; it is not shown again"
            ));
            let id = invitation::id(invitation::hash(&code));
            super::warn(&format!("`rustchat invite revoke {id}` makes it invalid"));
            Ok(End::Done)
        }
        answer => report(answer),
    }
}

pub(in crate::cli) fn new_code() -> String {
    let mut rng = rand::rng();
    let mut letter = || char::from(LETTERS[rng.random_range(0..LETTERS.len())]);
    let groups: Vec<String> = (0..GROUPS).map(|_| (0..5).map(|_| letter()).collect()).collect();
    groups.join("-")
}
