//! Turns the runs that a server sends into the messages of a conversation.

use super::conversation::message::MessageText;
use super::{Change, Chat, ChatKey, Content, Message, Model, Room};
use rustchat_chat::ids::{Format, Seq, UserId};
use rustchat_chat::messages::{Body, BodyKind, Metadata, Run};
use rustchat_chat::name::UserName;
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rows::RoomRole;
use rustchat_chat::text::colours;
use rustchat_chat::text::mentions::Mentions;
use rustchat_client_core::paging::{is_outcome, outcome_note};

/// Adds a run of messages to its conversation.
pub(crate) fn put_run(model: &mut Model, key: ChatKey, run: &Run) {
    let messages = messages_of(model, key, run);
    let Some(chat) = model.chats.by_key_mut(key) else { return };
    for (seq, message) in messages {
        chat.put(model.me, seq, message);
    }
}

/// The messages of a run, with their sequence numbers. Notes the sender's name, and removes what
/// the run shows as deleted from the input history.
pub(crate) fn messages_of(model: &mut Model, key: ChatKey, run: &Run) -> Vec<(Seq, Message)> {
    let me = model.me;
    let cluster = &model.network.cluster_name;
    let Some(chat) = model.chats.by_key_mut(key) else { return Vec::new() };
    chat.roster.add_sender(run);
    // Users from before and after a restore have different cluster IDs, but names without an `@`.
    let is_same_cluster = me.is_none_or(|me| me.cluster == run.sender.cluster)
        || UserName::exact(&chat.roster.name_of(run.sender)).is_ok();
    let is_named = |found: &Mentions| {
        found.names_in(cluster, is_same_cluster).any(|name| name.as_str() == model.name)
    };
    let mut messages = Vec::new();
    let mut deleted = Vec::new();
    for (seq, body) in run.messages() {
        let content = if is_outcome(run, body) {
            let other = if Some(run.sender) == me { &chat.title } else { &model.name };
            Content::Note { note: Some(outcome_note(body, other)), reason: None }
        } else {
            chat.content(body)
        };
        if !chat.attention.has_details && chat.room.is_some() && Some(run.sender) != me {
            let found = Mentions::in_body(body, Format::CURRENT);
            if is_named(&found) || found.all && chat.may_mention_all(run.sender) {
                chat.attention.guess_mention(seq);
            }
        }
        let id = run.id(seq.since(run.first_seq));
        let message = Message {
            id,
            at_ms: run.at_ms,
            sender: run.sender,
            about: body.refers_to,
            content,
            metadata: metadata_of(body),
        };
        if body.kind == BodyKind::Deletion
            && let Some(target) = body.refers_to
        {
            deleted.append(&mut chat.own_texts(me, target));
        } else if body.is_deleted() {
            deleted.append(&mut chat.own_texts(me, id));
        }
        messages.push((seq, message));
    }
    model.forget_sent(&deleted);
    messages
}

/// A body's metadata, with its ranges moved to where they are once colour codes are removed.
fn metadata_of(body: &Body) -> Option<Box<Metadata>> {
    let mut metadata = body.has_metadata().then(|| body.metadata().clone())?;
    let codes: Vec<_> = colours::find(&String::from_utf8_lossy(body.data())).collect();
    let moved = |at: usize| {
        at - codes.iter().map(|code| code.end.min(at).saturating_sub(code.start)).sum::<usize>()
    };
    for label in &mut metadata.labels {
        label.range = moved(label.range.start)..moved(label.range.end);
    }
    for mention in &mut metadata.mentions {
        mention.range = moved(mention.range.start)..moved(mention.range.end);
    }
    Some(Box::new(metadata))
}

/// The text of a message, or a placeholder for a kind that this version does not know.
pub(crate) fn body_text(body: &Body) -> Box<str> {
    if body.kind == BodyKind::Text {
        colours::strip(&String::from_utf8_lossy(body.data())).into()
    } else if let Some(words) = body.in_words() {
        words.into()
    } else {
        format!("(message of kind {}: update rustchat to read it)", body.kind.code()).into()
    }
}

impl Chat {
    pub(crate) fn content(&self, body: &Body) -> Content {
        if let Some(change) = Change::of(body) {
            return Content::Change(change);
        }
        if body.is_deleted() {
            return Content::Deleted;
        }
        if self.room.is_some() && body.kind == BodyKind::Note {
            return Content::Note {
                note: Note::of(body),
                reason: Note::reason(body).map(Box::from),
            };
        }
        Content::Text(MessageText::new(body_text(body)))
    }

    /// Whether `@all` of this sender mentions everybody on a server before version 0.3.0. In a
    /// large room whose members are not known yet, errs on the side of highlighting.
    fn may_mention_all(&self, sender: UserId) -> bool {
        let member = self.roster.member(sender);
        self.room.as_ref().is_some_and(Room::shares_markers)
            || member.is_none_or(|member| member.role >= RoomRole::Moderator)
    }
}
