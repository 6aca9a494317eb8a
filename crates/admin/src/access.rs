//! Decides who may give admin commands, and records each command in the audit trail.

use crate::caller::{Caller, Operator, refusal_reason};
use crate::command_line::command_line;
use crate::reply::AdminError;
use axum::Extension;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use rustchat_admin_api::hooks::TESTED_BYTES;
use rustchat_admin_api::{
    ADD_USERS, AnswerText, DRILLS, HOOK_TEST, IDENTITIES, PASSWORD_LINKS, ResultCode,
};
use rustchat_chat::limits;
use rustchat_os::threads::spawn_blocking;
use rustchat_server::administration::{AdminState, OperatorAccount, catch_up};
use rustchat_server::audit::{Audit, Entry};
use std::net::IpAddr;
use std::sync::Arc;

/// The sender of a request, for the audit trail.
struct Sender {
    name: String,
    from: IpAddr,
    via: &'static str,
}

/// Lets administrators through, and records the command with its result.
pub(crate) async fn command(
    State(state): State<AdminState>,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Response {
    let (mut parts, body) = request.into_parts();
    let sender = match authorize(&state, &caller, &parts).await {
        Ok(sender) => sender,
        Err(error) => return error.into_response(),
    };
    let limit = match parts.uri.path() {
        ADD_USERS | DRILLS | IDENTITIES | PASSWORD_LINKS => limits::ADDED_USERS_BODY,
        // Hexadecimal digits double the size.
        HOOK_TEST => 2 * TESTED_BYTES + limits::ADMIN_BODY,
        _ => limits::ADMIN_BODY,
    };
    let Ok(body) = to_bytes(body, limit).await else {
        return (StatusCode::PAYLOAD_TOO_LARGE, "the request is too long").into_response();
    };
    let command = command_line(&parts.method, &parts.uri, &body);
    let failure = Some("the connection ended before the answer".to_owned());
    let audit = state.node().map(|admin| Arc::clone(&admin.audit));
    let mut pending = Pending { audit, sender, command, failure };
    parts.extensions.insert(Operator(caller));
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

/// Lets administrators through without a record: for reading the trail itself, and for polling.
pub(crate) async fn unrecorded(
    State(state): State<AdminState>,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Response {
    let (parts, body) = request.into_parts();
    match authorize(&state, &caller, &parts).await {
        Ok(_) => next.run(Request::from_parts(parts, body)).await,
        Err(error) => error.into_response(),
    }
}

/// Like [`unrecorded`], but does not record a rejection either. `status` needs no permission, and
/// tries such a route for every caller.
pub(crate) async fn optional(
    State(state): State<AdminState>,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Response {
    let (parts, body) = request.into_parts();
    match check(&state, &caller, &parts).await {
        (_, Ok(())) => next.run(Request::from_parts(parts, body)).await,
        (_, Err(error)) => error.into_response(),
    }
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
        let Sender { name, from, via } = &self.sender;
        let what = match &self.failure {
            None => format!("ran `{}`", self.command),
            Some(why) => format!("tried `{}`: {why}", self.command),
        };
        // Without a node no command has an effect.
        if let Some(audit) = &self.audit {
            audit.record(Entry::command(name, *from, via, self.failure.is_none()).with_text(what));
        }
    }
}

async fn authorize(
    state: &AdminState,
    caller: &Caller,
    request: &Parts,
) -> Result<Sender, AdminError> {
    let (sender, allowed) = check(state, caller, request).await;
    if let (Err(error), Some(admin)) = (&allowed, state.node()) {
        let why = format!("{} {}: {}", request.method, request.uri.path(), error.text);
        admin.audit.record(Entry::refused(&sender.name, sender.from, sender.via, why));
    }
    allowed.map(|()| sender)
}

/// Identifies the caller, and checks whether they are an administrator.
async fn check(
    state: &AdminState,
    caller: &Caller,
    request: &Parts,
) -> (Sender, Result<(), AdminError>) {
    let ((name, allowed), via) = match caller.account() {
        Some(account) => {
            ((account.name.clone(), check_role(state, account, &request.method).await), "operator")
        }
        None => (check_local(caller, request).await, "local"),
    };
    (Sender { name, from: caller.ip(), via }, allowed)
}

/// The name of the caller's user on this machine, if known, and whether it may give commands.
async fn check_local(caller: &Caller, request: &Parts) -> (String, Result<(), AdminError>) {
    if let Some(why) = refusal_reason(caller.ip(), &request.headers) {
        return (String::new(), Err(AdminError::forbidden(why)));
    }
    let caller = caller.clone();
    let (name, why) = match spawn_blocking(move || caller.local_user()).await.ok().flatten() {
        Some(user) if user.is_ours => return (user.name, Ok(())),
        Some(user) => (
            user.name,
            "only root and the user that runs this server need no account: use sudo, or \
             --operator NAME",
        ),
        None => (
            String::new(),
            "the server cannot find the calling user in /proc/net/tcp: use --operator NAME",
        ),
    };
    (name, Err(AdminError::forbidden(why)))
}

/// Checks the role for each request. Without a majority, operators that this server knows may still
/// read: that is when they need the trail, or a last backup.
async fn check_role(
    state: &AdminState,
    account: &OperatorAccount,
    method: &Method,
) -> Result<(), AdminError> {
    let admin = state.ready()?;
    if method == Method::GET {
        catch_up(&admin.server).await;
    } else if admin.server.node.read_barrier().await.is_err() {
        return Err(AdminError::no_majority());
    }
    let is_valid = admin.server.state.read(|r| {
        r.state.is_operator(account.user)
            && r.state.user(account.user).is_some_and(|user| user.passwords == account.passwords)
    });
    let why = "this account is no longer an operator, or its password has changed";
    is_valid.then_some(()).ok_or_else(|| AdminError::forbidden(why))
}
