//! Requests of administrators, on their way to the server that carries them out, and the results.

use super::entry::Member;
use crate::convert::with::required;
use crate::convert::{self, Convert};
use crate::{WireError, pb};
use bytes::Bytes;
use rustchat_chat::ids::NodeId;

/// A request of an administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// Adds a member, as a learner until an administrator promotes it.
    Add(Member),
    /// Changes the address of the members with this node ID.
    Address(Member),
    /// Makes the learner with this node ID a voter.
    Promote(NodeId),
    /// Removes the members with this node ID.
    Remove(NodeId),
    /// Transfers the leadership to the server with this node ID; `None`: to any other server.
    Transfer(Option<NodeId>),
    /// With `true`, the server with this node ID stops accepting clients and leading; `false` ends
    /// the drain.
    Drain(NodeId, bool),
}

/// A request and its options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ordered {
    pub order: Order,
    /// Only report what would happen.
    pub dry_run: bool,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OrderAnswer {
    /// The request is done, and changes to the log are committed. Holds a description.
    Done(String),
    /// Ask the leader, which has this node ID.
    Leader(NodeId),
    /// The request is invalid or would do harm. Holds the reason.
    Refused(String),
    /// Nothing was done; retry later. Holds the reason.
    NotNow(String),
    /// The request was started, but its outcome is unknown. Holds the details.
    Unknown(String),
}

impl Ordered {
    pub fn encode(&self) -> Bytes {
        let (kind, node, node_id) = match &self.order {
            Order::Add(member) => (1, Some(member.to_pb()), 0),
            Order::Promote(node_id) => (2, None, node_id.0),
            Order::Remove(node_id) => (3, None, node_id.0),
            Order::Transfer(node_id) => (4, None, node_id.map_or(0, |id| id.0)),
            Order::Drain(node_id, true) => (5, None, node_id.0),
            Order::Drain(node_id, false) => (6, None, node_id.0),
            Order::Address(member) => (7, Some(member.to_pb()), 0),
        };
        convert::write(&pb::Order { kind, node, seat: node_id, dry_run: self.dry_run })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::Order = convert::read(bytes)?;
        let order = match m.kind {
            1 => Order::Add(required::from_pb(m.node, "node")?),
            2 => Order::Promote(NodeId(m.seat)),
            3 => Order::Remove(NodeId(m.seat)),
            4 => Order::Transfer((m.seat > 0).then_some(NodeId(m.seat))),
            5 => Order::Drain(NodeId(m.seat), true),
            6 => Order::Drain(NodeId(m.seat), false),
            7 => Order::Address(required::from_pb(m.node, "node")?),
            _ => return Err(WireError::Unknown("order")),
        };
        Ok(Self { order, dry_run: m.dry_run })
    }
}

impl OrderAnswer {
    pub fn encode(&self) -> Bytes {
        let (result, text, leader) = match self {
            Self::Done(text) => (1, text.clone(), 0),
            Self::Leader(node_id) => (2, String::new(), node_id.0),
            Self::Refused(text) => (3, text.clone(), 0),
            Self::NotNow(text) => (4, text.clone(), 0),
            Self::Unknown(text) => (5, text.clone(), 0),
        };
        convert::write(&pb::OrderAnswer { result, text, leader })
    }

    pub fn decode(bytes: Bytes) -> Result<Self, WireError> {
        let m: pb::OrderAnswer = convert::read(bytes)?;
        Ok(match m.result {
            1 => Self::Done(m.text),
            2 => Self::Leader(NodeId(m.leader)),
            3 => Self::Refused(m.text),
            4 => Self::NotNow(m.text),
            5 => Self::Unknown(m.text),
            _ => return Err(WireError::Unknown("answer to an order")),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustchat_chat::ids::RaftId;

    #[test]
    fn orders_and_answers_round_trip() {
        let member = Member {
            raft_id: RaftId(4),
            node_id: NodeId(4),
            host: "h".into(),
            manual_promotion: true,
            ..Member::default()
        };
        let orders = [
            Order::Add(member.clone()),
            Order::Address(member),
            Order::Promote(NodeId(4)),
            Order::Remove(NodeId(4)),
            Order::Transfer(Some(NodeId(2))),
            Order::Transfer(None),
            Order::Drain(NodeId(1), true),
            Order::Drain(NodeId(1), false),
        ];
        for (order, dry_run) in orders.into_iter().zip([true, false].into_iter().cycle()) {
            let ordered = Ordered { order, dry_run };
            assert_eq!(Ordered::decode(ordered.encode()), Ok(ordered));
        }
        for answer in [
            OrderAnswer::Done("a".into()),
            OrderAnswer::Leader(NodeId(3)),
            OrderAnswer::Refused("b".into()),
            OrderAnswer::NotNow("c".into()),
            OrderAnswer::Unknown("d".into()),
        ] {
            assert_eq!(OrderAnswer::decode(answer.encode()), Ok(answer));
        }
        assert!(Ordered::decode(Bytes::from_static(&[8, 99])).is_err());
    }
}
