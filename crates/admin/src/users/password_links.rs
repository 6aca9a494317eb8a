//! Gives users links with which they choose their passwords. Servers get only the hashes.

use super::changes::{Subscribed, expiry, named, refused};
use super::remarks::reset_remarks;
use crate::caller::Operator;
use crate::propose::{commit, current_node};
use crate::reply::{AdminError, Reply};
use crate::unapplied::naming_unapplied;
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::users::{LinkTarget, Linked, LinksRequest, NewLink};
use rustchat_chat::command::{AccountCommand, ChangeUser, Command, UserAction};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_chat::rows::{LinkOrigin, PasswordLink};
use rustchat_chat::state::State as Chat;
use rustchat_server::ServerHandle;
use rustchat_server::administration::{AdminServices, AdminState};
use rustchat_wire::message::ServerAddress;

/// The time for which the links of one request are valid.
#[derive(Clone, Copy)]
pub(super) struct Validity {
    expires_at_ms: u64,
    began_ms: u64,
    origin: Option<LinkOrigin>,
}

impl Validity {
    pub(super) fn new(
        server: &ServerHandle,
        valid_s: u64,
        by: Option<DeviceId>,
    ) -> Result<Self, AdminError> {
        if !(1..=limits::INVITATION_TIME.as_secs()).contains(&valid_s) {
            return Err(AdminError::malformed("--valid must be from 1 second to 1 year"));
        }
        if !server.state.read(|r| r.state.supports(Feature::PasswordLinks)) {
            return Err(AdminError::unavailable(
                "links work once all servers are up and have this version: see `rustchat status`. \
                 Passwords work meanwhile",
            ));
        }
        let began_ms = server.state.read(|r| r.state.meta().began_ms);
        let has_origins = server.state.read(|r| r.state.supports(Feature::SecondFactor));
        let origin = has_origins.then(|| LinkOrigin { at_ms: server.node.now_ms(), by });
        Ok(Self { expires_at_ms: expiry(server, "link", valid_s)?, began_ms, origin })
    }

    pub(super) fn link(self, code_hash: &str) -> Result<PasswordLink, AdminError> {
        let Self { expires_at_ms, began_ms, origin } = self;
        let hash = blake3::Hash::from_hex(code_hash)
            .map_err(|_| AdminError::malformed("a link needs a code_hash of 64 hex digits"))?;
        Ok(PasswordLink { code_hash: *hash.as_bytes(), expires_at_ms, began_ms, origin })
    }
}

/// Names this server and one more, so that a link survives a server and still is short.
pub(super) async fn target(admin: &AdminServices) -> LinkTarget {
    let mut members = admin.server.servers();
    members.sort_by_key(|member| member.node_id != admin.server.node_id);
    let servers = members.iter().take(2).map(ServerAddress::for_clients).collect();
    LinkTarget { web_url: admin.web_url().await, servers }
}

pub(crate) async fn make(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Json(request): Json<LinksRequest>,
) -> Reply<Linked> {
    if request.users.len() > limits::ADDED_USERS {
        let text = format!("a request makes at most {} links", limits::ADDED_USERS);
        return Err(AdminError::malformed(text));
    }
    let admin = current_node(&state).await?;
    let server = &admin.server;
    let validity = Validity::new(server, request.valid_s, caller.device())?;
    let changes: Vec<Option<ChangeUser>> = server.state.read(|r| {
        let changes = request.users.iter().map(|new| change(&r.state, &request, new, validity));
        changes.collect::<Result<_, _>>()
    })?;
    let mut linked = Linked { target: target(&admin).await, left_out: Vec::new() };
    if request.dry_run {
        return Ok(Answer::done("nothing was changed").with(linked));
    }
    let proposed = || changes.iter().flatten();
    let subscribed = Subscribed::of(server, proposed().map(|change| change.user));
    let commands: Vec<_> =
        proposed().cloned().map(AccountCommand::ChangeUser).map(Command::Account).collect();
    let outcome = |chat: &Chat| {
        proposed().all(|change| chat.user_change_outcome(change).is_some()).then_some(Ok(()))
    };
    commit(server, &commands, outcome).await?;
    let answer = server.state.read(|r| {
        for (new, change) in request.users.iter().zip(&changes) {
            match change.as_ref().and_then(|change| r.state.user_change_outcome(change)) {
                Some(Ok(())) => {}
                Some(Err(refusal)) if request.reset => return Err(refused(&r.state, refusal)),
                _ => linked.left_out.push(new.name.clone()),
            }
        }
        let warning = subscribed.warning(&r.state);
        let mut answer = Answer { warning, ..Answer::done("the links are valid") }.with(linked);
        if let (true, [Some(only)]) = (request.reset, changes.as_slice()) {
            reset_remarks(&r.state, only.user).for_each(|it| answer.warn(it));
        }
        Ok(answer)
    })?;
    Ok(if request.reset { naming_unapplied(&admin, answer).await } else { answer })
}

/// `None` if the user is left out.
fn change(
    chat: &Chat,
    request: &LinksRequest,
    new: &NewLink,
    validity: Validity,
) -> Result<Option<ChangeUser>, AdminError> {
    let user = match named(chat, &new.name) {
        found if request.reset => found?,
        Ok(user) if user.awaits_password() => user,
        _ => return Ok(None),
    };
    if user.account.bot {
        let name = &user.name;
        let text = format!("{name} is a bot: `rustchat bot token {name}` replaces its token");
        return Err(AdminError::refused(text));
    }
    let link = validity.link(&new.code_hash)?;
    let action = UserAction::ResetWithLink { link, keep_devices: request.keep_devices };
    Ok(Some(ChangeUser { user: user.id, version: user.account.version, action }))
}
