//! Translates replies for clients that lack a feature.

use super::frames::{decode_reply, encode_reply};
use crate::message::Reply;
use bytes::Bytes;
use rustchat_chat::event::Outcome;
use rustchat_chat::messages::Body;
use rustchat_chat::refusal::Refusal;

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

/// For a client without [`ACCOUNTS`], replaces the refusals whose codes it cannot decode.
///
/// [`ACCOUNTS`]: crate::message::ClientFeatures::ACCOUNTS
pub fn with_older_refusals(mut reply: Reply) -> Reply {
    match &mut reply {
        Reply::SessionRefused { refusal, text }
        | Reply::RequestRefused { refusal, text, .. }
        | Reply::Warning { cause: refusal, text } => {
            if let Some(substitute) = substitute(*refusal) {
                *text = refusal.to_string();
                *refusal = substitute;
            }
        }
        Reply::Ack(ack) => {
            for run in &mut ack.outcomes {
                if let Outcome::Refused(refusal) = &mut run.outcome {
                    *refusal = substitute(*refusal).unwrap_or(*refusal);
                }
            }
        }
        _ => {}
    }
    reply
}

/// An older refusal that is equally permanent or temporary. Refusals with one code share it.
fn substitute(refusal: Refusal) -> Option<Refusal> {
    match Refusal::from_code(refusal.code())? {
        Refusal::Disabled => Some(Refusal::BadCredentials),
        Refusal::OverQuota => Some(Refusal::BodySize),
        Refusal::HistoryUnavailable => Some(Refusal::Overloaded),
        Refusal::MessageLost => Some(Refusal::NoSuchConversation),
        _ => None,
    }
}
