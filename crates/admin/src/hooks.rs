//! Creates, lists and revokes webhooks, and gives bots their tokens. A bot's token is its password,
//! so that each of its processes logs in as a device of its own.

use crate::caller::Operator;
use crate::hook_calls;
use crate::propose::current_node;
use crate::reply::{AdminError, Reply};
use crate::users::changes::{add_token, change, ensure_bot, set_password};
use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use rustchat_admin_api::hooks::{
    AddRequest, CurrentLayout, HookAdded, HookEntry, HookRequest, LayoutName, ServerBase,
};
use rustchat_admin_api::{Answer, List};
use rustchat_chat::command::{AddToken, Requester, UserAction};
use rustchat_chat::ids::{ChangeId, ConversationId, DeviceId, UserId};
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::rooms::Switch;
use rustchat_chat::rows::Device;
use rustchat_chat::state::State as Chat;
use rustchat_chat::text::time::rfc3339;
use rustchat_report::hook_urls::{HookUrl, HookUrls};
use rustchat_server::ServerHandle;
use rustchat_server::administration::{AdminServices, AdminState};
use rustchat_wire::code::GatewayKind;

/// Maximum number of hooks in a cluster, so that their list fits into one answer.
const HOOKS: usize = 2_000;
/// Minimum length of an ID prefix that selects a hook.
const SHORT_ID: usize = 8;

/// Lists the hooks, as far as this server knows.
pub(crate) async fn list(State(state): State<AdminState>, _: Operator) -> Reply<List<HookEntry>> {
    let hooks = state.ready()?.server.state.read(|r| {
        let mut hooks: Vec<_> = r.state.hooks().collect();
        hooks.sort_by_key(|(hook, _)| hook.added_at_ms);
        hooks.into_iter().map(|(hook, room)| description(&r.state, hook, room)).collect()
    });
    Ok(Answer::of(List(hooks)))
}

fn description(chat: &Chat, hook: &Device, room: ConversationId) -> HookEntry {
    HookEntry {
        added_at: rfc3339(hook.added_at_ms),
        calls: hook.token.as_ref().and_then(|it| hook_calls::described(chat, room, &it.calls)),
        id: hook.id.to_string(),
        last_at: (hook.seen_at_ms > 0).then(|| rfc3339(hook.seen_at_ms)),
        layout: chat.hook_layout(hook.id).map(LayoutName),
        name: chat.name_of(hook.user),
        refused: chat.hook_room(hook.id, hook.token_hash).err().map(|why| why.to_string()),
        room: chat.room(room).and_then(|room| room.row.name.as_ref()).map(ToString::to_string),
    }
}

/// Executes a command and returns the result.
pub(crate) async fn handle(
    State(state): State<AdminState>,
    _: Operator,
    Json(request): Json<HookRequest>,
) -> Result<Response, AdminError> {
    let admin = current_node(&state).await?;
    let answer = match request {
        HookRequest::Add(request) => return Ok(add(&admin, request).await?.into_response()),
        HookRequest::Revoke { hook } => revoke(&admin.server, &hook).await?,
        HookRequest::Layout { hook, layout: new } => {
            return Ok(layout(&admin.server, &hook, new).await?.into_response());
        }
        HookRequest::AddBot { name, token } => add_bot(&admin, &name, token).await?,
        HookRequest::BotToken { name, token } => renew(&admin, &name, token).await?,
    };
    Ok(answer.into_response())
}

async fn add(admin: &AdminServices, request: AddRequest) -> Reply<HookAdded> {
    let malformed = || AdminError::malformed("a hook needs an ID and a hash, both in hexadecimal");
    let device = DeviceId::parse(&request.id).ok_or_else(malformed)?;
    let hash = blake3::Hash::from_hex(&request.token_hash).map_err(|_| malformed())?;
    let room = RoomName::fold(&request.room)
        .map_err(|why| AdminError::malformed(format!("room {:?}: {why}", request.room)))?;
    let id = admin.server.state.read(|r| room_for_hook(&r.state, &room))?;
    let calls = admin.server.state.read(|r| hook_calls::requested(&r.state, id, &request))?;
    let added = match request.base {
        Some(base) => HookAdded { base, advice: String::new(), servers: Vec::new() },
        None => addresses(admin).await?,
    };
    let token = AddToken {
        by: Requester::Operator,
        change: ChangeId::default(),
        user: ensure_bot(&admin.server, &request.name).await?,
        device,
        token_hash: *hash.as_bytes(),
        label: "webhook".to_owned(),
        no_replay: false,
        calls,
        hook: Some(id),
    };
    add_token(&admin.server, token).await?;
    let text = format!(
        "this URL posts into {room} as {}; it is not shown again. Its path works on every server \
         that accepts webhooks",
        request.name
    );
    Ok(Answer::done(text).with(added))
}

/// Checked before the bot is created, so that a mistake leaves no unused bot.
fn room_for_hook(chat: &Chat, name: &RoomName) -> Result<ConversationId, AdminError> {
    let refused = |why: Refusal| Err(AdminError::refused(format!("{name}: {why}")));
    match chat.room_named(name).map(|room| &room.row) {
        None => Err(AdminError::missing(format!(
            "there is no room {name}; `rustchat rooms add` adds one"
        ))),
        Some(room) if room.original.is_some() => refused(Refusal::LocalOnly),
        Some(room) if room.is(Switch::Archived) => refused(Refusal::Archived),
        Some(_) if chat.hooks().count() >= HOOKS => {
            Err(AdminError::refused(format!("the limit of {HOOKS} hooks is reached: revoke one")))
        }
        Some(room) => Ok(room.id),
    }
}

/// The addresses at which senders reach the servers.
async fn addresses(admin: &AdminServices) -> Result<HookAdded, AdminError> {
    let statuses = admin.member_statuses().await;
    let urls = HookUrls(statuses.iter().collect());
    let HookUrl { url, gateway } = urls.best().ok_or_else(|| {
        AdminError::refused(
            "this server accepts no webhooks: restart it with a page (web) and without hooks = \
             \"off\", or with hooks = \"0.0.0.0:7443\" (--hooks); or name another one with --base",
        )
    })?;
    let mut advice: Vec<_> = gateway.advice.lines().map(str::to_owned).collect();
    let mut servers = Vec::new();
    for node in admin.server.servers().into_iter().map(|member| member.node_id) {
        let Some(status) = statuses.iter().find(|status| status.node_id == node) else {
            advice.push(format!("server {node} does not answer, so its own URL is not known"));
            continue;
        };
        let hooks = status.gateways.iter().filter(|gateway| gateway.kind == GatewayKind::Hooks);
        for problem in hooks.flat_map(|gateway| &gateway.problems) {
            advice.push(format!("senders may fail at server {node}: {}", problem.text));
        }
        if let Some(shared) = urls.refused_by(status) {
            advice
                .push(format!("server {node} refuses webhooks at {shared}; see `rustchat status`"));
        }
        match urls.own(status) {
            Some(base) => servers.push(ServerBase { node: node.to_string(), base: base.clone() }),
            None => advice.push(format!("server {node} names no URL of its own for webhooks")),
        }
    }
    Ok(HookAdded { base: url.clone(), advice: advice.join("\n"), servers })
}

async fn revoke(server: &ServerHandle, hook: &str) -> Reply {
    let (user, device) = server.state.read(|r| find(&r.state, hook))?;
    change(server, user, UserAction::Revoke(vec![device])).await?;
    Ok(Answer::done(format!("the hook {hook} is revoked")))
}

async fn layout(
    server: &ServerHandle,
    name: &str,
    new: Option<LayoutName>,
) -> Reply<CurrentLayout> {
    let (user, hook) = server.state.read(|r| find(&r.state, name))?;
    if let Some(LayoutName(layout)) = new {
        change(server, user, UserAction::SetHookLayout { hook, layout }).await?;
    }
    let layout = server.state.read(|r| r.state.hook_layout(hook)).map(LayoutName);
    let layout = layout.ok_or_else(|| AdminError::missing("the hook's bot was just deleted"))?;
    let text = format!("the hook {name} uses layout {}", layout.as_str());
    Ok(Answer::done(text).with(CurrentLayout { layout }))
}

/// The only hook with this name or ID prefix.
fn find(chat: &Chat, typed: &str) -> Result<(UserId, DeviceId), AdminError> {
    let bot = UserName::fold(typed).ok().and_then(|name| Some(chat.user_named(&name)?.id));
    let mut found = chat.hooks().map(|(hook, _)| (hook.user, hook.id)).filter(|(user, id)| {
        Some(*user) == bot || typed.len() >= SHORT_ID && id.to_string().starts_with(typed)
    });
    match (found.next(), found.next()) {
        (Some(only), None) => Ok(only),
        (None, _) => Err(AdminError::missing("there is no such hook; see `rustchat hook list`")),
        _ => Err(AdminError::malformed(format!(
            "several hooks are called {typed}: give the ID from `rustchat hook list`"
        ))),
    }
}

/// The bot with this name, and whether it has a token.
fn bot_named(server: &ServerHandle, name: &str) -> Option<(UserId, bool)> {
    let name = UserName::fold(name).ok()?;
    server.state.read(|r| {
        let bot = r.state.user_named(&name).filter(|user| user.account.bot)?;
        Some((bot.id, !bot.password_hash.is_empty()))
    })
}

async fn add_bot(admin: &AdminServices, name: &str, token: String) -> Reply {
    if bot_named(&admin.server, name).is_some_and(|(_, has_token)| has_token) {
        let text = format!("the bot {name} exists; `rustchat bot token {name}` replaces its token");
        return Err(AdminError::refused(text));
    }
    let bot = ensure_bot(&admin.server, name).await?;
    set_password(admin, bot, token, false).await?;
    Ok(Answer::done(format!(
        "this token is not shown again. Keep it in a file, and log in with --user {name} \
         --password-file FILE"
    )))
}

async fn renew(admin: &AdminServices, name: &str, token: String) -> Reply {
    let missing = || AdminError::missing(format!("there is no bot {name}"));
    let (bot, _) = bot_named(&admin.server, name).ok_or_else(missing)?;
    set_password(admin, bot, token, false).await?;
    Ok(Answer::done(format!(
        "{name} is logged out, and needs this token now; it is not shown again"
    )))
}
