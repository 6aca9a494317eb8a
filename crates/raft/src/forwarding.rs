//! A follower forwards its queue to the leader. Items may be lost, but keep their order.

use super::consensus::{Consensus, Leader};
use super::flow::{OpenCall, Step, Window};
use super::peers::{Mesh, slowest_transit};
use super::proposals::{Proposal, Queue};
use super::speed::Forwards;
use super::stop::StopSignal;
use bytes::Bytes;
use rustchat_chat::ids::NodeId;
use rustchat_wire::peer::MessageKind;
use rustchat_wire::raft::{Forward, ForwardedItem, decode_forward_answer};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

/// Deadline for the leader to queue forwarded items. After it they are lost.
const FORWARD_TIME: Duration = Duration::from_secs(5);
/// Delay before items are offered again to a leader that did not accept them.
const RETRY_INTERVAL: Duration = Duration::from_millis(5);

enum Outcome {
    /// The leader has the items.
    Taken,
    /// The leader may have the items.
    Unknown,
    /// The server does not lead, and has not taken this message.
    Declined(Bytes),
}

/// Forwards items for as long as this server leads.
pub(super) async fn run(
    queue: &mut Queue,
    consensus: &Consensus,
    stop: &StopSignal,
    leader: NodeId,
) {
    let Some(mesh) = consensus.mesh() else { return };
    let leads = || stop.reason().is_none() && consensus.leader() == Leader::Other(leader);
    let forwards = &consensus.speed.forwards;
    let on_loss = || consensus.applied.submissions.on_loss();
    tokio::select! {
        biased;
        () = forward(queue, leads, |payload| offer(&mesh, forwards, leader, payload), on_loss) => {}
        () = consensus.stops_following(leader) => {}
    }
    forwards.clear();
    on_loss();
}

async fn forward(
    queue: &mut Queue,
    leads: impl Fn() -> bool,
    offer: impl Fn(Bytes) -> OpenCall<Outcome>,
    on_loss: impl Fn(),
) {
    let mut window = Window::new(1);
    loop {
        match window.next(queue.first()).await {
            Step::Send(None) => return,
            Step::Send(Some(first)) if !leads() => return queue.put_back(first),
            Step::Send(Some(first)) => window.push(offer(encode(queue.gather(first)))),
            Step::Answer(Outcome::Taken) => {}
            Step::Answer(Outcome::Unknown) => on_loss(),
            Step::Answer(Outcome::Declined(payload)) => {
                let declined = last_declined(payload, &mut window).await;
                offer_again(declined, &leads, &offer).await;
                // Batches that others have overtaken were dropped.
                on_loss();
            }
        }
    }
}

/// Waits for all answers, and returns the declined messages that no later one has overtaken.
async fn last_declined(first: Bytes, window: &mut Window<Outcome>) -> VecDeque<Bytes> {
    let mut declined = VecDeque::from([first]);
    while let Some(outcome) = window.answer().await {
        match outcome {
            Outcome::Taken | Outcome::Unknown => declined.clear(),
            Outcome::Declined(payload) => declined.push_back(payload),
        }
    }
    declined
}

/// This server may learn the result of an election before the new leader does, which accepts
/// nothing until then. Dropping the items would delay them: their submitters see no further change
/// of leader, so they do not retry soon.
async fn offer_again(
    mut declined: VecDeque<Bytes>,
    leads: impl Fn() -> bool,
    offer: impl Fn(Bytes) -> OpenCall<Outcome>,
) {
    while let Some(payload) = declined.pop_front() {
        tokio::time::sleep(RETRY_INTERVAL).await;
        if !leads() {
            return;
        }
        if let Outcome::Declined(payload) = offer(payload).answer.await {
            declined.push_front(payload);
        }
    }
}

fn encode(batch: Vec<Proposal>) -> Bytes {
    let item = |proposal: Proposal| ForwardedItem {
        bytes: proposal.item,
        messages: u32::try_from(proposal.messages).unwrap_or(u32::MAX),
    };
    Forward { items: batch.into_iter().map(item).collect() }.encode()
}

fn offer(
    mesh: &Mesh,
    forwards: &Arc<Forwards>,
    leader: NodeId,
    payload: Bytes,
) -> OpenCall<Outcome> {
    let deadline = FORWARD_TIME + slowest_transit(payload.len());
    let call = mesh.begin_call(leader, MessageKind::Forward, payload.clone(), deadline);
    forwards.on_sent(payload.len() as u64);
    let forwards = Arc::clone(forwards);
    call.map(move |answer| { forwards.on_answer(); match answer.map(decode_forward_answer) {
        Ok(Ok(false)) => Outcome::Declined(payload),
        Ok(_) => Outcome::Taken,
        Err(error) => {
            tracing::debug!(seat = leader.0, %error, "the leader may not have received some items");
            Outcome::Unknown } }})
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proposals;
    use futures::FutureExt as _;
    use rustchat_chat::limits::ENTRY_MESSAGES;
    use std::cell::RefCell;
    use tokio::time::{sleep, timeout};

    /// Forwards the batches a, b and c to a distant server that declines the offers with these
    /// numbers, and leads for `most` offers. Returns the offers, with the accepted ones in capitals.
    async fn offers(declines: &[usize], most: usize) -> String {
        let (proposals, mut queue) = proposals::queue();
        for item in ["a", "b", "c"] {
            proposals.submit(item.into(), ENTRY_MESSAGES).unwrap();
        }
        let round_trip = Duration::from_millis(80);
        let seen = RefCell::new(String::new());
        let offer = |payload: Bytes| {
            let letter = char::from(Forward::decode(payload.clone()).unwrap().items[0].bytes[0]);
            let (letter, outcome) = match declines.contains(&seen.borrow().len()) {
                true => (letter, Outcome::Declined(payload)),
                false => (letter.to_ascii_uppercase(), Outcome::Taken),
            };
            seen.borrow_mut().push(letter);
            let answer = sleep(round_trip).map(|()| outcome).boxed();
            OpenCall { answer, bytes: 1, round_trip: Some(round_trip) }
        };
        let leads = || seen.borrow().len() < most;
        drop(timeout(Duration::from_secs(9), forward(&mut queue, leads, offer, || ())).await);
        seen.into_inner()
    }

    #[tokio::test(start_paused = true)]
    async fn declined_batches_are_offered_again_in_order_while_the_server_leads() {
        assert_eq!(offers(&[], 9).await, "ABC");
        assert_eq!(offers(&[0, 1, 2, 3], 9).await, "abcaABC");
        assert_eq!(offers(&[0, 2], 9).await, "aBcC", "a must not follow b");
        assert_eq!(offers(&[0, 1, 2, 3], 4).await, "abca");
        assert_eq!(offers(&[], 2).await, "AB");
    }
}
