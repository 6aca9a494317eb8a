//! Exports the loaded messages of a conversation, for when no server answers.

use super::{Change, Chat, Content, Message, Model};
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_client_core::export::transcript::{ExportFormat, Transcript};
use std::collections::BTreeSet;

const CAVEAT: &str = "No server answered. These are only the messages that the chat had loaded, \
                      without the events of the cluster.";

/// The text of the export.
pub(crate) fn of_loaded(model: &Model, chat: &Chat, title: &str, format: ExportFormat) -> String {
    let deleted = deleted(chat);
    let run = |(seq, message): (&Seq, &Message)| {
        let is_gone = deleted.contains(&message.id) || deleted.contains(&message.displayed_id());
        let body = body(message);
        let sender_name = match message.sender {
            sender if Some(sender) == model.me => model.name.clone(),
            // An administrator has no name.
            sender if sender.number == 0 => String::new(),
            sender => chat.roster.name_of(sender),
        };
        Run {
            conversation: chat.id.unwrap_or_default(),
            first_seq: *seq,
            at_ms: message.at_ms,
            sender: message.sender,
            sender_name,
            origin: message.id.origin,
            device: message.id.device,
            group: message.id.group,
            first_number: message.id.number,
            bodies: vec![if is_gone && body.has_content() { body.deleted() } else { body }],
        }
    };
    let mut transcript = Transcript::new(format, title);
    let first = chat.messages.range(..).next();
    let mut text = transcript.head(first.map_or(0, |(_, first)| first.at_ms), model.now_ms);
    text += &transcript.caveat(CAVEAT);
    for run in chat.messages.range(..).map(run) {
        text += &transcript.run(&run, &run.sender_name);
    }
    text + &transcript.finish()
}

/// The model keeps the text of a message that was deleted after it was loaded, and its edits.
fn deleted(chat: &Chat) -> BTreeSet<MessageId> {
    let messages = chat.messages.range(..).chain(chat.messages.detached());
    let ids = messages.filter_map(|(_, message)| match message.content {
        Content::Change(Change::Deletion) => {
            message.about.filter(|id| chat.messages.seq_of(*id).is_none())
        }
        _ => chat.is_gone(message).then_some(message.id),
    });
    ids.collect()
}

fn body(message: &Message) -> Body {
    let target = message.displayed_id();
    let body = match &message.content {
        Content::Text(text) => Body::text(&**text),
        Content::Note { note: Some(note), reason } => {
            note.body_with(reason.as_deref().unwrap_or_default())
        }
        Content::Note { note: None, .. } => Body::new(BodyKind::Note, "", None),
        Content::Change(Change::Edit(text)) => Body::edit(&**text, target),
        Content::Change(Change::Reaction(text)) => Body::reaction(&**text, target),
        Content::Change(Change::Deletion) => Body::deletion(target),
        Content::Deleted | Content::Change(Change::Nothing) => Body::text("").deleted(),
    };
    body.referring_to(message.about)
        .with_metadata(message.metadata.as_deref().cloned().unwrap_or_default())
}
