//! Why a file cannot be read.

use crate::history::HistoryError;
use rustchat_chat::refusal::Refusal;

#[derive(Clone, Debug, thiserror::Error)]
pub enum FileError {
    #[error(transparent)]
    History(#[from] HistoryError),
    /// With an explanation for people.
    #[error("{1}")]
    Refused(Refusal, String),
}

impl From<Refusal> for FileError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal, refusal.to_string())
    }
}
