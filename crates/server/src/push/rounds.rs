//! Begins the next round of each urgent message. Every server times the rounds, so that a change of
//! the leader does not lengthen one.

use crate::handle::ServerHandle;
use rustchat_chat::command::Command;
use rustchat_chat::ids::{ConversationId, Seq};
use rustchat_chat::push::{PushCommand, Urgent};
use rustchat_chat::state::State;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const TICK: Duration = Duration::from_millis(100);
/// The log may lose a command.
const RESUBMIT: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Rounds(BTreeMap<(ConversationId, Seq), Round>);

struct Round {
    number: u32,
    began: Instant,
    submit_at: Instant,
}

impl Rounds {
    /// The commands that the leader is to submit.
    pub(super) fn on_tick(
        &mut self,
        state: &State,
        interval: Duration,
        now: Instant,
    ) -> Vec<Command> {
        let mut known = std::mem::take(&mut self.0);
        let mut commands = Vec::new();
        for urgent in state.open_urgent() {
            let Urgent { conversation, seq, .. } = *urgent;
            let key = (conversation, seq);
            let new = Round { number: urgent.round, began: now, submit_at: now };
            let mut round = known.remove(&key).filter(|it| it.number == new.number).unwrap_or(new);
            if now >= round.submit_at && (now - round.began >= interval || state.is_moot(urgent)) {
                round.submit_at = now + RESUBMIT;
                let next = PushCommand::NextRound { conversation, seq, round: round.number };
                commands.push(Command::Push(next));
            }
            self.0.insert(key, round);
        }
        commands
    }
}

pub(super) async fn run(server: ServerHandle, interval: Duration) {
    let mut rounds = Rounds::default();
    loop {
        let next = server.node.next_index();
        let commands = server.state.read(|r| rounds.on_tick(&r.state, interval, Instant::now()));
        let leads = server.node.status().borrow().leads_with_quorum;
        if leads && let Err(error) = commands.iter().try_for_each(|it| server.submit(it)) {
            tracing::debug!(%error, "a round of an urgent message will be submitted again");
        }
        sleep(TICK).await;
        if rounds.0.is_empty() {
            server.node.wait_applied(next, Duration::MAX).await;
        }
    }
}
