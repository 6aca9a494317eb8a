//! Answers as HTTP responses.

use crate::{Answer, ResultCode};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use rustchat_chat::text::printable_json;
use serde::Serialize;
use serde_json::json;

/// A JSON answer that is safe to print in a terminal.
pub fn document(document: &impl Serialize) -> Response {
    let kind = [(header::CONTENT_TYPE, "application/json")];
    (kind, printable_json(&json!(document).to_string()).into_owned()).into_response()
}

/// The text of an answer. The audit trail has it if the command failed.
#[derive(Clone, Debug)]
pub struct AnswerText(pub String);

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
