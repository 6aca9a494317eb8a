//! Carries out the effects of the chat screen without blocking it. One task stores texts in order,
//! each query runs in its own task, and results come back as messages.

use super::memory_file::MemoryFile;
use super::rooms::{self, change_room, invite};
use super::search::{export, export_loaded, search};
use super::{downloads, programs, uploads};
use crate::chat::effect::{Effect, FileEffect, SearchEffect};
use crate::chat::model::ChatKey;
use crate::chat::model::files::Upload;
use crate::chat::model::list::Collection;
use crate::chat::model::memory::Memory;
use crate::chat::msg::{FileMsg, Msg};
use rustchat_chat::ids::MessageId;
use rustchat_chat::limits;
use rustchat_chat::message::{Body, KIND_DELETION};
use rustchat_chat::refusal::Refusal;
use rustchat_client::{Client, ClientError, LocalId, Recipient, Withdrawal};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Time for the last texts to reach the disk when the screen closes.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(5);

/// Mentions that are listed.
const MENTIONS: usize = 100;

/// Messages on their way to the outbox.
struct Outgoing {
    chat: ChatKey,
    to: Recipient,
    content: Content,
}

enum Content {
    Bodies(Vec<Body>),
    Files(Upload),
}

pub(crate) struct EffectRunner {
    client: Client,
    texts: Option<mpsc::Sender<Outgoing>>,
    answers: mpsc::Sender<Msg>,
    sender: JoinHandle<()>,
    memory: Option<(watch::Sender<Memory>, JoinHandle<()>)>,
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
        let (texts, waiting) = mpsc::channel(limits::UI_WAITING);
        let tasks = TaskTracker::new();
        let stop = CancellationToken::new();
        let sender = tokio::spawn(write_all(client.clone(), waiting, answers.clone()));
        let memory = file.map(|file| {
            let (memory, changes) = watch::channel(Memory::default());
            (memory, tokio::spawn(remember(file, changes, answers.clone())))
        });
        let texts = Some(texts);
        let search = watch::Sender::new(0);
        let viewer = watch::Sender::new(());
        (Self { client, texts, answers, sender, memory, tasks, stop, search, viewer }, receiver)
    }

    /// Starts an effect. One that cannot start is answered at once.
    pub(crate) fn apply(&self, effect: Effect) -> Option<Msg> {
        match effect {
            Effect::Write { chat, to, bodies } => {
                return self.write(chat, to, Content::Bodies(bodies));
            }
            Effect::File(effect) => return self.file(effect),
            Effect::Withdraw { ids, edit } => {
                self.ask(move |client| withdraw(client, ids, edit));
            }
            Effect::Retry(ids) => {
                let client = self.client.clone();
                self.tasks.spawn(async move {
                    for id in ids {
                        // If the retry fails, the message still shows as failed.
                        drop(client.retry(id).await);
                    }
                });
            }
            Effect::Lookup { chat, name } => self.ask(move |client| async move {
                Msg::Found { chat, result: client.lookup(&name).await }
            }),
            Effect::History { chat, conversation, from, to, current } => {
                self.ask(move |client| async move {
                    let result =
                        client.history_with_changes(conversation, from.0, to.0, current).await;
                    Msg::Page { chat, result }
                });
            }
            Effect::Quote { chat, conversation, message } => self.ask(move |client| async move {
                let result = client.message_with_changes(conversation, message).await;
                Msg::Quote { chat, message, result }
            }),
            effect @ (Effect::Join { .. }
            | Effect::Create { .. }
            | Effect::ChangeRoom { .. }
            | Effect::Invite { .. }
            | Effect::Rooms { .. }
            | Effect::Members { .. }) => self.ask_about_rooms(effect),
            Effect::Collect(of) => self.ask(move |client| collect(client, of)),
            Effect::Thread { conversation, message, as_of } => self.ask(move |client| async move {
                Msg::Thread { message, as_of, result: client.thread(conversation, message).await }
            }),
            Effect::SetAttribute { attribute, done } => self.ask(move |client| async move {
                let result = client.set_attribute(attribute).await;
                Msg::EffectDone(result.map(|()| done).map_err(|why| format!("Not changed: {why}")))
            }),
            Effect::MarkUnread { chat, mark } => self.ask(move |client| async move {
                Msg::MarkedUnread { chat, result: client.mark_unread(mark).await }
            }),
            Effect::Search(effect) => self.search(effect),
            Effect::OpenLink(link) => {
                self.ask(move |_| async move { Msg::EffectDone(programs::open_link(link).await) });
            }
            Effect::Inspect { chat, conversation, seq } => self.ask(move |client| async move {
                Msg::Inspected { chat, seq, saved: client.saved(conversation, seq).await }
            }),
            Effect::Mark { conversation, read } => self.client.mark(conversation, read.0, read.0),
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
        self.ask(move |_| async move { Msg::Composed(programs::edit(text).await) });
    }

    /// Spawns a task that is cancelled when the screen closes.
    pub(crate) fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) {
        let stop = self.stop.clone();
        self.tasks.spawn(async move {
            tokio::select! {
                () = work => {}
                () = stop.cancelled() => {}
            }
        });
    }

    fn ask_about_rooms(&self, effect: Effect) {
        match effect {
            Effect::Join { chat, name } => self.ask(move |client| async move {
                Msg::Joined { chat, result: client.join_room(&name).await }
            }),
            Effect::Create { chat, name, topic, private } => self.ask(move |client| async move {
                match client.create_room(&name, &topic, private).await {
                    Ok(()) => Msg::EffectDone(Ok(rooms::created(&name, private))),
                    Err(error) => Msg::Joined { chat, result: Err(error) },
                }
            }),
            Effect::ChangeRoom { room, order, command } => self.ask(move |client| async move {
                Msg::RoomChanged { command, result: change_room(&client, room, order).await }
            }),
            Effect::Invite { room, names } => self.ask(move |client| async move {
                Msg::Invited { room, outcomes: invite(&client, room, names).await }
            }),
            Effect::Rooms { search, purpose } => self.ask(move |client| async move {
                let result = client.rooms(&search).await;
                Msg::Rooms { search, purpose, result }
            }),
            Effect::Members { room } => self.ask(move |client| async move {
                Msg::Members { room, result: client.room_members(room).await }
            }),
            _ => {}
        }
    }

    fn search(&self, effect: SearchEffect) {
        let (number, query) = match effect {
            SearchEffect::Start { number, query } => (number, query),
            SearchEffect::Stop => {
                self.search.send_replace(0);
                return;
            }
            SearchEffect::ExportLoaded { text, file } => {
                return self.ask(|_| export_loaded(text, file));
            }
            SearchEffect::Export { order, file } => {
                return self.ask(move |client| export(client, order, file));
            }
        };
        // This cancels the previous search.
        self.search.send_replace(number);
        let mut current = self.search.subscribe();
        let stop = self.stop.clone();
        let searching = search(self.client.clone(), number, query, self.answers.clone());
        self.tasks.spawn(async move {
            let replaced = async { drop(current.wait_for(|current| *current != number).await) };
            tokio::select! {
                () = searching => {}
                () = replaced => {}
                () = stop.cancelled() => {}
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

    fn file(&self, effect: FileEffect) -> Option<Msg> {
        let answers = self.answers.clone();
        match effect {
            FileEffect::Upload { chat, to, upload } => {
                return self.write(chat, to, Content::Files(upload));
            }
            FileEffect::Complete { input, path } => self.ask(|_| uploads::complete(input, path)),
            FileEffect::Examine(text) => self.spawn(async move {
                if let Some(attachment) = uploads::examine(text).await {
                    drop(answers.send(Msg::File(FileMsg::Examined(attachment))).await);
                }
            }),
            FileEffect::Attach { chat, text, image_name } => {
                self.ask(|_| uploads::attach(chat, text, image_name));
            }
            FileEffect::Save { message, to } => {
                self.spawn(downloads::save(self.client.clone(), message, to, answers));
            }
            FileEffect::SaveUnsent { id, to } => {
                self.ask(|client| downloads::save_unsent(client, id, to));
            }
            FileEffect::View(None) => self.viewer.send_replace(()),
            FileEffect::View(Some(message)) => self.view(message, false),
            FileEffect::ViewAsText(message) => self.view(message, true),
            FileEffect::Draw { message, pixels, canvas } => {
                self.ask(|_| downloads::draw(message, pixels, canvas));
            }
        }
        None
    }

    fn write(&self, chat: ChatKey, to: Recipient, content: Content) -> Option<Msg> {
        let sent = self.texts.as_ref()?.try_send(Outgoing { chat, to, content });
        let why = ClientError::Refused(Refusal::Overloaded);
        Some(match sent.err()?.into_inner().content {
            Content::Bodies(bodies) => Msg::NotSent { chat, texts: texts(&bodies), why },
            Content::Files(upload) => {
                Msg::File(FileMsg::NotStored { chat, upload, why: why.to_string() })
            }
        })
    }

    fn ask<F: Future<Output = Msg> + Send + 'static>(&self, question: impl FnOnce(Client) -> F) {
        let answers = self.answers.clone();
        let stop = self.stop.clone();
        let asking = question(self.client.clone());
        self.tasks.spawn(async move {
            tokio::select! {
                msg = asking => drop(answers.send(msg).await),
                () = stop.cancelled() => {}
            }
        });
    }

    /// Ends all tasks. Written texts are stored first, then `last` is saved for the next start.
    pub(crate) async fn finish(mut self, mut answers: mpsc::Receiver<Msg>, mut last: Memory) {
        self.texts = None;
        let mut lost = Vec::new();
        let written = async {
            loop {
                tokio::select! {
                    _ = &mut self.sender => return,
                    Some(msg) = answers.recv() => lost.push(msg),
                }
            }
        };
        drop(tokio::time::timeout(FLUSH_TIMEOUT, written).await);
        lost.extend(std::iter::from_fn(|| answers.try_recv().ok()));
        for msg in lost {
            if let Msg::NotSent { texts, .. } = msg {
                last.keep(texts);
            }
        }
        self.stop.cancel();
        self.tasks.close();
        self.tasks.wait().await;
        drop(answers);
        if let Some((sender, keeper)) = self.memory {
            sender.send_replace(last);
            drop(sender);
            drop(keeper.await);
        }
    }
}

async fn write_all(
    client: Client,
    mut written: mpsc::Receiver<Outgoing>,
    answers: mpsc::Sender<Msg>,
) {
    while let Some(Outgoing { chat, to, content }) = written.recv().await {
        let failure = match content {
            Content::Bodies(bodies) => {
                let why = client.write_many(to, bodies.clone()).await.err();
                why.map(|why| Msg::NotSent { chat, texts: texts(&bodies), why })
            }
            Content::Files(upload) => uploads::write(&client, chat, to, upload).await,
        };
        if let Some(msg) = failure {
            drop(answers.send(msg).await);
        }
    }
}

/// The texts of these bodies, without deletions, which have none.
fn texts(bodies: &[Body]) -> Vec<String> {
    let typed = bodies.iter().filter(|body| body.kind != KIND_DELETION);
    typed.map(|body| String::from_utf8_lossy(&body.data).into_owned()).collect()
}

async fn collect(client: Client, of: Collection) -> Msg {
    let result = match of {
        Collection::Mentions => client.mentions(MENTIONS).await,
        Collection::Pins(room) => client.pins(room).await,
    };
    Msg::Collected { of, result }
}

async fn withdraw(client: Client, ids: Vec<LocalId>, edit: Option<ChatKey>) -> Msg {
    let mut taken = Vec::new();
    let mut late = 0;
    let mut last = None;
    for id in ids {
        match client.withdraw(id).await {
            Ok(Withdrawal::Withdrawn(message)) => {
                taken.push(id);
                last = Some(message.body);
            }
            Ok(Withdrawal::TooLate) | Err(_) => late += 1,
        }
    }
    Msg::Withdrawn { taken, late, edit: edit.zip(last) }
}

/// Saves the newest state to disk whenever it changes.
async fn remember(
    file: MemoryFile,
    mut changes: watch::Receiver<Memory>,
    answers: mpsc::Sender<Msg>,
) {
    let mut file = Some(file);
    let mut failed = false;
    while changes.changed().await.is_ok() {
        let memory = changes.borrow_and_update().clone();
        let Some(mut open) = file.take() else { return };
        let saved = spawn_blocking(move || {
            let saved = open.save(memory);
            (open, saved)
        });
        let Ok((open, saved)) = saved.await else { return };
        file = Some(open);
        // Report only the first failure: each change tries again.
        if !failed && let Err(why) = &saved {
            drop(answers.try_send(Msg::SaveFailed(why.to_string())));
        }
        failed = saved.is_err();
    }
}
