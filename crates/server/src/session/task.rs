//! Drives one session: its socket, mailbox, queries and timers. The decisions are made in
//! [`super`].

mod change_records;
mod driver;

pub(crate) use driver::Driver;

use super::services::SessionServices;
use super::{Entrance, Output, PeerKind, Session};
use crate::disk_full::{DiskFullNotices, has_deletion};
use crate::history::History;
use crate::hub::{SessionEvent, SessionEvents};
use crate::listener::{Connection, Permits, close};
use crate::login_limits::{Eviction, LoginPermit};
use crate::placement::Dismissal;
use crate::presence::Recipients;
use crate::search::{SearchOrder, Searches};
use crate::shares::Share;
use bytes::Bytes;
use futures::FutureExt;
use futures::stream::StreamExt;
use rustchat_chat::limits;
use rustchat_net::connection::{Arrival, ConnError, FrameReader, FrameWriter};
use rustchat_store::disk::DiskSpace;
use rustchat_wire::client;
use rustchat_wire::message::{Challenge, Reply, Request};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};

/// Frames or deliveries that are handled in a row before the socket is written again.
const BATCH: usize = 16;
/// See [`SessionTask::takes_events`]. Leaves room for a page in addition to a full buffer.
const EVENT_OUT_BYTES: usize = 2 * limits::SESSION_OUT_BYTES + limits::PAGE_BYTES;
/// Time for a disconnected client to read its last message.
pub(crate) const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
/// Retry delay for a client that sends while the server holds too many messages, in milliseconds.
const BUSY_RETRY_AFTER_MS: u32 = 500;

/// A client's pings wait behind its long frame. So it gets a pong unasked, this long after bytes
/// that have not completed the frame.
const PONG_DELAY: Duration = Duration::from_millis(500);

/// The services that the sessions of rustchat's own clients share.
pub(crate) struct ChatSessions {
    pub sessions: Arc<SessionServices>,
    pub history: History,
    pub searches: Arc<Searches>,
    /// Devices that were told that the disks are full.
    pub disk_full: DiskFullNotices,
    /// Bytes of all sessions' messages that wait to be committed.
    pub pending_bytes: AtomicUsize,
}

pub(crate) struct SessionTask<R, W> {
    chat: Arc<ChatSessions>,
    driver: Driver,
    session: Session,
    reader: FrameReader<R>,
    writer: FrameWriter<W>,
    /// The search that runs: its request number and the encoded messages that it returns.
    search: Option<(u32, mpsc::Receiver<Bytes>)>,
    closing: bool,
    pending_bytes: usize,
    /// Set if the connection is not for chat: its purpose, and the challenge it must sign.
    handed_off: Option<(PeerKind, Challenge)>,
    heard: Instant,
    /// See [`PONG_DELAY`].
    pong_at: Option<Instant>,
    written_at: Instant,
    /// Since when the output buffer has been full. Nothing is read from the client then.
    unread: Option<Instant>,
}

/// A connection that is not for chat.
pub(crate) struct HandedOff<R, W> {
    pub to: PeerKind,
    pub challenge: Challenge,
    pub connection: Connection<R, W>,
    pub permits: Permits,
}

impl<R: AsyncRead + Unpin, W: AsyncWrite + Unpin> SessionTask<R, W> {
    /// Boxed, because an async fn that takes `self` by value stores it twice.
    pub(crate) fn new(
        chat: Arc<ChatSessions>,
        Connection { mut reader, writer }: Connection<R, W>,
        peer: SocketAddr,
        permits: Permits,
        entrance: Entrance,
    ) -> Box<Self> {
        reader.require_minimum_rate();
        let now = Instant::now();
        let session = chat.sessions.new_session(now);
        let via = if entrance == Entrance::Web { "web" } else { "chat" };
        Box::new(Self {
            session: session.through(entrance),
            search: None,
            closing: false,
            pending_bytes: 0,
            handed_off: None,
            heard: now,
            pong_at: None,
            written_at: now,
            unread: None,
            driver: Driver::new(Arc::clone(&chat.sessions), peer, via, permits),
            chat,
            reader,
            writer,
        })
    }

    /// Runs the session. Returns the connection if it is not for chat.
    pub(crate) async fn run(mut self: Box<Self>) -> Result<Option<HandedOff<R, W>>, ConnError> {
        let ended = self.run_until_closed().await;
        self.chat.pending_bytes.fetch_sub(self.pending_bytes, Ordering::Relaxed);
        if ended.is_ok()
            && let Some((to, challenge)) = self.handed_off
        {
            self.writer.flush_all().await?;
            let Self { reader, writer, driver: Driver { permits, .. }, .. } = *self;
            return Ok(Some(HandedOff {
                to,
                challenge,
                connection: Connection { reader, writer },
                permits,
            }));
        }
        drop(self.driver.permits.before_login.take());
        if ended.is_ok() && self.closing {
            drop(timeout(CLOSE_TIMEOUT, close(&mut self.reader, &mut self.writer)).await);
        }
        ended.map(|()| None)
    }

    async fn run_until_closed(&mut self) -> Result<(), ConnError> {
        let mut cluster = self.chat.sessions.cluster_state.clone();
        let mut dismissal = self.chat.sessions.dismissal.clone();
        let stop = self.chat.sessions.server.stop.clone();
        // A drain sends away all clients that are logged in or about to be. Clients that connect to
        // a server after it was drained found no other one, and stay until the next drain.
        let mut leaves = dismissal.borrow_and_update().filter(|why| *why != Dismissal::Drained);
        while !self.closing {
            let has_capacity = self.writer.pending() < limits::SESSION_OUT_BYTES;
            let tick = self.next_tick(has_capacity);
            let takes_events = self.takes_events();
            self.track_reading(has_capacity);
            tokio::select! {
                () = stop.cancelled() => self.session.on_shutdown(),
                out = evicted(self.driver.permits.before_login.as_ref()) => return self.evict(out),
                arrival = self.reader.next_arrival(), if has_capacity => match arrival? {
                    Arrival::Frame(frame) => {
                        self.handle_batch(frame, |task| task.reader.buffered(), Self::on_frame)?;
                    }
                    Arrival::Partial => self.on_partial_frame(),
                    Arrival::End => return Ok(()),
                },
                Some(answer) = self.driver.queries.next(), if has_capacity && !self.driver.queries.is_empty() => {
                    self.session.on_answer(answer, Instant::now());
                }
                found = next_found(&mut self.search), if has_capacity => match found {
                    Some(frame) => self.push_encoded(frame),
                    None => self.search = None,
                },
                delivery = self.driver.mailbox.next(takes_events) => if let Some(delivery) = delivery {
                    let next = |task: &mut Self| Ok(task.driver.mailbox.try_next());
                    self.handle_batch(delivery, next, |task, it| Ok(task.on_delivery(it)))?;
                },
                written = self.writer.flush_some(), if self.writer.pending() > 0 => {
                    written?;
                    self.written_at = Instant::now();
                }
                Ok(()) = cluster.changed() => {
                    let state = *cluster.borrow_and_update();
                    self.session.on_cluster(state, Instant::now());
                }
                Ok(()) = dismissal.changed() => leaves = *dismissal.borrow_and_update(),
                () = sleep_until(tick) => self.on_tick(has_capacity)?,
            }
            self.check_flags();
            self.act();
            if let Some(why) = leaves.take_if(|why| self.session.must_leave(*why)) {
                self.session.dismiss(why);
            }
            self.advance();
            self.count_pending_bytes();
        }
        Ok(())
    }

    /// An interactive client's events are also handled while the output buffer is full. Its messages
    /// then become a backlog that can be skipped, instead of a queue in front of the newest ones.
    fn takes_events(&self) -> bool {
        let is_newest_first = self.session.is_newest_first();
        let limit = if is_newest_first { EVENT_OUT_BYTES } else { limits::SESSION_OUT_BYTES };
        self.writer.pending() < limit
    }

    /// Tells the client why it is disconnected. An evicted client is not waited for, since its slot
    /// is already in use.
    fn evict(&mut self, out: Eviction) -> Result<(), ConnError> {
        self.push(&out.message());
        self.closing = true;
        if out == Eviction::Displaced {
            drop(self.writer.finish().now_or_never());
            return Err(io::Error::other("closed to make room for another client").into());
        }
        Ok(())
    }

    /// Tracks pauses in reading. A partial frame cannot be completed during one, so its deadline is
    /// extended.
    fn track_reading(&mut self, has_capacity: bool) {
        if !has_capacity {
            self.unread.get_or_insert_with(Instant::now);
        } else if let Some(since) = self.unread.take() {
            self.reader.extend_deadline(since.elapsed());
        }
    }

    /// When to disconnect a client that has stopped reading, or reads too slowly.
    fn stuck_at(&self) -> Instant {
        let nothing = self.written_at + limits::CLIENT_WRITE_TIMEOUT;
        self.unread.map_or(nothing, |since| nothing.min(since + limits::CLIENT_SLOW))
    }

    fn next_tick(&self, has_capacity: bool) -> Instant {
        let time_limit =
            if has_capacity { self.heard + limits::CLIENT_SILENCE } else { self.stuck_at() };
        self.session.next_tick().into_iter().chain(self.pong_at).fold(time_limit, Instant::min)
    }

    fn on_tick(&mut self, has_capacity: bool) -> Result<(), ConnError> {
        let now = Instant::now();
        let silent = has_capacity && now >= self.heard + limits::CLIENT_SILENCE;
        let stuck = !has_capacity && now >= self.stuck_at();
        if silent || stuck {
            return Err(io::Error::from(io::ErrorKind::TimedOut).into());
        }
        if self.pong_at.take_if(|at| now >= *at).is_some() {
            self.push(&Reply::Pong(0));
        }
        self.session.on_tick(now);
        Ok(())
    }

    fn on_partial_frame(&mut self) {
        if self.driver.device.is_some() {
            self.heard = Instant::now();
            self.pong_at.get_or_insert(self.heard + PONG_DELAY);
        }
    }

    fn check_flags(&mut self) {
        if let Some(why) = self.driver.mailbox.ending() {
            self.session.on_ending(why);
        }
        let has_capacity = self.writer.pending() < limits::SESSION_OUT_BYTES;
        if has_capacity && self.driver.mailbox.take_behind() {
            self.session.on_behind(Instant::now());
        }
        if has_capacity && let Some(updates) = self.driver.mailbox.take_presence() {
            self.session.on_presence(updates, Instant::now());
        }
    }

    /// Handles `first` and the items queued behind it, up to [`BATCH`] in all. Stops early when
    /// `handle` returns false or the output buffer is full. Every item that `next` takes from its
    /// queue is handled.
    fn handle_batch<T>(
        &mut self,
        first: T,
        next: impl Fn(&mut Self) -> Result<Option<T>, ConnError>,
        handle: impl Fn(&mut Self, T) -> Result<bool, ConnError>,
    ) -> Result<(), ConnError> {
        let mut item = first;
        for handled in 1.. {
            let is_open = handle(self, item)?;
            if !is_open || handled == BATCH || self.writer.pending() >= limits::SESSION_OUT_BYTES {
                break;
            }
            let Some(queued) = next(self)? else { break };
            item = queued;
        }
        Ok(())
    }

    /// Returns whether the session can take another delivery.
    fn on_delivery(&mut self, mut delivery: SessionEvents) -> bool {
        if self.driver.mailbox.ending().is_some() {
            // Events after the end of this session are not for it.
            self.check_flags();
            return false;
        }
        if self.writer.pending() >= limits::SESSION_OUT_BYTES {
            for event in &mut delivery.events {
                if let SessionEvent::Posted(posted) = event {
                    posted.push = None;
                }
            }
        }
        self.session.on_events(delivery, Instant::now());
        self.act();
        true
    }

    /// Returns whether the session can take another frame.
    fn on_frame(&mut self, frame: Bytes) -> Result<bool, ConnError> {
        self.heard = Instant::now();
        self.pong_at = None;
        self.on_message(client::decode_request(frame)?);
        self.act();
        self.count_pending_bytes();
        Ok(!self.closing)
    }

    /// Passes a message to the session, and tells the client if it does not fit.
    fn on_message(&mut self, message: Request) {
        let Request::Send { runs, .. } = &message else {
            return self.session.on_frame(message, self.heard);
        };
        let is_disk_full = self.chat.sessions.server.node.disk_space() != DiskSpace::Enough;
        if is_disk_full && runs.iter().any(|run| has_deletion(&run.bodies)) {
            return self.session.on_frame(message, self.heard);
        }
        let is_memory_full = self.is_memory_full();
        if is_disk_full
            && !runs.is_empty()
            && let Some(device) = self.driver.device
        {
            let answer = self.chat.disk_full.answer(device, self.heard);
            self.closing |= matches!(answer, Reply::GoAway { .. });
            self.push(&answer);
        } else if is_memory_full {
            self.push(&Reply::Busy { retry_after_ms: BUSY_RETRY_AFTER_MS });
        }
        // The session keeps what waits for the disks, since a deletion may follow.
        if !is_memory_full && !self.closing {
            self.session.on_frame(message, self.heard);
        }
    }

    fn is_memory_full(&self) -> bool {
        // A user can have more than their share only if all users together have.
        let all = self.chat.pending_bytes.load(Ordering::Relaxed);
        let is_over = |own: &Share| own.of_user() > limits::USER_PENDING_BYTES;
        all > limits::PENDING_BYTES
            || (all > limits::USER_PENDING_BYTES
                && self.driver.pending_bytes.as_ref().is_some_and(is_over))
    }

    fn count_pending_bytes(&mut self) {
        let pending_bytes = self.session.pending_bytes();
        if pending_bytes != self.pending_bytes
            && let Some(own) = &mut self.driver.pending_bytes
        {
            own.set(pending_bytes);
        }
        let all = &self.chat.pending_bytes;
        if pending_bytes > self.pending_bytes {
            all.fetch_add(pending_bytes - self.pending_bytes, Ordering::Relaxed);
        } else {
            all.fetch_sub(self.pending_bytes - pending_bytes, Ordering::Relaxed);
        }
        self.pending_bytes = pending_bytes;
    }

    /// Lets the session continue while the output buffer is not full.
    fn advance(&mut self) {
        while !self.closing
            && self.writer.pending() < limits::SESSION_OUT_BYTES
            && self.session.advance(Instant::now())
        {
            self.act();
        }
        self.act();
    }

    fn push(&mut self, message: &Reply) {
        let payload = client::encode_reply(message);
        if let Reply::Presence(_) = message {
            self.chat.sessions.presence.add_sent(Recipients::Clients, payload.len());
        }
        self.push_encoded(payload);
    }

    fn push_encoded(&mut self, payload: Bytes) {
        if self.writer.pending() == 0 {
            // The buffer was empty: the time without progress starts now.
            self.written_at = Instant::now();
        }
        self.writer.push_shared(payload);
    }

    /// Executes the session's outputs.
    fn act(&mut self) {
        for output in self.driver.execute(&mut self.session) {
            match output {
                Output::Send(message) => self.push(&message),
                Output::Encoded(payload) => self.push_encoded(payload),
                Output::FinishLogin { .. } => self.reader.set_limit(limits::FRAME_CLIENT),
                Output::Search(order) => self.start_search(order),
                Output::StopSearch(request) => {
                    drop(self.search.take_if(|(running, _)| *running == request));
                }
                Output::HandOff { to, challenge } => {
                    self.handed_off = Some((to, challenge));
                    self.closing = true;
                }
                Output::Close => self.closing = true,
                // The driver has executed the others.
                _ => {}
            }
        }
    }

    fn start_search(&mut self, order: SearchOrder) {
        let request = order.request;
        let history = self.chat.history.clone();
        let state = self.chat.sessions.server.state.clone();
        self.search = Some((request, self.chat.searches.start(history, state, order)));
    }
}

/// The next message of a search; `None` at its end.
async fn next_found(search: &mut Option<(u32, mpsc::Receiver<Bytes>)>) -> Option<Bytes> {
    match search {
        Some((_, found)) => found.recv().await,
        None => std::future::pending().await,
    }
}

/// Resolves when a client that has not logged in must be disconnected.
pub(crate) async fn evicted(permit: Option<&LoginPermit>) -> Eviction {
    match permit {
        Some(permit) => permit.evicted().await,
        None => std::future::pending().await,
    }
}
