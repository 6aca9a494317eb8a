//! The pins of a room, as the server has reported them.

use rustchat_chat::ids::Seq;
use rustchat_chat::rows::Pin;
use std::ops::Deref;

/// The newest last. Commands and lists number them from the newest, which is 1.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pins(Vec<Pin>);

impl Pins {
    pub(super) const fn new(pins: Vec<Pin>) -> Self {
        Self(pins)
    }

    pub(crate) fn has(&self, seq: Seq) -> bool {
        self.number_of(seq).is_some()
    }

    pub(crate) fn number_of(&self, seq: Seq) -> Option<usize> {
        Some(self.0.iter().rev().position(|pin| pin.seq == seq)? + 1)
    }

    pub(crate) fn numbered(&self, number: usize) -> Option<Pin> {
        self.0.iter().rev().nth(number.checked_sub(1)?).copied()
    }
}

impl Deref for Pins {
    type Target = [Pin];

    fn deref(&self) -> &[Pin] {
        &self.0
    }
}
