//! A user who sends files to themselves. The device is on disk, as a real one is.

use crate::clients::{BenchClient, DEADLINE, account, start};
use anyhow::{Context, bail, ensure};
use rand::Rng;
use rustchat_chat::command::Target;
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits::FILE_PART;
use rustchat_client_core::{ClientConfig, ClientEvent, Finding, NewFile};
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use tokio::time::timeout;

/// A file of random bytes, which no store can compress.
pub(super) struct Source {
    path: PathBuf,
    hash: blake3::Hash,
}

impl Source {
    pub(super) fn create(directory: &Path, size: u64) -> anyhow::Result<Self> {
        let path = directory.join(format!("{size}.bin"));
        let mut file = File::create(&path)?;
        let mut hasher = blake3::Hasher::new();
        for offset in (0..size).step_by(FILE_PART as usize) {
            let mut part = vec![0; FILE_PART.min(size - offset) as usize];
            rand::rng().fill_bytes(&mut part);
            hasher.update(&part);
            file.write_all(&part)?;
        }
        file.sync_all()?;
        Ok(Self { path, hash: hasher.finalize() })
    }
}

pub(super) struct Uploader(BenchClient);

impl Uploader {
    pub(super) async fn log_in(finding: &Finding, directory: &Path) -> anyhow::Result<Self> {
        let config = ClientConfig {
            finding: finding.clone(),
            account: account(format!("bench-{:08x}", rand::random::<u32>())),
            state_dir: Some(directory.join("clients")),
            device: None,
        };
        start(config).await.map(Self)
    }

    /// Returns the file's message, once a majority has both.
    pub(super) async fn upload(&mut self, source: &Source) -> anyhow::Result<MessageId> {
        let BenchClient { client, events, user, .. } = &mut self.0;
        let mut changes = client.changes();
        client.write_file(Target::User(*user), NewFile::from_path(&source.path)).await?;
        loop {
            tokio::select! {
                event = events.recv() => {
                    if let ClientEvent::Messages(run) = event.context("the uploader stopped")? {
                        return Ok(run.id(0));
                    }
                }
                changed = timeout(DEADLINE, changes.changed()) => {
                    changed.context("an upload makes no progress")??;
                    if let Some(why) = client.uploads().into_iter().find_map(|file| file.failure) {
                        bail!("a file was refused: {why}");
                    }
                }
            }
        }
    }

    pub(super) async fn download(&self, message: MessageId, source: &Source) -> anyhow::Result<()> {
        let mut download = self.0.client.download(message).await?;
        let mut hasher = blake3::Hasher::new();
        while let Some(part) = download.next().await? {
            hasher.update(&part);
        }
        ensure!(hasher.finalize() == source.hash, "a file has come back with other bytes");
        Ok(())
    }

    pub(super) async fn close(self) {
        self.0.client.close().await;
    }
}
