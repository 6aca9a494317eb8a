//! Cache of a user's recent conversations, shown at start before any server answers. The file
//! stores messages of the servers and is appended to while the client runs. Its size is limited.
//! Nothing else depends on it, so damage costs only the damaged records.

use super::ClientEvent;
use super::inbox::memory_of;
use super::journal::{self, Journal};
use bytes::{Buf, BufMut, Bytes};
use parking_lot::Mutex;
use rustchat_chat::ids::{ClusterId, ConversationId, LogIndex, MessageId, Seq, SeqRange, UserId};
use rustchat_chat::limits;
use rustchat_chat::messages::{Body, BodyKind, Run};
use rustchat_chat::rows::RoomRole;
use rustchat_wire::client::{cut, decode_reply, encode_reply};
use rustchat_wire::message::{ConversationInfo, MarkEntry, Reply, RoomInfo};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// Messages kept per conversation.
const MESSAGES: u64 = limits::CACHED_MESSAGES;
/// Bytes of messages kept over all conversations.
const BYTES: usize = 2 * 1024 * 1024;
/// Maximum number of conversations.
const CONVERSATIONS: usize = 1024;
/// The file is rewritten if it is longer than this, in bytes.
const FILE: u64 = 4 * BYTES as u64;
/// Maximum size of the message bodies in one record, in bytes.
const RECORD: usize = 64 * 1024;

/// The cluster and generation that the file describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Generation {
    pub cluster: ClusterId,
    pub number: u64,
}

#[derive(Clone, Debug)]
struct RecentConversation {
    info: ConversationInfo,
    /// The latest messages, without gaps.
    runs: VecDeque<Run>,
    /// The messages that were skipped, or dropped because of a skip.
    skipped: Option<SeqRange>,
}

impl RecentConversation {
    /// The messages that the cache would have now if none had been skipped.
    fn lacking(&self) -> Option<SeqRange> {
        let skipped = self.skipped?;
        let last = self.runs.back().map_or(skipped.to, Run::last_seq);
        let from = skipped.from.max(last.next().saturating_sub(MESSAGES));
        let to = self.runs.front().map_or(skipped.to, |run| run.first_seq.previous());
        Some(SeqRange::new(from, to)).filter(|seqs| !seqs.is_empty())
    }
}

/// The cached data and its file.
#[derive(Debug, Default)]
struct RecentState {
    journal: Option<Journal>,
    /// Records that are not written yet.
    unwritten: Vec<u8>,
    /// The file is out of date and must be rewritten.
    needs_rewrite: bool,
    generation: Option<Generation>,
    /// How the cluster was searched for. Another search may lead to another cluster.
    found_by: String,
    user: Option<UserId>,
    /// Conversations that a server has listed since the connection was last lost.
    listed: BTreeSet<ConversationId>,
    /// The server has no leader, so its list may lack new rooms.
    may_be_behind: bool,
    chats: BTreeMap<ConversationId, RecentConversation>,
    bytes: usize,
}

/// The recent conversations of a device. Cheap to clone.
#[derive(Clone, Debug)]
pub struct RecentCache(Arc<Mutex<RecentState>>);

impl RecentCache {
    /// Opens the cache file of a device. The contents are discarded unless they belong to the
    /// `generation` and the cluster is searched for in the same way (`found_by`). `None` means that
    /// the search is known to lead to the device's cluster.
    pub fn open(path: &Path, generation: Option<Generation>, found_by: Option<String>) -> Self {
        let mut cache = RecentState::read(path);
        let found_by = found_by.unwrap_or_else(|| cache.found_by.clone());
        if cache.generation != generation || cache.found_by != found_by {
            cache.forget();
            cache.generation = generation;
            cache.found_by = found_by;
        }
        Self(Arc::new(Mutex::new(cache)))
    }

    /// The events in a cache file of this cluster, which another process may be using.
    pub(super) fn peek(path: &Path, cluster: ClusterId) -> Option<Vec<ClientEvent>> {
        let cache = RecentState::read(path);
        cache.generation.filter(|generation| generation.cluster == cluster)?;
        Some(Self(Arc::new(Mutex::new(cache))).events())
    }

    /// Returns the cached data as events.
    pub fn events(&self) -> Vec<ClientEvent> {
        let mut events = Vec::new();
        for chat in self.0.lock().chats.values() {
            events.push(ClientEvent::Conversation(chat.info.clone()));
            events.extend(chat.runs.iter().cloned().map(ClientEvent::Messages));
        }
        events
    }

    /// What the cache lacks because of skips, as events. Pages of history fill it in.
    pub(super) fn skip_events(&self) -> Vec<ClientEvent> {
        let event = |(id, chat): (&ConversationId, &RecentConversation)| {
            Some(ClientEvent::Skipped { conversation: *id, seqs: chat.lacking()? })
        };
        self.0.lock().chats.iter().filter_map(event).collect()
    }

    /// The last cached seq of each conversation.
    pub fn positions(&self) -> BTreeMap<ConversationId, Seq> {
        let cache = self.0.lock();
        cache
            .chats
            .iter()
            .filter_map(|(id, chat)| Some((*id, chat.runs.back()?.last_seq())))
            .collect()
    }

    /// Records an event that was sent to the program.
    pub fn record(&self, event: &ClientEvent) {
        let mut cache = self.0.lock();
        match event {
            ClientEvent::Conversation(info) => {
                cache.listed.insert(info.id);
                cache.record(Reply::Conversations(vec![info.clone()]));
            }
            ClientEvent::Messages(run) => cache.record_run(run),
            ClientEvent::Skipped { conversation, seqs } => {
                // The skipped messages may have deleted any text in the file.
                cache.needs_rewrite = true;
                cache.record(skip_record(*conversation, *seqs));
            }
            ClientEvent::Marked(mark) => cache.record_mark(*mark),
            ClientEvent::Restored { .. } => cache.forget(),
            ClientEvent::Connection(super::Connection::Ready { user, .. }) => {
                cache.user = Some(*user);
                if !cache.may_be_behind {
                    cache.drop_unlisted_rooms();
                }
            }
            ClientEvent::Cluster(state) => cache.may_be_behind = state.leader.is_none(),
            ClientEvent::Connection(_) => cache.listed.clear(),
            _ => {}
        }
    }

    /// Records a page of history.
    pub fn record_history(&self, runs: &[Run]) {
        let mut cache = self.0.lock();
        // Newest first, because older runs are only accepted if they adjoin the known ones.
        runs.iter().rev().filter(|run| !run.is_placeholder()).for_each(|run| cache.record_run(run));
    }

    /// Records the user's own markers, which the servers may not know yet.
    pub fn record_markers(&self, conversation: ConversationId, delivered: Seq, read: Seq) {
        let mut cache = self.0.lock();
        let mark = MarkEntry { conversation, user: cache.user, delivered, read };
        cache.record_mark(mark);
    }

    /// Sets the cluster generation that the device belongs to.
    pub fn belongs_to(&self, generation: Option<Generation>) {
        let mut cache = self.0.lock();
        if cache.generation != generation {
            cache.generation = generation;
            cache.needs_rewrite = true;
        }
    }

    /// Discards everything, because the device belongs to another cluster.
    pub fn forget(&self) {
        self.0.lock().forget();
    }

    /// Writes pending records and closes the file, because another process may take the device.
    pub fn close(&self) {
        self.flush();
        self.0.lock().journal = None;
    }

    /// Writes pending records without a sync, so a power failure may lose them.
    pub fn flush(&self) {
        let mut cache = self.0.lock();
        if let Err(error) = cache.flush() {
            tracing::debug!(event = "client.recent", %error, "cannot save the recent messages");
            // Rewrite the whole file once there is space again.
            cache.needs_rewrite = true;
            cache.unwritten.clear();
        }
    }
}

impl RecentState {
    fn read(path: &Path) -> Self {
        let mut cache = Self { needs_rewrite: true, ..Self::default() };
        match Journal::open(path) {
            Ok((journal, records)) => {
                cache.needs_rewrite = records.damaged > 0 || records.payloads.is_empty();
                cache.journal = Some(journal);
                records.payloads.into_iter().for_each(|payload| cache.replay(payload));
            }
            Err(error) => {
                tracing::warn!(event = "client.recent", %error, "cannot read the recent messages");
            }
        }
        cache
    }

    fn forget(&mut self) {
        self.chats.clear();
        self.unwritten.clear();
        self.bytes = 0;
        self.needs_rewrite = true;
    }

    fn replay(&mut self, mut payload: Bytes) {
        match payload.try_get_u8() {
            Ok(1) if payload.len() >= 24 => {
                let cluster = ClusterId(payload.get_u128().to_be_bytes());
                self.generation = Some(Generation { cluster, number: payload.get_u64() });
                self.found_by = String::from_utf8_lossy(&payload).into_owned();
            }
            Ok(2) => {
                if let Ok(message) = decode_reply(payload) {
                    self.apply(message);
                }
            }
            _ => {}
        }
    }

    /// Applies a server's message and records it.
    fn record(&mut self, message: Reply) {
        if !self.needs_rewrite {
            put(&mut self.unwritten, &message);
        }
        self.apply(message);
    }

    /// Records a marker. The user's own marker in a room is stored without a user ID: a room need
    /// not list its members, and the file does not say who the user is.
    fn record_mark(&mut self, mark: MarkEntry) {
        let chat = self.chats.get(&mark.conversation);
        let in_room = chat.is_some_and(|chat| chat.info.room.is_some());
        let user = if in_room && mark.user == self.user { None } else { mark.user };
        if in_room || user.is_some() {
            self.record(Reply::Marked(vec![MarkEntry { user, ..mark }]));
        }
    }

    /// Drops the rooms that the user has left on another device: a server lists all conversations
    /// before it is ready.
    fn drop_unlisted_rooms(&mut self) {
        let infos = self.chats.values().map(|chat| &chat.info);
        let left = infos.filter(|info| info.room.is_some() && !self.listed.contains(&info.id));
        for info in left.cloned().collect::<Vec<_>>() {
            let members = Vec::new();
            let room = Some(RoomInfo::default());
            self.record(Reply::Conversations(vec![ConversationInfo { members, room, ..info }]));
        }
    }

    /// Like `record`, but splits the run into records of limited size.
    fn record_run(&mut self, run: &Run) {
        // Nothing would report deletions in a room that the user only reads without joining.
        let Some(chat) = self.chats.get_mut(&run.conversation) else { return };
        // Messages that are lost, or that a newer page leaps over, never reach the cache. They may
        // have deleted any text in the file.
        let last = chat.runs.back().map_or(Seq::ZERO, Run::last_seq);
        if run.first_seq > last.next() || (run.is_lost() && run.last_seq() > last) {
            self.bytes -= chat.runs.drain(..).map(|run| memory_of(&run)).sum::<usize>();
            self.needs_rewrite = true;
        }
        // The file also has texts that are no longer in memory, and this may delete one of them.
        self.needs_rewrite |= run.bodies.iter().any(|body| body.kind == BodyKind::Deletion);
        let mut offset = 0;
        while offset < run.bodies.len() {
            let mut size = 0;
            let fits = |body: &&Body| {
                size += body.data().len();
                size <= RECORD
            };
            let count = run.bodies[offset..].iter().take_while(fits).count().max(1);
            let mut part = run.part(offset, count);
            // Copied, because a slice would keep the whole received frame in memory.
            for body in &mut part.bodies {
                *body = body.with_data(Bytes::copy_from_slice(body.data()));
            }
            self.record(Reply::Push { runs: vec![part], index: LogIndex::ZERO });
            offset += count;
        }
    }

    fn apply(&mut self, message: Reply) {
        match message {
            Reply::Conversations(infos) => {
                infos.into_iter().for_each(|info| self.set_info(info));
            }
            Reply::Push { runs, .. } => runs.into_iter().for_each(|run| self.add(run)),
            Reply::Marked(marks) => marks.iter().for_each(|mark| self.mark(mark)),
            Reply::Skipped { conversation, from, to, .. } => {
                self.skip(conversation, SeqRange::new(from, to));
            }
            _ => {}
        }
    }

    /// Drops the messages of a conversation, because the skipped ones may have edited or deleted
    /// any of them.
    fn skip(&mut self, id: ConversationId, seqs: SeqRange) {
        let Some(chat) = self.chats.get_mut(&id) else { return };
        let oldest = chat.runs.front().map(|run| run.first_seq);
        let earlier = chat.lacking().map(|lacking| lacking.from).or(oldest);
        chat.skipped = Some(SeqRange::new(earlier.unwrap_or(seqs.from).min(seqs.from), seqs.to));
        self.bytes -= chat.runs.drain(..).map(|run| memory_of(&run)).sum::<usize>();
    }

    fn set_info(&mut self, info: ConversationInfo) {
        if info.room.as_ref().is_some_and(|room| room.role <= RoomRole::None) {
            // The user has left the room.
            if let Some(chat) = self.chats.remove(&info.id) {
                self.bytes -= chat.runs.iter().map(memory_of).sum::<usize>();
                self.needs_rewrite = true;
            }
        } else if let Some(chat) = self.chats.get_mut(&info.id) {
            chat.info = info;
            let before: usize = chat.runs.iter().map(memory_of).sum();
            // The removed texts must leave the file, too.
            self.needs_rewrite |= drop_removed(chat);
            self.bytes = self.bytes + chat.runs.iter().map(memory_of).sum::<usize>() - before;
        } else if self.chats.len() < CONVERSATIONS {
            let chat = RecentConversation { info, runs: VecDeque::new(), skipped: None };
            self.chats.insert(chat.info.id, chat);
        }
    }

    fn mark(&mut self, mark: &MarkEntry) {
        let Some(chat) = self.chats.get_mut(&mark.conversation) else { return };
        if let (None, Some(room)) = (mark.user, &mut chat.info.room) {
            set_read(room, chat.info.last_seq, mark.read);
        }
        for member in chat.info.members.iter_mut().filter(|m| Some(m.user) == mark.user) {
            member.delivered = member.delivered.max(mark.delivered).max(mark.read);
            member.read = member.read.max(mark.read);
        }
    }

    /// Adds messages that adjoin the known ones on either side. Of two separate ranges, the later
    /// one is kept.
    fn add(&mut self, run: Run) {
        let Some(chat) = self.chats.get_mut(&run.conversation) else { return };
        if run.bodies.is_empty() || run.first_seq == Seq::ZERO {
            return;
        }
        // An older page would lack the changes among the skipped messages.
        if chat.runs.is_empty() && chat.skipped.is_some_and(|seqs| run.last_seq() < seqs.to) {
            return;
        }
        let has_changes = run.bodies.iter().any(Body::is_change);
        if run.bodies.iter().any(|body| body.kind != BodyKind::Note && !body.is_change()) {
            chat.info.last_at_ms = chat.info.last_at_ms.max(run.at_ms);
        }
        // A room keeps its `last_seq`, because its counts are valid only up to that seq.
        if chat.info.room.is_none() {
            chat.info.last_seq = chat.info.last_seq.max(run.last_seq());
        }
        let first = chat.runs.front().map_or(Seq::ZERO, |run| run.first_seq);
        let last = chat.runs.back().map_or(Seq::ZERO, Run::last_seq);
        let new = if (run.first_seq..run.last_seq()).contains(&last) {
            cut(run, last + 1, Seq::MAX)
        } else if run.first_seq < first {
            cut(run, Seq::FIRST, first - 1)
        } else {
            Some(run)
        };
        let Some(run) = new else { return };
        let size = memory_of(&run);
        let is_older = run.last_seq() + 1 == first;
        if is_older {
            chat.runs.push_front(run);
        } else if run.first_seq == last + 1 && last > Seq::ZERO {
            chat.runs.push_back(run);
        } else if run.last_seq() > last {
            let old: usize = chat.runs.drain(..).map(|run| memory_of(&run)).sum();
            self.bytes -= old;
            chat.runs.push_back(run);
        } else {
            return;
        }
        self.bytes += size;
        // A deletion may have overtaken the page with its message.
        if has_changes || is_older {
            let before: usize = chat.runs.iter().map(memory_of).sum();
            // The deleted texts must be removed from the file, too.
            self.needs_rewrite |= clear_deleted(chat);
            self.bytes = self.bytes + chat.runs.iter().map(memory_of).sum::<usize>() - before;
        }
        while let Some(last) = chat.runs.back().map(Run::last_seq)
            && let Some(oldest) = chat.runs.front()
            && last.since(oldest.last_seq()) >= MESSAGES
        {
            self.bytes -= memory_of(oldest);
            chat.runs.pop_front();
        }
        self.trim();
    }

    /// Drops messages of the conversations that were quiet for longest, until the limit is met.
    fn trim(&mut self) {
        while self.bytes > BYTES {
            let newest =
                |chat: &&mut RecentConversation| chat.runs.back().map_or(u64::MAX, |run| run.at_ms);
            let Some(chat) = self.chats.values_mut().min_by_key(newest) else { return };
            let half = chat.runs.len().div_ceil(2);
            if half == 0 {
                return;
            }
            // There is no space to fill in what was skipped.
            chat.skipped = None;
            self.bytes -= chat.runs.drain(..half).map(|run| memory_of(&run)).sum::<usize>();
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        let Some(journal) = &mut self.journal else { return Ok(()) };
        if !self.needs_rewrite && journal.length() + (self.unwritten.len() as u64) < FILE {
            if !self.unwritten.is_empty() {
                journal.append(&self.unwritten, false)?;
                self.unwritten.clear();
            }
            return Ok(());
        }
        let Some(Generation { cluster, number }) = self.generation else { return Ok(()) };
        let mut out = Vec::new();
        journal::put(&mut out, |out| {
            out.put_u8(1);
            out.put_slice(&cluster.0);
            out.put_u64(number);
            out.put_slice(self.found_by.as_bytes());
        });
        for chat in self.chats.values() {
            put(&mut out, &Reply::Conversations(vec![chat.info.clone()]));
            if let Some(seqs) = chat.lacking() {
                put(&mut out, &skip_record(chat.info.id, seqs));
            }
            for run in &chat.runs {
                put(&mut out, &Reply::Push { runs: vec![run.clone()], index: LogIndex::ZERO });
            }
        }
        journal.replace_loosely(&out)?;
        self.unwritten.clear();
        self.needs_rewrite = false;
        Ok(())
    }
}

/// Moves the user's read marker in a room whose counts go up to `last_seq`. The next login brings
/// the exact counts.
fn set_read(room: &mut RoomInfo, last_seq: Seq, read: Seq) {
    room.read = room.read.max(read);
    let left = last_seq.since(room.read);
    room.unread = room.unread.min(left);
    room.mentions = room.mentions.min(u32::try_from(left).unwrap_or(u32::MAX));
}

/// Drops the messages that retention has removed, and the texts of their edits and reactions. Returns
/// false if there are none.
fn drop_removed(chat: &mut RecentConversation) -> bool {
    let upto = chat.info.removed_upto;
    let mut removed = BTreeSet::new();
    for run in &chat.runs {
        let seqs = run.first_seq.through(run.last_seq().min(upto));
        removed.extend(seqs.map(|seq| run.id(seq.since(run.first_seq))));
    }
    if removed.is_empty() {
        return false;
    }
    let kept = |run| cut(run, upto.saturating_add(1), Seq::MAX);
    chat.runs = chat.runs.drain(..).filter_map(kept).collect();
    for body in chat.runs.iter_mut().flat_map(|run| &mut run.bodies) {
        if body.subject().is_some_and(|id| removed.contains(&id)) {
            body.clear();
        }
    }
    true
}

/// Removes the texts of deleted messages and of their edits and reactions. Returns false if there
/// are none.
fn clear_deleted(chat: &mut RecentConversation) -> bool {
    // In rooms, the cluster has checked who deletes. In direct conversations, only the author may.
    let in_room = chat.info.room.is_some();
    let author = |sender: UserId| (!in_room).then_some(sender);
    let mut deleted = BTreeSet::new();
    for run in &chat.runs {
        let deletions = run.bodies.iter().filter(|body| body.kind == BodyKind::Deletion);
        deleted.extend(deletions.filter_map(|body| Some((body.refers_to?, author(run.sender)))));
    }
    let mut is_changed = false;
    for run in &mut chat.runs {
        let first = run.id(0);
        let author = author(run.sender);
        for (body, number) in run.bodies.iter_mut().zip(run.first_number..) {
            let mut ids = body.subject().into_iter().chain([MessageId { number, ..first }]);
            is_changed |= ids.any(|id| deleted.contains(&(id, author))) && body.clear();
        }
    }
    is_changed
}

/// Older releases ignore this record.
const fn skip_record(conversation: ConversationId, seqs: SeqRange) -> Reply {
    Reply::Skipped { conversation, from: seqs.from, to: seqs.to, unplaced: None }
}

fn put(out: &mut Vec<u8>, message: &Reply) {
    journal::put(out, |out| {
        out.put_u8(2);
        out.put_slice(&encode_reply(message));
    });
}

/// Removes what only a client with [`crate::StartOptions::read_invitations`] gets. Such a client
/// may have written the cache.
pub(crate) fn remove_invitations(events: &mut Vec<ClientEvent>) {
    let mut invited = Vec::new();
    events.retain_mut(|event| {
        if let ClientEvent::Conversation(info) = event {
            info.members.retain(|member| member.role != RoomRole::Invited);
            let invitation = info.room.as_mut().and_then(|room| room.invitation.take());
            invited.extend(invitation.map(|_| info.id));
        }
        !matches!(event, ClientEvent::Messages(run) if invited.contains(&run.conversation))
    });
}
