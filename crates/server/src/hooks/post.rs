//! Submits a webhook's post to the log, and waits until this server has applied it. Each
//! attachment follows as a post of its own, so that the text never waits for a file.

use super::rejection::Rejection;
use super::shared::Hooks;
use super::spool::{Prepared, Spool};
use super::upload::{File, Outcome, is_posted, upload};
use crate::files::sha256_of;
use crate::handle::ServerHandle;
use rustchat_chat::command::{AccountCommand, Command, HookPost};
use rustchat_chat::feature::Feature;
use rustchat_chat::files::{FileInfo, FileRefusal, UploadId};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_chat::text::alert_state::StateLabel;
use rustchat_store::disk::DiskSpace;
use rustchat_webhooks::duplicates::{self, Identity, identify, post_id};
use rustchat_webhooks::secret::Credential;
use rustchat_webhooks::{Attachment, Key, LongText, Post};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// Deduplication window for events: Alertmanager retries for its `group_interval`, by default this
/// long.
const EVENT_WINDOW: Duration = Duration::from_secs(300);
/// Deduplication window for other requests. A job that runs every minute is posted every time.
const CONTENT_WINDOW: Duration = Duration::from_secs(50);
/// Deadline of a quorum read. Shorter than a connection's deadline for showing a valid URL.
const READ_TIME: Duration = Duration::from_secs(3);
const LONG_TEXT_NAME: &str = "message.txt";

/// The contents of a post's attachments.
pub(super) struct Attachments<'a> {
    /// `None` if the disk did not take them.
    pub spool: Option<Spool>,
    /// Masked in text files.
    pub token: &'a str,
}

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

/// Succeeds once a majority has the post and its files. A copy adds the files that are missing.
pub(super) async fn publish(
    hooks: &Hooks,
    hook: Credential,
    post: &mut Post,
    attachments: Attachments<'_>,
    window: Option<Duration>,
) -> Result<(), Rejection> {
    let file_bytes: u64 = post.attachments.iter().map(|file| file.size).sum();
    let window = window.unwrap_or(match post.key {
        Key::Event(_) | Key::Alerts { .. } => EVENT_WINDOW,
        // The upload may outlast the shorter window.
        Key::Content(_) if file_bytes > limits::FILE_BYTES => EVENT_WINDOW,
        Key::Content(_) => CONTENT_WINDOW,
    });
    let deadline = Instant::now() + limits::HOOK_COMMIT_TIME;
    let command = timeout_at(deadline, command(hooks, hook, post, window));
    let command = command.await.map_err(|_| Rejection::NoMajority)??;
    let subject = command.as_ref().map_or(duplicates::subject(post.key), |it| it.subject);
    let mut files = post.attachments.iter().enumerate();
    let in_place_of_text = if post.texts.is_empty() { files.next() } else { None };
    if let Some(command) = command {
        if let Some((_, file)) = in_place_of_text {
            post_attachment(hooks, command, file, &attachments).await?;
        } else if let Some(long_text) = post.long_text.take() {
            post_long_text(hooks, command, long_text).await?;
        } else {
            commit_by(deadline, hooks, &command).await?;
        }
    }
    // All are identified at once: during an upload the hook may forget the text.
    let identified: Option<Vec<_>> = hooks.server.state.read(|r| {
        let posts = r.state.recent_posts(hook.device);
        // A note about this server's disk must not keep the others from posting the file.
        let first = if attachments.spool.is_some() { 0 } else { post.attachments.len() };
        let identity = |index| duplicates::of_attachment(posts, subject, first + index);
        files.map(|(index, file)| Some((identity(index)?, file))).collect()
    });
    for (identity, file) in identified.ok_or(Rejection::Busy)? {
        // A copy that came within the window may reach this file after it.
        let command = without_bodies(hook, rand::random(), identity, window + EVENT_WINDOW);
        post_attachment(hooks, command, file, &attachments).await?;
    }
    Ok(())
}

async fn post_long_text(hooks: &Hooks, command: HookPost, text: LongText) -> Result<(), Rejection> {
    let content = text.content.into_bytes();
    let hashed = rustchat_os::threads::spawn_blocking(move || (sha256_of(&content), content));
    let (sha256, content) = hashed.await.map_err(|_| Rejection::Busy)?;
    let info = FileInfo::new(LONG_TEXT_NAME, content.len() as u64, sha256);
    let file = File { info, spool: &Spool::in_memory(content), start: 0 };
    let outcome = upload(hooks, &command, &file).await?;
    let note = |why| format!("(no file with all of it: {why})");
    let body =
        |upload| with_labels(hooks, Body::of_upload(upload, &text.caption, None), &text.labels);
    post_file(hooks, command, outcome, body, note).await
}

async fn post_attachment(
    hooks: &Hooks,
    command: HookPost,
    file: &Attachment,
    attachments: &Attachments<'_>,
) -> Result<(), Rejection> {
    let _turn = hooks.attachments.acquire().await;
    let outcome = match &attachments.spool {
        _ if is_posted(hooks, &command) => Outcome::Posted,
        Some(spool) => match spool.prepare(file, attachments.token).await {
            Ok(Prepared { info, spool, start }) => {
                upload(hooks, &command, &File { info, spool: &spool, start }).await?
            }
            Err(error) if error.kind() == std::io::ErrorKind::StorageFull => {
                Outcome::Refused(FileRefusal::NoDiskSpace)
            }
            Err(_) => return Err(Rejection::Busy),
        },
        None => Outcome::Refused(FileRefusal::NoDiskSpace),
    };
    post_file(
        hooks,
        command,
        outcome,
        |upload| Body::of_upload(upload, "", None),
        |why| file.note(why),
    )
    .await
}

/// Posts an uploaded file, or else the command's texts and a note.
async fn post_file(
    hooks: &Hooks,
    mut command: HookPost,
    outcome: Outcome,
    body: impl FnOnce(UploadId) -> Body,
    note: impl FnOnce(FileRefusal) -> String,
) -> Result<(), Rejection> {
    match &outcome {
        Outcome::Complete(upload) => command.bodies = vec![body(upload.id)],
        Outcome::Refused(why) => command.bodies.push(Body::text(note(*why))),
        Outcome::Posted => return Ok(()),
    }
    let committed = commit_by(Instant::now() + limits::HOOK_COMMIT_TIME, hooks, &command).await;
    // A copy of the request may have been posted instead, with this upload or without it.
    if let Outcome::Complete(upload) = &outcome {
        hooks.uploads.cancel(upload);
    }
    if is_posted(hooks, &command) { Ok(()) } else { committed }
}

fn with_labels(hooks: &Hooks, mut body: Body, labels: &[StateLabel]) -> Body {
    if hooks.server.state.supports(Feature::Paging) {
        body.edit_metadata(|metadata| metadata.labels = labels.to_vec());
    }
    body
}

const fn without_bodies(
    hook: Credential,
    id: u64,
    identity: Identity,
    window: Duration,
) -> HookPost {
    HookPost {
        device: hook.device,
        token_hash: hook.token_hash,
        id,
        subject: identity.subject,
        key: identity.key,
        window_ms: window.as_secs() * 1000,
        only_if_first: false,
        alert: None,
        report: None,
        bodies: Vec::new(),
    }
}

async fn commit_by(deadline: Instant, hooks: &Hooks, post: &HookPost) -> Result<(), Rejection> {
    timeout_at(deadline, commit(hooks, post)).await.map_err(|_| Rejection::NoMajority)?.map(drop)
}

/// The command that remains to be committed. `None` if this has posted the first request about its
/// subject, and for a copy: submitting that would evict another one from the hook's recent posts.
async fn command(
    hooks: &Hooks,
    hook: Credential,
    post: &Post,
    window: Duration,
) -> Result<Option<HookPost>, Rejection> {
    let server = &hooks.server;
    let id = post_id(post.key, rand::random());
    let body = |(text, labels): (&String, &Vec<_>)| with_labels(hooks, Body::text(text), labels);
    let command_with = |identity| HookPost {
        bodies: post.texts.iter().zip(&post.labels).map(body).collect(),
        report: server.state.supports(Feature::Paging).then(|| post.report.clone()),
        alert: post.alert,
        ..without_bodies(hook, id, identity, window)
    };
    if window.is_zero() {
        return Ok(Some(command_with(Identity::unique(post.key, id))));
    }
    // A copy must neither upload a file nor fail for a full disk.
    let is_text = post.long_text.is_none() && !post.texts.is_empty();
    let is_cheap = is_text && server.node.disk_space() == DiskSpace::Enough;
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
    let identity = server.state.read(|r| {
        let posts = r.state.recent_posts(hook.device);
        identify(post.key, posts, now_ms).or_else(|| {
            let (identity, posted_ms) = duplicates::repost(post.key, posts)?;
            r.state
                .may_hide_new_alert(hook.device, &post.report, posted_ms, now_ms)
                .then_some(identity)
        })
    });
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
    let outcome = server.propose_until(&commands, limits::HOOK_COMMIT_TIME, |state| {
        match state.hook_outcome(post) {
            Some(outcome) => Some(outcome.map(|()| true)),
            None => state.is_preceded(post).then_some(Ok(false)),
        }
    });
    Ok(outcome.await.ok_or(Rejection::NoMajority)??)
}
