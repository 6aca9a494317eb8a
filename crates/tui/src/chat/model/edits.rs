//! Edits, deletions, reactions and answers. An edit has its own sequence number, but is shown with
//! the message that it changes.

use super::conversation::Chat;
use super::message::{Change, Content, Message};
use rustchat_chat::files::edited_text;
use rustchat_chat::ids::{MessageId, Seq, UserId};
use rustchat_chat::rooms::note::Note;
use rustchat_report::note_text::Sentence;
use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Shown instead of a deleted message.
const DELETED: &str = "(deleted)";
/// Asks for the picture of an emoji. Some keyboards send it, others do not.
const EMOJI_SELECTOR: char = '\u{fe0f}';

/// One reaction to a message, of any number of people.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reaction {
    /// As the first of them has written it.
    pub text: Box<str>,
    /// The people, each with the messages that carry their reaction.
    pub by: BTreeMap<UserId, Vec<MessageId>>,
}

impl Reaction {
    /// The text for `[text count]`, which must not be able to fake the end of that.
    pub(crate) fn label(&self) -> String {
        self.text.replace(['[', ']'], "")
    }
}

/// The outcome of all changes of a message.
#[derive(Clone, Debug, Default)]
struct Changes {
    is_deleted: bool,
    last_edit: Option<Seq>,
    /// The most frequent first.
    reactions: Arc<[Reaction]>,
}

/// The changes of the messages that were shown since the last change arrived. A message can have
/// any number of them. The key also says whether the conversation is known to be a room.
#[derive(Clone, Debug, Default)]
pub(crate) struct ChangesCache(RefCell<BTreeMap<(MessageId, bool), Changes>>);

impl ChangesCache {
    pub(super) fn clear(&mut self) {
        self.0.get_mut().clear();
    }
}

/// Texts with the same key are one reaction.
fn reaction_key(text: &str) -> String {
    text.replace(EMOJI_SELECTOR, "")
}

fn name_file(original: &str, change: &mut Message) {
    if let Content::Change(Change::Edit(text)) = &mut change.content {
        *text = edited_text(original, text).into();
    }
}

impl Chat {
    /// The sequence number of a message, if it is loaded or detached.
    pub(crate) fn seq_of(&self, id: MessageId) -> Option<Seq> {
        // A message precedes its changes.
        let (_, seq) = self.seqs_by_id.range((id, Seq::ZERO)..=(id, Seq::MAX)).next()?;
        self.known(*seq).is_some_and(|message| message.id == id).then_some(*seq)
    }

    /// The known changes of a message, each with the message that carries it.
    fn changes(&self, id: MessageId) -> impl Iterator<Item = (Seq, &Message, &Change)> {
        let seqs = self.seqs_by_id.range((id, Seq::ZERO)..=(id, Seq::MAX));
        seqs.filter_map(|(_, seq)| {
            let message = self.known(*seq)?;
            let Content::Change(change) = &message.content else { return None };
            Some((*seq, message, change))
        })
    }

    fn has_deletion(&self, message: &Message) -> bool {
        // In rooms, the cluster has already checked the permission to delete.
        let may_delete = |by: &Message| self.room.is_some() || by.sender == message.sender;
        self.changes(message.id)
            .any(|(_, by, change)| *change == Change::Deletion && may_delete(by))
    }

    /// As [`Chat::is_deleted`], for messages that are not shown: it fills no cache.
    pub(super) fn is_gone(&self, message: &Message) -> bool {
        message.is_tombstone() || self.has_deletion(message)
    }

    fn outcome(&self, message: &Message) -> Changes {
        let mut cache = self.changes_cache.0.borrow_mut();
        let key = (message.id, self.room.is_some());
        cache.entry(key).or_insert_with(|| self.apply_changes(message)).clone()
    }

    fn apply_changes(&self, message: &Message) -> Changes {
        if self.is_gone(message) {
            return Changes { is_deleted: true, ..Changes::default() };
        }
        let mut last_edit = None;
        let mut reactions: BTreeMap<String, Reaction> = BTreeMap::new();
        for (seq, by, change) in self.changes(message.id) {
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

    /// Adds the line that names a message's file to those of its edits that lack it. `new` is the
    /// message or one of its edits, and is not known yet.
    pub(super) fn name_file_in_edits(&mut self, new: &mut Message) {
        if let Content::Change(Change::Edit(_)) = new.content {
            let edited = new.about.and_then(|id| self.known(self.seq_of(id)?));
            if let Some(Content::Text(original)) = edited.map(|message| &message.content) {
                name_file(original, new);
            }
        } else if let Content::Text(original) = &new.content {
            let changes: Vec<_> = self.changes(new.id).map(|(seq, ..)| seq).collect();
            for seq in changes {
                if let Some(edit) = self.messages.get_mut(seq).or(self.detached.get_mut(&seq)) {
                    name_file(original, edit);
                }
            }
        }
    }

    fn last_edit(&self, message: &Message) -> Option<&str> {
        match &self.known(self.outcome(message).last_edit?)?.content {
            Content::Change(Change::Edit(text)) => Some(text),
            _ => None,
        }
    }

    /// The text of a message as it is now; `None` if it is not a text.
    pub(crate) fn text_of<'a>(&'a self, message: &'a Message) -> Option<&'a str> {
        match &message.content {
            Content::Text(_) if self.is_deleted(message) => Some(DELETED),
            Content::Text(text) => Some(self.last_edit(message).unwrap_or(text)),
            Content::Deleted => Some(DELETED),
            Content::Note { .. } | Content::Change(_) => None,
        }
    }

    /// The topic that a note has set, as it is now.
    pub(super) fn topic_of<'a>(&self, message: &'a Message) -> Option<&'a str> {
        message.topic().map(|topic| if self.is_deleted(message) { DELETED } else { topic })
    }

    /// A note in words. Its deletion removes those that a user has chosen.
    pub(crate) fn note_of(&self, message: &Message, by: &str) -> Option<Sentence> {
        let Content::Note { note, reason } = &message.content else { return None };
        let sentence = |note: Option<&Note>, reason| Sentence::new(by, note, reason, "a message");
        Some(match note {
            _ if !self.is_deleted(message) => sentence(note.as_ref(), reason.as_deref()),
            Some(Note::Topic(_)) => sentence(Some(&Note::Topic(DELETED.to_owned())), None),
            Some(Note::Renamed(_)) => sentence(Some(&Note::Renamed(DELETED.to_owned())), None),
            _ => sentence(note.as_ref(), None),
        })
    }

    /// All known versions of a message, if the user wrote it.
    pub(crate) fn own_texts(&self, me: Option<UserId>, id: MessageId) -> Vec<String> {
        let seqs = self.seqs_by_id.range((id, Seq::ZERO)..=(id, Seq::MAX));
        let messages = seqs.filter_map(|(_, seq)| self.known(*seq));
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
        let message = self.seq_of(id).and_then(|seq| self.known(seq));
        let reactions = message.map(|message| self.reactions(message)).unwrap_or_default();
        let key = reaction_key(text);
        let same = reactions.iter().find(|reaction| reaction_key(&reaction.text) == key);
        same.and_then(|reaction| reaction.by.get(&me?)).cloned().unwrap_or_default()
    }

    /// The beginning of a message that another one answers, such as `bob: deploy is out`.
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
