//! Holds the files of one request until they are uploaded, since an upload begins with a file's
//! size and hash. Those of a large body are on disk.

use super::section::Section;
use bytes::Bytes;
use parking_lot::Mutex;
use ring::digest::{Context, SHA256};
use rustchat_chat::files::FileInfo;
use rustchat_chat::limits::FILE_PART;
use rustchat_photos::{WithoutPosition, remove_position};
use rustchat_store::disk::Disk;
use rustchat_webhooks::Attachment;
use rustchat_webhooks::attachments::media;
use rustchat_webhooks::secret::redact_bytes;
use std::fs::{self, File};
use std::io::{self, Cursor, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::sync::Arc;

trait Storage: Read + Write + Seek + Send {
    fn has_space(&self) -> io::Result<bool> {
        Ok(true)
    }
}

impl Storage for Cursor<Vec<u8>> {}

impl Storage for File {
    /// All spools together leave as much free as stored files do.
    fn has_space(&self) -> io::Result<bool> {
        Ok(Disk::from(rustix::fs::fstatvfs(self)?).file_space() > 0)
    }
}

#[derive(Clone)]
pub(super) struct Spool {
    storage: Arc<Mutex<dyn Storage>>,
    /// `None` if it is in memory.
    dir: Option<PathBuf>,
}

/// A file that is ready for its upload.
pub(super) struct Prepared {
    pub info: FileInfo,
    pub spool: Spool,
    /// The offset in the spool.
    pub start: u64,
}

impl Spool {
    pub(super) fn in_memory(contents: Vec<u8>) -> Self {
        Self { storage: Arc::new(Mutex::new(Cursor::new(contents))), dir: None }
    }

    /// The file has no name once it has content, so not even a crash leaves that behind.
    pub(super) async fn on_disk(dir: PathBuf) -> io::Result<Self> {
        let path = dir.join(format!("attachments-{:016x}", rand::random::<u64>()));
        blocking(move || {
            let file =
                File::options().read(true).write(true).create_new(true).mode(0o600).open(&path)?;
            fs::remove_file(path)?;
            Ok(Self { storage: Arc::new(Mutex::new(file)), dir: Some(dir) })
        })
        .await
    }

    pub(super) async fn has_space(&self) -> bool {
        self.at(0, |storage| storage.has_space()).await.unwrap_or(false)
    }

    pub(super) async fn write(&self, offset: u64, bytes: Bytes) -> io::Result<()> {
        self.at(offset, move |storage| storage.write_all(&bytes)).await
    }

    /// The bytes from `offset` to `end`, but at most one part of an upload.
    pub(super) async fn read_part(&self, offset: u64, end: u64) -> io::Result<Bytes> {
        let mut part = vec![0; FILE_PART.min(end - offset) as usize];
        self.at(offset, move |storage| storage.read_exact(&mut part).map(|()| part.into())).await
    }

    /// Removes the GPS location from a photo or a video, and the tokens from a text file.
    pub(super) async fn prepare(&self, file: &Attachment, token: &str) -> io::Result<Prepared> {
        let (spool, file) = self.without_position(file.clone()).await?;
        let info = spool.redact(&file, token).await?;
        Ok(Prepared { info, spool, start: file.start })
    }

    /// A PNG that changes is copied to a spool of its own, because it may grow over the next file.
    async fn without_position(&self, mut file: Attachment) -> io::Result<(Self, Attachment)> {
        let Attachment { start, size, .. } = file;
        let needs_copy = self.at(start, move |storage| {
            remove_position(Section::new(&mut *storage, start, size)?)?;
            WithoutPosition::changes(Section::new(storage, start, size)?)
        });
        if !needs_copy.await? {
            return Ok((self.clone(), file));
        }
        let copy = match self.dir.clone() {
            Some(dir) => Self::on_disk(dir).await?,
            None => Self::in_memory(Vec::new()),
        };
        let target = Arc::clone(&copy.storage);
        let copied = self.at(start, move |storage| {
            let mut source = WithoutPosition::new(storage.take(size));
            let mut target = target.lock();
            let mut length = 0;
            while target.has_space()? {
                match io::copy(&mut source.by_ref().take(FILE_PART), &mut *target)? {
                    0 => return Ok(length),
                    part => length += part,
                }
            }
            Err(io::ErrorKind::StorageFull.into())
        });
        file.size = copied.await?;
        file.start = 0;
        Ok((copy, file))
    }

    /// Masks the tokens in a text file, which never lengthens it, and describes the result.
    async fn redact(&self, file: &Attachment, token: &str) -> io::Result<FileInfo> {
        let end = file.start + file.size;
        let beginning = self.read_part(file.start, end).await?;
        let is_text = !media::is_binary(&beginning, "");
        let mut info = FileInfo::new(&file.name, 0, [0; 32]);
        (info.width, info.height) = media::dimensions(&beginning).unwrap_or_default();
        // Bytes of a character in UTF-16, whose byte order mark is as long.
        let unit =
            if matches!(encoding_rs::Encoding::for_bom(&beginning), Some((_, 2))) { 2 } else { 1 };
        let mut sha256 = Context::new(&SHA256);
        let mut offset = file.start;
        while offset < end {
            let mut part = self.read_part(offset, end).await?;
            if is_text && offset + FILE_PART < end {
                // A token that is cut in two would not be recognized.
                let gap = part.iter().rposition(|byte| b" \n\",".contains(byte));
                part.truncate(gap.map_or(part.len(), |gap| (gap + 1).next_multiple_of(unit)));
            }
            offset += part.len() as u64;
            if is_text {
                let token = token.to_owned();
                let beginning = beginning.clone();
                part = blocking(move || Ok(redact_bytes(&part, &beginning, &token).into())).await?;
                self.write(file.start + info.size, part.clone()).await?;
            }
            sha256.update(&part);
            info.size += part.len() as u64;
        }
        info.sha256.copy_from_slice(sha256.finish().as_ref());
        Ok(info)
    }

    async fn at<T: Send + 'static>(
        &self,
        offset: u64,
        work: impl FnOnce(&mut dyn Storage) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let storage = Arc::clone(&self.storage);
        blocking(move || {
            let mut storage = storage.lock();
            storage.seek(SeekFrom::Start(offset))?;
            work(&mut *storage)
        })
        .await
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    rustchat_os::threads::spawn_blocking(work).await?
}
