//! Stores what the user sends in the outbox. One task stores the texts in order. Each upload has a
//! task of its own, because reading a file can take any time.

use super::uploads::Copier;
use crate::chat::model::ChatKey;
use crate::chat::model::conversation::tray::Upload;
use crate::chat::msg::{FileMsg, Msg, UploadStep};
use rustchat_chat::limits;
use rustchat_chat::messages::Body;
use rustchat_client_core::{Client, ClientError, Recipient};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Time for the last messages to reach the disk when the chat ends.
pub(super) const FLUSH_TIMEOUT: Duration = Duration::from_secs(5);
/// The screen waits this long for a text to be stored, and a file for the one before it.
const PATIENCE: Duration = Duration::from_secs(1);

#[derive(Clone)]
struct Texts {
    chat: ChatKey,
    to: Recipient,
    bodies: Vec<Body>,
    entered: Instant,
}

impl Texts {
    fn not_sent(self, why: ClientError) -> Msg {
        Msg::NotSent { chat: self.chat, bodies: self.bodies, why }
    }
}

pub(super) struct Outgoing {
    client: Client,
    answers: mpsc::Sender<Msg>,
    /// Texts stay here until they are stored or given back.
    texts: watch::Sender<VecDeque<Texts>>,
    /// Cancelled when the upload with this ID is discarded, or has ended.
    uploads: BTreeMap<u64, CancellationToken>,
    tasks: TaskTracker,
    stop: CancellationToken,
}

impl Outgoing {
    pub(super) fn new(client: Client, answers: mpsc::Sender<Msg>) -> Self {
        let texts = watch::Sender::default();
        let tasks = TaskTracker::new();
        let stop = CancellationToken::new();
        let writing = write_all(client.clone(), texts.clone(), answers.clone());
        tasks.spawn(stop.clone().run_until_cancelled_owned(writing));
        Self { client, answers, texts, uploads: BTreeMap::new(), tasks, stop }
    }

    pub(super) fn write(&self, chat: ChatKey, to: Recipient, bodies: Vec<Body>) -> Option<Msg> {
        let texts = Texts { chat, to, bodies, entered: Instant::now() };
        if self.texts.borrow().len() >= limits::UI_WAITING {
            return Some(texts.not_sent(slow_disk()));
        }
        self.texts.send_modify(|queue| queue.push_back(texts));
        None
    }

    pub(super) async fn texts_stored(&self) {
        let Some(entered) = self.texts.borrow().front().map(|texts| texts.entered) else { return };
        drop(
            timeout_at(entered + PATIENCE, self.texts.subscribe().wait_for(VecDeque::is_empty))
                .await,
        );
    }

    pub(super) fn upload(&mut self, to: Recipient, upload: Upload) -> Option<Msg> {
        self.uploads.retain(|_, ended| !ended.is_cancelled());
        if self.uploads.len() >= limits::UI_WAITING {
            let step = UploadStep::Failed("too many files are being read".to_owned());
            return Some(Msg::File(FileMsg::Upload { id: upload.id, step }));
        }
        let previous = self.uploads.values().next_back().cloned();
        let cancel = self.stop.child_token();
        self.uploads.insert(upload.id, cancel.clone());
        let copier = Copier {
            client: self.client.clone(),
            to,
            answers: self.answers.clone(),
            cancel: cancel.clone(),
            stop: self.stop.clone(),
        };
        self.tasks.spawn(async move {
            if let Some(previous) = previous {
                drop(timeout(PATIENCE, previous.cancelled()).await);
            }
            copier.run(upload).await;
            cancel.cancel();
        });
        None
    }

    pub(super) fn discard(&self, id: u64) {
        self.uploads.get(&id).into_iter().for_each(CancellationToken::cancel);
    }

    /// Stores what it can in time, and gives the other texts back, the newest first.
    pub(super) async fn finish(&self) -> Vec<Msg> {
        let stored = async {
            drop(self.texts.subscribe().wait_for(VecDeque::is_empty).await);
            for ended in self.uploads.values() {
                ended.cancelled().await;
            }
        };
        drop(timeout(FLUSH_TIMEOUT, stored).await);
        self.stop.cancel();
        self.tasks.close();
        drop(timeout(PATIENCE, self.tasks.wait()).await);
        let left = self.texts.send_replace(VecDeque::new());
        left.into_iter().rev().map(|texts| texts.not_sent(slow_disk())).collect()
    }
}

fn slow_disk() -> ClientError {
    ClientError::State("the disk does not answer".to_owned())
}

async fn write_all(
    client: Client,
    queue: watch::Sender<VecDeque<Texts>>,
    answers: mpsc::Sender<Msg>,
) {
    let mut changes = queue.subscribe();
    loop {
        let next = changes.borrow_and_update().front().cloned();
        let Some(texts) = next else {
            drop(changes.changed().await);
            continue;
        };
        let result = client.write_many(texts.to.clone(), texts.bodies.clone()).await;
        if let Err(why) = result {
            // Later texts must not overtake it. Each goes to the start of its input.
            let mut failed = queue.send_replace(VecDeque::new());
            while let Some(texts) = failed.pop_back() {
                drop(answers.send(texts.not_sent(why.clone())).await);
            }
        } else {
            queue.send_modify(|queue| drop(queue.pop_front()));
        }
    }
}
