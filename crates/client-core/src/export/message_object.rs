//! A message as JSON, with the keys that scripts rely on: in `chat --json`, searches and exports.

use rustchat_chat::files::FileInfo;
use rustchat_chat::ids::{MessageId, Seq};
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_report::document::time;
use serde::Serialize;

/// One message. The keys are sorted.
#[derive(Debug, Default, Serialize)]
pub struct MessageObject<'a> {
    /// Commit time, RFC 3339 in UTC.
    pub at: String,
    /// Conversation ID, formatted as in all other output.
    pub conversation: String,
    /// ID of the message that this one deletes; its own if it is deleted itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deletes: Option<String>,
    /// ID of the message whose text this one replaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub edits: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<&'a FileObject>,
    /// The sender's name; empty if an administrator changed the room.
    pub from: &'a str,
    /// Message ID, the same on all servers and clients.
    pub id: String,
    /// A change of the room instead of a message, such as `joined`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<&'a str>,
    /// ID of the message that this one is a reaction to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reacts: Option<String>,
    /// ID of the message that this one answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply_to: Option<String>,
    /// Name of the room, as `#ops`; `None` in a direct conversation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub room: Option<&'a str>,
    /// Position in the conversation, from 1.
    pub seq: Seq,
    /// `None` if the body is not text.
    pub text: Option<&'a str>,
    /// ID of the first message of this reply's thread.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub thread: Option<String>,
    /// Name of the other user, or of the room.
    pub to: &'a str,
    /// The reply is a message in its thread, and does not answer `reply_to` in particular.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unquoted: bool,
    /// When a delayed message was written, RFC 3339 in UTC.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub written_at: Option<String>,
}

/// The file of a message. The keys are sorted.
#[derive(Clone, Debug, Serialize)]
pub struct FileObject {
    /// In pixels; only for an image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub height: Option<u32>,
    pub name: String,
    /// The path of the saved file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// The hash of the content, in hexadecimal.
    pub sha256: String,
    /// The size in bytes.
    pub size: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub width: Option<u32>,
}

impl FileObject {
    pub fn of(info: &FileInfo) -> Self {
        let is_image = info.width > 0 && info.height > 0;
        Self {
            height: is_image.then_some(info.height),
            name: info.name.clone(),
            path: None,
            sha256: hex::encode(info.sha256),
            size: info.size,
            width: is_image.then_some(info.width),
        }
    }
}

/// The messages of a run whose texts name a file. Only a server knows whether they have one.
pub fn naming_files(run: &Run) -> Vec<MessageId> {
    let names_file = |body: &Body| body.kind == BodyKind::Text && body.file().is_some();
    let found = (0..).zip(&run.bodies).filter(|(_, body)| names_file(body));
    found.map(|(offset, _)| run.id(offset)).collect()
}

impl MessageObject<'_> {
    /// Adds the messages to which the body refers, and when it was written.
    pub fn referring(mut self, body: &Body) -> Self {
        let message = body.refers_to.map(|id| id.to_string());
        match body.kind {
            _ if body.is_deleted() => self.deletes = Some(self.id.clone()),
            BodyKind::Deletion => self.deletes = message,
            BodyKind::Edit => self.edits = message,
            BodyKind::Reaction => self.reacts = message,
            _ => self.reply_to = message,
        }
        let metadata = body.metadata();
        if !body.is_change() {
            self.thread = metadata.thread.map(|id| id.to_string());
        }
        self.unquoted = metadata.is_unquoted;
        self.written_at = metadata.written_at_ms.map(|ms| time(ms).unwrap_or_default());
        self
    }
}

/// The change of a room that a body describes; `None` if it is a message.
pub fn note_of(body: &Body) -> Option<&str> {
    (body.kind == BodyKind::Note).then(|| std::str::from_utf8(body.data()).unwrap_or_default())
}

/// The text of a message, an edit or a reaction; `None` for any other body.
pub fn text_of(body: &Body) -> Option<&str> {
    let is_change = body.is_change() && matches!(body.kind, BodyKind::Edit | BodyKind::Reaction);
    let is_text = body.kind == BodyKind::Text || is_change;
    is_text.then(|| std::str::from_utf8(body.data()).ok()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_name_their_message() {
        let id = MessageId { number: 7, ..MessageId::default() };
        let printed = |body: &Body| {
            let id = "1-2-0-3".to_owned();
            let object = MessageObject { id, text: text_of(body), ..MessageObject::default() };
            let printed = serde_json::to_value(object.referring(body)).unwrap();
            let keys = ["deletes", "edits", "reacts", "reply_to"];
            let found = keys.map(|key| printed[key].as_str().map(ToOwned::to_owned));
            (found, printed["text"].as_str().map(ToOwned::to_owned))
        };
        let text = Some("new".to_owned());
        let it = Some(id.to_string());
        let own = Some("1-2-0-3".to_owned());
        assert_eq!(printed(&Body::text("new")), ([None, None, None, None], text.clone()));
        assert_eq!(printed(&Body::deletion(id)), ([it.clone(), None, None, None], None));
        assert_eq!(printed(&Body::edit("new", id)), ([None, it.clone(), None, None], text.clone()));
        let reaction = Body::reaction("new", id);
        assert_eq!(printed(&reaction), ([None, None, it.clone(), None], text.clone()));
        assert_eq!(printed(&Body::reply("new", id)), ([None, None, None, it], text));
        assert_eq!(printed(&Body::text("new").deleted()), ([own, None, None, None], None));
    }
}
