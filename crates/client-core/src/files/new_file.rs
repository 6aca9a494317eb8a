//! A file that a program wants to send, and how it becomes a copy with a description.

use super::destination::sha256;
use super::spool::{Draft, Spool};
use super::{FileError, blocking};
use crate::ClientError;
use bytes::Bytes;
use imagesize::ImageType;
use rustchat_chat::files::{FileInfo, FileRefusal};
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_os::threads;
use rustchat_photos::{SNIFFED_BYTES, WithoutPosition, location_warning, remove_position};
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, Write};
use std::path::PathBuf;
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

const BUFFER_BYTES: usize = 64 * 1024;
/// Bytes of a copy between two syncs. Texts are saved on the same disk, and wait for all of one.
const SYNC_BYTES: u64 = 1 << 20;
const TOO_LARGE: FileError =
    FileError::Refused(FileRefusal::TooLarge { limit: limits::LARGEST_FILE });

/// A file for [`Client::write_file`](crate::Client::write_file), which reads it.
pub struct NewFile {
    source: Source,
    name: String,
    caption: String,
    must_page: bool,
    reply_to: Option<MessageId>,
    thread: Option<MessageId>,
    cancel: CancellationToken,
}

enum Source {
    Path(PathBuf),
    Reader(Box<dyn Read + Send>),
}

/// A file that is ready for the outbox.
pub(crate) struct Copied {
    pub draft: Draft,
    pub info: FileInfo,
    pub text: Body,
    pub warning: Option<String>,
}

impl NewFile {
    /// The file at this path, under the path's last name.
    pub fn from_path(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self::new(&name, Source::Path(path))
    }

    pub fn from_bytes(name: &str, bytes: impl Into<Bytes>) -> Self {
        Self::from_reader(name, io::Cursor::new(bytes.into()))
    }

    /// All that `reader` returns. It may block.
    pub fn from_reader(name: &str, reader: impl Read + Send + 'static) -> Self {
        Self::new(name, Source::Reader(Box::new(reader)))
    }

    fn new(name: &str, source: Source) -> Self {
        Self {
            source,
            name: name.to_owned(),
            caption: String::new(),
            must_page: false,
            reply_to: None,
            thread: None,
            cancel: CancellationToken::new(),
        }
    }

    /// Sends the file under this name, as [`safe_name`](rustchat_chat::files::safe_name) returns
    /// it.
    pub fn named(self, name: &str) -> Self {
        Self { name: name.to_owned(), ..self }
    }

    /// The message has this text before the line that names the file.
    pub fn caption(self, caption: &str) -> Self {
        Self { caption: caption.to_owned(), ..self }
    }

    /// See [`Body::in_thread`].
    pub fn in_thread(self, root: MessageId) -> Self {
        Self { thread: Some(root), ..self }
    }

    /// See [`Body::must_page`].
    pub fn must_page(self, must_page: bool) -> Self {
        Self { must_page, ..self }
    }

    pub fn reply_to(self, message: MessageId) -> Self {
        Self { reply_to: Some(message), ..self }
    }

    /// The write fails as [`ClientError::Closed`] if this is cancelled while the file is read.
    /// Unlike a write that is dropped, it leaves no doubt whether the file is in the outbox.
    pub fn cancelled_by(self, cancel: CancellationToken) -> Self {
        Self { cancel, ..self }
    }

    /// Finds what is wrong with a path without reading it, so before there is a client.
    pub fn check(&self) -> Result<(), FileError> {
        let Source::Path(path) = &self.source else { return Ok(()) };
        let metadata = path.metadata().map_err(|why| FileError::reading(path, &why))?;
        if metadata.is_dir() {
            return Err(FileError::reading(path, &io::ErrorKind::IsADirectory.into()));
        }
        if metadata.len() > limits::LARGEST_FILE { Err(TOO_LARGE) } else { Ok(()) }
    }

    /// Copies the file outside the async threads, until the client has `ended`.
    pub(crate) async fn copy(
        self,
        spool: Arc<Spool>,
        ended: &CancellationToken,
    ) -> Result<Copied, FileError> {
        let stop = ended.child_token();
        let _stop_on_drop = stop.clone().drop_guard();
        let cancel = self.cancel.clone();
        let copying = async move {
            let Source::Path(path) = &self.source else {
                return blocking(move || self.copy_into(&spool, &stop)).await;
            };
            let path = path.clone();
            // A pipe or a dead mount may block for ever, so not in the pool that stores texts.
            let thread =
                threads::spawn("copy", || (), async move { self.copy_into(&spool, &stop) });
            let copied = thread.map_err(|why| FileError::reading(&path, &why))?.await;
            copied.unwrap_or(Err(ClientError::Closed.into()))
        };
        cancel.run_until_cancelled(copying).await.unwrap_or(Err(ClientError::Closed.into()))
    }

    /// Copies the file, durably. Blocks, and gives up at `stop`.
    pub(crate) fn copy_into(
        self,
        spool: &Arc<Spool>,
        stop: &CancellationToken,
    ) -> Result<Copied, FileError> {
        self.check()?;
        let (path, reader): (_, Box<dyn Read>) = match self.source {
            Source::Path(path) => {
                let file = File::open(&path).map_err(|why| FileError::reading(&path, &why))?;
                (path, Box::new(file))
            }
            Source::Reader(reader) => (PathBuf::from(&self.name), reader),
        };
        let not_written = |why| spool.not_written(&why);
        let mut draft = spool.create().map_err(not_written)?;
        let mut reader = BufReader::with_capacity(BUFFER_BYTES, WithoutPosition::new(reader));
        let mut size = 0;
        let mut beginning = Vec::new();
        loop {
            if stop.is_cancelled() {
                return Err(ClientError::Closed.into());
            }
            let data = match reader.fill_buf() {
                Ok([]) => break,
                Ok(data) => data,
                Err(why) if why.kind() == io::ErrorKind::Interrupted => continue,
                Err(why) => return Err(FileError::reading(&path, &why)),
            };
            let length = data.len();
            size += length as u64;
            if size > limits::LARGEST_FILE {
                return Err(TOO_LARGE);
            }
            beginning.extend(data.iter().take(SNIFFED_BYTES - beginning.len()));
            draft.file.write_all(data).map_err(not_written)?;
            reader.consume(length);
            if size % SYNC_BYTES < length as u64 {
                spool.sync_bytes(&draft).map_err(not_written)?;
            }
        }
        if size == 0 {
            return Err(FileError::Empty);
        }
        let info = finish(&draft.file, &self.name, size).map_err(not_written)?;
        let text = info.text_with(&self.caption);
        if Body::of_upload(draft.upload, &text, None).data().len() > limits::BODY_BYTES {
            return Err(FileError::CaptionTooLong);
        }
        spool.sync(&draft).map_err(not_written)?;
        let text = Body::text(text).referring_to(self.reply_to).with_must_page(self.must_page);
        let text = self.thread.into_iter().fold(text, Body::in_thread);
        let warning = location_warning(&info.name, &beginning);
        Ok(Copied { draft, info, text, warning })
    }
}

/// Removes the position from a photo other than a PNG or from a video, and describes the result.
fn finish(mut file: &File, name: &str, size: u64) -> io::Result<FileInfo> {
    let mut info = FileInfo::new(name, size, [0; 32]);
    file.rewind()?;
    let format = imagesize::reader_type(BufReader::new(file)).ok();
    remove_position(file)?;
    if matches!(format, Some(ImageType::Jpeg | ImageType::Png | ImageType::Webp | ImageType::Gif)) {
        file.rewind()?;
        (info.width, info.height) = dimensions(file).unwrap_or_default();
    }
    file.rewind()?;
    info.sha256 = sha256(file)?;
    Ok(info)
}

/// Width and height; `None` if the image is damaged.
fn dimensions(image: &File) -> Option<(u32, u32)> {
    let size = imagesize::reader_size(BufReader::new(image)).ok()?;
    let width = u32::try_from(size.width).ok()?;
    let height = u32::try_from(size.height).ok()?;
    (width > 0 && height > 0).then_some((width, height))
}
