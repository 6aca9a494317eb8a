//! Rolls back an entry that cannot be applied, and finds the commands that fail.

use super::quarantine::PoisonCase;
use super::{Replica, audiences};
use rustchat_chat::command::Command;
use rustchat_chat::feature::Feature;
use rustchat_chat::ids::Format;
use rustchat_chat::state::State;
use rustchat_os::threads::spawn_blocking;
use rustchat_raft::{Committed, Machine as _};
use rustchat_store::StoreError;
use rustchat_store::record::Row;
use rustchat_wire::raft::Membership;
use rustchat_wire::{WireError, log, stored};
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use tokio::sync::{mpsc, oneshot};

impl Replica {
    /// The poison entries, for [`super::quarantine::run`]. Without this call each one is an error.
    pub(crate) fn poison_entries(&mut self) -> mpsc::Receiver<PoisonCase> {
        let (sender, cases) = mpsc::channel(1);
        self.cases = Some(sender);
        cases
    }

    /// Returns the entry without the commands that fail, once the other servers agree.
    ///
    /// # Errors
    /// `error`, with which the entry has failed, if nothing may be left out.
    pub(super) async fn without_poison(
        &mut self,
        entry: &Committed,
        error: StoreError,
    ) -> Result<Committed, StoreError> {
        let Some(cases) = self.cases.clone() else { return Err(error) };
        self.reload().await?;
        // Servers that do not know this format cannot be asked.
        if !self.format().supports(Feature::Shards) {
            return Err(error);
        }
        let state = self.reader.read(|r| r.state.clone());
        let entry = entry.clone();
        let cleaned = spawn_blocking(move || clean(&state, entry)).await;
        let Ok(Some(Cleaned { entry, rows, left_out })) = cleaned else { return Err(error) };
        let Ok(membership) = Membership::decode(self.checkpoint.membership.clone()) else {
            return Err(error);
        };
        let hash = stored::next_hash(&self.checkpoint.hash, &rows);
        let (agreed, agreement) = oneshot::channel();
        let case = PoisonCase {
            index: entry.id.index,
            hash,
            voters: membership.configs,
            left_out,
            agreed,
        };
        if cases.send(case).await.is_err() || agreement.await.is_err() {
            return Err(error);
        }
        self.reader.integrity.clear_poison();
        Ok(entry)
    }
}

struct Cleaned {
    entry: Committed,
    rows: Vec<Row>,
    /// Describes the commands that fail, without their content.
    left_out: BTreeSet<String>,
}

/// `None` if the entry needs a newer program, or does not fail reproducibly.
fn clean(state: &State, mut entry: Committed) -> Option<Cleaned> {
    let mut commands = Vec::new();
    let mut left_out = BTreeSet::new();
    for item in std::mem::take(&mut entry.items) {
        match log::decode_command(item.clone()) {
            Err(WireError::Unknown(_)) => return None,
            Ok(Command::SetFormat(format)) if format > Format::CURRENT => return None,
            Err(_) => drop(left_out.insert("a damaged command".to_owned())),
            Ok(command) => {
                commands.push(command);
                entry.items.push(item);
            }
        }
    }
    loop {
        if let Some(rows) = try_apply(state, &entry, &commands) {
            return (!left_out.is_empty()).then_some(Cleaned { entry, rows, left_out });
        }
        let prefixes: Vec<_> = (1..commands.len()).filter_map(|n| commands.get(..n)).collect();
        let first = prefixes.partition_point(|prefix| try_apply(state, &entry, prefix).is_some());
        entry.items.remove(first);
        left_out.insert(describe(state, &commands.remove(first)));
    }
}

/// The rows that these commands write in a copy of the state; `None` if they panic.
fn try_apply(state: &State, entry: &Committed, commands: &[Command]) -> Option<Vec<Row>> {
    if commands.is_empty() {
        return Some(Vec::new());
    }
    let apply = || {
        let mut state = state.clone();
        let applied = state.apply(entry.at_ms, commands);
        audiences(&state, applied.events, &mut Vec::new());
        applied.writes.iter().flat_map(|write| stored::rows(entry.id.index, write)).collect()
    };
    catch_unwind(AssertUnwindSafe(apply)).ok()
}

/// Describes a failing command. A send names its device, because the client repeats it until the
/// device is revoked.
fn describe(state: &State, command: &Command) -> String {
    if let Command::Send(send) = command
        && let Some(user) = state.device(send.device).and_then(|own| state.user(own.row.user))
    {
        return format!("messages from device {} of {}", send.device, user.name);
    }
    "a command that hits a bug".to_owned()
}

/// These tests get their panic from an overflow, which the profile for tests checks.
#[cfg(test)]
mod tests {
    use super::*;
    use crate::hub::Hub;
    use rustchat_chat::ids::LogIndex;
    use rustchat_chat::ids::NodeId;
    use rustchat_chat::rows::{Meta, Registration, Write};
    use rustchat_chat::scripts::CLUSTER;
    use rustchat_chat::space::SpaceCommand;
    use rustchat_store::memory::Memory;
    use rustchat_store::prelude::*;
    use rustchat_store::record::{Checkpoint, LogId};
    use std::sync::Arc;

    /// Sets the quota, and then overflows the number of changes.
    const PANICS: Command =
        Command::Space(SpaceCommand::SetQuota { settings: u64::MAX, user: None, quota: 7 });
    const CLOSE: Command = Command::SetRegistration(Registration::Closed);

    async fn replica(format: Format) -> Replica {
        let mut meta = Meta { cluster: CLUSTER, format, ..Meta::default() };
        meta.space.settings = u64::MAX;
        let store = Memory::new(NodeId(1));
        let write = Write::Meta(meta);
        let applied = Some(LogId { term: 1, index: LogIndex(1) });
        let rows = stored::rows(LogIndex(1), &write).into_iter().collect();
        store
            .commit(Checkpoint { applied, ..Default::default() }, vec![write], rows)
            .await
            .unwrap();
        Replica::load(Arc::new(store), Hub::default(), String::new()).await.unwrap().0
    }

    fn entry(commands: &[Command]) -> Vec<Committed> {
        let items = commands.iter().map(log::encode_command).collect();
        vec![Committed {
            id: LogId { term: 1, index: LogIndex(2) },
            at_ms: 5,
            items,
            membership: None,
        }]
    }

    #[tokio::test]
    async fn commands_that_panic_leave_no_trace_and_the_others_are_applied() {
        let mut poisoned = replica(Format::CURRENT).await;
        let mut healthy = replica(Format::CURRENT).await;
        let mut cases = poisoned.poison_entries();
        let agreed = tokio::spawn(async move {
            let case = cases.recv().await.unwrap();
            case.agreed.send(()).unwrap();
            case.hash
        });
        poisoned.apply(entry(&[PANICS, CLOSE, PANICS])).await.unwrap();
        healthy.apply(entry(&[CLOSE])).await.unwrap();
        assert_eq!(poisoned.state_rows(), healthy.state_rows());
        assert_eq!(poisoned.checkpoint(), healthy.checkpoint());
        assert_eq!(agreed.await.unwrap(), healthy.checkpoint().hash);
        assert_eq!(poisoned.reader.integrity.poison(), None);
    }

    #[tokio::test]
    async fn nothing_is_left_out_without_agreement_or_during_an_upgrade() {
        for (format, agrees) in
            [(Format::CURRENT, false), (Format(Feature::Shards.since().0 - 1), true)]
        {
            let mut replica = replica(format).await;
            let before = replica.state_rows();
            let mut cases = replica.poison_entries();
            tokio::spawn(async move {
                let case = cases.recv().await?;
                agrees.then(|| case.agreed.send(()))
            });
            assert!(replica.apply(entry(&[CLOSE, PANICS])).await.is_err());
            assert_eq!(replica.state_rows(), before);
            assert!(replica.reader.integrity.poison().is_some());
        }
    }
}
