//! Finds the files that the user wants to send, and hands them to the client.

use super::named_files::{self, Arguments, Named};
use super::{disk, programs};
use crate::chat::model::Answered;
use crate::chat::model::conversation::tray::{AttachedFiles, Blob, LocalFile, Upload};
use crate::chat::msg::{FileMsg, Msg, UploadStep};
use crate::chat::request::Request;
use rustchat_client_core::{Client, FileError, NewFile, Recipient, WrittenFile};
use rustchat_os::threads;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// Time for the disk to say which paths exist.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// Copies the files of one upload into the outbox, in order.
pub(super) struct Copier {
    pub client: Client,
    pub to: Recipient,
    pub answers: mpsc::Sender<Msg>,
    /// The user has discarded the upload, or the chat ends.
    pub cancel: CancellationToken,
    /// The chat ends.
    pub stop: CancellationToken,
}

impl Copier {
    pub(super) async fn run(self, upload: Upload) {
        let id = upload.id;
        if let Err(why) = self.store(upload).await
            && !self.cancel.is_cancelled()
        {
            self.report(id, UploadStep::Failed(why)).await;
        }
    }

    async fn store(&self, upload: Upload) -> Result<(), String> {
        let Upload { id, mut files, mut caption, must_page, answers, is_unquoted, command, .. } =
            upload;
        let answered = Answered::parse(&answers, is_unquoted);
        if files.is_empty()
            && let Some(text) = command
        {
            let reading = look_up(move || named_files::in_command(&text));
            let Some(read) = self.cancel.run_until_cancelled(reading).await else { return Ok(()) };
            (files, caption) = match read?? {
                Arguments::Clear { files, caption } => (files, caption),
                Arguments::Unclear(attachments) => {
                    self.report(id, UploadStep::Unclear(attachments)).await;
                    return Ok(());
                }
            };
            let found = UploadStep::Found { files: files.clone(), caption: caption.clone() };
            self.report(id, found).await;
        }
        for file in files {
            let caption = std::mem::take(&mut caption);
            let written = self.write(file, &caption, must_page, answered).await;
            let warning = written.map_err(|why| why.to_string())?.warning;
            self.report(id, UploadStep::Stored(warning)).await;
        }
        Ok(())
    }

    async fn write(
        &self,
        file: LocalFile,
        caption: &str,
        must_page: bool,
        answered: Option<Answered>,
    ) -> Result<WrittenFile, FileError> {
        let file = match file {
            LocalFile::Path { path, .. } => NewFile::from_path(path),
            _ if file.size() == 0 => return Err(FileError::CopyLost),
            LocalFile::Clipboard(blob) | LocalFile::Paste(blob) => {
                NewFile::from_bytes(&blob.name, blob.data)
            }
        };
        let file = match answered {
            Some(Answered::Quote(message)) => file.reply_to(message),
            Some(Answered::Thread(root)) => file.in_thread(root),
            None => file,
        };
        let file = file.caption(caption).must_page(must_page).cancelled_by(self.cancel.clone());
        let written = self.client.write_file(self.to.clone(), file).await?;
        if self.cancel.is_cancelled() && !self.stop.is_cancelled() {
            self.client.withdraw(written.id).await?;
        }
        Ok(written)
    }

    async fn report(&self, id: u64, step: UploadStep) {
        drop(self.answers.send(Msg::File(FileMsg::Upload { id, step })).await);
    }
}

/// A dead mount blocks for ever, so this stays out of the pool of threads that stores texts.
async fn look_up<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, String> {
    let thread = threads::spawn("paths", || (), async { work() }).map_err(|why| why.to_string())?;
    let found = timeout(LOOKUP_TIMEOUT, thread).await.ok().and_then(Result::ok);
    found.ok_or_else(|| "the disk with that path does not answer".to_owned())
}

/// Lists the paths that begin with this text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CompletePath(pub String);

impl Request for CompletePath {
    type Output = Vec<String>;

    async fn run(self, _: Client) -> Self::Output {
        look_up(move || disk::completions(&self.0)).await.unwrap_or_default()
    }
}

async fn named_in(text: String) -> Named {
    let found = look_up(move || named_files::in_text(&text)).await;
    found.unwrap_or_else(|why| Named { problem: Some(why), ..Named::default() })
}

/// Finds the files that this text names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Examine(pub String);

impl Request for Examine {
    type Output = AttachedFiles;

    async fn run(self, _: Client) -> Self::Output {
        named_in(self.0).await.attachment
    }
}

/// Finds the files that `text` names. If it has no path, reads the image in the clipboard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Attach {
    pub text: String,
    pub image_name: String,
}

impl Request for Attach {
    type Output = Result<Named, String>;

    async fn run(self, _: Client) -> Self::Output {
        let named = named_in(self.text).await;
        if !named.attachment.files.is_empty() || named.problem.is_some() {
            return Ok(named);
        }
        let png = programs::copied_image().await?;
        let image = LocalFile::Clipboard(Blob::new(self.image_name, png.into()));
        Ok(Named { attachment: AttachedFiles::of(image), problem: None })
    }
}
