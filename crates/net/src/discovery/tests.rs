//! Questions and answers over real sockets on loopback.

#![expect(clippy::disallowed_methods, reason = "a simulation has no discovery by UDP")]

use super::answer::{self, Announcement};
use super::ask::{AnswerUse, ResponseTimeout, ask, broadcast_addresses};
use crate::discovery::datagram::{Asker, Question, decode_answer, encode_question};
use rustchat_chat::ids::{ClusterId, NodeId};
use rustchat_chat::limits;
use rustchat_wire::message::ServerAddress;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// A UDP port that is free now.
fn free_port() -> u16 {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).unwrap();
    socket.local_addr().unwrap().port()
}

fn announcement(cluster: u8, node_id: u32) -> Announcement {
    let server = |node_id| ServerAddress {
        node_id: NodeId(node_id),
        host: "127.0.0.1".into(),
        client: 7101,
        peer: 7201,
    };
    Announcement {
        cluster_name: format!("c{cluster}"),
        cluster: ClusterId([cluster; 16]),
        generation: 1,
        leader: server(node_id),
        members: (1..=9).map(server).collect(),
        keys: None,
        far_apart: false,
    }
}

fn take(is_target: bool) -> AnswerUse {
    if is_target { AnswerUse::Take } else { AnswerUse::Keep }
}

struct Server {
    leads: Arc<AtomicBool>,
    stop: CancellationToken,
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

fn server(port: u16, cluster: u8, node_id: u32, leads: bool) -> Server {
    let server = Server { leads: Arc::new(leads.into()), stop: CancellationToken::new() };
    let leads = server.leads.clone();
    let announce = move || leads.load(Ordering::SeqCst).then(|| announcement(cluster, node_id));
    tokio::spawn(answer::run(port, announce, server.stop.clone()));
    server
}

fn here(port: u16) -> Vec<SocketAddr> {
    vec![SocketAddr::from(([127, 255, 255, 255], port))]
}

const ANSWER_TIMEOUT: ResponseTimeout =
    ResponseTimeout { silence: Duration::from_secs(3), others: Duration::from_millis(300) };

#[tokio::test]
async fn of_three_servers_on_one_machine_the_leader_alone_answers() {
    let port = free_port();
    let servers: Vec<_> = (1..=3).map(|node_id| server(port, 7, node_id, node_id == 2)).collect();
    let found = ask(&here(port), Asker::Client, ANSWER_TIMEOUT, |_| AnswerUse::Take).await.unwrap();
    assert_eq!(found.iter().map(|a| a.leader.node_id).collect::<Vec<_>>(), [NodeId(2)]);
    assert_eq!(found[0].cluster, ClusterId([7; 16]));
    servers[1].leads.store(false, Ordering::SeqCst);
    servers[0].leads.store(true, Ordering::SeqCst);
    let found =
        ask(&here(port), Asker::Client, ANSWER_TIMEOUT, |a| take(a.leader.node_id == NodeId(1)))
            .await
            .unwrap();
    assert_eq!(found.iter().map(|a| a.leader.node_id).collect::<Vec<_>>(), [NodeId(1)]);
}

#[tokio::test]
async fn several_clusters_are_told_apart_and_the_requested_one_ends_the_wait() {
    let port = free_port();
    let _servers = [server(port, 1, 1, true), server(port, 2, 1, true)];
    let found = ask(&here(port), Asker::Client, ANSWER_TIMEOUT, |_| AnswerUse::Keep).await.unwrap();
    let mut clusters: Vec<_> = found.iter().map(|a| a.cluster_name.as_str()).collect();
    clusters.sort_unstable();
    assert_eq!(clusters, ["c1", "c2"]);
    let begin = tokio::time::Instant::now();
    let long =
        ResponseTimeout { silence: Duration::from_secs(60), others: Duration::from_secs(60) };
    let target = ClusterId([2; 16]);
    let found = ask(&here(port), Asker::Client, long, |a| take(a.cluster == target)).await.unwrap();
    assert_eq!(found.last().unwrap().cluster, target);
    assert!(begin.elapsed() < Duration::from_secs(30));
}

#[tokio::test]
async fn a_server_that_may_not_answer_has_no_socket() {
    let port = free_port();
    let server = server(port, 1, 1, false);
    let silence = Duration::from_millis(300);
    let time_limit = ResponseTimeout { silence, others: silence };
    assert_eq!(ask(&here(port), Asker::Client, time_limit, |_| AnswerUse::Take).await.unwrap(), []);
    // The port is not shared here, so this works only if no server has it.
    drop(UdpSocket::bind((Ipv4Addr::UNSPECIFIED, port)).unwrap());
    server.leads.store(true, Ordering::SeqCst);
    assert_eq!(
        ask(&here(port), Asker::Client, ANSWER_TIMEOUT, |_| AnswerUse::Take).await.unwrap().len(),
        1
    );
}

#[tokio::test]
async fn an_answer_is_never_longer_than_its_question_and_nothing_else_is_answered() {
    let port = free_port();
    let _server = server(port, 1, 1, true);
    assert_eq!(
        ask(&here(port), Asker::Client, ANSWER_TIMEOUT, |_| AnswerUse::Take).await.unwrap().len(),
        1
    );
    let socket = tokio::net::UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let to = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let question =
        encode_question(&Question { version: 1, nonce: [5; 16], purpose: Asker::Client });
    assert_eq!(question.len(), limits::QUESTION_BYTES);
    socket.send_to(&question, to).await.unwrap();
    let mut answer = [0; 2048];
    let length = socket.recv(&mut answer).await.unwrap();
    assert!(length <= question.len(), "{length} bytes");
    // An answer, a short question and noise. An answer to any of them would arrive before the one
    // to the valid question that is sent last.
    socket.send_to(&answer[..length], to).await.unwrap();
    socket.send_to(&question[..limits::DISCOVERY_MIN_BYTES - 1], to).await.unwrap();
    socket.send_to(&[0xff; 600], to).await.unwrap();
    let last = encode_question(&Question { version: 1, nonce: [6; 16], purpose: Asker::Cluster });
    socket.send_to(&last, to).await.unwrap();
    let length = socket.recv(&mut answer).await.unwrap();
    let heard = decode_answer(&answer[..length], None).unwrap();
    assert_eq!(heard.nonce, [6; 16]);
}

/// The socket of another program on this machine. With the servers' port, it looks like a server.
fn at(port: u16) -> UdpSocket {
    let socket = socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::DGRAM, None).unwrap();
    socket.set_reuse_address(true).unwrap();
    socket.set_broadcast(true).unwrap();
    socket.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
    socket.bind(&SocketAddr::from(([127, 0, 0, 9], port)).into()).unwrap();
    socket.into()
}

/// Two servers get a question that seems to come from a server. None of them answers, so no endless
/// exchange starts.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_that_are_made_to_ask_each_other_stay_silent() {
    let port = free_port();
    let _servers = [server(port, 1, 1, true), server(port, 2, 1, true)];
    for cluster in [ClusterId([1; 16]), ClusterId([2; 16])] {
        let time_limit = ResponseTimeout { others: ANSWER_TIMEOUT.silence, ..ANSWER_TIMEOUT };
        let found = ask(&here(port), Asker::Client, time_limit, |a| take(a.cluster == cluster))
            .await
            .unwrap();
        assert_eq!(found.last().map(|a| a.cluster), Some(cluster), "it has its socket open");
    }
    let spoofed = at(port);
    let honest = at(0);
    let question = |nonce| encode_question(&Question { version: 1, nonce, purpose: Asker::Client });
    spoofed.send_to(&question([5; 16]), here(port)[0]).unwrap();
    // A server that answers the later question has already read the first one.
    honest.send_to(&question([6; 16]), here(port)[0]).unwrap();
    let mut answer = [0; 2048];
    for _ in 0..2 {
        let length = honest.recv(&mut answer).expect("an answer of each server");
        assert_eq!(decode_answer(&answer[..length], None).unwrap().nonce, [6; 16]);
    }
    spoofed.set_nonblocking(true).unwrap();
    let heard = spoofed.recv(&mut answer);
    assert!(heard.is_err(), "a server was answered: {heard:?}");
}

#[test]
fn this_machine_and_every_network_are_asked() {
    let targets = broadcast_addresses(7100).unwrap();
    assert_eq!(targets[0], SocketAddr::from(([127, 255, 255, 255], 7100)));
    assert!(targets.iter().all(|t| t.port() == 7100));
}
