//! Submits a webhook's post to the log, and waits until this server has applied it.

use super::long_text;
use super::rejection::Rejection;
use super::shared::Hooks;
use crate::handle::ServerHandle;
use rustchat_chat::command::{AccountCommand, Command, HookPost};
use rustchat_chat::feature::Feature;
use rustchat_chat::messages::Body;
use rustchat_store::disk::DiskSpace;
use rustchat_webhooks::duplicates::{Identity, identify, post_id};
use rustchat_webhooks::secret::Credential;
use rustchat_webhooks::{Key, LongText, Post};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// Deduplication window for events: Alertmanager retries for its `group_interval`, by default this
/// long.
const EVENT_WINDOW: Duration = Duration::from_secs(300);
/// Deduplication window for other requests. A job that runs every minute is posted every time.
const CONTENT_WINDOW: Duration = Duration::from_secs(50);
/// Outlasts an election, and is shorter than the timeouts of senders.
const COMMIT_TIME: Duration = Duration::from_secs(5);
/// Deadline of a quorum read. Shorter than a connection's deadline for showing a valid URL.
const READ_TIME: Duration = Duration::from_secs(3);

/// Checks whether a hook may post. A refusal is final for the sender and this replica may be
/// behind, so it is checked again after a quorum read.
pub(super) async fn authorize(server: &ServerHandle, hook: Credential) -> Result<(), Rejection> {
    let check = || server.state.read(|r| r.state.hook_room(hook.device, hook.token_hash));
    if check().is_err() {
        let read = timeout(READ_TIME, server.node.read_barrier()).await;
        read.ok().and_then(Result::ok).ok_or(Rejection::NoMajority)?;
        check()?;
    }
    Ok(())
}

/// Succeeds once a majority has the post, or an earlier copy of it.
pub(super) async fn publish(
    hooks: &Hooks,
    hook: Credential,
    post: Post,
    window: Option<Duration>,
) -> Result<(), Rejection> {
    let window = window.unwrap_or(match post.key {
        Key::Event(_) | Key::Alerts { .. } => EVENT_WINDOW,
        Key::Content(_) => CONTENT_WINDOW,
    });
    let mut deadline = Instant::now() + COMMIT_TIME;
    let command = timeout_at(deadline, command(hooks, hook, &post, window));
    let Some(mut command) = command.await.map_err(|_| Rejection::NoMajority)?? else {
        return Ok(());
    };
    let mut upload = None;
    if let Some(LongText { caption, content }) = post.long_text {
        match long_text::upload(hooks, hook, content.into()).await? {
            Ok(complete) => {
                command.bodies = vec![Body::of_upload(complete.id, &caption, None)];
                upload = Some(complete);
            }
            Err(why) => command.bodies.push(Body::text(format!("(no file with all of it: {why})"))),
        }
        deadline = Instant::now() + COMMIT_TIME;
    }
    let committed = timeout_at(deadline, commit(hooks, &command)).await;
    // A copy of the request may have been posted instead.
    if let Some(upload) = upload {
        hooks.uploads.cancel(&upload);
    }
    committed.map_err(|_| Rejection::NoMajority)?.map(drop)
}

/// The command that remains to be committed. `None` if this has posted the first request about its
/// subject, and for a copy: submitting that would evict another one from the hook's recent posts.
async fn command(
    hooks: &Hooks,
    Credential { device, token_hash }: Credential,
    post: &Post,
    window: Duration,
) -> Result<Option<HookPost>, Rejection> {
    let server = &hooks.server;
    let id = post_id(post.key, rand::random());
    let command_with = |Identity { subject, key }| HookPost {
        device,
        token_hash,
        id,
        subject,
        key,
        window_ms: window.as_secs() * 1000,
        only_if_first: false,
        bodies: post.texts.iter().cloned().map(Body::text).collect(),
    };
    if window.is_zero() {
        return Ok(Some(command_with(Identity::unique(post.key, id))));
    }
    // A copy must neither upload a file nor fail for a full disk.
    let is_cheap = post.long_text.is_none() && server.node.disk_space() == DiskSpace::Enough;
    if is_cheap
        && server.state.supports(Feature::FirstPosts)
        && let Some(first) = identify(post.key, &[], 0)
        && commit(hooks, &HookPost { only_if_first: true, ..command_with(first) }).await?
    {
        return Ok(None);
    }
    // Another server may have acknowledged a post that this one has not applied yet.
    server.node.read_barrier().await.map_err(|_| Rejection::NoMajority)?;
    let now_ms = server.node.now_ms();
    let identity = server.state.read(|r| identify(post.key, r.state.recent_posts(device), now_ms));
    Ok(identity.map(command_with))
}

/// Returns false if the post had to be the first about its subject, and is not.
async fn commit(hooks: &Hooks, post: &HookPost) -> Result<bool, Rejection> {
    let server = &hooks.server;
    let _turn = hooks.posts.acquire().await;
    if server.node.disk_space() != DiskSpace::Enough {
        return Err(Rejection::DiskFull);
    }
    let commands = [Command::Account(AccountCommand::HookPost(post.clone()))];
    let outcome =
        server.propose_until(&commands, COMMIT_TIME, |state| match state.hook_outcome(post) {
            Some(outcome) => Some(outcome.map(|()| true)),
            None => state.is_preceded(post).then_some(Ok(false)),
        });
    Ok(outcome.await.ok_or(Rejection::NoMajority)??)
}
