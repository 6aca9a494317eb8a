//! The model's answers.

/// A rule that was broken.
pub(crate) type Verdict = Result<(), String>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sight {
    Shown,
    Hidden(&'static str),
    /// It depends on how far the reader's server is.
    Either,
}
