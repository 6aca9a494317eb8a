//! Finds a near server of a cluster that is at several sites. The measure is TCP's handshake: the
//! kernel answers it, so a busy server does not seem far.

mod race;

use futures::StreamExt as _;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use race::{Race, Ranking};
use rand::seq::{IndexedRandom, SliceRandom};
use rustchat_chat::limits;
use rustchat_net::dial::{self, Conn, Patience};
use rustchat_net::dns;
use rustchat_net::security::Security;
use rustchat_net::socket::TcpStream;
use rustchat_wire::client::{decode_reply, encode_request};
use rustchat_wire::message::{ClusterState, Hello, Reply, Request, Welcome};
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::{Instant, timeout};

const DNS_TIMEOUT: Duration = Duration::from_secs(1);
/// Time limit for the TLS handshake, and for the answer to a hello.
const STEP_TIMEOUT: Duration = Duration::from_secs(2);
/// The kernel of a frozen server still answers. After this time, besides the round trips, a client
/// that starts asks the other servers, too.
const FIRST_HANDSHAKE: Duration = Duration::from_millis(400);

/// The head start of each server before the next one is tried too.
const STAGGER: Duration = Duration::from_millis(400);
/// If a server stays silent for this long after another has answered, the path to it has failed.
const WITNESS_TIME: Duration = Duration::from_secs(2);

/// The servers of a cluster, and how to connect to them.
#[derive(Clone)]
pub(super) struct Sites {
    /// `host:port`.
    pub servers: Vec<String>,
    pub from: Option<IpAddr>,
    pub security: Security,
}

pub(super) enum Nearest {
    /// This server is clearly nearer than all others.
    One(String, Box<Conn>),
    /// These are clearly nearer than the others. Empty if none is.
    Several(Vec<String>),
}

/// A second connection, on which the client could log in.
pub(super) struct Standby {
    pub server: String,
    pub conn: Conn,
    pub hello: Hello,
    pub welcome: Welcome,
    pub round_trip: Duration,
}

/// The result of a search for a better server than the client's own.
pub(super) enum Alternative {
    Found(Box<Standby>),
    /// A nearer server takes no clients at the moment.
    Refused,
    None,
}

impl Sites {
    /// Does not wait for the far servers.
    pub(super) async fn nearest(self) -> Nearest {
        let mut race = self.race(&self.servers).await;
        let begin = Instant::now();
        let Some((first, stream)) = race.next_near().await else {
            return Nearest::Several(Vec::new());
        };
        // The handshake uses the time that the others have left, and is dropped if one answers.
        let is_alone = async {
            match race.finish().await {
                Ranking { far, .. } if far.is_empty() => Err(Vec::new()),
                Ranking { near, .. } if near.len() > 1 => Err(near),
                Ranking { .. } => Ok(()),
            }
        };
        let handshake = timeout(FIRST_HANDSHAKE + 3 * begin.elapsed(), self.handshake(stream));
        let conn = async { handshake.await.ok().flatten().ok_or_else(Vec::new) };
        match tokio::try_join!(is_alone, conn) {
            Ok(((), conn)) => Nearest::One(first, Box::new(conn)),
            Err(near) => Nearest::Several(near),
        }
    }

    /// Looks for a server that is clearly nearer than `own`, and has a leader.
    pub(super) async fn nearer(
        mut self,
        own: String,
        leader: Option<String>,
        hello: Hello,
    ) -> Alternative {
        let mut result = Alternative::None;
        loop {
            let Ranking { mut near, far } = self.race(&self.servers).await.finish().await;
            if near.len() > 1 {
                near.retain(|server| Some(server) != leader.as_ref());
            }
            let Some(server) = near.choose(&mut rand::rng()).cloned() else { return result };
            // A single lost packet must not move the client.
            let pair = [own.clone(), server.clone()];
            if !far.contains(&own) || !self.race(&pair).await.finish().await.far.contains(&own) {
                return result;
            }
            match self.greet(std::slice::from_ref(&server), hello.clone()).await {
                Some(standby) if standby.welcome.state.leader.is_some() => {
                    return Alternative::Found(Box::new(standby));
                }
                _ => self.servers.retain(|other| *other != server),
            }
            result = Alternative::Refused;
        }
    }

    /// Waits until another server reports a change of the cluster that the silent server `own`,
    /// whose last report was `known`, would have reported, too, but at most [`WITNESS_TIME`].
    pub(super) async fn witness(
        mut self,
        own: String,
        known: ClusterState,
        hello: Hello,
    ) -> Alternative {
        self.servers.retain(|server| *server != own);
        let Some(mut standby) = self.greet(&self.servers, hello).await else {
            return Alternative::None;
        };
        let deadline = Instant::now() + WITNESS_TIME;
        while !confirms_loss(known, standby.welcome.state) {
            let reply = tokio::time::timeout_at(deadline, next_reply(&mut standby.conn)).await;
            if reply.is_err() && standby.welcome.state.leader.is_some() {
                break;
            }
            let Ok(Some(Reply::Cluster(state))) = reply else {
                return Alternative::None;
            };
            standby.welcome.state = state;
        }
        Alternative::Found(Box::new(standby))
    }

    /// After `delay`, tries the servers in random order until one that has a leader answers.
    pub(super) async fn first_with_leader(
        mut self,
        delay: Duration,
        hello: Hello,
    ) -> Option<Standby> {
        tokio::time::sleep(delay).await;
        self.servers.shuffle(&mut rand::rng());
        let greet = async |turn: u32, server: String| {
            tokio::time::sleep(turn * STAGGER).await;
            self.greet(&[server], hello.clone()).await
        };
        let mut answers = FuturesUnordered::new();
        for (turn, server) in (0..).zip(self.servers.iter().take(limits::NODES)) {
            answers.push(greet(turn, server.clone()));
        }
        loop {
            if let Some(standby) = answers.next().await?
                && standby.welcome.state.leader.is_some()
            {
                return Some(standby);
            }
        }
    }

    /// Resolves all names first, since that time says nothing about distances.
    async fn race(&self, servers: &[String]) -> Race<TcpStream> {
        let from = self.from;
        let resolve = |server: String| async move {
            let addresses = dns::addresses(&server, DNS_TIMEOUT).await.unwrap_or_default();
            (server, async move { dial::connect_any(from, addresses).await.ok() })
        };
        Race::new(join_all(servers.iter().take(limits::NODES).cloned().map(resolve)).await)
    }

    async fn handshake(&self, stream: TcpStream) -> Option<Conn> {
        let handshake = dial::handshake(stream, Patience::Short, self.security);
        timeout(STEP_TIMEOUT, handshake).await.ok()?.ok()
    }

    /// Sends the hello to the nearest of these servers. `None` unless it answers with a welcome.
    async fn greet(&self, servers: &[String], hello: Hello) -> Option<Standby> {
        let (server, stream) = self.race(servers).await.next_near().await?;
        let mut conn = self.handshake(stream).await?;
        conn.writer.push(&encode_request(&Request::Hello(hello.clone())));
        let begin = Instant::now();
        let Reply::Welcome(welcome) = timeout(STEP_TIMEOUT, next_reply(&mut conn)).await.ok()??
        else {
            return None;
        };
        Some(Standby { server, conn, hello, welcome, round_trip: begin.elapsed() })
    }
}

async fn next_reply(conn: &mut Conn) -> Option<Reply> {
    conn.writer.flush_all().await.ok()?;
    decode_reply(conn.reader.next().await.ok()??).ok()
}

/// Whether a majority has lost a server or its leader since the state `known`.
pub(super) const fn confirms_loss(known: ClusterState, seen: ClusterState) -> bool {
    let has_changed = seen.term > known.term || seen.leader.is_none() || seen.live < known.live;
    has_changed && seen.live > seen.voters / 2
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::NodeId;

    #[test]
    fn only_a_change_that_a_majority_sees_confirms_the_loss_of_a_server() {
        let known = ClusterState { leader: Some(NodeId(1)), term: 4, live: 3, voters: 3 };
        for (seen, expected) in [
            (known, false),
            (ClusterState { live: 2, ..known }, true),
            (ClusterState { leader: None, ..known }, true),
            (ClusterState { leader: Some(NodeId(2)), term: 5, ..known }, true),
            (ClusterState { leader: None, live: 1, ..known }, false),
        ] {
            assert_eq!(confirms_loss(known, seen), expected, "{seen:?}");
        }
    }
}
