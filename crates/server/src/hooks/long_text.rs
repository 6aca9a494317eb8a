//! Uploads a webhook's text that is too long for messages.

use super::rejection::Rejection;
use super::shared::Hooks;
use crate::files::{Uploads, sha256_of};
use bytes::Bytes;
use rustchat_chat::command::{SessionRef, Target};
use rustchat_chat::files::{FileInfo, FileRefusal, Upload, UploadId};
use rustchat_chat::ids::UserId;
use rustchat_chat::limits::FILE_PART;
use rustchat_chat::refusal::Refusal;
use rustchat_webhooks::secret::Credential;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const NAME: &str = "message.txt";
/// An upload is given up after this time without progress, which outlasts an election.
const PATIENCE: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Returns once a majority has the whole content. The inner error is permanent.
pub(super) async fn upload(
    hooks: &Hooks,
    hook: Credential,
    content: Bytes,
) -> Result<Result<Upload, FileRefusal>, Rejection> {
    let (user, by, room) = hooks.server.state.read(|r| {
        let room = r.state.hook_room(hook.device, hook.token_hash)?;
        let row = &r.state.device(hook.device).ok_or(Refusal::UnknownDevice)?.row;
        Ok::<_, Refusal>((row.user, SessionRef { device: row.id, epoch: row.epoch }, room))
    })?;
    let hashed = content.clone();
    let sha256 = rustchat_os::threads::spawn_blocking(move || sha256_of(&hashed));
    let info =
        FileInfo::new(NAME, content.len() as u64, sha256.await.map_err(|_| Rejection::Busy)?);
    let upload = Upload { by, id: UploadId(rand::random()), to: Target::Conversation(room), info };
    let mut progress = Progress { stored: None, at: Instant::now() };
    loop {
        match send_rest(&hooks.uploads, user, &upload, &content, &mut progress).await {
            Ok(()) => return Ok(Ok(upload)),
            Err(refusal) if is_temporary(refusal) && progress.at.elapsed() < PATIENCE => {
                sleep(RETRY_PAUSE).await;
            }
            Err(refusal) => {
                hooks.uploads.cancel(&upload);
                return if is_temporary(refusal) {
                    Err(Rejection::NoMajority)
                } else {
                    Ok(Err(refusal))
                };
            }
        }
    }
}

/// The most bytes that a majority has had, and since when.
struct Progress {
    /// `None` until the upload has begun.
    stored: Option<u64>,
    at: Instant,
}

impl Progress {
    fn record(&mut self, stored: u64) {
        if Some(stored) > self.stored {
            *self = Self { stored: Some(stored), at: Instant::now() };
        }
    }
}

async fn send_rest(
    uploads: &Uploads,
    user: UserId,
    upload: &Upload,
    content: &Bytes,
    progress: &mut Progress,
) -> Result<(), FileRefusal> {
    let size = upload.info.size;
    let stored = uploads.begin(upload).await?;
    progress.record(stored);
    for offset in (stored..size).step_by(FILE_PART as usize) {
        let part = content.slice(offset as usize..size.min(offset + FILE_PART) as usize);
        progress.record(uploads.put_pipelined(user, upload, offset, part).await?);
    }
    Ok(())
}

fn is_temporary(refusal: FileRefusal) -> bool {
    matches!(refusal, FileRefusal::Other(refusal) if refusal.is_temporary())
}
