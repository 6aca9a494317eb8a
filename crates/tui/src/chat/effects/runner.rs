//! Carries out the effects of the chat screen without blocking it. Each query runs in its own
//! task, and results come back as messages.

use super::memory_file::MemoryFile;
use super::outgoing::{FLUSH_TIMEOUT, Outgoing};
use super::rooms::{self, change_room, invite};
use super::search::{export, export_loaded, search};
use super::{downloads, message_links, programs, push, teams, uploads, urgent};
use crate::chat::effect::{Effect, FileEffect, SearchEffect};
use crate::chat::model::ChatKey;
use crate::chat::model::list::Collection;
use crate::chat::model::memory::Memory;
use crate::chat::msg::Msg;
use rustchat_chat::command::Attribute;
use rustchat_chat::ids::{MessageId, SeqRange};
use rustchat_chat::limits;
use rustchat_client_core::{Client, LocalId, WaitingState, Withdrawal};
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Mentions that are listed.
const MENTIONS: usize = 100;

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
            Effect::Withdraw { ids, edit } => {
                self.ask(move |client| withdraw(client, ids, edit));
            }
            Effect::Retry(ids) => self.ask(move |client| retry(client, ids)),
            Effect::Lookup { chat, name } => self.ask(move |client| async move {
                Msg::Found { chat, result: client.lookup(&name).await }
            }),
            Effect::History { chat, conversation, from, to, current } => {
                self.ask(move |client| async move {
                    let seqs = SeqRange { from, to };
                    let result = client.history_with_changes(conversation, seqs, current).await;
                    Msg::Page { chat, result }
                });
            }
            Effect::Quote { chat, conversation, message } => self.ask(move |client| async move {
                let result = client.message_with_changes(conversation, message).await;
                Msg::Quote { chat, message, result }
            }),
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
                Msg::Invited { outcomes: invite(&client, room, names).await }
            }),
            Effect::Rooms { search, purpose } => self.ask(move |client| async move {
                let result = client.rooms(&search).await;
                Msg::Rooms { search, purpose, result }
            }),
            Effect::Members { room } => self.ask(move |client| async move {
                Msg::Members { room, result: client.room_members(room).await }
            }),
            Effect::FindMembers(mut query) => self.ask(move |client| async move {
                teams::remove_from(&client, &mut query).await;
                Msg::FoundMembers { result: rooms::find_members(&client, &query).await, query }
            }),
            Effect::Collect(of) => self.ask(move |client| collect(client, of)),
            Effect::Thread { conversation, message, as_of } => self.ask(move |client| async move {
                Msg::Thread {
                    message,
                    as_of,
                    result: client.thread(conversation, message).await.map(|it| it.runs),
                }
            }),
            Effect::SetAttribute { attribute, done } => self.ask(move |client| async move {
                let result = client.set_attribute(attribute).await;
                Msg::EffectDone(result.map(|()| done).map_err(|why| format!("Not changed: {why}")))
            }),
            Effect::Acknowledge { attribute, origin } => self.acknowledge(attribute, origin),
            Effect::MarkUnread { chat, mark } => self.ask(move |client| async move {
                let result = client.set_attribute(Attribute::UnreadMark(mark)).await;
                Msg::MarkedUnread { chat, result }
            }),
            Effect::SetFavourite { chat, conversation, on } => self.ask(move |client| async move {
                let result = client.set_attribute(Attribute::Favourite { conversation, on }).await;
                Msg::FavouriteSet { chat, result }
            }),
            Effect::MakeLink(link) => self.ask(|client| message_links::make(client, link)),
            Effect::FollowLink { link, others } => {
                self.ask(|client| message_links::follow(client, link, others));
            }
            Effect::Push(effect) => self.ask(|client| push::run(client, effect)),
            Effect::Teams(request) => self.ask(|client| teams::run(client, request)),
            Effect::Search(effect) => self.search(effect),
            Effect::OpenLink(link) => {
                self.ask(move |_| async move { Msg::EffectDone(programs::open_link(link).await) });
            }
            Effect::Inspect { chat, conversation, seq } => self.ask(move |client| async move {
                Msg::Inspected { chat, seq, saved: client.saved(conversation, seq).await }
            }),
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
        self.ask(move |_| async move { Msg::Composed(programs::edit(text).await) });
    }

    /// Spawns a task that is cancelled when the screen closes.
    pub(crate) fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(self.stop.clone().run_until_cancelled_owned(work));
    }

    /// Unlike other requests, this gets time to finish when the screen closes.
    fn acknowledge(&self, attribute: Attribute, origin: String) {
        let client = self.client.clone();
        let answers = self.answers.clone();
        let stop = self.stop.clone();
        self.tasks.spawn(async move {
            let command =
                if matches!(attribute, Attribute::Take { .. }) { "/take" } else { "/ack" };
            let sending = client.set_attribute(attribute);
            let deadline = async {
                stop.cancelled().await;
                tokio::time::sleep(FLUSH_TIMEOUT).await;
            };
            let outcome = urgent::outcome(command, &origin, sending, deadline).await;
            drop(answers.send(outcome).await);
        });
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
            FileEffect::Complete { input, path } => self.ask(|_| uploads::complete(input, path)),
            FileEffect::Examine(text) => self.ask(|_| uploads::examine(text)),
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

async fn retry(client: Client, ids: Vec<LocalId>) -> Msg {
    for id in ids {
        if let Err(why) = client.retry(id).await {
            return Msg::EffectDone(Err(format!("Not sent again: {why}")));
        }
    }
    Msg::EffectDone(Ok(String::new()))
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
    let mut had_failed = true;
    let mut late = 0;
    let mut last = None;
    for id in ids {
        match client.withdraw(id).await {
            Ok(Withdrawal::Withdrawn(message)) => {
                taken.push(id);
                had_failed &= matches!(message.state, WaitingState::Failed(_));
                last = Some(message.body);
            }
            Ok(Withdrawal::TooLate) => late += 1,
            Err(why) => return Msg::EffectDone(Err(format!("A message still waits: {why}"))),
        }
    }
    Msg::Withdrawn { taken, had_failed, late, edit: edit.zip(last) }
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
