//! Starts a client: takes its device, decides where messages begin, and spawns its tasks.

use super::{Client, QuestionSender, lookup, uploads};
use crate::device::{Device, LastCluster};
use crate::driver::Driver;
use crate::event_queue::EventQueue;
use crate::files::{Spool, free_copies};
use crate::inbox::StartPositions;
use crate::log_entries::LogEntries;
use crate::presence::PresenceRequests;
use crate::recent::{RecentCache, remove_invitations};
use crate::send_queue::SendQueue;
use crate::server_finder::ServerFinder;
use crate::shared::ClientShared;
use crate::{ClientConfig, ClientError, ClientEvent, Finding, StartOptions};
use parking_lot::Mutex;
use rustchat_chat::limits;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, mpsc};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Interval for saving positions and recent conversations.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// Removed copies of files that may wait for their space to be freed.
const REMOVED_COPIES: usize = 16;

impl Client {
    /// Takes a device and starts to connect. Needs a tokio runtime.
    ///
    /// The program must receive the events: while the channel is full, the client reads nothing
    /// more from its server.
    ///
    /// # Errors
    /// The state directory cannot be used.
    pub fn start(config: ClientConfig) -> Result<(Self, mpsc::Receiver<ClientEvent>), ClientError> {
        Self::start_with(config, &StartOptions::new())
    }

    /// Like [`Client::start`], with options.
    ///
    /// # Errors
    /// The state directory cannot be used.
    pub fn start_with(
        config: ClientConfig,
        options: &StartOptions,
    ) -> Result<(Self, mpsc::Receiver<ClientEvent>), ClientError> {
        Self::start_converting(config, options, Some)
    }

    /// Like [`Client::start_with`], for a channel of another type. `convert` sees each event when
    /// it happens, whether or not the program reads. Events that it leaves out take no space.
    pub fn start_converting<E: Send + 'static>(
        config: ClientConfig,
        options: &StartOptions,
        convert: impl FnMut(ClientEvent) -> Option<E> + Send + 'static,
    ) -> Result<(Self, mpsc::Receiver<E>), ClientError> {
        let user = config.account.name.clone();
        let (mut device, outbox) = match &config.state_dir {
            Some(state) => {
                let finding = &config.finding;
                let cluster = finding.home.as_deref().or(finding.cluster.as_deref());
                Device::take_for(state, &user, cluster, options.reader.as_deref())?
            }
            None => Device::memory(config.device),
        };
        let finder = ServerFinder::new(&config, device.cluster)?;
        let (positions, recent) = start_positions(&config, &mut device, options)?;
        let is_persistent = device.is_persistent();
        let presence = PresenceRequests { settings: Some(options.presence), writing: None };
        let (removed_copies, copies) = mpsc::channel(REMOVED_COPIES);
        let shared = Arc::new(ClientShared {
            recent,
            log_entries: LogEntries::default(),
            details: Mutex::default(),
            wants_people: AtomicBool::new(false),
            has_paging: AtomicBool::new(false),
            has_threads: AtomicBool::new(false),
            spool: Arc::new(Spool::open(device.spool_directory(), outbox.uploads())),
            line: Default::default(),
            removed_copies,
            start_positions: Mutex::new(positions),
            queue: Mutex::new(SendQueue::new(outbox).confirm_after(options.confirm_after)),
            device: Mutex::new(device),
            marks: Mutex::default(),
            server: Mutex::default(),
            presence_requests: Mutex::new(presence),
            failure: Mutex::default(),
            wake: Notify::new(),
            moved: Notify::new(),
            file_written: Notify::new(),
            reconnect: AtomicBool::new(false),
            is_read_only: AtomicBool::new(false),
            cluster: Mutex::default(),
            marks_by_hand: AtomicBool::new(false),
            stop: CancellationToken::new(),
            ended: CancellationToken::new(),
        });
        let (events, receiver) = mpsc::channel(limits::CLIENT_EVENTS);
        let (asked, questions) = mpsc::channel(limits::CLIENT_REQUESTS);
        let tasks = TaskTracker::new();
        let end = Arc::new(shared.stop.clone().drop_guard());
        let mut cached = shared.recent.as_ref().map(RecentCache::events).unwrap_or_default();
        if options.is_newest_first {
            cached.extend(shared.recent.iter().flat_map(RecentCache::skip_events));
        }
        if !options.reads_invitations {
            remove_invitations(&mut cached);
        }
        let events = EventQueue::new(events, Box::new(convert), shared.recent.clone(), cached);
        let driver = Driver::new(config, options, shared.clone(), finder, events, questions);
        tasks.spawn(driver.run());
        let turns = Arc::new(Semaphore::new(limits::CLIENT_REQUESTS));
        let questions = QuestionSender { shared: shared.clone(), asked, turns };
        tasks.spawn(lookup::run(questions.clone()));
        tasks.spawn(uploads::run(questions.clone()));
        tasks.spawn(shared.ended.clone().run_until_cancelled_owned(free_copies(copies)));
        if is_persistent {
            tasks.spawn(save_periodically(shared.clone()));
        }
        tasks.close();
        Ok((Self { shared, questions, tasks, _end: end }, receiver))
    }
}

/// Returns where messages begin, and the cache of recent conversations.
fn start_positions(
    config: &ClientConfig,
    device: &mut Device,
    options: &StartOptions,
) -> Result<(Option<StartPositions>, Option<RecentCache>), ClientError> {
    if options.reader.is_some() {
        return Ok((Some(device.start_positions()), None));
    }
    match options.recent {
        None => Ok((None, None)),
        Some(false) => {
            let removed = device.remove_recent();
            removed.map_err(|why| ClientError::State(why.to_string()))?;
            Ok((None, None))
        }
        Some(true) => {
            let recent = device.open_recent(found_by(config, device));
            let at = recent.as_ref().map(RecentCache::positions);
            Ok((at.map(|at| StartPositions { at, complete: false }), recent))
        }
    }
}

/// Describes how the cluster is searched for. `None` if that leads to the device's own cluster.
fn found_by(config: &ClientConfig, device: &Device) -> Option<String> {
    let Finding { servers, cluster, .. } = &config.finding;
    let state = config.state_dir.as_deref();
    let last =
        state.and_then(|dir| LastCluster::load(dir, &config.account.name)).unwrap_or_default();
    let own = device.cluster.is_some_and(|id| id.to_string() == last.cluster);
    let same = own && servers.iter().all(|server| last.servers.contains(server));
    let servers = if same { String::new() } else { servers.join(" ") };
    let named = cluster.as_ref().filter(|name| !own || **name != last.name);
    if same && named.is_none() {
        return None;
    }
    Some([servers, named.cloned().unwrap_or_default()].join(" ").trim().to_owned())
}

/// Saves positions and recent conversations at regular intervals, for the next process.
async fn save_periodically(shared: Arc<ClientShared>) {
    loop {
        tokio::select! {
            () = shared.ended.cancelled() => return,
            () = tokio::time::sleep(SAVE_INTERVAL) => {}
        }
        let shared = shared.clone();
        drop(rustchat_os::threads::spawn_blocking(move || shared.device().save_changes()).await);
    }
}
