//! Searches on the server.

use crate::convert::{Convert, convert, error_like};
use crate::error::ClientError;
use crate::messages::Run;
use jiff::tz::TimeZone;
use rustchat_client_core as inner;
use std::panic::{RefUnwindSafe, UnwindSafe};

/// The conditions of a search. Empty texts and zeros set no condition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SearchQuery {
    /// A matching text contains all of these. They may be parts of words and may have spaces; case,
    /// accents and typographic variants do not matter.
    pub words: Vec<String>,
    /// `name` or `name@cluster`.
    pub author: String,
    /// `#room`, or the name of the other user of a direct conversation.
    pub place: String,
    /// Committed at this time or later, in milliseconds of UNIX time.
    pub after_ms: u64,
    /// Committed before this time.
    pub before_ms: u64,
    /// Maximum number of results.
    pub limit: u32,
}

convert!(struct SearchQuery = inner::SearchQuery {
    words, author, place, after_ms, before_ms, limit,
} and { ..Default::default() });

impl SearchQuery {
    /// Reads a typed query. Times such as `2h` and `2026-12-01` are resolved with `now_ms` and
    /// `zone`.
    ///
    /// # Errors
    /// See [`QueryError`], whose texts are for people.
    pub fn parse(text: &str, now_ms: u64, zone: &TimeZone) -> Result<Self, QueryError> {
        inner::SearchQuery::parse_released(text, now_ms, zone).convert()
    }
}

/// Why a text is not a valid query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueryError {
    Empty,
    Author,
    Place,
    /// The value of this condition is not a time.
    Time(&'static str),
    /// This condition appears twice.
    Twice(&'static str),
    Order,
    Long,
    /// A word that is empty once accents are removed.
    Nothing(String),
}

convert!(enum QueryError = inner::QueryError {
    Empty, Author, Place, Time(value), Twice(value), Order, Long, Nothing(value),
} from {
    _ => QueryError::Empty,
});

error_like!(QueryError, inner::QueryError);

/// A part of what a search returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchPart {
    Found {
        /// Each message is a run of its own. The newest come first; those that came late from
        /// another cluster may follow later. May be empty.
        runs: Vec<Run>,
        /// The time back to which messages have been searched, in milliseconds of UNIX time; 0 if
        /// unknown.
        back_to_ms: u64,
        /// Number of messages that have been searched.
        searched: u64,
    },
    /// The search is complete.
    End {
        /// Number of messages that were searched.
        searched: u64,
        /// Older messages match, too, or may do so.
        more: bool,
    },
}

convert!(enum SearchPart = inner::SearchPart {
    End { searched, more },
} from {
    Self::Found { runs, back_to_ms, searched, .. } => {
        SearchPart::Found { runs: runs.convert(), back_to_ms, searched }
    },
} into {
    Self::Found { runs, back_to_ms, searched } => {
        Inner::Found { runs: runs.convert(), back_to_ms, searched, rooms: Vec::new() }
    },
});

/// Why a search failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchError {
    /// The server has no search.
    Older,
    Client(ClientError),
}

convert!(enum SearchError = inner::SearchError {
    Older, Client(value),
} from {
    other => ClientError::State(other.to_string()).into(),
});

error_like!(SearchError, inner::SearchError);

impl From<ClientError> for SearchError {
    fn from(error: ClientError) -> Self {
        Self::Client(error)
    }
}

/// A running search. Dropping it cancels the search.
pub struct Search {
    inner: inner::Search,
}

convert!(handle Search = inner::Search);

// A panic leaves the data behind its locks usable.
impl UnwindSafe for Search {}
impl RefUnwindSafe for Search {}

impl Search {
    /// The next part of the results; `None` after the end or an error. Results arrive as the server
    /// finds them. After a lost connection, the search resumes automatically.
    pub async fn next(&mut self) -> Option<Result<SearchPart, SearchError>> {
        self.inner.next().await.convert()
    }
}
