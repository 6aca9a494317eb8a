//! A live connection: a task that reads and writes, a task for each lane that passes questions to
//! the handler, and the calls that wait for an answer.

use super::handler::{CallError, Handler};
use super::handshake::Halves;
use super::multiplexer::{FrameEffect, Multiplexer, ProtocolError, Question, cost};
use super::pulse::PeerHealth;
use bytes::Bytes;
use futures::FutureExt as _;
use futures::stream::{FuturesUnordered, StreamExt as _};
use parking_lot::{Mutex, MutexGuard};
use rustchat_chat::ids::NodeId;
use rustchat_chat::limits::{ENTRY_BYTES, FRAME_PEER, PEER_CALLS, PEER_CONTROL_HANDLERS};
use rustchat_net::connection::{ConnError, Reader, Writer};
use rustchat_wire::peer::{Lane, MessageKind, PeerFrame, PeerHello};
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Messages of the log lane that are handled at once. A distant leader sends many small ones, and
/// all that arrive during a sync should share the next.
pub(super) const LOG_HANDLERS: usize = 256;

/// Why a connection ended.
#[derive(Debug, thiserror::Error)]
pub(super) enum ConnectionEnd {
    #[error("this server closed it")]
    Here,
    #[error("no message arrived in time")]
    Silent,
    #[error("the other side closed it")]
    There,
    #[error(transparent)]
    Conn(#[from] ConnError),
    #[error(transparent)]
    Link(#[from] ProtocolError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
}

/// One lock for each lane of a server. They keep its messages in order when a new connection
/// replaces an old one whose last messages are still being handled.
pub(super) type LaneOrder = [Arc<tokio::sync::Mutex<()>>; Lane::COUNT];

/// A connection after the handshake.
pub(super) struct Connection {
    /// Node ID of the other server.
    pub node_id: NodeId,
    /// The other server's hello.
    pub hello: PeerHello,
    /// A later connection has a higher number.
    pub number: u64,
    state: Mutex<ConnectionState>,
    /// Notified when there may be something to write.
    write: Notify,
    /// Notified when a question has arrived, by lane.
    arrived: [Notify; Lane::COUNT],
    /// Free space in the queues for questions and for answers, by lane, in bytes of `cost`.
    questions: [Arc<Semaphore>; Lane::COUNT],
    answers: [Arc<Semaphore>; Lane::COUNT],
    closed: CancellationToken,
}

struct ConnectionState {
    multiplexer: Multiplexer<OwnedSemaphorePermit>,
    calls: BTreeMap<u64, oneshot::Sender<Bytes>>,
    last_call: u64,
    ended: bool,
}

/// A call whose question is queued or sent. Dropping it gives the call up.
pub(super) struct PendingCall {
    connection: Arc<Connection>,
    kind: MessageKind,
    call: u64,
    reply_rx: oneshot::Receiver<Bytes>,
}

impl PendingCall {
    pub(super) async fn answer(mut self) -> Result<Bytes, CallError> {
        (&mut self.reply_rx).await.map_err(|_| CallError::Lost)
    }
}

impl Drop for PendingCall {
    fn drop(&mut self) {
        let mut state = self.connection.lock();
        if state.calls.remove(&self.call).is_some() {
            state.multiplexer.forget(self.kind, self.call);
        }
    }
}

impl Connection {
    pub(super) fn new(
        node_id: NodeId,
        hello: PeerHello,
        number: u64,
        shutdown: &CancellationToken,
    ) -> Self {
        let windows = || Lane::ALL.map(|lane| Arc::new(Semaphore::new(lane.window())));
        Self {
            node_id,
            hello,
            number,
            state: Mutex::new(ConnectionState {
                multiplexer: Multiplexer::new(Instant::now()),
                calls: BTreeMap::new(),
                last_call: 0,
                ended: false,
            }),
            write: Notify::new(),
            arrived: [const { Notify::const_new() }; Lane::COUNT],
            questions: windows(),
            answers: windows(),
            closed: shutdown.child_token(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, ConnectionState> {
        self.state.lock()
    }

    /// Ends the connection: pending calls fail, and the tasks end.
    pub(super) fn close(&self) {
        let mut state = self.lock();
        state.ended = true;
        let calls = std::mem::take(&mut state.calls);
        drop(state);
        drop(calls);
        self.questions.iter().chain(&self.answers).for_each(|window| window.close());
        self.closed.cancel();
    }

    pub(super) fn health(&self) -> PeerHealth {
        self.lock().multiplexer.pulse.health()
    }

    /// Sends a ping ahead of its time.
    pub(super) fn ping(&self) {
        self.lock().multiplexer.pulse.hasten(Instant::now());
        self.write.notify_one();
    }

    /// Number of calls that wait for an answer.
    #[cfg(test)]
    pub(super) fn waiting(&self) -> usize {
        self.lock().calls.len()
    }

    /// Sends a question and waits for the answer, without a deadline of its own.
    pub(super) async fn call(
        self: &Arc<Self>,
        kind: MessageKind,
        payload: Bytes,
    ) -> Result<Bytes, CallError> {
        let window = Arc::clone(&self.questions[kind.lane() as usize]);
        let permit = window
            .acquire_many_owned(fitting(kind, &payload)?)
            .await
            .map_err(|_| CallError::NotConnected)?;
        self.ask(kind, payload, permit)?.answer().await
    }

    /// Queues a question at once, if there is space.
    pub(super) fn begin_call(
        self: &Arc<Self>,
        kind: MessageKind,
        payload: Bytes,
    ) -> Result<PendingCall, CallError> {
        let permit = self.try_reserve(kind, &payload)?;
        self.ask(kind, payload, permit)
    }

    fn try_reserve(
        &self,
        kind: MessageKind,
        payload: &Bytes,
    ) -> Result<OwnedSemaphorePermit, CallError> {
        let window = Arc::clone(&self.questions[kind.lane() as usize]);
        window.try_acquire_many_owned(fitting(kind, payload)?).map_err(|e| match e {
            tokio::sync::TryAcquireError::Closed => CallError::NotConnected,
            tokio::sync::TryAcquireError::NoPermits => CallError::Full,
        })
    }

    fn ask(
        self: &Arc<Self>,
        kind: MessageKind,
        payload: Bytes,
        permit: OwnedSemaphorePermit,
    ) -> Result<PendingCall, CallError> {
        let (reply_tx, reply_rx) = oneshot::channel();
        let call = {
            let mut state = self.lock();
            if state.ended {
                return Err(CallError::NotConnected);
            }
            if state.calls.len() >= PEER_CALLS {
                return Err(CallError::Full);
            }
            state.last_call += 1;
            let call = state.last_call;
            state.calls.insert(call, reply_tx);
            state.multiplexer.ask(kind, call, payload, permit);
            call
        };
        self.write.notify_one();
        Ok(PendingCall { connection: Arc::clone(self), kind, call, reply_rx })
    }

    pub(super) fn is_slow(&self) -> bool {
        self.lock().multiplexer.is_slow()
    }

    /// Sends a message that gets no answer.
    pub(super) fn send(&self, kind: MessageKind, payload: Bytes) -> Result<(), CallError> {
        let permit = self.try_reserve(kind, &payload)?;
        let mut state = self.lock();
        if state.ended {
            return Err(CallError::NotConnected);
        }
        state.multiplexer.ask(kind, 0, payload, permit);
        drop(state);
        self.write.notify_one();
        Ok(())
    }

    /// Reads, writes and serves until the connection ends, and returns why it did. Handlers that
    /// are running then finish, unless the server shuts down.
    pub(super) async fn run(self: &Arc<Self>, mut ends: Halves, serving: Serving) -> ConnectionEnd {
        ends.reader.set_limit(FRAME_PEER);
        for lane in Lane::ALL {
            let this = Arc::clone(self);
            let serving = serving.clone();
            let shutdown = serving.shutdown.clone();
            serving.tasks.clone().spawn(async move {
                shutdown.run_until_cancelled(this.serve(lane, serving)).await;
            });
        }
        let ended = tokio::select! {
            () = self.closed.cancelled() => ConnectionEnd::Here,
            ended = self.read(ends.reader, &*serving.handler) => ended,
            ended = self.write(ends.writer, &*serving.handler) => ConnectionEnd::Io(ended),
        };
        self.close();
        ended
    }

    async fn read(&self, mut frames: Reader, handler: &dyn Handler) -> ConnectionEnd {
        loop {
            let dead_at = self.lock().multiplexer.pulse.dead_at();
            match tokio::time::timeout_at(dead_at, frames.next()).await {
                Err(_) => return ConnectionEnd::Silent,
                Ok(Err(error)) => return error.into(),
                Ok(Ok(None)) => return ConnectionEnd::There,
                Ok(Ok(Some(payload))) => {
                    if let Err(ended) = self.on_frame(&payload, handler) {
                        return ended;
                    }
                }
            }
        }
    }

    fn on_frame(&self, payload: &[u8], handler: &dyn Handler) -> Result<(), ConnectionEnd> {
        let frame = PeerFrame::decode(payload).map_err(ConnError::Wire)?;
        let report = frame.report;
        let answers = frame.answer;
        if let Some(kind) = frame.kind
            && frame.more
            && !answers
        {
            handler.on_fragment(self.node_id, kind);
        }
        let now = Instant::now();
        let mut state = self.lock();
        let arrival = state.multiplexer.on_frame(frame, now)?;
        let writes = state.multiplexer.has_frame(now);
        let round_trip = if answers { state.multiplexer.pulse.round_trip() } else { None };
        let answered = match &arrival {
            FrameEffect::Answer(call, _) => state.calls.remove(call),
            _ => None,
        };
        drop(state);
        if writes {
            self.write.notify_one();
        }
        if let Some(report) = report {
            handler.on_report(self.node_id, report, round_trip);
        }
        match arrival {
            FrameEffect::Question(lane) => self.arrived[lane as usize].notify_one(),
            // If the caller has given up, the answer is dropped.
            FrameEffect::Answer(_, payload) => {
                drop(answered.map(|reply_tx| reply_tx.send(payload)))
            }
            FrameEffect::Nothing => {}
        }
        Ok(())
    }

    async fn write(&self, mut to: Writer, handler: &dyn Handler) -> std::io::Error {
        loop {
            let next_ping = self.fill(&mut to, handler);
            if to.pending() == 0 {
                tokio::select! {
                    () = self.write.notified() => {}
                    () = tokio::time::sleep_until(next_ping) => {}
                }
            } else if let Err(error) = to.flush_some().await {
                return error;
            }
        }
    }

    /// Buffers frames up to about one fragment, once the kernel has taken all earlier ones. More
    /// would only delay more urgent frames.
    fn fill(&self, to: &mut Writer, handler: &dyn Handler) -> Instant {
        let now = Instant::now();
        let mut state = self.lock();
        let most = if to.pending() == 0 { state.multiplexer.fragment() } else { 0 };
        while to.pending() < most {
            let Some(mut frame) = state.multiplexer.poll_frame(now) else { break };
            if frame.kind.is_none() && frame.call != 0 {
                frame.report = handler.report(self.node_id);
            }
            to.push(&frame.encode());
        }
        state.multiplexer.pulse.next_ping()
    }

    /// Passes the questions of a lane to the handler, starting them in order. Appends are handled
    /// concurrently, up to a number and a size, so that several share one sync.
    async fn serve(&self, lane: Lane, serving: Serving) {
        // The lane's lock is held until this task ends. Only a newer connection waits for it, and
        // that closes this one first.
        let turn = match lane {
            Lane::Control | Lane::Read | Lane::Bulk => None,
            Lane::Log | Lane::Forward | Lane::Snapshot => tokio::select! {
                turn = serving.lane_order[lane as usize].lock() => Some(turn),
                () = self.closed.cancelled() => return,
            },
        };
        let mut running = FuturesUnordered::new();
        let mut counts = BTreeMap::<MessageKind, usize>::new();
        let mut bytes = 0;
        while !self.closed.is_cancelled() {
            let free = |kind| match lane {
                Lane::Control | Lane::Read | Lane::Bulk => {
                    counts.get(&kind).is_none_or(|n| *n < PEER_CONTROL_HANDLERS)
                }
                Lane::Log => running.len() < LOG_HANDLERS && bytes < ENTRY_BYTES,
                Lane::Forward | Lane::Snapshot => running.is_empty(),
            };
            if let Some(question) = self.take(lane, free) {
                let length = question.payload.len();
                bytes += length;
                *counts.entry(question.kind).or_default() += 1;
                running.push(self.handle(question, &serving).map(move |kind| (kind, length)));
                continue;
            }
            tokio::select! {
                () = self.arrived[lane as usize].notified() => {}
                Some((kind, length)) = running.next() => {
                    bytes -= length;
                    *counts.entry(kind).or_default() -= 1;
                }
                () = self.closed.cancelled() => {}
            }
        }
        while running.next().await.is_some() {}
        drop(turn);
    }

    fn take(&self, lane: Lane, accepts: impl Fn(MessageKind) -> bool) -> Option<Question> {
        let mut state = self.lock();
        if state.ended {
            return None;
        }
        let question = state.multiplexer.take(lane, accepts)?;
        if state.multiplexer.has_frame(Instant::now()) {
            self.write.notify_one();
        }
        Some(question)
    }

    async fn handle(&self, question: Question, serving: &Serving) -> MessageKind {
        let Question { kind, call, payload, .. } = question;
        let answer = serving.handler.on_message(self.node_id, kind, payload).await;
        let Some(answer) = answer else { return kind };
        if call == 0 {
            return kind;
        }
        let Ok(cost) = fitting(kind, &answer) else {
            tracing::error!(?kind, bytes = answer.len(), "an answer is too long to be sent");
            return kind;
        };
        let window = Arc::clone(&self.answers[kind.lane() as usize]);
        // An error means that the connection is closed, and that nobody waits for the answer.
        if let Ok(permit) = window.acquire_many_owned(cost).await {
            self.lock().multiplexer.answer(kind, call, answer, permit);
            self.write.notify_one();
        }
        kind
    }
}

/// The parts that a connection needs to handle questions.
#[derive(Clone)]
pub(super) struct Serving {
    pub handler: Arc<dyn Handler>,
    pub lane_order: LaneOrder,
    pub tasks: TaskTracker,
    pub shutdown: CancellationToken,
}

/// The cost of a message, if it fits into its lane.
fn fitting(kind: MessageKind, payload: &Bytes) -> Result<u32, CallError> {
    let cost = cost(payload.len());
    if cost > kind.lane().window() {
        return Err(CallError::TooLong);
    }
    u32::try_from(cost).map_err(|_| CallError::TooLong)
}
