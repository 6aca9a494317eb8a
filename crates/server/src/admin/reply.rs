//! Turns answers and errors into HTTP responses.

use super::api::{Answer, Empty, ResultCode};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use rustchat_chat::text::printable_json;
use serde::Serialize;
use serde_json::json;

pub(super) type Reply<T = Empty> = Result<Answer<T>, AdminError>;

/// A JSON answer that is safe to print in a terminal.
pub(super) fn document(document: &impl Serialize) -> Response {
    let kind = [(header::CONTENT_TYPE, "application/json")];
    (kind, printable_json(&json!(document).to_string()).into_owned()).into_response()
}

/// The text of an answer. The audit trail has it if the command failed.
#[derive(Clone, Debug)]
pub(super) struct AnswerText(pub String);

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
        Self::unavailable("no majority answered in time")
    }
}

impl IntoResponse for AdminError {
    fn into_response(self) -> Response {
        Answer::new(self.result, self.text).into_response()
    }
}

impl<T: Serialize> IntoResponse for Answer<T> {
    fn into_response(self) -> Response {
        let mut response = document(&self);
        *response.status_mut() = match self.result {
            ResultCode::Done | ResultCode::Confirm => StatusCode::OK,
            ResultCode::Refused => StatusCode::CONFLICT,
            ResultCode::Forbidden => StatusCode::FORBIDDEN,
            ResultCode::Missing => StatusCode::NOT_FOUND,
            ResultCode::NotNow => StatusCode::SERVICE_UNAVAILABLE,
            ResultCode::Unknown => StatusCode::GATEWAY_TIMEOUT,
            ResultCode::Malformed => StatusCode::BAD_REQUEST,
        };
        response.extensions_mut().insert(self.result);
        response.extensions_mut().insert(AnswerText(self.text));
        response
    }
}
