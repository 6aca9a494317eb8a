//! Edits, deletions, reactions and answers. An edit has its own sequence number, but is shown with
//! the message that it changes.

use super::conversation::Chat;
use super::message::{Change, Content, Message};
use rustchat_chat::ids::{MessageId, Seq, UserId};
use rustchat_chat::note::Note;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Shown instead of a deleted message.
const DELETED: &str = "(deleted)";

impl Chat {
    /// The sequence number of a message, if it is loaded or detached.
    #[must_use]
    pub(crate) fn seq_of(&self, id: MessageId) -> Option<Seq> {
        let mut seqs = self.seqs_by_id.range((id, Seq::ZERO)..=(id, Seq::MAX)).map(|(_, seq)| *seq);
        seqs.find(|seq| self.known(*seq).is_some_and(|message| message.id == id))
    }

    /// The known changes of a message, each with the message that carries it.
    pub(crate) fn changes(&self, id: MessageId) -> impl Iterator<Item = (&Message, &Change)> {
        let seqs = self.seqs_by_id.range((id, Seq::ZERO)..=(id, Seq::MAX));
        let messages = seqs.filter_map(move |(_, seq)| self.known(*seq));
        messages.filter_map(|message| match &message.content {
            Content::Change(change) => Some((message, change)),
            _ => None,
        })
    }

    #[must_use]
    pub(crate) fn is_deleted(&self, message: &Message) -> bool {
        // In rooms, the cluster has already checked the permission to delete.
        let may_delete = |by: &Message| self.room.is_some() || by.sender == message.sender;
        message.is_tombstone()
            || self
                .changes(message.id)
                .any(|(by, change)| *change == Change::Deletion && may_delete(by))
    }

    fn last_edit(&self, message: &Message) -> Option<&str> {
        let edits = self.changes(message.id).filter_map(|(by, change)| match change {
            Change::Edit(text) if by.sender == message.sender && !self.is_deleted(by) => Some(text),
            _ => None,
        });
        edits.last().map(|text| &**text)
    }

    /// The text of a message as it is now; `None` if it is not a text.
    #[must_use]
    pub(crate) fn text_of<'a>(&'a self, message: &'a Message) -> Option<&'a str> {
        match &message.content {
            Content::Text(_) | Content::Mention(_) if self.is_deleted(message) => Some(DELETED),
            Content::Text(text) | Content::Mention(text) => {
                Some(self.last_edit(message).unwrap_or(text))
            }
            Content::Deleted => Some(DELETED),
            Content::Note(_) | Content::Change(_) => None,
        }
    }

    /// The topic that a note has set, as it is now.
    #[must_use]
    pub(super) fn topic_of<'a>(&self, message: &'a Message) -> Option<&'a str> {
        message.topic().map(|topic| if self.is_deleted(message) { DELETED } else { topic })
    }

    /// A note as it is now; `None` if this version does not know it.
    #[must_use]
    pub(crate) fn note_of<'a>(&self, message: &'a Message) -> Option<Cow<'a, Note>> {
        let Content::Note(Some(note)) = &message.content else { return None };
        Some(match note {
            Note::Topic(_) if self.is_deleted(message) => {
                Cow::Owned(Note::Topic(DELETED.to_owned()))
            }
            Note::Renamed(_) if self.is_deleted(message) => {
                Cow::Owned(Note::Renamed(DELETED.to_owned()))
            }
            _ => Cow::Borrowed(note),
        })
    }

    /// All known versions of a message, if the user wrote it.
    #[must_use]
    pub(crate) fn own_texts(&self, me: Option<UserId>, id: MessageId) -> Vec<String> {
        let seqs = self.seqs_by_id.range((id, Seq::ZERO)..=(id, Seq::MAX));
        let messages = seqs.filter_map(|(_, seq)| self.known(*seq));
        let own = messages.filter(|message| Some(message.sender) == me);
        let texts = own.filter_map(|message| match &message.content {
            Content::Text(text) | Content::Mention(text) | Content::Change(Change::Edit(text)) => {
                Some(&**text)
            }
            _ => message.topic(),
        });
        texts.map(str::to_owned).collect()
    }

    /// The markers after a message, such as `edited` and `[👍 2]`.
    #[must_use]
    pub(crate) fn annotations(&self, message: &Message) -> Vec<String> {
        if self.is_deleted(message) {
            return Vec::new();
        }
        let edited = self.last_edit(message).map(|_| "edited".to_owned());
        let reactions = self.reactions(message);
        let reactions = (!reactions.is_empty()).then(|| format!("[{}]", reactions.join(", ")));
        edited.into_iter().chain(reactions).collect()
    }

    /// The reactions to a message, such as `👍 2`.
    fn reactions(&self, message: &Message) -> Vec<String> {
        let mut counts: BTreeMap<&str, Vec<UserId>> = BTreeMap::new();
        for (by, change) in self.changes(message.id) {
            if let Change::Reaction(text) = change
                && !self.is_deleted(by)
            {
                counts.entry(text).or_default().push(by.sender);
            }
        }
        let words = |(text, mut by): (&str, Vec<UserId>)| {
            by.sort_unstable();
            by.dedup();
            // A reaction must not be able to fake the end of the bracketed list.
            let text = text.replace(['[', ']'], "");
            if by.len() < 2 { text } else { format!("{text} {}", by.len()) }
        };
        counts.into_iter().map(words).collect()
    }

    /// The user's own reaction with this text.
    #[must_use]
    pub(crate) fn own_reaction(
        &self,
        me: Option<UserId>,
        message: MessageId,
        text: &str,
    ) -> Option<MessageId> {
        let is_same = |(by, change): &(&Message, &Change)| {
            let is_text = matches!(change, Change::Reaction(known) if **known == *text);
            is_text && Some(by.sender) == me && !self.is_deleted(by)
        };
        self.changes(message).find(is_same).map(|(by, _)| by.id)
    }

    /// The beginning of a message that another one answers, such as `bob: deploy is out`.
    #[must_use]
    pub(crate) fn quoted(&self, me: Option<UserId>, name: &str, id: MessageId) -> String {
        let message = self.seq_of(id).and_then(|seq| self.known(seq));
        let text = message.and_then(|m| self.text_of(m).or_else(|| self.topic_of(m)));
        let Some((message, text)) = message.zip(text) else {
            return "an earlier message".to_owned();
        };
        let is_own = Some(message.sender) == me;
        let author = if is_own { name.to_owned() } else { self.name_of(message.sender) };
        format!("{author}: {}", text.lines().next().unwrap_or_default())
    }
}
