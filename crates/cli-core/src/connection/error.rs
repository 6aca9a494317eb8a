//! The ways in which a request to the admin API fails, by what may have happened on the server.

use crate::outcome::{Failure, Kind};
use std::fmt;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// There was no connection, so nothing was sent.
    #[error("{0}")]
    Connect(String),
    /// The operator could not log in, and other servers would refuse the login, too.
    #[error("{0}")]
    Login(Failure),
    /// The server rejected the request and did nothing.
    #[error("{0}")]
    Refused(String),
    /// The request was sent, and may have taken effect.
    #[error("{0}")]
    After(String),
}

impl Error {
    pub fn failure(self, at: &impl fmt::Display) -> Failure {
        match self {
            Self::Connect(why) => Failure::text(Kind::Again, format!("{at}: {why}")),
            Self::Login(failure) => failure,
            Self::Refused(why) => Failure::usage(format!("{at} rejected the command: {why}")),
            Self::After(why) => {
                let text = format!("{at}: {why}; the command may have been carried out");
                Failure::text(Kind::Again, text)
            }
        }
    }
}
