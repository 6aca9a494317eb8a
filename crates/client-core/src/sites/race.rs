//! Decides which servers are near, from connections that begin at the same time. Cases:
//! `tests/shared/near.json`.

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use rustchat_chat::limits;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Time limit for the first answer.
const RACE_TIME: Duration = Duration::from_secs(1);

/// Servers as `host:port`. Those that have refused the connection are in neither list.
#[derive(Debug, Default)]
pub(super) struct Ranking {
    /// The first to answer, and those that are about as near.
    pub near: Vec<String>,
    pub far: Vec<String>,
}

pub(super) struct Race<T> {
    attempts: FuturesUnordered<BoxFuture<'static, (String, Option<T>)>>,
    ranking: Ranking,
    until: Instant,
}

impl<T> Race<T> {
    pub(super) fn new<F>(servers: Vec<(String, F)>) -> Self
    where
        F: Future<Output = Option<T>> + Send + 'static,
    {
        let mut race = Self {
            attempts: FuturesUnordered::new(),
            ranking: Ranking::default(),
            until: Instant::now() + RACE_TIME,
        };
        for (server, attempt) in servers {
            race.ranking.far.push(server.clone());
            race.attempts.push(Box::pin(async move { (server, attempt.await) }));
        }
        race
    }

    /// The next near server with its connection; `None` if all others are clearly farther.
    pub(super) async fn next_near(&mut self) -> Option<(String, T)> {
        let begin = Instant::now();
        loop {
            let (server, answer) = timeout_at(self.until, self.attempts.next()).await.ok()??;
            self.ranking.far.retain(|other| *other != server);
            let Some(answer) = answer else { continue };
            if self.ranking.near.is_empty() {
                self.until = Instant::now() + limits::NEAR_MARGIN.max(begin.elapsed() / 4);
            }
            self.ranking.near.push(server.clone());
            return Some((server, answer));
        }
    }

    pub(super) async fn finish(mut self) -> Ranking {
        while self.next_near().await.is_some() {}
        self.ranking
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(serde::Deserialize)]
    struct Cases {
        /// Round trips in milliseconds, and the indices of the near servers.
        near: Vec<(Vec<Option<u64>>, Vec<usize>)>,
    }

    #[tokio::test(start_paused = true)]
    async fn the_near_servers_are_known_before_a_far_one_answers() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/shared/near.json");
        let cases: Cases = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let answer = |ms: Option<u64>| async move {
            tokio::time::sleep(Duration::from_millis(ms?)).await;
            Some(())
        };
        for (times, expected) in cases.near {
            let begin = Instant::now();
            let servers = times.iter().enumerate().map(|(at, ms)| (at.to_string(), answer(*ms)));
            let Ranking { near, far } = Race::new(servers.collect()).finish().await;
            let mut near: Vec<usize> = near.iter().map(|at| at.parse().unwrap()).collect();
            near.sort_unstable();
            assert_eq!(near, expected, "{times:?}");
            assert_eq!(near.len() + far.len(), times.iter().flatten().count(), "{times:?}");
            for at in far {
                let ms = times[at.parse::<usize>().unwrap()].unwrap();
                assert!(begin.elapsed() < Duration::from_millis(ms), "{times:?}");
            }
        }
    }
}
