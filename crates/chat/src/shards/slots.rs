//! Divides the history into slots, the units in which servers hold it.

use crate::ids::{ConversationId, Seq, SeqRange};
use std::ops::{BitAnd, BitOr, BitOrAssign, Not, Sub};

/// One of [`SLOTS`] parts of the history. Their number is fixed, so the record of who holds what
/// does not grow with the history.
pub type Slot = u8;

/// Enough to size a server's share in steps of 0.4 % of the history. Part of the format.
pub const SLOTS: usize = 256;
/// Consecutive messages of a conversation that lie in one slot. A stored row that crosses a
/// boundary is kept for both slots, so a range is much longer than a row. Part of the format.
pub const RANGE_MESSAGES: u64 = 16_384;
/// Odd, so that any 256 consecutive conversations begin in different slots.
const STRIDE: u64 = 157;

/// The slot of a message. The ranges of a long conversation go through all slots in turn.
pub const fn slot_of(conversation: ConversationId, seq: Seq) -> Slot {
    let range = seq.0.saturating_sub(1) / RANGE_MESSAGES;
    let [slot, ..] = conversation.0.wrapping_mul(STRIDE).wrapping_add(range).to_le_bytes();
    slot
}

/// The range that contains a seq.
pub const fn range_of(seq: Seq) -> SeqRange {
    let before = seq.0.saturating_sub(1) / RANGE_MESSAGES * RANGE_MESSAGES;
    SeqRange::new(Seq(before + 1), Seq(before.saturating_add(RANGE_MESSAGES)))
}

/// Splits seqs at range boundaries.
pub fn ranges(seqs: SeqRange) -> impl Iterator<Item = SeqRange> {
    let next = |seq: &Seq| range_of(*seq).to.0.checked_add(1).map(Seq);
    let starts =
        std::iter::successors(Some(seqs.from), next).take_while(move |seq| *seq <= seqs.to);
    starts.map(move |seq| SeqRange::new(seq, range_of(seq).to.min(seqs.to)))
}

/// A set of slots, as bits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Slots(pub [u8; SLOTS / 8]);

impl Slots {
    pub const NONE: Self = Self([0; SLOTS / 8]);
    pub const ALL: Self = Self([u8::MAX; SLOTS / 8]);

    pub fn contains(self, slot: Slot) -> bool {
        self.0.get(usize::from(slot / 8)).is_some_and(|byte| byte >> (slot % 8) & 1 == 1)
    }

    pub fn set(&mut self, slot: Slot, is_in: bool) {
        if let Some(byte) = self.0.get_mut(usize::from(slot / 8)) {
            *byte = *byte & !(1 << (slot % 8)) | u8::from(is_in) << (slot % 8);
        }
    }

    pub fn len(self) -> u32 {
        self.0.iter().map(|byte| byte.count_ones()).sum()
    }

    pub fn is_empty(self) -> bool {
        self == Self::NONE
    }

    pub fn iter(self) -> impl Iterator<Item = Slot> {
        let bytes = (0..=Slot::MAX).step_by(8).zip(self.0).filter(|(_, byte)| *byte != 0);
        bytes.flat_map(|(first, byte)| {
            (0..8).filter(move |bit| byte >> bit & 1 == 1).map(move |bit| first + bit)
        })
    }

    /// Whether any of these messages lies in one of these slots.
    pub fn overlaps(self, conversation: ConversationId, seqs: SeqRange) -> bool {
        ranges(seqs).take(SLOTS).any(|range| self.contains(slot_of(conversation, range.from)))
    }
}

impl FromIterator<Slot> for Slots {
    fn from_iter<I: IntoIterator<Item = Slot>>(slots: I) -> Self {
        let mut all = Self::NONE;
        slots.into_iter().for_each(|slot| all.set(slot, true));
        all
    }
}

impl BitOrAssign for Slots {
    fn bitor_assign(&mut self, other: Self) {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own |= other);
    }
}

impl BitOr for Slots {
    type Output = Self;

    fn bitor(mut self, other: Self) -> Self {
        self |= other;
        self
    }
}

impl Not for Slots {
    type Output = Self;

    fn not(self) -> Self {
        Self(self.0.map(|byte| !byte))
    }
}

impl BitAnd for Slots {
    type Output = Self;

    fn bitand(mut self, other: Self) -> Self {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own &= other);
        self
    }
}

impl Sub for Slots {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self.bitand(!other)
    }
}
