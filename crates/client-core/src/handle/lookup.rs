//! Looks up the names of recipients once a server answers, so that their messages can be sent.

use super::{Client, QuestionSender};
use crate::ClientError;
use crate::timer::until;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use rustchat_chat::command::Target;
use rustchat_chat::refusal::Refusal;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// Delay before a retry if another cluster does not answer or the disk is full.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// How long [`Client::present_owner`] waits for a server that seems to be connected.
const OWNER_TIME: Duration = Duration::from_secs(2);

impl Client {
    /// The present owner of a name that `previous` had. That is still `previous` if no server
    /// answers, and for a renamed room whose name no other room has taken.
    pub async fn present_owner(&self, name: &str, previous: Target) -> Result<Target, Refusal> {
        if !self.shared.queue().is_accepting() {
            return Ok(previous);
        }
        match timeout(OWNER_TIME, self.questions.recipient(name, Some(previous))).await {
            Ok(Ok(target)) => Ok(target),
            Ok(Err(ClientError::Refused(refusal)))
                if !is_temporary(refusal)
                    && !matches!(refusal, Refusal::NoSuchConversation | Refusal::Unreachable) =>
            {
                Err(refusal)
            }
            _ => Ok(previous),
        }
    }

    /// Lets messages to this name follow the room if it is renamed, until another room takes it.
    pub fn follow_room(&self, name: &str, room: Target) {
        self.shared.queue().follow(name, room);
    }
}

fn is_temporary(refusal: Refusal) -> bool {
    refusal.is_temporary() || matches!(refusal, Refusal::Protocol | Refusal::NotUpgraded)
}

/// Runs until the client ends.
pub(super) async fn run(questions: QuestionSender) {
    let shared = questions.shared.clone();
    let mut changes = shared.queue().changes();
    let mut asking = FuturesUnordered::new();
    // When each name may be looked up next; `None` while a lookup runs.
    let mut due: BTreeMap<String, Option<Instant>> = BTreeMap::new();
    loop {
        let (lookups, is_due) = {
            let queue = shared.queue();
            (queue.lookups(), queue.is_due())
        };
        let now = Instant::now();
        due.retain(|name, at| at.is_none() || lookups.iter().any(|one| one.name == *name));
        for lookup in lookups {
            let at = due.entry(lookup.name.clone()).or_insert(Some(now));
            if at.is_some_and(|at| at <= now) {
                *at = None;
                let questions = questions.clone();
                asking.push(async move {
                    let found = questions.recipient(&lookup.name, lookup.previous).await;
                    (lookup, found)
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
            Some((lookup, found)) = asking.next() => {
                let result = match found {
                    Ok(target) => Some(Ok(target)),
                    Err(ClientError::Refused(why)) if !is_temporary(why) => Some(Err(why)),
                    Err(_) => None,
                };
                // After a success, later messages to the name need a lookup of their own at once.
                let delay = if matches!(result, Some(Ok(_))) { Duration::ZERO } else { RETRY_DELAY };
                due.insert(lookup.name.clone(), Some(Instant::now() + delay));
                if let Some(result) = result {
                    shared.queue().on_lookup(&lookup, result);
                    shared.moved.notify_waiters();
                    shared.wake.notify_one();
                }
            }
            () = until(next) => {}
        }
    }
}
