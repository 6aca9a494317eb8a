//! Answers discovery questions. While this server has nothing to answer, its socket is closed, so
//! that nobody on the network can detect it.

use super::allowance::Allowance;
use crate::discovery::datagram::{Answer, Question, decode_question, encode_answer};
use crate::tls::NodeKeys;
use bytes::Bytes;
use rustchat_chat::ids::ClusterId;
use rustchat_chat::limits;
use rustchat_wire as wire;
use rustchat_wire::message::ServerAddress;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::time::{Instant, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

/// How often to check whether this server may answer.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Lower ports belong to system services.
const FIRST_UNPRIVILEGED: u16 = 1024;
/// Delay before another attempt to open the socket.
const REOPEN_DELAY: Duration = Duration::from_secs(1);

/// The content of the answer.
#[derive(Clone)]
pub struct Announcement {
    pub cluster_name: String,
    pub cluster: ClusterId,
    /// Raised by each recovery of the cluster.
    pub generation: u64,
    /// This server, with its host from `nodes.conf`.
    pub leader: ServerAddress,
    pub members: Vec<ServerAddress>,
    pub far_apart: bool,
    /// Signs the answer. `None` leaves it unsigned, and only clients without TLS accept it.
    pub keys: Option<Arc<NodeKeys>>,
}

/// Answers questions on UDP `port` until `shutdown`. Calls `announcement` for every question;
/// `None` means that this server must not answer. Several servers on one machine share the port,
/// because a broadcast reaches every socket that is bound to it.
pub async fn run(
    port: u16,
    announcement: impl Fn() -> Option<Announcement> + Send + Sync,
    shutdown: CancellationToken,
) {
    let mut poll_timer = tokio::time::interval(POLL_INTERVAL);
    poll_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut allowance = Allowance::new(Instant::now());
    let mut socket: Option<UdpSocket> = None;
    let mut reopen_at = Instant::now();
    let mut datagram = [0; 2048];
    loop {
        let asked = async {
            match &socket {
                Some(socket) => socket.recv_from(&mut datagram).await,
                None => std::future::pending().await,
            }
        };
        let asked = tokio::select! {
            () = shutdown.cancelled() => return,
            _ = poll_timer.tick() => None,
            asked = asked => Some(asked),
        };
        let now = Instant::now();
        let Some(announcement) = announcement() else {
            socket = None;
            continue;
        };
        if socket.is_none() && now >= reopen_at {
            match open(port) {
                Ok(open) => socket = Some(open),
                Err(why) => {
                    tracing::warn!(event = "discovery.closed", port, %why, "cannot listen");
                    reopen_at = now + REOPEN_DELAY;
                }
            }
        }
        if let (Some(Ok((length, SocketAddr::V4(from)))), Some(socket)) = (asked, &socket)
            && may_ask(&from, port)
            && let datagram = datagram.get(..length).unwrap_or_default()
            && let Ok(question) = decode_question(datagram)
            // Checked before signing, which is expensive.
            && allowance.take(*from.ip(), now)
            && let Some(answer) = reply(&question, datagram.len(), announcement)
            && let Err(why) = socket.send_to(&answer, from).await
        {
            tracing::debug!(event = "discovery.unsent", %why, "cannot send a discovery answer");
        }
    }
}

/// The answer to a question of `length` bytes, never longer than that.
fn reply(question: &Question, length: usize, announcement: Announcement) -> Option<Bytes> {
    let answer = Answer {
        version: wire::VERSION,
        nonce: question.nonce,
        cluster_name: announcement.cluster_name,
        cluster: announcement.cluster,
        generation: announcement.generation,
        leader: announcement.leader,
        members: announcement.members,
        signer: None,
        far_apart: announcement.far_apart,
    };
    let hint = announcement.keys.as_ref().map(|keys| &keys.hint);
    encode_answer(&answer, length.min(limits::QUESTION_BYTES), hint).ok()
}

#[expect(clippy::disallowed_methods, reason = "a simulation has no discovery by UDP")]
fn open(port: u16) -> io::Result<UdpSocket> {
    let socket = socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::DGRAM, None)?;
    socket.set_reuse_address(true)?;
    socket.set_broadcast(true)?;
    socket.set_nonblocking(true)?;
    // Only a socket that is bound to every address receives broadcasts.
    socket.bind(&SocketAddr::from((Ipv4Addr::UNSPECIFIED, port)).into())?;
    UdpSocket::from_std(socket.into())
}

/// Whether a question from this address may be answered. On any machine, our own port belongs to a
/// server, and two servers that answer each other would never stop. Low ports belong to services
/// that might answer an answer.
const fn may_ask(from: &SocketAddrV4, own_port: u16) -> bool {
    from.port() != own_port && from.port() >= FIRST_UNPRIVILEGED
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::discovery::datagram::{Asker, decode_answer, encode_question};
    use rand::RngExt;
    use rustchat_chat::scripts::seeds;
    use rustchat_wire::random;

    fn announcement(rng: &mut rand::rngs::StdRng) -> Announcement {
        let members = rng.random_range(0..20);
        Announcement {
            cluster_name: random::text(rng),
            cluster: random::cluster(rng),
            generation: random::number(rng),
            leader: random::addresses(rng, 1).remove(0),
            members: random::addresses(rng, members),
            keys: None,
            far_apart: false,
        }
    }

    #[test]
    fn servers_and_services_are_not_answered() {
        let from = |port| SocketAddrV4::new(Ipv4Addr::new(10, 0, 0, 1), port);
        assert!(may_ask(&from(1024), 7100) && may_ask(&from(60_000), 7100));
        assert!(!may_ask(&from(7100), 7100), "a server");
        assert!([0, 7, 53, 123, 1023].iter().all(|port| !may_ask(&from(*port), 7100)));
    }

    /// Answers, damaged questions and noise get no answer, and no answer is longer than its
    /// question.
    #[test]
    fn only_questions_are_answered_and_never_with_more_bytes() {
        seeds(500, |rng| {
            let purpose = if rng.random() { Asker::Client } else { Asker::Cluster };
            let question = encode_question(&Question { version: 1, nonce: rng.random(), purpose });
            let asked = decode_question(&question).expect("a question");
            let answer = reply(&asked, question.len(), announcement(rng)).expect("an answer to it");
            assert!(answer.len() <= question.len(), "{} bytes", answer.len());
            assert_eq!(decode_answer(&answer, None).unwrap().nonce, asked.nonce);
            let mut padded = answer.to_vec();
            padded.resize(limits::QUESTION_BYTES, 0);
            let half = &question[..rng.random_range(0..question.len())];
            for other in [&answer, &padded[..], half, &random::blob(rng, 2048)] {
                let taken = decode_question(other);
                assert!(taken.is_err(), "decoded as a question: {taken:?}");
            }
        });
    }
}
