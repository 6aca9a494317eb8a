//! Administrators' orders: finds the server that can carry one out, checks whether it is safe, and
//! reports success only once it is committed. Changes of the membership run in the task of
//! [`super::membership`], one at a time.

use super::consensus::{Leader, Raft};
use super::context::NodeContext;
use super::events::EventBuilder;
use super::leader_transfer;
use super::membership_change::{self, CHANGE_TIME, MAX_LAG, first_raft_id};
use super::membership_requests::MembershipRequests;
use openraft::async_runtime::watch::WatchReceiver as _;
use rustchat_chat::ids::{LogIndex, NodeId, RaftId};
use rustchat_chat::limits;
use rustchat_os::clock::now_ms;
use rustchat_store::disk::DiskSpace;
use rustchat_wire::code::EventKind;
use rustchat_wire::message::host_port;
use rustchat_wire::peer::MessageKind;
use rustchat_wire::raft::{Member, Order, OrderAnswer, Ordered};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// Deadline of an order that is sent to another server.
const ORDER_TIME: Duration = Duration::from_secs(15);
/// Poll interval for the result of an order.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Time for a new leader to apply its first entry.
const NEW_LEADER_WAIT: Duration = Duration::from_secs(1);
/// How many servers an order is sent to while the leader changes.
const MAX_REDIRECTS: usize = 4;

/// Sends an order to the server that can carry it out.
pub(super) async fn route(
    ctx: &NodeContext,
    admissions: &MembershipRequests,
    ordered: Ordered,
) -> OrderAnswer {
    if let Order::Drain(node_id, on) = ordered.order {
        return if node_id == ctx.config().node_id {
            drain(ctx, on, ordered.dry_run).await
        } else {
            ask(ctx, node_id, &ordered).await
        };
    }
    let mut at = ctx.config().node_id;
    for _ in 0..MAX_REDIRECTS {
        let answer = if at == ctx.config().node_id {
            admissions.order(ordered.clone()).await
        } else {
            ask(ctx, at, &ordered).await
        };
        match answer {
            OrderAnswer::Leader(node_id) => at = node_id,
            answer => return answer,
        }
    }
    OrderAnswer::NotNow("the leader keeps changing: try again".into())
}

async fn ask(ctx: &NodeContext, node_id: NodeId, ordered: &Ordered) -> OrderAnswer {
    use super::peers::CallError as E;
    let Some(mesh) = ctx.consensus.mesh() else {
        return OrderAnswer::NotNow("this server is not running yet".into());
    };
    let unknown = || OrderAnswer::Unknown(format!("server {node_id} did not answer in time"));
    match mesh.call(node_id, MessageKind::Order, ordered.encode(), ORDER_TIME).await {
        Ok(answer) => OrderAnswer::decode(answer).unwrap_or_else(|_| unknown()),
        Err(E::NotConnected | E::Full | E::TooLong | E::Declined) => {
            OrderAnswer::NotNow(format!("there is no connection to server {node_id}"))
        }
        Err(E::Lost | E::Timeout) => unknown(),
    }
}

/// Drains this node, or ends the drain. A drained node accepts no clients and does not lead. The
/// server's sessions see it in the status.
pub(super) async fn drain(ctx: &NodeContext, on: bool, dry_run: bool) -> OrderAnswer {
    let node_id = ctx.config().node_id;
    let Some(view) = MembershipView::settled(ctx).await else {
        return OrderAnswer::NotNow("this server has not started yet".into());
    };
    if on
        && view.voters.contains(&view.own)
        && let Err(why) = view.has_majority_without(node_id, &view.voters)
    {
        return OrderAnswer::Refused(why);
    }
    let what = if on { "drained" } else { "no longer drained" };
    if dry_run {
        return OrderAnswer::Done(format!("server {node_id} would be {what}"));
    }
    let is_changed = ctx.consensus.elections.set_draining(on);
    if is_changed {
        let term = ctx.store.vote().map_or(0, |vote| vote.term);
        let text = format!("this server is {what}");
        ctx.events.record(EventBuilder::new(term, EventKind::Drain).granted(on).text(text));
    }
    if on {
        leader_transfer::transfer_leadership(ctx).await;
    }
    OrderAnswer::Done(match (is_changed, on) {
        (true, _) => format!("server {node_id} is {what}"),
        (false, true) => format!("server {node_id} is drained already"),
        (false, false) => format!("server {node_id} was not drained: nothing was changed"),
    })
}

/// Carries out an order on the leader. Called from one task.
pub(super) async fn execute(ctx: &NodeContext, ordered: Ordered) -> OrderAnswer {
    match settled_leader(ctx).await {
        Leader::ThisNode => {}
        Leader::Other(node_id) => return OrderAnswer::Leader(node_id),
        Leader::NotReady => {
            return OrderAnswer::NotNow("the leader has only just been elected: try again".into());
        }
        Leader::None => return OrderAnswer::NotNow("there is no leader".into()),
    }
    let (Some(raft), Some(view)) = (ctx.consensus.raft(), MembershipView::settled(ctx).await)
    else {
        return OrderAnswer::NotNow("this server has not started yet".into());
    };
    let dry = |text: String| OrderAnswer::Done(format!("dry run, nothing was changed: {text}"));
    match ordered.order {
        Order::Add(member) => match view.may_add(&member) {
            Err(why) => OrderAnswer::Refused(why),
            Ok(id) if ordered.dry_run => dry(view.majority_text(&view.voters, id)),
            Ok(id) => membership_change::add(raft, id, member).await,
        },
        Order::Address(member) => match view.may_move(&member) {
            Err(why) => OrderAnswer::Refused(why),
            Ok(_) if ordered.dry_run => dry(membership_change::address_text(&member, false)),
            Ok(nodes) => {
                let is_same = nodes.iter().all(|(id, node)| view.members.get(id) == Some(node));
                let text = membership_change::address_text(&member, is_same);
                membership_change::set_address(raft, nodes, text).await
            }
        },
        Order::Promote(node_id) => match view.may_promote(node_id) {
            Err(why) => OrderAnswer::Refused(why),
            Ok((id, voters)) if ordered.dry_run => dry(view.majority_text(&voters, id)),
            Ok((id, voters)) => {
                let text = format!("server {node_id} votes: {}", view.majority_text(&voters, id));
                membership_change::promote(raft, view.members.get(&id), id, voters, text).await
            }
        },
        Order::Remove(node_id) => match view.may_remove(node_id) {
            Err(why) => OrderAnswer::Refused(why),
            Ok((ids, voters)) if ordered.dry_run => {
                dry(view.majority_text(&voters, ids.first().copied().unwrap_or_default()))
            }
            // The member to remove is this leader: it transfers leadership, and the next leader
            // removes it.
            Ok((ids, _)) if ids.contains(&view.own) => {
                match transferred(ctx, raft, None).await {
                    Ok((node_id, _)) => OrderAnswer::Leader(node_id),
                    // Leadership came back, so the order starts again.
                    Err(_) if matches!(ctx.consensus.leader(), Leader::ThisNode) => {
                        OrderAnswer::Leader(ctx.config().node_id)
                    }
                    Err(answer) => answer,
                }
            }
            Ok((ids, voters)) => membership_change::remove(raft, node_id, ids, voters).await,
        },
        Order::Transfer(node_id) => match view.may_lead(node_id) {
            Err(why) => OrderAnswer::Refused(why),
            Ok(_) if ordered.dry_run => dry("leadership would move".into()),
            Ok(to) => transfer(ctx, raft, to).await,
        },
        Order::Drain(..) => {
            OrderAnswer::Refused("a drain must be sent to the server that it concerns".into())
        }
    }
}

/// The leader, after waiting briefly for a new one to apply its first entry.
async fn settled_leader(ctx: &NodeContext) -> Leader {
    let until = Instant::now() + NEW_LEADER_WAIT + ctx.consensus.slack();
    loop {
        match ctx.consensus.leader() {
            Leader::NotReady if Instant::now() < until => tokio::time::sleep(POLL_INTERVAL).await,
            leader => return leader,
        }
    }
}

async fn transfer(ctx: &NodeContext, raft: &Raft, to: Option<RaftId>) -> OrderAnswer {
    match transferred(ctx, raft, to).await {
        Ok((node_id, term)) if prefers_another(ctx, node_id) => OrderAnswer::Done(format!(
            "server {node_id} leads in term {term}, but will hand over to a server with \
             preferred_leader; drain that one to prevent it"
        )),
        Ok((node_id, term)) => OrderAnswer::Done(format!("server {node_id} leads in term {term}")),
        Err(answer) => answer,
    }
}

/// Whether there are preferred leaders, and this other server is not among them.
fn prefers_another(ctx: &NodeContext, leader: NodeId) -> bool {
    let is_preferred = |node_id| ctx.conditions.position_of(node_id).is_some_and(|it| it.preferred);
    let mut live = ctx.consensus.live().into_iter().map(RaftId::node_id);
    !is_preferred(leader) && (ctx.config().preferred_leader || live.any(is_preferred))
}

/// Transfers leadership. Succeeds only when the other server leads in a newer term, and returns its
/// node ID and the term.
async fn transferred(
    ctx: &NodeContext,
    raft: &Raft,
    to: Option<RaftId>,
) -> Result<(NodeId, u64), OrderAnswer> {
    let before = raft.metrics().borrow_watched().current_term;
    let given = match to {
        Some(to) => leader_transfer::transfer_to(ctx, raft, to).await,
        None => {
            leader_transfer::transfer_leadership(ctx).await;
            true
        }
    };
    let waited = tokio::time::timeout(CHANGE_TIME / 2, async {
        loop {
            let leader = {
                let metrics = raft.metrics();
                let metrics = metrics.borrow_watched();
                if metrics.current_term > before { metrics.current_leader } else { None }
            };
            match leader {
                Some(id) => return (id, raft.metrics().borrow_watched().current_term),
                None => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    });
    match waited.await {
        Ok((id, term)) if to.is_none_or(|to| to == id) && id != ctx.consensus.raft_id() => {
            Ok((id.node_id(), term))
        }
        Ok((id, term)) => {
            Err(OrderAnswer::NotNow(format!("server {} leads in term {term}", id.node_id())))
        }
        Err(_) if given => Err(OrderAnswer::Unknown("there is no leader yet".into())),
        Err(_) => Err(OrderAnswer::Unknown("that server does not lead yet".into())),
    }
}

/// The facts by which orders are checked.
#[derive(Clone, Debug, Default)]
struct MembershipView {
    own: RaftId,
    voters: BTreeSet<RaftId>,
    members: BTreeMap<RaftId, Member>,
    live: BTreeSet<RaftId>,
    last: LogIndex,
    matched: BTreeMap<RaftId, LogIndex>,
    /// Members whose disks are nearly full.
    full: BTreeSet<RaftId>,
    /// Connected servers that are not up to date.
    lagging: BTreeSet<RaftId>,
}

fn behind(raft_id: RaftId) -> String {
    format!(
        "server {}, which is behind: wait until `rustchat status` no longer says so",
        raft_id.node_id()
    )
}

impl MembershipView {
    /// A server that `status` has just shown as up to date says so here only with its next ping.
    async fn settled(ctx: &NodeContext) -> Option<Self> {
        if !Self::of(ctx)?.lagging.is_empty() {
            tokio::time::sleep(2 * limits::PEER_PING).await;
        }
        Self::of(ctx)
    }

    fn of(ctx: &NodeContext) -> Option<Self> {
        let metrics = ctx.consensus.metrics()?;
        let membership = &metrics.membership_config;
        let matched = metrics.replication.iter().flatten();
        let full = |id: &RaftId| ctx.conditions.disk_space_of(id.node_id()) != DiskSpace::Enough;
        let live = ctx.consensus.live();
        Some(Self {
            lagging: live.iter().copied().filter(|id| ctx.conditions.lags(id.node_id())).collect(),
            full: membership.nodes().map(|(id, _)| *id).filter(full).collect(),
            own: ctx.consensus.raft_id(),
            voters: membership.voter_ids().collect(),
            members: membership.nodes().map(|(id, node)| (*id, node.clone())).collect(),
            live,
            last: LogIndex(metrics.last_log_index.unwrap_or_default()),
            matched: matched
                .filter_map(|(id, at)| Some((*id, LogIndex(at.as_ref()?.index))))
                .collect(),
        })
    }

    fn raft_ids_of(&self, node_id: NodeId) -> Vec<RaftId> {
        self.members.keys().copied().filter(|id| id.node_id() == node_id).collect()
    }

    /// How many voters there would be, how many are needed, and how many are up.
    fn majority_text(&self, voters: &BTreeSet<RaftId>, id: RaftId) -> String {
        let live = voters.iter().filter(|voter| self.live.contains(voter) || **voter == id).count();
        let all = voters.len();
        let needed = voters.len() / 2 + 1;
        format!("{all} voters, {needed} needed, {live} up")
    }

    /// The Raft ID for a new member.
    fn may_add(&self, member: &Member) -> Result<RaftId, String> {
        let node_id = member.node_id;
        if !(1..=999).contains(&node_id.0) {
            return Err(format!("{node_id} is not a node ID: choose one from 1 to 999"));
        }
        if let Some(old) = self.members.values().rfind(|other| other.node_id == node_id) {
            return Err(format!(
                "server {node_id} already exists, at {}; if it has moved, or another machine \
                 takes its place, run `rustchat member address {node_id} {}`",
                host_port(&old.host, old.peer),
                member.host
            ));
        }
        let node_ids: BTreeSet<NodeId> = self.members.keys().map(|id| id.node_id()).collect();
        if node_ids.len() >= limits::NODES {
            return Err(format!("a cluster has at most {} members", limits::NODES));
        }
        self.is_free(member)?;
        Ok(first_raft_id(node_id, &self.members, now_ms()))
    }

    /// Checks that no other member has this address.
    fn is_free(&self, member: &Member) -> Result<(), String> {
        let same = |other: &&Member| {
            other.node_id != member.node_id
                && other.host == member.host
                && (other.peer == member.peer || other.client == member.client)
        };
        match self.members.values().find(same) {
            Some(other) => Err(format!("server {} has that address already", other.node_id)),
            None => Ok(()),
        }
    }

    /// The members with this node ID, with their new address.
    fn may_move(&self, to: &Member) -> Result<BTreeMap<RaftId, Member>, String> {
        let node_id = to.node_id;
        let moved = |id: &RaftId| {
            let old = self.members.get(id)?;

            Some((
                *id,
                Member { host: to.host.clone(), peer: to.peer, client: to.client, ..old.clone() },
            ))
        };
        let moved: BTreeMap<RaftId, Member> =
            self.raft_ids_of(node_id).iter().filter_map(moved).collect();
        if moved.is_empty() {
            return Err(format!(
                "there is no server {node_id}; add it with `rustchat member add {node_id} HOST`"
            ));
        }
        self.is_free(to)?;
        Ok(moved)
    }

    fn may_promote(&self, node_id: NodeId) -> Result<(RaftId, BTreeSet<RaftId>), String> {
        let id = self.raft_ids_of(node_id).into_iter().max();
        let id = id.ok_or_else(|| format!("there is no server {node_id}; add it first"))?;
        if self.voters.contains(&id) {
            return Err(format!("server {node_id} is already a voter"));
        }
        if !self.live.contains(&id) {
            let host = self.members.get(&id).map_or("", |member| &member.host);
            return Err(format!(
                "server {node_id} is not connected at {host}, so it cannot become a voter yet; \
                 start it with --rejoin, or if it has moved, run \
                 `rustchat member address {node_id} HOST`"
            ));
        }
        match self.matched.get(&id) {
            Some(at) if *at + MAX_LAG >= self.last => {}
            at => {
                let lag = self.last.since(at.copied().unwrap_or_default());
                return Err(format!(
                    "server {node_id} lacks {lag} entries; wait until it has them"
                ));
            }
        }
        if self.lagging.contains(&id) {
            return Err(format!("cannot promote {}", behind(id)));
        }
        let others = self.voters.iter().copied().filter(|voter| voter.node_id() != node_id);
        Ok((id, others.chain([id]).collect()))
    }

    fn may_remove(&self, node_id: NodeId) -> Result<(Vec<RaftId>, BTreeSet<RaftId>), String> {
        let ids = self.raft_ids_of(node_id);
        if ids.is_empty() {
            return Err(format!("there is no server {node_id}"));
        }
        let left: BTreeSet<RaftId> =
            self.voters.iter().copied().filter(|id| !ids.contains(id)).collect();
        if left.is_empty() {
            return Err(format!("server {node_id} is the only voter"));
        }
        if left != self.voters {
            self.has_majority_without(node_id, &left)?;
        }
        Ok((ids, left))
    }

    /// Checks that these voters commit new entries at once without this server.
    fn has_majority_without(
        &self,
        node_id: NodeId,
        voters: &BTreeSet<RaftId>,
    ) -> Result<(), String> {
        let others = voters.intersection(&self.live).filter(|id| id.node_id() != node_id);
        let (lagging, current): (Vec<RaftId>, Vec<RaftId>) =
            others.partition(|id| self.lagging.contains(id));
        let live = lagging.len() + current.len();
        if 2 * live <= voters.len() {
            return Err(format!(
                "without server {node_id}, {live} of {} voters are up: there would be no majority",
                voters.len()
            ));
        }
        match lagging.first() {
            Some(id) if 2 * current.len() <= voters.len() => {
                Err(format!("without server {node_id}, the majority needs {}", behind(*id)))
            }
            _ => Ok(()),
        }
    }

    fn may_lead(&self, node_id: Option<NodeId>) -> Result<Option<RaftId>, String> {
        let Some(node_id) = node_id else {
            let others = self.voters.iter().any(|id| *id != self.own && self.live.contains(id));
            let none = || "no other voter is up that could lead".to_owned();
            return if others { Ok(None) } else { Err(none()) };
        };
        let id = self.raft_ids_of(node_id).into_iter().find(|id| self.voters.contains(id));
        let id = id.ok_or_else(|| format!("server {node_id} is not a voter"))?;
        if id == self.own {
            return Err(format!("server {node_id} is already the leader"));
        }
        if !self.live.contains(&id) {
            return Err(format!("server {node_id} is not connected"));
        }
        if self.full.contains(&id) {
            return Err(format!(
                "the disk of server {node_id} is nearly full: free space there first"
            ));
        }
        if self.lagging.contains(&id) {
            return Err(format!("leadership cannot move to {}", behind(id)));
        }
        Ok(Some(id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(numbers: &[u64]) -> BTreeSet<RaftId> {
        numbers.iter().copied().map(RaftId).collect()
    }

    /// Voters 1 to 3, of which 1 leads, and learner 4. The nodes in `live` are up.
    fn view(live: &[u64]) -> MembershipView {
        let member = |id: RaftId| Member {
            node_id: id.node_id(),
            host: format!("h{id}"),
            peer: 7201,
            client: 7101,
            ..Member::default()
        };
        MembershipView {
            own: RaftId(1),
            voters: ids(&[1, 2, 3]),
            members: [1, 2, 3, 4].map(RaftId).map(|id| (id, member(id))).into(),
            live: ids(live),
            last: LogIndex(1000),
            matched: [
                (RaftId(2), LogIndex(1000)),
                (RaftId(3), LogIndex(990)),
                (RaftId(4), LogIndex(500)),
            ]
            .into(),
            full: BTreeSet::new(),
            lagging: BTreeSet::new(),
        }
    }

    #[test]
    fn a_member_is_removed_only_if_a_majority_remains() {
        let left = |live: &[u64], node_id| view(live).may_remove(node_id).map(|(_, left)| left);
        assert_eq!(left(&[1, 2, 3], NodeId(3)), Ok(ids(&[1, 2])));
        assert_eq!(left(&[1, 2], NodeId(3)), Ok(ids(&[1, 2])), "the dead one may go");
        assert!(left(&[1, 2], NodeId(2)).unwrap_err().contains("1 of 2 voters are up"));
        assert!(left(&[1, 2, 3], NodeId(9)).is_err());
        assert_eq!(left(&[1, 2], NodeId(4)), Ok(ids(&[1, 2, 3])), "a learner may always go");
        let alone = MembershipView { voters: ids(&[1]), ..view(&[1]) };
        assert!(alone.may_remove(NodeId(1)).unwrap_err().contains("only voter"));
    }

    #[test]
    fn no_order_makes_the_cluster_wait_for_a_server_that_is_behind() {
        let mut view = MembershipView { lagging: ids(&[3, 4]), ..view(&[1, 2, 3, 4]) };
        view.matched.insert(RaftId(4), LogIndex(990));
        let refusals = [
            view.has_majority_without(NodeId(2), &view.voters).unwrap_err(),
            view.may_remove(NodeId(2)).unwrap_err(),
            view.may_lead(Some(NodeId(3))).unwrap_err(),
            view.may_promote(NodeId(4)).unwrap_err(),
        ];
        assert!(refusals.iter().all(|why| why.contains("which is behind")), "{refusals:?}");
        assert_eq!(view.has_majority_without(NodeId(3), &view.voters), Ok(()));
        assert!(view.may_remove(NodeId(3)).is_ok());
    }

    #[test]
    fn a_learner_is_promoted_only_if_connected_and_caught_up() {
        let down = view(&[1, 2, 3]).may_promote(NodeId(4)).unwrap_err();
        assert!(
            down.contains("not connected at h4") && down.contains("member address 4"),
            "{down}"
        );
        assert!(
            view(&[1, 2, 3, 4]).may_promote(NodeId(4)).unwrap_err().contains("lacks 500 entries")
        );
        assert!(view(&[1, 2, 3, 4]).may_promote(NodeId(3)).unwrap_err().contains("already"));
        assert!(view(&[1, 2, 3, 4]).may_promote(NodeId(5)).unwrap_err().contains("add it first"));
        let mut ready = view(&[1, 2, 3, 4]);
        ready.matched.insert(RaftId(4), LogIndex(990));
        assert_eq!(ready.may_promote(NodeId(4)), Ok((RaftId(4), ids(&[1, 2, 3, 4]))));
    }

    #[test]
    fn a_new_member_needs_a_unique_node_id_and_address() {
        let new = |node_id, host: &str| {
            let host = host.to_owned();
            view(&[1]).may_add(&Member { node_id, host, peer: 7201, ..Member::default() })
        };
        let id = new(NodeId(5), "h5").unwrap();
        assert!(id.node_id() == NodeId(5) && id > RaftId(1_000_000), "{id}");
        assert!(new(NodeId(4), "h5").unwrap_err().contains("`rustchat member address 4 h5`"));
        assert!(new(NodeId(5), "h2").unwrap_err().contains("server 2 has that address"));
        assert!(new(NodeId(0), "h5").is_err() && new(NodeId(1000), "h5").is_err());
    }

    #[test]
    fn a_member_moves_to_an_address_that_nobody_else_has() {
        let to = |node_id, host: &str| {
            let host = host.to_owned();
            view(&[1]).may_move(&Member { node_id, host, peer: 7201, ..Member::default() })
        };
        let moved = to(NodeId(3), "h9").unwrap();
        assert_eq!(moved.keys().copied().collect::<Vec<_>>(), [RaftId(3)]);
        assert_eq!((moved[&RaftId(3)].host.as_str(), moved[&RaftId(3)].client), ("h9", 0));
        assert!(to(NodeId(3), "h3").is_ok(), "where it is already");
        assert!(to(NodeId(3), "h2").unwrap_err().contains("server 2 has that address"));
        assert!(to(NodeId(5), "h5").unwrap_err().contains("there is no server 5"));
    }

    #[test]
    fn leadership_goes_to_a_voter_that_is_up() {
        assert_eq!(view(&[1, 2]).may_lead(Some(NodeId(2))), Ok(Some(RaftId(2))));
        for (live, node_id) in [(&[1, 2][..], 3), (&[1, 2, 4], 4), (&[1, 2], 1), (&[1, 2], 7)] {
            assert!(view(live).may_lead(Some(NodeId(node_id))).is_err(), "{node_id}");
        }
        let full = MembershipView { full: ids(&[2]), ..view(&[1, 2]) };
        assert!(full.may_lead(Some(NodeId(2))).unwrap_err().contains("nearly full"));
        assert_eq!(view(&[1, 2]).may_lead(None), Ok(None));
        assert!(view(&[1]).may_lead(None).is_err());
    }
}
