//! Fetches files: to save them, to open them on the desktop, or to show them.

use super::logs::{self, HEAD};
use super::{disk, images, programs};
use crate::chat::effect::Destination;
use crate::chat::model::transfers::Progress;
use crate::chat::model::viewer::{Canvas, Picture, Viewed};
use crate::chat::msg::{FileMsg, Msg};
use crate::chat::request::Request;
use crate::terminal::contained;
use image::RgbImage;
use rustchat_chat::ids::MessageId;
use rustchat_chat::text::units::size_in_words;
use rustchat_client_core::{Client, LocalId};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::io::AsyncReadExt;
use tokio::sync::mpsc;

/// Bytes of a file that the viewer holds.
const VIEWED_BYTES: u64 = 32 << 20;
/// Said if a decoder fails in a way that it does not report.
const UNREADABLE: &str = "This file cannot be read";

/// Saves a file and reports its progress, and then opens it if that is wanted.
pub(super) async fn save(
    client: Client,
    message: MessageId,
    to: Destination,
    answers: mpsc::Sender<Msg>,
) {
    let saving = async {
        let path = prepare(&to).await?;
        let download = client.download(message).await.map_err(|why| why.to_string())?;
        if to == Destination::Desktop
            && let Some(copy) = download.find_saved(&path).await
        {
            return Ok(copy);
        }
        let size = download.info().size;
        let report = |done| {
            let progress = Progress { done, size };
            drop(answers.try_send(Msg::File(FileMsg::Saving { message, progress })));
        };
        download.save_with_progress(&path, report).await.map_err(|why| why.to_string())
    };
    let saved = saving.await;
    let result = saved.as_deref().map(saved_to).map_err(String::clone);
    drop(answers.send(Msg::File(FileMsg::Saved { message, result })).await);
    if let (Ok(path), Destination::Desktop) = (saved, to)
        && let Err(why) = open(&path).await
    {
        drop(answers.send(Msg::EffectDone(Err(format!("{}. {why}", saved_to(&path))))).await);
    }
}

/// Saves this machine's copy of a file that is not sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SaveUnsent {
    pub id: LocalId,
    pub to: Destination,
}

impl Request for SaveUnsent {
    type Output = Result<String, String>;

    async fn run(self, client: Client) -> Self::Output {
        let path = prepare(&self.to).await?;
        let saved = client.save_waiting_file(self.id, &path).await;
        saved.map(|path| saved_to(&path)).map_err(|why| why.to_string())
    }
}

fn saved_to(path: &Path) -> String {
    format!("Saved to {}", path.display())
}

/// The absolute path of a new file, or of a directory that exists.
async fn prepare(to: &Destination) -> Result<PathBuf, String> {
    let (path, is_directory) = match to {
        Destination::Path(path) => (disk::expand(path), path.ends_with('/')),
        Destination::Downloads | Destination::Desktop => (disk::downloads(programs::env), true),
    };
    let failed = |why| format!("cannot create {}: {why}", path.display());
    if is_directory {
        tokio::fs::create_dir_all(&path).await.map_err(failed)?;
    }
    std::path::absolute(&path).map_err(failed)
}

async fn open(path: &Path) -> Result<(), String> {
    let mut head = Vec::new();
    let read =
        async { tokio::fs::File::open(path).await?.take(HEAD as u64).read_to_end(&mut head).await };
    read.await.map_err(|why| format!("Not opened: {why}"))?;
    if !disk::is_only_shown(path, &head) {
        return Err("Not opened: a file of this type could run as a program".to_owned());
    }
    programs::open_file(path).await
}

/// Loads a file for the viewer, and reports its progress. `is_forced` takes any file for a text.
pub(super) async fn view(
    client: Client,
    message: MessageId,
    is_forced: bool,
    answers: mpsc::Sender<Msg>,
) {
    let msg = |content| Msg::File(FileMsg::Content { message, content });
    let report = |progress| drop(answers.try_send(msg(Viewed::Loading(progress))));
    let content = load(&client, message, is_forced, report).await.unwrap_or_else(Viewed::Nothing);
    drop(answers.send(msg(content)).await);
}

/// Fetches no more than can be shown.
async fn load(
    client: &Client,
    message: MessageId,
    is_forced: bool,
    report: impl Fn(Progress),
) -> Result<Viewed, String> {
    let failed = |why| format!("Not loaded: {why}");
    let mut download = client.download(message).await.map_err(failed)?;
    let is_cut = download.info().size > VIEWED_BYTES;
    let size = download.info().size.min(VIEWED_BYTES);
    let image_format = move |bytes: &[u8]| if is_forced { None } else { images::format(bytes) };
    let mut bytes = Vec::new();
    while (bytes.len() as u64) < size
        && let Some(part) = download.next().await.map_err(failed)?
    {
        let is_first = bytes.is_empty();
        bytes.extend_from_slice(&part);
        match image_format(&bytes) {
            Some(_) if is_cut => {
                return Err(format!("Images are shown up to {}", size_in_words(VIEWED_BYTES)));
            }
            None if is_first && !is_forced && !logs::is_text(&bytes) => return Ok(Viewed::Binary),
            _ => report(Progress { done: bytes.len() as u64, size }),
        }
    }
    let decode = move || match image_format(&bytes) {
        Some(format) => images::decode(&bytes, format).map(Viewed::Image),
        None => Ok(Viewed::Text(logs::read(&bytes, is_cut, VIEWED_BYTES as usize))),
    };
    contained(decode).await.ok_or(UNREADABLE)?.map_err(|why| why.to_string())
}

/// Renders an image for the terminal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Draw {
    pub pixels: Arc<RgbImage>,
    pub canvas: Canvas,
}

impl Request for Draw {
    type Output = Result<Arc<Picture>, String>;

    async fn run(self, _: Client) -> Self::Output {
        let in_tmux = programs::env("TMUX").is_some();
        let draw = move || images::draw(&self.pixels, self.canvas, images::cell(), in_tmux);
        contained(draw).await.ok_or(UNREADABLE)?.map(Arc::new).map_err(|why| why.to_string())
    }
}
