//! Formats of HTTP answers.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use rustchat_chat::text::printable_json;
use serde_json::{Value, json};

/// A JSON answer that is safe to print in a terminal.
pub(super) fn document(code: StatusCode, document: &Value) -> Response {
    let kind = [(header::CONTENT_TYPE, "application/json")];
    (code, kind, printable_json(&document.to_string()).into_owned()).into_response()
}

/// The command as an administrator types it, for the audit trail.
#[derive(Clone, Debug)]
pub(super) struct CommandLine(pub String);

/// The text of an answer. The audit trail has it if the command failed.
#[derive(Clone, Debug)]
pub(super) struct AnswerText(pub String);

/// Why a command was not executed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct AdminError {
    code: StatusCode,
    result: &'static str,
    pub text: String,
}

impl AdminError {
    pub(crate) fn refused(text: impl Into<String>) -> Self {
        Self { code: StatusCode::CONFLICT, result: "refused", text: text.into() }
    }

    pub(crate) fn forbidden(text: impl Into<String>) -> Self {
        Self { code: StatusCode::FORBIDDEN, result: "forbidden", text: text.into() }
    }

    pub(crate) fn malformed(text: impl Into<String>) -> Self {
        Self { code: StatusCode::BAD_REQUEST, result: "malformed", text: text.into() }
    }

    /// The user, room or other object that the command names does not exist.
    pub(crate) fn missing(text: impl Into<String>) -> Self {
        Self { code: StatusCode::NOT_FOUND, result: "missing", text: text.into() }
    }

    pub(crate) fn unavailable(text: impl Into<String>) -> Self {
        Self { code: StatusCode::SERVICE_UNAVAILABLE, result: "not_now", text: text.into() }
    }

    /// The command may still take effect.
    pub(crate) fn unknown(text: impl Into<String>) -> Self {
        Self { code: StatusCode::GATEWAY_TIMEOUT, result: "unknown", text: text.into() }
    }
}

impl From<AdminError> for Response {
    fn from(error: AdminError) -> Self {
        answer(error.code, error.result, &error.text)
    }
}

/// An answer with a result code for programs and a text for people.
pub(super) fn answer(code: StatusCode, result: &str, text: &str) -> Response {
    let mut response = document(code, &json!({ "result": result, "text": text }));
    response.extensions_mut().insert(AnswerText(text.to_owned()));
    response
}

/// A successful answer with these fields.
pub(super) fn done(mut fields: Value) -> Response {
    fields["result"] = "done".into();
    let mut response = document(StatusCode::OK, &fields);
    let text = fields["text"].as_str().unwrap_or_default().to_owned();
    response.extensions_mut().insert(AnswerText(text));
    response
}
