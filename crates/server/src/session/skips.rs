//! Tells an interactive client which messages are not pushed to it, and sends what it must not miss
//! of them.

use super::delivery::Skip;
use super::pending_sends::unplaced;
use super::phase::Account;
use super::{Query, Session};
use rustchat_chat::ids::{ConversationId, ONLY_GROUP, UserId};
use rustchat_chat::push::Urgent;
use rustchat_chat::state::State;
use rustchat_wire::message::{ClientFeatures, Reply, Unplaced};

impl Session {
    pub(crate) const fn is_newest_first(&self) -> bool {
        self.knows(ClientFeatures::NEWEST_FIRST)
    }

    /// Reports what was skipped since the last call. Returns whether there was anything.
    pub(super) fn send_skips(&mut self) -> bool {
        let Some(account) = self.phase.account() else { return false };
        let skips = self.phase.delivery().map(|it| it.take_skips()).unwrap_or_default();
        for skip in &skips {
            self.send_skip(account, *skip);
        }
        !skips.is_empty()
    }

    fn send_skip(&mut self, account: Account, skip: Skip) {
        let Skip { conversation, seqs, needs_description } = skip;
        if needs_description {
            self.on_room_changed(conversation, None);
        }
        let user = account.user;
        let (unplaced, ended_ms) = self.context.state.read(|r| {
            let unplaced = unplaced_if_remote(&r.state, account, conversation);
            (unplaced, ends_of_unanswered(&r.state, user, skip))
        });
        self.send(Reply::Skipped { conversation, from: seqs.from, to: seqs.to, unplaced });
        if !ended_ms.is_empty() {
            self.ask(Query::UnansweredReports { user, conversation, seqs, ended_ms });
        }
    }
}

/// In a room of another cluster, a client usually learns from the push that its message has arrived.
fn unplaced_if_remote(state: &State, account: Account, id: ConversationId) -> Option<Unplaced> {
    state.room(id)?.row.original.as_ref()?;
    let sent = state.sent(account.device, ONLY_GROUP)?;
    Some(Unplaced { outcomes: unplaced(sent, 0, u64::MAX) })
}

/// The times at which the user's urgent messages ended unacknowledged, if the reports about that may
/// be among the skipped messages.
fn ends_of_unanswered(state: &State, user: UserId, skip: Skip) -> Vec<u64> {
    let is_own =
        |it: &&Urgent| state.device(it.message.device).is_some_and(|it| it.row.user == user);
    let is_unanswered = |it: &&Urgent| !it.is_open() && !it.is_drill && !it.is_acknowledged();
    let own = state.urgent_in(user, skip.conversation).into_iter().filter(is_own);
    own.filter(is_unanswered).filter(|it| it.seq < skip.seqs.to).map(|it| it.ended_ms).collect()
}
