//! Cache of a user's recent conversations, shown at start before any server answers. The file
//! stores messages of the servers and is appended to while the client runs. Its size is limited.
//! Nothing else depends on it, so damage costs only the damaged records.

use super::ClientEvent;
use super::journal::{self, Journal};
use bytes::{Buf, BufMut, Bytes};
use parking_lot::Mutex;
use rustchat_chat::ids::{ClusterId, ConversationId, MessageId, Seq, UserId};
use rustchat_chat::messages::{Body, KIND_DELETION, KIND_NOTE, Run};
use rustchat_chat::rows::RoomRole;
use rustchat_wire::client::{decode_server, encode_server};
use rustchat_wire::message::{ConversationInfo, MarkEntry, RoomInfo, ServerMsg};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::Path;
use std::sync::Arc;

/// Messages kept per conversation.
const MESSAGES: u64 = 100;
/// Bytes of messages kept over all conversations.
const BYTES: usize = 2 * 1024 * 1024;
/// Maximum number of conversations.
const CONVERSATIONS: usize = 1024;
/// The file is rewritten if it is longer than this, in bytes.
const FILE: u64 = 4 * BYTES as u64;
/// Maximum size of the message bodies in one record, in bytes.
const RECORD: usize = 64 * 1024;

/// The cluster and generation that the file describes.
pub(super) type Generation = (ClusterId, u64);

#[derive(Clone, Debug)]
struct RecentConversation {
    info: ConversationInfo,
    /// The latest messages, without gaps.
    runs: VecDeque<Run>,
}

/// The cached data and its file.
#[derive(Debug)]
struct RecentState {
    journal: Option<Journal>,
    /// Records that are not written yet.
    fresh: Vec<u8>,
    /// The file is out of date and must be rewritten.
    stale: bool,
    of: Option<Generation>,
    /// How the cluster was searched for. Another search may lead to another cluster.
    found_by: String,
    me: Option<UserId>,
    /// Conversations that a server has listed since the connection was last lost.
    listed: BTreeSet<ConversationId>,
    /// The server has no leader, so its list may lack new rooms.
    may_be_behind: bool,
    chats: BTreeMap<ConversationId, RecentConversation>,
    bytes: usize,
}

/// The recent conversations of a device. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Recent(Arc<Mutex<RecentState>>);

// As released: unlike the standard library's lock, that of `parking_lot` does not imply these.
impl UnwindSafe for Recent {}
impl RefUnwindSafe for Recent {}

impl Recent {
    /// Opens the cache file of a device. The contents are discarded unless they belong to the
    /// generation `of` and the cluster is searched for in the same way (`found_by`).
    pub fn open(path: &Path, of: Option<Generation>, found_by: String) -> Self {
        let mut known = RecentState::read(path);
        if known.of != of || known.found_by != found_by {
            known.forget();
            known.of = of;
            known.found_by = found_by;
        }
        Self(Arc::new(Mutex::new(known)))
    }

    /// The events in a cache file of this cluster, which another process may be using.
    pub(super) fn peek(path: &Path, cluster: ClusterId) -> Option<Vec<ClientEvent>> {
        let known = RecentState::read(path);
        known.of.filter(|(own, _)| *own == cluster)?;
        Some(Self(Arc::new(Mutex::new(known))).events().0)
    }

    /// Returns the cached data as events, and the last sequence number of each conversation.
    pub fn events(&self) -> (Vec<ClientEvent>, BTreeMap<ConversationId, u64>) {
        let known = self.0.lock();
        let mut events = Vec::new();
        let mut positions = BTreeMap::new();
        for (id, chat) in &known.chats {
            events.push(ClientEvent::Conversation(chat.info.clone()));
            events.extend(chat.runs.iter().cloned().map(ClientEvent::Messages));
            positions.extend(chat.runs.back().map(|run| (*id, run.last_seq())));
        }
        (events, positions)
    }

    /// Records an event that was sent to the program.
    pub fn note(&self, event: &ClientEvent) {
        let mut known = self.0.lock();
        match event {
            ClientEvent::Conversation(info) => {
                known.listed.insert(info.id);
                known.record(ServerMsg::Conversations(vec![info.clone()]));
            }
            ClientEvent::Messages(run) => known.record_run(run),
            ClientEvent::Marked(mark) => known.record_mark(*mark),
            ClientEvent::Restored { .. } => known.forget(),
            ClientEvent::Connection(super::Connection::Ready { user, .. }) => {
                known.me = Some(*user);
                if !known.may_be_behind {
                    known.drop_unlisted_rooms();
                }
            }
            ClientEvent::Cluster(state) => known.may_be_behind = state.leader.is_none(),
            ClientEvent::Connection(_) => known.listed.clear(),
            _ => {}
        }
    }

    /// Records a page of history.
    pub fn note_history(&self, runs: &[Run]) {
        let mut known = self.0.lock();
        // Newest first, because older runs are only accepted if they adjoin the known ones.
        runs.iter().rev().filter(|run| !run.is_placeholder()).for_each(|run| known.record_run(run));
    }

    /// Records the user's own markers, which the servers may not know yet.
    pub fn note_marks(&self, conversation: ConversationId, delivered: u64, read: u64) {
        let mut known = self.0.lock();
        let mark = MarkEntry { conversation, user: known.me, delivered, read };
        known.record_mark(mark);
    }

    /// Sets the cluster generation that the device belongs to.
    pub fn belongs_to(&self, of: Option<Generation>) {
        let mut known = self.0.lock();
        if known.of != of {
            known.of = of;
            known.stale = true;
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
        let mut known = self.0.lock();
        if let Err(error) = known.flush() {
            tracing::debug!(event = "client.recent", %error, "cannot save the recent messages");
            // Rewrite the whole file once there is space again.
            known.stale = true;
            known.fresh.clear();
        }
    }
}

impl RecentState {
    fn read(path: &Path) -> Self {
        let mut known = Self {
            journal: None,
            fresh: Vec::new(),
            stale: true,
            of: None,
            found_by: String::new(),
            me: None,
            listed: BTreeSet::new(),
            may_be_behind: false,
            chats: BTreeMap::new(),
            bytes: 0,
        };
        match Journal::open(path) {
            Ok((journal, records)) => {
                known.stale = records.damaged > 0 || records.payloads.is_empty();
                known.journal = Some(journal);
                records.payloads.into_iter().for_each(|payload| known.replay(payload));
            }
            Err(error) => {
                tracing::warn!(event = "client.recent", %error, "cannot read the recent messages");
            }
        }
        known
    }

    fn forget(&mut self) {
        self.chats.clear();
        self.fresh.clear();
        self.bytes = 0;
        self.stale = true;
    }

    fn replay(&mut self, mut payload: Bytes) {
        match payload.try_get_u8() {
            Ok(1) if payload.len() >= 24 => {
                let cluster = ClusterId(payload.get_u128().to_be_bytes());
                self.of = Some((cluster, payload.get_u64()));
                self.found_by = String::from_utf8_lossy(&payload).into_owned();
            }
            Ok(2) => {
                if let Ok(message) = decode_server(payload) {
                    self.apply(message);
                }
            }
            _ => {}
        }
    }

    /// Applies a server's message and records it.
    fn record(&mut self, message: ServerMsg) {
        if !self.stale {
            put(&mut self.fresh, &message);
        }
        self.apply(message);
    }

    /// Records a marker. The user's own marker in a room is stored without a user ID: a room need
    /// not list its members, and the file does not say who the user is.
    fn record_mark(&mut self, mark: MarkEntry) {
        let chat = self.chats.get(&mark.conversation);
        let in_room = chat.is_some_and(|chat| chat.info.room.is_some());
        let user = if in_room && mark.user == self.me { None } else { mark.user };
        if in_room || user.is_some() {
            self.record(ServerMsg::Marked(vec![MarkEntry { user, ..mark }]));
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
            self.record(ServerMsg::Conversations(vec![ConversationInfo { members, room, ..info }]));
        }
    }

    /// Like `record`, but splits the run into records of limited size.
    fn record_run(&mut self, run: &Run) {
        let mut rest = run.clone();
        // Copied, because a slice would keep the whole received frame in memory.
        rest.bodies.iter_mut().for_each(|body| body.data = Bytes::copy_from_slice(&body.data));
        while !rest.bodies.is_empty() {
            let mut size = 0;
            let fits = |body: &&Body| {
                size += body.data.len();
                size <= RECORD
            };
            let count = rest.bodies.iter().take_while(fits).count().max(1);
            let later = rest.bodies.split_off(count);
            let next = Run {
                first_seq: rest.first_seq + count as u64,
                first_number: rest.first_number + count as u64,
                bodies: later,
                ..rest.clone()
            };
            self.record(ServerMsg::Push {
                runs: vec![std::mem::replace(&mut rest, next)],
                index: 0,
            });
        }
    }

    fn apply(&mut self, message: ServerMsg) {
        match message {
            ServerMsg::Conversations(infos) => {
                infos.into_iter().for_each(|info| self.set_info(info));
            }
            ServerMsg::Push { runs, .. } => runs.into_iter().for_each(|run| self.add(run)),
            ServerMsg::Marked(marks) => marks.iter().for_each(|mark| self.mark(mark)),
            _ => {}
        }
    }

    fn set_info(&mut self, info: ConversationInfo) {
        if info.room.as_ref().is_some_and(|room| room.role <= RoomRole::None) {
            // The user has left the room.
            if let Some(chat) = self.chats.remove(&info.id) {
                self.bytes -= chat.runs.iter().map(bytes).sum::<usize>();
            }
        } else if let Some(chat) = self.chats.get_mut(&info.id) {
            chat.info = info;
        } else if self.chats.len() < CONVERSATIONS {
            self.chats.insert(info.id, RecentConversation { info, runs: VecDeque::new() });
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
    fn add(&mut self, mut run: Run) {
        let Some(chat) = self.chats.get_mut(&run.conversation) else { return };
        if run.bodies.is_empty() || run.first_seq == 0 {
            return;
        }
        let has_changes = run.bodies.iter().any(Body::is_change);
        if run.bodies.iter().any(|body| body.kind != KIND_NOTE && !body.is_change()) {
            chat.info.last_at_ms = chat.info.last_at_ms.max(run.at_ms);
        }
        // A room keeps its `last_seq`, because its counts are valid only up to that seq.
        if chat.info.room.is_none() {
            chat.info.last_seq = chat.info.last_seq.max(run.last_seq());
        }
        let first = chat.runs.front().map_or(Seq::ZERO, Run::first);
        let last = chat.runs.back().map_or(Seq::ZERO, Run::last);
        let count = |seqs: u64| usize::try_from(seqs).unwrap_or(usize::MAX);
        if (run.first()..run.last()).contains(&last) {
            // The beginning of the run is already known.
            let known = (last + 1).since(run.first());
            run.bodies.drain(..count(known));
            run.first_seq += known;
            run.first_number += known;
        } else if run.first() < first && first <= run.last() {
            run.bodies.truncate(count(first.since(run.first())));
        }
        let size = bytes(&run);
        if run.last() + 1 == first {
            chat.runs.push_front(run);
        } else if run.first() == last + 1 && last > Seq::ZERO {
            chat.runs.push_back(run);
        } else if run.last() > last {
            let old: usize = chat.runs.drain(..).map(|run| bytes(&run)).sum();
            self.bytes -= old;
            chat.runs.push_back(run);
        } else {
            return;
        }
        self.bytes += size;
        if has_changes {
            let before: usize = chat.runs.iter().map(bytes).sum();
            // The deleted texts must be removed from the file, too.
            self.stale |= clear_deleted(chat);
            self.bytes = self.bytes + chat.runs.iter().map(bytes).sum::<usize>() - before;
        }
        while let Some(last) = chat.runs.back().map(Run::last)
            && let Some(oldest) = chat.runs.front()
            && last.since(oldest.last()) >= MESSAGES
        {
            self.bytes -= bytes(oldest);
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
            self.bytes -= chat.runs.drain(..half).map(|run| bytes(&run)).sum::<usize>();
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        let Some(journal) = &mut self.journal else { return Ok(()) };
        if !self.stale && journal.length() + (self.fresh.len() as u64) < FILE {
            if !self.fresh.is_empty() {
                journal.append(&self.fresh, false)?;
                self.fresh.clear();
            }
            return Ok(());
        }
        let Some((cluster, generation)) = self.of else { return Ok(()) };
        let mut out = Vec::new();
        journal::put(&mut out, |out| {
            out.put_u8(1);
            out.put_slice(&cluster.0);
            out.put_u64(generation);
            out.put_slice(self.found_by.as_bytes());
        });
        for chat in self.chats.values() {
            put(&mut out, &ServerMsg::Conversations(vec![chat.info.clone()]));
            for run in &chat.runs {
                put(&mut out, &ServerMsg::Push { runs: vec![run.clone()], index: 0 });
            }
        }
        journal.replace_loosely(&out)?;
        self.fresh.clear();
        self.stale = false;
        Ok(())
    }
}

/// Moves the user's read marker in a room whose counts go up to `last_seq`. The next login brings
/// the exact counts.
fn set_read(room: &mut RoomInfo, last_seq: u64, read: u64) {
    room.read = room.read.max(read);
    let left = last_seq.saturating_sub(room.read);
    room.unread = room.unread.min(left);
    room.mentions = room.mentions.min(u32::try_from(left).unwrap_or(u32::MAX));
}

/// Removes the texts of deleted messages and of their edits and reactions. Returns false if there
/// are none.
fn clear_deleted(chat: &mut RecentConversation) -> bool {
    // In rooms, the cluster has checked who deletes. In direct conversations, only the author may.
    let in_room = chat.info.room.is_some();
    let author = |sender: UserId| (!in_room).then_some(sender);
    let mut deleted = BTreeSet::new();
    for run in &chat.runs {
        let deletions = run.bodies.iter().filter(|body| body.kind == KIND_DELETION);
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

fn put(out: &mut Vec<u8>, message: &ServerMsg) {
    journal::put(out, |out| {
        out.put_u8(2);
        out.put_slice(&encode_server(message));
    });
}

fn bytes(run: &Run) -> usize {
    run.bodies.iter().map(|body| body.data.len() + size_of_val(body)).sum()
}
