//! Puts files into the log. One task submits the chunks of all uploads, as [`Schedule`] decides.

use super::schedule::{CHUNKS_TIME, COMMIT_TIME, Part, Schedule, Until};
use crate::handle::{ServerHandle, cluster_state};
use crate::shares::Shares;
use bytes::Bytes;
use futures::FutureExt;
use rustchat_chat::command::{Command, SessionRef};
use rustchat_chat::files::{FileCommand, FileRefusal, Upload, UploadId};
use rustchat_chat::ids::{DeviceId, UserId};
use rustchat_chat::limits::{FILE_CHUNK, FILE_PART, UPLOAD_PAUSE};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_store::disk::COPIES_ON_DISK;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until};

/// Parts that may wait: 16 MiB.
const WAITING: usize = 64;
/// Those among them that are one user's.
const USER_WAITING: usize = WAITING / 2;
/// Chunks may still arrive for this long after their sender has gone.
const STRAGGLING: Duration = Duration::from_secs(1);
/// After either of these, the sender asks again.
const BUSY: FileRefusal = FileRefusal::Other(Refusal::Overloaded);
const NO_MAJORITY: FileRefusal = FileRefusal::Other(Refusal::NoMajority);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Uploads {
    server: ServerHandle,
    parts: mpsc::Sender<(Upload, Part)>,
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
        upload: &Upload,
        offset: u64,
        data: Bytes,
    ) -> Result<u64, FileRefusal> {
        if data.is_empty() || self.outcome(upload) != Some(Ok(offset)) {
            return self.begin(upload).await;
        }
        self.append(user, upload, offset, data, Until::Committed).await
    }

    /// Like [`Uploads::put`], for the bytes that follow those of the previous call. Only the last
    /// ones of the file wait for their commit. After a temporary refusal, begin again.
    pub(crate) async fn put_pipelined(
        &self,
        user: UserId,
        upload: &Upload,
        offset: u64,
        data: Bytes,
    ) -> Result<u64, FileRefusal> {
        let stored = self.outcome(upload).ok_or(BUSY)??;
        if data.is_empty() {
            return Ok(stored);
        }
        let is_last = offset.saturating_add(data.len() as u64) == upload.info.size;
        let until = if is_last { Until::Committed } else { Until::Submitted };
        self.append(user, upload, offset, data, until).await
    }

    /// Queues the part when it is first polled, which keeps the parts of a session in order.
    async fn append(
        &self,
        user: UserId,
        upload: &Upload,
        offset: u64,
        data: Bytes,
        until: Until,
    ) -> Result<u64, FileRefusal> {
        let length = data.len() as u64;
        let left = upload.info.size.saturating_sub(offset);
        if length > FILE_PART.min(left) || (length < left && !length.is_multiple_of(FILE_CHUNK)) {
            return Err(Refusal::Protocol.into());
        }
        if self.server.node.file_space() == 0 {
            return Err(FileRefusal::NoDiskSpace);
        }
        let _share = self.shares.take_one(user, USER_WAITING).ok_or(BUSY)?;
        let (done, waiting) = oneshot::channel();
        let part = Part { offset, data, until, done };
        self.parts.try_send((upload.clone(), part)).map_err(|_| BUSY)?;
        let is_done = waiting.await.is_ok();
        let stored = self.outcome(upload).ok_or(BUSY)??;
        if is_done { Ok(stored) } else { Err(NO_MAJORITY) }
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
                    recent.push((device, file.upload));
                } else if let Some(sender) = state.device(device) {
                    idle.push((SessionRef { device, epoch: sender.row.epoch }, file.upload));
                }
            }
            Some(state.device(upload.by.device)?.row.hook().is_some())
        });
        if !recent.is_empty() {
            // An alert must not wait. It is posted without its file.
            return if is_hook == Some(true) { Ok(()) } else { self.await_progress(&recent).await };
        }
        let cancel = |&(by, upload)| Command::Files(FileCommand::Cancel { by, upload });
        let commands: Vec<_> = idle.iter().map(cancel).collect();
        let are_gone = |state: &State| {
            idle.iter().all(|(by, id)| state.uploaded(by.device, *id).is_none()).then_some(())
        };
        self.server.propose_until(&commands, COMMIT_TIME, are_gone).await.ok_or(NO_MAJORITY)
    }

    /// Succeeds if one of these uploads still has a sender.
    async fn await_progress(&self, uploads: &[(DeviceId, UploadId)]) -> Result<(), FileRefusal> {
        let stored = |state: &State| -> u64 {
            uploads.iter().filter_map(|&(device, id)| state.uploaded(device, id)).sum()
        };
        sleep(STRAGGLING).await;
        let before = self.server.state.read(|r| stored(&r.state));
        let has_moved = |state: &State| (stored(state) > before + FILE_PART).then_some(());
        self.server.propose_until(&[], COMMIT_TIME, has_moved).await.ok_or(BUSY)
    }

    /// Opens an upload, unless it is open. Returns how many of its bytes a majority has.
    pub(crate) async fn begin(&self, upload: &Upload) -> Result<u64, FileRefusal> {
        let most_awaited =
            || (self.server.node.file_space() / COPIES_ON_DISK).checked_sub(upload.info.size);
        let fits = || {
            let awaited = self.server.state.read(|r| r.state.awaited_file_bytes());
            most_awaited().is_some_and(|most| awaited <= most)
        };
        let begin = Command::Files(FileCommand::Begin(upload.clone()));
        if self.outcome(upload).is_none() && fits() {
            // It is committed during the quorum read. Apply checks it, and ignores a repeat.
            self.server.submit(&begin).unwrap_or_default();
        }
        // The upload may have got further on another server.
        self.server.node.read_barrier().await.map_err(|_| NO_MAJORITY)?;
        if let Some(most_awaited) = most_awaited() {
            self.make_way(upload, most_awaited).await?;
        }
        // Read first: once the upload is open, its own bytes are among the awaited ones.
        let has_space = fits();
        if let Some(outcome) = self.outcome(upload) {
            return outcome;
        }
        if !has_space {
            return Err(FileRefusal::NoDiskSpace);
        }
        let outcome = |state: &State| state.upload_outcome(upload);
        self.server.propose_until(&[begin], COMMIT_TIME, outcome).await.unwrap_or(Err(NO_MAJORITY))
    }
}

async fn submit_parts(server: &ServerHandle, mut queue: mpsc::Receiver<(Upload, Part)>, rate: u64) {
    let stored = |upload: &Upload| server.state.read(|r| r.state.upload_outcome(upload))?.ok();
    let mut schedule = Schedule::new(rate, Instant::now());
    let mut status = server.node.status();
    let mut cluster = server.cluster_state();
    loop {
        // Read first, so that an entry that is applied meanwhile ends the wait.
        let next_index = server.node.next_index();
        let now = Instant::now();
        schedule.on_applied(stored, now);
        let before = std::mem::replace(&mut cluster, server.cluster_state());
        let can_commit = cluster.leader.is_some() && cluster.live > cluster.voters / 2;
        if cluster != before || schedule.lost_at(can_commit).is_some_and(|at| now >= at) {
            schedule.on_lost();
        }
        while let Some(chunk) = schedule.next_chunk(stored, now) {
            if server.submit_in_order(&Command::Files(chunk)).is_err() {
                schedule.on_lost();
            }
        }
        let lost_at = schedule.lost_at(can_commit);
        let wake_at = schedule.next_at().into_iter().chain(lost_at).min();
        tokio::select! {
            part = queue.recv() => match part {
                Some(_) if schedule.waiting_parts() >= WAITING => {}
                Some((upload, part)) => schedule.add(upload, part, Instant::now()),
                None => return,
            },
            () = sleep_until(wake_at.unwrap_or(now)), if wake_at.is_some() => {}
            true = server.node.wait_applied(next_index, CHUNKS_TIME), if lost_at.is_some() => {}
            true = status.wait_for(|new| cluster_state(new) != cluster).map(|new| new.is_ok()),
                if lost_at.is_some() => {}
        }
    }
}
