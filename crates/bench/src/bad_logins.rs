//! Sends logins with wrong passwords during a measurement. They use many names and, if the servers
//! are on this machine, many addresses.

use crate::Plan;
use rustchat_chat::ids::DeviceId;
use rustchat_chat::limits;
use rustchat_net::connection::frames;
use rustchat_net::security::Security;
use rustchat_net::tls::{self, Stream};
use rustchat_os::priority::lower_priority;
use rustchat_wire as wire;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::message::{ClientFeatures, Credentials, Hello, Purpose, Reply, Request, Status};
use serde::Serialize;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::net::{TcpSocket, lookup_host};
use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Maximum number of concurrent attempts. Beyond this limit the next attempt is skipped and counts
/// as lost.
const AT_ONCE: usize = 1024;
/// Time limit for an attempt.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Numbers of addresses and names that the attempts use.
const ADDRESSES: u64 = 100;
const NAMES: u64 = 1000;

/// Logins with a wrong password, by result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct BadLogins {
    /// Attempts planned per second.
    pub per_second: u32,
    /// The server checked the password and refused it.
    pub refused: u64,
    /// The server was busy, and told the client to retry later.
    pub busy: u64,
    /// Everything else: no connection, no answer, or a skipped attempt.
    pub lost: u64,
}

#[derive(Default)]
struct Counts {
    refused: AtomicU64,
    busy: AtomicU64,
    lost: AtomicU64,
}

/// A running series of bad logins.
pub(super) struct BadLoginLoad {
    per_second: u32,
    counts: Arc<Counts>,
    /// A low-priority thread, so that the attempts themselves take no processor time from the
    /// servers and the measured clients.
    thread: Option<JoinHandle<()>>,
    stop: CancellationToken,
}

impl BadLoginLoad {
    /// Starts the attempts, on the servers that `servers` lists. Does nothing if the plan has none.
    pub(super) fn start(plan: &Plan, servers: &[Status]) -> io::Result<Self> {
        let counts = Arc::<Counts>::default();
        let stop = CancellationToken::new();
        let addresses = servers.first().map_or(&[][..], |status| &status.servers);
        let to: Vec<String> = addresses.iter().map(|server| server.for_clients()).collect();
        let per_second = plan.bad_logins;
        let mut flood = Self { per_second, counts, thread: None, stop };
        if per_second > 0 && !to.is_empty() {
            let counts = Arc::clone(&flood.counts);
            let stop = flood.stop.clone();
            let pause = Duration::from_secs(1) / per_second;
            let many = plan.own_servers;
            let security = plan.finding.security;
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let thread = std::thread::Builder::new().name("flood".to_owned());
            flood.thread = Some(thread.spawn(move || {
                lower_priority();
                runtime.block_on(async {
                    let tasks = TaskTracker::new();

                    let guesses = keep_guessing(to, many, security, pause, counts, &tasks, &stop);
                    stop.run_until_cancelled(guesses).await;
                    tasks.close();
                    tasks.wait().await;
                });
            })?);
        }
        Ok(flood)
    }

    /// Stops the attempts. Returns the results of those that were answered.
    pub(super) async fn end(self) -> BadLogins {
        self.stop.cancel();
        if let Some(thread) = self.thread {
            // A thread that panicked has reported it.
            drop(tokio::task::spawn_blocking(move || thread.join()).await);
        }
        let count = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        let Counts { refused, busy, lost } = &*self.counts;
        BadLogins {
            per_second: self.per_second,
            refused: count(refused),
            busy: count(busy),
            lost: count(lost),
        }
    }
}

async fn keep_guessing(
    to: Vec<String>,
    many: bool,
    security: Security,
    pause: Duration,
    counts: Arc<Counts>,
    tasks: &TaskTracker,
    stop: &CancellationToken,
) {
    let mut due = interval(pause);
    due.set_missed_tick_behavior(MissedTickBehavior::Burst);
    for (n, server) in (0..).zip(to.iter().cycle()) {
        due.tick().await;
        if tasks.len() > AT_ONCE {
            counts.lost.fetch_add(1, Ordering::Relaxed);
            continue;
        }
        let from =
            many.then(|| Ipv4Addr::new(127, 0, 0, 2 + u8::try_from(n % ADDRESSES).unwrap_or(0)));
        let server = server.clone();
        let counts = Arc::clone(&counts);
        let stop = stop.clone();
        tasks.spawn(async move {
            let tried = timeout(TIMEOUT, guess(&server, from, n, security));
            let counter = match stop.run_until_cancelled(tried).await {
                None => return,
                Some(Ok(Ok(Reply::SessionRefused { .. }))) => &counts.refused,
                Some(Ok(Ok(Reply::Busy { .. }))) => &counts.busy,
                Some(_) => &counts.lost,
            };
            counter.fetch_add(1, Ordering::Relaxed);
        });
    }
}

/// Makes one attempt and returns the server's answer.
async fn guess(
    server: &str,
    from: Option<Ipv4Addr>,
    n: u64,
    security: Security,
) -> anyhow::Result<Reply> {
    let to = lookup_host(server).await?.next().ok_or(io::ErrorKind::NotFound);
    let to = to.map_err(io::Error::from)?;
    let socket = if to.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    if to.is_ipv4()
        && let Some(from) = from
    {
        socket.bind(SocketAddr::new(IpAddr::V4(from), 0))?;
    }
    let stream = socket.connect(to).await?;
    let stream = match security.plain {
        true => Stream::from(stream),
        false => tls::connect(stream, security.expected).await?,
    };
    let (mut reader, mut writer) = frames(stream, limits::FRAME_SERVER)?;
    writer.push(&encode_request(&Request::Hello(Hello {
        min: wire::VERSION,
        max: wire::VERSION,
        features: ClientFeatures::empty(),
        purpose: Purpose::Chat,
        device: Some(DeviceId(rand::random())),
        placed: true,
        cluster: None,
        events_after: None,
    })));
    let mut login = Some(Request::Login(Credentials {
        name: format!("guess{}", n % NAMES),
        password: "a wrong password".to_owned(),
        ..Credentials::default()
    }));
    writer.flush_all().await?;
    loop {
        let payload = reader.next().await?.ok_or(io::ErrorKind::UnexpectedEof);
        match decode_reply(payload.map_err(io::Error::from)?)? {
            Reply::Welcome(_) => {
                if let Some(login) = login.take() {
                    writer.push(&encode_request(&login));
                    writer.flush_all().await?;
                }
            }
            Reply::Cluster(_) => {}
            answer => return Ok(answer),
        }
    }
}
