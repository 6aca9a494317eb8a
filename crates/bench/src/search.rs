//! The search benchmark: the time to the first result and to the end of a search in many messages,
//! and the latency that searches add to other messages.

use crate::clients::DEADLINE;
use crate::measure::{log_in, measure};
use crate::numbers::ms;
use crate::report::Report;
use crate::stream::StreamReport;
use crate::verdict::Bounds;
use crate::{Job, Plan};
use anyhow::{Context, bail};
use rustchat_client_core::{Client, SearchPart, SearchQuery};
use serde::Serialize;
use std::convert::Infallible;
use std::time::Instant;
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
pub struct SearchFigures {
    /// Messages that a search reads to its end.
    pub searched: u64,
    /// Milliseconds until the first result of a word that every message has.
    pub first_ms: f64,
    /// Milliseconds until the end of a search without matches.
    pub complete_ms: f64,
    /// Searches that were completed while others sent messages.
    pub searches: u64,
    /// The messages of others without searches.
    pub alone: StreamReport,
    /// The same during searches, one after the other.
    pub during: StreamReport,
}

/// Sends `plan.messages` messages to one receiver, who then searches them. The job in `plan` is
/// ignored.
///
/// # Errors
/// Clients cannot register, or fail later.
pub async fn run(plan: &Plan, search: SearchPlan) -> anyhow::Result<Report<SearchFigures>> {
    let none = Bounds::default();
    let fill = Plan { job: Job::Stream, bounds: none, ..plan.clone() };
    let participants = log_in(&fill).await?;
    let (_, mut participants) = measure(&fill, participants).await?;
    let reader = participants.receivers.first().map(|(person, _)| person.client.clone());
    let reader = reader.context("nobody has received the messages")?;
    let (first_ms, _) = look_for(&reader, COMMON, true).await?;
    let (complete_ms, searched) = look_for(&reader, NOWHERE, false).await?;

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
    let figures = SearchFigures { searched, first_ms, complete_ms, searches, alone, during };
    Ok(figures.report(search.per_second))
}

/// Searches until the first result, or to the end. Returns the milliseconds taken, and how many
/// messages were searched.
async fn look_for(client: &Client, word: &str, first: bool) -> anyhow::Result<(f64, u64)> {
    let begin = Instant::now();
    let query = SearchQuery { words: vec![word.to_owned()], ..SearchQuery::default() };
    let mut search = client.search(query).await?;
    loop {
        let part = timeout(DEADLINE, search.next()).await.context("a search takes too long")?;
        match part.context("the search stopped before its end")?? {
            SearchPart::Found { runs, searched, .. } if first && !runs.is_empty() => {
                return Ok((ms(begin.elapsed()), searched));
            }
            SearchPart::Found { .. } => {}
            SearchPart::End { .. } if first => bail!("the search found nothing"),
            SearchPart::End { searched, .. } => return Ok((ms(begin.elapsed()), searched)),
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

impl SearchFigures {
    fn report(self, rate: u32) -> Report<Self> {
        let Self { searched, first_ms, complete_ms, searches, alone, during } = &self;
        let setup = alone.details.setup(alone.figures.tls);
        let lines = [
            format!("{searched} messages of {} bytes on {setup}", alone.figures.size),
            format!("first result after {first_ms:.1} ms, complete after {complete_ms:.1} ms"),
            format!(
                "{rate} messages of others a second: p99 {:.2} ms, and {:.2} ms during {searches} \
                 searches",
                alone.figures.p99_ms, during.figures.p99_ms
            ),
        ];
        let verdict = during.verdict.clone();
        Report::new("search", self, &lines, verdict)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FIGURES, assert_json, assert_text, details};

    #[test]
    fn the_report_has_its_released_form() {
        let alone = details(Job::Stream).report(FIGURES, Bounds::default());
        let mut during = alone.clone();
        during.figures.p99_ms = 9.0;
        let [one, two] = [&alone, &during].map(|report| serde_json::to_string(report).unwrap());
        let figures = SearchFigures {
            searched: 70,
            first_ms: 1.5,
            complete_ms: 8.0,
            searches: 4,
            alone,
            during,
        };
        let report = figures.report(5);
        assert_json(
            &report,
            &format!(
                r#"{{"system":"rustchat", "job":"search", "searched":70, "first_ms":1.5,
                "complete_ms":8.0, "searches":4, "alone":{one}, "during":{two},
                "verdict":null}}"#
            ),
        );
        assert_text(
            &report,
            &[
                "search: 70 messages of 100 bytes on 3 servers (embedded, TLS)",
                "  first result after 1.5 ms, complete after 8.0 ms",
                "  5 messages of others a second: p99 2.50 ms, and 9.00 ms during 4 searches",
            ],
        );
    }
}
