//! One person reads everything through one server, on a device that is used for nothing else.

use crate::chance::{one_in, pick};
use crate::cluster::{Cluster, Server};
use crate::model::{Conversation, Kind, Person, Sight, Token};
use crate::observer;
use crate::reader::Reader;
use crate::workload::{WORDS, client_config, read_over_irc};
use crate::world::World;
use futures::{StreamExt, stream};
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::rooms::Switch;
use rustchat_client_core::{Client, ClientEvent, Connection};
use rustchat_wire::message::RoomInfo;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::timeout;

const LOGIN_TIME: Duration = Duration::from_secs(60);
/// Threads that are read in each conversation.
const THREADS: usize = 5;
/// The most results of a search, and the most messages of a page over IRC.
const SEARCH_RESULTS: usize = 1000;
const IRC_PAGE: u64 = 200;
const FILES_AT_ONCE: usize = 8;

/// For each reader, conversation and seq, whether the message had its content.
pub(super) type Seen = BTreeMap<(Person, u64, u64), bool>;

pub(super) struct Visit {
    reader: Reader,
    server: &'static Server,
    client: Client,
    /// The first seq of each conversation that the person may read.
    readable: BTreeMap<u64, u64>,
    seen: Seen,
}

impl Visit {
    pub(super) async fn run(
        world: &'static World,
        cluster: &'static Cluster,
        server: &'static Server,
        person: Person,
        is_thorough: bool,
    ) -> Seen {
        let reader =
            Reader { world, site: cluster.site, person, floor: Default::default() }.up_to_date();
        let name = world.model.borrow().at(cluster.site).accounts[&person].name.clone();
        let mut config = client_config(
            cluster,
            name,
            format!("auditor-{}-{}", cluster.id.get(), reader.floor.era),
        );
        config.finding.servers = vec![server.address()];
        let (client, mut events) = Client::start(config).unwrap();
        client.mark_by_hand();
        let login = async {
            loop {
                match events.recv().await.unwrap() {
                    ClientEvent::Connection(Connection::Ready { node_id, .. }) => return node_id,
                    ClientEvent::Connection(Connection::Failed(error)) => {
                        fail!("{person} cannot log in: {error}")
                    }
                    ClientEvent::Connection(other) => note!("{person} audits: {other:?}"),
                    _ => {}
                }
            }
        };
        let node_id = timeout(LOGIN_TIME, login).await;
        ensure!(node_id == Ok(server.id), "{person} is not served by {}", server.machine.name);
        spawn_local(async move {
            while let Some(event) = events.recv().await {
                if let ClientEvent::Messages(run) = event {
                    reader.check_run("push at a login", &run);
                }
            }
        });
        let mut visit =
            Self { reader, server, client, readable: BTreeMap::new(), seen: Seen::new() };
        visit.list().await;
        visit.read_histories().await;
        visit.read_threads().await;
        visit.read_files(is_thorough).await;
        if is_thorough {
            visit.search().await;
            visit.export().await;
            if one_in(3) {
                visit.irc().await;
            }
        }
        visit.client.close().await;
        visit.seen
    }

    fn with<T>(&self, id: u64, read: impl FnOnce(&Conversation) -> T) -> T {
        read(&self.reader.world.model.borrow().at(self.reader.site).conversations[&id])
    }

    fn path(&self, name: &str) -> String {
        format!("{name} of {} through {}", self.reader.person, self.server.machine.name)
    }

    /// The server and the model agree on the person's rooms, and on what is unread there.
    async fn list(&mut self) {
        let Reader { world, site, person, .. } = self.reader;
        let path = self.path("the rooms");
        let listed = self.client.rooms("").await.unwrap_or_else(|why| fail!("{path}: {why}"));
        let listed: BTreeMap<u64, RoomInfo> =
            listed.into_iter().filter_map(|it| Some((it.id.0, it.room?))).collect();
        let model = world.model.borrow();
        for (id, conversation) in &model.at(site).conversations {
            let info = listed.get(id).filter(|info| info.role.is_present());
            let readable = conversation.readable(person, u64::MAX);
            let from = readable.first().map(|seqs| *seqs.start());
            // The list of rooms does not say what an invitee can read.
            if conversation.has_reader(person) && !conversation.has_member(person) {
                self.readable.extend(from.map(|from| (*id, from)));
                continue;
            }
            let told = info.map(|info| info.visible_from.0);
            let from = if conversation.is_copy() { told } else { from };
            self.readable.extend(from.map(|from| (*id, from)));
            let Some(room) = &conversation.room else { continue };
            // Retention moves it on.
            let seqs = |from: u64| from..=from.max(conversation.cut_upto(u64::MAX) + 1);
            let is_right =
                told.zip(from).map_or(told == from, |(told, from)| seqs(from).contains(&told));
            ensure!(is_right, "{path}: #{} is readable from {told:?}, not {from:?}", room.name);
            let is_secret = room.is_private
                && from.is_none()
                && !room.is_invited(person)
                && !conversation.is_copy();
            ensure!(
                !(is_secret && listed.contains_key(id)),
                "{path} has the private #{}",
                room.name
            );
            let Some(info) = info else { continue };
            let is_on = |switch| info.switches.contains(switch);
            ensure!(
                !(is_on(Switch::Private) && is_on(Switch::Default)),
                "new users join the private #{}",
                room.name
            );
            // A cut may reach the server between the login and the answer.
            let cut = conversation.cut_upto(u64::MAX);
            let may_have_lost = model.at(site).losses.affect_any_of(conversation);
            if conversation.cut_upto(self.reader.floor.index) == cut {
                let read = info.read.max(info.visible_from.previous()).0;
                let mut unread = conversation.unread(read, may_have_lost);
                // Retention cannot tell which of the lost messages were notes, so the count errs high.
                if cut > 0 && may_have_lost {
                    unread = *unread.start()..=conversation.last_seq() - cut;
                }
                let mentions = conversation.mentions(person, read, may_have_lost);
                ensure!(
                    unread.contains(&info.unread) && mentions.contains(&info.mentions),
                    "{path}: c{id} #{} has {unread:?} unread and {mentions:?} mentions, not {info:?}",
                    room.name
                );
            }
        }
    }

    /// Each thread has all of its replies, and nothing that the person may not see.
    async fn read_threads(&self) {
        let Reader { world, site, .. } = self.reader;
        let path = self.path("a thread");
        for (&id, &from) in &self.readable {
            // A thread may fall apart where a message without a stored root is gone.
            let is_whole = || {
                self.with(id, |it| {
                    it.cut_upto(u64::MAX) == 0
                        && !world.model.borrow().at(site).losses.affect_any_of(it)
                })
            };
            if !is_whole() {
                continue;
            }
            let mut threads: BTreeMap<_, Vec<u64>> = BTreeMap::new();
            self.with(id, |it| {
                for reply in it.messages.iter().filter(|reply| reply.seq >= from) {
                    if let Some(root) = it.root_of(reply).filter(|root| root.kind == Kind::Text)
                        && it.deletion_of(reply.seq).is_none()
                    {
                        threads.entry(root.id).or_default().push(reply.seq);
                    }
                }
            });
            for (root, replies) in threads.into_iter().take(THREADS) {
                let thread =
                    self.client.thread(ConversationId(id), observer::message_id(root)).await;
                // Retention can remove messages during the read.
                if !is_whole() {
                    break;
                }
                let thread = thread.unwrap_or_else(|why| fail!("{path}: c{id}#{replies:?}: {why}"));
                thread.runs.iter().for_each(|run| self.reader.check_run(&path, run));
                let has = |seq: &u64| thread.runs.iter().any(|run| run.first_seq.0 == *seq);
                ensure!(replies.iter().all(has), "{path} lacks some of c{id}#{replies:?}");
            }
        }
    }

    async fn read_histories(&mut self) {
        let path = self.path("the history");
        for (id, mut from) in self.readable.clone() {
            let last = self.with(id, Conversation::last_seq);
            let sees_all = from == 1 && !self.with(id, Conversation::is_copy);
            while from <= last {
                let page = self.reader.history(&self.client, id, from, last, false).await;
                let page = page.unwrap_or_else(|why| fail!("{path}: c{id}#{from}: {why}"));
                ensure!(
                    page.first().is_some_and(|run| run.first_seq == Seq(from)),
                    "{path} lacks c{id}#{from}"
                );
                for message in page.iter().flat_map(observer::messages) {
                    from = message.seq + 1;
                    // Each server carries out a cut in its own time. Until then it knows the seq of
                    // a removed message, and whether that was deleted.
                    let may_differ = self.with(id, |it| {
                        let applied = it.at(message.seq).unwrap();
                        it.is_cut(it.subject_of(applied).seq, u64::MAX)
                            && (!sees_all || applied.kind == Kind::Reaction)
                    });
                    if !may_differ {
                        self.seen.insert(
                            (self.reader.person, id, message.seq),
                            message.kind != Kind::Tombstone,
                        );
                    }
                }
            }
        }
    }

    /// Asks for all files, also those of other people's conversations.
    async fn read_files(&self, with_bytes: bool) {
        let Reader { world, site, .. } = self.reader;
        let messages: Vec<_> = {
            let model = world.model.borrow();
            model.files.keys().filter_map(|token| model.at(site).find(*token)).cloned().collect()
        };
        let reads =
            stream::iter(&messages).for_each_concurrent(FILES_AT_ONCE, |message| async move {
                let result = self.reader.file(&self.client, message, with_bytes).await;
                result.unwrap_or_else(|why| fail!("{}: {message:?}: {why}", self.path("a file")));
            });
        reads.await;
    }

    /// The texts of a conversation that the person must get, from this seq on.
    fn owed(&self, id: u64, from: u64) -> Vec<(u64, String)> {
        let Reader { world, site, person, floor } = self.reader;
        let model = world.model.borrow();
        let conversation = &model.at(site).conversations[&id];
        let is_there = |seq| self.seen.get(&(person, id, seq)) == Some(&true);
        let texts = conversation
            .messages
            .iter()
            .filter(|it| it.kind == Kind::Text && it.seq >= from && is_there(it.seq));
        let shown =
            texts.filter(|message| model.sight(site, person, message, floor) == Sight::Shown);
        shown.map(|message| (message.seq, message.text.clone())).collect()
    }

    fn check_has_all(&self, path: &str, id: u64, from: u64, got: &str) {
        let got: BTreeSet<Token> = Token::all_in(got).collect();
        for token in self.owed(id, from).iter().filter_map(|(_, text)| Token::of(text)) {
            ensure!(got.contains(&token), "{path} lacks {token} of c{id}");
        }
    }

    async fn search(&self) {
        let path = self.path("a search");
        let word = pick(WORDS).unwrap();
        let found = self
            .reader
            .search(&self.client, word)
            .await
            .unwrap_or_else(|why| fail!("{path}: {why}"));
        let distinct = BTreeSet::from_iter(&found);
        ensure!(distinct.len() == found.len(), "{path} finds a message twice");
        if found.len() >= SEARCH_RESULTS {
            return;
        }
        for id in self.readable.keys().copied() {
            for (seq, _) in self.owed(id, 1) {
                let has_word = self
                    .with(id, |it| it.present_text(it.at(seq).unwrap()).unwrap().contains(word));
                let is_found = distinct.contains(&(id, seq));
                // An edit may be among the lost messages.
                let model = self.reader.world.model.borrow();
                let may_differ =
                    self.with(id, |it| model.at(self.reader.site).losses.affect_any_of(it));
                ensure!(
                    has_word == is_found || may_differ,
                    "{path} for {word}: c{id}#{seq} found: {is_found}"
                );
            }
        }
    }

    fn rooms(&self) -> Vec<(u64, String)> {
        let name = |id| self.with(id, |it| it.own_room().map(|room| room.name.clone()));
        self.readable.keys().filter_map(|id| Some((*id, name(*id)?))).collect()
    }

    async fn export(&self) {
        let Some((id, name)) = pick(self.rooms()) else { return };
        let path = self.path("an export");
        let text = self.reader.export(&self.client, format!("#{name}")).await;
        self.check_has_all(&path, id, 1, &text.unwrap_or_else(|why| fail!("{path}: {why}")));
    }

    async fn irc(&self) {
        let path = self.path("CHATHISTORY");
        // An invitee on IRC must join first.
        let is_member =
            |(id, _): &(u64, String)| self.with(*id, |it| it.has_member(self.reader.person));
        let (ids, names): (Vec<_>, Vec<_>) = self.rooms().into_iter().filter(is_member).unzip();
        let lines = read_over_irc(self.reader, self.server, &names).await;
        let lines = lines.unwrap_or_else(|why| fail!("{path}: {why}"));
        for id in ids {
            let from = (self.with(id, Conversation::last_seq) + 1).saturating_sub(IRC_PAGE);
            self.check_has_all(&path, id, from, &lines);
        }
    }
}
