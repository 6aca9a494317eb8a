//! Answers clients while an unavailable database, a full disk or a poison entry leaves the server
//! without a node. It reports the server's status, its events and the last known leader, and sends
//! all other clients to another server.

use super::listener::{ClientListener, close};
use super::login_limits::PendingLogins;
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::limits;
use rustchat_chat::refusal::Refusal;
use rustchat_net::connection::{ConnError, frames};
use rustchat_net::socket::TcpStream;
use rustchat_os::clock::now_ms;
use rustchat_report::reason::Reason;
use rustchat_wire as wire;
use rustchat_wire::client::{decode_request, encode_reply};
use rustchat_wire::code::Role;
use rustchat_wire::message::{Hello, Purpose, Reply, Request, Status, Where};
use rustchat_wire::status::Event;
use std::sync::Arc;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Clients go to another server at once, and retry this one after this time, in milliseconds.
const RETRY_AFTER_MS: u32 = 300;

/// Returns a page of the ended node's events after an ID.
pub(crate) type EventPages = Arc<dyn Fn(u64) -> Vec<Event> + Send + Sync>;

/// The status and the events of a server without a node. Cheap to clone.
#[derive(Clone)]
pub struct LastKnown {
    pub status: watch::Receiver<Status>,
    pub events: EventPages,
}

impl LastKnown {
    /// The status, with a page of the events after an ID if one is given.
    pub(crate) fn status(&self, events_after: Option<u64>) -> Status {
        let mut status = self.status.borrow().clone();
        status.now_ms = now_ms();
        if let Some(after) = events_after {
            status.events = (self.events)(after);
        }
        status
    }
}

/// The running responder. Its tasks end with [`Responder::close`], or when it is dropped.
pub(super) struct Responder {
    status: watch::Sender<Status>,
    last_known: LastKnown,
    stop: CancellationToken,
    tasks: TaskTracker,
}

impl Responder {
    /// Answers clients that connect through `listener`. `last` is the server's last status.
    pub(super) fn open(
        listener: ClientListener,
        reason: Reason,
        last: Status,
        events: EventPages,
    ) -> Self {
        let status = watch::Sender::new(without_node(reason, last));
        let last_known = LastKnown { status: status.subscribe(), events };
        let stop = CancellationToken::new();
        let tasks = TaskTracker::new();
        let serve = serve(listener, last_known.clone(), stop.clone(), tasks.clone());
        tasks.spawn(stop.clone().run_until_cancelled_owned(serve));
        Self { status, last_known, stop, tasks }
    }

    pub(super) fn last_known(&self) -> LastKnown {
        self.last_known.clone()
    }

    /// Whether the node has stopped at a log entry that it cannot apply.
    pub(super) fn is_poisoned(&self) -> bool {
        Reason::PoisonEntry.is_reported_by(&self.status.borrow())
    }

    /// Sets why the store is still unavailable.
    pub(super) fn set_why(&self, why: &str) {
        self.status.send_modify(|status| why.clone_into(&mut status.why));
    }

    /// Sets the last known leader.
    pub(super) fn set_leader(&self, leader: Option<NodeId>) {
        self.status.send_modify(|status| status.leader = leader);
    }

    /// Stops answering.
    pub(super) async fn close(self) {
        self.stop.cancel();
        self.tasks.close();
        self.tasks.wait().await;
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

/// The status of a server without a node, derived from its last one.
fn without_node(reason: Reason, mut last: Status) -> Status {
    last.clusters.iter_mut().for_each(|link| link.undelivered = None);
    Status {
        role: Role::Down.into(),
        leader: last.leader.filter(|leader| *leader != last.node_id),
        sessions: 0,
        live: 0,
        links: Vec::new(),
        peers: Vec::new(),
        heartbeat_age_ms: None,
        quorum_ack_age_ms: None,
        ready: Some(false),
        reasons: vec![reason.code().to_owned()],
        lag_ms: None,
        lag_bytes: None,
        old_data: Vec::new(),
        last_backup: None,
        backup_job: None,
        push: None,
        irc: None,
        web_urls: Vec::new(),
        gateways: Vec::new(),
        ..last
    }
}

async fn serve(
    listener: ClientListener,
    last_known: LastKnown,
    stop: CancellationToken,
    tasks: TaskTracker,
) {
    let pending_logins = PendingLogins::default();
    loop {
        let (stream, peer) = listener.accept().await;
        // Clients over the limit get no answer, and find another server.
        let Some(permit) = pending_logins.acquire(peer.ip()) else { continue };
        let last_known = last_known.clone();
        let stop = stop.clone();
        let listener = listener.clone();
        tasks.spawn(async move {
            let answered = permit.run(receive(listener, stream, last_known));
            match stop.run_until_cancelled(answered).await {
                Some(Ok(Err(error))) => {
                    tracing::debug!(%peer, %error, "a client's connection ended");
                }
                Some(Err(out)) => tracing::debug!(%peer, ?out, "disconnected client before login"),
                Some(Ok(Ok(()))) | None => {}
            }
        });
    }
}

async fn receive(
    listener: ClientListener,
    stream: TcpStream,
    last_known: LastKnown,
) -> Result<(), ConnError> {
    let stream = listener.handshake(stream).await?;
    let (mut reader, mut writer) = frames(stream, limits::FRAME_BEFORE_LOGIN)?;
    while let Some(frame) = reader.next().await? {
        let message = decode_request(frame)?;
        let events_after = match &message {
            Request::Hello(hello) => hello.events_after,
            _ => None,
        };
        let answer = answer(&message, &last_known.status(events_after));
        writer.push(&encode_reply(&answer));
        if matches!(answer, Reply::GoAway { .. } | Reply::SessionRefused { .. }) {
            return close(&mut reader, &mut writer).await;
        }
        writer.flush_all().await?;
    }
    Ok(())
}

fn answer(message: &Request, status: &Status) -> Reply {
    match message {
        Request::Ping(token) => Reply::Pong(*token),
        Request::Hello(hello) => on_hello(hello, status),
        _ => unavailable(status),
    }
}

fn on_hello(hello: &Hello, status: &Status) -> Reply {
    let refused = |refusal, text| Reply::SessionRefused { refusal, text };
    if hello.min > wire::VERSION || hello.max < wire::VERSION {
        let text = format!("this server speaks version {} of the protocol", wire::VERSION);
        return refused(Refusal::Version, text);
    }
    let named = status.cluster != ClusterId::default();
    let other = hello.cluster.is_some_and(|expected| expected != status.cluster);
    if named && other && hello.purpose != Purpose::Visit {
        let text = format!("this is the cluster {} ({})", status.cluster_name, status.cluster);
        return refused(Refusal::WrongCluster, text);
    }
    match hello.purpose {
        Purpose::Status => Reply::Status(Box::new(status.clone())),
        Purpose::Where => leader_hint(status).unwrap_or_else(|| unavailable(status)),
        Purpose::Link => refused(Refusal::NoLinks, Refusal::NoLinks.to_string()),
        Purpose::Chat | Purpose::Visit | Purpose::Admin => unavailable(status),
    }
}

/// The last known leader. It still leads, or knows who does.
fn leader_hint(status: &Status) -> Option<Reply> {
    let leader = status.servers.iter().find(|server| Some(server.node_id) == status.leader)?;
    Some(Reply::Where(Where {
        cluster: status.cluster,
        cluster_name: status.cluster_name.clone(),
        leader: Some(leader.clone()),
        servers: status.servers.clone(),
        term: status.term,
        generation: status.generation,
        far_apart: false,
    }))
}

fn unavailable(status: &Status) -> Reply {
    let text = format!("this server cannot serve clients now: {}", status.why);
    Reply::GoAway { retry_after_ms: RETRY_AFTER_MS, text }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_wire::message::ClientFeatures;
    use rustchat_wire::message::ServerAddress;

    fn hello(purpose: Purpose) -> Hello {
        let min = wire::VERSION;
        Hello {
            min,
            max: wire::VERSION,
            features: ClientFeatures::empty(),
            purpose,
            device: None,
            placed: false,
            cluster: None,
            events_after: None,
        }
    }

    fn status(leader: Option<NodeId>) -> Status {
        let servers = (1..=3)
            .map(|node_id| ServerAddress { node_id: NodeId(node_id), ..ServerAddress::default() });
        without_node(
            Reason::StorageUnavailable,
            Status {
                node_id: NodeId(1),
                leader,
                servers: servers.collect(),
                cluster: ClusterId([7; 16]),
                term: 4,
                why: "it is away".into(),
                ..Status::default()
            },
        )
    }

    #[test]
    fn status_requests_are_answered_and_chat_clients_are_turned_away() {
        let status = status(Some(NodeId(2)));
        let ask = |purpose| on_hello(&hello(purpose), &status);
        let Reply::Status(reported) = ask(Purpose::Status) else { panic!("no status") };
        assert_eq!((reported.role.as_str(), reported.ready), ("down", Some(false)));
        assert_eq!(reported.reasons, [Reason::StorageUnavailable.code()]);
        let Reply::Where(reported) = ask(Purpose::Where) else { panic!("not where") };
        assert_eq!(reported.leader.map(|leader| leader.node_id), Some(NodeId(2)));
        let away = |m: &Reply| matches!(m, Reply::GoAway { text, .. } if text.contains("away"));
        assert!(away(&ask(Purpose::Chat)));
        let guest = Hello { cluster: Some(ClusterId([9; 16])), ..hello(Purpose::Visit) };
        assert!(away(&on_hello(&guest, &status)));
        assert!(away(&answer(&Request::Mark(Vec::new()), &status)));
        assert!(matches!(ask(Purpose::Link), Reply::SessionRefused { .. }));
    }

    #[test]
    fn the_last_status_has_the_present_time() {
        let before = now_ms();
        let status = watch::channel(status(None)).1;
        let last_known = LastKnown { status, events: Arc::new(|_| Vec::new()) };
        assert!(last_known.status(None).now_ms >= before);
    }

    #[test]
    fn a_former_leader_does_not_claim_to_lead() {
        let status = status(Some(NodeId(1)));
        assert_eq!(status.leader, None);
        assert!(matches!(on_hello(&hello(Purpose::Where), &status), Reply::GoAway { .. }));
    }

    #[test]
    fn other_clusters_and_versions_are_told_so() {
        let wrong = |hello: &Hello| match on_hello(hello, &status(None)) {
            Reply::SessionRefused { refusal, .. } => refusal,
            other => panic!("{other:?}"),
        };
        let other = Some(ClusterId([9; 16]));
        let elsewhere = Hello { cluster: other, ..hello(Purpose::Chat) };
        assert_eq!(wrong(&elsewhere), Refusal::WrongCluster);
        let newer =
            Hello { min: wire::VERSION + 1, max: wire::VERSION + 1, ..hello(Purpose::Chat) };
        assert_eq!(wrong(&newer), Refusal::Version);
    }
}
