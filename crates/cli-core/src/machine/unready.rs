//! The error of a check that a server repeats while it starts.

use crate::outcome::Failure;

/// Why a server cannot start yet.
#[derive(Debug)]
pub enum Unready {
    /// May resolve itself. The text says what is missing, and what to do if it stays missing.
    Late(String),
    /// Permanent until an administrator fixes it.
    Wrong(Failure),
}

impl<E: Into<Failure>> From<E> for Unready {
    fn from(error: E) -> Self {
        Self::Wrong(error.into())
    }
}
