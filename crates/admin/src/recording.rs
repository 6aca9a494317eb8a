//! Runs an admin command, and records it with its result in the audit trail.

use crate::command_line::Line;
use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::{Method, StatusCode, Uri};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use rustchat_admin_api::{AnswerText, ResultCode};
use rustchat_chat::ids::DeviceId;
use rustchat_server::administration::AdminState;
use rustchat_server::audit::{Audit, Entry};
use std::net::IpAddr;
use std::sync::Arc;

/// Makes a command's line from the URI and the body of its request, unless they are malformed.
pub(crate) type ReadLine = Arc<dyn Fn(&Uri, &[u8]) -> Option<Line> + Send + Sync>;

/// The sender of a request, for the audit trail.
pub(crate) struct Sender {
    pub name: String,
    pub from: IpAddr,
    pub via: &'static str,
    pub device: Option<DeviceId>,
}

/// The command, or the method and path of a malformed request, which no handler accepts.
pub(crate) fn describe(line: &ReadLine, method: &Method, uri: &Uri, body: &[u8]) -> String {
    line(uri, body).map_or_else(|| format!("{method} {}", uri.path()), |line| line.spell(uri))
}

pub(crate) async fn run_recorded(
    state: &AdminState,
    sender: Sender,
    line: &ReadLine,
    body_limit: usize,
    request: Request,
    next: Next,
) -> Response {
    let (parts, body) = request.into_parts();
    let Ok(body) = to_bytes(body, body_limit).await else {
        return (StatusCode::PAYLOAD_TOO_LARGE, "the request is too long").into_response();
    };
    let command = describe(line, &parts.method, &parts.uri, &body);
    let failure = Some("the connection ended before the answer".to_owned());
    let audit = state.node().map(|admin| Arc::clone(&admin.audit));
    let mut pending = Pending { audit, sender, command, failure };
    let answer = next.run(Request::from_parts(parts, Body::from(body))).await;
    if answer.extensions().get() == Some(&ResultCode::Confirm) {
        pending.command.push_str(" (only shows the key)");
    }
    pending.failure = match answer.extensions().get() {
        _ if answer.status().is_success() => None,
        Some(AnswerText(why)) => Some(why.clone()),
        None => Some(answer.status().to_string()),
    };
    answer
}

/// Records a command when dropped: a caller that hangs up cancels the handler, but the command may
/// still take effect.
struct Pending {
    audit: Option<Arc<Audit>>,
    sender: Sender,
    command: String,
    failure: Option<String>,
}

impl Drop for Pending {
    fn drop(&mut self) {
        let Sender { name, from, via, device } = &self.sender;
        let what = match &self.failure {
            None => format!("ran `{}`", self.command),
            Some(why) => format!("tried `{}`: {why}", self.command),
        };
        // Without a node no command has an effect.
        if let Some(audit) = &self.audit {
            let entry = Entry::command(name, *from, via, self.failure.is_none());
            audit.record(entry.with_text(what).with_device(*device));
        }
    }
}
