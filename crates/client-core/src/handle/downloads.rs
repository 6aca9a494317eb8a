//! The files of messages, fetched a part at a time.

use super::{Client, QuestionSender};
use crate::files::{Destination, PartSize};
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
use tokio::time::Instant;

/// A file that is being fetched. It continues on whichever server the client connects to.
pub struct Download {
    questions: QuestionSender,
    message: MessageId,
    part_size: PartSize,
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
        Ok(fetch(&self.questions, FileRange { message, offset: 0, length: 0 }).await?.info)
    }

    /// Begins to fetch the file of a message.
    ///
    /// # Errors
    /// [`FileError::NoFile`], or as for [`Client::file_info`].
    pub async fn download(&self, message: MessageId) -> Result<Download, FileError> {
        let received = Received::new(self.file_info(message).await?.ok_or(FileError::NoFile)?)?;
        let questions = self.questions.clone();
        Ok(Download { questions, message, part_size: PartSize::SMALLEST, received })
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
        let offset = self.received.bytes;
        if offset == self.info().size {
            return Ok(None);
        }
        let range = FileRange { message: self.message, offset, length: self.part_size.bytes() };
        let asked_at = Instant::now();
        let part = fetch(&self.questions, range).await?;
        self.part_size = self.part_size.after(asked_at.elapsed());
        self.received.add(&part)?;
        Ok(Some(part.data))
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
            end > self.bytes && end.is_multiple_of(limits::FILE_CHUNK)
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

async fn fetch(questions: &QuestionSender, range: FileRange) -> Result<FilePart, FileError> {
    match questions.ask(Question::File(range)).await {
        Ok(Answer::File(mut part)) => {
            if let Some(info) = &mut part.info {
                info.name = safe_name(&info.name);
            }
            Ok(part)
        }
        Ok(_) => Err(ClientError::Refused(Refusal::Protocol).into()),
        // A cluster with such a server has no files.
        Err(ClientError::Refused(Refusal::OldServers)) => Ok(FilePart::default()),
        Err(ClientError::Refused(Refusal::NoSuchMessage)) => Err(FileError::NoMessage),
        Err(ClientError::Refused(Refusal::MessageLost)) => Err(FileError::Lost),
        Err(error) => Err(error.into()),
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
            part(content.slice(..1000)),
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
