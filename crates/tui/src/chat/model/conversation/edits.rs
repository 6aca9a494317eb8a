//! Edits, deletions, reactions and answers. An edit has its own sequence number, but is shown with
//! the message that it changes.

use super::Chat;
use super::message::{Change, Changes, Content, Message, MessageText, Reaction};
use crate::cells;
use rustchat_chat::ids::{MessageId, UserId};
use rustchat_chat::messages::{MentionOutcome, MentionSpan, Metadata};
use rustchat_chat::push::Urgency;
use rustchat_chat::rooms::note::Note;
use rustchat_chat::rooms::note_text::Sentence;
use rustchat_chat::text::alert_state::StateLabel;
use rustchat_client_core::paging::without_mention_line;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Shown instead of a deleted message.
const DELETED: &str = "(deleted)";
/// Cells of an urgent message that a system message quotes, and of a list of failed mentions.
const QUOTED: usize = 40;
/// Asks for the picture of an emoji. Some keyboards send it, others do not.
const EMOJI_SELECTOR: char = '\u{fe0f}';

/// The line by which a text is quoted.
pub(crate) fn headline(text: &str) -> &str {
    let text = Urgency::split(without_mention_line(text)).1;
    text.lines().next().unwrap_or_default()
}

/// Whether a mention is known to have notified nobody.
pub(crate) const fn has_failed(span: &MentionSpan) -> bool {
    !matches!(span.outcome, MentionOutcome::Notified | MentionOutcome::Unverified)
}

/// Texts with the same key are one reaction.
fn reaction_key(text: &str) -> String {
    text.replace(EMOJI_SELECTOR, "")
}

impl Chat {
    fn has_deletion(&self, message: &Message) -> bool {
        // In rooms, the cluster has already checked the permission to delete.
        let may_delete = |by: &Message| self.room.is_some() || by.sender == message.sender;
        self.messages
            .changes(message.id)
            .any(|(_, by, change)| *change == Change::Deletion && may_delete(by))
    }

    /// As [`Chat::is_deleted`], for messages that are not shown: it fills no cache.
    pub(crate) fn is_gone(&self, message: &Message) -> bool {
        message.is_tombstone() || self.has_deletion(message)
    }

    fn outcome(&self, message: &Message) -> Changes {
        self.messages
            .cached_changes(message.id, self.room.is_some(), || self.apply_changes(message))
    }

    fn apply_changes(&self, message: &Message) -> Changes {
        if self.is_gone(message) {
            return Changes { is_deleted: true, ..Changes::default() };
        }
        let mut last_edit = None;
        let mut reactions: BTreeMap<String, Reaction> = BTreeMap::new();
        for (seq, by, change) in self.messages.changes(message.id) {
            match change {
                _ if self.has_deletion(by) => {}
                Change::Edit(_) if by.sender == message.sender => last_edit = Some(seq),
                Change::Reaction(text) => {
                    let new = || Reaction { text: text.clone(), by: BTreeMap::new() };
                    let reaction = reactions.entry(reaction_key(text)).or_insert_with(new);
                    reaction.by.entry(by.sender).or_default().push(by.id);
                }
                Change::Edit(_) | Change::Deletion | Change::Nothing => {}
            }
        }
        let mut reactions: Vec<_> = reactions.into_values().collect();
        reactions.sort_by_key(|reaction| Reverse(reaction.by.len()));
        Changes { is_deleted: false, last_edit, reactions: reactions.into() }
    }

    pub(crate) fn is_deleted(&self, message: &Message) -> bool {
        self.outcome(message).is_deleted
    }

    pub(crate) fn is_edited(&self, message: &Message) -> bool {
        self.outcome(message).last_edit.is_some()
    }

    /// The text of a message after its last edit; `None` if it is deleted, or not a text.
    pub(crate) fn present_text<'a>(&'a self, message: &'a Message) -> Option<&'a MessageText> {
        let Content::Text(original) = &message.content else { return None };
        let Changes { is_deleted, last_edit, .. } = self.outcome(message);
        match last_edit.and_then(|seq| self.messages.find(seq)).map(|edit| &edit.content) {
            _ if is_deleted => None,
            Some(Content::Change(Change::Edit(text))) => Some(text),
            _ => Some(original),
        }
    }

    /// The text of a message as it is now; `None` if it is not a text.
    pub(crate) fn text_of<'a>(&'a self, message: &'a Message) -> Option<&'a str> {
        match &message.content {
            Content::Text(_) => Some(self.present_text(message).map_or(DELETED, |text| &**text)),
            Content::Deleted => Some(DELETED),
            Content::Note { .. } | Content::Change(_) => None,
        }
    }

    /// The alert states in the present text; `None` if it has no metadata.
    pub(crate) fn labels_of<'a>(&'a self, message: &'a Message) -> Option<&'a [StateLabel]> {
        self.present_metadata(message).map(|metadata| metadata.labels.as_slice())
    }

    /// The mentions that the servers have found in the present text.
    pub(crate) fn mentions_in<'a>(&'a self, message: &'a Message) -> &'a [MentionSpan] {
        self.present_metadata(message).map_or(&[], |metadata| &metadata.mentions)
    }

    /// Such as `not notified: @bbo`; `None` if no mention has failed.
    pub(crate) fn failed_mentions(&self, message: &Message) -> Option<String> {
        let text = self.present_text(message)?;
        let failed = self.mentions_in(message).iter().filter(|span| has_failed(span));
        let names = Vec::from_iter(failed.filter_map(|span| match span.outcome {
            // Such a span covers only the end of a name.
            MentionOutcome::Shadowed => Some(span.login(text)),
            _ => text.get(span.range.clone()),
        }));
        (!names.is_empty())
            .then(|| format!("not notified: {}", cells::clip(&names.join(" "), QUOTED)))
    }

    fn present_metadata<'a>(&'a self, message: &'a Message) -> Option<&'a Metadata> {
        let Changes { is_deleted, last_edit, .. } = self.outcome(message);
        if is_deleted {
            return None;
        }
        let version = last_edit.and_then(|seq| self.messages.find(seq)).unwrap_or(message);
        version.metadata.as_deref()
    }

    /// Quotes the urgent message that a system message is about, if it is loaded.
    pub(crate) fn urgent_quote(&self, id: Option<MessageId>) -> String {
        match id.and_then(|id| self.present_text(self.messages.by_id(id)?)) {
            Some(text) => format!("\"{}\"", cells::clip(headline(text), QUOTED)),
            None => "an urgent message".to_owned(),
        }
    }

    /// The topic that a note has set, as it is now.
    pub(crate) fn topic_of<'a>(&self, message: &'a Message) -> Option<&'a str> {
        message.topic().map(|topic| if self.is_deleted(message) { DELETED } else { topic })
    }

    /// A note in words. Its deletion removes those that a user has chosen.
    pub(crate) fn note_of(&self, message: &Message, by: &str) -> Option<Sentence> {
        let Content::Note { note, reason } = &message.content else { return None };
        let about = match note {
            Some(
                Note::Acknowledged(_) | Note::Taken(_) | Note::Unanswered(_) | Note::Cancelled,
            ) => self.urgent_quote(message.about),
            _ => "a message".to_owned(),
        };
        let sentence = |note: Option<&Note>, reason| Sentence::new(by, note, reason, &about);
        Some(match note {
            _ if !self.is_deleted(message) => sentence(note.as_ref(), reason.as_deref()),
            Some(Note::Topic(_)) => sentence(Some(&Note::Topic(DELETED.to_owned())), None),
            Some(Note::Renamed(_)) => sentence(Some(&Note::Renamed(DELETED.to_owned())), None),
            _ => sentence(note.as_ref(), None),
        })
    }

    /// All known versions of a message, if the user wrote it.
    pub(crate) fn own_texts(&self, me: Option<UserId>, id: MessageId) -> Vec<String> {
        let messages = self.messages.seqs_of(id).filter_map(|seq| self.messages.find(seq));
        let own = messages.filter(|message| Some(message.sender) == me);
        let texts = own.filter_map(|message| match &message.content {
            Content::Text(text) | Content::Change(Change::Edit(text)) => Some(&**text),
            _ => message.topic(),
        });
        texts.map(str::to_owned).collect()
    }

    /// The reactions to a message, the most frequent first.
    pub(crate) fn reactions(&self, message: &Message) -> Arc<[Reaction]> {
        self.outcome(message).reactions
    }

    /// The messages that carry the user's own reaction with this text.
    pub(crate) fn own_reactions(
        &self,
        me: Option<UserId>,
        id: MessageId,
        text: &str,
    ) -> Vec<MessageId> {
        let message = self.messages.by_id(id);
        let reactions = message.map(|message| self.reactions(message)).unwrap_or_default();
        let key = reaction_key(text);
        let same = reactions.iter().find(|reaction| reaction_key(&reaction.text) == key);
        same.and_then(|reaction| reaction.by.get(&me?)).cloned().unwrap_or_default()
    }
}
