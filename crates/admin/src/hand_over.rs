//! Keeps the history readable when a server is drained or removed. Before a removal, a server that
//! is up hands its slots over.

use crate::propose::commit;
use crate::reply::AdminError;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{NodeId, RaftId};
use rustchat_chat::shards::{SLOTS, ShardCommand, Slot, Slots};
use rustchat_chat::state::State as Chat;
use rustchat_report::space::size;
use rustchat_server::ServerHandle;
use rustchat_server::shards::{Shards, Shortfall, is_first_plan_due};
use rustchat_wire::status::{HolderView, ShardStatus};
use std::time::Duration;
use tokio::time::Instant;

/// A server is assigned slots again this long after the last request to remove it, so an
/// interrupted command leaves nothing to clean up.
const LEASE_MS: u64 = 3 * 60 * 1000;
/// One request waits this long for the copies, and then answers with the progress.
const WAIT: Duration = Duration::from_secs(10);
/// A refusal is checked again for this long, because the other servers' reports lag.
const REPORT_LAG: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum HandOver {
    /// The server can be removed.
    Done,
    /// Slots are still being copied. Holds a description of the progress.
    Moving(String),
}

/// Describes the effect of a server's removal on the history, if it has any.
pub(crate) async fn preview(
    shards: &Shards,
    node_id: NodeId,
    accept_loss: bool,
) -> Result<Option<String>, AdminError> {
    let (placement, pending) = check(shards, node_id, accept_loss).await?;
    Ok(match (endangered(&placement, node_id).len(), pending.len()) {
        (0, 0) => shards.shortfall(node_id, Slots::ALL, &[]).map(|Shortfall { holder, .. }| {
            format!("the messages that server {holder} has missed may be lost")
        }),
        (0, pending) => {
            Some(format!("it first hands over {pending} of {SLOTS} slots of the history"))
        }
        (lost, _) => Some(format!("up to {lost} of {SLOTS} slots of the history are lost")),
    })
}

/// Begins or continues the hand-over, and waits a while for its end.
pub(crate) async fn advance(
    shards: &Shards,
    node_id: NodeId,
    accept_loss: bool,
) -> Result<HandOver, AdminError> {
    let end = Instant::now() + WAIT;
    let mut is_renewed = false;
    loop {
        // A first plan could give the server copies that the others then drop.
        let is_up = shards.server.node.live().into_iter().any(|id| id.node_id() == node_id);
        let awaits_plan = is_up && is_first_plan_due(shards).await;
        let (placement, pending) = check(shards, node_id, accept_loss).await?;
        // Renewed even if nothing is pending: no later plan or removal may rely on this server.
        if let Some(own) = placement.server(node_id).filter(|own| own.is_up && !is_renewed) {
            lease(&shards.server, own.raft_id, shards.server.node.now_ms() + LEASE_MS).await?;
            is_renewed = true;
        } else if pending.is_empty() && !awaits_plan {
            return Ok(HandOver::Done);
        } else if Instant::now() >= end {
            return Ok(HandOver::Moving(progress(&placement, node_id, pending)));
        } else {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// The placement and the [`pending_slots`], unless the removal is refused.
async fn check(
    shards: &Shards,
    node_id: NodeId,
    accept_loss: bool,
) -> Result<(ShardStatus, Slots), AdminError> {
    let end = Instant::now() + REPORT_LAG;
    loop {
        let placement = shards.status();
        let pending = judge_removal(shards, &placement, node_id, accept_loss);
        if pending.is_ok() || Instant::now() >= end {
            return pending.map(|pending| (placement, pending));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn judge_removal(
    shards: &Shards,
    placement: &ShardStatus,
    node_id: NodeId,
    accept_loss: bool,
) -> Result<Slots, AdminError> {
    let pending = match pending_slots(placement, node_id, accept_loss, |id| shards.is_current(id)) {
        Ok(slots) if !accept_loss => {
            check_backlog(shards, placement, node_id, slots).map(|()| slots)
        }
        pending => pending,
    };
    // A server that only seems to be down must cause neither a refusal nor a removal without a
    // hand-over.
    let mut decisive =
        placement.servers.iter().filter(|server| pending.is_err() || server.node_id == node_id);
    match decisive.find_map(|server| cut_off(shards, server)) {
        Some(refusal) => Err(refusal),
        None => pending,
    }
}

/// Fails if the server has a needed copy of messages that an absent holder has missed.
fn check_backlog(
    shards: &Shards,
    placement: &ShardStatus,
    node_id: NodeId,
    pending: Slots,
) -> Result<(), AdminError> {
    // The slots that a running server hands over are checked once they have moved.
    let is_up = placement.server(node_id).is_some_and(|own| own.is_up);
    let slots = if is_up { !pending } else { Slots::ALL };
    let Some(Shortfall { holder, copies, needed }) = shards.shortfall(node_id, slots, &[]) else {
        return Ok(());
    };
    let (has, start) = match is_up {
        true => ("has", format!("server {holder}")),
        false => ("is down and may have", format!("servers {node_id} and {holder}")),
    };
    Err(AdminError::refused(format!(
        "server {node_id} {has} messages that server {holder}, which holds their slots, has missed; \
         without it, {copies} of {needed} needed copies are left: start {start} and run `rustchat \
         status --wait settled`; to risk losing these messages permanently, add --accept-loss"
    )))
}

/// The refusal if a server answers others, but is not connected to this one.
fn cut_off(shards: &Shards, server: &HolderView) -> Option<AdminError> {
    if server.is_up {
        return None;
    }
    let other = shards.reached_by(server.raft_id)?;
    Some(AdminError::refused(format!(
        "server {} runs, but cannot be reached from this server ({}): check the network, or send \
         the command to server {other}, which reaches it",
        server.node_id, shards.server.node_id
    )))
}

async fn lease(server: &ServerHandle, raft_id: RaftId, until_ms: u64) -> Result<(), AdminError> {
    // Another request may have set a slightly earlier time since.
    let is_leaving = |chat: &Chat| {
        let server = chat.shards().server(raft_id);
        server.is_none_or(|own| own.leaving_until_ms >= until_ms - LEASE_MS / 10).then_some(Ok(()))
    };
    commit(server, &[Command::Shards(ShardCommand::Leave { raft_id, until_ms })], is_leaving).await
}

/// The server's slots of which no running server has a copy. They include unmerged slots, unless
/// the server runs and can hand its parts over.
fn endangered(placement: &ShardStatus, node_id: NodeId) -> Slots {
    let down = placement.servers.iter().filter(|server| server.node_id == node_id && !server.is_up);
    let wanted = down.fold(Slots::NONE, |slots, server| slots | server.wanted);
    (held_by(placement, node_id) - held_slots(placement.up())) | (wanted & placement.unmerged())
}

/// The slots whose holders are all down, and whose new messages only this server stores.
fn only_stand_in_for(placement: &ShardStatus, node_id: NodeId) -> Slots {
    let Some(own) = placement.server(node_id).filter(|own| own.is_up) else { return Slots::NONE };
    let others = placement.up().filter(|server| server.node_id != node_id && !server.is_leaving);
    let slots = own.wanted - held_slots(placement.up()) - placement.unmerged();
    others.fold(slots, |rest, server| rest - server.wanted)
}

/// The slots that a server holds under any of its Raft IDs.
fn held_by(placement: &ShardStatus, node_id: NodeId) -> Slots {
    held_slots(placement.servers.iter().filter(|server| server.node_id == node_id))
}

fn held_slots<'a>(servers: impl Iterator<Item = &'a HolderView>) -> Slots {
    servers.fold(Slots::NONE, |slots, server| slots | server.held)
}

/// The refusal of a drain, if history cannot be read once this server and the `drained` ones stop.
pub(crate) async fn drain_refusal(
    shards: &Shards,
    node_id: NodeId,
    drained: &[NodeId],
) -> Option<AdminError> {
    let last = last_copies(shards, node_id, drained).await.len();
    let placement = shards.status();
    let text = if last > 0 {
        let advice = match placement.needed_copies {
            1 => "raise `copies` or the `capacity` of another server",
            _ => "start or undrain the other servers",
        };
        format!(
            "server {node_id} has the last live copy of {last} of {SLOTS} slots of the history, \
             which nobody can read while it is stopped: {advice} and run `rustchat status --wait \
             settled`, or add --yes"
        )
    } else {
        placement.server(node_id).filter(|own| own.is_up)?;
        let shortfall = shards.shortfall(node_id, Slots::ALL, drained);
        let holder = shortfall.filter(|shortfall| shortfall.copies == 0)?.holder;
        format!(
            "server {node_id} has the last live copy of messages that server {holder} has missed \
             and needs to catch up: start server {holder} and run `rustchat status --wait \
             settled`, or add --yes"
        )
    };
    let cut_off = placement.servers.iter().find_map(|server| cut_off(shards, server));
    Some(cut_off.unwrap_or_else(|| AdminError::refused(text)))
}

/// The slots that nobody can read once this server and the `drained` ones stop. Holders that lag
/// get a while to catch up.
async fn last_copies(shards: &Shards, node_id: NodeId, drained: &[NodeId]) -> Slots {
    let end = Instant::now() + WAIT;
    loop {
        let mut placement = shards.status();
        placement.servers.retain(|server| !drained.contains(&server.node_id));
        let others = held_slots(placement.up().filter(|server| server.node_id != node_id));
        let is_hopeless = !(placement.last_copies(node_id) - others).is_empty();
        placement.servers.retain(|one| one.node_id == node_id || shards.is_current(one.raft_id));
        let last = placement.last_copies(node_id);
        if last.is_empty() || is_hopeless || Instant::now() >= end {
            return last;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The slots that others must copy, or catch up with, before the server is removed.
fn pending_slots(
    placement: &ShardStatus,
    node_id: NodeId,
    accept_loss: bool,
    is_current: impl Fn(RaftId) -> bool,
) -> Result<Slots, AdminError> {
    let count = endangered(placement, node_id).len();
    if count > 0 && !accept_loss {
        return Err(AdminError::refused(format!(
            "server {node_id} is down or cut off, and holds {count} of {SLOTS} slots of the history \
             of which no reachable server has a copy: start it, or another server that holds them; \
             to lose these messages permanently, add --accept-loss"
        )));
    }
    let count = only_stand_in_for(placement, node_id).len();
    if count > 0 && !accept_loss {
        return Err(AdminError::refused(format!(
            "server {node_id} stores the new messages of {count} of {SLOTS} slots whose holders are \
             all down: start or remove those servers first; to risk losing these messages \
             permanently, add --accept-loss"
        )));
    }
    let Some(own) = placement.server(node_id).filter(|own| own.is_up) else {
        // A server that is down hands nothing over, but the other holders must be current.
        let stale = held_slots(placement.up())
            - held_slots(placement.up().filter(|one| is_current(one.raft_id)));
        return Ok(if accept_loss { Slots::NONE } else { held_by(placement, node_id) & stale });
    };
    let stored = own.held | own.wanted;
    let recipients = recipients(placement, node_id);
    let live_recipients = recipients.iter().filter(|server| server.is_up).count();
    if live_recipients == 0 && !stored.is_empty() {
        return Err(AdminError::refused(format!(
            "server {node_id} is the last running server with capacity, so its history has nowhere \
             to go: set `capacity` above 0 on a server that stays, or start one that has it"
        )));
    }
    let is_safe = |slot: Slot| {
        // Surplus copies may be dropped at any moment.
        let holders =
            recipients.iter().filter(|server| (server.held & server.wanted).contains(slot));
        let live = holders.clone().filter(|one| one.is_up && is_current(one.raft_id)).count();
        // No running server could add a copy, or there are enough and one can be read.
        live == live_recipients || live > 0 && holders.count() >= placement.planned_copies as usize
    };
    Ok(stored.iter().filter(|slot| !is_safe(*slot)).collect())
}

/// The servers that may get the slots of one that leaves. If none has capacity, all share them.
fn recipients(placement: &ShardStatus, leaving: NodeId) -> Vec<&HolderView> {
    let are_all_equal = placement.servers.iter().all(|server| server.capacity == 0);
    let staying =
        placement.servers.iter().filter(|server| server.node_id != leaving && !server.is_leaving);
    staying.filter(|server| server.capacity > 0 || are_all_equal).collect()
}

fn progress(placement: &ShardStatus, node_id: NodeId, pending: Slots) -> String {
    if pending.is_empty() {
        return format!("server {node_id} is not removed yet: the history is about to be sharded");
    }
    if placement.server(node_id).is_some_and(|own| !own.is_up) {
        return format!("server {node_id} is not removed yet: the other holders are catching up");
    }
    let slots = pending.len();
    let bytes = size(placement.bytes_to_copy());
    let mut text = format!(
        "server {node_id} is handing its history over: {slots} of {SLOTS} slots left, {bytes} to copy"
    );
    let blocks = |server: &&HolderView| !server.is_up && !(server.wanted & pending).is_empty();
    if let Some(HolderView { node_id, .. }) = placement.servers.iter().find(blocks) {
        text += &format!(
            "; server {node_id} cannot be reached from this server: start it, remove it, or wait \
             for repair_after"
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The number of pending slots of server 1, or the refusal.
    fn pending(placement: &ShardStatus) -> Result<u32, String> {
        pending_slots(placement, NodeId(1), false, |_| true)
            .map(Slots::len)
            .map_err(|error| error.text)
    }

    #[test]
    fn only_copies_that_stay_let_a_server_go() {
        assert_eq!(pending(&ShardStatus::default()), Ok(0));
        assert_eq!(pending(&ShardStatus::example(2, &["01", "023", "123"])), Ok(128));
        let copied = ShardStatus::example(2, &["01", "0123", "01", "23"]);
        assert_eq!(pending(&copied), Ok(0));
        let changes: [fn(&mut HolderView); 3] =
            [|s| s.is_leaving = true, |s| s.wanted = Slots::NONE, |s| s.held = Slots::NONE];
        for change in changes {
            let mut placement = copied.clone();
            change(&mut placement.servers[2]);
            assert_eq!(pending(&placement), Ok(128));
        }
        let mut placement = copied;
        placement.servers[1].is_up = false;
        assert_eq!(pending(&placement), Ok(0), "it leaves as many live copies as it found");
        placement.servers[2].is_up = false;
        assert_eq!(pending(&placement), Ok(128), "it has the last live copy");
    }

    #[test]
    fn a_server_that_may_have_the_only_copy_of_new_messages_stays() {
        let mut placement = ShardStatus::example(1, &["0", "12", "3"]);
        placement.servers[2].is_up = false;
        let lost = placement.servers[2].held;
        placement.servers[0].wanted |= lost;
        assert!(pending(&placement).unwrap_err().contains("stores the new messages of 64"));

        placement.servers[1].wanted |= lost;
        placement.servers.pop();
        placement.incomplete = lost;
        assert_eq!(pending(&placement), Ok(128), "it hands its parts over");
        assert_eq!(placement.last_copies(NodeId(1)).len(), 128);
        placement.servers[0].is_up = false;
        assert_eq!(endangered(&placement, NodeId(1)).len(), 128);
    }

    #[test]
    fn a_server_goes_if_the_others_cannot_do_better() {
        let mut placement = ShardStatus::example(3, &["0123", "0123", "0123", ""]);
        assert_eq!(pending(&placement), Ok(256));
        placement.servers[3].is_up = false;
        assert_eq!(pending(&placement), Ok(0));
    }

    #[test]
    fn a_holder_that_lags_is_waited_for() {
        let mut placement = ShardStatus::example(2, &["0123", "0123"]);
        for is_up in [true, false] {
            placement.servers[0].is_up = is_up;
            assert_eq!(pending(&placement), Ok(0));
            assert_eq!(
                pending_slots(&placement, NodeId(1), false, |id| id != RaftId(2)),
                Ok(Slots::ALL)
            );
        }
    }

    #[test]
    fn the_last_server_with_capacity_stays() {
        let mut placement = ShardStatus::example(1, &["0123", ""]);
        placement.servers[1].capacity = 0;
        assert!(pending(&placement).unwrap_err().contains("set `capacity`"));
        placement.servers[0].capacity = 0;
        assert_eq!(pending(&placement), Ok(256));
    }

    #[test]
    fn a_dead_server_goes_at_once_unless_it_has_a_last_copy() {
        let mut placement = ShardStatus::example(2, &["01", "023", "123"]);
        placement.servers[0].is_up = false;
        assert_eq!(pending(&placement), Ok(0));
        placement.servers[1].is_up = false;
        assert!(pending(&placement).unwrap_err().contains("64 of 256 slots"));
        assert_eq!(pending_slots(&placement, NodeId(1), true, |_| true), Ok(Slots::NONE));
    }
}
