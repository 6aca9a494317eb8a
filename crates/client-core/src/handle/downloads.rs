//! The files of messages, fetched in parts.

use super::Client;
use super::parts::{Parts, Step, in_time};
use crate::files::{Destination, Direction, FIRST_WINDOW, Permit};
use crate::requests::{Answer, Question};
use crate::{ClientError, FileError};
use bytes::Bytes;
use ring::digest::{Context, SHA256};
use rustchat_chat::files::{FileInfo, safe_name};
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_wire::files::{FilePart, FileRange};
use std::path::{Path, PathBuf};
use std::pin::pin;

/// A file that is being fetched. It continues on whichever server the client connects to.
pub struct Download {
    message: MessageId,
    parts: Parts,
    received: Received,
}

/// Checks the bytes of a file against its description, which may come from another cluster.
struct Received {
    info: FileInfo,
    bytes: u64,
    hash: Context,
}

impl Client {
    /// Describes the file of a message; `None` if it has none, or no longer. The name is safe to
    /// show. The file in a body proves nothing: anybody can type its line.
    ///
    /// # Errors
    /// The user cannot read the message, the file's cluster does not answer, no answer in time, or
    /// the client has ended.
    pub async fn file_info(&self, message: MessageId) -> Result<Option<FileInfo>, FileError> {
        let question = Question::File(FileRange { message, offset: 0, length: 0 });
        match self.ask(question).await.map_err(file_error) {
            Err(FileError::NoFile) => Ok(None),
            answer => Ok(file_part(answer?)?.info),
        }
    }

    /// Begins to fetch the file of a message.
    ///
    /// # Errors
    /// [`FileError::NoFile`], or as for [`Client::file_info`].
    pub async fn download(&self, message: MessageId) -> Result<Download, FileError> {
        let mut parts = Parts::new(self.questions.clone(), Direction::Down);
        let mut info = pin!(self.file_info(message));
        // The first bytes travel together with the description.
        let info = loop {
            let next = parts.next_offset();
            let first_bytes = self.shared.line.reserve(Direction::Down, next..limits::FILE_PART);
            tokio::select! {
                biased;
                info = &mut info => break info?.ok_or(FileError::NoFile)?,
                permit = first_bytes, if next < FIRST_WINDOW => {
                    request(&mut parts, message, permit).await?;
                }
            }
        };
        Ok(Download { message, parts, received: Received::new(info)? })
    }

    /// Fetches the file of a message, and returns where it is saved. `path` is that of a new file,
    /// or a directory. There the file gets its own name, or `name (1)` if that is taken. Nothing is
    /// overwritten, and the name appears only once the file is complete and verified.
    ///
    /// # Errors
    /// The file cannot be written, or as for [`Client::download`] and [`Download::next`].
    pub async fn save_file(&self, message: MessageId, path: &Path) -> Result<PathBuf, FileError> {
        self.download(message).await?.save(path).await
    }
}

impl Download {
    pub const fn info(&self) -> &FileInfo {
        &self.received.info
    }

    /// The next bytes; `None` after the last. Those are returned only if the file has its size and
    /// its SHA-256.
    ///
    /// # Errors
    /// The file is damaged or was removed meanwhile, or as for [`Client::file_info`]. A further
    /// call asks for the same bytes again.
    pub async fn next(&mut self) -> Result<Option<Bytes>, FileError> {
        if self.received.bytes == self.info().size {
            return Ok(None);
        }
        let shared = self.parts.questions.shared.clone();
        let result = in_time(&shared.line, self.receive()).await;
        let data = result.unwrap_or_else(|late| Err(late.into()));
        if data.is_err() {
            self.parts.continue_at(self.received.bytes);
        }
        data.map(Some)
    }

    async fn receive(&mut self) -> Result<Bytes, FileError> {
        let (range, mut part) = loop {
            match self.parts.step(self.received.info.size).await.map_err(file_error)? {
                Step::Free(permit) => request(&mut self.parts, self.message, permit).await?,
                Step::Answered(range, answer) => break (range, file_part(answer)?),
                Step::Lost => self.parts.continue_at(self.received.bytes),
            }
        };
        let known = (self.received.bytes - range.start) as usize;
        part.data = part.data.slice(known.min(part.data.len())..);
        self.received.add(&part)?;
        if self.received.bytes != range.end {
            self.parts.continue_at(self.received.bytes);
        }
        Ok(part.data)
    }

    /// An unchanged copy of the file that was saved in this directory before.
    pub async fn find_saved(&self, directory: &Path) -> Option<PathBuf> {
        Destination::find_copy(directory, self.info()).await
    }

    /// Saves the bytes that [`Download::next`] has not returned, like [`Client::save_file`].
    ///
    /// # Errors
    /// The file cannot be written, or as for [`Download::next`].
    pub async fn save(self, path: &Path) -> Result<PathBuf, FileError> {
        self.save_with_progress(path, drop).await
    }

    /// Like [`Download::save`], and reports after each part how many bytes have arrived.
    ///
    /// # Errors
    /// As for [`Download::save`].
    pub async fn save_with_progress(
        mut self,
        path: &Path,
        mut progress: impl FnMut(u64),
    ) -> Result<PathBuf, FileError> {
        let mut destination = Destination::create(path, &self.info().name).await?;
        while let Some(data) = self.next().await? {
            destination = destination.append(data).await?;
            progress(self.received.bytes);
        }
        destination.finish().await
    }
}

impl Received {
    fn new(info: FileInfo) -> Result<Self, FileError> {
        if !(1..=limits::LARGEST_FILE).contains(&info.size) {
            return Err(FileError::Damaged);
        }
        Ok(Self { info, bytes: 0, hash: Context::new(&SHA256) })
    }

    /// After an error nothing has changed.
    fn add(&mut self, part: &FilePart) -> Result<(), FileError> {
        let info = part.info.as_ref().ok_or(FileError::NoFile)?;
        let end = self.bytes + part.data.len() as u64;
        let mut hash = self.hash.clone();
        hash.update(&part.data);
        let fits = if end < self.info.size {
            end > self.bytes
        } else {
            end == self.info.size && hash.clone().finish().as_ref() == self.info.sha256
        };
        if !fits || *info != self.info {
            return Err(FileError::Damaged);
        }
        self.bytes = end;
        self.hash = hash;
        Ok(())
    }
}

async fn request(parts: &mut Parts, message: MessageId, permit: Permit) -> Result<(), ClientError> {
    let range = FileRange { message, offset: permit.range.start, length: permit.length() as u32 };
    parts.send(permit, Question::File(range)).await
}

fn file_part(answer: Answer) -> Result<FilePart, FileError> {
    let Answer::File(mut part) = answer else {
        return Err(ClientError::Refused(Refusal::Protocol).into());
    };
    if let Some(info) = &mut part.info {
        info.name = safe_name(&info.name);
    }
    Ok(part)
}

fn file_error(error: ClientError) -> FileError {
    match error {
        // A cluster with such a server has no files.
        ClientError::Refused(Refusal::OldServers) => FileError::NoFile,
        ClientError::Refused(Refusal::NoSuchMessage) => FileError::NoMessage,
        ClientError::Refused(Refusal::MessageLost) => FileError::Lost,
        error => error.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_that_do_not_match_their_description_are_not_passed_on() {
        let content = Bytes::from(vec![7; 70_000]);
        let sha256 = ring::digest::digest(&SHA256, &content).as_ref().try_into().unwrap();
        let info = FileInfo::new("a", 70_000, sha256);
        let part = |data: Bytes| FilePart { info: Some(info.clone()), data };
        let mut received = Received::new(info.clone()).unwrap();
        let renamed = Some(FileInfo::new("b", 70_000, sha256));
        for wrong in [
            part(Bytes::new()),
            part(vec![7; 70_001].into()),
            part(vec![8; 70_000].into()),
            FilePart { info: renamed, data: content.clone() },
        ] {
            assert_eq!(received.add(&wrong), Err(FileError::Damaged));
        }
        assert_eq!(received.add(&part(content.slice(..65_536))), Ok(()));
        assert_eq!(received.add(&FilePart::default()), Err(FileError::NoFile));
        assert_eq!(received.add(&part(content.slice(65_536..))), Ok(()));
        for size in [0, u64::MAX] {
            assert!(Received::new(FileInfo::new("a", size, sha256)).is_err());
        }
    }
}
