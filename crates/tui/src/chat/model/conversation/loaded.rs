//! The loaded messages of a conversation, indexed so that finding what is on the screen costs the
//! same however many edits, deletions and reactions lie in between.

use super::message::{Change, Changes, Content, Message, MessageText};
use rustchat_chat::ids::{MessageId, Seq};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeBounds};

/// Messages by sequence number. There may be gaps.
#[derive(Clone, Debug, Default)]
pub(crate) struct Loaded {
    all: BTreeMap<Seq, Message>,
    /// Those that are not changes of other messages.
    shown: BTreeSet<Seq>,
    /// The first and the last sequence number of each stretch without a gap.
    stretches: BTreeMap<Seq, Seq>,
    /// Quoted messages and changes of messages whose own part of the timeline is not loaded.
    detached: BTreeMap<Seq, Message>,
    /// For messages that came in an answer: the sequence number up to which their changes are known.
    current_to: BTreeMap<Seq, Seq>,
    /// The sequence number of each loaded or detached message by its ID, and those of its changes.
    seqs_by_id: BTreeSet<(MessageId, Seq)>,
    /// The loaded replies, by their [`Message::thread_parent`].
    replies: BTreeSet<(MessageId, Seq)>,
    /// The changes of the messages that were shown since the last change arrived. A message can
    /// have any number of them. The key also says whether the conversation is known to be a room.
    changes_cache: RefCell<BTreeMap<(MessageId, bool), Changes>>,
}

impl Loaded {
    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    pub(crate) fn get(&self, seq: &Seq) -> Option<&Message> {
        count_read();
        self.all.get(seq)
    }

    pub(crate) fn contains_key(&self, seq: &Seq) -> bool {
        self.all.contains_key(seq)
    }

    pub(crate) fn first_seq(&self) -> Option<Seq> {
        self.all.keys().next().copied()
    }

    pub(crate) fn last_seq(&self) -> Option<Seq> {
        self.all.keys().next_back().copied()
    }

    /// All messages of a range, also the changes. Not for code that runs for every key or frame.
    pub(crate) fn range(
        &self,
        seqs: impl RangeBounds<Seq>,
    ) -> impl DoubleEndedIterator<Item = (&Seq, &Message)> {
        self.all.range(seqs).inspect(|_| count_read())
    }

    /// The messages of a range that are not changes of others.
    pub(crate) fn shown(
        &self,
        seqs: impl RangeBounds<Seq>,
    ) -> impl DoubleEndedIterator<Item = (&Seq, &Message)> {
        self.among(None, seqs)
    }

    /// The same, or only those of a set.
    pub(super) fn among<'a>(
        &'a self,
        only: Option<&'a BTreeSet<Seq>>,
        seqs: impl RangeBounds<Seq>,
    ) -> impl DoubleEndedIterator<Item = (&'a Seq, &'a Message)> {
        only.unwrap_or(&self.shown).range(seqs).filter_map(|seq| Some((seq, self.get(seq)?)))
    }

    pub(super) fn shown_len(&self) -> usize {
        self.shown.len()
    }

    /// The parts of a range that are not loaded, in order.
    pub(crate) fn gaps(&self, seqs: Range<Seq>) -> Vec<Range<Seq>> {
        let mut gaps = Vec::new();
        let mut end = seqs.end;
        for (first, last) in self.stretches.range(..seqs.end).rev() {
            if last.next().max(seqs.start) < end {
                gaps.push(last.next().max(seqs.start)..end);
            }
            end = *first;
            if end <= seqs.start {
                break;
            }
        }
        if seqs.start < end {
            gaps.push(seqs.start..end);
        }
        gaps.reverse();
        gaps
    }

    /// Adds or replaces a message.
    fn insert(&mut self, seq: Seq, message: Message) {
        if message.is_change() {
            self.shown.remove(&seq);
        } else {
            self.shown.insert(seq);
        }
        self.replies.extend(message.thread_parent().map(|parent| (parent, seq)));
        if self.all.insert(seq, message).is_some() {
            return;
        }
        let last = self.stretches.remove(&seq.next()).unwrap_or(seq);
        let before = self.stretches.range(..seq).next_back().filter(|(_, last)| last.next() == seq);
        self.stretches.insert(before.map_or(seq, |(first, _)| *first), last);
    }

    /// Replaces the edits of the messages before a sequence number, and the reactions to them, with
    /// tombstones. Returns whether there are such messages.
    pub(super) fn clear_changes_before(&mut self, first: Seq) -> bool {
        let earlier = self.all.range(..first).chain(self.detached.range(..first));
        let ids: Vec<MessageId> = earlier.map(|(_, message)| message.id).collect();
        let seqs: Vec<Seq> = ids.iter().flat_map(|id| self.seqs_of(*id)).collect();
        for seq in seqs {
            if let Some(message) = self.all.get_mut(&seq).or(self.detached.get_mut(&seq))
                && let Content::Change(change @ (Change::Edit(_) | Change::Reaction(_))) =
                    &mut message.content
            {
                *change = Change::Nothing;
            }
        }
        !ids.is_empty()
    }

    /// Drops the messages before a sequence number.
    pub(super) fn unload(&mut self, first: Seq) {
        self.all = self.all.split_off(&first);
        self.shown = self.shown.split_off(&first);
        let mut kept = self.stretches.split_off(&first);
        if let Some((_, last)) = self.stretches.pop_last().filter(|(_, last)| *last >= first) {
            kept.insert(first, last);
        }
        self.stretches = kept;
        self.detached = self.detached.split_off(&first);
        self.current_to = self.current_to.split_off(&first);
        self.seqs_by_id.retain(|(_, seq)| *seq >= first);
        self.replies.retain(|(_, seq)| *seq >= first);
        self.changes_cache.get_mut().clear();
    }

    /// A loaded or detached message.
    pub(crate) fn find(&self, seq: Seq) -> Option<&Message> {
        self.get(&seq).or_else(|| self.detached.get(&seq))
    }

    /// The sequence number of a message, if it is loaded or detached.
    pub(crate) fn seq_of(&self, id: MessageId) -> Option<Seq> {
        // A message precedes its changes.
        let seq = self.seqs_of(id).next()?;
        self.find(seq).is_some_and(|message| message.id == id).then_some(seq)
    }

    pub(crate) fn by_id(&self, id: MessageId) -> Option<&Message> {
        self.find(self.seq_of(id)?)
    }

    /// The sequence numbers of a message and its changes.
    pub(super) fn seqs_of(&self, id: MessageId) -> impl Iterator<Item = Seq> {
        self.seqs_by_id.range((id, Seq::ZERO)..=(id, Seq::MAX)).map(|(_, seq)| *seq)
    }

    /// The root of a message's thread, as far as the known messages tell.
    pub(crate) fn root_of(&self, mut id: MessageId) -> MessageId {
        let mut passed = BTreeSet::from([id]);
        while let Some(parent) = self.by_id(id).and_then(Message::thread_parent)
            && passed.insert(parent)
        {
            id = parent;
        }
        id
    }

    /// The loaded direct and indirect replies to a message, with the deleted ones.
    pub(super) fn replies_to(&self, root: MessageId) -> impl Iterator<Item = (Seq, &Message)> {
        let under = |id| self.replies.range((id, Seq::ZERO)..=(id, Seq::MAX));
        let mut open = vec![under(root)];
        // Another cluster may have sent replies that refer to each other.
        let mut passed = BTreeSet::from([root]);
        std::iter::from_fn(move || {
            loop {
                let Some((_, seq)) = open.last_mut()?.next() else {
                    open.pop();
                    continue;
                };
                if let Some(reply) = self.get(seq).filter(|reply| passed.insert(reply.id)) {
                    open.push(under(reply.id));
                    return Some((*seq, reply));
                }
            }
        })
    }

    /// The known changes of a message, each with the message that carries it.
    pub(super) fn changes(&self, id: MessageId) -> impl Iterator<Item = (Seq, &Message, &Change)> {
        self.seqs_of(id).filter_map(|seq| {
            let message = self.find(seq)?;
            let Content::Change(change) = &message.content else { return None };
            Some((seq, message, change))
        })
    }

    pub(super) fn cached_changes(
        &self,
        id: MessageId,
        is_room: bool,
        apply: impl FnOnce() -> Changes,
    ) -> Changes {
        self.changes_cache.borrow_mut().entry((id, is_room)).or_insert_with(apply).clone()
    }

    pub(crate) const fn detached(&self) -> &BTreeMap<Seq, Message> {
        &self.detached
    }

    pub(crate) fn add(&mut self, seq: Seq, mut message: Message) {
        self.index(seq, &mut message);
        self.insert(seq, message);
    }

    pub(super) fn replace(&mut self, seq: Seq, tombstone: Message) {
        self.insert(seq, tombstone);
        self.changes_cache.get_mut().clear();
    }

    /// Takes the metadata from another copy of a loaded message.
    pub(super) fn set_metadata(&mut self, seq: Seq, copy: Message) {
        if let Some(loaded) = self.all.get_mut(&seq) {
            loaded.metadata = copy.metadata;
        }
    }

    pub(super) fn add_detached(&mut self, seq: Seq, mut message: Message) {
        self.index(seq, &mut message);
        self.detached.insert(seq, message);
    }

    pub(super) fn remove_detached(&mut self, seq: Seq) {
        self.detached.remove(&seq);
    }

    /// Makes a new loaded or detached message findable by its ID, or that of its target.
    fn index(&mut self, seq: Seq, message: &mut Message) {
        self.keep_file_in_edits(message);
        self.seqs_by_id.insert((message.displayed_id(), seq));
        if message.is_change() || message.is_tombstone() {
            self.changes_cache.get_mut().clear();
        }
    }

    /// Adds a message's file to those of its edits that lack it. `new` is the
    /// message or one of its edits, and is not known yet.
    fn keep_file_in_edits(&mut self, new: &mut Message) {
        if let Content::Change(Change::Edit(_)) = new.content {
            let edited = new.about.and_then(|id| self.by_id(id));
            if let Some(Content::Text(original)) = edited.map(|message| &message.content) {
                keep_file(original, new);
            }
        } else if let Content::Text(original) = &new.content {
            let changes: Vec<_> = self.changes(new.id).map(|(seq, ..)| seq).collect();
            for seq in changes {
                if let Some(edit) = self.all.get_mut(&seq).or(self.detached.get_mut(&seq)) {
                    keep_file(original, edit);
                }
            }
        }
    }

    /// Records that all changes of a message up to `as_of` are here. Returns whether that is new.
    pub(super) fn set_current(&mut self, seq: Seq, as_of: Seq) -> bool {
        let current_to = self.current_to.entry(seq).or_insert(seq);
        let is_new = *current_to < as_of;
        *current_to = as_of.max(*current_to);
        is_new
    }

    /// Whether a message that is not loaded may have changed this one unnoticed.
    pub(super) fn is_outdated(&self, seq: Seq, last_missing: Seq) -> bool {
        self.current_to.get(&seq).copied().unwrap_or(seq) < last_missing
    }

    /// Drops the changes that an earlier answer has brought: they may have been undone since.
    pub(super) fn drop_detached_changes(&mut self, id: MessageId) {
        let seqs: Vec<_> = self.seqs_of(id).collect();
        for seq in seqs {
            if self.detached.get(&seq).is_some_and(Message::is_change) {
                self.detached.remove(&seq);
                self.changes_cache.get_mut().clear();
                self.current_to.remove(&seq);
                self.seqs_by_id.remove(&(id, seq));
            }
        }
    }

    /// An answer brings only the last edit of a message. If that edit is deleted, the message is
    /// outdated: an earlier one may apply again.
    pub(super) fn on_deletion(&mut self, deleted: MessageId) {
        let is_edit = |message: &&Message| {
            message.id == deleted && matches!(message.content, Content::Change(Change::Edit(_)))
        };
        let edited = self.detached.values().find(is_edit).and_then(|edit| edit.about);
        if let Some(seq) = edited.and_then(|id| self.seq_of(id)) {
            self.current_to.remove(&seq);
        }
    }
}

fn keep_file(original: &MessageText, change: &mut Message) {
    if let (Some(file), Content::Change(Change::Edit(text))) =
        (original.file(), &mut change.content)
    {
        *text = MessageText::new(file.text_with(text).into());
    }
}

#[cfg(test)]
thread_local! {
    /// How often this thread has looked at a message.
    pub(crate) static READS: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

fn count_read() {
    #[cfg(test)]
    READS.set(READS.get() + 1);
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rustchat_chat::ids::{ClusterId, DeviceId, UserId};

    fn message(is_change: bool) -> Message {
        let cluster = ClusterId([1; 16]);
        Message {
            id: MessageId { origin: cluster, device: DeviceId([1; 16]), group: 0, number: 1 },
            at_ms: 0,
            sender: UserId { cluster, number: 1 },
            about: None,
            metadata: None,
            content: if is_change { Content::Change(Change::Nothing) } else { Content::Deleted },
        }
    }

    proptest! {
        #[test]
        fn the_indexes_agree_with_the_messages(
            steps in prop::collection::vec((1u64..30, 0..9), 0..60),
            (from, to) in (1u64..32, 1u64..32),
        ) {
            let mut loaded = Loaded::default();
            for (seq, step) in steps {
                match step {
                    0 => loaded.unload(Seq(seq)),
                    _ => loaded.insert(Seq(seq), message(step % 2 == 0)),
                }
            }
            let gaps = loaded.gaps(Seq(from)..Seq(to));
            prop_assert!(gaps.windows(2).all(|pair| pair[0].end < pair[1].start));
            let missing = (from..to).filter(|seq| !loaded.contains_key(&Seq(*seq)));
            prop_assert!(gaps.iter().flat_map(|gap| gap.start.0..gap.end.0).eq(missing));
            prop_assert!(loaded.shown(..).eq(loaded.range(..).filter(|(_, it)| !it.is_change())));
        }
    }
}
