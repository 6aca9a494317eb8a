//! Puts files into the log. One task submits the parts of all uploads in turn, a chunk at a time
//! and at a limited rate, so a text never waits for more than a chunk of this server.

use crate::handle::{ServerHandle, cluster_state};
use crate::shares::Shares;
use bytes::Bytes;
use rustchat_chat::command::{Command, SessionRef};
use rustchat_chat::files::{FileCommand, FileRefusal, Upload};
use rustchat_chat::ids::UserId;
use rustchat_chat::limits::{FILE_CHUNK, FILE_PART, UPLOAD_PAUSE};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_store::disk::COPIES_ON_DISK;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep_until};

/// Parts that may wait: 16 MiB.
const WAITING: usize = 64;
/// Those among them that are one user's.
const USER_WAITING: usize = WAITING / 2;
/// How long a command may take. Its sender then learns how far the upload is, and continues there.
const COMMIT_TIME: Duration = Duration::from_secs(3);
/// How long chunks may take while the leader and the connections stay the same. They are then
/// hardly ever lost, and on a slow line each repeat would delay all texts further.
const CHUNKS_TIME: Duration = Duration::from_secs(20);
/// Texts and logins wait behind chunks. If those took longer than this, the lines are left to the
/// others for twice that time, up to `LONGEST_REST`.
const CONGESTED: Duration = Duration::from_secs(2);
const LONGEST_REST: Duration = Duration::from_secs(15);
/// After either of these, the sender asks again.
const BUSY: FileRefusal = FileRefusal::Other(Refusal::Overloaded);
const NO_MAJORITY: FileRefusal = FileRefusal::Other(Refusal::NoMajority);

struct Part {
    upload: Upload,
    offset: u64,
    data: Bytes,
    done: oneshot::Sender<()>,
}

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Uploads {
    server: ServerHandle,
    parts: mpsc::Sender<Part>,
    shares: Shares,
}

impl Uploads {
    /// Also returns the task, which runs until the server stops. `rate` is in bytes per second.
    pub(crate) fn start(server: ServerHandle, rate: u64) -> (Self, impl Future<Output = ()>) {
        let (parts, queue) = mpsc::channel(WAITING);
        let uploads = Self { server: server.clone(), parts, shares: Shares::default() };
        let task = async move {
            server.stop.run_until_cancelled(submit_parts(&server, queue, rate)).await;
        };
        (uploads, task)
    }

    /// Stores bytes of a user's upload, if they are its next ones, and else only begins it. Returns
    /// how many a majority has.
    pub(crate) async fn put(
        &self,
        user: UserId,
        upload: Upload,
        offset: u64,
        data: Bytes,
    ) -> Result<u64, FileRefusal> {
        if data.is_empty() || self.outcome(&upload) != Some(Ok(offset)) {
            return self.begin(upload).await;
        }
        let length = data.len() as u64;
        let left = upload.info.size - offset;
        if length > FILE_PART.min(left) || (length < left && !length.is_multiple_of(FILE_CHUNK)) {
            return Err(Refusal::Protocol.into());
        }
        if self.server.node.file_space() == 0 {
            return Err(FileRefusal::NoDiskSpace);
        }
        let _share = self.shares.take_one(user, USER_WAITING).ok_or(BUSY)?;
        let (done, waiting) = oneshot::channel();
        let part = Part { upload: upload.clone(), offset, data, done };
        self.parts.try_send(part).map_err(|_| BUSY)?;
        waiting.await.map_err(|_| BUSY)?;
        self.outcome(&upload).filter(|stored| *stored != Ok(offset)).unwrap_or(Err(NO_MAJORITY))
    }

    /// Frees the space of an upload, unless a message has its file. If this is lost, the upload
    /// expires.
    pub(crate) fn cancel(&self, upload: &Upload) {
        let cancel = Command::Files(FileCommand::Cancel { by: upload.by, upload: upload.id });
        if matches!(self.outcome(upload), Some(Ok(_))) {
            self.server.submit(&cancel).unwrap_or_default();
        }
    }

    fn outcome(&self, upload: &Upload) -> Option<Result<u64, FileRefusal>> {
        self.server.state.read(|r| r.state.upload_outcome(upload))
    }

    /// Cancels abandoned uploads whose space a new one needs. It must wait while that is unknown.
    async fn make_way(&self, upload: &Upload, most_awaited: u64) -> Result<(), FileRefusal> {
        let now_ms = self.server.node.now_ms();
        let mut idle = Vec::new();
        let mut recent = Vec::new();
        let is_hook = self.server.state.read(|r| {
            let state = &r.state;
            if state.uploaded(upload.by.device, upload.id).is_some() {
                return None;
            }
            for file in state.uploads_in_the_way(upload, most_awaited)? {
                let device = file.device;
                if Duration::from_millis(now_ms.saturating_sub(file.at_ms)) < UPLOAD_PAUSE {
                    recent.push((device, file.upload, state.uploaded(device, file.upload)?));
                } else if let Some(sender) = state.device(device) {
                    idle.push((SessionRef { device, epoch: sender.row.epoch }, file.upload));
                }
            }
            Some(state.device(upload.by.device)?.row.hook().is_some())
        });
        if !recent.is_empty() {
            // A part may still arrive after its sender has gone.
            let is_alive = |state: &State| {
                recent.iter().any(|&(device, id, before)| {
                    state.uploaded(device, id) > Some(before + FILE_PART)
                })
            };
            // An alert must not wait. It is posted without its file.
            let stays = |state: &State| (is_hook == Some(true) || is_alive(state)).then_some(());
            return self.server.propose_until(&[], COMMIT_TIME, stays).await.ok_or(BUSY);
        }
        let cancel = |&(by, upload)| Command::Files(FileCommand::Cancel { by, upload });
        let commands: Vec<_> = idle.iter().map(cancel).collect();
        let are_gone = |state: &State| {
            idle.iter().all(|(by, id)| state.uploaded(by.device, *id).is_none()).then_some(())
        };
        self.server.propose_until(&commands, COMMIT_TIME, are_gone).await.ok_or(NO_MAJORITY)
    }

    async fn begin(&self, upload: Upload) -> Result<u64, FileRefusal> {
        // The upload may have got further on another server.
        self.server.node.read_barrier().await.map_err(|_| NO_MAJORITY)?;
        let space = self.server.node.file_space() / COPIES_ON_DISK;
        let most_awaited = space.checked_sub(upload.info.size);
        if let Some(most_awaited) = most_awaited {
            self.make_way(&upload, most_awaited).await?;
        }
        if let Some(outcome) = self.outcome(&upload) {
            return outcome;
        }
        let awaited = self.server.state.read(|r| r.state.awaited_file_bytes());
        if most_awaited.is_none_or(|most| awaited > most) {
            return Err(FileRefusal::NoDiskSpace);
        }
        let begin = [Command::Files(FileCommand::Begin(upload.clone()))];
        let outcome = |state: &State| state.upload_outcome(&upload);
        self.server.propose_until(&begin, COMMIT_TIME, outcome).await.unwrap_or(Err(NO_MAJORITY))
    }
}

async fn submit_parts(server: &ServerHandle, mut queue: mpsc::Receiver<Part>, rate: u64) {
    let mut due_at = Instant::now();
    while let Some(part) = queue.recv().await {
        let is_next = server.state.read(|r| r.state.upload_outcome(&part.upload));
        if is_next == Some(Ok(part.offset)) && !part.done.is_closed() {
            due_at = due_at.max(Instant::now());
            submit_part(server, &part, &mut due_at, rate).await;
        }
        // Its session may have ended.
        part.done.send(()).unwrap_or_default();
    }
}

/// Returns once the chunks are applied, or may be lost.
async fn submit_part(server: &ServerHandle, part: &Part, due_at: &mut Instant, rate: u64) {
    let Part { upload, data, .. } = part;
    sleep_until(*due_at).await;
    let cluster = server.cluster_state();
    let mut offset = part.offset;
    for chunk in data.chunks(FILE_CHUNK as usize) {
        sleep_until(*due_at).await;
        *due_at += Duration::from_secs_f64(chunk.len() as f64 / rate.max(1) as f64);
        let data = data.slice_ref(chunk);
        let command = FileCommand::Chunk { by: upload.by, upload: upload.id, offset, data };
        if server.submit(&Command::Files(command)).is_err() {
            break;
        }
        offset += chunk.len() as u64;
    }
    let is_over = |state: &State| {
        let is_short = matches!(state.upload_outcome(upload), Some(Ok(stored)) if stored < offset);
        (!is_short).then_some(())
    };
    let can_commit = cluster.leader.is_some() && cluster.live > cluster.voters / 2;
    let limit = if can_commit { CHUNKS_TIME } else { COMMIT_TIME };
    let mut status = server.node.status();
    let submitted_at = Instant::now();
    let over = tokio::select! {
        over = server.propose_until(&[], limit, is_over) => over,
        _ = status.wait_for(|now| cluster_state(now) != cluster) => None,
    };
    let waited = submitted_at.elapsed();
    if over.is_some() && waited > CONGESTED {
        *due_at = (*due_at).max(Instant::now() + (2 * waited).min(LONGEST_REST));
    }
}
