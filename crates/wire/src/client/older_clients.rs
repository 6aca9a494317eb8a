//! Translates replies for clients that lack a feature.

use super::frames::{decode_reply, encode_reply};
use crate::message::{ClientFeatures, Reply};
use bytes::Bytes;
use rustchat_chat::event::Outcome;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;

const NO_SECOND_FACTOR: &str = "this account needs a second factor, which this client cannot give: \
    use rustchat 0.5.0 or the web UI, or for IRC a token from `rustchat irc add`";

/// Translates an encoded push or page of history for a client without [`EDITS`]: it gets edits,
/// deletions and reactions as texts. Other messages stay as they are.
///
/// [`EDITS`]: crate::message::ClientFeatures::EDITS
pub fn for_older_client(encoded: Bytes) -> Bytes {
    let Ok(mut message) = decode_reply(encoded.clone()) else { return encoded };
    let (Reply::Push { runs, .. } | Reply::History { runs, .. }) = &mut message else {
        return encoded;
    };
    let mut is_changed = false;
    for body in runs.iter_mut().flat_map(|run| &mut run.bodies) {
        if let Some(words) = body.in_words() {
            *body = Body::text(words);
            is_changed = true;
        }
    }
    if is_changed { encode_reply(&message) } else { encoded }
}

/// Replaces the refusals whose codes a client with these features cannot decode.
pub fn with_older_refusals(mut reply: Reply, features: ClientFeatures) -> Reply {
    match &mut reply {
        Reply::SessionRefused { refusal, text }
        | Reply::RequestRefused { refusal, text, .. }
        | Reply::Warning { cause: refusal, text } => {
            let substitute = known_refusal(*refusal, features);
            if substitute != *refusal {
                *text = match refusal {
                    Refusal::CodeNeeded | Refusal::EnrolmentNeeded => NO_SECOND_FACTOR.to_owned(),
                    Refusal::PasswordTooShort => std::mem::take(text),
                    _ => refusal.to_string(),
                };
                *refusal = substitute;
            }
        }
        Reply::Ack(ack) => {
            for run in &mut ack.outcomes {
                if let Outcome::Refused(refusal) = &mut run.outcome {
                    *refusal = known_refusal(*refusal, features);
                }
            }
        }
        _ => {}
    }
    reply
}

/// The refusal, or else an older one that the client knows, and that is equally permanent or
/// temporary. Refusals with one code share it.
pub fn known_refusal(refusal: Refusal, features: ClientFeatures) -> Refusal {
    let (needed, older) = match Refusal::from_code(refusal.code()).unwrap_or(refusal) {
        Refusal::Disabled => (ClientFeatures::ACCOUNTS, Refusal::BadCredentials),
        Refusal::OverQuota => (ClientFeatures::ACCOUNTS, Refusal::BodySize),
        Refusal::HistoryUnavailable => (ClientFeatures::ACCOUNTS, Refusal::Overloaded),
        Refusal::MessageLost => (ClientFeatures::ACCOUNTS, Refusal::NoSuchConversation),
        Refusal::UrgentRecipients => (ClientFeatures::PUSH, Refusal::NoSuchUser),
        // A client without rooms lacks the next two substitutes, too.
        Refusal::UrgentLinked | Refusal::TooManyUrgent
            if !features.contains(ClientFeatures::ROOMS) =>
        {
            (ClientFeatures::PUSH, Refusal::Protocol)
        }
        Refusal::UrgentLinked => (ClientFeatures::PUSH, Refusal::LocalOnly),
        Refusal::EndpointInvalid
        | Refusal::PushOff
        | Refusal::PushHost
        | Refusal::TooManySubscriptions
        | Refusal::NoSubscription
        | Refusal::NoSuchTeam
        | Refusal::NotTeamManager
        | Refusal::TeamMemberInvalid
        | Refusal::TeamTooLarge
        | Refusal::TooManyMutes
        | Refusal::WrongDrillCode
        | Refusal::TooManyUrgent => (ClientFeatures::PUSH, Refusal::NotAllowed),
        // Released clients show their own sentence for a code. This one leads the user to upgrade.
        newer if newer.is_about_login_policy() => (ClientFeatures::SECOND_FACTOR, Refusal::Version),
        _ => return refusal,
    };
    if features.contains(needed) { refusal } else { older }
}
