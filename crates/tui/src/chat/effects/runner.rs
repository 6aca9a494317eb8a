//! Carries out the effects of the chat screen without blocking it. Each request runs in its own
//! task, and results come back as messages.

use super::memory_file::MemoryFile;
use super::outgoing::{FLUSH_TIMEOUT, Outgoing};
use super::search::search;
use super::{downloads, programs};
use crate::chat::effect::{Effect, FileEffect, SearchEffect};
use crate::chat::model::memory::Memory;
use crate::chat::msg::Msg;
use crate::chat::request::AnyRequest;
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_client_core::Client;
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub(crate) struct EffectRunner {
    client: Client,
    outgoing: Outgoing,
    answers: mpsc::Sender<Msg>,
    memory: Option<(watch::Sender<Memory>, JoinHandle<bool>)>,
    tasks: TaskTracker,
    stop: CancellationToken,
    /// Number of the search that is running; 0 for none.
    search: watch::Sender<u32>,
    /// A change ends the viewer's download.
    viewer: watch::Sender<()>,
}

impl EffectRunner {
    /// Without a file, nothing is saved for the next start.
    pub(crate) fn new(client: Client, file: Option<MemoryFile>) -> (Self, mpsc::Receiver<Msg>) {
        let (answers, receiver) = mpsc::channel(limits::UI_WAITING);
        let tasks = TaskTracker::new();
        let stop = CancellationToken::new();
        let outgoing = Outgoing::new(client.clone(), answers.clone());
        let memory = file.map(|file| {
            let (memory, changes) = watch::channel(Memory::default());
            (memory, tokio::spawn(remember(file, changes, answers.clone())))
        });
        let search = watch::Sender::new(0);
        let viewer = watch::Sender::new(());
        (Self { client, outgoing, answers, memory, tasks, stop, search, viewer }, receiver)
    }

    /// Starts an effect. One that cannot start is answered at once.
    pub(crate) fn apply(&mut self, effect: Effect) -> Option<Msg> {
        match effect {
            Effect::Write { chat, to, bodies } => {
                return self.outgoing.write(chat, to, bodies);
            }
            Effect::File(effect) => return self.file(effect),
            Effect::Request(request) => self.request(&request),
            Effect::Search(effect) => self.search(effect),
            Effect::Mark { conversation, read } => self.client.mark(conversation, read, read),
            Effect::SetPresence(settings) => self.client.set_presence(settings),
            Effect::Writing(conversation) => self.client.writing(conversation),
            Effect::Remember(memory) => {
                if let Some((sender, _)) = &self.memory {
                    sender.send_replace(memory);
                }
            }
            Effect::Reconnect => {
                let client = self.client.clone();
                self.tasks.spawn(async move { client.reconnect().await });
            }
            // The event loop carries these out, because they concern the terminal.
            Effect::Display(_)
            | Effect::Compose(_)
            | Effect::Redraw
            | Effect::Suspend
            | Effect::Quit => {}
        }
        None
    }

    /// Lets the user change a text in their editor, which needs the terminal.
    pub(crate) fn compose(&self, text: String) {
        let answers = self.answers.clone();
        self.spawn(
            async move { drop(answers.send(Msg::Composed(programs::edit(text).await)).await) },
        );
    }

    /// Spawns a task that is cancelled when the screen closes.
    pub(crate) fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(self.stop.clone().run_until_cancelled_owned(work));
    }

    fn request(&self, request: &AnyRequest<Effect>) {
        let running = request.run(self.client.clone());
        let if_abandoned = request.answer_if_abandoned();
        let answers = self.answers.clone();
        let stop = self.stop.clone();
        self.tasks.spawn(async move {
            let abandoning = async {
                stop.cancelled().await;
                if if_abandoned.is_some() {
                    tokio::time::sleep(FLUSH_TIMEOUT).await;
                }
                if_abandoned
            };
            let answer = tokio::select! {
                biased;
                answer = running => Some(answer),
                answer = abandoning => answer,
            };
            if let Some(answer) = answer {
                drop(answers.send(Msg::Answer(answer)).await);
            }
        });
    }

    fn search(&self, effect: SearchEffect) {
        let (number, query) = match effect {
            SearchEffect::Start { number, query } => (number, query),
            SearchEffect::Stop => {
                self.search.send_replace(0);
                return;
            }
        };
        // This cancels the previous search.
        self.search.send_replace(number);
        let mut current = self.search.subscribe();
        let searching = search(self.client.clone(), number, query, self.answers.clone());
        self.spawn(async move {
            let replaced = async { drop(current.wait_for(|current| *current != number).await) };
            tokio::select! {
                () = searching => {}
                () = replaced => {}
            }
        });
    }

    /// This cancels the viewer's previous download.
    fn view(&self, message: MessageId, is_forced: bool) {
        self.viewer.send_replace(());
        let loading =
            downloads::view(self.client.clone(), message, is_forced, self.answers.clone());
        let mut replaced = self.viewer.subscribe();
        self.spawn(async move {
            tokio::select! {
                () = loading => {}
                _ = replaced.changed() => {}
            }
        });
    }

    fn file(&mut self, effect: FileEffect) -> Option<Msg> {
        let answers = self.answers.clone();
        match effect {
            FileEffect::Upload { to, upload } => return self.outgoing.upload(to, upload),
            FileEffect::Discard(id) => self.outgoing.discard(id),
            FileEffect::Save { message, to } => {
                self.spawn(downloads::save(self.client.clone(), message, to, answers));
            }
            FileEffect::View(None) => self.viewer.send_replace(()),
            FileEffect::View(Some(message)) => self.view(message, false),
            FileEffect::ViewAsText(message) => self.view(message, true),
        }
        None
    }

    /// Waits for the texts that were just written to reach the disk, but not for long.
    pub(crate) async fn texts_stored(&self) {
        self.outgoing.texts_stored().await;
    }

    /// Stores what the user has sent, and ends the tasks. Returns the last answers.
    pub(crate) async fn finish(&self, mut answers: mpsc::Receiver<Msg>) -> Vec<Msg> {
        let mut last = Vec::new();
        let mut finished = std::pin::pin!(async {
            let unstored = self.outgoing.finish().await;
            self.stop.cancel();
            self.tasks.close();
            self.tasks.wait().await;
            unstored
        });
        let unstored = loop {
            tokio::select! {
                unstored = &mut finished => break unstored,
                Some(msg) = answers.recv() => last.push(msg),
            }
        };
        last.extend(std::iter::from_fn(|| answers.try_recv().ok()).chain(unstored));
        last
    }

    /// Saves the state for the next start. Returns false if that fails.
    pub(crate) async fn save(self, last: Memory) -> bool {
        let Some((sender, keeper)) = self.memory else { return true };
        sender.send_replace(last);
        drop(sender);
        matches!(tokio::time::timeout(FLUSH_TIMEOUT, keeper).await, Ok(Ok(true)))
    }
}

/// Saves the newest state to disk whenever it changes. Returns whether the last one is saved.
async fn remember(
    file: MemoryFile,
    mut changes: watch::Receiver<Memory>,
    answers: mpsc::Sender<Msg>,
) -> bool {
    let mut file = Some(file);
    let mut failed = false;
    while changes.changed().await.is_ok() {
        let memory = changes.borrow_and_update().clone();
        let Some(mut open) = file.take() else { return false };
        let saved = spawn_blocking(move || {
            let saved = open.save(memory);
            (open, saved)
        });
        let Ok((open, saved)) = saved.await else { return false };
        file = Some(open);
        // Report only the first failure: each change tries again.
        if !failed && let Err(why) = &saved {
            drop(answers.try_send(Msg::SaveFailed(why.to_string())));
        }
        failed = saved.is_err();
    }
    !failed
}
