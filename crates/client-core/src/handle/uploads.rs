//! Files to send: they are copied, wait in the outbox, and are uploaded one after another.

use super::parts::{Parts, Step, in_time};
use super::{Client, QuestionSender};
use crate::files::{Destination, Direction, Spool, blocking};
use crate::outbox::SpooledFile;
use crate::requests::{Answer, Question};
use crate::send_queue::DueUpload;
use crate::waiting::{LocalId, Recipient, WaitingFile, WrittenFile};
use crate::{ClientError, FileError, NewFile};
use bytes::Bytes;
use rustchat_chat::files::FileRefusal;
use rustchat_chat::limits::{FILE_CHUNK, FILE_PART};
use rustchat_chat::refusal::Refusal;
use rustchat_os::clock::now_ms;
use rustchat_wire::files::UploadPart;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// Pause after a temporary refusal.
const RETRY_DELAY: Duration = Duration::from_millis(250);

impl Client {
    /// Copies a file to the device's directory, and sends it like a text of [`Client::write`]:
    /// exactly once, if necessary from a later process. Texts that are written later do not wait
    /// for it. A photo is sent without the position at which it was taken.
    ///
    /// In [`Client::waiting`] and in events, its message is a text whose last line names the file.
    /// [`Client::uploads`] says how far it is, or why it was refused.
    ///
    /// # Errors
    /// The file cannot be read or copied, is empty or larger than 1 GiB, or as for
    /// [`Client::write`]. It is not sent then.
    pub async fn write_file(
        &self,
        to: impl Into<Recipient>,
        file: NewFile,
    ) -> Result<WrittenFile, FileError> {
        let to = super::writing::folded(to.into())?;
        self.shared.check_running()?;
        let copied = file.copy(self.shared.spool.clone(), &self.shared.ended).await?;
        let shared = self.shared.clone();
        let written = self.on_disk(move |queue| {
            let file = SpooledFile::new(copied.draft.upload, copied.info.clone());
            let id = queue.write_file(to, copied.text, now_ms(), file)?;
            copied.draft.keep();
            shared.file_written.notify_one();
            Ok(WrittenFile { id, info: copied.info, warning: copied.warning })
        });
        Ok(written.await?)
    }

    /// The files among [`Client::waiting`], in the order written. [`Client::changes`] also reports
    /// their progress.
    pub fn uploads(&self) -> Vec<WaitingFile> {
        self.shared.queue().outbox().waiting_files()
    }

    /// Saves one of [`Client::uploads`] like [`Client::save_file`]. The device keeps a refused file
    /// until it is withdrawn, and that may be the only copy.
    ///
    /// # Errors
    /// No such file waits, or it cannot be written.
    pub async fn save_waiting_file(&self, id: LocalId, path: &Path) -> Result<PathBuf, FileError> {
        let file = self.shared.queue().outbox().file(id).cloned().ok_or(FileError::NoFile)?;
        let mut destination = Destination::create(path, &file.info.name).await?;
        for offset in (0..file.info.size).step_by(FILE_PART as usize) {
            let range = offset..file.info.size.min(offset + FILE_PART);
            destination = destination.append(read(&self.shared.spool, &file, range).await?).await?;
        }
        destination.finish().await
    }
}

/// Runs until the client ends.
pub(super) async fn run(questions: QuestionSender) {
    let shared = &questions.shared;
    let mut changes = shared.queue().changes();
    let uploading = async {
        loop {
            changes.mark_unchanged();
            let has_files = shared.queue().outbox().uploads().next().is_some();
            let due = shared.queue().due_upload();
            match due {
                Some(due) => upload(&questions, &due).await,
                None if has_files => drop(changes.changed().await),
                // A stream of texts does not wake this task.
                None => shared.file_written.notified().await,
            }
        }
    };
    shared.ended.run_until_cancelled(uploading).await;
}

/// Uploads a file as far as is possible now, and fails it if it cannot be sent.
async fn upload(questions: &QuestionSender, due: &DueUpload) {
    let refusal = match send_parts(questions, due).await {
        Ok(()) => return,
        Err(FileError::Refused(refusal)) => refusal,
        Err(FileError::Client(ClientError::Refused(refusal))) => refusal.into(),
        Err(FileError::CopyLost) => Refusal::CopyLost.into(),
        Err(_) => return sleep(RETRY_DELAY).await,
    };
    // A session that a later login has replaced is unknown. If the device is, the client ends.
    if let FileRefusal::Other(why) = refusal
        && (why.is_temporary() || why == Refusal::UnknownDevice)
    {
        return sleep(RETRY_DELAY).await;
    }
    questions.shared.queue().change().fail_file(due.id, refusal);
    questions.shared.moved.notify_waiters();
    questions.shared.wake.notify_one();
}

/// Sends for as long as this file is due and the connection lasts.
async fn send_parts(questions: &QuestionSender, due: &DueUpload) -> Result<(), FileError> {
    let shared = &questions.shared;
    let DueUpload { id, to, file } = due;
    let size = file.info.size;
    let question = |offset, data, pipelined| {
        let info = file.info.clone();
        // The session numbers the request when it sends it.
        let part =
            UploadPart { request: 0, id: file.upload, to: *to, info, offset, data, pipelined };
        Question::Upload(Box::new(part))
    };
    let record = |stored| {
        shared.queue().change().record_stored(*id, file.upload, stored);
        shared.wake.notify_one();
    };
    // The first part is empty: it begins the upload, or learns how far it is.
    let answer = questions.ask(question(file.stored, Bytes::new(), false)).await?;
    let mut stored = stored_bytes(&answer, size)?;
    record(stored);
    let mut parts = Parts::new(questions.clone(), Direction::Up);
    parts.continue_at(stored);
    let is_due =
        || shared.queue().due_upload().is_some_and(|next| next.id == *id && next.to == *to);
    while stored < size && is_due() {
        match in_time(&shared.line, parts.step(size)).await?? {
            Step::Free(permit) => {
                let data = read(&shared.spool, file, permit.range.clone()).await?;
                let question = question(permit.range.start, data, permit.has_pieces);
                parts.send(permit, question).await?;
            }
            Step::Answered(_, answer) if parts.is_pipelined => {
                let reported = stored_bytes(&answer, size)?;
                if reported > stored {
                    stored = reported;
                    record(stored);
                }
            }
            Step::Answered(_, answer) => {
                stored = stored_bytes(&answer, size)?;
                record(stored);
                parts.continue_at(stored);
            }
            Step::Lost => return Ok(()),
        }
    }
    if stored < size {
        // If the file was withdrawn, this cancels its upload behind the open parts.
        record(stored);
    }
    Ok(())
}

fn stored_bytes(answer: &Answer, size: u64) -> Result<u64, FileRefusal> {
    let Answer::Uploaded(stored) = *answer else { return Err(Refusal::Protocol.into()) };
    let stored = stored?;
    let is_possible = stored == size || (stored < size && stored.is_multiple_of(FILE_CHUNK));
    if is_possible { Ok(stored) } else { Err(Refusal::Protocol.into()) }
}

async fn read(
    spool: &Arc<Spool>,
    file: &SpooledFile,
    range: Range<u64>,
) -> Result<Bytes, FileError> {
    let spool = spool.clone();
    let upload = file.upload;
    blocking(move || spool.read(upload, range)).await
}
