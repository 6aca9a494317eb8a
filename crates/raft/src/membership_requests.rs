//! The queue in front of the task that changes the membership.

use rustchat_chat::limits;
use rustchat_wire::raft::{AdmitAnswer, Member, OrderAnswer, Ordered};
use tokio::sync::{mpsc, oneshot};

/// Requests membership changes; cheap to clone.
#[derive(Clone)]
pub(super) struct MembershipRequests {
    queue: mpsc::Sender<MembershipRequest>,
}

/// A request, and the channel for its answer.
pub(super) enum MembershipRequest {
    Admit(Member, oneshot::Sender<AdmitAnswer>),
    Order(Ordered, oneshot::Sender<OrderAnswer>),
}

impl MembershipRequests {
    pub(super) fn channel() -> (Self, mpsc::Receiver<MembershipRequest>) {
        let (queue, receiver) = mpsc::channel(limits::NODES);
        (Self { queue }, receiver)
    }

    /// Asks for the admission of a server.
    pub(super) async fn admit(&self, member: Member) -> AdmitAnswer {
        let (reply_tx, reply_rx) = oneshot::channel();
        let busy = || AdmitAnswer::NotNow("the leader is busy".into());
        if self.queue.try_send(MembershipRequest::Admit(member, reply_tx)).is_err() {
            return busy();
        }
        reply_rx.await.unwrap_or_else(|_| busy())
    }

    /// Carries out an administrator's order, if this server leads.
    pub(super) async fn order(&self, ordered: Ordered) -> OrderAnswer {
        let (reply_tx, reply_rx) = oneshot::channel();
        let busy = || OrderAnswer::NotNow("the leader is busy".into());
        if self.queue.try_send(MembershipRequest::Order(ordered, reply_tx)).is_err() {
            return busy();
        }
        reply_rx.await.unwrap_or_else(|_| OrderAnswer::Unknown("this server has stopped".into()))
    }
}
