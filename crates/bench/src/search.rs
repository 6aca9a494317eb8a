//! The search benchmark: the time to the first result and to the end of a search in many messages,
//! and the latency that searches add to other messages.

use super::clients::DEADLINE;
use super::figures::secured;
use super::measure::{log_in, measure};
use super::verdict::{Bounds, Verdict};
use super::{Job, Plan, Report};
use anyhow::{Context, bail};
use rustchat_client_core::{Client, SearchPart, SearchQuery};
use serde::Serialize;
use std::convert::Infallible;
use std::time::{Duration, Instant};
use tokio::time::timeout;

/// A search term that matches the timestamp in every benchmark message.
const COMMON: &str = "18";
/// A search term that matches no message.
const NOWHERE: &str = "no message says this";

/// The messages that others send meanwhile.
#[derive(Clone, Copy, Debug)]
pub struct SearchPlan {
    /// Messages per second; at least 1.
    pub per_second: u32,
    /// How long they are sent, in seconds; at least 1.
    pub seconds: u32,
}

#[derive(Clone, Debug, Serialize)]
pub struct SearchReport {
    /// Always `rustchat`.
    pub system: &'static str,
    /// Always `search`.
    pub job: &'static str,
    /// Messages that a search reads to its end.
    pub searched: u64,
    /// Milliseconds until the first result of a word that every message has.
    pub first_ms: f64,
    /// Milliseconds until the end of a search without matches.
    pub complete_ms: f64,
    /// Searches that were completed while others sent messages.
    pub searches: u64,
    /// The messages of others without searches.
    pub alone: Report,
    /// The same during searches, one after the other.
    pub during: Report,
    /// Whether the results during searches meet the bounds; `None` without bounds.
    pub verdict: Option<Verdict>,
}

/// Sends `plan.messages` messages to one receiver, who then searches them. The job in `plan` is
/// ignored.
///
/// # Errors
/// Clients cannot register, or fail later.
pub async fn run(plan: &Plan, search: SearchPlan) -> anyhow::Result<SearchReport> {
    let none = Bounds::default();
    let fill = Plan { job: Job::Stream, bounds: none, ..plan.clone() };
    let participants = log_in(&fill).await?;
    let (_, mut participants) = measure(&fill, participants).await?;
    let reader = participants.receivers.first().map(|(person, _)| person.client.clone());
    let reader = reader.context("nobody has received the messages")?;
    let (first, _) = look_for(&reader, COMMON, true).await?;
    let (complete, searched) = look_for(&reader, NOWHERE, false).await?;

    let messages = u64::from(search.per_second) * u64::from(search.seconds);
    let job = Job::Rate { per_second: search.per_second };
    let alone = Plan { job, messages, bounds: none, ..plan.clone() };
    let during = Plan { bounds: Bounds { min_rate: None, ..plan.bounds }, ..alone.clone() };
    participants.set_messages(messages);
    let (alone, participants) = measure(&alone, participants).await?;
    let mut searches = 0;
    let (during, participants) = tokio::select! {
        measured = measure(&during, participants) => measured?,
        failed = search_repeatedly(&reader, &mut searches) => match failed? {},
    };
    participants.close().await;
    Ok(SearchReport {
        system: "rustchat",
        job: "search",
        searched,
        first_ms: ms(first),
        complete_ms: ms(complete),
        searches,
        verdict: during.figures.verdict.clone(),
        alone,
        during,
    })
}

/// Searches until the first result, or to the end. Returns how long that took, and how many
/// messages were searched.
async fn look_for(client: &Client, word: &str, first: bool) -> anyhow::Result<(Duration, u64)> {
    let begin = Instant::now();
    let query = SearchQuery { words: vec![word.to_owned()], ..SearchQuery::default() };
    let mut search = client.search(query).await?;
    loop {
        let part = timeout(DEADLINE, search.next()).await.context("a search takes too long")?;
        match part.context("the search stopped before its end")?? {
            SearchPart::Found { runs, searched, .. } if first && !runs.is_empty() => {
                return Ok((begin.elapsed(), searched));
            }
            SearchPart::Found { .. } => {}
            SearchPart::End { .. } if first => bail!("the search found nothing"),
            SearchPart::End { searched, .. } => return Ok((begin.elapsed(), searched)),
        }
    }
}

/// Searches in a loop, and counts the searches.
async fn search_repeatedly(client: &Client, searches: &mut u64) -> anyhow::Result<Infallible> {
    loop {
        look_for(client, NOWHERE, false).await?;
        *searches += 1;
    }
}

fn ms(time: Duration) -> f64 {
    time.as_secs_f64() * 1000.0
}

impl SearchReport {
    pub fn text(&self) -> String {
        let alone = &self.alone.figures;
        let during = &self.during.figures;
        format!(
            "search: {} messages of {} bytes on {} servers ({}, {})\n\
             \x20 first result after {:.1} ms, complete after {:.1} ms\n\
             \x20 {} messages of others a second: p99 {:.2} ms, and {:.2} ms during {} searches{}",
            self.searched,
            alone.size,
            self.alone.servers,
            self.alone.store,
            secured(alone.tls),
            self.first_ms,
            self.complete_ms,
            self.alone.rate.unwrap_or(0),
            alone.p99_ms,
            during.p99_ms,
            self.searches,
            Verdict::line(self.verdict.as_ref()),
        )
    }
}
