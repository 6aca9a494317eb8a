//! Looks up the names of recipients once a server answers, so that their messages can be sent.

use super::QuestionSender;
use crate::chat::refusal::Refusal;
use crate::client::ClientError;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// Delay before a retry if another cluster does not answer or the disk is full.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Runs until the client ends.
pub(super) async fn run(questions: QuestionSender) {
    let shared = questions.shared.clone();
    let mut changes = shared.outbox().changes();
    let mut asking = FuturesUnordered::new();
    // When each name may be looked up next; `None` while a lookup runs.
    let mut due: BTreeMap<String, Option<Instant>> = BTreeMap::new();
    loop {
        let (names, is_due) = {
            let outbox = shared.outbox();
            (outbox.unknown_names(), outbox.is_due())
        };
        let now = Instant::now();
        due.retain(|name, at| at.is_none() || names.contains(name));
        for name in names {
            let at = due.entry(name.clone()).or_insert(Some(now));
            if at.is_some_and(|at| at <= now) {
                *at = None;
                let questions = questions.clone();
                asking.push(async move {
                    let found = questions.recipient(&name).await;
                    (name, found)
                });
            }
        }
        if is_due {
            shared.wake.notify_one();
        }
        let again = is_due.then(|| now + RETRY_DELAY);
        let next = due.values().copied().flatten().chain(again).min();
        tokio::select! {
            () = shared.ended.cancelled() => return,
            changed = changes.changed() => if changed.is_err() { return },
            Some((name, found)) = asking.next() => {
                let result = match found {
                    Ok(target) => Some(Ok(target)),
                    Err(ClientError::Refused(refusal)) => Some(Err(refusal)),
                    Err(_) => None,
                };
                due.insert(name.clone(), Some(Instant::now() + RETRY_DELAY));
                match result {
                    Some(Err(Refusal::Overloaded | Refusal::Protocol | Refusal::NotUpgraded)) | None => {}
                    Some(result) => {
                        shared.outbox().named(&name, result);
                        shared.moved.notify_waiters();
                    }
                }
            }
            () = until(next) => {}
        }
    }
}

async fn until(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => std::future::pending().await,
    }
}
