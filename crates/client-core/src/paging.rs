//! How clients and exports read alerts, and the system messages about urgent messages.

use rustchat_chat::ids::SYSTEM_GROUP;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::push::Urgency;
use rustchat_chat::rooms::note::Note;

/// Whether the servers wrote this text to record the outcome of an urgent direct message. It has a
/// member as its sender, because older clients know no system messages in direct conversations.
pub fn is_outcome(run: &Run, body: &Body) -> bool {
    let metadata = body.metadata();
    run.group == SYSTEM_GROUP
        && body.kind == BodyKind::Text
        && (metadata.is_unanswered
            || metadata.is_cancelled
            || !metadata.acknowledgements.is_empty())
}

/// The system message that a room would have in place of an [outcome](is_outcome). `other` is the
/// member who is not the run's sender.
pub fn outcome_note(body: &Body, other: &str) -> Note {
    match body.metadata().acknowledgements.first() {
        Some(first) if first.is_taken => Note::Taken(first.name.clone()),
        Some(first) => Note::Acknowledged(first.name.clone()),
        None if body.metadata().is_cancelled => Note::Cancelled,
        None => Note::Unanswered(other.to_owned()),
    }
}

/// The part of a text with which a quote of it begins.
pub fn without_mention_line(text: &str) -> &str {
    match text.split_once('\n') {
        Some((first, rest)) if Urgency::is_mention_line(first) && !rest.trim().is_empty() => {
            rest.trim_start()
        }
        _ => text,
    }
}
