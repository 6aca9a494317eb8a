//! Decides who may use a route.

use crate::caller::{Caller, Operator, refusal_reason};
use crate::recording::{ReadLine, Sender, run_recorded};
use crate::reply::AdminError;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::Method;
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::Response;
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State as Chat;
use rustchat_os::threads::spawn_blocking;
use rustchat_server::administration::{AdminState, OperatorAccount, catch_up};
use rustchat_server::audit::Entry;

/// The permission that a route requires.
pub(crate) enum Permission {
    Anybody,
    /// Root and the server's user on this machine, and operators.
    Administrators(Audit),
    /// The other servers of the cluster.
    Servers,
}

/// The audit policy of a route for administrators.
#[derive(Clone)]
pub(crate) enum Audit {
    /// Rejected callers, and each command with its result.
    Command(ReadLine),
    Rejections,
    Nothing,
}

/// The state of the middleware [`guard`] for one route.
#[derive(Clone)]
pub(crate) struct Guard {
    pub state: AdminState,
    pub audit: Audit,
    pub body_limit: usize,
}

/// Lets administrators through, and records what the route declares.
pub(crate) async fn guard(
    State(Guard { state, audit, body_limit }): State<Guard>,
    Extension(caller): Extension<Caller>,
    request: Request,
    next: Next,
) -> Result<Response, AdminError> {
    let (parts, body) = request.into_parts();
    let (sender, allowed) = check(&state, &caller, &parts).await;
    if let Err(error) = allowed {
        if !matches!(audit, Audit::Nothing) {
            record_rejection(&state, &sender, &parts, &error);
        }
        return Err(error);
    }
    let mut request = Request::from_parts(parts, body);
    let Audit::Command(line) = audit else { return Ok(next.run(request).await) };
    // Only a recorded request gets this proof, so a command's handler runs on no other route.
    request.extensions_mut().insert(Operator(caller));
    Ok(run_recorded(&state, sender, &line, body_limit, request, next).await)
}

fn record_rejection(state: &AdminState, sender: &Sender, request: &Parts, error: &AdminError) {
    if let Some(admin) = state.node() {
        let why = format!("{} {}: {}", request.method, request.uri.path(), error.text);
        let entry = Entry::refused(&sender.name, sender.from, sender.via, why);
        admin.audit.record(entry.with_device(sender.device));
    }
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
    (Sender { name, from: caller.ip(), via, device: caller.device() }, allowed)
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
    admin.server.state.read(|r| check_account(&r.state, account))
}

/// Repeats the checks of the login, so that an open connection does not outlast a revocation.
fn check_account(chat: &Chat, account: &OperatorAccount) -> Result<(), AdminError> {
    let has_password =
        chat.user(account.user).is_some_and(|user| user.passwords == account.passwords);
    let why = match chat.check_operator(account.user, account.device) {
        Ok(()) if has_password => return Ok(()),
        Err(Refusal::EnrolmentNeeded) => {
            "operators need a second factor: run `rustchat factor setup`"
        }
        Err(Refusal::DeviceUnconfirmed) => {
            "this device was revoked, or your second factor has changed: run `rustchat factor confirm`"
        }
        _ => "this account is no longer an operator, or its password has changed",
    };
    Err(AdminError::forbidden(why))
}
