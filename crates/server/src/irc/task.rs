//! Drives one IRC connection: its socket, queries and timers.

use super::bridge::Bridge;
use super::positions::{Positions, ReplayPosition};
use super::{history, socket};
use crate::history::History;
use crate::listener::Permits;
use crate::login_limits::Eviction;
use crate::placement::Dismissal;
use crate::session::Output;
use crate::session::services::SessionServices;
use crate::session::task::{CLOSE_TIMEOUT, Driver, evicted};
use futures::StreamExt;
use futures::future::{BoxFuture, OptionFuture};
use rustchat_chat::limits;
use rustchat_irc::query::QueryResult;
use rustchat_irc::{Action, Translator};
use rustchat_net::tls::{ReadHalf, Stream, WriteHalf};
use rustchat_os::clock;
use rustchat_store::StoreError;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep_until, timeout};

/// Pieces of work that are done in a row before other connections get their turn.
const BATCH: usize = 256;

/// The services that the IRC connections of a server share.
pub(super) struct IrcGateway {
    pub name: Arc<str>,
    pub sessions: Arc<SessionServices>,
    pub history: History,
    pub positions: Positions,
}

struct IrcTask {
    gateway: Arc<IrcGateway>,
    bridge: Bridge,
    driver: Driver,
    reader: ReadHalf,
    writer: WriteHalf,
    /// The translator's query.
    reading: Option<BoxFuture<'static, Result<QueryResult, StoreError>>>,
    /// The epoch of the login.
    epoch: u64,
    /// The TLS layer may have buffered bytes that need a flush.
    unflushed: bool,
    /// When the client last accepted bytes, and when the output was last empty.
    written_at: Instant,
    drained: Instant,
}

pub(super) async fn serve(
    gateway: Arc<IrcGateway>,
    stream: Stream,
    peer: SocketAddr,
    permits: Permits,
) -> io::Result<()> {
    let mut task = IrcTask::new(gateway, stream, peer, permits)?;
    let ended = task.run().await;
    drop(task.driver.permits.before_login.take());
    if let Some(device) = task.driver.device {
        task.gateway.positions.on_disconnected(&task.gateway.sessions.server, device, task.epoch);
    }
    ended?;
    let close = socket::close(&mut task.reader, &mut task.writer, task.bridge.translator.output());
    timeout(CLOSE_TIMEOUT, close).await?
}

impl IrcTask {
    fn new(
        gateway: Arc<IrcGateway>,
        stream: Stream,
        peer: SocketAddr,
        permits: Permits,
    ) -> io::Result<Box<Self>> {
        stream.socket().set_nodelay(true)?;
        let (reader, writer) = stream.split();
        let now = Instant::now();
        let translator = Translator::new(Arc::clone(&gateway.name), rand::random(), now.into_std());
        Ok(Box::new(Self {
            bridge: Bridge::new(
                translator,
                gateway.sessions.new_session(now),
                gateway.sessions.current_context(),
            ),
            driver: Driver::new(Arc::clone(&gateway.sessions), peer, "irc", permits),
            gateway,
            reader,
            writer,
            reading: None,
            epoch: 0,
            unflushed: false,
            written_at: now,
            drained: now,
        }))
    }

    /// Runs until the last line is in the output.
    async fn run(&mut self) -> io::Result<()> {
        let mut cluster = self.gateway.sessions.cluster_state.clone();
        let mut dismissal = self.gateway.sessions.dismissal.clone();
        let stop = self.gateway.sessions.server.stop.clone();
        // A drained server still serves clients that come back to it. A slow one could not.
        if dismissal.borrow_and_update().is_some_and(Dismissal::is_unhealthy) {
            dismissal.mark_changed();
        }
        loop {
            let has_more = self.advance();
            if self.bridge.translator.is_closed() {
                return Ok(());
            }
            if has_more {
                yield_now().await;
            }
            let tick = self.next_tick()?;
            let translator = &self.bridge.translator;
            let writes = self.unflushed || !translator.output().is_empty();
            tokio::select! {
                () = stop.cancelled() => self.bridge.session.on_shutdown(),
                why = evicted(self.driver.permits.before_login.as_ref()) => match why {
                    Eviction::TooSlow => self.bridge.translator.on_message(why.message()),
                    // An evicted client is not waited for, since its slot is already in use.
                    Eviction::Displaced => return Err(io::ErrorKind::ConnectionAborted.into()),
                },
                // After an error, the lines that have arrived are still executed.
                read = socket::read(&mut self.reader), if translator.wants_input() => {
                    self.bridge.translator.on_bytes(&read.unwrap_or_default());
                }
                written = socket::write(&mut self.writer, translator.output()), if writes => {
                    self.on_written(written.ok());
                }
                Some(answer) = self.driver.queries.next(), if translator.has_capacity() => {
                    self.bridge.on_answer(answer, Instant::now());
                }
                Some(answer) = OptionFuture::from(self.reading.as_mut()) => self.on_answer(answer),
                _ = self.driver.mailbox.next(false) => {}
                Ok(()) = cluster.changed() => {
                    let state = *cluster.borrow_and_update();
                    self.bridge.session.on_cluster(state, Instant::now());
                }
                Ok(()) = dismissal.changed() => if let Some(why) = *dismissal.borrow_and_update() {
                    self.bridge.session.dismiss(why);
                },
                () = sleep_until(tick) => {}
                () = std::future::ready(()), if has_more => {}
            }
        }
    }

    /// The next deadline. Fails if the client has stopped reading, or reads too slowly.
    fn next_tick(&self) -> io::Result<Instant> {
        let stuck = (self.written_at + limits::CLIENT_WRITE_TIMEOUT)
            .min(self.drained + limits::CLIENT_SLOW);
        if Instant::now() >= stuck {
            return Err(io::ErrorKind::TimedOut.into());
        }
        let ticks = [
            self.bridge.translator.next_tick().map(Instant::from_std),
            self.bridge.session.next_tick(),
        ];
        Ok(ticks.into_iter().flatten().fold(stuck, Instant::min))
    }

    /// Output that cannot be written is dropped. The connection ends with its input.
    fn on_written(&mut self, count: Option<usize>) {
        let translator = &mut self.bridge.translator;
        translator.on_written(count.unwrap_or(translator.output().len()));
        self.unflushed = count.is_some_and(|count| count > 0);
        self.written_at = Instant::now();
    }

    fn on_answer(&mut self, answer: Result<QueryResult, StoreError>) {
        self.reading = None;
        match answer {
            Ok(answer) => self.bridge.translator.on_answer(answer),
            Err(error) => {
                tracing::error!(%error, "the store could not be read for an IRC client");
                self.bridge.translator.close("this server cannot read its store now");
            }
        }
    }

    /// Returns whether there is more to do at once.
    fn advance(&mut self) -> bool {
        let now = Instant::now();
        let now_ms = clock::now_ms();
        if self.bridge.translator.output().is_empty() {
            self.written_at = now;
            self.drained = now;
        }
        self.act(now);
        (0..BATCH).all(|_| {
            let advanced = self.bridge.advance(&mut self.driver.mailbox, now, now_ms);
            self.act(now) || advanced
        })
    }

    /// Executes actions and outputs. Returns whether the translator got something.
    fn act(&mut self, now: Instant) -> bool {
        for action in self.bridge.translator.actions() {
            match self.bridge.on_action(action, now) {
                Some(Action::NewSession) => {
                    self.bridge.session = self.gateway.sessions.new_session(now);
                    self.driver.mailbox = self.gateway.sessions.hub.attach();
                }
                Some(Action::Read(user, query)) => {
                    let all = self.gateway.history.clone();
                    let state = self.gateway.sessions.server.state.clone();
                    let answer = async move { history::answer(&all, &state, user, query).await };
                    self.reading = Some(Box::pin(answer));
                }
                Some(Action::Replayed(device, index, gaps)) => {
                    let server = &self.gateway.sessions.server;
                    self.gateway.positions.set_replayed(
                        server,
                        device,
                        ReplayPosition { index, gaps },
                    );
                }
                Some(Action::ReadTime(user, conversation, at_ms)) => {
                    self.gateway.positions.set_read_time(
                        &self.gateway.sessions.server,
                        user,
                        conversation,
                        at_ms,
                    );
                }
                Some(Action::Send(_)) | None => {}
            }
        }
        let outputs = self.driver.execute(&mut self.bridge.session);
        let has_outputs = !outputs.is_empty();
        for output in outputs {
            match output {
                Output::FinishLogin { epoch, .. } => self.epoch = epoch,
                other => self.bridge.on_output(other),
            }
        }
        has_outputs
    }
}
