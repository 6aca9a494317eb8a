//! Both ends of the streamed answer of a long command. A handler makes its command long by calling
//! [`Caller::report`]. The caller then gets a line every second, and needs no limit on the total
//! time to notice a dead server.

use crate::caller::Caller;
use axum::Extension;
use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures::future::BoxFuture;
use hyper::body::Incoming;
use rustchat_admin_api::progress::{Line, MEDIA_TYPE, Progress, SUPPORT_HEADER};
use rustchat_chat::text::printable_json;
use rustchat_net::admin::{MAX_BODY, next_part, read_body};
use serde_json::json;
use std::io;
use std::time::Duration;
use tokio::time::timeout;

/// Time between two lines. A command that ends sooner gets an ordinary answer.
const INTERVAL: Duration = Duration::from_secs(1);

/// The middleware that streams the progress of long commands to callers that accept it.
pub(crate) async fn stream(
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Response {
    caller.begin_request();
    let accepted = request.headers().get_all(header::ACCEPT).iter().flat_map(HeaderValue::to_str);
    let is_accepted = accepted.flat_map(|list| list.split(',')).any(|it| it.trim() == MEDIA_TYPE);
    let command = Box::pin(next.run(request));
    let mut response = if is_accepted { respond(caller, command).await } else { command.await };
    response.headers_mut().insert(SUPPORT_HEADER, HeaderValue::from_static("1"));
    response
}

async fn respond(caller: Caller, mut command: BoxFuture<'static, Response>) -> Response {
    while caller.progress().is_none() {
        if let Ok(response) = timeout(INTERVAL, &mut command).await {
            return response;
        }
    }
    let lines = futures::stream::unfold(Some((caller, command)), |running| async {
        let (caller, mut command) = running?;
        Some(match timeout(INTERVAL, &mut command).await {
            Ok(response) => (last_line(response).await, None),
            Err(_) => {
                let line = Line::Progress(caller.progress().unwrap_or_default());
                (Ok(encode(&line)), Some((caller, command)))
            }
        })
    });
    ([(header::CONTENT_TYPE, MEDIA_TYPE)], Body::from_stream(lines)).into_response()
}

async fn last_line(response: Response) -> io::Result<Bytes> {
    let status = response.status().as_u16();
    let body = to_bytes(response.into_body(), MAX_BODY).await.map_err(io::Error::other)?;
    Ok(encode(&Line::End { status, document: serde_json::from_slice(&body)? }))
}

fn encode(line: &Line) -> Bytes {
    format!("{}\n", printable_json(&json!(line).to_string())).into()
}

/// Reads the status and the body of an answer, streamed or not.
///
/// # Errors
/// The server falls silent, the connection ends before the answer, or `on_progress` fails.
pub async fn read_answer(
    response: hyper::Response<Incoming>,
    mut on_progress: impl FnMut(Progress) -> io::Result<()>,
) -> io::Result<(StatusCode, Bytes)> {
    let (head, mut body) = response.into_parts();
    if head.headers.get(header::CONTENT_TYPE).is_none_or(|kind| kind != MEDIA_TYPE) {
        return Ok((head.status, read_body(body).await?));
    }
    let mut line = Vec::new();
    let mut answer = None;
    // Reads to the end of the body, so that the connection can be reused.
    while let Some(part) = next_part(&mut body).await? {
        for segment in part.split_inclusive(|byte| *byte == b'\n') {
            line.extend_from_slice(segment);
            if line.len() > MAX_BODY {
                return Err(io::Error::other("the answer is too long"));
            }
            if !line.ends_with(b"\n") {
                continue;
            }
            match serde_json::from_slice(&std::mem::take(&mut line))? {
                Line::Progress(progress) => on_progress(progress)?,
                Line::End { status, document } => {
                    let status = StatusCode::from_u16(status).map_err(io::Error::other)?;
                    answer = Some((status, document.to_string().into()));
                }
            }
        }
    }
    answer.ok_or_else(|| io::Error::other("the connection ended before the answer"))
}
