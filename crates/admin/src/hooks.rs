//! Creates, lists, changes and revokes webhooks, and gives bots their tokens. A bot's token is its
//! password, so that each of its processes logs in as a device of its own.

use crate::caller::Operator;
use crate::hook_calls::{self, Change};
use crate::open_pages::OpenPages;
use crate::propose::current_node;
use crate::reply::{AdminError, Reply};
use crate::unapplied::naming_unapplied;
use crate::users::changes::{add_token, change, ensure_bot, set_password};
use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use rustchat_admin_api::hooks::{
    AddRequest, CurrentLayout, HookAdded, HookChanged, HookEntry, HookRequest, LayoutName,
    ServerBase, SetRequest,
};
use rustchat_admin_api::{Answer, List};
use rustchat_chat::command::{AddToken, Requester, UserAction};
use rustchat_chat::ids::{ChangeId, ConversationId, DeviceId, UserId};
use rustchat_chat::name::{RoomName, UserName};
use rustchat_chat::push::HookCalls;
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
/// People whom a hook's description names as unreachable. A dry run names all of them.
const UNREACHED_NAMES: usize = 20;
/// Minimum length of an ID prefix that selects a hook.
const SHORT_ID: usize = 8;

/// Lists the hooks, as far as this server knows.
pub(crate) async fn list(State(state): State<AdminState>, _: Operator) -> Reply<List<HookEntry>> {
    let admin = state.ready()?;
    let now_ms = admin.server.node.now_ms();
    let hooks = admin.server.state.read(|r| {
        let mut hooks: Vec<_> = r.state.hooks().map(|(hook, _)| hook).collect();
        hooks.sort_by_key(|hook| hook.added_at_ms);
        // The more hooks there are, the fewer names of each fit into the answer.
        let names = (HOOKS / hooks.len().max(1)).clamp(1, UNREACHED_NAMES);
        hooks.into_iter().map(|hook| description(&r.state, hook, now_ms, names)).collect()
    });
    Ok(Answer::of(List(hooks)))
}

fn description(chat: &Chat, hook: &Device, now_ms: u64, names: usize) -> HookEntry {
    let fields = chat.hook_calls(hook.id).map(|calls| hook_calls::described_fields(&calls.fields));
    let room = hook.hook().and_then(|room| chat.room(room));
    HookEntry {
        added_at: rfc3339(hook.added_at_ms),
        calls: hook_calls::described(chat, hook, now_ms, names),
        fields: fields.unwrap_or_default(),
        id: hook.id.to_string(),
        last_at: (hook.seen_at_ms > 0).then(|| rfc3339(hook.seen_at_ms)),
        layout: chat.hook_layout(hook.id).map(LayoutName),
        name: chat.name_of(hook.user),
        refused: chat.hook_room(hook.id, hook.token_hash).err().map(|why| why.to_string()),
        room: room.and_then(|room| room.row.name.as_ref()).map(ToString::to_string),
    }
}

/// Executes a command and returns the result.
pub(crate) async fn handle(
    State(state): State<AdminState>,
    Operator(caller): Operator,
    Json(request): Json<HookRequest>,
) -> Result<Response, AdminError> {
    let admin = current_node(&state).await?;
    let answer = match request {
        HookRequest::Add(request) => {
            return Ok(add(&admin, request, caller.device()).await?.into_response());
        }
        HookRequest::Set(request) => return Ok(set(&admin.server, request).await?.into_response()),
        HookRequest::Revoke { hook } => {
            naming_unapplied(&admin, revoke(&admin.server, &hook).await?).await
        }
        HookRequest::Layout { hook, layout: new } => {
            return Ok(layout(&admin.server, &hook, new).await?.into_response());
        }
        HookRequest::AddBot { name, token } => add_bot(&admin, &name, token).await?,
        HookRequest::BotToken { name, token } => {
            naming_unapplied(&admin, renew(&admin, &name, token).await?).await
        }
    };
    Ok(answer.into_response())
}

async fn add(
    admin: &AdminServices,
    request: AddRequest,
    operator_device: Option<DeviceId>,
) -> Reply<HookAdded> {
    let malformed = || AdminError::malformed("a hook needs an ID and a hash, both in hexadecimal");
    let device = DeviceId::parse(&request.id).ok_or_else(malformed)?;
    let hash = blake3::Hash::from_hex(&request.token_hash).map_err(|_| malformed())?;
    let room = RoomName::fold(&request.room)
        .map_err(|why| AdminError::malformed(format!("room {:?}: {why}", request.room)))?;
    let id = admin.server.state.read(|r| room_for_hook(&r.state, &room))?;
    let settings = Change {
        mention: Some(&request.mention),
        urgent: Some(request.urgent),
        fields: &request.fields,
    };
    let calls = admin
        .server
        .state
        .read(|r| hook_calls::changed(&r.state, id, HookCalls::default(), &settings))?;
    let mut added = match request.base {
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
        code: None,
        operator_device,
    };
    add_token(&admin.server, token).await?;
    if let Some(warning) = describe(&admin.server, device)?.warning() {
        added.advice = format!("{}\n{warning}", added.advice).trim_start().to_owned();
    }
    let text = format!(
        "this URL posts into {room} as {}; it is not shown again. Its path works on every server \
         that accepts webhooks",
        request.name
    );
    Ok(Answer::done(text).with(added))
}

async fn set(server: &ServerHandle, request: SetRequest) -> Reply<HookChanged> {
    let SetRequest { hook: name, mention, urgent, fields } = &request;
    let (bot, hook) = server.state.read(|r| find(&r.state, name))?;
    let calls = server.state.read(|r| {
        hook_calls::require_paging(&r.state, "hook set")?;
        let (row, calls) = hook_calls::current(&r.state, hook)?;
        let settings = Change { mention: mention.as_deref(), urgent: *urgent, fields };
        hook_calls::changed(&r.state, row.hook().unwrap_or_default(), calls.clone(), &settings)
    })?;
    let only_mentions = mention.is_some() && calls.names_anybody() && !calls.urgent;
    change(server, bot, UserAction::SetHookCalls { hook, calls: Box::new(calls) }).await?;
    let remark = if only_mentions {
        "it mentions its recipients, but pages them only with --urgent"
    } else {
        "alerts that are already paging keep their recipients"
    };
    let text = format!("the hook {name} is changed; {remark}");
    Ok(Answer::done(text).with(HookChanged { hook: describe(server, hook)? }))
}

fn describe(server: &ServerHandle, hook: DeviceId) -> Result<HookEntry, AdminError> {
    let now_ms = server.node.now_ms();
    server.state.read(|r| {
        let (row, _) = hook_calls::current(&r.state, hook)?;
        Ok(description(&r.state, row, now_ms, UNREACHED_NAMES))
    })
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
    let pages = OpenPages::of(server);
    change(server, user, UserAction::Revoke(vec![device])).await?;
    Ok(pages.warn_in(server, Answer::done(format!("the hook {hook} is revoked"))))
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
pub(crate) fn find(chat: &Chat, typed: &str) -> Result<(UserId, DeviceId), AdminError> {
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
