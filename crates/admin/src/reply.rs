//! The result of a command: an answer, or an error with its code.

use axum::response::{IntoResponse, Response};
use rustchat_admin_api::{Answer, Empty, ResultCode};
use rustchat_server::administration::NotReady;

pub(crate) type Reply<T = Empty> = Result<Answer<T>, AdminError>;

/// Why a command was not executed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct AdminError {
    result: ResultCode,
    pub text: String,
}

impl AdminError {
    pub(crate) fn refused(text: impl Into<String>) -> Self {
        Self { result: ResultCode::Refused, text: text.into() }
    }

    pub(crate) fn forbidden(text: impl Into<String>) -> Self {
        Self { result: ResultCode::Forbidden, text: text.into() }
    }

    pub(crate) fn malformed(text: impl Into<String>) -> Self {
        Self { result: ResultCode::Malformed, text: text.into() }
    }

    pub(crate) fn missing(text: impl Into<String>) -> Self {
        Self { result: ResultCode::Missing, text: text.into() }
    }

    pub(crate) fn unavailable(text: impl Into<String>) -> Self {
        Self { result: ResultCode::NotNow, text: text.into() }
    }

    pub(crate) fn unknown(text: impl Into<String>) -> Self {
        Self { result: ResultCode::Unknown, text: text.into() }
    }

    pub(crate) fn no_majority() -> Self {
        Self::unavailable(
            "no majority answered in time; if `rustchat status` shows a leader, use that server",
        )
    }
}

impl From<NotReady> for AdminError {
    fn from(error: NotReady) -> Self {
        Self::unavailable(error.to_string())
    }
}

impl IntoResponse for AdminError {
    fn into_response(self) -> Response {
        Answer::new(self.result, self.text).into_response()
    }
}
