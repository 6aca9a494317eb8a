//! Submits commands to the log until this server's state shows their outcome.

use crate::handle::ServerHandle;
use rustchat_chat::command::{AccountCommand, Command};
use rustchat_chat::state::State;
use rustchat_raft::{Submission, SubmitError};
use rustchat_wire::log;
use std::time::Duration;
use tokio::time::Instant;

/// The log may lose a command silently, so it is submitted this many times within its time limit.
const SUBMISSIONS: u32 = 10;
/// A command that was not even queued is submitted again after this time.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

impl ServerHandle {
    /// Submits a command, unless an equal one is still in flight. The log may lose it.
    pub(crate) fn submit(&self, command: &Command) -> Result<(), SubmitError> {
        let item = log::encode_command(command);
        if self.node.is_in_flight(&item) {
            return Ok(());
        }
        self.node.submit(item, messages(command)).map(drop)
    }

    /// Submits a part of a sequence. An equal command in flight cannot take its place, because
    /// that one may follow a gap.
    pub(crate) fn submit_in_order(&self, command: &Command) -> Result<Submission, SubmitError> {
        self.node.submit(log::encode_command(command), messages(command))
    }

    /// Submits `commands` until `outcome` finds their result, so a repeat must be harmless. It
    /// looks before each submission and after each apply. `None` after `limit`: the commands may
    /// still take effect.
    pub async fn propose_until<T>(
        &self,
        commands: &[Command],
        limit: Duration,
        outcome: impl Fn(&State) -> Option<T>,
    ) -> Option<T> {
        let mut submit_at = Instant::now();
        let end = submit_at + limit;
        loop {
            // Read first, so that an entry that is applied meanwhile ends the wait.
            let next = self.node.next_index();
            let found = self.state.read(|r| outcome(&r.state));
            let now = Instant::now();
            if found.is_some() || now >= end {
                return found;
            }
            if now >= submit_at {
                let is_queued =
                    commands.iter().try_for_each(|command| self.submit(command)).is_ok();
                submit_at = now + if is_queued { limit / SUBMISSIONS } else { RETRY_INTERVAL };
            }
            self.node.wait_applied(next, submit_at.min(end) - now).await;
        }
    }
}

/// How much of an entry's limit of messages a command takes.
const fn messages(command: &Command) -> usize {
    match command {
        Command::Account(AccountCommand::HookPost(post)) => post.bodies.len(),
        Command::Account(AccountCommand::AddUsers(add)) => add.users.len(),
        Command::Send(send) => send.bodies.len(),
        Command::Import(import) => import.items.len(),
        Command::Marks(advances) if !advances.is_empty() => advances.len(),
        _ => 1,
    }
}
