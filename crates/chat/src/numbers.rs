//! Numbers that must not be mistaken for each other. They are printed and serialized as bare
//! numbers.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::ParseIntError;
use std::ops::{Add, AddAssign, Sub};
use std::str::FromStr;

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($integer:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[derive(Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub $integer);

        impl $name {
            pub const ZERO: Self = Self(0);
            pub const MAX: Self = Self(<$integer>::MAX);
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&self.0, f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Debug::fmt(&self.0, f)
            }
        }

        impl FromStr for $name {
            type Err = ParseIntError;

            fn from_str(text: &str) -> Result<Self, ParseIntError> {
                text.parse().map(Self)
            }
        }
    };
}

/// Arithmetic for a position in a sequence: a count can be added, another position cannot.
macro_rules! position {
    ($name:ident) => {
        impl $name {
            /// The position after this one; stops at `MAX`.
            #[inline]
            pub const fn next(self) -> Self {
                self.saturating_add(1)
            }

            /// The position before this one; stops at `ZERO`.
            #[inline]
            pub const fn previous(self) -> Self {
                self.saturating_sub(1)
            }

            #[inline]
            pub const fn saturating_add(self, count: u64) -> Self {
                Self(self.0.saturating_add(count))
            }

            #[inline]
            pub const fn saturating_sub(self, count: u64) -> Self {
                Self(self.0.saturating_sub(count))
            }

            /// How many steps lead here from `earlier`; 0 if that is not earlier.
            #[inline]
            pub const fn since(self, earlier: Self) -> u64 {
                self.0.saturating_sub(earlier.0)
            }

            /// This position and the following ones, up to and including `last`.
            #[inline]
            pub fn through(self, last: Self) -> impl DoubleEndedIterator<Item = Self> + Clone {
                (self.0..=last.0).map(Self)
            }
        }

        impl Add<u64> for $name {
            type Output = Self;

            #[inline]
            fn add(self, count: u64) -> Self {
                Self(self.0 + count)
            }
        }

        impl AddAssign<u64> for $name {
            #[inline]
            fn add_assign(&mut self, count: u64) {
                self.0 += count;
            }
        }

        impl Sub<u64> for $name {
            type Output = Self;

            #[inline]
            fn sub(self, count: u64) -> Self {
                Self(self.0 - count)
            }
        }
    };
}

number! {
    /// A server's ID in `nodes.conf`, from 1. Protobuf and JSON call it `seat`.
    NodeId(u32)
}

number! {
    /// A voter's ID in Raft: its node ID + 1000 · an ordinal, which rises with each data directory.
    RaftId(u64)
}

impl RaftId {
    pub const fn new(node_id: NodeId, ordinal: u64) -> Self {
        Self(node_id.0 as u64 + 1000 * ordinal)
    }

    pub const fn node_id(self) -> NodeId {
        NodeId((self.0 % 1000) as u32)
    }

    pub const fn ordinal(self) -> u64 {
        self.0 / 1000
    }
}

impl From<u64> for RaftId {
    fn from(id: u64) -> Self {
        Self(id)
    }
}

number! {
    /// The local number of another cluster, from 1. A cluster that was ever trusted keeps it.
    LinkNumber(u64)
}

number! {
    /// The format of the replicated state; see [`crate::feature`].
    Format(u32)
}

number! {
    /// The index of an entry in the Raft log.
    LogIndex(u64)
}
position!(LogIndex);

number! {
    /// A message's sequence number in its conversation, from 1; 0 is before the first message.
    Seq(u64)
}
position!(Seq);

impl Seq {
    /// The seq of a conversation's first message.
    pub const FIRST: Self = Self(1);
}

/// Consecutive seqs, including both ends. Empty if `to` is before `from`.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SeqRange {
    pub from: Seq,
    pub to: Seq,
}

impl SeqRange {
    #[inline]
    pub const fn new(from: Seq, to: Seq) -> Self {
        Self { from, to }
    }

    #[inline]
    pub const fn is_empty(self) -> bool {
        self.to.0 < self.from.0
    }

    #[inline]
    pub const fn count(self) -> u64 {
        if self.is_empty() { 0 } else { self.to.since(self.from).saturating_add(1) }
    }

    #[inline]
    pub const fn contains(self, seq: Seq) -> bool {
        self.from.0 <= seq.0 && seq.0 <= self.to.0
    }

    #[inline]
    pub fn iter(self) -> impl DoubleEndedIterator<Item = Seq> + Clone {
        self.from.through(self.to)
    }
}

impl fmt::Debug for SeqRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (self.from, self.to).fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_written_and_read_bare() {
        assert_eq!(format!("{:>3} {:?}", NodeId(7), Some(Seq(8))), "  7 Some(8)");
        assert_eq!(serde_json::to_string(&[LogIndex(9)]).unwrap(), "[9]");
        assert_eq!("12".parse(), Ok(NodeId(12)));
    }

    #[test]
    fn steps_stop_at_the_ends() {
        assert_eq!(Seq::ZERO.previous(), Seq::ZERO);
        assert_eq!(Seq::MAX.next(), Seq::MAX);
        assert_eq!(Seq(5).since(Seq(3)), 2);
        assert_eq!(Seq(3).since(Seq(5)), 0);
        assert!(Seq(3).through(Seq(5)).eq([Seq(3), Seq(4), Seq(5)]));
    }

    #[test]
    fn a_range_includes_both_ends() {
        let range = SeqRange::new(Seq(3), Seq(5));
        assert_eq!(range.count(), 3);
        assert_eq!([2, 3, 5, 6].map(|seq| range.contains(Seq(seq))), [false, true, true, false]);
        assert_eq!(SeqRange::new(Seq(3), Seq(2)).count(), 0);
        assert_eq!(format!("{range:?}"), "(3, 5)");
    }
}
