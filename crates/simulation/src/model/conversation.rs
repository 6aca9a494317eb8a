//! The messages of a room or of two people, and what a reader may see of them.

use super::message::{Id, Kind, Message};
use super::names::Person;
use super::room::Room;
use super::verdict::{Sight, Verdict};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// The size of a message besides its text, for retention by size.
const OVERHEAD_BYTES: u64 = 100;
/// The most mentions that are counted.
const MENTIONS: usize = 16;
/// So many mentions, ranges of deleted messages and pins are remembered.
const KEPT_MENTIONS: usize = 50;
const DELETED_RANGES: usize = 64;
const PINS: usize = 20;
/// With more runs of notes among the unread messages, some of the notes may count, too.
const EXACT_NOTE_RUNS: usize = 15;
/// Changes of changes are followed this far, and hidden beyond.
const CHAIN: usize = 4;

#[derive(Clone, Default)]
pub(crate) struct Conversation {
    /// The two people, if it is not a room.
    pub pair: [Option<Person>; 2],
    pub room: Option<Room>,
    pub messages: Vec<Message>,
    /// The log index and the last seq of each cut.
    pub(super) cuts: Vec<(u64, u64)>,
    seqs: BTreeMap<Id, u64>,
    /// For each deleted message, the seq of its first deletion.
    deletions: BTreeMap<u64, u64>,
    mentions: Vec<(u64, Person)>,
    /// Those in the entry that renames the person or changes a team, since their order is unknown.
    pub(super) unsure_mentions: BTreeSet<(u64, Person)>,
    /// The seqs that a deletion changed after the entry of a restored backup. It may have reached
    /// the backup while that was written.
    deleted_later: BTreeSet<u64>,
}

impl Conversation {
    pub(crate) fn at(&self, seq: u64) -> Option<&Message> {
        self.messages.get(usize::try_from(seq.checked_sub(1)?).ok()?)
    }

    pub(crate) fn find(&self, id: Id) -> Option<&Message> {
        self.at(*self.seqs.get(&id)?)
    }

    /// The message that this one changes, or else itself.
    pub(crate) fn subject_of<'a>(&'a self, message: &'a Message) -> &'a Message {
        if !message.is_change() {
            return message;
        }
        message.refers_to.and_then(|id| self.find(id)).unwrap_or(message)
    }

    pub(crate) const fn last_seq(&self) -> u64 {
        self.messages.len() as u64
    }

    /// Whether it is the copy of another cluster's room.
    pub(crate) fn is_copy(&self) -> bool {
        self.room.as_ref().is_some_and(|room| room.is_copy)
    }

    pub(crate) fn own_room(&self) -> Option<&Room> {
        self.room.as_ref().filter(|room| !room.is_copy)
    }

    pub(crate) fn has_member(&self, person: Person) -> bool {
        self.pair.contains(&Some(person)) || self.room.as_ref().is_some_and(|it| it.has(person))
    }

    /// Whether the person is a member, or an invitee who can read.
    pub(crate) fn has_reader(&self, person: Person) -> bool {
        self.has_member(person) || self.room.iter().any(|room| room.reader(person).is_some())
    }

    /// The first message of a reply's thread; `None` if the message is no reply to one here.
    pub(crate) fn root_of(&self, reply: &Message) -> Option<&Message> {
        let parent = |child: &Message| {
            let parent = self.find(child.answered()?);
            parent.filter(|parent| parent.seq < child.seq)
        };
        std::iter::successors(parent(reply), |message| parent(message)).last()
    }

    /// Those who have written in a reply's thread, each with whether they must be notified. That
    /// needs no lookup in the history, which may fail, if both have answered the root directly.
    pub(super) fn followers(&self, reply: &Message) -> Vec<(Person, bool)> {
        let top = |it: &Message| match self.root_of(it) {
            Some(root) if root.kind != Kind::Text => Some(root.id),
            Some(root) => root.refers_to.or(Some(root.id)),
            None => it.answered(),
        };
        let Some((room, thread)) = self.room.as_ref().zip(top(reply)) else { return Vec::new() };
        let earlier = self.messages.iter().filter(|it| it.id == thread || top(it) == Some(thread));
        let follower = |it: &Message| {
            let writer = it.sender.filter(|writer| Some(*writer) != reply.sender)?;
            let is_direct = [it.refers_to, reply.refers_to] == [Some(thread); 2]
                && self.find(thread).is_some_and(|root| root.kind == Kind::Text);
            let has_stayed =
                room.members().any(|stay| stay.person == writer && stay.joined < it.seq);
            Some((writer, is_direct && has_stayed && !room.is_copy))
        };
        // A restore may have undone the root. Its ID still names its writer, who is among those that
        // a direct answer has notified.
        let is_root_undone = self.find(thread).is_none();
        let answers = earlier.clone().filter(|it| is_root_undone && it.refers_to == Some(thread));
        let notified = answers.flat_map(|it| self.mentions.iter().filter(move |of| of.0 == it.seq));
        let of_root = notified.filter(|it| Some(it.1) != reply.sender).map(|it| (it.1, false));
        earlier.filter_map(follower).chain(of_root).collect()
    }

    /// Lets the invitee of a note read from the seq `from` on. That is the note, or a recent mention
    /// of them which the inviter wrote or which the room shares anyway.
    pub(super) fn invite(&mut self, person: Person, note: &Message, from: u64) -> Verdict {
        let is_prompt = self.at(from).zip(self.room.as_ref()).is_some_and(|(mention, room)| {
            self.is_mentioned(from, person) && (mention.sender == note.sender || room.shares(from))
        });
        if from != note.seq && !is_prompt {
            return Err(format!("{person} reads from seq {from}, which did not prompt it"));
        }
        // The room remembers only its last mentions of outsiders, and no `@all`.
        self.unsure_mentions.extend((from + 1..note.seq).map(|seq| (seq, person)));
        self.room.iter_mut().for_each(|room| room.open_to(person, note, from));
        Ok(())
    }

    /// Whether a message is a direct one of this person, or mentions them while they can read.
    pub(super) fn addresses(&self, seq: u64, person: Person) -> bool {
        self.had_reader(seq, person) && (self.room.is_none() || self.is_mentioned(seq, person))
    }

    pub(super) fn had_reader(&self, seq: u64, person: Person) -> bool {
        let Some(room) = &self.room else { return self.has_member(person) };
        let mut stays = room.stays_of(person).filter(|it| it.addressed_after < seq);
        stays.any(|stay| stay.ended.is_none_or(|(ended, _)| seq < ended))
    }

    pub(super) fn had_member(&self, seq: u64, person: Person) -> bool {
        let Some(room) = &self.room else { return self.has_member(person) };
        let mut stays = room.stays.iter().filter(|it| it.person == person && it.joined < seq);
        stays.any(|stay| stay.ended.is_none_or(|(ended, _)| seq < ended))
    }

    pub(super) fn is_mentioned(&self, seq: u64, person: Person) -> bool {
        self.mentions.contains(&(seq, person))
    }

    pub(crate) fn cut_upto(&self, index: u64) -> u64 {
        self.cuts.iter().rfind(|(at, _)| *at <= index).map_or(0, |(_, upto)| *upto)
    }

    pub(crate) fn is_cut(&self, seq: u64, index: u64) -> bool {
        seq <= self.cut_upto(index)
    }

    pub(crate) fn deletion_of(&self, seq: u64) -> Option<&Message> {
        self.at(*self.deletions.get(&seq)?)
    }

    /// Records that this is the beginning of `later`, restored from a backup.
    pub(super) fn restored_from(&mut self, later: &Self) {
        let is_later = |(_, deletion): &(&u64, &u64)| **deletion > self.last_seq();
        let deleted = later.deletions.iter().filter(is_later).filter_map(|(seq, _)| later.at(*seq));
        let changed = deleted.flat_map(|message| [message.seq, later.subject_of(message).seq]);
        let all = changed.chain(later.deleted_later.iter().copied());
        self.deleted_later = all.filter(|seq| *seq <= self.last_seq()).collect();
        if let (Some(room), Some(later)) = (&mut self.room, &later.room) {
            room.restored_from(later);
        }
    }

    /// The size of what is kept, if nothing was deleted.
    pub(super) fn bytes(&self) -> u64 {
        let kept = self.messages.iter().filter(|message| !self.is_cut(message.seq, u64::MAX));
        kept.map(|message| message.text.len() as u64 + OVERHEAD_BYTES).sum()
    }

    /// `is_unchecked`: a server may have accepted a change without looking at its message.
    pub(super) fn append(
        &mut self,
        message: Message,
        mentioned: Vec<Person>,
        is_unchecked: bool,
    ) -> Verdict {
        if message.seq != self.last_seq() + 1 {
            return Err(format!("it follows seq {}", self.last_seq()));
        }
        // The cluster that owns a room decides who writes there.
        if !self.is_copy() {
            self.check_permission(&message, is_unchecked)?;
        }
        let is_copy = self.is_copy();
        if message.kind == Kind::Note
            && let Some(room) = &mut self.room
        {
            room.note(&message).or_else(|why| if is_copy { Ok(()) } else { Err(why) })?;
        }
        if let Some(target) = message.refers_to.and_then(|id| self.seqs.get(&id))
            && message.kind == Kind::Deletion
            // A deletion stays in force, and loses only its reason.
            && self.at(*target).is_some_and(|target| target.kind != Kind::Deletion)
        {
            self.deletions.entry(*target).or_insert(message.seq);
        }
        self.mentions.extend(mentioned.into_iter().map(|person| (message.seq, person)));
        self.seqs.insert(message.id, message.seq);
        self.messages.push(message);
        Ok(())
    }

    fn check_permission(&self, message: &Message, is_unchecked: bool) -> Verdict {
        let Some(sender) = message.sender else { return Ok(()) };
        // The deletion of an account also reaches rooms that its user has left.
        if !matches!(message.kind, Kind::Note | Kind::Deletion) && !self.has_member(sender) {
            return Err("its sender is not a member".to_owned());
        }
        if !message.is_change() {
            return Ok(());
        }
        let may_moderate = message.kind == Kind::Deletion
            && self.room.as_ref().is_some_and(|room| room.may_moderate(sender));
        // With a restore or a link in between, its message may be missing on this side.
        let origins = [message.refers_to, self.messages.first().map(|first| first.id)];
        let may_be_elsewhere =
            is_unchecked || origins.iter().flatten().any(|id| id.origin != message.id.origin);
        match message.refers_to.and_then(|id| self.find(id)) {
            None if may_be_elsewhere => Ok(()),
            // The server cannot tell whether retention has removed it from here.
            None if message.kind == Kind::Deletion && !self.cuts.is_empty() => Ok(()),
            None => Err("it changes no message of this conversation".to_owned()),
            Some(target) if [target.kind, message.kind] == [Kind::Reaction; 2] && !is_unchecked => {
                Err("it reacts to a reaction".to_owned())
            }
            Some(target) if target.sender == Some(sender) || may_moderate => Ok(()),
            Some(_) if matches!(message.kind, Kind::Reaction | Kind::Tombstone) => Ok(()),
            Some(target) => Err(format!("it changes another's message, {target:?}")),
        }
    }

    /// Whether a reader gets a message's content from a server that has applied at least `floor`.
    pub(super) fn sight(&self, person: Person, message: &Message, floor: u64) -> Sight {
        if self.is_cut(message.seq, floor) {
            return Sight::Hidden("retention has removed it");
        }
        let mut is_certain = true;
        let mut subject = message;
        // Only an edit tells a server which message a reaction to that edit belongs to.
        let mut is_chain_cut = false;
        for depth in 0.. {
            // A sender's client has its own changes from its outbox.
            if self.is_cut(subject.seq, floor) && message.sender != Some(person) {
                return Sight::Hidden("retention has removed the message that it changes");
            }
            is_certain &= depth < CHAIN
                && !self.is_cut(subject.seq, u64::MAX)
                && !self.deleted_later.contains(&subject.seq);
            if let Some(deletion) = self.deletion_of(subject.seq) {
                let is_known = deletion.index <= floor || deletion.seq < message.seq;
                // A server forgets a deletion with the message. A later reaction outlives both.
                let is_forgotten = is_chain_cut
                    || self.is_cut(subject.seq, message.index.max(deletion.index))
                    || (message.kind == Kind::Reaction && self.is_cut(deletion.seq, u64::MAX));
                if is_known && !is_forgotten {
                    return Sight::Hidden("it, or the message that it changes, was deleted");
                }
                is_certain = false;
            }
            if !matches!(subject.kind, Kind::Edit | Kind::Reaction) {
                is_certain &= subject.kind != Kind::Tombstone;
                break;
            }
            is_chain_cut |= depth > 0 && self.is_cut(subject.seq, u64::MAX);
            match subject.refers_to.and_then(|id| self.find(id)) {
                Some(next) if next.seq < subject.seq => subject = next,
                _ => {
                    is_certain = false;
                    break;
                }
            }
        }
        let readable = self.readable(person, floor);
        let covers =
            |seqs: &RangeInclusive<u64>| seqs.contains(&subject.seq) && seqs.contains(&message.seq);
        if !readable.iter().any(covers) {
            return Sight::Hidden("it is not of their time in the conversation");
        }
        if is_certain && readable.iter().all(covers) { Sight::Shown } else { Sight::Either }
    }

    /// The seqs that a person may read, for each membership that had not ended at `floor`.
    #[expect(clippy::single_range_in_vec_init, reason = "the result is a list of ranges")]
    pub(crate) fn readable(&self, person: Person, floor: u64) -> Vec<RangeInclusive<u64>> {
        match &self.room {
            Some(_) if self.is_copy() => vec![1..=u64::MAX],
            Some(room) => room.readable(person, floor),
            None if self.has_member(person) => vec![1..=u64::MAX],
            None => Vec::new(),
        }
    }

    /// The text of a message after its edits; `None` if it is deleted.
    pub(crate) fn present_text<'a>(&'a self, message: &'a Message) -> Option<&'a str> {
        let is_kept = |it: &&Message| self.deletion_of(it.seq).is_none();
        let edits = self.messages.iter().rev().filter(|it| it.kind == Kind::Edit);
        let last = edits.filter(|edit| edit.refers_to == Some(message.id)).find(is_kept);
        is_kept(&message).then(|| last.unwrap_or(message).text.as_str())
    }

    /// Whether the servers know all deleted messages: their seqs are few, and none may be lost.
    fn knows_deleted(&self, may_have_lost: bool) -> bool {
        !may_have_lost && self.deletions.len() <= DELETED_RANGES
    }

    /// The possible numbers of unread messages, if those up to this seq are read or hidden.
    pub(crate) fn unread(&self, read: u64, may_have_lost: bool) -> RangeInclusive<u64> {
        let later = |read: u64| self.messages.iter().filter(move |message| message.seq > read);
        let is_quiet = |message: &Message| message.is_note() || message.is_change();
        let unread = later(read.max(self.cut_upto(u64::MAX)));
        let texts = unread.clone().filter(|message| !is_quiet(message));
        let kept = texts.clone().filter(|it| self.deletion_of(it.seq).is_none()).count() as u64;
        let quiet: Vec<bool> = later(read).map(is_quiet).collect();
        let runs = quiet.chunk_by(bool::eq).filter(|run| run[0]).count();
        kept..=match self.knows_deleted(may_have_lost) {
            _ if runs > EXACT_NOTE_RUNS => unread.count() as u64,
            true => kept,
            false => texts.count() as u64,
        }
    }

    /// The messages after this seq that mention a person, also deleted ones.
    fn mentions_after(&self, person: Person, seq: u64) -> Vec<u64> {
        let seq = seq.max(self.cut_upto(u64::MAX));
        self.mentions.iter().filter(|it| it.0 > seq && it.1 == person).map(|it| it.0).collect()
    }

    fn count_unsure(&self, person: Person, mentions: &[u64]) -> usize {
        mentions.iter().filter(|seq| self.unsure_mentions.contains(&(**seq, person))).count()
    }

    /// The possible numbers of unread mentions.
    pub(crate) fn mentions(
        &self,
        person: Person,
        read: u64,
        may_have_lost: bool,
    ) -> RangeInclusive<u32> {
        let all = self.mentions_after(person, read);
        let remembered = all.iter().rev().take(KEPT_MENTIONS);
        let kept = remembered.filter(|seq| self.deletion_of(**seq).is_none()).count();
        let is_exact = self.knows_deleted(may_have_lost) && all.len() <= KEPT_MENTIONS;
        let counted = |count: usize| u32::try_from(count.min(MENTIONS)).unwrap();
        let sure = kept.saturating_sub(self.count_unsure(person, &all));
        counted(sure)..=counted(if is_exact { kept } else { all.len() })
    }

    /// The list of a person's mentions after this seq; `None` if the model cannot tell.
    pub(crate) fn listed_mentions(&self, person: Person, after: u64) -> Option<Vec<u64>> {
        let mut seqs = self.mentions_after(person, after);
        let is_exact = self.knows_deleted(false)
            && seqs.len() <= KEPT_MENTIONS
            && self.count_unsure(person, &seqs) == 0;
        seqs.retain(|seq| self.deletion_of(*seq).is_none());
        is_exact.then_some(seqs)
    }

    /// The pinned messages from this seq on, the newest last; `None` if there are too many to tell.
    pub(crate) fn pins(&self, from: u64) -> Option<Vec<Id>> {
        let mut pins: Vec<Id> = Vec::new();
        for message in &self.messages {
            let verb =
                if message.kind == Kind::Note { message.text.split(' ').next() } else { None };
            let Some(id) = message.refers_to else { continue };
            if matches!(verb, Some("pinned" | "unpinned")) || message.kind == Kind::Deletion {
                pins.retain(|other| *other != id);
                pins.extend((verb == Some("pinned")).then_some(id));
            }
            if pins.len() > PINS {
                return None;
            }
        }
        let is_shown = |id: &Id| {
            let seq = self.find(*id)?.seq;
            Some(seq >= from && !self.is_cut(seq, u64::MAX) && self.deletion_of(seq).is_none())
        };
        // A user may pin what a restore has undone.
        let shown: Vec<bool> = pins.iter().map(is_shown).collect::<Option<_>>()?;
        let pins = pins.into_iter().zip(shown).filter_map(|(id, is_shown)| is_shown.then_some(id));
        self.knows_deleted(false).then(|| pins.collect())
    }
}
