//! Runs searches and exports through the client.

use super::disk;
use crate::chat::msg::Msg;
use crate::chat::request::Request;
use rustchat_client_core::export::{ExportRequest, export_to};
use rustchat_client_core::{Client, SearchQuery};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::fs::{self, File};
use tokio::io::AsyncWriteExt;
use tokio::sync::mpsc;

/// A search begins after this pause, so that one which the next key replaces costs no server
/// anything.
const TYPING_PAUSE: Duration = Duration::from_millis(150);

/// Runs a search and passes on its results.
pub(super) async fn search(
    client: Client,
    number: u32,
    query: SearchQuery,
    answers: mpsc::Sender<Msg>,
) {
    tokio::time::sleep(TYPING_PAUSE).await;
    let answer = |part| answers.send(Msg::SearchPart { number, part });
    let mut search = match client.search(query).await {
        Ok(search) => search,
        Err(error) => return drop(answer(Err(error.into())).await),
    };
    while let Some(part) = search.next().await {
        if answer(part).await.is_err() {
            return;
        }
    }
}

/// Writes a conversation to a new file. The output is a status text, or why it failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Export {
    pub order: ExportRequest,
    pub file: PathBuf,
}

impl Request for Export {
    type Output = Result<String, String>;

    async fn run(self, client: Client) -> Self::Output {
        export(client, self.order, self.file).await
    }
}

async fn export(client: Client, order: ExportRequest, file: PathBuf) -> Result<String, String> {
    let file = disk::expand(file);
    let written = export_to(&client, &order, &file).await;
    match written {
        Ok(done) => {
            let missing = match &done.silent[..] {
                [] => String::new(),
                silent => format!("; without the events of {}", silent.join(", ")),
            };
            let messages = done.messages;
            let events = done.events;
            let file = file.display();
            let behind = if client.is_read_only() { " (may be behind)" } else { "" };
            Ok(format!(
                "{file}: {messages} messages{behind}, {events} events of the cluster{missing}"
            ))
        }
        Err(error) => Err(error.to_string()),
    }
}

/// Writes this export of the loaded messages to a new file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ExportLoaded {
    pub text: String,
    pub file: PathBuf,
}

impl Request for ExportLoaded {
    type Output = Result<String, String>;

    async fn run(self, _: Client) -> Self::Output {
        let file = disk::expand(self.file);
        let name = file.display();
        match write_private(&file, &self.text).await {
            Ok(()) => Ok(format!("{name}: only the loaded messages, since no server answers")),
            Err(why) => Err(format!("cannot write: {name}: {why}")),
        }
    }
}

/// Overwrites nothing, and leaves no partial file.
async fn write_private(path: &Path, text: &str) -> io::Result<()> {
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path).await?;
    let written = file.write_all(text.as_bytes()).await.and(file.flush().await);
    if written.is_err() {
        drop(fs::remove_file(path).await);
    }
    written
}
