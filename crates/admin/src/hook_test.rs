//! The dry run of a webhook: reads a body as the webhook would, and changes nothing.

use crate::caller::Operator;
use crate::propose::current_node;
use crate::reply::{AdminError, Reply};
use crate::{hook_calls, hooks};
use axum::Json;
use axum::extract::State;
use rustchat_admin_api::Answer;
use rustchat_admin_api::hooks::{Effect, Found, TestRequest, TestResult, TestedAlert};
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::push::{AlertPlan, HookCalls};
use rustchat_chat::state::State as Chat;
use rustchat_os::threads::spawn_blocking;
use rustchat_server::administration::AdminState;
use rustchat_webhooks::{Post, ReadAlert, Request, Sourced, Unreadable, gzip};

/// Alerts that are listed, so that the result fits into one response.
const ALERTS: usize = 200;

pub(crate) async fn run(
    State(state): State<AdminState>,
    _: Operator,
    Json(test): Json<TestRequest>,
) -> Reply<TestResult> {
    let admin = current_node(&state).await?;
    let server = &admin.server;
    let (_, hook) = server.state.read(|r| hooks::find(&r.state, &test.hook))?;
    let request = server.state.read(|r| without_body(&r.state, hook))?;
    let body = hex::decode(&test.body)
        .map_err(|_| AdminError::malformed("the body must be in hexadecimal"))?;
    let request = Request { body, content_type: test.content_type, ..request };
    let post = spawn_blocking(move || read(request)).await;
    let post = post.map_err(|_| AdminError::unavailable("the server is stopping"))?;
    let post = post.map_err(|why| AdminError::refused(rejection(why)))?;
    let now_ms = server.node.now_ms();
    let result = server.state.read(|r| result(&r.state, hook, post, now_ms))?;
    Ok(Answer::done("this was a dry run: nothing was posted").with(result))
}

fn without_body(chat: &Chat, hook: DeviceId) -> Result<Request, AdminError> {
    hook_calls::require_paging(chat, "hook test")?;
    let takes_files = chat.supports(Feature::Files);
    Ok(Request {
        layout: chat.hook_layout(hook).unwrap_or_default(),
        fields: hook_calls::current(chat, hook)?.1.fields.clone(),
        largest_file: if takes_files { chat.meta().space.files.largest() } else { 0 },
        is_dry_run: true,
        ..Request::default()
    })
}

fn read(request: Request) -> Result<Post, Unreadable> {
    let request = if gzip::is_packed(&request.body) { gzip::unpack(request)? } else { request };
    rustchat_webhooks::read(&request)
}

const fn rejection(why: Unreadable) -> &'static str {
    match why {
        Unreadable::NoText => "the body has no text: pass a request's body on standard input",
        Unreadable::UnknownCharset => "the body's charset is not known: convert it to UTF-8",
        Unreadable::InvalidGzip => "the body is not valid gzip: decompress it",
    }
}

fn result(chat: &Chat, hook: DeviceId, post: Post, now_ms: u64) -> Result<TestResult, AdminError> {
    let (row, calls) = hook_calls::current(chat, hook)?;
    let room = chat
        .hook_room(hook, row.token_hash)
        .map_err(|why| AdminError::refused(format!("this hook may not post: {why}")))?;
    let plan = chat.plan_alerts(hook, &post.report, now_ms);
    let audience = chat.hook_audience(row.user, room, calls, now_ms);
    let is_available = |user: &&UserId| chat.away_until(**user, now_ms).is_none();
    let names = |users: &[UserId]| -> Vec<_> {
        users.iter().filter(is_available).map(|user| chat.name_of(*user)).collect()
    };
    let recipients = names(&audience.people);
    let owners = if calls.urgent { names(&audience.owners) } else { Vec::new() };
    let mut warnings = post.warning_texts();
    let mut alerts: Vec<_> =
        post.explanation.into_iter().map(|alert| tested(alert, calls, &plan)).collect();
    alerts.sort_by_key(|alert| alert.effect);
    let more_alerts = alerts.len().saturating_sub(ALERTS);
    alerts.truncate(ALERTS);
    let has_anybody = !recipients.is_empty() || !owners.is_empty();
    warnings.extend(plan.caution.map(|it| format!("the room would be told: {}", it.text())));
    Ok(TestResult {
        messages: post.texts,
        files: post.attachments.into_iter().map(|file| file.name).collect(),
        alerts,
        more_alerts,
        urgent: calls.urgent,
        pages: has_anybody && !plan.paging.is_empty(),
        resolves: plan.resolved.len(),
        recipients,
        owners,
        unreached: hook_calls::unreached(&audience, calls),
        warnings,
    })
}

fn tested(alert: ReadAlert, calls: &HookCalls, plan: &AlertPlan) -> TestedAlert {
    let found = |Sourced { value, source }| (!value.is_empty()).then_some(Found { value, source });
    let effect = match alert.is_resolved {
        true if plan.resolved.iter().any(|key| key.id == alert.hash) => Effect::Resolves,
        false if plan.paging.contains(&alert.key()) => Effect::Pages,
        false if calls.urgent => Effect::AlreadyPaged,
        false if calls.names_anybody() => Effect::Mentions,
        _ => Effect::None,
    };
    TestedAlert {
        firing: !alert.is_resolved,
        effect,
        id: found(alert.id),
        state: found(alert.state),
        title: found(alert.title),
        description: found(alert.description),
    }
}
