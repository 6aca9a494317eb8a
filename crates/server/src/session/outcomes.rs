//! Looks up the outcomes of messages whose events a session did not get.

use super::output::Outcomes;
use super::pending_sends;
use crate::history::{History, HistoryError};
use crate::state_reader::StateReader;
use rustchat_chat::command::Target;
use rustchat_chat::event::Outcome;
use rustchat_chat::ids::{DeviceId, ONLY_GROUP, Seq};
use rustchat_chat::refusal::Refusal;
use rustchat_chat::state::State;
use rustchat_wire::message::OutcomeRun;

/// Collects the outcomes of a device's messages in order: refusals from the state, commits from the
/// store. Stops at the first message without an outcome.
pub(crate) async fn outcomes(
    history: &History,
    state: &StateReader,
    device: DeviceId,
    from: u64,
    to: u64,
    target: Target,
) -> Result<Outcomes, HistoryError> {
    let (refused, applied) = state.read(|r| {
        let sent = r.state.sent(device, ONLY_GROUP);
        (sent.map_or_else(Vec::new, |sent| pending_sends::refused(sent, from, to)), r.applied)
    });
    let mut runs = Vec::new();
    let mut next = from;
    while next <= to {
        let found = match refused.iter().find(|run| run.first_number == next) {
            Some(run) => Ok(Some(*run)),
            None => first_accepted(history, state, device, next, to, target).await,
        };
        match found {
            Ok(Some(run)) => {
                next += u64::from(run.count);
                runs.push(run);
            }
            Err(error) if runs.is_empty() => return Err(error),
            // The client gets the outcomes so far, and the others are looked up again.
            Ok(None) | Err(_) => break,
        }
    }
    Ok(Outcomes { runs, upto: next - 1, applied })
}

/// The outcome of the first messages of `from..=to`, which apply has accepted.
async fn first_accepted(
    history: &History,
    state: &StateReader,
    device: DeviceId,
    from: u64,
    to: u64,
    target: Target,
) -> Result<Option<OutcomeRun>, HistoryError> {
    // Decided before the lookup: a message that gets its seq meanwhile is not lost.
    let if_missing = lost_outcome(state, device, from);
    let lookup = history.sent_index(device, ONLY_GROUP, from).await;
    if let Ok(Some(sent)) = lookup {
        let first_seq = sent.first_seq + (from - sent.first_number);
        return Ok(Some(OutcomeRun {
            first_number: from,
            count: u32::try_from(sent.last_number.min(to) - from + 1).unwrap_or(u32::MAX),
            outcome: Outcome::Committed {
                conversation: sent.conversation,
                first_seq,
                at_ms: sent.at_ms,
            },
        }));
    }
    // Read the state after the lookup: a message that has got its seq is in the store soon.
    if let Some(run) = unplaced_outcome(state, device, from) {
        return Ok(Some(run));
    }
    // A message is missing only if all holders have answered.
    lookup?;
    let removed = state.read(|r| removed_outcome(&r.state, device, from, target));
    Ok(removed.or(if_missing))
}

/// The outcome of a message that retention has removed. The state remembers the position of only
/// the device's last such message. An earlier one gets the seq of a removed message in its own
/// conversation, so that a client takes it neither for a kept message nor for another conversation's.
fn removed_outcome(
    state: &State,
    device: DeviceId,
    number: u64,
    target: Target,
) -> Option<OutcomeRun> {
    let last = state.sent(device, ONLY_GROUP)?.space.last_removed;
    let distance = last.number.checked_sub(number)?;
    let conversation = match target {
        Target::Conversation(id) => id,
        Target::User(other) => {
            let direct = state.owner(device).and_then(|sender| state.direct(sender, other));
            direct.unwrap_or(last.conversation)
        }
    };
    let seq = match conversation == last.conversation {
        true => last.seq.saturating_sub(distance),
        false => state.removed_upto(conversation),
    };
    // Nothing has expired there, so the message is lost.
    if state.removed_upto(conversation) == Seq::ZERO && !state.shards().incomplete.is_empty() {
        return None;
    }
    let first_seq = seq.max(Seq::FIRST);
    let outcome = Outcome::Committed { conversation, first_seq, at_ms: last.at_ms };
    Some(OutcomeRun { first_number: number, count: 1, outcome })
}

fn unplaced_outcome(state: &StateReader, device: DeviceId, number: u64) -> Option<OutcomeRun> {
    state.read(|r| pending_sends::unplaced(r.state.sent(device, ONLY_GROUP)?, number, number).pop())
}

/// The outcome to report if a lookup that begins now does not find a message that has a seq. `None`
/// unless the cluster has lost history.
fn lost_outcome(state: &StateReader, device: DeviceId, number: u64) -> Option<OutcomeRun> {
    let has_losses = state.read(|r| !r.state.shards().incomplete.is_empty());
    let outcome = Outcome::Refused(Refusal::MessageLost);
    let may_be_lost = has_losses && unplaced_outcome(state, device, number).is_none();
    may_be_lost.then_some(OutcomeRun { first_number: number, count: 1, outcome })
}
