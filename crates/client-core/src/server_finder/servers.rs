//! Asks servers by their addresses for the leader. If another cluster answers in place of the known
//! one, asks it whether it is the successor.

use super::{ClusterMatch, FindError, FoundServer, ServerFinder, Survivor};
use crate::ClientError;
use futures::StreamExt;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use rustchat_net::connection::ConnError;
use rustchat_net::dial;
use rustchat_net::dial::{Conn, Patience};
use rustchat_net::tls::{Fingerprint, KeyChanged};
use rustchat_wire::message::{Purpose, Reply, Where};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Time limit for the connection to a server, and again for its answer.
const QUERY_TIMEOUT: Duration = Duration::from_millis(1500);
/// Time limit for each DNS lookup. The next attempt uses the answer of a slower one.
const DNS_TIMEOUT: Duration = Duration::from_millis(1000);
/// After the first server that knows a leader, others have this long to report a newer one.
const NEWER_LEADER_WAIT: Duration = Duration::from_millis(50);
/// Maximum number of servers that are asked whether their cluster is a successor.
const STAND_INS: usize = 3;

/// The answers so far.
#[derive(Default)]
struct ServerAnswers {
    /// The newest leader of the expected cluster.
    best: Option<ServerAnswer>,
    /// Servers of clusters that answer in its place.
    instead: BTreeMap<String, ServerAnswer>,
    /// A server showed another key than the cluster had.
    changed: Option<ClientError>,
    /// A server has proved the cluster's key.
    proved: bool,
    /// Servers of the expected cluster that have no leader.
    leaderless: BTreeSet<String>,
    /// Why each of the other servers is of no use.
    why: BTreeMap<String, String>,
}

/// A server's answer.
struct ServerAnswer {
    server: String,
    found: Where,
    key: Option<Fingerprint>,
}

/// Extracts a changed key from the error of a request.
fn key_changed(server: &str, error: &ConnError) -> Option<ClientError> {
    let ConnError::Io(error) = error else { return None };
    let KeyChanged { expected, found } = KeyChanged::of(error)?;
    Some(ClientError::KeyChanged { server: server.to_owned(), expected, found })
}

impl ServerFinder {
    /// Asks these servers for the leader.
    pub(super) async fn ask_servers(
        &self,
        servers: BTreeSet<String>,
    ) -> Result<FoundServer, FindError> {
        let named = servers.iter().any(|server| server.parse::<SocketAddr>().is_err());
        let mut deadline =
            Instant::now() + 2 * QUERY_TIMEOUT + if named { DNS_TIMEOUT } else { Duration::ZERO };
        let ask = |server: String| async move {
            let conn = self.dial(&server);
            let answer = dial::ask_over(conn, Purpose::Where, QUERY_TIMEOUT, None).await;
            (server, answer)
        };
        let mut answers: FuturesUnordered<_> = servers.into_iter().map(ask).collect();
        let mut collected = ServerAnswers::default();
        while let Ok(Some((server, answer))) = timeout_at(deadline, answers.next()).await {
            self.on_answer(&mut collected, server, answer);
            if collected.best.is_some() {
                deadline = deadline.min(Instant::now() + NEWER_LEADER_WAIT);
            }
        }
        match (collected.best, collected.changed) {
            (Some(best), _) => self.leader_of(best, false),
            // If the cluster itself answers too, a foreign server at one of its addresses does not
            // matter.
            (None, Some(changed)) if !collected.proved => Err(FindError::Changed(changed)),
            (None, _) if !collected.instead.is_empty() => {
                self.ask_successors(collected.instead).await
            }
            (None, _) => {
                let asked = collected.leaderless.into_iter().map(|server| self.survivor(server));
                let mut survivors: Vec<_> = join_all(asked).await.into_iter().flatten().collect();
                survivors.sort_by_key(|one| Reverse((one.status.generation, one.status.applied)));
                if !survivors.is_empty() {
                    return Err(FindError::Leaderless(survivors));
                }
                // Always the same reason, because people see it again on each attempt.
                let why = collected.why.into_values().next();
                Err(FindError::NoLeader(why.unwrap_or_else(|| "no server answers".to_owned())))
            }
        }
    }

    async fn dial(&self, server: &str) -> io::Result<Conn> {
        let from = self.finding.from;
        dial::dial_with(Patience::Short, from, server, DNS_TIMEOUT, QUERY_TIMEOUT, self.security())
            .await
    }

    /// Asks a server without a leader for its status.
    async fn survivor(&self, address: String) -> Option<Survivor> {
        let conn = self.dial(&address);
        let (answer, key) =
            dial::ask_over(conn, Purpose::Status, QUERY_TIMEOUT, None).await.ok()?;
        let Reply::Status(status) = answer else { return None };
        Some(Survivor { address, security: self.security().expecting(key), status: *status })
    }

    fn on_answer(
        &self,
        collected: &mut ServerAnswers,
        server: String,
        answer: Result<(Reply, Option<Fingerprint>), ConnError>,
    ) {
        let (answer, key) = match answer {
            Ok(answer) => answer,
            Err(error) => {
                collected.changed = collected.changed.take().or(key_changed(&server, &error));
                let why = format!("{server}: {error}");
                collected.why.insert(server, why);
                return;
            }
        };
        collected.proved |= key.is_some() && key == self.security().expected;
        let why = match answer {
            Reply::Where(found) => match self.evaluate(&server, found, key) {
                Ok((ClusterMatch::Meant, reply)) => {
                    let rank = |t: &ServerAnswer| {
                        (
                            self.own_cluster() == Some(t.found.cluster),
                            t.found.generation,
                            t.found.term,
                        )
                    };
                    if collected.best.as_ref().is_none_or(|best| rank(&reply) > rank(best)) {
                        collected.best = Some(reply);
                    }
                    return;
                }
                Ok((_, reply)) => {
                    collected.instead.insert(server, reply);
                    return;
                }
                Err(FindError::Changed(changed)) => {
                    collected.changed.get_or_insert(changed);
                    return;
                }
                Err(FindError::NoLeader(why)) => why,
                Err(FindError::Leaderless(_)) => {
                    collected.leaderless.insert(server.clone());
                    "the servers have no leader".to_owned()
                }
                Err(_) => return,
            },
            Reply::GoAway { text, .. } => text,
            Reply::Busy { .. } => format!("{server} is busy"),
            _ => format!("{server} gave an unexpected answer"),
        };
        collected.why.insert(server, why);
    }

    /// Checks a server's answer: its key, its cluster, and whether it knows a leader.
    fn evaluate(
        &self,
        server: &str,
        found: Where,
        key: Option<Fingerprint>,
    ) -> Result<(ClusterMatch, ServerAnswer), FindError> {
        let expected = self.conflict(found.cluster, &found.cluster_name, key);
        if let (Some(expected), Some(found)) = (expected, key) {
            let server = server.to_owned();
            return Err(FindError::Changed(ClientError::KeyChanged { server, expected, found }));
        }
        match self.classify(found.cluster, &found.cluster_name, key, server) {
            ClusterMatch::Other => {
                let name = &found.cluster_name;
                Err(FindError::NoLeader(format!("{server} belongs to the cluster {name}")))
            }
            ClusterMatch::Meant if found.leader.is_none() => Err(FindError::Leaderless(Vec::new())),
            _ if found.leader.is_none() => {
                Err(FindError::NoLeader("the servers have no leader".to_owned()))
            }
            matched => Ok((matched, ServerAnswer { server: server.to_owned(), found, key })),
        }
    }

    fn leader_of(&self, reply: ServerAnswer, successor: bool) -> Result<FoundServer, FindError> {
        let ServerAnswer { server, found, key } = reply;
        let leader =
            found.leader.ok_or_else(|| FindError::NoLeader("there is no leader".to_owned()))?;
        Ok(FoundServer {
            leader,
            asked: Some(server),
            security: self.security().expecting(key),
            cluster: found.cluster,
            name: found.cluster_name,
            servers: found.servers,
            far_apart: found.far_apart,
            visit: false,
            successor,
        })
    }

    /// The known cluster is silent. Checks whether one of the clusters that answer in its place is
    /// its successor.
    async fn ask_successors(
        &self,
        instead: BTreeMap<String, ServerAnswer>,
    ) -> Result<FoundServer, FindError> {
        let mut lost = None;
        for (server, reply) in instead.into_iter().take(STAND_INS) {
            // Any server of the cluster will do, because all of them describe it in the same way.
            let conn = self.dial(&server);
            let (welcome, key) = match dial::identify(conn, QUERY_TIMEOUT).await {
                Ok(identified) => identified,
                Err(error) => {
                    lost = lost.or(Some(FindError::NoLeader(format!("{server}: {error}"))));
                    continue;
                }
            };
            match self.succession(&welcome, key) {
                Ok(()) => return self.leader_of(reply, true),
                Err(stand_in) => {
                    // A description is more useful than an error.
                    if !matches!(lost, Some(FindError::Instead(_))) {
                        lost = Some(FindError::Instead(stand_in));
                    }
                }
            }
        }
        Err(lost.unwrap_or_else(|| FindError::NoLeader("no server answers".to_owned())))
    }
}
