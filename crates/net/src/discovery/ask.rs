//! Broadcasts a discovery question and collects the answers for a limited time.

use crate::discovery::datagram::{Answer, Asker, Question, decode_answer, encode_question};
use rustchat_wire as wire;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::time::{Instant, interval_at, timeout_at};

/// Reaches all servers on this machine only.
const THIS_MACHINE: Ipv4Addr = Ipv4Addr::new(127, 255, 255, 255);
/// How often the question is repeated: datagrams get lost, and a leader may be elected meanwhile.
const REPEAT_INTERVAL: Duration = Duration::from_millis(150);
/// Maximum number of answers kept; far more than a network has clusters.
const MAX_ANSWERS: usize = 64;

/// How long to listen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResponseTimeout {
    /// If nobody answers.
    pub silence: Duration,
    /// After the first answer, if the requested one is not among them.
    pub others: Duration,
}

impl Default for ResponseTimeout {
    fn default() -> Self {
        Self { silence: Duration::from_secs(1), others: Duration::from_millis(300) }
    }
}

/// The default targets: the broadcast address of this machine and of every IPv4 network that it is
/// in.
pub fn broadcast_addresses(port: u16) -> io::Result<Vec<SocketAddr>> {
    let mut targets = vec![SocketAddr::from((THIS_MACHINE, port))];
    for interface in if_addrs::get_if_addrs()? {
        if let if_addrs::IfAddr::V4(v4) = &interface.addr
            && !v4.ip.is_loopback()
            && let Some(broadcast) = v4.broadcast
        {
            let target = SocketAddr::from((broadcast, port));
            if !targets.contains(&target) {
                targets.push(target);
            }
        }
    }
    Ok(targets)
}

/// The caller's verdict on an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnswerUse {
    Ignore,
    /// Add it to the result.
    Keep,
    /// Add it to the result and stop listening.
    Take,
}

/// Sends the question to `targets` and returns the answers in the order of arrival, one for each
/// cluster, signer and leader. Returns at once when `judge` returns [`AnswerUse::Take`]; that
/// answer is then the last one. Fails if the question could not be sent to any target, or if the
/// socket fails.
pub async fn ask(
    targets: &[SocketAddr],
    purpose: Asker,
    time_limit: ResponseTimeout,
    judge: impl Fn(&Answer) -> AnswerUse + Send,
) -> io::Result<Vec<Answer>> {
    let socket = socket()?;
    let nonce: [u8; 16] = rand::random();
    let question = encode_question(&Question { version: wire::VERSION, nonce, purpose });
    let begin = Instant::now();
    let mut deadline = begin + time_limit.silence;
    let mut again = interval_at(begin + REPEAT_INTERVAL, REPEAT_INTERVAL);
    let mut answers: Vec<Answer> = Vec::new();
    send_all(&socket, &question, targets).await?;
    loop {
        // Checked here, so that a flood of answers cannot extend the time limit.
        if Instant::now() >= deadline {
            return Ok(answers);
        }
        tokio::select! {
            heard = timeout_at(deadline, receive(&socket, nonce)) => {
                let Ok(answer) = heard else { return Ok(answers) };
                let answer = answer?;
                let same = |a: &Answer| {
                    (a.cluster, a.signer, &a.leader)
                        == (answer.cluster, answer.signer, &answer.leader)
                };
                match judge(&answer) {
                    AnswerUse::Ignore => continue,
                    AnswerUse::Take => {
                        answers.retain(|a| !same(a));
                        answers.push(answer);
                        return Ok(answers);
                    }
                    AnswerUse::Keep if answers.iter().any(same) || answers.len() >= MAX_ANSWERS => {
                        continue;
                    }
                    AnswerUse::Keep => answers.push(answer),
                }
                deadline = deadline.min(Instant::now() + time_limit.others);
            }
            _ = again.tick() => send_all(&socket, &question, targets).await?,
        }
    }
}

/// Opens a socket that can send to the broadcast addresses of all interfaces.
#[expect(clippy::disallowed_methods, reason = "a simulation has no discovery by UDP")]
fn socket() -> io::Result<UdpSocket> {
    let socket = socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::DGRAM, None)?;
    socket.set_reuse_address(true)?;
    socket.set_broadcast(true)?;
    socket.set_nonblocking(true)?;
    socket.bind(&SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)).into())?;
    UdpSocket::from_std(socket.into())
}

/// Sends to every target. Fails only if none of them worked.
async fn send_all(socket: &UdpSocket, bytes: &[u8], targets: &[SocketAddr]) -> io::Result<()> {
    let mut failed = None;
    let mut sent = false;
    for target in targets.iter().filter(|t| matches!(t.ip(), IpAddr::V4(_))) {
        match socket.send_to(bytes, target).await {
            Ok(_) => sent = true,
            Err(why) => failed = Some(why),
        }
    }
    match failed {
        Some(why) if !sent => Err(why),
        _ => Ok(()),
    }
}

/// The next answer to our question. Ignores everything else.
async fn receive(socket: &UdpSocket, nonce: [u8; 16]) -> io::Result<Answer> {
    let mut datagram = [0; 2048];
    loop {
        let length = match socket.recv(&mut datagram).await {
            Ok(length) => length,
            // No server runs on one of the machines that were asked directly; others may still
            // answer.
            Err(why) if why.kind() == io::ErrorKind::ConnectionRefused => continue,
            Err(why) => return Err(why),
        };
        let bytes = datagram.get(..length).unwrap_or_default();
        if let Ok(answer) = decode_answer(bytes, Some(nonce)) {
            return Ok(answer);
        }
    }
}
